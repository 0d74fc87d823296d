#include <ctype.h>

#include "tests/unit/base/suite.h"
#include "tools/catena/mirror/mirror_origin.h"

enum { SOURCE = 1, TARGET = 2, VERSIONS_MAX = 8 };

struct side {
    struct catena_version_item items[VERSIONS_MAX];
    struct history_version versions[VERSIONS_MAX];
    struct history history;
    char actions[VERSIONS_MAX + 1];
};

/* One character for each version, the oldest first. Digits were written at the source and letters
 * at the target. The character is also the version's time, and its place where it was written. */
static void build(struct side *side, uint64_t site, const char *text)
{
    size_t count = strlen(text);
    *side = (struct side){.history = {site, side->versions, count}};
    for (size_t i = 0; i < count; i++) {
        char id[MIRROR_SOURCE_ID_SIZE];
        unsigned char name = (unsigned char)text[count - 1 - i];
        uint64_t origin = isdigit(name) ? SOURCE : TARGET;
        struct catena_version_item *item = &side->items[i];
        *item = (struct catena_version_item){.place = {1, name}, .mtime_ms = name};
        mirror_version_init(&side->versions[i], item, NULL, origin);
        if (origin == site)
            continue;
        item->place.epoch = 2;
        mirror_version_init(&side->versions[i], item,
                            mirror_source_id(&side->versions[i], origin, id), site);
    }
}

/* Copy, Skip, Remove, Keep. */
static const char *actions_of(struct side *side)
{
    for (size_t i = 0; i < side->history.count; i++)
        side->actions[i] = ".CSRK"[side->versions[side->history.count - 1 - i].action];
    return side->actions;
}

/* A plan of NULL is a refusal. */
static void expect(struct history_rules rules, const char *here, const char *there,
                   const char *plan_here, const char *plan_there)
{
    struct side source;
    struct side target;
    build(&source, SOURCE, here);
    build(&target, TARGET, there);
    history_match(&source.history, &target.history);
    bool is_refused = history_plan(&source.history, &target.history, &rules) != NULL;
    ck_assert_msg(is_refused == (plan_here == NULL), "%s to %s", here, there);
    if (plan_here != NULL)
        ck_assert_msg(strcmp(actions_of(&source), plan_here) == 0 &&
                          strcmp(actions_of(&target), plan_there) == 0,
                      "%s to %s: %s and %s", here, there, actions_of(&source), actions_of(&target));
}

static const struct history_rules plain = {0};
static const struct history_rules deleting = {.deletes = true};
static const struct history_rules failback = {.deletes = true, .is_failback = true};

START_TEST(older_version_never_goes_above_a_newer_one)
{
    expect(plain, "123", "", "CCC", "");
    expect(plain, "1234", "13", ".S.C", "..");
    expect(failback, "a", "b", "S", "K");
    expect(failback, "a1", "b", "SC", "K");
}
END_TEST

START_TEST(removed_version_does_not_stay_current)
{
    expect(deleting, "2", "123", ".", "R.R");
    expect(plain, "1", "12", "C", "..");
    expect(plain, "1", "121", ".", "...");
    expect(plain, "13", "12", ".C", "..");
    expect(plain, "1", "2", "C", ".");
}
END_TEST

START_TEST(write_at_the_target_is_hidden_only_by_a_failback)
{
    expect(deleting, "12", "1a", NULL, NULL);
    expect(deleting, "", "a", NULL, NULL);
    expect(deleting, "1a2", "1a", "..C", "..");
    expect(deleting, "123", "1a2", "..C", ".K.");
    expect(failback, "a1", "ab", ".C", ".K");
    expect(failback, "a", "ab", ".", ".K");
}
END_TEST

START_TEST(only_earlier_writes_are_adopted)
{
    const struct history_rules adopting = {.deletes = true, .adopt_before_ms = 'b'};
    expect(adopting, "12", "1a", ".C", ".R");
    expect(adopting, "12", "1ab", NULL, NULL);
}
END_TEST

START_TEST(trimming_keeps_all_that_a_change_concerns)
{
    struct side source;
    struct side target;
    build(&source, SOURCE, "12356");
    build(&target, TARGET, "1245");
    history_match(&source.history, &target.history);
    ck_assert(!history_trim(&source.history, &target.history, (struct catena_version){1, '1'}));
    ck_assert(history_trim(&source.history, &target.history, (struct catena_version){1, '4'}));
    ck_assert_ptr_null(history_plan(&source.history, &target.history, &deleting));
    ck_assert_str_eq(actions_of(&source), ".S.C");
    ck_assert_str_eq(actions_of(&target), ".R.");
}
END_TEST

START_TEST(other_source_ids_count_as_originals)
{
    const char valid[] =
        "catena:000000000000000a:000000000000000b:000000000000000c:000000000000000d";
    const struct catena_version_item item = {0};
    struct history_version version;
    mirror_version_init(&version, &item, valid, TARGET);
    ck_assert_uint_eq(version.sender, 0xd);
    for (size_t i = 0; i < sizeof valid; i++) {
        char id[MIRROR_SOURCE_ID_SIZE] = "";
        memcpy(id, valid, sizeof valid);
        id[i] = 'x';
        mirror_version_init(&version, &item, id, TARGET);
        ck_assert_uint_eq(version.origin.site, TARGET);
        id[i] = valid[i] == '\0' ? '0' : '\0';
        mirror_version_init(&version, &item, id, TARGET);
        ck_assert_uint_eq(version.origin.site, TARGET);
    }
}
END_TEST

SUITE_MAIN("cli_mirror_history", older_version_never_goes_above_a_newer_one,
           removed_version_does_not_stay_current, write_at_the_target_is_hidden_only_by_a_failback,
           only_earlier_writes_are_adopted, trimming_keeps_all_that_a_change_concerns,
           other_source_ids_count_as_originals)
