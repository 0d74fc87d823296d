/* Object lock, its committed time, and the histories of buckets, in the masters (R54 to R56). */
#include <check.h>
#include <stdlib.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/features.h"
#include "tests/unit/config_master/core/world.h"

#define DAY_MS UINT64_C(86400000)
#define TODAY_MS (20000 * DAY_MS)

enum { NODES = 3, SECOND_US = 1000000, LAG_MS = 1200 };
enum { MARK, FINISH };

static struct world world;
static uint64_t conn;

static enum err ask(enum wire_admin_op op, uint64_t a, uint64_t b)
{
    world_admin(&world, conn, op, a, b, "vault", 0);
    world_run(&world, 300000);
    return world_reply_err(&world);
}

static void set_clocks(uint64_t low_ms, uint64_t high_ms)
{
    world.clocks = (struct cm_clocks){.low_ms = low_ms, .high_ms = high_ms};
}

static void make_bucket(void)
{
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_CREATE, 0, 0), ERR_OK);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_VERSIONING, WIRE_VERSIONING_ON, 0), ERR_OK);
}

static void begin(uint32_t features)
{
    const struct wire_master_info master = {.master = 1, .reachable = true, .features = features};
    world_init(&world);
    set_clocks(TODAY_MS, TODAY_MS);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = &master, .masters_count = 1});
    world_start(&world, NODES, 4);
    conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    make_bucket();
}

static void setup(void)
{
    begin(FEATURES_KNOWN);
}

static void teardown(void)
{
    world_release(&world);
}

static enum err lock_with(uint64_t mode, uint64_t period, const char *unit)
{
    world.admin_text = unit;
    return ask(WIRE_ADMIN_BUCKET_OBJECT_LOCK, mode, period);
}

static void lock(void)
{
    ck_assert_int_eq(lock_with(0, 0, ""), ERR_OK);
}

static const struct wire_bucket_info *answered(void)
{
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    ck_assert_uint_eq(world.last_reply.u.admin_reply.buckets_count, 1);
    return world.last_reply.u.admin_reply.buckets;
}

static const struct wire_bucket_info *told(void)
{
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_GET, 0, 0, "vault", 0);
    return answered();
}

static struct world_node *head(void)
{
    return world_node(&world, world_row(&world, 3)->members[0].node);
}

static void all_call_it_vacant(void)
{
    for (uint32_t id = 1; id <= NODES; id++)
        world_node(&world, id)->vacancy.bucket = told()->bucket;
}

static uint64_t time_ms(void)
{
    world_admin(&world, conn, WIRE_ADMIN_STATUS, 0, 0, "", 0);
    return world.last_reply.u.admin_reply.time_ms;
}

static bool status_says(const char *words)
{
    char text[1024];
    world_admin(&world, conn, WIRE_ADMIN_STATUS, 0, 0, "", 0);
    struct slice said = world.last_reply.u.admin_reply.text;
    return said.length > 0 &&
           strstr(text_format(text, sizeof text, "%.*s", (int)said.length, (const char *)said.data),
                  words) != NULL;
}

/* Seconds of the committed time in one of the world, rounded. */
static uint64_t pace(void)
{
    uint64_t before_ms = time_ms();
    world_run(&world, 10 * SECOND_US);
    return (time_ms() - before_ms + 5000) / 10000;
}

static bool is_on_time(void)
{
    uint64_t clock_ms = world.clocks.low_ms + world.now_us / 1000;
    return time_ms() <= clock_ms && clock_ms <= time_ms() + LAG_MS;
}

static uint64_t committed_ms(void)
{
    return cm_core_state(world.core)->time_ms;
}

static void want_time(const struct world_node *node, struct wire_heartbeat *beat)
{
    (void)node;
    beat->wants_time = true;
}

static void ask_for_time(void)
{
    world.on_beat = want_time;
    world_beat(&world, head());
    world.on_beat = NULL;
    world_beat(&world, head());
}

/* ---- object lock ---- */

START_TEST(object_lock_needs_versioning_and_keeps_it_on)
{
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_VERSIONING, WIRE_VERSIONING_SUSPENDED, 0), ERR_OK);
    ck_assert_int_eq(lock_with(0, 0, ""), ERR_CONDITION);
    ck_assert(!told()->object_lock && time_ms() == 0);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_VERSIONING, WIRE_VERSIONING_ON, 0), ERR_OK);
    lock();
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_VERSIONING, WIRE_VERSIONING_SUSPENDED, 0),
                     ERR_CONDITION);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_VERSIONING, WIRE_VERSIONING_ON, 0), ERR_OK);
}
END_TEST

START_TEST(the_default_retention_comes_and_goes_and_object_lock_stays)
{
    ck_assert_int_eq(lock_with(WIRE_PROTECT_COMPLIANCE, BOUND_RETENTION_DAYS, "days"), ERR_OK);
    ck_assert_uint_eq(told()->retention, WIRE_PROTECT_COMPLIANCE);
    ck_assert_uint_eq(told()->retention_days, BOUND_RETENTION_DAYS);
    ck_assert_int_eq(lock_with(WIRE_PROTECT_GOVERNANCE, 100, "years"), ERR_OK);
    ck_assert(told()->retention_days == 0 && told()->retention_years == 100);
    lock();
    ck_assert(told()->object_lock && told()->retention == 0 && told()->retention_years == 0);
}
END_TEST

START_TEST(what_is_no_retention_is_refused)
{
    static const struct {
        uint64_t mode;
        uint64_t period;
        const char *unit;
    } cases[] = {
        {0, 1, "days"},
        {WIRE_PROTECT_MODES, 1, "days"},
        {WIRE_PROTECT_HOLD, 1, "days"},
        {256 + WIRE_PROTECT_COMPLIANCE, 1, "days"},
        {WIRE_PROTECT_COMPLIANCE, 0, "days"},
        {WIRE_PROTECT_COMPLIANCE, BOUND_RETENTION_DAYS + 1, "days"},
        {WIRE_PROTECT_COMPLIANCE, (UINT64_C(1) << 32) + 1, "days"},
        {WIRE_PROTECT_COMPLIANCE, 101, "years"},
        {WIRE_PROTECT_COMPLIANCE, 1, "weeks"},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++)
        ck_assert_msg(lock_with(cases[i].mode, cases[i].period, cases[i].unit) == ERR_INVALID,
                      "case %zu", i);
    ck_assert(!told()->object_lock);
}
END_TEST

START_TEST(one_head_with_versions_keeps_the_bucket)
{
    lock();
    all_call_it_vacant();
    head()->vacancy.bucket = 0;
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_DELETE, MARK, 1), ERR_BUCKET_NOT_EMPTY);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_DELETE, FINISH, 1), ERR_NOT_READY);
    ck_assert_uint_eq(told()->state, WIRE_BUCKET_ACTIVE);
    all_call_it_vacant();
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_DELETE, MARK, 1), ERR_OK);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_DELETE, FINISH, 1), ERR_OK);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_GET, 0, 0), ERR_NO_BUCKET);
}
END_TEST

START_TEST(a_bucket_is_not_deleted_while_a_head_has_a_lock_of_it)
{
    head()->locked.bucket = told()->bucket;
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_DELETE, MARK, 1), ERR_BUCKET_NOT_EMPTY);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_DELETE, FINISH, 1), ERR_NOT_READY);
    ck_assert_uint_eq(told()->state, WIRE_BUCKET_ACTIVE);
    head()->locked.bucket = 0;
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_DELETE, MARK, 1), ERR_OK);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_DELETE, FINISH, 1), ERR_OK);
}
END_TEST

START_TEST(a_head_without_the_marked_map_proves_nothing)
{
    lock();
    all_call_it_vacant();
    head()->deaf = true;
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_DELETE, MARK, 1, "vault", 0);
    world_run(&world, SECOND_US);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_DELETE, FINISH, 1), ERR_NOT_READY);
    head()->deaf = false;
    head()->vacancy.bucket = 0;
    world_run(&world, SECOND_US);
    ck_assert_int_eq(world_reply_err(&world), ERR_BUCKET_NOT_EMPTY);
}
END_TEST

/* ---- the committed time ---- */

START_TEST(time_is_told_to_nodes_and_changes_no_map)
{
    uint64_t index = world.index;
    ck_assert_uint_eq(pace(), 0);
    ck_assert_uint_eq(world.index, index);
    lock();
    index = world.index;
    uint64_t version = cm_core_state(world.core)->version;
    uint32_t configs = world.configs;
    ck_assert_uint_eq(pace(), 1);
    ck_assert_uint_le(world.index, index + 10);
    ck_assert(cm_core_state(world.core)->version == version && world.configs == configs);
    ck_assert(is_on_time() && !status_says("retention"));
    world_beat(&world, head());
    ask_for_time();
    ck_assert_uint_eq(head()->time_ms, time_ms());
    ck_assert_uint_eq(head()->clock_ms, TODAY_MS + world.now_us / 1000);
}
END_TEST

START_TEST(an_idle_cluster_commits_the_time_once_a_minute)
{
    lock();
    uint64_t index = world.index;
    world_run(&world, 59 * SECOND_US);
    ck_assert_uint_eq(world.index, index);
    world_run(&world, 65 * SECOND_US);
    ck_assert_uint_eq(world.index, index + 2);
    ck_assert(is_on_time());
    ck_assert_uint_eq(head()->time_ms, committed_ms());
    ck_assert_uint_lt(committed_ms(), time_ms());
}
END_TEST

START_TEST(heads_that_ask_get_at_most_one_commit_a_second)
{
    lock();
    world_run(&world, 20 * SECOND_US);
    uint64_t index = world.index;
    world.on_beat = want_time;
    world_run(&world, 5 * SECOND_US);
    ck_assert_uint_ge(world.index, index + 5);
    ck_assert_uint_le(world.index, index + 6);
    ask_for_time();
    ck_assert_uint_eq(committed_ms(), time_ms());
}
END_TEST

START_TEST(nodes_that_cannot_ask_get_a_commit_each_second)
{
    teardown();
    begin(FEATURES_TIME_ON_DEMAND - 1);
    lock();
    world_run(&world, 5 * SECOND_US);
    ck_assert(is_on_time());
    ck_assert_uint_eq(committed_ms(), time_ms());
}
END_TEST

START_TEST(a_planned_stop_commits_the_time)
{
    lock();
    world_run(&world, 20 * SECOND_US);
    uint64_t before_ms = time_ms();
    world_admin(&world, conn, WIRE_ADMIN_SETTING_SET, WIRE_STOP_DRAINING, 0, CM_STOP_SETTING, 0);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
    ck_assert_uint_eq(committed_ms(), before_ms);
}
END_TEST

/* The clocks are right, far ahead, and behind. */
START_TEST(a_new_leader_adds_no_more_than_has_passed_since_the_last_commit)
{
    const uint64_t clocks_ms[] = {TODAY_MS, TODAY_MS + 400 * DAY_MS, TODAY_MS - DAY_MS};
    lock();
    uint64_t before_ms = committed_ms();
    world_run(&world, 40 * SECOND_US);
    world_lose_leader(&world);
    set_clocks(clocks_ms[_i], clocks_ms[_i]);
    world_become_leader(&world);
    world_run(&world, SECOND_US / 2);
    ck_assert_uint_eq(committed_ms(), before_ms);
    ck_assert_uint_eq((time_ms() - before_ms) / 1000, _i == 2 ? 0 : 40);
}
END_TEST

START_TEST(status_names_a_server_whose_clock_is_wrong)
{
    world_node(&world, 1)->wall_ms = TODAY_MS + 60000;
    world_beat(&world, world_node(&world, 1));
    ck_assert(!status_says("clock"));
    world_node(&world, 2)->wall_ms = TODAY_MS - 3 * DAY_MS;
    world_beat(&world, world_node(&world, 2));
    world.clocks.farthest = 3;
    world.clocks.farthest_ms = TODAY_MS + DAY_MS / 24;
    ck_assert(status_says("The clock of node 2 is 3 days behind"));
    ck_assert(status_says("The clock of master 3 is 60 minutes ahead"));
    world_node(&world, 2)->wall_ms = TODAY_MS;
    world_beat(&world, world_node(&world, 2));
    set_clocks(TODAY_MS, TODAY_MS);
    ck_assert(!status_says("clock"));
}
END_TEST

START_TEST(wrong_clocks_double_the_pace_or_stop_it)
{
    lock();
    set_clocks(TODAY_MS + 400 * DAY_MS, TODAY_MS + 400 * DAY_MS);
    ck_assert_uint_eq(pace(), 2);
    ck_assert(status_says("400 days behind the masters' clocks"));
    lock(); /* does not begin it anew */
    ck_assert_uint_lt(time_ms(), TODAY_MS + DAY_MS);
    set_clocks(TODAY_MS - DAY_MS, TODAY_MS - DAY_MS);
    ck_assert_uint_eq(pace(), 0);
    ck_assert(status_says("24 hours ahead of the masters' clocks"));
}
END_TEST

static bool notices_say(const char *words)
{
    world_admin(&world, conn, WIRE_ADMIN_STATUS, 0, 0, "", 0);
    struct slice said = world.last_reply.u.admin_reply.notices;
    return said.length > 0 && memmem(said.data, said.length, words, strlen(words)) != NULL;
}

/* `jump_ms` is what the new leader has heard from the last one. */
static void change_leader(uint64_t clocks_ms, uint64_t jump_ms)
{
    world_lose_leader(&world);
    set_clocks(clocks_ms, clocks_ms);
    world.clocks.jump_ms = jump_ms;
    world_take_over(&world);
    world_become_leader(&world);
    conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_run(&world, 2 * SECOND_US);
}

START_TEST(a_lag_from_a_stop_of_the_masters_is_only_a_notice)
{
    const uint64_t monday_ms = TODAY_MS + 3 * DAY_MS + 60000;
    lock();
    change_leader(monday_ms, 0);
    ck_assert(!status_says("clock"));
    ck_assert(notices_say("3 days late") && notices_say("check their clocks"));
    set_clocks(TODAY_MS, monday_ms);
    world_run(&world, SECOND_US);
    ck_assert(status_says("clocks differ"));
    set_clocks(monday_ms, monday_ms);
    world_run(&world, SECOND_US);
    ck_assert(!status_says("clock"));

    set_clocks(monday_ms + DAY_MS, monday_ms + DAY_MS);
    world_run(&world, SECOND_US);
    ck_assert(status_says("4 days behind the masters' clocks") && !notices_say("late"));
    set_clocks(monday_ms, monday_ms);
    world_run(&world, SECOND_US);
    ck_assert(!status_says("clock") && notices_say("late"));
    change_leader(TODAY_MS - DAY_MS, 0);
    ck_assert(status_says("ahead of the masters' clocks") && !notices_say("late"));
}
END_TEST

START_TEST(a_jump_of_the_clocks_stays_an_alarm_under_the_next_leader)
{
    lock();
    set_clocks(TODAY_MS + DAY_MS, TODAY_MS + DAY_MS);
    world_run(&world, SECOND_US);
    change_leader(TODAY_MS + DAY_MS, cm_core_clock_jump_ms(world.core));
    ck_assert(status_says("behind the masters' clocks"));
}
END_TEST

START_TEST(clocks_that_are_unheard_or_disagree_neither_begin_nor_pull_it)
{
    const struct cm_clocks unsure[] = {
        {0}, {.low_ms = TODAY_MS - DAY_MS, .high_ms = TODAY_MS + 400 * DAY_MS}};
    world.clocks = unsure[_i];
    ck_assert_int_eq(lock_with(0, 0, ""), ERR_NOT_READY);
    set_clocks(TODAY_MS, TODAY_MS);
    lock();
    world.clocks = unsure[_i];
    ck_assert_uint_eq(pace(), 1);
    ask_for_time();
    ck_assert_uint_eq(head()->clock_ms, head()->time_ms);
    ck_assert_int_eq(status_says("clocks differ by 401 days"), _i == 1);
}
END_TEST

START_TEST(another_leader_catches_up_with_what_passed_without_one)
{
    lock();
    uint64_t before_ms = time_ms();
    world_lose_leader(&world);
    world_run(&world, 15 * SECOND_US);
    world_take_over(&world);
    world_become_leader(&world);
    conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    ck_assert_uint_eq(time_ms(), before_ms);
    ck_assert_uint_eq(pace(), 2);
    world_run(&world, 10 * SECOND_US);
    ck_assert(is_on_time());
}
END_TEST

START_TEST(time_ends_with_its_last_bucket_and_begins_anew)
{
    lock();
    all_call_it_vacant();
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_DELETE, MARK, 1), ERR_OK);
    world.holds_log = true; /* an advance is proposed behind the deletion */
    world_admin(&world, conn, WIRE_ADMIN_BUCKET_DELETE, FINISH, 1, "vault", 0);
    world_run(&world, 2 * SECOND_US);
    world.holds_log = false;
    world_commit(&world);
    ck_assert_uint_eq(time_ms(), 0);
    set_clocks(TODAY_MS - DAY_MS, TODAY_MS - DAY_MS);
    make_bucket();
    lock();
    ck_assert(is_on_time());
}
END_TEST

/* ---- histories, and both ---- */

START_TEST(a_history_keeps_its_name_until_it_is_dropped)
{
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_HISTORY, 1, 0), ERR_OK);
    uint64_t first = answered()->history;
    ck_assert_uint_eq(first, cm_core_state(world.core)->version);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_HISTORY, 1, 0), ERR_OK);
    ck_assert(answered()->history == first && answered()->version == first);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_HISTORY, 0, 0), ERR_OK);
    ck_assert_uint_eq(answered()->history, 0);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_HISTORY, 1, 0), ERR_OK);
    ck_assert_uint_gt(answered()->history, first);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_HISTORY, 2, 0), ERR_INVALID);
}
END_TEST

START_TEST(every_answer_waits_for_the_heads)
{
    head()->deaf = true;
    for (unsigned i = 0; i < 3; i++) {
        world_admin(&world, conn, i < 2 ? WIRE_ADMIN_BUCKET_HISTORY : WIRE_ADMIN_BUCKET_OBJECT_LOCK,
                    i < 2, 0, "vault", 0);
        world_run(&world, 300000);
        ck_assert_int_eq(world.last_reply.type, WIRE_NONE);
    }
    head()->deaf = false;
    world_run(&world, SECOND_US);
    ck_assert(answered()->object_lock && answered()->history != 0);
}
END_TEST

START_TEST(a_snapshot_has_all_of_it_and_the_former_form_without)
{
    teardown();
    begin(FEATURES_TERM_IDS - 1); /* from that level on, every snapshot has a newer form */
    const struct cm_state *state = cm_core_state(world.core);
    struct buf *bytes = cm_state_snapshot(state);
    ck_assert_uint_eq(bytes->data[0], 10);
    buf_unref(bytes);
    ck_assert_int_eq(lock_with(WIRE_PROTECT_COMPLIANCE, 30, "days"), ERR_OK);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_HISTORY, 1, 0), ERR_OK);
    bytes = cm_state_snapshot(state);
    struct cm_state *restored;
    ck_assert_int_eq(cm_state_restore(buf_slice(bytes), &state->cluster, state->applied, &restored),
                     ERR_OK);
    const struct cm_bucket *bucket = restored->buckets[0];
    ck_assert(bucket->has_object_lock && bucket->retention.days == 30);
    ck_assert_uint_eq(bucket->retention.mode, WIRE_PROTECT_COMPLIANCE);
    ck_assert_uint_eq(bucket->history, told()->history);
    ck_assert_uint_eq(restored->time_ms, committed_ms());
    cm_state_free(restored);
    buf_unref(bytes);
}
END_TEST

START_TEST(older_servers_are_waited_for)
{
    teardown();
    begin(FEATURES_OBJECT_LOCK - 1);
    ck_assert_int_eq(lock_with(0, 0, ""), ERR_UNSUPPORTED);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_HISTORY, 1, 0), ERR_UNSUPPORTED);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_keeping");
    TCase *tcase = tcase_create("keeping");
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, object_lock_needs_versioning_and_keeps_it_on);
    tcase_add_test(tcase, the_default_retention_comes_and_goes_and_object_lock_stays);
    tcase_add_test(tcase, what_is_no_retention_is_refused);
    tcase_add_test(tcase, one_head_with_versions_keeps_the_bucket);
    tcase_add_test(tcase, a_head_without_the_marked_map_proves_nothing);
    tcase_add_test(tcase, a_bucket_is_not_deleted_while_a_head_has_a_lock_of_it);
    tcase_add_test(tcase, time_is_told_to_nodes_and_changes_no_map);
    tcase_add_test(tcase, an_idle_cluster_commits_the_time_once_a_minute);
    tcase_add_test(tcase, heads_that_ask_get_at_most_one_commit_a_second);
    tcase_add_test(tcase, nodes_that_cannot_ask_get_a_commit_each_second);
    tcase_add_test(tcase, a_planned_stop_commits_the_time);
    tcase_add_loop_test(tcase, a_new_leader_adds_no_more_than_has_passed_since_the_last_commit, 0,
                        3);
    tcase_add_test(tcase, status_names_a_server_whose_clock_is_wrong);
    tcase_add_test(tcase, wrong_clocks_double_the_pace_or_stop_it);
    tcase_add_test(tcase, a_lag_from_a_stop_of_the_masters_is_only_a_notice);
    tcase_add_test(tcase, a_jump_of_the_clocks_stays_an_alarm_under_the_next_leader);
    tcase_add_loop_test(tcase, clocks_that_are_unheard_or_disagree_neither_begin_nor_pull_it, 0, 2);
    tcase_add_test(tcase, another_leader_catches_up_with_what_passed_without_one);
    tcase_add_test(tcase, time_ends_with_its_last_bucket_and_begins_anew);
    tcase_add_test(tcase, a_history_keeps_its_name_until_it_is_dropped);
    tcase_add_test(tcase, every_answer_waits_for_the_heads);
    tcase_add_test(tcase, a_snapshot_has_all_of_it_and_the_former_form_without);
    tcase_add_test(tcase, older_servers_are_waited_for);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
