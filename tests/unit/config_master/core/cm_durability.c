/* The write floor's default, and the report of writes on a single disk (R130). */
#include <stdlib.h>

#include "tests/unit/config_master/core/health.h"

enum { HOUR_MS = 3600000, DAY_MS = 24 * HOUR_MS };

static const uint64_t BEGIN_MS = 1800000000000;
static struct wire_single_report reports[WORLD_NODES + 1]; /* by node */

static enum err set(const char *name, uint64_t value)
{
    enum err err = admin(WIRE_ADMIN_SETTING_SET, value, 0, name);
    run_s(5);
    return err;
}

static void expect_floor(uint32_t floor)
{
    ck_assert_uint_eq(status()->write_floor, floor);
    for (uint32_t i = 0; i < CHAINS; i++)
        ck_assert_uint_eq(world_row(&world, i)->write_floor, floor);
}

START_TEST(the_default_floor_falls_with_the_replicas)
{
    start(3);
    expect_floor(1);
    ck_assert_int_eq(set("default-write-floor", 2), ERR_OK);
    take_over_from_a_snapshot();
    run_s(10);
    expect_floor(2);
    ck_assert_int_eq(set("replicas", 1 + (uint64_t)_i), ERR_OK);
    expect_floor(1);
    world_release(&world);
}
END_TEST

START_TEST(the_default_floor_returns_without_stopping_writes)
{
    start(3);
    ck_assert_int_eq(set("default-write-floor", 2), ERR_OK);
    ck_assert_int_eq(set("replicas", 1), ERR_OK);
    set_syncs(false);
    ck_assert_int_eq(set("replicas", 3), ERR_OK);
    for (uint32_t i = 0; i < CHAINS; i++) {
        ck_assert_uint_eq(world_row(&world, i)->members_count, 1);
        ck_assert_uint_eq(world_row(&world, i)->write_floor, 1);
    }
    set_syncs(true);
    run_s(20);
    expect_floor(2);
    world_release(&world);
}
END_TEST

START_TEST(the_operators_floor_is_kept)
{
    start(3);
    ck_assert_int_eq(set("write-floor", 1), ERR_OK);
    ck_assert_int_eq(set("default-write-floor", 2), ERR_OK);
    expect_floor(1);
    ck_assert_int_eq(set("write-floor", 2), ERR_OK);
    ck_assert_int_eq(set("replicas", 2), ERR_OK);
    expect_floor(2);
    ck_assert_int_eq(set("replicas", 1), ERR_INVALID);
    expect_floor(2);
    world_release(&world);
}
END_TEST

/* ---- writes on a single disk ---- */

static void report(const struct world_node *node, struct wire_heartbeat *beat)
{
    beat->single = &reports[node->id];
    beat->single_count = reports[node->id].writes > 0;
}

static void let_nodes_report(void)
{
    memset(reports, 0, sizeof reports);
    world.clocks.low_ms = world.clocks.high_ms = BEGIN_MS;
    world.on_beat = report;
}

static void skip_ms(uint64_t ms)
{
    world.clocks.low_ms += ms;
    world.clocks.high_ms += ms;
    run_s(1);
}

static void expect_writes(uint64_t total, uint64_t recent)
{
    const struct wire_admin_reply *reply = status();
    ck_assert_uint_eq(reply->single_count, 1);
    ck_assert_uint_eq(reply->single->total, total);
    ck_assert_uint_eq(reply->single->recent, recent);
}

START_TEST(each_write_counts_once_whoever_leads_and_whoever_dies)
{
    start(3);
    let_nodes_report();
    ck_assert_uint_eq(status()->single_count, 0);
    reports[1] = (struct wire_single_report){.writes = 5, .first_ago_ms = 600000};
    run_s(2);
    reports[2].writes = 2;
    run_s(2);
    expect_writes(7, 7);
    expect(notices(), "7 write(s) were acknowledged on a single disk");
    expect(notices(), "the first 10 min ago, the last 1 s ago on node 2");
    expect(notices(), "set write-floor 2");
    ck_assert_str_eq(alarms(), "");

    lose(2);
    if (_i == 0) {
        take_over_from_a_snapshot();
    } else {
        world_take_over(&world);
        world_become_leader(&world);
    }
    run_s(10);
    expect_writes(7, 7);
    reports[1].writes = 6;
    reports[2].writes = 1; /* a new process counts from zero */
    world_restart(&world, 2);
    run_s(10);
    expect_writes(9, 9);
    world_release(&world);
}
END_TEST

START_TEST(the_report_ends_a_day_after_the_last_write)
{
    start(3);
    let_nodes_report();
    reports[1].writes = 5;
    run_s(2);
    skip_ms(DAY_MS - HOUR_MS);
    reports[1].writes = 6;
    run_s(2);
    uint64_t index = world.index;
    skip_ms(DAY_MS - HOUR_MS);
    expect_writes(6, 6);
    skip_ms(HOUR_MS);
    expect_writes(6, 0);
    ck_assert_str_eq(notices(), "");
    ck_assert_uint_eq(world.index, index); /* repeated reports cost no log entry */
    reports[1].writes = 8;
    run_s(2);
    expect_writes(8, 2);
    ck_assert_uint_eq(status()->single->first_ms, status()->single->last_ms);
    world_release(&world);
}
END_TEST

START_TEST(below_its_level_the_record_is_reported_but_not_stored)
{
    const struct wire_master_info older = {
        .master = 1, .reachable = true, .features = FEATURES_SINGLE_WRITES - 1};
    world_init(&world);
    world_step(&world,
               &(struct cm_event){.kind = CM_EVENT_MASTERS, .masters = &older, .masters_count = 1});
    world_start(&world, 3, CHAINS);
    let_nodes_report();
    reports[1].writes = 5;
    run_s(3);
    expect_writes(5, 5);
    ck_assert_uint_eq(cm_core_state(world.core)->single.source_count, 0);
    ck_assert_int_eq(set("default-write-floor", 2), ERR_UNSUPPORTED);
    take_over_from_a_snapshot();
    run_s(10);
    expect_writes(5, 5);
    world_release(&world);
}
END_TEST

START_TEST(a_cluster_with_one_replica_has_nothing_to_report)
{
    start(3);
    let_nodes_report();
    ck_assert_int_eq(set("replicas", 1), ERR_OK);
    reports[1].writes = 5;
    run_s(2);
    ck_assert_int_eq(set("replicas", 3), ERR_OK);
    ck_assert_uint_eq(status()->single_count, 0);
    world_release(&world);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_durability");
    TCase *tests = tcase_create("all");
    tcase_add_loop_test(tests, the_default_floor_falls_with_the_replicas, 0, 2);
    tcase_add_test(tests, the_default_floor_returns_without_stopping_writes);
    tcase_add_test(tests, the_operators_floor_is_kept);
    tcase_add_loop_test(tests, each_write_counts_once_whoever_leads_and_whoever_dies, 0, 2);
    tcase_add_test(tests, the_report_ends_a_day_after_the_last_write);
    tcase_add_test(tests, below_its_level_the_record_is_reported_but_not_stored);
    tcase_add_test(tests, a_cluster_with_one_replica_has_nothing_to_report);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
