/* Background jobs: one that stands still raises an alarm, and one that is only slow does not. */
#include "config_master/core/status/jobs.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/health.h"

enum { STUCK_S = CM_JOB_STUCK_US / 1000000, SLOW_S = STUCK_S * 2 / 3, MARGIN_S = 5 };

static uint32_t stuck(enum cm_job job)
{
    return cm_job_summary(world.core, job)->stuck;
}

/* Twice the limit passes, with one step now and then. */
static void crawl(uint64_t *position)
{
    for (int i = 0; i < 3; i++) {
        ++*position;
        run_s(SLOW_S);
        ck_assert_str_eq(alarms(), "");
    }
}

static void expect_stuck_after_crawl(enum cm_job job, const char *words)
{
    run_s(STUCK_S - SLOW_S + MARGIN_S);
    expect(alarms(), words);
    ck_assert_uint_eq(stuck(job), 1);
}

/* No node finishes preparing the first split; returns the job that node 2 reports for it. */
static struct wire_job *begin_slow_split(void)
{
    start(3);
    for (uint32_t i = 0; i < world.node_count; i++)
        world.nodes[i].prepares = 0;
    ck_assert_int_eq(admin(WIRE_ADMIN_CHAINS_SPLIT, 0, 0, ""), ERR_OK);
    struct wire_job *job = &world_node(&world, 2)->job;
    *job = (struct wire_job){.kind = WIRE_JOB_SPLIT, .epoch = world_row(&world, 0)->epoch};
    return job;
}

START_TEST(a_split_is_stuck_only_while_it_stands_still)
{
    struct wire_job *job = begin_slow_split();
    crawl(&job->position);
    expect_stuck_after_crawl(CM_JOB_SPLIT,
                             "the split is stuck, with no progress for 5 min: chain 0");
    ck_assert_uint_eq(cm_job_summary(world.core, CM_JOB_SPLIT)->chains_left, CHAINS);
    job->position++;
    run_s(2);
    ck_assert_str_eq(alarms(), "");
    world_release(&world);
}
END_TEST

START_TEST(a_job_may_start_over_but_not_forever)
{
    struct wire_job *job = begin_slow_split();
    job->position = 1000;
    run_s(2);
    job->position = 0;
    run_s(2);
    crawl(&job->position); /* far below its best */
    for (int i = 0; i < STUCK_S / 10 + CM_JOB_RESTARTS * 3; i++) {
        job->position = (uint64_t)i % 2 * 5;
        run_s(10);
    }
    ck_assert_uint_eq(stuck(CM_JOB_SPLIT), 1);
    world_release(&world);
}
END_TEST

START_TEST(a_split_that_waits_for_an_absent_node_is_not_stuck)
{
    (void)begin_slow_split();
    lose(3);
    run_s(STUCK_S + MARGIN_S);
    ck_assert_str_eq(alarms(), "");
    world_release(&world);
}
END_TEST

START_TEST(an_older_node_reports_no_progress_and_raises_no_alarm)
{
    const struct wire_master_info master = {
        .master = 1, .reachable = true, .features = FEATURES_JOB_REPORTS - 1};
    world_init(&world);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = &master, .masters_count = 1});
    world_start(&world, 3, CHAINS);
    world_node(&world, 2)->features = master.features;
    world_node(&world, 2)->prepares = 0;
    ck_assert_int_eq(admin(WIRE_ADMIN_CHAINS_SPLIT, 0, 0, ""), ERR_OK);
    run_s(STUCK_S + MARGIN_S);
    ck_assert_uint_eq(cm_job_summary(world.core, CM_JOB_SPLIT)->running, 1);
    ck_assert_str_eq(alarms(), "");
    world_release(&world);
}
END_TEST

/* Lets one copy run at a time, and returns the tail that reports it. */
static struct world_node *report_the_only_copy(void)
{
    run_s(5);
    uint32_t chain = joining_chain();
    const struct plan_row *row = world_row(&world, chain);
    struct world_node *tail = world_node(&world, row->members[row->members_count - 1].node);
    tail->job = (struct wire_job){.kind = WIRE_JOB_RESYNC, .chain = chain, .epoch = row->epoch};
    return tail;
}

static void start_with_one_copy_per_node(uint32_t nodes)
{
    start(nodes);
    world.options.joins_per_node_max = 1;
    take_over_from_a_snapshot();
    run_s(3);
    set_syncs(false);
}

START_TEST(a_resync_advances_by_its_position_or_by_its_verification)
{
    start_with_one_copy_per_node(3);
    lose(3);
    world_restart(&world, 3);
    struct world_node *tail = report_the_only_copy();
    crawl(&tail->job.position);
    tail->job.is_verifying = true;
    crawl(&tail->scrub.read_bytes);
    tail->job.is_verifying = false;
    struct world_node *joiner = world_node(&world, 3);
    joiner->job = (struct wire_job){.kind = WIRE_JOB_RESCUE}; /* it sets its stale replica aside */
    crawl(&joiner->job.position);
    run_s(MARGIN_S);
    tail->scrub.read_bytes++; /* of the scrub */
    expect_stuck_after_crawl(CM_JOB_RESYNC, "the resync of chain");
    set_syncs(true);
    run_s(10);
    ck_assert_str_eq(alarms(), "");
    world_release(&world);
}
END_TEST

/* No chain is short meanwhile, so nothing else shows it. */
START_TEST(a_move_that_stands_still_is_stuck)
{
    start_with_one_copy_per_node(4);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 4, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    struct world_node *tail = report_the_only_copy();
    for (int i = 0; i < 3; i++) {
        tail->job.position++;
        run_s(SLOW_S);
        ck_assert_uint_eq(stuck(CM_JOB_REBALANCE), 0);
        ck_assert_uint_lt(stuck(CM_JOB_MOVE), cm_job_summary(world.core, CM_JOB_MOVE)->running);
    }
    run_s(STUCK_S - SLOW_S + MARGIN_S);
    ck_assert_uint_eq(stuck(CM_JOB_MOVE), cm_job_summary(world.core, CM_JOB_MOVE)->running);
    expect(alarms(), "the move of chain");
    ck_assert_uint_eq(short_chains(), 0);
    world_release(&world);
}
END_TEST

START_TEST(a_drain_with_nowhere_to_go_is_stuck)
{
    start(4);
    for (uint32_t id = 1; id <= 3; id++)
        world_node(&world, id)->has_no_space = true;
    run_s(1);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 4, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_s(STUCK_S + MARGIN_S);
    expect(alarms(), "the rebalance is stuck");
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 4, WIRE_DRAIN_END, ""), ERR_OK);
    run_s(3);
    ck_assert_uint_eq(stuck(CM_JOB_REBALANCE), 0);
    world_release(&world);
}
END_TEST

START_TEST(a_scrub_a_purge_and_a_cleanup_are_watched)
{
    start(3);
    struct world_node *node = world_node(&world, 2);
    node->scrub = (struct wire_scrub){.state = WIRE_SCRUB_RUNNING, .pass_ms = 5};
    crawl(&node->scrub.read_bytes);
    expect_stuck_after_crawl(CM_JOB_SCRUB, "the scrub on node 2 is stuck");
    node->scrub.state = WIRE_SCRUB_IDLE;
    node->job = (struct wire_job){.kind = WIRE_JOB_PURGE};
    crawl(&node->job.position);
    expect_stuck_after_crawl(CM_JOB_PURGE, "the purge on node 2 is stuck");
    node->job.kind = WIRE_JOB_CLEANUP;
    crawl(&node->job.position);
    expect_stuck_after_crawl(CM_JOB_CLEANUP, "the cleanup on node 2 is stuck");
    node->job.kind = WIRE_JOB_TRANSACTION;
    crawl(&node->job.position);
    expect_stuck_after_crawl(CM_JOB_TRANSACTION, "the transaction on node 2 is stuck");
    world_release(&world);
}
END_TEST

START_TEST(a_stopped_cluster_is_not_stuck_but_one_that_cannot_start_is)
{
    start(3);
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 1, 0, "stop"), ERR_OK);
    run_s(STUCK_S + MARGIN_S);
    ck_assert_uint_eq(status()->stop, WIRE_STOP_DONE);
    ck_assert_str_eq(alarms(), "");
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 0, 0, "stop"), ERR_OK);
    run_s(MARGIN_S);
    ck_assert_uint_eq(status()->stop, WIRE_STOP_NONE);
    ck_assert_int_eq(admin(WIRE_ADMIN_SETTING_SET, 1, 0, "stop"), ERR_OK);
    run_s(MARGIN_S);
    world.holds_log = true;
    world_admin(&world, world_connect(&world, WIRE_ROLE_CLIENT, 0, 0), WIRE_ADMIN_SETTING_SET, 0, 0,
                "stop", 99);
    world_commit_one(&world); /* the order, but no change of a chain */
    run_s(STUCK_S + MARGIN_S);
    expect(alarms(), "the stop is stuck");
    world_release(&world);
}
END_TEST

START_TEST(a_scrub_is_overdue_by_the_clock_of_its_node)
{
    start(3);
    struct world_node *node = world_node(&world, 2);
    node->wall_ms = 1000000;
    node->scrub.state = WIRE_SCRUB_IDLE;
    run_s(1);
    ck_assert_str_eq(alarms(), ""); /* no deadline: scrubs are off */
    node->scrub.deadline_ms = node->wall_ms + world.now_us / 1000 + 3000;
    run_s(2);
    ck_assert_str_eq(alarms(), "");
    run_s(2);
    expect(alarms(), "the scrub of node 2 is overdue: run catena admin scrub 2");
    ck_assert_uint_eq(cm_scrubs_overdue(world.core), 1);
    world_release(&world);
}
END_TEST

START_TEST(a_scrub_that_is_too_slow_raises_an_alarm)
{
    start(3);
    struct world_node *node = world_node(&world, 2);
    node->scrub.state = WIRE_SCRUB_RUNNING;
    node->scrub.late_ms = 9000000;
    run_s(1);
    expect(alarms(), "the scrub of node 2 is too slow to finish in its period, by about 3 h");
    ck_assert_uint_eq(cm_scrubs_overdue(world.core), 1);
    node->scrub.late_ms = 0;
    run_s(1);
    ck_assert_str_eq(alarms(), "");
    world_release(&world);
}
END_TEST

START_TEST(what_a_scrub_could_not_verify_raises_an_alarm)
{
    start(3);
    struct world_node *node = world_node(&world, 2);
    struct wire_damage entry = {.chain = WIRE_DAMAGE_NO_CHAIN,
                                .repair = WIRE_REPAIR_UNVERIFIED,
                                .text = slice_of_text("chain 4")};
    node->scrub =
        (struct wire_scrub){.state = WIRE_SCRUB_IDLE, .damages = &entry, .damages_count = 1};
    run_s(1);
    expect(alarms(), "the scrub of node 2 could not verify chain 4.");
    node->scrub.damages_count = 0;
    run_s(1);
    ck_assert_str_eq(alarms(), "");
    world_release(&world);
}
END_TEST

SUITE_MAIN("cm_jobs", what_a_scrub_could_not_verify_raises_an_alarm,
           a_scrub_that_is_too_slow_raises_an_alarm, a_split_is_stuck_only_while_it_stands_still,
           a_job_may_start_over_but_not_forever, a_split_that_waits_for_an_absent_node_is_not_stuck,
           an_older_node_reports_no_progress_and_raises_no_alarm,
           a_resync_advances_by_its_position_or_by_its_verification,
           a_move_that_stands_still_is_stuck, a_drain_with_nowhere_to_go_is_stuck,
           a_scrub_a_purge_and_a_cleanup_are_watched,
           a_stopped_cluster_is_not_stuck_but_one_that_cannot_start_is,
           a_scrub_is_overdue_by_the_clock_of_its_node)
