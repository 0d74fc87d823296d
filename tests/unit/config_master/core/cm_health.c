/* Status is true: nodes that are removed, refused or started on another disk, and its advice. */
#include <check.h>
#include <string.h>

#include "base/buf.h"
#include "base/features.h"
#include "config_master/core/status/notices.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/health.h"

/* The first incarnation on an empty disk is the wall clock, far above the real disk's. */
#define WALL_MS 1700000000000ull

/* Starts the node on an empty directory, and returns what its disk held. */
static struct world_node start_empty(uint32_t id, uint8_t disk)
{
    struct world_node *node = world_node(&world, id);
    const struct world_node real = *node;
    node->disk = world_uuid(disk);
    node->wall_ms = WALL_MS;
    node->incarnation = WALL_MS + world.now_us / 1000;
    memset(node->is_complete, 0, sizeof node->is_complete);
    memset(node->epochs, 0, sizeof node->epochs);
    world_restart(&world, id);
    return real;
}

static void start_on(const struct world_node *disk)
{
    *world_node(&world, disk->id) = *disk;
    world_restart(&world, disk->id);
}

static void replace_disk_and_register_the_old_one_again(void)
{
    lose(3);
    struct world_node real = start_empty(3, 50);
    run_s(10);
    ck_assert_uint_eq(short_chains(), 0);
    lose(3);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 3, 0, ""), ERR_OK);
    start_on(&real);
    run_s(10);
    ck_assert_uint_eq(short_chains(), 0);
}

START_TEST(a_split_ends_after_a_node_registered_again_with_a_lower_incarnation)
{
    start(3);
    replace_disk_and_register_the_old_one_again();
    ck_assert_int_eq(admin(WIRE_ADMIN_CHAINS_SPLIT, 0, 0, ""), ERR_OK);
    run_s(3);
    ck_assert_uint_eq(cm_core_state(world.core)->chain_count, 2 * CHAINS);
    world_release(&world);
}
END_TEST

START_TEST(the_obituary_of_such_a_node_counts)
{
    start(3);
    replace_disk_and_register_the_old_one_again();
    world_kill(&world, 3);
    world_obituary(&world, 3);
    world_run(&world, 200000); /* less than silence alone takes */
    ck_assert_uint_eq(short_chains(), CHAINS);
    world_release(&world);
}
END_TEST

START_TEST(a_member_that_has_restarted_is_not_called_down)
{
    start(3);
    world_kill(&world, 3);
    world_node(&world, 3)->boot = world_uuid(99); /* so its former lease has to expire */
    world_restart(&world, 3);
    world_run(&world, 20000);
    ck_assert_uint_gt(status()->troubles_count, 0);
    expect(text_of(status()->troubles[0].why), "node 3 has restarted");
    world_release(&world);
}
END_TEST

START_TEST(a_removed_node_takes_its_alarms_along)
{
    start(3);
    lose(3);
    world_node(&world, 3)->founding = 7;
    world_restart(&world, 3);
    expect(alarms(), "node 3 follows other masters, which were restored");
    lose(3);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 3, 0, ""), ERR_OK);
    world_node(&world, 3)->founding = 0;
    world_restart(&world, 3);
    run_s(10);
    ck_assert_str_eq(alarms(), "");
    world_release(&world);
}
END_TEST

/* ---- the history of a node ---- */

START_TEST(a_new_master_waits_for_no_node_that_was_removed_after_it_left_the_chain)
{
    start(3);
    lose(2);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 2, 0, ""), ERR_OK);
    set_syncs(false);
    world_restart(&world, 2);
    run_s(5);
    struct world_node *tail =
        world_node(&world, world_row(&world, joining_chain())->members[1].node);
    world.is_beating = tail->syncs = true; /* for one heartbeat, without those that it causes */
    world_beat(&world, tail);
    world.is_beating = tail->syncs = false;
    run_s(1);
    uint32_t never_rejoined = short_chains();
    ck_assert(never_rejoined > 0 && never_rejoined < CHAINS);
    lose(2);
    take_over_from_a_snapshot();
    (void)world_add_node(&world, 4);
    set_syncs(true);
    run_s(20);
    /* Only the chains that it has left since wait for it. */
    ck_assert_uint_eq(short_chains(), CHAINS - never_rejoined);
    world_release(&world);
}
END_TEST

/* What catena-node does when it is refused with incarnation_above. */
static void start_on_and_follow_the_masters(const struct world_node *disk)
{
    start_on(disk);
    struct world_node *node = world_node(&world, disk->id);
    ck_assert_int_eq(node->last_err, ERR_WRONG_DISK);
    ck_assert_uint_gt(node->incarnation_above, node->incarnation);
    world_kill(&world, disk->id);
    node->incarnation = node->incarnation_above;
    world_restart(&world, disk->id);
}

START_TEST(an_empty_directory_is_a_notice_for_a_day_and_no_alarm)
{
    start(3);
    ck_assert_str_eq(notices(), "");
    lose(3);
    (void)start_empty(3, 50);
    run_s(1);
    expect(notices(), "node 3 started on an empty directory");
    take_over_from_a_snapshot();
    run_s(10);
    expect(notices(), "node 3 started on an empty directory");
    ck_assert_str_eq(alarms(), "");
    world_node(&world, 3)->wall_ms += 86400000;
    run_s(1);
    ck_assert_str_eq(notices(), "");
    world_release(&world);
}
END_TEST

START_TEST(a_notice_that_does_not_fit_is_not_cut_within_a_sentence)
{
    struct wire_message message = {.type = WIRE_ADMIN_REPLY};
    for (int i = 0; i < 20; i++)
        cm_notice_add(&message, "Node 1 has a problem: run the command that solves it.");
    struct slice text = message.u.admin_reply.notices;
    ck_assert(text.length > 400 && text.length <= 512);
    ck_assert_str_eq(text_of(text) + text.length - 10, "solves it.");
    wire_message_release(&message);
}
END_TEST

/* Node 3 is the last replica of every chain. It starts on more empty disks than are remembered. */
START_TEST(the_only_replica_restarts_its_chains_when_its_disk_is_mounted_again)
{
    start(3);
    for (uint32_t id = 1; id <= 3; id++)
        lose(id);
    struct world_node real = *world_node(&world, 3);
    for (unsigned i = 0; i < CM_FORMER_DISKS + 2; i++) {
        (void)start_empty(3, (uint8_t)(50 + i));
        run_s(5);
        ck_assert_uint_eq(world_row(&world, 0)->members[0].incarnation, real.incarnation);
        expect(advice(0), "node 3 runs on another disk");
        lose(3);
    }
    take_over_from_a_snapshot();
    start_on_and_follow_the_masters(&real);
    run_s(5);
    for (uint32_t i = 0; i < CHAINS; i++)
        ck_assert_uint_eq(world_row(&world, i)->members[0].incarnation,
                          world_node(&world, 3)->incarnation);
    ck_assert_str_eq(notices(), "");
    world_release(&world);
}
END_TEST

START_TEST(a_returning_disk_restarts_no_chain_that_another_disk_served_last)
{
    start(3);
    lose(3);
    struct world_node real = start_empty(3, 50);
    run_s(10);
    for (uint32_t id = 1; id <= 3; id++)
        lose(id);
    uint64_t epoch = world_row(&world, 0)->epoch;
    start_on_and_follow_the_masters(&real);
    run_s(10);
    ck_assert_int_eq(world_node(&world, 3)->last_err, ERR_OK);
    ck_assert_uint_eq(world_row(&world, 0)->epoch, epoch);
    world_release(&world);
}
END_TEST

START_TEST(an_old_copy_of_the_former_disk_stays_refused_and_status_says_so)
{
    start(3);
    lose(3);
    struct world_node copy = *world_node(&world, 3);
    world_restart(&world, 3);
    run_s(10);
    lose(3);
    (void)start_empty(3, 50);
    run_s(10);
    lose(3);
    expect(advice(0), "start node 3");
    start_on(&copy);
    ck_assert_int_eq(world_node(&world, 3)->last_err, ERR_WRONG_DISK);
    ck_assert_uint_eq(world_node(&world, 3)->incarnation_above, 0);
    world_kill(&world, 3);
    run_s(1);
    expect(alarms(), "node 3 was started 1 s ago and refused: the cluster knows this id with");
    expect(advice(0), "node 3 is refused");
    (void)start_empty(3, 51);
    run_s(10);
    lose(3);
    ck_assert_str_eq(alarms(), "");
    expect(advice(0), "start node 3");
    world_release(&world);
}
END_TEST

/* ---- advice and alarms ---- */

START_TEST(a_new_leader_calls_no_node_healthy_or_old_before_it_has_heard_it)
{
    start(3);
    for (uint32_t id = 1; id <= 3; id++)
        world_node(&world, id)->scrub.state = WIRE_SCRUB_IDLE;
    world_node(&world, 2)->is_mute = true;
    take_over_from_a_snapshot();
    world_run(&world, 300000);
    expect(alarms(), "node 2: no report since");
    ck_assert_int_eq(admin(WIRE_ADMIN_SCRUB, 0, 0, ""), ERR_BUSY);
    world_node(&world, 2)->is_mute = false;
    world_run(&world, 300000);
    ck_assert_str_eq(alarms(), "");
    world_release(&world);
}
END_TEST

static bool is_suspect(uint32_t node)
{
    return status()->spaces[node - 1].is_suspect;
}

/* R162. The first heartbeat to a new leader names only the chains that have changed. */
START_TEST(a_new_leader_vouches_for_a_node_only_after_its_full_report)
{
    start(3);
    take_over_from_a_snapshot();
    ck_assert(is_suspect(1) && is_suspect(2) && is_suspect(3));
    struct world_node *node = world_node(&world, 2);
    node->is_full = false;
    node->is_mute = true; /* no second heartbeat follows at once */
    world_beat(&world, node);
    ck_assert(is_suspect(2));
    expect(alarms(), "nodes 1, 2, 3: no report since");
    node->is_mute = false;
    world_run(&world, 300000);
    ck_assert(!is_suspect(1) && !is_suspect(2) && !is_suspect(3));
    ck_assert_str_eq(alarms(), "");
    world_release(&world);
}
END_TEST

START_TEST(a_node_that_never_reported_is_not_healthy_while_its_failure_is_being_committed)
{
    start(3);
    for (uint32_t id = 1; id <= 3; id++)
        world_kill(&world, id);
    take_over_from_a_snapshot();
    world.holds_log = true;
    run_s(2);
    ck_assert_int_eq(cm_state_node(cm_core_state(world.core), 1)->state, WIRE_NODE_ALIVE);
    expect(alarms(), "nodes 1, 2, 3: no report since");
    ck_assert(is_suspect(1));
    world.holds_log = false;
    world_commit(&world);
    ck_assert_int_eq(cm_state_node(cm_core_state(world.core), 1)->state, WIRE_NODE_DOWN);
    ck_assert(!is_suspect(1));
    world_release(&world);
}
END_TEST

START_TEST(a_replica_that_looks_for_its_lost_values_is_not_healthy)
{
    start(3);
    world_node(&world, 2)->losses[0] = WIRE_REPORT_UNCHECKED;
    run_s(1);
    expect(alarms(), "node 2 has lost files of values, and is reading chain 0");
    world_node(&world, 2)->losses[0] = 0;
    run_s(1);
    ck_assert_str_eq(alarms(), "");
    world_release(&world);
}
END_TEST

START_TEST(a_drained_node_has_no_disk_alarm)
{
    start(4);
    world_node(&world, 4)->has_no_space = true;
    run_s(1);
    expect(alarms(), "node 4");
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 4, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_s(20);
    ck_assert_uint_eq(cm_state_memberships(cm_core_state(world.core), 4, NULL), 0);
    ck_assert_str_eq(alarms(), "");
    world_release(&world);
}
END_TEST

/* The procedure of the manual: restart the nodes of all members. */
START_TEST(the_alarm_of_a_halted_chain_ends_with_the_halt)
{
    start(3);
    for (uint32_t id = 1; id <= 3; id++)
        world_node(&world, id)->is_halted[0] = true;
    run_s(1);
    expect(alarms(), "chain 0 is halted");
    for (uint32_t id = 1; id <= 3; id++) {
        world_kill(&world, id);
        world_node(&world, id)->is_halted[0] = false;
    }
    for (uint32_t id = 1; id <= 3; id++)
        world_restart(&world, id);
    run_s(20);
    ck_assert_uint_eq(short_chains(), 0);
    ck_assert_str_eq(alarms(), "");
    world_release(&world);
}
END_TEST

START_TEST(chains_that_wait_for_the_same_nodes_get_the_same_advice)
{
    start(3);
    for (uint32_t id = 1; id <= 3; id++)
        world_kill(&world, id);
    run_s(5);
    for (uint32_t i = 0; i < CHAINS; i++)
        ck_assert_str_eq(advice(i), "start node 1 or 2 or 3; if their disks are lost permanently: "
                                    "catena admin chain-restart-from all best");
    world_release(&world);
}
END_TEST

START_TEST(a_chain_that_only_waits_for_latecomers_asks_for_no_node)
{
    start(3);
    for (uint32_t id = 1; id <= 3; id++)
        world_kill(&world, id);
    run_s(5);
    world_restart(&world, 2);
    world_run(&world, 200000);
    expect(advice(0), "if it does not, see the logs of its nodes");
    run_s(10);
    ck_assert_uint_eq(world_row(&world, 0)->members[0].node, 2);
    world_release(&world);
}
END_TEST

SUITE_MAIN("cm_health", a_chain_that_only_waits_for_latecomers_asks_for_no_node,
           a_notice_that_does_not_fit_is_not_cut_within_a_sentence,
           a_split_ends_after_a_node_registered_again_with_a_lower_incarnation,
           the_obituary_of_such_a_node_counts, a_member_that_has_restarted_is_not_called_down,
           a_removed_node_takes_its_alarms_along,
           a_new_master_waits_for_no_node_that_was_removed_after_it_left_the_chain,
           an_empty_directory_is_a_notice_for_a_day_and_no_alarm,
           the_only_replica_restarts_its_chains_when_its_disk_is_mounted_again,
           a_returning_disk_restarts_no_chain_that_another_disk_served_last,
           an_old_copy_of_the_former_disk_stays_refused_and_status_says_so,
           a_new_leader_calls_no_node_healthy_or_old_before_it_has_heard_it,
           a_new_leader_vouches_for_a_node_only_after_its_full_report,
           a_node_that_never_reported_is_not_healthy_while_its_failure_is_being_committed,
           a_replica_that_looks_for_its_lost_values_is_not_healthy,
           a_drained_node_has_no_disk_alarm, the_alarm_of_a_halted_chain_ends_with_the_halt,
           chains_that_wait_for_the_same_nodes_get_the_same_advice)
