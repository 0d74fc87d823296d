/* Imported versions (R73). */
#include "base/features.h"
#include "tests/scenario/chain/lib/fixture.h"
#include "wire/version_id.h"

enum { THEN_MS = 7, NOW_MS = 10 };
static const struct origin none;

static void set_up(void)
{
    world->versioning = WIRE_VERSIONING_ON;
    world->time_ms = NOW_MS;
    push_map();
}

/* Source ids that begin with "null" are those of null versions. */
static struct wire_put request_for(const char *source_id, struct origin after)
{
    return (struct wire_put){.source_id = slice_of_text(source_id),
                             .mtime_ms = THEN_MS,
                             .match = after,
                             .is_null = strncmp(source_id, "null", 4) == 0};
}

static uint64_t put(struct wire_put request)
{
    return send_put("a", slice_of_text("value"), request);
}

static uint64_t import(const char *source_id, struct origin after)
{
    return put(request_for(source_id, after));
}

static uint64_t import_marker(const char *source_id, struct origin after)
{
    struct wire_put like = request_for(source_id, after);
    return send_delete("a", (struct wire_delete){.source_id = like.source_id,
                                                 .mtime_ms = THEN_MS,
                                                 .match = after,
                                                 .is_null = like.is_null});
}

/* The request succeeds. Returns what the next import has to name. */
static struct origin done(uint64_t request)
{
    expect(request, ERR_OK);
    return world_reply(world, request)->u.updated.version;
}

/* The source ids of all versions, newest first; "-" for none, and "!" after that of a marker. */
static void assert_listed(const char *expected)
{
    struct text text;
    text_init(&text);
    uint64_t request = world_list_by(
        world, world_tail(world, 0),
        (struct wire_list){.versions = true, .limit = 100, .chain_count = world->chains});
    const struct wire_listed *listed = &expect_reply(request, WIRE_LISTED)->u.listed;
    for (uint32_t i = 0; i < listed->items_count; i++) {
        const struct wire_list_item *item = &listed->items[i];
        struct slice id = item->source_id.length > 0 ? item->source_id : slice_of_text("-");
        ck_assert((item->mtime_ms == THEN_MS) == (item->source_id.length > 0));
        text_append(&text, "%s%.*s%s", i == 0 ? "" : " ", (int)id.length, (const char *)id.data,
                    (item->version_kind & WIRE_VERSION_MARKER) != 0 ? "!" : "");
    }
    ck_assert_str_eq(text_cstr(&text), expected);
    text_release(&text);
}

START_TEST(a_repeated_import_duplicates_neither_versions_nor_markers)
{
    struct origin first = done(import("1", none));
    expect(import("1", none), ERR_CONDITION);
    struct origin marker = done(import_marker("2", first));
    expect(import("1", none), ERR_CONDITION);
    expect(import_marker("2", first), ERR_CONDITION);
    done(import("4", done(import_marker("3", marker))));
    assert_listed("4 3! 2! 1");
    assert_whole();
}
END_TEST

START_TEST(of_two_importers_in_flight_one_wins)
{
    uint64_t first = import_marker("1", none);
    expect(import_marker("1", none), ERR_CONDITION);
    struct origin marker = done(first);
    uint64_t second = import("2", marker);
    expect(import("2", marker), ERR_CONDITION);
    done(second);
    assert_listed("2 1!");
}
END_TEST

START_TEST(an_import_does_not_cover_a_write_that_it_has_not_seen)
{
    struct origin first = done(import("1", none));
    struct origin local = done(world_put(world, 0, "a", "local"));
    expect(import("2", first), ERR_CONDITION);
    done(import("2", local));
    assert_listed("2 - 1");
    assert_value(world, world_get(world, 0, "a"), "value");
}
END_TEST

START_TEST(the_source_id_survives_new_metadata_and_promotion)
{
    struct origin first = done(import("1", none));
    done(world_restamp(world, 0, "a", "tags", true));
    struct origin second = done(import("2", first));
    done(send_put("a", slice_of(NULL, 0),
                  (struct wire_put){.step = WIRE_PUT_AMEND,
                                    .multi = {first.epoch, first.lsn},
                                    .keep_mtime = true}));
    done(send_delete("a", (struct wire_delete){.condition = WIRE_CONDITION_THAT, .match = second}));
    done(world_restamp(world, 0, "a", "other tags", true));
    assert_listed("1");
    done(import("2", first));
}
END_TEST

START_TEST(the_import_chooses_the_null_version_whatever_the_bucket_says)
{
    struct origin newest = done(import("2", done(import("null-a", done(import("1", none))))));
    assert_listed("2 null-a 1");
    world->versioning = WIRE_VERSIONING_SUSPENDED;
    push_map();
    done(import("3", done(import_marker("null-b", newest))));
    assert_listed("3 null-b! 2 1");
    assert_whole();
}
END_TEST

START_TEST(an_unversioned_bucket_takes_only_null_versions)
{
    world->versioning = WIRE_VERSIONING_OFF;
    push_map();
    assert_refused(world, import("1", none), ERR_INVALID);
    struct origin first = done(import("null-a", none));
    struct origin second = done(import("null-b", first));
    expect(import_marker("null", first), ERR_CONDITION);
    assert_listed("null-b");
    done(import_marker("null", second));
    done(import("null-c", none));
    struct origin appended = done(put((struct wire_put){.step = WIRE_PUT_APPEND}));
    assert_listed("-");
    struct origin last = done(import("null-d", appended));
    set_up();
    done(import("1", last));
    assert_listed("1 null-d");
    assert_whole();
}
END_TEST

START_TEST(an_import_gets_exactly_its_own_protection)
{
    world->object_lock = true;
    world->retention = WIRE_PROTECT_COMPLIANCE;
    push_map();
    struct wire_put expired = request_for("2", done(import("1", none)));
    ck_assert_uint_eq(expect_reply(world_get(world, 0, "a"), WIRE_OBJECT)->u.object.protection, 0);
    expired.protection = WIRE_PROTECT_COMPLIANCE;
    expired.retain_ms = NOW_MS - 1;
    struct origin id = done(put(expired));
    ck_assert_uint_eq(expect_reply(world_get(world, 0, "a"), WIRE_OBJECT)->u.object.retain_ms,
                      NOW_MS - 1);
    done(send_delete("a", (struct wire_delete){.condition = WIRE_CONDITION_THAT, .match = id}));
}
END_TEST

START_TEST(a_locked_null_version_is_not_replaced)
{
    world->object_lock = true;
    push_map();
    struct wire_put held = request_for("null", none);
    held.protection = WIRE_PROTECT_HOLD;
    held.match = done(put(held));
    expect(put(held), ERR_PROTECTED);
    expect(import_marker("null-b", done(import("1", held.match))), ERR_PROTECTED);
    assert_listed("1 null");
    assert_whole();
}
END_TEST

START_TEST(a_malformed_or_premature_import_is_refused)
{
    struct wire_put good = request_for("1", none);
    struct wire_put bad[] = {good, good, good, good, good};
    bad[0].mtime_ms = 0;
    bad[1].mtime_ms = WIRE_MTIME_MS_MAX + 1;
    bad[2].condition = WIRE_CONDITION_ABSENT;
    bad[3].step = WIRE_PUT_APPEND;
    bad[4].source_id = slice_of("a\0b", 3);
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++)
        assert_refused(world, put(bad[i]), ERR_INVALID);
    world_free(world);
    world = world_new(1, 1);
    world->features = FEATURES_IMPORT - 1;
    world_crash(world, 1, 0);
    world_restart(world, 1);
    reconfigure("1");
    assert_refused(world, import("null", none), ERR_UNSUPPORTED);
    assert_refused(world, import_marker("null", none), ERR_UNSUPPORTED);
}
END_TEST

START_TEST(imports_survive_a_resync_a_power_cut_and_a_split)
{
    struct origin newest = done(import("1", none));
    begin_to_join();
    newest = done(import_marker("2", newest));
    end_joining();
    (void)import("3", newest);
    world_flush(world);
    world_complete_store(world, 1); /* only the head's log has it */
    world_lose_messages(world);
    world_crash(world, 1, 0);
    world_restart(world, 1);
    reconfigure("1");
    assert_listed("3 2! 1");
    ck_assert(world_split_now(world));
    world_advance(world, 10000000);
    assert_listed("3 2! 1");
    expect(import("3", newest), ERR_CONDITION);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_repeated_import_duplicates_neither_versions_nor_markers,
        of_two_importers_in_flight_one_wins,
        an_import_does_not_cover_a_write_that_it_has_not_seen,
        the_source_id_survives_new_metadata_and_promotion,
        the_import_chooses_the_null_version_whatever_the_bucket_says,
        an_unversioned_bucket_takes_only_null_versions,
        an_import_gets_exactly_its_own_protection,
        a_locked_null_version_is_not_replaced,
        a_malformed_or_premature_import_is_refused,
        imports_survive_a_resync_a_power_cut_and_a_split,
    };
    return fixture_run("chain_import", tests, ARRAY_COUNT(tests), set_up);
}
