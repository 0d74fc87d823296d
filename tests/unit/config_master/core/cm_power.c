/* Power off, planned or not, and on again: who starts the chains (R33). Copies never end in this
 * world, so a chain is whole only if nothing had to be copied. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/features.h"
#include "tests/unit/config_master/core/world.h"

enum { CHAINS = 3 };

static struct world world;

static void start_chains(uint32_t features, uint32_t chains)
{
    const struct wire_master_info masters[] = {
        {.master = 1, .reachable = true, .features = features},
    };
    world_init(&world);
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = masters, .masters_count = 1});
    world_start(&world, 3, chains);
    ck_assert_uint_eq(cm_core_state(world.core)->features, features);
}

static void start(uint32_t features)
{
    start_chains(features, CHAINS);
}

static void teardown(void)
{
    world_release(&world);
}

/* What its disk holds of each chain. */
static void write_history(uint32_t node, uint64_t applied, uint64_t committed, uint64_t digest)
{
    for (uint32_t i = 0; i < CHAINS; i++) {
        world_node(&world, node)->applied[i] = applied;
        world_node(&world, node)->committed[i] = committed;
        world_node(&world, node)->digests[i] = digest;
    }
}

/* The masters go first, so nobody sees the nodes go, and come back first. */
static void power_off_and_on(void)
{
    for (uint32_t id = 1; id <= 3; id++)
        world_kill(&world, id);
    world_take_over(&world);
    world_become_leader(&world);
    for (uint32_t id = 1; id <= 3; id++) {
        world_restart(&world, id);
        world_run(&world, 100000);
    }
    world_run(&world, 4000000);
}

static void expect_members(uint32_t count)
{
    for (uint32_t i = 0; i < CHAINS; i++)
        ck_assert_uint_eq(world_row(&world, i)->members_count, count);
}

START_TEST(equal_members_start_without_a_copy)
{
    start(FEATURES_KNOWN);
    for (uint32_t id = 1; id <= 3; id++)
        write_history(id, 10, 10, 5);
    power_off_and_on();
    expect_members(3);
}
END_TEST

START_TEST(who_has_another_history_gets_a_copy)
{
    start(FEATURES_KNOWN);
    write_history(1, 10, 10, 5);
    write_history(2, 10, 10, 6);
    write_history(3, 10, 10, 5);
    power_off_and_on();
    expect_members(2);
}
END_TEST

START_TEST(what_is_undecided_is_settled_by_one_alone)
{
    start(FEATURES_KNOWN);
    for (uint32_t id = 1; id <= 3; id++)
        write_history(id, 11, 10, 5);
    power_off_and_on();
    expect_members(1);
}
END_TEST

/* A master of the release before could not go on with such a row. */
START_TEST(one_starts_alone_until_everybody_knows_better)
{
    start(FEATURES_SUMS);
    for (uint32_t id = 1; id <= 3; id++)
        write_history(id, 10, 10, 5);
    power_off_and_on();
    expect_members(1);
}
END_TEST

/* ---- planned (R49) ---- */

static void order(const char *setting, uint64_t value)
{
    static uint64_t nonce = 1000;
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_SETTING_SET, value, 0, setting, ++nonce);
    ck_assert_int_eq(world_reply_err(&world), ERR_OK);
}

static const struct wire_admin_reply *status(void)
{
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_STATUS, 0, 0, "", 0);
    return &world.last_reply.u.admin_reply;
}

static void expect_status_says(const char *words)
{
    struct slice text = status()->stop_text; /* bytes, without an end mark */
    ck_assert_ptr_nonnull(memmem(text.data, text.length, words, strlen(words)));
}

static void stop_all(void)
{
    for (uint32_t id = 1; id <= 3; id++)
        write_history(id, 10, 10, 5);
    order("stop", 1);
    world_run(&world, 1000000);
    ck_assert_uint_eq(status()->stop, WIRE_STOP_DONE);
    for (uint32_t i = 0; i < CHAINS; i++)
        ck_assert(world_row(&world, i)->frozen);
}

static void switch_off(uint32_t id)
{
    world_kill(&world, id);
    world_obituary(&world, id);
    world_run(&world, 1000000);
}

static void expect_started(uint32_t members)
{
    expect_members(members);
    for (uint32_t i = 0; i < CHAINS; i++)
        ck_assert(!world_row(&world, i)->frozen);
    ck_assert_uint_eq(status()->stop, WIRE_STOP_NONE);
}

/* Each subset is switched off while the masters look on, one node after the other, and comes back.
 */
START_TEST(nodes_that_were_stopped_come_back_without_a_copy)
{
    uint32_t set = (uint32_t)_i;
    start(FEATURES_KNOWN);
    stop_all();
    for (uint32_t id = 1; id <= 3; id++)
        if ((set >> (id - 1) & 1u) != 0)
            switch_off(id);
    expect_members(3);
    if (set % 2 == 0) { /* the leading master too */
        world_take_over(&world);
        world_become_leader(&world);
    }
    world_run(&world, 10000000);
    ck_assert_uint_eq(status()->stop, WIRE_STOP_DONE);
    for (uint32_t id = 3; id >= 1; id--)
        if ((set >> (id - 1) & 1u) != 0)
            world_restart(&world, id);
    world_run(&world, 3000000);
    expect_started(3);
}
END_TEST

/* The masters are switched off first, so the log says that all nodes live, and one comes back a
 * moment after the others. */
START_TEST(who_went_unseen_comes_back_without_a_copy)
{
    uint32_t late = (uint32_t)_i;
    start(FEATURES_KNOWN);
    stop_all();
    for (uint32_t id = 1; id <= 3; id++)
        world_kill(&world, id);
    world_take_over(&world);
    world_become_leader(&world);
    for (uint32_t id = 1; id <= 3; id++)
        if (id != late)
            world_restart(&world, id);
    world_run(&world, 700000);
    world_restart(&world, late);
    world_run(&world, 4000000);
    expect_started(3);
}
END_TEST

START_TEST(two_of_three_go_on_without_the_third)
{
    start(FEATURES_KNOWN);
    stop_all();
    for (uint32_t id = 1; id <= 3; id++)
        switch_off(id);
    uint32_t absent = (uint32_t)_i;
    for (uint32_t id = 1; id <= 3; id++)
        if (id != absent)
            world_restart(&world, id);
    world_run(&world, 2000000);
    ck_assert_uint_eq(status()->stop, WIRE_STOP_DONE); /* it is waited for */
    expect_status_says("Missing: node");
    world_run(&world, 4000000);
    expect_started(2);
}
END_TEST

START_TEST(an_operator_need_not_wait_for_the_third)
{
    start(FEATURES_KNOWN);
    stop_all();
    for (uint32_t id = 1; id <= 3; id++)
        switch_off(id);
    world_restart(&world, 1);
    world_restart(&world, 3);
    order("stop", 0);
    world_run(&world, 1500000);
    expect_started(2);
}
END_TEST

/* Chains that are lost for good wait for another order; the cluster works without them. The stop
 * ends by an order, by itself, and by itself although a node stays away. */
START_TEST(a_lost_chain_does_not_keep_the_cluster_from_being_started)
{
    start(FEATURES_KNOWN);
    stop_all();
    for (uint32_t id = 1; id <= 3; id++)
        switch_off(id);
    for (uint32_t id = _i == 2 ? 2 : 1; id <= 3; id++) {
        world_restart(&world, id);
        world_node(&world, id)->is_complete[0] = false; /* its disk lost that one */
    }
    if (_i == 0)
        order("stop", 0);
    world_run(&world, 10000000);
    ck_assert(world_row(&world, 0)->frozen);
    ck_assert(!world_row(&world, 1)->frozen);
    ck_assert_uint_eq(status()->stop, WIRE_STOP_NONE);
}
END_TEST

/* The nodes die one after the other, so a removal is decided that nobody is left to activate. */
START_TEST(a_lost_chain_does_not_keep_the_cluster_from_being_stopped)
{
    start(FEATURES_KNOWN);
    uint32_t tail = world_row(&world, 0)->members[2].node;
    world_kill(&world, tail);
    world_refuse(&world, tail);
    for (uint32_t id = 1; id <= 3; id++)
        if (id != tail)
            world_kill(&world, id);
    world_run(&world, 10000000);
    for (uint32_t id = 1; id <= 3; id++) {
        world_restart(&world, id);
        world_node(&world, id)->is_complete[0] = false;
    }
    world_run(&world, 10000000);
    ck_assert(cm_core_state(world.core)->chains[0].has_decided);
    order("stop", 1);
    world_run(&world, 3000000);
    ck_assert_uint_eq(status()->stop, WIRE_STOP_DONE);
}
END_TEST

START_TEST(who_lacks_the_end_gets_a_copy)
{
    start(FEATURES_KNOWN);
    stop_all();
    switch_off(1);
    switch_off(2);
    write_history(1, 9, 9, 4); /* an older copy of the disk */
    world_restart(&world, 1);
    world_restart(&world, 2);
    world_run(&world, 8000000);
    expect_started(2);
    for (uint32_t i = 0; i < CHAINS; i++)
        ck_assert(!cm_row_has_node(world_row(&world, i), 1));
}
END_TEST

/* The masters lose sight of all nodes before these have drained, so nothing keeps the stop from
 * being done. Two of them live on and have an update that the third never had on its disk: as head
 * of the others it would contradict them. */
START_TEST(who_was_cut_off_need_not_stand_where_the_chain_ended)
{
    start(FEATURES_KNOWN);
    for (uint32_t id = 1; id <= 3; id++) {
        write_history(id, 10, 10, 5);
        world_node(&world, id)->never_drains = true;
    }
    world_run(&world, 3000000); /* the masters have the mark */
    order("stop", 1);
    world_run(&world, 500000);
    for (uint32_t id = 1; id <= 3; id++)
        write_history(id, 11, 10, 5);
    world_run(&world, 200000);
    for (uint32_t id = 1; id <= 3; id++)
        world_node(&world, id)->is_mute = true;
    world_run(&world, 8000000);
    ck_assert_uint_eq(status()->stop, WIRE_STOP_DONE);
    expect_members(3);
    world_kill(&world, 1);
    write_history(1, 10, 10, 5);
    for (uint32_t id = 1; id <= 3; id++)
        world_node(&world, id)->is_mute = false;
    world_restart(&world, 1);
    world_run(&world, 15000000);
    expect_started(2);
    for (uint32_t i = 0; i < CHAINS; i++)
        ck_assert(!cm_row_has_node(world_row(&world, i), 1));
}
END_TEST

START_TEST(a_stop_can_be_taken_back)
{
    start(FEATURES_KNOWN);
    stop_all();
    order("stop", 1); /* twice is once */
    ck_assert_uint_eq(status()->stop, WIRE_STOP_DONE);
    expect_status_says("All nodes are up. A chain none of whose nodes was restarted");
    order("stop", 0);
    world_run(&world, 1000000);
    expect_started(3);
}
END_TEST

/* The former stop ends a moment after its chains have gone on, and may not stand for this one. */
START_TEST(a_stop_right_after_a_start_is_a_new_one)
{
    start(FEATURES_KNOWN);
    stop_all();
    if (_i == 0) {
        order("stop", 0);
    } else {
        switch_off(1);
        world_restart(&world, 1);
    }
    for (uint32_t i = 0; i < CHAINS; i++)
        while (world_row(&world, i)->frozen)
            world_run(&world, 1000);
    ck_assert_uint_ne(status()->stop, WIRE_STOP_NONE);
    stop_all();
    expect_members(3);
}
END_TEST

/* These chains stand still now, but would go on under the operator's hands. */
START_TEST(a_cluster_whose_nodes_are_coming_back_is_not_called_stopped)
{
    start(FEATURES_KNOWN);
    stop_all();
    switch_off(1);
    switch_off(2);
    world_restart(&world, 1);
    world_run(&world, 500000);
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_SETTING_SET, 1, 0, "stop", 77);
    ck_assert_int_eq(world_reply_err(&world), ERR_BUSY);
    world_run(&world, 8000000);
    expect_started(2);
}
END_TEST

START_TEST(what_does_not_drain_is_called_off)
{
    start(FEATURES_KNOWN);
    world_node(&world, 2)->never_drains = true;
    order("stop", 1);
    world_run(&world, 5000000);
    ck_assert_uint_eq(status()->stop, WIRE_STOP_DRAINING);
    expect_status_says("waits for node 2");
    world_run(&world, 30000000);
    expect_started(3);
}
END_TEST

START_TEST(many_chains_are_frozen_one_command_at_a_time)
{
    enum { MANY = 2048 };
    start_chains(FEATURES_KNOWN, MANY);
    world.holds_log = true;
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_SETTING_SET, 1, 0, "stop", 77);
    while (world.queue_count > 0) {
        ck_assert_uint_le(world.queue_count, 2); /* a small rest does not wait */
        world_commit_one(&world);
    }
    for (uint32_t i = 0; i < MANY; i++)
        ck_assert(world_row(&world, i)->frozen);
}
END_TEST

START_TEST(a_node_that_dies_meanwhile_does_not_keep_the_others)
{
    start(FEATURES_KNOWN);
    for (uint32_t id = 1; id <= 3; id++)
        write_history(id, 10, 10, 5);
    world_node(&world, 3)->is_mute = true;
    order("stop", 1);
    world_run(&world, 8000000);
    ck_assert_uint_eq(status()->stop, WIRE_STOP_DONE);
    expect_members(2);
}
END_TEST

/* Who asked for it may be gone. */
START_TEST(a_new_leader_calls_off_what_was_not_done)
{
    start(FEATURES_KNOWN);
    world_node(&world, 2)->never_drains = true;
    order("stop", 1);
    world_run(&world, 1000000);
    world_take_over(&world);
    world_become_leader(&world);
    world_run(&world, 3000000);
    expect_started(3);
}
END_TEST

/* ---- ordered by a host (R166) ---- */

static void stop_as_host(void)
{
    for (uint32_t id = 1; id <= 3; id++)
        write_history(id, 10, 10, 5);
    order("stop", WIRE_ORDER_HOST_STOP);
    world_run(&world, 1000000);
    ck_assert_uint_eq(status()->stop, WIRE_STOP_DONE);
}

/* No node of the chains is restarted, which an operator's stop would wait for. */
START_TEST(a_hosts_stop_ends_when_a_quorum_is_back)
{
    start(FEATURES_KNOWN);
    stop_as_host();
    switch_off(1);
    expect_members(3);
    expect_status_says("resume by themselves");
    if (_i == 1) {
        world_take_over(&world);
        world_become_leader(&world);
    }
    world_run(&world, 6000000);
    expect_started(2);
}
END_TEST

START_TEST(an_operators_stop_outlasts_a_hosts)
{
    start(FEATURES_KNOWN);
    if (_i == 0)
        stop_all();
    stop_as_host();
    if (_i == 1)
        stop_all();
    world_run(&world, 10000000);
    ck_assert_uint_eq(status()->stop, WIRE_STOP_DONE);
}
END_TEST

START_TEST(an_operators_order_overtakes_the_end_of_a_hosts_stop)
{
    start(FEATURES_KNOWN);
    stop_as_host();
    world.holds_log = true;
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_SETTING_SET, WIRE_ORDER_STOP, 0, "stop", 77);
    world_run(&world, 4000000);
    ck_assert_uint_ge(world.queue_count, 2);
    while (world.queue_count > 0)
        world_commit_one(&world);
    world.holds_log = false;
    world_run(&world, 5000000);
    ck_assert_uint_eq(status()->stop, WIRE_STOP_DONE);
}
END_TEST

START_TEST(a_hosts_stop_waits_for_its_feature_level)
{
    start(FEATURES_HOST_STOPS - 1);
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, WIRE_ADMIN_SETTING_SET, WIRE_ORDER_HOST_STOP, 0, "stop", 77);
    ck_assert_int_eq(world_reply_err(&world), ERR_UNSUPPORTED);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_power");
    TCase *tcase = tcase_create("power");
    tcase_add_checked_fixture(tcase, NULL, teardown);
    tcase_add_test(tcase, equal_members_start_without_a_copy);
    tcase_add_test(tcase, who_has_another_history_gets_a_copy);
    tcase_add_test(tcase, what_is_undecided_is_settled_by_one_alone);
    tcase_add_test(tcase, one_starts_alone_until_everybody_knows_better);
    tcase_add_loop_test(tcase, nodes_that_were_stopped_come_back_without_a_copy, 1, 8);
    tcase_add_loop_test(tcase, two_of_three_go_on_without_the_third, 1, 4);
    tcase_add_test(tcase, an_operator_need_not_wait_for_the_third);
    tcase_add_loop_test(tcase, who_went_unseen_comes_back_without_a_copy, 1, 4);
    tcase_add_loop_test(tcase, a_lost_chain_does_not_keep_the_cluster_from_being_started, 0, 3);
    tcase_add_test(tcase, a_lost_chain_does_not_keep_the_cluster_from_being_stopped);
    tcase_add_test(tcase, who_lacks_the_end_gets_a_copy);
    tcase_add_test(tcase, who_was_cut_off_need_not_stand_where_the_chain_ended);
    tcase_add_test(tcase, a_stop_can_be_taken_back);
    tcase_add_loop_test(tcase, a_stop_right_after_a_start_is_a_new_one, 0, 2);
    tcase_add_test(tcase, a_cluster_whose_nodes_are_coming_back_is_not_called_stopped);
    tcase_add_test(tcase, what_does_not_drain_is_called_off);
    tcase_add_test(tcase, many_chains_are_frozen_one_command_at_a_time);
    tcase_add_test(tcase, a_node_that_dies_meanwhile_does_not_keep_the_others);
    tcase_add_test(tcase, a_new_leader_calls_off_what_was_not_done);
    tcase_add_loop_test(tcase, a_hosts_stop_ends_when_a_quorum_is_back, 0, 2);
    tcase_add_loop_test(tcase, an_operators_stop_outlasts_a_hosts, 0, 2);
    tcase_add_test(tcase, an_operators_order_overtakes_the_end_of_a_hosts_stop);
    tcase_add_test(tcase, a_hosts_stop_waits_for_its_feature_level);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
