/* Snapshots of buckets and their schedules, in the masters (R93-R96). */
#include "base/contract.h"
#include "base/features.h"
#include "config_master/core/admin/apply.h"
#include "config_master/core/snapshots/holds.h"
#include "config_master/core/snapshots/scheduler.h"
#include "config_master/core/state/restore_pause.h"
#include "config_master/core/state/schedules.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/world.h"

#define SECOND_US UINT64_C(1000000)
#define DAY_MS UINT64_C(86400000)
#define TODAY_MS (20000 * DAY_MS) /* 2024-10-04 */

#define CREATE WIRE_ADMIN_SNAPSHOT_CREATE
#define DELETE WIRE_ADMIN_SNAPSHOT_DELETE
#define LOCK WIRE_ADMIN_SNAPSHOT_LOCK

enum { NODES = 3, NONCE = 77, UNANSWERED = -1 };

static struct world world;
static uint64_t conn;
static uint64_t last_nonce = NONCE;

static const struct cm_state *state(void)
{
    return cm_core_state(world.core);
}

static const struct wire_admin_reply *reply(void)
{
    return &world.last_reply.u.admin_reply;
}

static int outcome(void)
{
    return world.last_reply.type == WIRE_NONE ? UNANSWERED : (int)world_reply_err(&world);
}

/* No time passes, so there is no tick and no periodic heartbeat. */
static int request(enum wire_admin_op op, const char *name, uint64_t a, uint64_t nonce)
{
    wire_message_release(&world.last_reply);
    world.last_reply.type = WIRE_NONE;
    world_admin(&world, conn, op, a, 0, name, nonce != 0 ? nonce : ++last_nonce);
    return outcome();
}

static int ask(enum wire_admin_op op, const char *name)
{
    return request(op, name, 0, 0);
}

static int outcome_after(uint64_t us)
{
    world_run(&world, us);
    return outcome();
}

static bool says(struct slice text, const char *words)
{
    return text.length > 0 && memmem(text.data, text.length, words, strlen(words)) != NULL;
}

/* The names in the bucket's list, each followed by a space. */
static const char *listed(void)
{
    static char names[512];
    ck_assert_int_eq(ask(WIRE_ADMIN_SNAPSHOT_LIST, "data"), ERR_OK);
    names[0] = '\0';
    for (uint32_t i = 0; i < reply()->snapshots_count; i++) {
        struct slice name = reply()->snapshots[i].name;
        text_format(names + strlen(names), sizeof names - strlen(names), "%.*s ", (int)name.length,
                    (const char *)name.data);
    }
    return names;
}

static void set_day(uint64_t day)
{
    world.clocks.low_ms = world.clocks.high_ms = TODAY_MS + day * DAY_MS;
}

static void run_day(uint64_t day)
{
    set_day(day);
    world_run(&world, 2 * SECOND_US);
}

static uint64_t clock_ms(void)
{
    return world.clocks.low_ms + world.now_us / 1000;
}

static int schedule(const char *line)
{
    world.admin_text = line;
    return ask(WIRE_ADMIN_SCHEDULE_SET, "data");
}

static struct world_node *member(uint32_t chain, uint32_t position)
{
    return world_node(&world, world_row(&world, chain)->members[position].node);
}

static void take_over(void)
{
    world_take_over(&world);
    world_become_leader(&world);
    conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
}

/* A copy of the state that has been through a Raft snapshot. */
static struct cm_state *copy_state(void)
{
    struct cm_state *copy = NULL;
    struct buf *bytes = cm_state_snapshot(state());
    ck_assert_int_eq(cm_state_restore(buf_slice(bytes), &state()->cluster, UINT64_MAX, &copy),
                     ERR_OK);
    struct buf *again = cm_state_snapshot(copy);
    ck_assert(slice_equal(buf_slice(bytes), buf_slice(again)));
    ck_assert_uint_eq(copy->snapshots.count, state()->snapshots.count);
    buf_unref(again);
    buf_unref(bytes);
    return copy;
}

static void replace_state(struct cm_state *copy)
{
    struct buf *bytes = cm_state_snapshot(copy);
    world_step(&world,
               &(struct cm_event){.kind = CM_EVENT_RESTORE, .index = world.index, .data = bytes});
    buf_unref(bytes);
    cm_state_free(copy);
}

static void begin_with(uint32_t features, uint32_t chains)
{
    const struct wire_master_info master = {.master = 1, .reachable = true, .features = features};
    world_init(&world);
    set_day(0);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = &master, .masters_count = 1});
    world_start(&world, NODES, chains);
    conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_CREATE, "data"), ERR_OK);
    world_run(&world, SECOND_US);
}

/* Each node heads one chain. */
static void begin(void)
{
    begin_with(FEATURES_KNOWN, NODES);
}

static void end(void)
{
    cm_state_free(copy_state());
    world_release(&world);
}

/* ---- taking them (R93) ---- */

START_TEST(a_snapshot_takes_two_log_entries_and_waits_for_no_timer)
{
    begin_with(FEATURES_KNOWN, WORLD_CHAINS);
    uint64_t index = world.index;
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_OK);
    ck_assert_uint_eq(reply()->value, index + 1);
    ck_assert_uint_eq(reply()->snapshots[0].created_ms, clock_ms());
    ck_assert_uint_eq(world.index, index + 2);
    ck_assert_str_eq(listed(), "a ");
    end();
}
END_TEST

START_TEST(a_silent_head_calls_it_off_for_every_copy_of_the_request)
{
    begin();
    member(2, 0)->never_cuts = true;
    ck_assert_int_eq(request(CREATE, "data@a", TODAY_MS + DAY_MS, NONCE), UNANSWERED);
    ck_assert_int_eq(outcome_after(CM_HOLD_US - SECOND_US / 10), UNANSWERED);
    ck_assert_str_eq(listed(), "");
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_GET, "data@a"), ERR_NO_BUCKET);
    ck_assert_int_eq(ask(CREATE, "data@b"), ERR_BUSY);
    ck_assert_int_eq(outcome_after(SECOND_US / 4), ERR_CONDITION);
    ck_assert_uint_eq(member(0, 0)->cut.snapshot, 0);
    member(2, 0)->never_cuts = false;
    replace_state(copy_state());
    ck_assert_int_eq(request(CREATE, "data@a", 0, NONCE), ERR_CONDITION);
    ck_assert(says(reply()->text, "chain 2 did not answer"));
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_OK);
    end();
}
END_TEST

/* At a level that does not renew the hold, only the report's map version tells. */
START_TEST(a_new_head_has_to_report_again)
{
    begin_with(FEATURES_RENEWED_HOLDS - 1, NODES);
    struct world_node *head = member(0, 0);
    struct world_node *next = member(0, 1);
    head->never_cuts = true;
    ck_assert_int_eq(ask(CREATE, "data@a"), UNANSWERED);
    ck_assert_int_eq(outcome_after(SECOND_US / 4), UNANSWERED);
    ck_assert_uint_ne(next->cut.snapshot, 0); /* it has reported a cut, but not as the head */
    next->never_cuts = true;
    world_kill(&world, head->id);
    world_obituary(&world, head->id);
    ck_assert_int_eq(outcome_after(SECOND_US), UNANSWERED);
    ck_assert_ptr_eq(member(0, 0), next);
    next->never_cuts = false;
    ck_assert_int_eq(outcome_after(SECOND_US / 4), ERR_OK);
    end();
}
END_TEST

START_TEST(a_new_leader_finishes_the_hold_or_calls_it_off)
{
    for (int is_silent = 0; is_silent < 2; is_silent++) {
        begin();
        member(1, 0)->never_cuts = true;
        ck_assert_int_eq(request(CREATE, "data@a", 0, NONCE), UNANSWERED);
        take_over();
        member(1, 0)->never_cuts = is_silent;
        world_run(&world, CM_HOLD_US + SECOND_US);
        ck_assert_int_eq(request(CREATE, "data@a", 0, NONCE), is_silent ? ERR_CONDITION : ERR_OK);
        ck_assert_str_eq(listed(), is_silent ? "" : "a ");
        end();
    }
}
END_TEST

START_TEST(a_request_that_loses_the_race_for_the_hold_succeeds_when_retried)
{
    begin();
    world.holds_log = true;
    ck_assert_int_eq(ask(CREATE, "data@a"), UNANSWERED);
    ck_assert_int_eq(request(CREATE, "data@b", 0, NONCE), UNANSWERED);
    world.holds_log = false;
    world_commit(&world);
    ck_assert_str_eq(listed(), "a ");
    ck_assert_int_eq(request(CREATE, "data@b", 0, NONCE), ERR_OK);
    end();
}
END_TEST

START_TEST(only_so_many_buckets_are_held_at_once)
{
    char name[32];
    begin();
    member(0, 0)->never_cuts = true;
    for (unsigned i = 0; i < BOUND_SNAPSHOT_HOLDS; i++) {
        ask(WIRE_ADMIN_BUCKET_CREATE, text_format(name, sizeof name, "data%u", i));
        ck_assert_int_eq(ask(CREATE, text_format(name, sizeof name, "data%u@a", i)), UNANSWERED);
    }
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_BUSY);
    end();
}
END_TEST

START_TEST(bad_requests_are_refused)
{
    static const char *const names[] = {"data",
                                        "data@",
                                        "data@A",
                                        "data@-a",
                                        "data@a-",
                                        "data@a--b",
                                        "data@a@b",
                                        "@a",
                                        "data@a~",
                                        "data@a~0",
                                        "data@a~01",
                                        "data@a~18446744073709551616",
                                        "data@12345678901234567890123456789012345678901"};
    begin();
    for (size_t i = 0; i < ARRAY_COUNT(names); i++)
        ck_assert_msg(ask(DELETE, names[i]) == ERR_INVALID, "%s", names[i]);
    ck_assert_int_eq(ask(CREATE, "data@a~1"), ERR_INVALID);
    ck_assert_int_eq(ask(CREATE, "none@a"), ERR_NO_BUCKET);
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_OK);
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_EXISTS);
    end();
    begin_with(FEATURES_SNAPSHOTS - 1, 1);
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_UNSUPPORTED);
    ck_assert_int_eq(schedule("a every=1s keep=1 lock=0s\n"), ERR_UNSUPPORTED);
    ck_assert_str_eq(listed(), "");
    end();
}
END_TEST

START_TEST(a_late_request_spares_the_next_snapshot_of_that_name)
{
    char pinned[64];
    begin();
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_OK);
    text_format(pinned, sizeof pinned, "data@a~%llu", (unsigned long long)reply()->value);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_GET, pinned), ERR_OK);
    ck_assert_int_eq(request(DELETE, "data@a", 0, NONCE), ERR_OK);
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_OK);
    ck_assert_int_eq(request(DELETE, "data@a", 0, NONCE), ERR_OK);
    ck_assert_int_eq(ask(DELETE, pinned), ERR_NO_BUCKET);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_GET, pinned), ERR_NO_BUCKET);
    ck_assert_str_eq(listed(), "a ");
    end();
}
END_TEST

/* Also: a node that has missed a forgotten tombstone gets a complete map, in pages. */
START_TEST(a_full_bucket_refuses_more_and_each_change_is_one_element_of_a_map)
{
    char name[32];
    begin();
    for (unsigned i = 0; i < BOUND_BUCKET_SNAPSHOTS; i++)
        ck_assert_int_eq(ask(CREATE, text_format(name, sizeof name, "data@%u", i)), ERR_OK);
    struct world_node *node = member(0, 0);
    ck_assert_uint_eq(node->snapshots_sent / 2, BOUND_BUCKET_SNAPSHOTS);
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_TOO_LARGE);
    ck_assert_int_eq(schedule("d every=86400s keep=1 lock=0s\n"), ERR_OK);
    run_day(0);
    listed();
    ck_assert_uint_eq(reply()->snapshots_count, BOUND_BUCKET_SNAPSHOTS);
    ck_assert(says(reply()->schedules[0].error, "1024 snapshots"));

    uint64_t version = node->map_version;
    for (unsigned i = 0; i < BOUND_BUCKET_SNAPSHOTS; i++)
        ck_assert_int_eq(ask(DELETE, text_format(name, sizeof name, "data@%u", i)), ERR_OK);
    run_day(0);
    run_day(1);
    ck_assert_uint_gt(state()->snapshots.floor, version);
    node->map_version = version;
    node->snapshots_sent = 0;
    run_day(1);
    ck_assert_uint_eq(node->snapshots_sent, CM_TOMBSTONES + 1);
    end();
}
END_TEST

START_TEST(the_map_of_a_client_has_no_snapshots)
{
    struct wire_message watch = {.type = WIRE_WATCH, .u.watch.request = 1};
    begin();
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_OK);
    for (; watch.u.watch.have_version < 2; watch.u.watch.have_version++) {
        world_step(&world,
                   &(struct cm_event){.kind = CM_EVENT_RECEIVE, .conn = conn, .message = &watch});
        ck_assert_uint_eq(world.last_config_conn, conn);
        ck_assert_uint_eq(world.last_config.u.config.snapshots_count, 0);
    }
    end();
}
END_TEST

/* ---- keeping them (R94, R96) ---- */

START_TEST(a_lock_only_grows_and_ends_by_the_committed_time)
{
    begin();
    uint64_t until_ms = clock_ms() + 20000;
    ck_assert_int_eq(request(CREATE, "data@a", clock_ms(), 0), ERR_INVALID);
    ck_assert_int_eq(request(CREATE, "data@a", UINT64_MAX, 0), ERR_INVALID);
    ck_assert_int_eq(request(CREATE, "data@a", until_ms - 1, 0), ERR_OK);
    ck_assert_int_eq(request(LOCK, "data@a", until_ms, 0), ERR_OK);
    ck_assert_int_eq(request(LOCK, "data@a", until_ms - 1, 0), ERR_PROTECTED);
    ck_assert_int_eq(request(LOCK, "data@a", 0, 0), ERR_INVALID);
    run_day(365); /* the committed time now runs at double speed */
    ck_assert_int_eq(ask(DELETE, "data@a"), ERR_PROTECTED);
    ck_assert(says(reply()->text, "until 2024-10-04T"));
    world_run(&world, 7 * SECOND_US);
    ck_assert_int_eq(request(DELETE, "data@a", 0, NONCE), ERR_BUSY);
    world_run(&world, 3 * SECOND_US);
    ck_assert_int_eq(request(DELETE, "data@a", 0, NONCE), ERR_OK);
    ck_assert_uint_eq(state()->time_ms, 0);
    world.clocks.low_ms = TODAY_MS;
    ck_assert_int_eq(request(CREATE, "data@a", TODAY_MS + DAY_MS, 0), ERR_BUSY);
    ck_assert(says(reply()->text, "disagree"));
    end();
}
END_TEST

START_TEST(a_bucket_has_either_snapshots_or_a_deletion_mark)
{
    begin();
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_OK);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_DELETE, "data"), ERR_BUCKET_NOT_EMPTY);
    ck_assert_int_eq(ask(DELETE, "data@a"), ERR_OK);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_DELETE, "data"), ERR_OK);
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_BUSY);
    ck_assert_int_eq(request(WIRE_ADMIN_BUCKET_DELETE, "data", 1, 0), ERR_OK);
    end();
}
END_TEST

START_TEST(a_change_is_answered_when_every_replica_has_stored_it)
{
    static const enum wire_admin_op ops[] = {CREATE, DELETE, CREATE, LOCK};
    begin_with(FEATURES_KNOWN, 1);
    struct world_node *tail = member(0, 2);
    for (size_t i = 0; i < ARRAY_COUNT(ops); i++) {
        tail->stored_map = tail->map_version;
        request(ops[i], "data@a", ops[i] == LOCK ? TODAY_MS + DAY_MS : 0, 0);
        ck_assert_int_eq(outcome_after(SECOND_US), UNANSWERED);
        ck_assert_uint_eq(state()->snapshots.hold_count, 0);
        tail->stored_map = 0;
        ck_assert_int_eq(outcome_after(SECOND_US / 4), ERR_OK);
    }
    end();
}
END_TEST

START_TEST(a_silent_replica_is_waited_for_until_its_lease_ends_and_then_needs_the_map)
{
    begin_with(FEATURES_KNOWN, 1);
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_OK);
    world_run(&world, 2 * SECOND_US);
    struct world_node *middle = member(0, 1);
    struct world_node *tail = member(0, 2);
    middle->is_cut = tail->is_cut = true;
    ck_assert_int_eq(ask(DELETE, "data@a"), UNANSWERED);
    uint64_t version = state()->version;
    ck_assert_int_eq(outcome_after(SECOND_US * 8 / 10), UNANSWERED);
    ck_assert_int_eq(outcome_after(SECOND_US), ERR_OK);
    middle->is_cut = tail->is_cut = false;
    world_run(&world, SECOND_US);
    ck_assert_uint_ge(tail->last_lease_map_version, version);
    ck_assert_uint_ge(middle->last_lease_map_version, version);
    end();
}
END_TEST

static struct wire_snapshot_loss losses[2];

static void report_losses(const struct world_node *node, struct wire_heartbeat *beat)
{
    beat->snapshot_losses = losses;
    beat->snapshot_losses_count = node->id == 1 ? ARRAY_COUNT(losses) : 0;
}

START_TEST(a_damaged_snapshot_is_marked_and_a_notice_while_a_node_reports_it)
{
    begin();
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_OK);
    uint64_t id = reply()->value;
    ck_assert_int_eq(ask(CREATE, "data@b"), ERR_OK);
    world.on_beat = report_losses;
    losses[0] = (struct wire_snapshot_loss){state()->buckets[0]->id, id, id};
    losses[1] = (struct wire_snapshot_loss){state()->buckets[0]->id + 1, 0, UINT64_MAX};
    take_over();
    run_day(0);
    ck_assert_str_eq(listed(), "a b ");
    ck_assert(reply()->snapshots[0].is_damaged && !reply()->snapshots[1].is_damaged);
    ck_assert_int_eq(ask(WIRE_ADMIN_STATUS, ""), ERR_OK);
    ck_assert(says(reply()->notices, "lost data: data@a. ") && reply()->text.length == 0);
    world.on_beat = NULL;
    run_day(0);
    ck_assert_int_eq(ask(WIRE_ADMIN_STATUS, ""), ERR_OK);
    ck_assert(!says(reply()->notices, "lost data"));
    end();
}
END_TEST

START_TEST(a_snapshot_in_a_gap_is_adopted_once)
{
    begin();
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_OK);
    struct wire_map_snapshot *offer = &member(0, 0)->offer;
    *offer = (struct wire_map_snapshot){.id = 2,
                                        .bucket = state()->buckets[0]->id,
                                        .state = WIRE_SNAPSHOT_READY,
                                        .name = slice_of_text("a"),
                                        .locked_until_ms = clock_ms() + 6000};
    run_day(0);
    ck_assert_str_eq(listed(), "a ");
    struct cm_state *copy = copy_state();
    copy->snapshots.gaps[copy->snapshots.gap_count++] = (struct wire_snapshot_gap){1, 3};
    replace_state(copy);
    run_day(0);
    ck_assert_str_eq(listed(), "recovered-2 a ");
    ck_assert_int_eq(ask(DELETE, "data@recovered-2"), ERR_PROTECTED);
    world_run(&world, 4 * SECOND_US);
    ck_assert_int_eq(ask(DELETE, "data@recovered-2"), ERR_OK);
    run_day(0);
    ck_assert_str_eq(listed(), "a ");
    end();
}
END_TEST

/* ---- schedules (R95) ---- */

START_TEST(a_schedule_takes_one_per_period_and_deletes_only_its_own)
{
    begin();
    ck_assert_int_eq(ask(CREATE, "data@d-20200101-000000"), ERR_OK);
    ck_assert_int_eq(schedule("d every=86400s keep=2 lock=0s\n"), ERR_OK);
    ck_assert_int_eq(schedule("d-7 every=604800s keep=1 lock=0s\n"), ERR_OK);
    run_day(0);
    run_day(1);
    take_over();
    run_day(1);
    run_day(4);
    run_day(3);
    ck_assert_str_eq(listed(),
                     "d-20200101-000000 d-7-20241003-000000 d-20241005-000000 d-20241008-000000 ");
    world.admin_text = "d";
    ck_assert_int_eq(ask(WIRE_ADMIN_SCHEDULE_DELETE, "data"), ERR_OK);
    ck_assert_int_eq(ask(WIRE_ADMIN_SCHEDULE_DELETE, "data"), ERR_NO_KEY);
    run_day(7);
    ck_assert_str_eq(listed(),
                     "d-20200101-000000 d-20241005-000000 d-20241008-000000 d-7-20241010-000000 ");
    ck_assert_uint_eq(reply()->schedules[0].next_ms, TODAY_MS + 13 * DAY_MS);
    end();
}
END_TEST

START_TEST(a_clock_that_was_far_ahead_costs_one_snapshot)
{
    begin();
    ck_assert_int_eq(schedule("d every=86400s keep=3 lock=0s\n"), ERR_OK);
    run_day(0);
    run_day(365);
    run_day(0);
    run_day(1);
    ck_assert_str_eq(listed(), "d-20241004-000000 d-20251004-000000 d-20241005-000000 ");
    end();
}
END_TEST

START_TEST(a_locked_snapshot_outlasts_its_retention)
{
    begin();
    ck_assert_int_eq(schedule("d every=86400s keep=1 lock=20s\n"), ERR_OK);
    run_day(0);
    run_day(1);
    ck_assert_str_eq(listed(), "d-20241004-000000 d-20241005-000000 ");
    world_run(&world, 10 * SECOND_US);
    ck_assert_str_eq(listed(), "d-20241005-000000 ");
    end();
}
END_TEST

START_TEST(a_failing_schedule_deletes_nothing_backs_off_and_raises_an_alarm)
{
    begin();
    ck_assert_int_eq(schedule("d every=86400s keep=1 lock=0s\n"), ERR_OK);
    run_day(0);
    member(1, 0)->never_cuts = true;
    set_day(1);
    world_run(&world, 62 * SECOND_US);
    ck_assert_str_eq(listed(), "d-20241004-000000 ");
    ck_assert(says(reply()->schedules[0].error, "chain 1"));
    ck_assert_uint_eq(state()->snapshots.tombstone_count, 2);
    ask(WIRE_ADMIN_STATUS, "");
    ck_assert(says(reply()->text, "bucket data is overdue"));
    member(1, 0)->never_cuts = false;
    world_run(&world, 6 * SECOND_US);
    ck_assert_str_eq(listed(), "d-20241005-000000 ");
    ck_assert_uint_eq(cm_scheduler_overdue(world.core), 0);
    end();
}
END_TEST

START_TEST(a_missed_period_raises_the_alarm_at_once)
{
    begin();
    member(1, 0)->never_cuts = true;
    ck_assert_int_eq(schedule("s every=5s keep=1 lock=0s\n"), ERR_OK);
    world_run(&world, 4 * SECOND_US);
    ck_assert_uint_eq(cm_scheduler_overdue(world.core), 0);
    world_run(&world, 2 * SECOND_US);
    ck_assert_uint_eq(cm_scheduler_overdue(world.core), 1);
    end();
}
END_TEST

START_TEST(requests_take_neither_the_names_nor_the_room_of_a_schedule)
{
    char name[32];
    begin();
    ck_assert_int_eq(ask(CREATE, "data@d-20241004-000000"), ERR_OK);
    world.clocks.low_ms = world.clocks.high_ms = TODAY_MS + 60000;
    ck_assert_int_eq(schedule("d every=86400s keep=2 lock=0s\n"), ERR_OK);
    world_run(&world, SECOND_US);
    ck_assert(says(slice_of_text(listed()), "d-20241004-000000 d-20241004-0001"));
    ck_assert_int_eq(ask(CREATE, "data@d-20241005-000000"), ERR_EXISTS);
    ck_assert_int_eq(ask(CREATE, "data@d-2024100x-000000"), ERR_OK);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_CREATE, "data--d-20241005-000000--snap"), ERR_INVALID);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_CREATE, "data--snap"), ERR_OK);
    unsigned made = 2;
    while (ask(CREATE, text_format(name, sizeof name, "data@%u", made)) == ERR_OK)
        made++;
    ck_assert_uint_eq(made, BOUND_BUCKET_SNAPSHOTS - 3);
    for (uint64_t day = 1; day <= 3; day++)
        run_day(day);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_GET, "data@d-20241007-000000"), ERR_OK);
    end();
}
END_TEST

/* In buckets of their own, and without the log, which would take minutes. */
static void add_requested(struct cm_state *to, uint32_t count)
{
    char name[32];
    struct cm_bucket *bucket = NULL;
    for (uint32_t i = 0; i < count; i++) {
        text_format(name, sizeof name, "tenant-%u", to->snapshots.count);
        if (i % BOUND_BUCKET_SNAPSHOTS == 0) {
            bucket = cm_state_add_bucket(to, slice_of_text(name));
            bucket->id = ++to->last_bucket;
            cm_state_touch_bucket(to, bucket, ++to->applied);
        }
        const struct wire_map_snapshot fields = {
            .id = ++to->applied, .name = slice_of_text(name), .state = WIRE_SNAPSHOT_READY};
        cm_snapshot_add(to, bucket, &fields, to->applied);
    }
}

START_TEST(one_tenant_cannot_use_up_the_snapshots_of_the_cluster)
{
    begin();
    struct cm_state *copy = copy_state();
    const struct cm_bucket *other = cm_state_bucket(copy, slice_of_text("data"));
    add_requested(copy, CM_REQUESTED_SHARED - CM_REQUESTED_OWN - 1);
    add_requested(copy, CM_REQUESTED_OWN);
    const struct cm_bucket *tenant = copy->snapshots.by_id[copy->snapshots.count - 1]->parent;
    ck_assert_ptr_null(cm_schedules_reserve_room(copy, tenant));
    add_requested(copy, 1);
    ck_assert_ptr_nonnull(cm_schedules_reserve_room(copy, tenant));
    ck_assert_ptr_null(cm_schedules_reserve_room(copy, other));
    add_requested(copy, CM_REQUESTED_MAX - CM_REQUESTED_SHARED);
    ck_assert_ptr_nonnull(cm_schedules_reserve_room(copy, other));
    ck_assert_ptr_null(cm_snapshots_limit(copy, other));
    cm_state_free(copy);
    end();
}
END_TEST

START_TEST(requests_for_other_buckets_do_not_hold_up_a_schedule)
{
    char name[32];
    begin();
    member(1, 0)->never_cuts = true;
    for (unsigned i = 0; i < BOUND_SNAPSHOT_HOLDS - 2; i++) {
        ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_CREATE, text_format(name, sizeof name, "big%u", i)),
                         ERR_OK);
        ck_assert_int_eq(ask(CREATE, text_format(name, sizeof name, "big%u@a", i)), UNANSWERED);
    }
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_CREATE, "late"), ERR_OK);
    ck_assert_int_eq(schedule("d every=86400s keep=2 lock=0s\n"), ERR_OK);
    world_run(&world, SECOND_US);
    ck_assert(cm_bucket_is_held(cm_state_bucket(state(), slice_of_text("data"))));
    ck_assert_int_eq(ask(CREATE, "late@a"), ERR_BUSY);
    end();
}
END_TEST

START_TEST(a_due_schedule_goes_before_requests)
{
    begin();
    ck_assert_int_eq(schedule("d every=86400s keep=2 lock=0s\n"), ERR_OK);
    run_day(0);
    member(1, 0)->never_cuts = true;
    ck_assert_int_eq(ask(CREATE, "data@a"), UNANSWERED);
    set_day(1);
    world_run(&world, SECOND_US / 2);
    member(1, 0)->never_cuts = false;
    while (state()->snapshots.hold_count > 0)
        world_run(&world, SECOND_US / 100);
    ck_assert_int_eq(ask(CREATE, "data@b"), ERR_BUSY);
    run_day(1);
    ck_assert_int_eq(ask(CREATE, "data@b"), ERR_OK);
    ck_assert_str_eq(listed(), "d-20241004-000000 a d-20241005-000000 b ");
    end();
}
END_TEST

START_TEST(a_stopped_cluster_holds_no_bucket_for_a_schedule)
{
    begin();
    request(WIRE_ADMIN_SETTING_SET, CM_STOP_SETTING, 1, 0);
    ck_assert_int_eq(schedule("d every=86400s keep=1 lock=0s\n"), ERR_OK);
    run_day(0);
    ck_assert_str_eq(listed(), "");
    ck_assert(says(reply()->schedules[0].error, "stopped"));
    end();
}
END_TEST

START_TEST(a_paused_schedule_neither_creates_nor_deletes)
{
    begin();
    ck_assert_int_eq(schedule("d every=86400s keep=2 lock=0s\n"), ERR_OK);
    run_day(0);
    run_day(1);
    ck_assert_int_eq(schedule("d every=86400s keep=1 lock=0s\n"), ERR_OK);
    struct cm_state *copy = copy_state();
    cm_pause_configs(copy, copy->applied);
    replace_state(copy);
    run_day(2);
    ck_assert_str_eq(listed(), "d-20241004-000000 d-20241005-000000 ");
    ck_assert(reply()->schedules[0].is_paused);
    ck_assert_int_eq(schedule("e every=1s keep=1 lock=0s\n"), ERR_CONDITION);
    end();
}
END_TEST

START_TEST(schedules_that_cannot_work_are_refused)
{
    char line[SCHEDULE_LINE_SIZE];
    begin();
    ck_assert_int_eq(schedule("d every=0s keep=1 lock=0s\n"), ERR_INVALID);
    ck_assert_int_eq(schedule("d every=1s keep=0 lock=0s\n"), ERR_INVALID);
    ck_assert_int_eq(schedule("d every=4294967297s keep=1 lock=0s\n"), ERR_INVALID);
    ck_assert_int_eq(schedule("d every=1s keep=1024 lock=0s\n"), ERR_TOO_LARGE);
    ck_assert_int_eq(schedule("d every=60s keep=1 lock=86400s\n"), ERR_TOO_LARGE);
    for (unsigned i = 0; i <= BOUND_BUCKET_SCHEDULES; i++)
        ck_assert_int_eq(
            schedule(text_format(line, sizeof line, "%u every=1s keep=1 lock=0s\n", i)),
            i < BOUND_BUCKET_SCHEDULES ? ERR_OK : ERR_TOO_LARGE);
    end();
}
END_TEST

/* ---- decoding ---- */

/* Each bit of the last `count` bytes in turn; returns how many of these variants were accepted. */
static unsigned flip_bits(struct buf *bytes, size_t count, bool (*is_accepted)(struct slice bytes))
{
    unsigned accepted = 0;
    for (size_t bit = 8 * (bytes->length - count); bit < 8 * (size_t)bytes->length; bit++) {
        bytes->data[bit / 8] ^= (uint8_t)(1U << bit % 8);
        accepted += is_accepted(buf_slice(bytes));
        bytes->data[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
    return accepted;
}

static bool is_a_state(struct slice bytes)
{
    struct cm_state *read = NULL;
    enum err err = cm_state_restore(bytes, &state()->cluster, UINT64_MAX, &read);
    cm_state_free(read);
    return err == ERR_OK;
}

static bool is_a_command(struct slice bytes)
{
    struct cm_state *copy = copy_state();
    copy->answer_count = copy->answer_next = 0;
    enum err err = cm_state_apply(copy, copy->applied + 1, bytes, NULL);
    cm_state_check(copy);
    cm_state_free(copy);
    return err == ERR_OK;
}

START_TEST(a_flipped_bit_is_rejected_or_leaves_a_sound_state)
{
    begin();
    uint64_t index = world.index;
    ck_assert_int_eq(ask(CREATE, "data@a"), ERR_OK);
    ck_assert_int_eq(ask(DELETE, "data@a"), ERR_OK);
    ck_assert_int_eq(ask(CREATE, "data@c"), ERR_OK);
    ck_assert_int_eq(request(LOCK, "data@c", TODAY_MS + DAY_MS, 0), ERR_OK);
    ck_assert_int_eq(schedule("d every=1s keep=1 lock=0s\n"), ERR_OK);
    while (index++ < world.index)
        ck_assert_uint_gt(flip_bits(world.log[index], world.log[index]->length, is_a_command), 0);
    struct buf *bytes = cm_state_snapshot(state());
    ck_assert_uint_gt(flip_bits(bytes, 128, is_a_state), 0);
    buf_unref(bytes);
    end();
}
END_TEST

SUITE_MAIN("cm_bucket_snapshots", a_snapshot_takes_two_log_entries_and_waits_for_no_timer,
           a_silent_head_calls_it_off_for_every_copy_of_the_request, a_new_head_has_to_report_again,
           a_new_leader_finishes_the_hold_or_calls_it_off,
           a_request_that_loses_the_race_for_the_hold_succeeds_when_retried,
           only_so_many_buckets_are_held_at_once, bad_requests_are_refused,
           a_late_request_spares_the_next_snapshot_of_that_name,
           a_full_bucket_refuses_more_and_each_change_is_one_element_of_a_map,
           the_map_of_a_client_has_no_snapshots, a_lock_only_grows_and_ends_by_the_committed_time,
           a_bucket_has_either_snapshots_or_a_deletion_mark,
           a_change_is_answered_when_every_replica_has_stored_it,
           a_silent_replica_is_waited_for_until_its_lease_ends_and_then_needs_the_map,
           a_snapshot_in_a_gap_is_adopted_once,
           a_damaged_snapshot_is_marked_and_a_notice_while_a_node_reports_it,
           a_schedule_takes_one_per_period_and_deletes_only_its_own,
           a_clock_that_was_far_ahead_costs_one_snapshot, a_locked_snapshot_outlasts_its_retention,
           a_failing_schedule_deletes_nothing_backs_off_and_raises_an_alarm,
           a_missed_period_raises_the_alarm_at_once, a_due_schedule_goes_before_requests,
           requests_take_neither_the_names_nor_the_room_of_a_schedule,
           requests_for_other_buckets_do_not_hold_up_a_schedule,
           one_tenant_cannot_use_up_the_snapshots_of_the_cluster,
           a_stopped_cluster_holds_no_bucket_for_a_schedule,
           a_paused_schedule_neither_creates_nor_deletes, schedules_that_cannot_work_are_refused,
           a_flipped_bit_is_rejected_or_leaves_a_sound_state)
