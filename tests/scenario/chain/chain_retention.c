/* Object lock (R54, R55). */
#include "tests/scenario/chain/lib/fixture.h"
#include "wire/version_id.h"

/* The nodes' own clocks are far beyond all of these. */
enum { NOW_MS = 10, UNTIL_MS = 20, DAY_MS = 86400000 };
enum {
    GOVERNANCE = WIRE_PROTECT_GOVERNANCE,
    COMPLIANCE = WIRE_PROTECT_COMPLIANCE,
    HOLD = WIRE_PROTECT_HOLD
};

static void set_up(void)
{
    expect(send_put("old", slice_of_text("of before"), (struct wire_put){0}), ERR_OK);
    world->versioning = WIRE_VERSIONING_ON;
    world->object_lock = true;
    world->time_ms = NOW_MS;
    push_map();
}

static void set_time(uint64_t time_ms)
{
    world->time_ms = time_ms;
    world_advance(world, 200000);
}

static struct origin put(const char *key, uint8_t protection)
{
    struct wire_put request = {.protection = protection,
                               .retain_ms = (protection & WIRE_PROTECT_MODES) != 0 ? UNTIL_MS : 0};
    return expect(send_put(key, slice_of_text("value"), request), ERR_OK);
}

static uint64_t remove_version(const char *key, struct origin id, bool bypass)
{
    return send_delete(
        key, (struct wire_delete){.condition = WIRE_CONDITION_THAT, .match = id, .bypass = bypass});
}

static uint64_t protect(const char *key, struct origin id, uint8_t protection, uint64_t until_ms,
                        bool bypass)
{
    struct wire_put request = {.step = WIRE_PUT_PROTECT,
                               .multi = {id.epoch, id.lsn},
                               .protection = protection,
                               .retain_ms = until_ms,
                               .bypass = bypass};
    return send_put(key, slice_of(NULL, 0), request);
}

static uint64_t retain(struct origin id, uint8_t mode, uint64_t until_ms, bool bypass)
{
    return protect("a", id, WIRE_PROTECT_SET_RETENTION | mode, until_ms, bypass);
}

static struct wire_object object(const char *key, struct origin id)
{
    return expect_reply(send_get(key, (struct wire_get){.id = id}), WIRE_OBJECT)->u.object;
}

START_TEST(a_removal_just_after_the_date_waits_for_the_committed_time)
{
    enum { DATE_MS = 5000 };
    struct wire_put request = {.protection = COMPLIANCE, .retain_ms = DATE_MS};
    struct origin id = expect(send_put("a", slice_of_text("value"), request), ERR_OK);
    request.protection |= HOLD;
    struct origin held = expect(send_put("b", slice_of_text("value"), request), ERR_OK);
    world->clock_ms = DATE_MS; /* the committed time is far behind, as after a stop */
    set_time(NOW_MS);
    expect(remove_version("a", id, false), ERR_PROTECTED);
    world->clock_ms = DATE_MS - 200;
    set_time(DATE_MS - 900);
    expect(remove_version("a", id, false), ERR_PROTECTED);
    world->clock_ms = DATE_MS;
    set_time(DATE_MS - 1);
    assert_refused(world, remove_version("a", id, false), ERR_NOT_READY);
    assert_refused(world, retain(id, 0, 0, false), ERR_NOT_READY);
    expect(remove_version("b", held, false), ERR_PROTECTED);
    set_time(DATE_MS);
    expect(remove_version("a", id, false), ERR_OK);
}
END_TEST

START_TEST(a_head_asks_for_the_time_only_while_a_request_waits_for_it)
{
    enum { LATER_MS = 50000 };
    struct wire_put request = {.protection = COMPLIANCE, .retain_ms = DAY_MS};
    struct origin kept = expect(send_put("b", slice_of_text("value"), request), ERR_OK);
    struct origin id = put("a", COMPLIANCE);
    world->running_ms = LATER_MS;
    world_advance(world, 200000);
    expect(remove_version("b", kept, false), ERR_PROTECTED);
    request.retain_ms = LATER_MS;
    assert_refused(world, send_put("c", slice_of_text("value"), request), ERR_INVALID);
    world_advance(world, 200000);
    ck_assert_uint_eq(world->time_ms, NOW_MS);
    assert_refused(world, remove_version("a", id, false), ERR_NOT_READY);
    world_advance(world, 200000);
    expect(remove_version("a", id, false), ERR_OK);
    world->running_ms = 2 * LATER_MS;
    world_advance(world, 200000);
    ck_assert_uint_eq(world->time_ms, LATER_MS);
}
END_TEST

START_TEST(a_version_stays_until_the_committed_time_reaches_its_date)
{
    struct origin id = put("a", COMPLIANCE);
    uint64_t request = remove_version("a", id, true);
    struct origin why = expect(request, ERR_PROTECTED);
    ck_assert_uint_eq(why.epoch, COMPLIANCE);
    ck_assert_uint_eq(why.lsn, UNTIL_MS);
    assert_outcome(world, request, ERR_ACCESS); /* for older programs */
    expect(world_delete(world, 0, "a"), ERR_OK);
    set_time(UNTIL_MS - 1);
    expect(remove_version("a", id, false), ERR_PROTECTED);
    set_time(UNTIL_MS);
    expect(remove_version("a", id, false), ERR_OK);
    assert_whole();
}
END_TEST

START_TEST(compliance_is_only_extended)
{
    struct origin id = put("a", COMPLIANCE);
    expect(retain(id, COMPLIANCE, UNTIL_MS - 1, true), ERR_PROTECTED);
    expect(retain(id, GOVERNANCE, UNTIL_MS + 1, true), ERR_PROTECTED);
    put("a", 0);
    expect(retain(id, 0, 0, true), ERR_PROTECTED);
    expect(retain(id, COMPLIANCE, UNTIL_MS + 1, false), ERR_OK);
    ck_assert_uint_eq(object("a", id).retain_ms, UNTIL_MS + 1);
}
END_TEST

START_TEST(governance_yields_to_a_bypass_and_a_hold_does_not)
{
    struct origin id = put("a", GOVERNANCE | HOLD);
    expect(retain(id, GOVERNANCE, UNTIL_MS - 1, false), ERR_PROTECTED);
    expect(retain(id, GOVERNANCE, UNTIL_MS - 1, true), ERR_OK);
    ck_assert_uint_eq(expect(remove_version("a", id, true), ERR_PROTECTED).epoch, HOLD);
    expect(protect("a", id, WIRE_PROTECT_SET_HOLD, 0, false), ERR_OK);
    expect(remove_version("a", id, false), ERR_PROTECTED);
    expect(remove_version("a", id, true), ERR_OK);
    assert_whole();
}
END_TEST

START_TEST(the_default_begins_by_the_clocks_while_the_time_catches_up)
{
    world->retention = COMPLIANCE;
    world->clock_ms = 7ull * DAY_MS;
    push_map();
    struct wire_object made = object("a", put("a", HOLD));
    ck_assert_uint_eq(made.protection, COMPLIANCE | HOLD);
    ck_assert_uint_eq(made.retain_ms / 1000, 8ull * DAY_MS / 1000);
    ck_assert_uint_eq(object("a", put("a", GOVERNANCE)).retain_ms, UNTIL_MS);
    struct origin marker = expect(world_delete(world, 0, "a"), ERR_OK);
    expect(remove_version("a", wire_id_of(marker), false), ERR_OK);
}
END_TEST

START_TEST(an_object_of_before_is_protected_as_the_null_version)
{
    expect(protect("old", (struct origin){0}, WIRE_PROTECT_SET_HOLD | HOLD, 0, false), ERR_OK);
    expect(remove_version("old", WIRE_ID_NULL, true), ERR_PROTECTED);
    assert_value(world, world_get(world, 0, "old"), "of before");
}
END_TEST

START_TEST(a_version_that_is_uncovered_has_its_protection)
{
    struct origin id = put("a", COMPLIANCE);
    expect(remove_version("a", put("a", 0), false), ERR_OK);
    ck_assert_uint_eq(object("a", WIRE_ID_NEWEST).protection, COMPLIANCE);
    expect(world_restamp(world, 0, "a", "", false), ERR_OK);
    expect(remove_version("a", id, false), ERR_PROTECTED);
}
END_TEST

#define BYTES(literal) slice_of(literal, sizeof literal - 1)

static uint64_t restamp(struct slice meta)
{
    return send_put("a", slice_of(NULL, 0),
                    (struct wire_put){.step = WIRE_PUT_RESTAMP, .meta = meta});
}

START_TEST(of_its_metadata_only_tags_change)
{
    struct wire_put request = {.protection = HOLD, .meta = BYTES("S3\0\1\3\0\3key\1\0\1e")};
    struct origin id = expect(send_put("a", slice_of_text("value"), request), ERR_OK);
    uint64_t mtime_ms = object("a", id).mtime_ms;
    world_advance(world, 100000);
    expect(restamp(BYTES("")), ERR_PROTECTED);
    expect(restamp(BYTES("S3\0\1\3\0\3KEY\1\0\1e")), ERR_PROTECTED);
    expect(restamp(BYTES("S3\0\1\3\0\3key\1\0\1E")), ERR_PROTECTED);
    expect(restamp(BYTES("S3\0\2\3\0\3key\1\0\1e")), ERR_PROTECTED);
    expect(restamp(BYTES("S3\0\1\3\0\3key\1\0\1e\3\0\3KEY")), ERR_PROTECTED);
    expect(restamp(BYTES("S3\0\1\3\0\3key\1\0\1e\5")), ERR_PROTECTED);
    struct slice tagged = BYTES("S3\0\1\1\0\1e\5\0\3tag\3\0\3key");
    expect(restamp(tagged), ERR_OK);
    expect(retain(id, COMPLIANCE, UNTIL_MS, false), ERR_OK);
    ck_assert(slice_equal(object("a", id).meta, tagged));
    ck_assert_uint_eq(object("a", id).mtime_ms, mtime_ms);
}
END_TEST

START_TEST(what_cannot_be_kept_is_refused)
{
    struct origin id = put("a", 0);
    assert_refused(world, retain(id, COMPLIANCE, NOW_MS, false), ERR_INVALID);
    assert_refused(world, retain(id, COMPLIANCE | GOVERNANCE, UNTIL_MS, false), ERR_INVALID);
    expect(protect("b", id, WIRE_PROTECT_SET_HOLD | HOLD, 0, false), ERR_NO_KEY);
    set_time(0);
    assert_refused(world, world_put(world, 0, "a", "without a time"), ERR_NOT_READY);
    world->object_lock = false;
    push_map();
    assert_refused(world, retain(id, COMPLIANCE, UNTIL_MS, false), ERR_INVALID);
}
END_TEST

START_TEST(a_member_halts_rather_than_obey_a_head_that_is_wrong)
{
    struct origin id = put("a", COMPLIANCE);
    struct origin last = world_view(world, 2, 0).applied;
    struct wire_message message = {.type = WIRE_FORWARD};
    message.u.forward = (struct wire_forward){.epoch = last.epoch,
                                              .origin = {last.epoch, last.lsn + 1},
                                              .previous = last,
                                              .kind = WIRE_ENTRY_UNCOVER,
                                              .bucket = WORLD_BUCKET,
                                              .key = slice_of_text("a"),
                                              .current = id,
                                              .time_ms = NOW_MS};
    struct cn_event event = {.kind = CN_EVENT_RECEIVE_NODE,
                             .node = 1,
                             .incarnation = world->nodes[1].incarnation,
                             .message = &message};
    world_event(world, 2, &event);
    ck_assert(world_view(world, 2, 0).is_halted);
    ck_assert_uint_eq(world_view(world, 2, 0).applied.lsn, last.lsn);
}
END_TEST

START_TEST(a_head_calls_a_bucket_vacant_only_without_versions)
{
    struct origin id = put("a", GOVERNANCE);
    world->bucket_state = WIRE_BUCKET_DELETING;
    push_map();
    ck_assert_uint_eq(world->nodes[1].map_version, world->version);
    ck_assert_uint_eq(world->nodes[1].vacancies, 0);
    expect(remove_version("a", id, true), ERR_OK);
    world_advance(world, 200000);
    ck_assert_uint_eq(world->nodes[1].vacancies, 1);
}
END_TEST

START_TEST(protection_survives_a_copy_and_a_power_cut)
{
    struct origin id = put("a", 0);
    begin_to_join();
    expect(retain(id, COMPLIANCE, UNTIL_MS, false), ERR_OK);
    end_joining();
    struct origin pending = put("b", HOLD);
    world_crash(world, 3, 0);
    world_restart(world, 3);
    reconfigure("3");
    expect(remove_version("a", id, true), ERR_PROTECTED);
    expect(remove_version("b", pending, true), ERR_PROTECTED);
}
END_TEST

START_TEST(a_split_moves_protected_versions)
{
    char key[8];
    struct origin ids[16];
    for (unsigned i = 0; i < ARRAY_COUNT(ids); i++)
        ids[i] = put(text_format(key, sizeof key, "k%u", i), COMPLIANCE);
    size_t rows = world_rows(world, 2, CN_FAMILY_OBJECTS, 0);
    ck_assert(world_split_now(world));
    world_advance(world, 10000000);
    for (unsigned i = 0; i < ARRAY_COUNT(ids); i++)
        expect(remove_version(text_format(key, sizeof key, "k%u", i), ids[i], true), ERR_PROTECTED);
    ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_OBJECTS, 0) +
                          world_rows(world, 2, CN_FAMILY_OBJECTS, 1),
                      rows);
    assert_whole();
}
END_TEST

static void take_bucket(void *context, const struct wire_message *page)
{
    if (page->u.config.buckets_count > 0)
        *(struct wire_bucket_info *)context = page->u.config.buckets[0];
}

START_TEST(the_map_on_the_disk_has_the_lock_for_masters_that_are_restored)
{
    world->retention = GOVERNANCE;
    world->history = 3;
    push_map();
    put("a", 0);
    struct wire_bucket_info told = {0};
    ck_assert_int_eq(cn_core_tell_map(&world->nodes[2].kv, &(struct uuid){0}, take_bucket, &told),
                     ERR_OK);
    ck_assert(told.object_lock && told.retention == GOVERNANCE && told.retention_days == 1);
    ck_assert(told.history == 3 && told.versioning == WIRE_VERSIONING_ON && told.name.length == 6);
}
END_TEST

START_TEST(an_id_with_the_bit_of_a_marker_sees_a_hold_that_is_under_way)
{
    put("old", 0);
    protect("old", WIRE_ID_NULL, WIRE_PROTECT_SET_HOLD | HOLD, 0, false);
    struct wire_put amend = {.step = WIRE_PUT_AMEND,
                             .multi.low = wire_id_with_marker(WIRE_ID_NULL).lsn};
    expect(send_put("old", slice_of(NULL, 0), amend), ERR_OK);
    expect(remove_version("old", WIRE_ID_NULL, false), ERR_PROTECTED);
}
END_TEST

START_TEST(a_version_without_metadata_gets_tags_and_no_etag)
{
    put("a", HOLD);
    expect(restamp(BYTES("S3\0\1\1\0\1e")), ERR_PROTECTED);
    expect(restamp(BYTES("S3\0\1\5\0\3tag")), ERR_OK);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_removal_just_after_the_date_waits_for_the_committed_time,
        a_version_stays_until_the_committed_time_reaches_its_date,
        compliance_is_only_extended,
        governance_yields_to_a_bypass_and_a_hold_does_not,
        the_default_begins_by_the_clocks_while_the_time_catches_up,
        an_object_of_before_is_protected_as_the_null_version,
        a_version_that_is_uncovered_has_its_protection,
        of_its_metadata_only_tags_change,
        what_cannot_be_kept_is_refused,
        a_member_halts_rather_than_obey_a_head_that_is_wrong,
        a_head_calls_a_bucket_vacant_only_without_versions,
        protection_survives_a_copy_and_a_power_cut,
        a_split_moves_protected_versions,
        a_head_asks_for_the_time_only_while_a_request_waits_for_it,
        the_map_on_the_disk_has_the_lock_for_masters_that_are_restored,
        an_id_with_the_bit_of_a_marker_sees_a_hold_that_is_under_way,
        a_version_without_metadata_gets_tags_and_no_etag,
    };
    return fixture_run("chain_retention", tests, ARRAY_COUNT(tests), set_up);
}
