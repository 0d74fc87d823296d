/* A host or node that leaves and returns: the wait (R156), the space of rebuilds, and the slots
 * that go back (R157). In "aaabbbcc" with 4+2, every group has two slots on host c. */
#include "base/contract.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/coding/holders.h"

enum { WAIT_S = 30, REPLACE_AFTER_S = 10 };

static void begin(const char *hosts, const char *shape)
{
    start_coded(hosts, shape);
    world.options.return_wait_us = WAIT_S * UINT64_C(1000000);
    world.options.replace_after_us = REPLACE_AFTER_S * UINT64_C(1000000);
    world.options.last_copies_us = 3000000;
    world.options.settle_us = 1000000;
    take_over_from_a_snapshot();
    run_s(4);
}

static void stop_cleanly(uint32_t id)
{
    uint64_t incarnation = world_node(&world, id)->incarnation;
    const struct wire_message message = {
        .type = WIRE_OBITUARY,
        .u.obituary = {
            .request = 1, .node = id, .incarnation = incarnation, .is_clean_stop = true}};
    world_kill(&world, id);
    uint64_t conn = world_connect(&world, WIRE_ROLE_NODE, id, incarnation);
    world_step(&world,
               &(struct cm_event){.kind = CM_EVENT_RECEIVE, .conn = conn, .message = &message});
    world_disconnect(&world, conn);
}

static void cut_power_of_host_c(void)
{
    world_kill(&world, 7);
    world_kill(&world, 8);
}

static void stall(bool is_stalled)
{
    for (uint32_t id = 1; id <= WORLD_NODES; id++)
        holders[id].is_stalled = is_stalled;
}

static uint64_t stored_by(uint32_t id)
{
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < GROUPS; i++)
        for (uint32_t slot = 0; slot < SLOTS; slot++)
            bytes += holders[id].bytes[i][slot];
    return bytes;
}

static uint64_t disk_bytes;
static uint64_t client_bytes; /* on each disk, besides its fragments */

static void report_disk(const struct world_node *node, struct wire_heartbeat *beat)
{
    report_groups(node, beat);
    beat->data_bytes = stored_by(node->id) + client_bytes;
    beat->profile.capacity = disk_bytes;
    beat->profile.free = disk_bytes - beat->data_bytes;
}

static void run_on_disks(uint32_t seconds, uint64_t capacity, uint64_t other)
{
    disk_bytes = capacity;
    client_bytes = other;
    world.on_beat = report_disk;
    run_s(seconds);
}

static void expect_no_rebuild_for(uint32_t seconds)
{
    uint64_t version = groups()->version;
    run_s(seconds);
    ck_assert_uint_eq(groups()->version, version);
}

START_TEST(a_host_that_leaves_is_awaited_even_without_a_margin)
{
    begin("aaabbbcc", "4+2");
    cut_power_of_host_c();
    expect_no_rebuild_for(WAIT_S - 2);
    ck_assert(margin() == 0 && short_chains() == CHAINS);
    ck_assert_uint_eq(status()->maintenances_count, 0);
    expect(notices(), "node(s) 7, 8, which left with a whole host");
    expect(notices(), "node-remove");
    run_s(12);
    ck_assert(margin() == 2 && short_chains() == 0);
    take_over_from_a_snapshot();
    run_s(2);
    ck_assert_ptr_null(strstr(notices(), "Waiting"));
    world_release(&world);
}
END_TEST

START_TEST(the_nodes_of_a_host_need_not_return_together)
{
    begin("aaabbbcc", "4+2");
    cut_power_of_host_c();
    run_s(REPLACE_AFTER_S + 2);
    world_restart(&world, 7);
    expect_no_rebuild_for(5);
    world_restart(&world, 8);
    run_s(4);
    ck_assert(margin() == 2 && short_chains() == 0);
    world_release(&world);
}
END_TEST

/* A disk of a running host, the only node of a host, and all nodes of the only host but one. */
START_TEST(other_failures_are_not_expected_back)
{
    static const char *const layouts[] = {"aabbccdd", "abcdefgh", "aaaaaaaa"};
    for (uint32_t i = 0; i < ARRAY_COUNT(layouts); i++) {
        memset(holders, 0, sizeof holders);
        begin(layouts[i], "2+1");
        for (uint32_t id = 1; id < 8 && i == 2; id++)
            world_kill(&world, id);
        lose(8);
        for (uint32_t id = 1; id < 8 && i == 2; id++)
            world_restart(&world, id);
        run_s(8);
        ck_assert_uint_eq(slots_of(8), 0);
        world_release(&world);
    }
}
END_TEST

START_TEST(disks_that_fail_one_after_the_other_are_no_host_that_leaves)
{
    begin("aabbccdd", "2+1");
    lose(7);
    run_s(60);
    lose(8);
    run_s(8);
    ck_assert_uint_eq(slots_of(8), 0);
    world_release(&world);
}
END_TEST

START_TEST(a_clean_stop_is_maintenance_until_the_node_is_back)
{
    begin("abcdefgh", "2+1");
    stop_cleanly(1);
    run_s(1);
    take_over_from_a_snapshot();
    expect_no_rebuild_for(REPLACE_AFTER_S + 2);
    ck_assert_uint_gt(short_chains(), 0);
    ck_assert(status()->maintenances_count == 1 && status()->maintenances->node == 1);
    expect(notices(), "node(s) 1, which stopped cleanly");
    world_restart(&world, 1);
    run_s(2);
    ck_assert_uint_eq(status()->maintenances_count, 0);
    lose(1);
    run_s(8);
    ck_assert_uint_eq(slots_of(1), 0);
    world_release(&world);
}
END_TEST

START_TEST(a_clean_stop_that_only_a_follower_heard_of_counts_when_it_leads)
{
    begin("abcdefgh", "2+1");
    world_lose_leader(&world);
    stop_cleanly(1);
    world_become_leader(&world);
    expect_no_rebuild_for(WAIT_S - 2);
    run_s(10);
    ck_assert(slots_of(1) == 0 && status()->maintenances_count == 0);
    world_release(&world);
}
END_TEST

START_TEST(a_maintenance_that_runs_out_does_not_shorten_the_wait)
{
    begin("abcdefgh", "2+1");
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, 1, 4, ""), ERR_OK);
    stop_cleanly(1);
    expect_no_rebuild_for(WAIT_S - 2);
    run_s(10);
    ck_assert(slots_of(1) == 0 && status()->maintenances_count == 0);
    world_release(&world);
}
END_TEST

START_TEST(a_maintenance_that_runs_out_as_the_stop_is_committed_does_not_either)
{
    begin("abcdefgh", "2+1");
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, 1, 2, ""), ERR_OK);
    world.holds_log = true;
    stop_cleanly(1);
    run_s(2);
    world.holds_log = false;
    world_commit(&world);
    ck_assert_uint_eq(cm_state_node(cm_core_state(world.core), 1)->maintenance_s, 0);
    expect_no_rebuild_for(WAIT_S - 2);
    world_release(&world);
}
END_TEST

START_TEST(a_maintenance_that_runs_out_does_not_undo_its_renewal)
{
    begin("abcdefgh", "2+1");
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, 1, 2, ""), ERR_OK);
    world_run(&world, 800000); /* its last second counts as over */
    world.holds_log = true;
    world_admin(&world, world_connect(&world, WIRE_ROLE_CLIENT, 0, 0), WIRE_ADMIN_NODE_MAINTENANCE,
                1, 600, "", 0);
    world_run(&world, 500000);
    world.holds_log = false;
    world_commit(&world);
    ck_assert_uint_eq(cm_state_node(cm_core_state(world.core), 1)->maintenance_s, 600);
    world_release(&world);
}
END_TEST

START_TEST(an_operator_can_end_the_wait)
{
    begin("abcdefgh", "2+1");
    for (uint32_t id = 5; id <= 8; id++) {
        stop_cleanly(id);
        run_s(4);
        ck_assert_int_eq(margin(), 0);
        if (id == 5)
            ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, id, 0, ""), ERR_OK);
        else if (id == 6)
            ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, id, WIRE_DRAIN_BEGIN, ""), ERR_OK);
        else if (id == 7)
            ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, id, 0, ""), ERR_OK);
        else
            set("replace-after", 2);
        run_s(REPLACE_AFTER_S);
        ck_assert(margin() == 1 && short_chains() == 0);
    }
    world_release(&world);
}
END_TEST

START_TEST(a_rebuild_leaves_clients_their_space)
{
    begin("aaabbbcc", "4+2");
    run_on_disks(2, 20 * GIB, 0);
    set("replace-after", 0);
    cut_power_of_host_c();
    run_on_disks(10, 20 * GIB, 0);
    uint64_t most = 0;
    for (uint32_t id = 1; id <= 6; id++)
        most = stored_by(id) > most ? stored_by(id) : most;
    ck_assert_uint_eq(most, 17 * GIB);
    expect(alarms(), "the space that is kept for puts");
    run_on_disks(10, 40 * GIB, 0);
    ck_assert_int_eq(margin(), 2);
    world_release(&world);
}
END_TEST

START_TEST(a_rebuild_ends_when_clients_fill_its_disk)
{
    begin("aaabbbcc", "4+2");
    set("replace-after", 0);
    stall(true);
    cut_power_of_host_c();
    run_on_disks(3, 100 * GIB, 0);
    ck_assert_uint_gt(coding()->slots_rebuilding, 0);
    run_on_disks(3, 100 * GIB, 80 * GIB);
    ck_assert_uint_eq(coding()->slots_rebuilding, 0);
    stall(false);
    expect_no_rebuild_for(3);
    world_restart(&world, 7);
    world_restart(&world, 8);
    run_s(2);
    ck_assert_int_eq(margin(), 2);
    world_release(&world);
}
END_TEST

START_TEST(a_replaced_disk_is_refilled_in_a_cluster_that_is_nearly_full)
{
    begin("abcdef", "4+2");
    run_on_disks(2, 17 * GIB, 0);
    lose(6);
    world_node(&world, 6)->disk.bytes[1]++;
    memset(world_node(&world, 6)->epochs, 0, sizeof world_node(&world, 6)->epochs);
    memset(holders[6].bytes, 0, sizeof holders[6].bytes);
    world_restart(&world, 6);
    run_on_disks(12, 17 * GIB, 0);
    ck_assert_int_eq(margin(), 2);
    world_release(&world);
}
END_TEST

/* The disks have no space for a second set of slots, so only those that they still store fit. */
START_TEST(a_host_that_returns_after_the_rebuild_gets_the_slots_that_it_stores)
{
    begin("aaabbbcc", "4+2");
    uint32_t slots = slots_of(7);
    uint64_t capacity = slots * GIB * 6 / 5;
    set("replace-after", 0);
    cut_power_of_host_c();
    run_s(10);
    ck_assert(margin() == 2 && slots_of(7) == 0);
    for (uint32_t id = 7; id <= 8; id++) {
        set_space(id, stored_by(id), capacity);
        world_restart(&world, id);
    }
    run_s(25);
    ck_assert(slots_of(7) >= slots && slots_of(8) >= slots && stored_by(7) == slots * GIB);
    world_release(&world);
}
END_TEST

START_TEST(a_node_that_returns_after_the_rebuild_copies_no_slot_and_then_all_is_quiet)
{
    begin("abcdefgh", "2+2");
    uint64_t stored = stored_by(8);
    lose(8);
    run_s(REPLACE_AFTER_S + 4);
    ck_assert_uint_eq(slots_of(8), 0);
    world_restart(&world, 8);
    run_s(15);
    ck_assert(slots_of(8) * GIB == stored && stored_by(8) == stored);
    uint64_t version = groups()->version;
    run_s(5);
    ck_assert_uint_eq(groups()->version, version);
    world_release(&world);
}
END_TEST

SUITE_MAIN("cm_reboot", a_host_that_leaves_is_awaited_even_without_a_margin,
           the_nodes_of_a_host_need_not_return_together, other_failures_are_not_expected_back,
           disks_that_fail_one_after_the_other_are_no_host_that_leaves,
           a_clean_stop_is_maintenance_until_the_node_is_back,
           a_clean_stop_that_only_a_follower_heard_of_counts_when_it_leads,
           a_maintenance_that_runs_out_does_not_shorten_the_wait,
           a_maintenance_that_runs_out_as_the_stop_is_committed_does_not_either,
           a_maintenance_that_runs_out_does_not_undo_its_renewal, an_operator_can_end_the_wait,
           a_rebuild_leaves_clients_their_space, a_rebuild_ends_when_clients_fill_its_disk,
           a_replaced_disk_is_refilled_in_a_cluster_that_is_nearly_full,
           a_host_that_returns_after_the_rebuild_gets_the_slots_that_it_stores,
           a_node_that_returns_after_the_rebuild_copies_no_slot_and_then_all_is_quiet)
