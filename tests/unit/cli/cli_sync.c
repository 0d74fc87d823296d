#include "tools/catena/copy/sync.h"

#include <string.h>

#include "tests/unit/base/suite.h"

/* names: separated by blanks; one that begins with '!' is exempt. */
static struct sync table_of(const char *names)
{
    struct sync sync = {0};
    char *text = cli_format("%s", names);
    for (char *rest = text; rest != NULL;) {
        const char *name = strsep(&rest, " ");
        (void)sync_add(&sync, name + (name[0] == '!'), name[0] == '!');
    }
    free(text);
    sync_sort(&sync);
    return sync;
}

/* Releases the table. */
static void expect_removals(struct sync *sync, bool is_allowed, const char *names)
{
    uint64_t count = 0;
    char *found = cli_format("%s", "");
    ck_assert_int_eq(sync_may_remove(sync, &count), is_allowed);
    for (size_t i = 0; i < sync->count; i++) {
        if (sync->entries[i].stays)
            continue;
        char *longer =
            cli_format("%s%s%s", found, found[0] == '\0' ? "" : " ", sync->entries[i].name);
        free(found);
        found = longer;
        count--;
    }
    ck_assert_str_eq(found, names);
    ck_assert_uint_eq(count, 0);
    free(found);
    sync_release(sync);
}

START_TEST(what_is_no_file_keeps_its_object_and_those_below)
{
    struct sync sync = table_of("links link0 link/y link/x link/ link! link a b");
    (void)sync_want(&sync, "b");
    sync_keep(&sync, "link");
    sync_keep(&sync, "none");
    expect_removals(&sync, true, "a link! link0 links");
}
END_TEST

START_TEST(directories_stay_above_what_stays)
{
    struct sync sync = table_of("a a/ a/b/ a/b/c a/bc/ d/ d/e/ !d/e/f d/g h/ i/");
    ck_assert_ptr_nonnull(sync_want(&sync, "a/b/c"));
    ck_assert_ptr_null(sync_want(&sync, "h/new"));
    expect_removals(&sync, true, "a a/bc/ d/g i/");
}
END_TEST

START_TEST(only_a_file_shows_that_the_source_is_there)
{
    struct sync sync = table_of("lost+found/ lost+found/old !excluded a");
    (void)sync_want(&sync, "lost+found/");
    (void)sync_want(&sync, "excluded");
    (void)sync_want(&sync, "stray");
    sync_keep(&sync, "lost+found/");
    expect_removals(&sync, false, "a");
}
END_TEST

START_TEST(target_without_files_needs_no_match)
{
    struct sync sync = table_of("lost+found/ !excluded");
    expect_removals(&sync, true, "lost+found/");
}
END_TEST

START_TEST(directories_count_as_removals)
{
    uint64_t count = 0;
    struct sync sync = table_of("a b c/");
    (void)sync_want(&sync, "a");
    ck_assert(sync_may_remove(&sync, &count));
    ck_assert_uint_eq(count, 2);
    sync_release(&sync);
}
END_TEST

START_TEST(objects_that_cannot_be_files_are_not_removed)
{
    static const char *const paths[] = {
        "", "/a", "a//b", "./a", "a/..", "../../a", "a/.catena-object"};
    char long_name[257] = "";
    memset(long_name, 'n', 256);
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++)
        ck_assert_msg(!sync_can_be_file(paths[i], strlen(paths[i]), 0), "%s", paths[i]);
    ck_assert(!sync_can_be_file("a\0b", 3, 0));
    ck_assert(!sync_can_be_file(long_name, 256, 0));
    ck_assert(sync_can_be_file(long_name + 1, 255, 1));
    ck_assert(sync_can_be_file("a/", 2, 0));
    ck_assert(!sync_can_be_file("a/", 2, 1));
}
END_TEST

SUITE_MAIN("cli_sync", what_is_no_file_keeps_its_object_and_those_below,
           directories_stay_above_what_stays, only_a_file_shows_that_the_source_is_there,
           target_without_files_needs_no_match, directories_count_as_removals,
           objects_that_cannot_be_files_are_not_removed)
