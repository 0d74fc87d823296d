/* Quotas at the heads of chains (R51): what goes beyond is refused, what makes a bucket smaller is
 * not. The masters of this world add up what heads tell and answer what is left. */
#include <stdlib.h>

#include "tests/scenario/chain/chain_assert.h"
#include "tests/scenario/chain/world_multi.h"
#include "wire/admin.h"
#include "wire/version_id.h"

static struct world *world;

/* One bucket with a quota; 0: any number. */
static struct {
    int64_t objects_max;
    int64_t bytes_max;
    uint64_t term;
    bool is_named; /* this leader has a quota for the bucket */
    bool is_silent;
    unsigned lost; /* so many of the next heartbeats with news do not arrive */
    bool is_unknown;
    struct wire_usage usages[WORLD_CHAINS];
    struct wire_heartbeat last_of_head; /* of chain 0; without what it points to */
} master;

static void answer(uint32_t node, const struct wire_heartbeat *beat)
{
    int64_t objects = 0;
    int64_t bytes = 0;
    for (uint32_t i = 0; i < WORLD_CHAINS; i++) {
        objects += (int64_t)master.usages[i].objects;
        bytes += (int64_t)master.usages[i].bytes;
    }
    struct wire_room room = {
        .bucket = WORLD_BUCKET,
        .objects = (uint64_t)(master.objects_max - objects),
        .bytes = (uint64_t)(master.bytes_max - bytes),
        .flags = (uint8_t)(WIRE_ROOM_NEAR | (master.is_unknown ? 0 : WIRE_ROOM_KNOWN) |
                           (master.objects_max > 0 ? WIRE_ROOM_OBJECTS : 0) |
                           (master.bytes_max > 0 ? WIRE_ROOM_BYTES : 0)),
    };
    struct wire_message reply = {.type = WIRE_BEAT_REPLY};
    reply.u.beat_reply = (struct wire_beat_reply){.beat = beat->beat,
                                                  .incarnation = beat->incarnation,
                                                  .lease = true,
                                                  .lease_ms = world->lease_us / 1000,
                                                  .lease_map_version = world->version,
                                                  .features = world->features,
                                                  .quotas_term = master.term,
                                                  .quotas_told = 1,
                                                  .quotas_all = true,
                                                  .rooms = &room,
                                                  .rooms_count = master.is_named ? 1 : 0};
    struct cn_event event = {.kind = CN_EVENT_RECEIVE_MASTER, .message = &reply};
    world_event(world, node, &event);
}

static bool on_beat(struct world *same, uint32_t node, const struct wire_heartbeat *beat,
                    void *context)
{
    (void)context;
    ck_assert_ptr_eq(same, world);
    if (node == 1)
        master.last_of_head = *beat;
    if (beat->usages_count > 0 && master.lost > 0) {
        master.lost--;
        return true;
    }
    for (uint32_t i = 0; i < beat->usages_count && beat->quotas_term == master.term; i++)
        master.usages[beat->usages[i].chain] = beat->usages[i];
    if (!master.is_silent)
        answer(node, beat);
    return true;
}

static void set_up(void)
{
    memset(&master, 0, sizeof master);
    master.term = 7;
    master.is_named = true;
    world = world_new(3, 2);
    world->on_beat = on_beat;
    world_row_push(world, 0, "123", 0);
    world_row_push(world, 1, "231", 0);
}

static void tear_down(void)
{
    world_free(world);
}

static void limit(int64_t objects, int64_t bytes)
{
    master.objects_max = objects;
    master.bytes_max = bytes;
    world_advance(world, 300000);
}

/* The answer comes when the masters have said what others have deleted. */
static uint64_t settled(uint64_t request)
{
    world_advance(world, 250000);
    return request;
}

static void assert_over(uint64_t request)
{
    (void)settled(request);
    assert_refused(world, request, ERR_NO_SPACE); /* what every release knows */
    ck_assert_uint_eq(world_reply(world, request)->u.refused.exactly, ERR_QUOTA);
}

START_TEST(what_goes_beyond_the_number_of_objects_is_refused)
{
    limit(2, 0);
    assert_outcome(world, settled(world_put(world, 0, "a", "1")), ERR_OK);
    assert_outcome(world, settled(world_put(world, 1, "b", "1")), ERR_OK);
    assert_over(world_put(world, 0, "c", "1"));
    assert_over(world_put(world, 1, "d", "1"));
    assert_outcome(world, settled(world_put(world, 0, "a", "other")), ERR_OK);
}
END_TEST

START_TEST(what_goes_beyond_the_bytes_is_refused_and_smaller_objects_are_not)
{
    limit(0, 10);
    assert_outcome(world, settled(world_put(world, 0, "a", "123456")), ERR_OK);
    assert_over(world_put(world, 0, "b", "12345"));
    assert_outcome(world, settled(world_put(world, 0, "b", "1234")), ERR_OK);
    limit(0, 5); /* there is twice as much */
    assert_over(world_put(world, 0, "a", "1234567"));
    assert_outcome(world, settled(world_put(world, 0, "a", "12345")), ERR_OK);
    assert_outcome(world, settled(world_put(world, 0, "a", "54321")), ERR_OK);
    assert_value(world, settled(world_get(world, 0, "b")), "1234");
    assert_outcome(world, settled(world_delete(world, 0, "b")), ERR_OK);
    assert_over(world_put(world, 0, "b", "1"));
}
END_TEST

static uint64_t remove_version(const char *key, struct origin id)
{
    struct wire_message message = {.type = WIRE_DELETE};
    message.u.delete = (struct wire_delete){.request = ++world->next_request,
                                            .epoch = world->rows[0].epoch,
                                            .map_version = world->version,
                                            .session = world->session,
                                            .seq = ++world->seq[0],
                                            .bucket = WORLD_BUCKET,
                                            .key = slice_of_text(key),
                                            .condition = WIRE_CONDITION_THAT,
                                            .match = id};
    world_client(world, world_head(world, 0), 1, &message);
    return world->next_request;
}

static void set_versioning(uint8_t versioning)
{
    world->versioning = versioning;
    world->version++;
    world_push_all(world);
    world_run(world);
}

START_TEST(every_version_takes_room_until_it_is_removed)
{
    limit(0, 10);
    assert_outcome(world, settled(world_put(world, 0, "a", "1234")), ERR_OK);
    set_versioning(WIRE_VERSIONING_ON);
    uint64_t second = settled(world_put(world, 0, "a", "1234")); /* the first one stays */
    assert_outcome(world, second, ERR_OK);
    assert_over(world_put(world, 0, "a", "123"));
    assert_outcome(world, settled(world_delete(world, 0, "a")), ERR_OK); /* it hides them only */
    assert_over(world_put(world, 0, "a", "123"));
    assert_outcome(world, settled(world_put(world, 0, "a", "12")), ERR_OK);
    assert_outcome(world, settled(remove_version("a", updated(world, second)->current)), ERR_OK);
    assert_outcome(world, settled(world_put(world, 0, "a", "123")), ERR_OK);
    ck_assert_uint_eq(master.usages[0].bytes, 9);
    ck_assert_uint_eq(master.usages[0].objects, 1);
    set_versioning(WIRE_VERSIONING_SUSPENDED);
    assert_over(world_put(world, 0, "a", "123456"));
    assert_outcome(world, settled(world_put(world, 0, "a", "12345")), ERR_OK); /* for the first */
    assert_outcome(world, settled(world_put(world, 0, "a", "54321")), ERR_OK);
    ck_assert_uint_eq(master.usages[0].bytes, 10);
}
END_TEST

/* Without a word of the masters in between. */
START_TEST(a_head_knows_what_it_has_taken_itself)
{
    limit(3, 0);
    master.is_silent = true;
    uint64_t put[4];
    static const char *const keys[] = {"a", "b", "c", "d"};
    for (unsigned i = 0; i < 4; i++)
        put[i] = world_put(world, 0, keys[i], "1");
    world_run(world);
    for (unsigned i = 0; i < 3; i++)
        assert_outcome(world, put[i], ERR_OK);
    assert_no_reply(world, put[3]); /* another chain may have less now */
    world_advance(world, 400000);
    assert_refused(world, put[3], ERR_NO_SPACE);
    uint64_t gone = world_delete(world, 0, "a");
    uint64_t next = world_put(world, 0, "d", "1");
    world_run(world);
    assert_outcome(world, gone, ERR_OK);
    assert_outcome(world, next, ERR_OK);
}
END_TEST

START_TEST(what_was_deleted_just_before_in_another_chain_makes_room)
{
    limit(1, 0);
    assert_outcome(world, settled(world_put(world, 0, "a", "1")), ERR_OK);
    uint64_t gone = world_delete(world, 0, "a");
    world_run(world);
    assert_outcome(world, gone, ERR_OK);
    assert_outcome(world, settled(world_put(world, 1, "b", "1")), ERR_OK);
}
END_TEST

START_TEST(a_large_value_is_refused_at_the_chunk_that_is_too_much)
{
    limit(0, 10);
    assert_outcome(world, settled(world_stage(world, 0, "a", 5, 0, "1234")), ERR_OK);
    assert_outcome(world, settled(world_stage(world, 0, "a", 5, 1, "1234")), ERR_OK);
    assert_over(world_stage(world, 0, "a", 5, 2, "1234"));
    assert_outcome(world, settled(world_abort(world, 0, "a", 5)), ERR_OK);
}
END_TEST

START_TEST(a_large_new_version_is_refused_at_the_chunk_that_is_too_much)
{
    limit(0, 10);
    assert_outcome(world, settled(world_put(world, 0, "a", "123456")), ERR_OK);
    set_versioning(WIRE_VERSIONING_ON);
    assert_outcome(world, settled(world_stage(world, 0, "a", 5, 0, "1234")), ERR_OK);
    assert_over(world_stage(world, 0, "a", 5, 1, "1234")); /* the first version stays */
    set_versioning(WIRE_VERSIONING_SUSPENDED);
    assert_outcome(world, settled(world_stage(world, 0, "a", 5, 1, "1234")), ERR_OK);
}
END_TEST

START_TEST(an_upload_is_refused_at_the_part_that_is_too_much)
{
    limit(0, 10);
    assert_outcome(world, settled(world_open(world, 0, "a", 9)), ERR_OK);
    assert_outcome(world, settled(world_part(world, 0, "a", 9, 1, 21, "1234")), ERR_OK);
    assert_outcome(world, settled(world_part(world, 0, "a", 9, 2, 22, "1234")), ERR_OK);
    assert_over(world_part(world, 0, "a", 9, 3, 23, "1234"));
    assert_outcome(world, settled(world_part(world, 0, "a", 9, 2, 24, "123456")), ERR_OK);
    static const uint32_t both[] = {1, 2, 0};
    assert_outcome(world, settled(world_complete(world, 0, "a", 9, both)), ERR_OK);
    assert_over(world_put(world, 0, "b", "1"));
}
END_TEST

/* A condition that does not hold says more than a full bucket. */
START_TEST(conditions_come_first)
{
    limit(1, 0);
    assert_outcome(world, settled(world_put(world, 0, "a", "1")), ERR_OK);
    struct origin none = {0};
    uint64_t put = world_put_at(world, world_head(world, 0), 0, world->session, 77, "a", "2",
                                WIRE_CONDITION_ABSENT, none);
    assert_outcome(world, settled(put), ERR_CONDITION);
}
END_TEST

/* Later heartbeats arrive and are answered. */
START_TEST(what_was_told_in_a_lost_heartbeat_is_told_again)
{
    limit(10, 0);
    master.lost = 1;
    assert_outcome(world, settled(world_put(world, 0, "a", "1")), ERR_OK);
    world_advance(world, 300000);
    ck_assert_uint_eq(master.lost, 0);
    ck_assert_uint_eq(master.usages[0].objects, 1);
}
END_TEST

START_TEST(a_new_head_knows_what_the_chain_has)
{
    limit(2, 0);
    assert_outcome(world, settled(world_put(world, 0, "a", "1")), ERR_OK);
    assert_outcome(world, settled(world_put(world, 0, "b", "1")), ERR_OK);
    world_crash(world, 1, SIZE_MAX);
    world_row_push(world, 0, "23", 0);
    world_row_push(world, 1, "23", 0);
    world_advance(world, 300000);
    assert_over(world_put(world, 0, "c", "1"));
}
END_TEST

START_TEST(a_new_leader_is_told_everything_and_the_old_word_holds_meanwhile)
{
    limit(2, 0);
    assert_outcome(world, settled(world_put(world, 0, "a", "1")), ERR_OK);
    assert_outcome(world, settled(world_put(world, 1, "b", "1")), ERR_OK);
    master.term = 8;
    master.is_unknown = true;
    memset(master.usages, 0, sizeof master.usages);
    assert_over(world_put(world, 0, "c", "1"));
    ck_assert_uint_eq(master.usages[0].objects, 1);
    ck_assert_uint_eq(master.usages[1].objects, 1);
    master.is_unknown = false;
    assert_over(world_put(world, 0, "c", "1"));
    /* And one that names no quota ends it. */
    master.term = 9;
    master.is_named = false;
    world_advance(world, 300000);
    assert_outcome(world, settled(world_put(world, 0, "c", "1")), ERR_OK);
}
END_TEST

/* Simulator seed 2000001528. What a leader has told already it does not tell again. */
START_TEST(a_late_answer_of_the_former_leader_ends_no_quota)
{
    limit(1, 0);
    assert_outcome(world, settled(world_put(world, 0, "a", "1")), ERR_OK);
    const struct wire_heartbeat early = master.last_of_head;
    master.term = 8;
    world_advance(world, 300000);
    master.term = 7;
    master.is_named = false;
    answer(1, &early);
    master.term = 8;
    assert_over(world_put(world, 0, "b", "1"));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("chain_quota");
    TCase *tests = tcase_create("quota");
    tcase_add_checked_fixture(tests, set_up, tear_down);
    tcase_set_timeout(tests, 60);
    tcase_add_test(tests, what_goes_beyond_the_number_of_objects_is_refused);
    tcase_add_test(tests, what_goes_beyond_the_bytes_is_refused_and_smaller_objects_are_not);
    tcase_add_test(tests, every_version_takes_room_until_it_is_removed);
    tcase_add_test(tests, a_head_knows_what_it_has_taken_itself);
    tcase_add_test(tests, what_was_deleted_just_before_in_another_chain_makes_room);
    tcase_add_test(tests, a_large_value_is_refused_at_the_chunk_that_is_too_much);
    tcase_add_test(tests, a_large_new_version_is_refused_at_the_chunk_that_is_too_much);
    tcase_add_test(tests, an_upload_is_refused_at_the_part_that_is_too_much);
    tcase_add_test(tests, conditions_come_first);
    tcase_add_test(tests, what_was_told_in_a_lost_heartbeat_is_told_again);
    tcase_add_test(tests, a_new_head_knows_what_the_chain_has);
    tcase_add_test(tests, a_new_leader_is_told_everything_and_the_old_word_holds_meanwhile);
    tcase_add_test(tests, a_late_answer_of_the_former_leader_ends_no_quota);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
