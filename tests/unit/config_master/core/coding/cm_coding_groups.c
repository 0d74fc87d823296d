/* What the leader does with coding groups when holders fail, return, join and leave (R111-R114). */
#include "base/prng.h"
#include "config_master/core/state/deletions.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/core/coding/holders.h"

static void stall(bool is_stalled)
{
    for (uint32_t id = 1; id <= WORLD_NODES; id++)
        holders[id].is_stalled = is_stalled;
}

static void wipe(uint32_t id)
{
    lose(id);
    struct world_node *node = world_node(&world, id);
    node->disk.bytes[1]++;
    memset(node->epochs, 0, sizeof node->epochs);
    memset(holders[id].bytes, 0, sizeof holders[id].bytes);
    world_restart(&world, id);
}

static void enable_rebalancing(void)
{
    world.options.settle_us = 1000000;
    world.options.page_rows = 5;
    take_over_from_a_snapshot();
}

static uint32_t open_groups(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < groups()->count; i++)
        count += groups()->items[i].state == WIRE_GROUP_OPEN;
    return count;
}

static uint64_t stored_by(uint32_t id)
{
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < GROUPS; i++)
        for (uint32_t slot = 0; slot < SLOTS; slot++)
            bytes += holders[id].bytes[i][slot];
    return bytes;
}

static void run_with_full_margin(uint32_t seconds)
{
    for (uint32_t i = 0; i < 10 * seconds; i++) {
        world_run(&world, 100000);
        ck_assert_uint_eq(coding()->groups_degraded, 0);
    }
}

START_TEST(a_dead_holder_is_awaited_and_then_rebuilt_by_all_nodes)
{
    start_coded("abcdefgh", "2+2");
    set("replace-after", 10);
    stall(true);
    lose(8);
    run_s(3);
    world_lose_leader(&world);
    world_become_leader(&world);
    run_s(3);
    ck_assert(margin() == 1 && coding()->slots_rebuilding == 0);
    run_s(4);
    for (uint32_t id = 1; id < 8; id++)
        ck_assert(slots_of(id) > 16 && slots_of(id) <= 18);
    take_over_from_a_snapshot();
    stall(false);
    run_s(13);
    ck_assert(margin() == 2 && slots_of(8) == 0);
    world_release(&world);
}
END_TEST

START_TEST(groups_without_margin_do_not_wait_unless_it_is_maintenance)
{
    start_coded("abcdefgh", "4+2");
    for (uint32_t id = 7; id <= 8; id++) {
        ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, id, 600, ""), ERR_OK);
        lose(id);
    }
    ck_assert(margin() == 0 && coding()->slots_rebuilding == 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, 8, 0, ""), ERR_OK);
    run_s(3);
    ck_assert(margin() == 1 && slots_of(8) > 0);
    world_release(&world);
}
END_TEST

START_TEST(a_wiped_holder_rebuilds_the_smallest_margins_first)
{
    start_coded("abcdefg", "3+3");
    lose(6);
    stall(true);
    wipe(7);
    run_s(3);
    const struct wire_coding_status *now = coding();
    ck_assert(now->slots_rebuilding > 0 && (int64_t)now->margin == 1);
    for (uint32_t i = 0; i < now->groups_count; i++)
        for (uint32_t slot = 0; slot < 6; slot++)
            ck_assert(now->groups[i].slots[slot].is_complete || now->groups[i].margin == 1);
    stall(false);
    run_s(5);
    ck_assert_int_eq(margin(), 2);
    world_release(&world);
}
END_TEST

START_TEST(the_first_report_of_a_new_disk_starts_its_rebuild)
{
    start_coded("abcdef", "4+2");
    stall(true);
    holders[6].is_mute = true;
    wipe(6);
    run_s(8);
    ck_assert_int_eq(admin(WIRE_ADMIN_BUCKET_CREATE, 0, 0, "other"), ERR_OK); /* causes a pass */
    world_run(&world, 100000);
    ck_assert_uint_eq(slots_of(6), 0);
    holders[6].is_mute = false;
    world_run(&world, 700000);
    ck_assert_uint_gt(slots_of(6), 0);
    world_release(&world);
}
END_TEST

START_TEST(only_a_report_of_the_present_epoch_completes_a_slot)
{
    start_coded("abcdef", "4+2");
    holders[6].epoch_lag = 1;
    wipe(6);
    run_s(4);
    ck_assert_uint_eq(coding()->groups_degraded, 16);
    holders[6].epoch_lag = 0;
    run_s(5);
    ck_assert_int_eq(margin(), 2);
    world_release(&world);
}
END_TEST

START_TEST(a_holder_that_returns_gets_its_slots_back)
{
    start_coded("abcdefg", "4+2");
    set("replace-after", 0);
    stall(true);
    lose(7);
    ck_assert_uint_gt(coding()->slots_rebuilding, 0);
    world_restart(&world, 7);
    run_s(3);
    ck_assert(margin() == 2 && coding()->slots_rebuilding == 0);
    world_release(&world);
}
END_TEST

START_TEST(beyond_m_losses_the_holders_are_kept_even_if_they_are_removed)
{
    start_coded("abcdef", "4+2");
    set("replace-after", 0);
    for (uint32_t id = 4; id <= 6; id++)
        lose(id);
    world_add_node(&world, 7)->syncs = true;
    run_s(3);
    ck_assert(margin() == -1 && slots_of(7) == 0);
    expect(alarms(), "with their old disks");
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 6, 0, ""), ERR_OK);
    world_restart(&world, 6);
    run_s(6);
    ck_assert_int_eq(margin(), 1);
    expect(alarms(), "no other node can take them");
    world_release(&world);
}
END_TEST

START_TEST(a_former_holder_is_recalled_and_then_merged_with_its_successor)
{
    start_coded("abcdef", "4+2");
    set("replace-after", 0);
    lose(6);
    world_add_node(&world, 7)->syncs = true;
    run_s(6);
    ck_assert(margin() == 2 && slots_of(6) == 0);
    world.options.last_copies_us = 5000000;
    take_over_from_a_snapshot();
    lose(4);
    lose(5);
    lose(7);
    ck_assert_int_eq(margin(), -1);
    world_restart(&world, 6);
    run_s(2);
    ck_assert_int_eq(margin(), -1);
    run_s(3);
    ck_assert_int_eq(margin(), 0);
    holders[6].lacking = holders[6].lost = 1; /* stripes that were coded after it had left */
    world_restart(&world, 7);
    run_s(3);
    for (uint32_t i = 0; i < groups()->count; i++)
        for (uint32_t slot = 0; slot < 6; slot++)
            if (groups()->items[i].slots[slot].node == 7)
                ck_assert_uint_eq(holders[6].bytes[i][slot], GIB);
    ck_assert_uint_eq(slots_of(7), 16);
    world_release(&world);
}
END_TEST

START_TEST(a_drain_costs_no_margin_and_its_fragments_stay_until_the_group_is_whole)
{
    start_coded("abcdefg", "4+2");
    uint64_t stored = stored_by(7);
    stall(true);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 7, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_with_full_margin(4);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 7, 0, ""), ERR_BUSY);
    expect(reply_text(), "slots of coding groups");
    stall(false);
    run_with_full_margin(4);
    ck_assert_uint_eq(status()->drains->slots, 0);
    lose(6);
    set("delete-after", 2);
    run_s(4);
    ck_assert_uint_eq(stored_by(7), stored);
    holders[6].is_stalled = true;
    world_restart(&world, 6);
    run_s(5);
    ck_assert_uint_eq(stored_by(7), stored);
    holders[6].is_stalled = false;
    run_s(5);
    ck_assert_uint_eq(stored_by(7), 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 7, 0, ""), ERR_OK);
    world_release(&world);
}
END_TEST

START_TEST(new_nodes_get_their_share_of_the_data_and_then_all_is_quiet)
{
    start_coded("abcdef", "4+2");
    enable_rebalancing();
    world_add_node(&world, 7)->syncs = true;
    world_add_node(&world, 8)->syncs = true;
    run_with_full_margin(12);
    ck_assert(stored_by(7) >= 11 * GIB && stored_by(7) + stored_by(8) <= 26 * GIB &&
              stored_by(8) >= 11 * GIB);
    ck_assert_uint_eq(groups()->count, 22);
    uint64_t version = groups()->version;
    run_s(5);
    ck_assert_uint_eq(groups()->version, version);
    world_release(&world);
}
END_TEST

START_TEST(a_group_that_was_rebuilt_on_too_few_hosts_is_spread_again)
{
    start_coded("aaabbcc", "4+2");
    enable_rebalancing();
    set("replace-after", 0);
    lose(7);
    run_s(6);
    ck_assert(margin() == 2 && open_groups() == 0);
    expect(alarms(), "would not survive the loss of one host");
    world_restart(&world, 7);
    run_with_full_margin(15);
    ck_assert_uint_eq(open_groups(), groups()->count);
    world_release(&world);
}
END_TEST

START_TEST(a_nearly_full_holder_gets_no_stripes_and_gives_slots_away)
{
    start_coded("abcdefg", "4+2");
    uint32_t before = slots_of(7);
    for (uint32_t id = 1; id <= 7; id++)
        set_space(id, 20 * GIB, id == 7 ? 21 * GIB : 100 * GIB);
    run_s(2);
    ck_assert_uint_eq(open_groups(), groups()->count - before);
    enable_rebalancing();
    run_with_full_margin(6);
    ck_assert_uint_eq(slots_of(7), before - 2);
    world_release(&world);
}
END_TEST

START_TEST(a_planned_stop_replaces_nobody)
{
    start_coded("abcdefg", "4+2");
    set("replace-after", 0);
    set("stop", 1);
    run_s(2);
    uint64_t version = groups()->version;
    lose(7);
    run_s(3);
    ck_assert_uint_eq(groups()->version, version);
    world_release(&world);
}
END_TEST

START_TEST(a_group_is_retired_only_when_chains_and_holders_have_nothing_in_it)
{
    start_coded("abcdef", "4+2");
    ck_assert_int_eq(set_coding("data", "off"), ERR_OK);
    coded_bytes[0] = 0;
    for (uint32_t id = 1; id <= 6; id++)
        memset(holders[id].bytes[1], 0, sizeof holders[id].bytes[1]);
    run_s(3);
    ck_assert(open_groups() == 0 && groups()->live_count == 16);
    fill(0);
    ck_assert(groups()->live_count == 0 && status()->coding_count == 0);
    ck_assert_int_eq(holders[3].map[0].state, WIRE_GROUP_RETIRED);
    ck_assert_ptr_nonnull(
        cm_deletion_find(cm_core_state(world.core), WIRE_DELETED_GROUP, holders[3].map[0].id));
    ck_assert_int_eq(set_coding("data", "4+2"), ERR_OK);
    run_s(1);
    ck_assert(open_groups() == 16 && groups()->count == 32);
    world_release(&world);
}
END_TEST

START_TEST(groups_beyond_repair_are_replaced_and_go_with_their_objects)
{
    start_coded("abcdef", "4+2");
    stall(true);
    for (uint32_t id = 4; id <= 6; id++)
        wipe(id);
    run_s(3);
    ck_assert(coding()->groups_unreadable == 16 && open_groups() == 16);
    fill(0);
    ck_assert(margin() == 2 && groups()->live_count == 16);
    world_release(&world);
}
END_TEST

START_TEST(a_group_that_a_restore_missed_is_adopted_from_its_holders)
{
    start_on("abc");
    struct cm_state *state = (struct cm_state *)cm_core_state(world.core);
    state->founding = 5;
    state->snapshots.gaps[state->snapshots.gap_count++] = (struct wire_snapshot_gap){2, 5};
    holders[1].stray = (struct wire_slot_report){.group = 2, .k = 2, .m = 1, .bytes = 1};
    run_s(2);
    ck_assert_uint_eq(groups()->count, 0);
    for (uint8_t slot = 0; slot < 3; slot++)
        holders[slot + 1].stray =
            (struct wire_slot_report){.group = 3, .slot = slot, .k = 2, .m = 1, .bytes = 1};
    run_s(3);
    ck_assert(groups()->count == 1 && groups()->items[0].id == 3 && margin() == 1);
    world_release(&world);
}
END_TEST

static void check_that_counted_slots_exist(void)
{
    for (uint32_t i = 0; i < groups()->count; i++) {
        const struct cm_group *group = &groups()->items[i];
        for (uint32_t j = 0; j < cm_shape_width(group->shape); j++) {
            const struct wire_group_slot *slot = &group->slots[j];
            uint32_t node = slot->is_complete ? slot->node : slot->outgoing;
            if (holders[node].bytes[i][j] != coded_bytes[i])
                ck_abort_msg("node %u lacks slot %u of group %u", node, j, i);
        }
    }
}

START_TEST(random_faults_lose_no_slot_and_heal)
{
    struct prng prng;
    prng_init(&prng, 1);
    start_coded("aabbccdd", "3+2");
    enable_rebalancing();
    set("replace-after", 1);
    set("delete-after", 0);
    for (int step = 0; step < 80; step++) {
        uint32_t id = 2 + (uint32_t)prng_below(&prng, 7);
        uint64_t fault = prng_below(&prng, 8);
        if (world_node(&world, id)->conn == 0)
            world_restart(&world, id);
        else if (fault < 3)
            world_kill(&world, id);
        else if (fault < 5)
            holders[id].is_stalled = !holders[id].is_stalled;
        else if (fault < 7)
            (void)admin(WIRE_ADMIN_NODE_DRAIN, id, fault - 5, "");
        else
            take_over_from_a_snapshot();
        world_run(&world, 100000 * (1 + prng_below(&prng, 15)));
        check_that_counted_slots_exist();
    }
    stall(false);
    for (uint32_t id = 2; id <= 8; id++) {
        if (world_node(&world, id)->conn == 0)
            world_restart(&world, id);
        ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, id, WIRE_DRAIN_END, ""), ERR_OK);
    }
    run_s(20);
    check_that_counted_slots_exist();
    ck_assert(margin() == 2 && coding()->slots_rebuilding == 0 && open_groups() == groups()->count);
    world_release(&world);
}
END_TEST

static const struct wire_config *map_after(uint64_t version)
{
    const struct wire_message watch = {.type = WIRE_WATCH,
                                       .u.watch = {.request = 1, .have_version = version}};
    uint64_t conn = world_connect(&world, WIRE_ROLE_NODE, 0, 0);
    world_step(&world,
               &(struct cm_event){.kind = CM_EVENT_RECEIVE, .conn = conn, .message = &watch});
    return &world.last_config.u.config;
}

START_TEST(a_node_that_missed_forgotten_retirements_gets_a_complete_map)
{
    start_coded("abcdefgh", "2+1");
    fill(0);
    uint32_t live = groups()->count;
    uint64_t version = cm_core_state(world.core)->version;
    for (uint32_t round = 0; round < 6; round++) {
        ck_assert_uint_eq(groups()->floor, 0);
        ck_assert_int_eq(set_coding("data", "off"), ERR_OK);
        run_s(2);
        ck_assert_uint_eq(groups()->live_count, 0);
        ck_assert_int_eq(set_coding("data", "2+1"), ERR_OK);
        run_s(1);
    }
    ck_assert(groups()->live_count == live && groups()->count < 2 * live);
    for (uint32_t i = 0; i < 6 * live; i++)
        ck_assert(holders[8].map[i].id == 0 || holders[8].map[i].state == WIRE_GROUP_RETIRED);
    take_over_from_a_snapshot();
    ck_assert_uint_eq(map_after(version)->from_version, 0);
    ck_assert_uint_eq(map_after(groups()->floor - 1)->from_version, 0);
    ck_assert_uint_eq(map_after(groups()->floor)->from_version, groups()->floor);
    world_release(&world);
}
END_TEST

START_TEST(a_lost_stripe_does_not_keep_its_group_from_further_rebuilds)
{
    start_coded("abcde", "4+1");
    set("replace-after", 0);
    set("delete-after", 0);
    lose(5);
    holders[6].lacking = holders[6].lost = 1;
    world_add_node(&world, 6)->syncs = true;
    run_s(10);
    ck_assert_uint_eq(slots_of(5), 16);
    wipe(4);
    run_s(10);
    for (uint32_t i = 0; i < 16; i++)
        ck_assert(cm_group_is_complete(&groups()->items[i]) && !groups()->items[i].is_whole);
    ck_assert_uint_eq(stored_by(4), 16 * GIB);
    world_restart(&world, 5);
    run_s(5);
    ck_assert(margin() == 1 && stored_by(5) == 16 * GIB);
    world_release(&world);
}
END_TEST

static uint32_t writable_groups(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < groups()->count; i++)
        count += groups()->items[i].state == WIRE_GROUP_OPEN &&
                 cm_group_is_complete(&groups()->items[i]);
    return count;
}

START_TEST(moves_that_lost_stripes_hold_up_do_not_end_all_coding)
{
    start_coded("abcde", "4+1");
    world.options.settle_us = 600000000; /* so the new node gets no groups of its own */
    take_over_from_a_snapshot();
    holders[6].is_stalled = true;
    world_add_node(&world, 6)->syncs = true;
    run_s(2);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 5, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_s(3);
    ck_assert_uint_eq(groups()->live_count, 16);

    holders[6].is_stalled = false;
    holders[6].lacking = holders[6].lost = 1;
    holders[6].intact_from = 16;
    run_s(20);
    ck_assert_uint_eq(writable_groups(), 1);
    ck_assert_uint_eq(groups()->live_count, 17);
    ck_assert(stored_by(5) == 16 * GIB && slots_of(5) == 16);

    holders[6].lacking = holders[6].lost = 0; /* the damaged objects were deleted */
    run_s(5);
    ck_assert(writable_groups() == 17 && slots_of(5) == 0);
    world_release(&world);
}
END_TEST

START_TEST(a_drained_node_gives_back_what_only_it_has)
{
    start_coded("abcde", "4+1");
    set("replace-after", 0);
    lose(5);
    holders[6].lacking = holders[6].lost = 1;
    world_add_node(&world, 6)->syncs = true;
    run_s(10);
    wipe(4);
    run_s(10);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 5, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    holders[5].is_stalled = true;
    world_restart(&world, 5);
    run_s(5);
    ck_assert_uint_eq(slots_of(5), 16);
    uint64_t version = groups()->version;
    run_s(3);
    ck_assert_uint_eq(groups()->version, version);
    holders[5].is_stalled = false;
    holders[6].lacking = holders[6].lost = 0;
    run_s(10);
    ck_assert(margin() == 1 && slots_of(5) == 0);
    world_release(&world);
}
END_TEST

START_TEST(a_drained_node_that_is_down_is_not_empty_while_a_stripe_may_need_it)
{
    start_coded("abcde", "4+1");
    set("replace-after", 0);
    lose(5);
    holders[6].lacking = holders[6].lost = 1;
    world_add_node(&world, 6)->syncs = true;
    run_s(10);
    wipe(4);
    run_s(10);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 5, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_s(5);
    ck_assert_uint_eq(slots_of(5), 0);
    ck_assert_uint_eq(status()->drains->slots, 16);
    expect(alarms(), "The drain of node 5 cannot finish");
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 5, 0, ""), ERR_BUSY);
    expect(reply_text(), "node-undrain 5");

    holders[6].is_mute = true;
    take_over_from_a_snapshot();
    run_s(1);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 5, 0, ""), ERR_BUSY);

    holders[6].is_mute = false;
    holders[6].lacking = holders[6].lost = 0; /* the damaged objects were deleted */
    run_s(2);
    ck_assert_uint_eq(status()->drains->slots, 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 5, 0, ""), ERR_OK);
    world_release(&world);
}
END_TEST

START_TEST(a_drained_node_that_runs_is_needed_only_for_the_fragments_that_it_has)
{
    start_coded("abcdef", "4+1");
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 6, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_s(10);
    ck_assert_uint_eq(status()->drains->slots, 0);
    holders[1].lacking = 1;
    run_s(2);
    ck_assert_uint_eq(status()->drains->slots, stored_by(6) / GIB);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 6, 0, ""), ERR_BUSY);
    memset(holders[6].bytes, 0, sizeof holders[6].bytes);
    run_s(2);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, 6, 0, ""), ERR_OK);
    world_release(&world);
}
END_TEST

/* The new node is still taking over slots. Their outgoing holders are the only nodes that can take
 * the drained node's slots of the same groups, as soon as those moves have ended. */
START_TEST(a_drain_that_waits_for_a_move_is_not_called_impossible)
{
    const uint32_t drained = 3;
    start_coded("abc", "2+1");
    enable_rebalancing();
    holders[4].is_stalled = true;
    world_add_node(&world, 4)->syncs = true;
    run_s(10);
    ck_assert_uint_gt(slots_of(4), 0);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, drained, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    for (uint32_t step = 0; step < 200; step++) {
        holders[4].is_stalled = step < 20;
        world_run(&world, 100000);
        ck_assert_msg(strstr(alarms(), "cannot finish") == NULL, "%s", alarms());
        ck_assert_msg(strstr(notices(), "cannot finish") == NULL, "%s", notices());
    }
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_REMOVE, drained, 0, ""), ERR_OK);
    world_release(&world);
}
END_TEST

START_TEST(a_drain_without_space_for_its_fragments_raises_an_alarm)
{
    start_coded("abcdef", "4+1");
    for (uint32_t id = 1; id <= 5; id++)
        set_space(id, 88 * GIB, 100 * GIB);
    run_s(2);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 6, WIRE_DRAIN_BEGIN, ""), ERR_OK);
    run_s(5);
    expect(alarms(), "A drain cannot finish");
    world_release(&world);
}
END_TEST

START_TEST(a_new_leader_trusts_no_margin_until_the_holders_have_reported)
{
    start_coded("abcdef", "4+1");
    holders[5].lacking = 1;
    holders[5].is_mute = true;
    take_over_from_a_snapshot();
    run_s(1);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, 4, 600, ""), ERR_BUSY);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_DRAIN, 4, WIRE_DRAIN_BEGIN, ""), ERR_BUSY);
    expect(alarms(), "Node 5 has not reported");
    holders[5].is_mute = false;
    run_s(1);
    ck_assert_int_eq(admin(WIRE_ADMIN_NODE_MAINTENANCE, 4, 600, ""), ERR_INVALID);
    ck_assert_ptr_null(strstr(alarms(), "has not reported"));
    world_release(&world);
}
END_TEST

SUITE_MAIN("cm_coding_groups", a_new_leader_trusts_no_margin_until_the_holders_have_reported,
           a_drain_that_waits_for_a_move_is_not_called_impossible,
           a_drain_without_space_for_its_fragments_raises_an_alarm,
           a_drained_node_gives_back_what_only_it_has,
           a_drained_node_that_is_down_is_not_empty_while_a_stripe_may_need_it,
           a_drained_node_that_runs_is_needed_only_for_the_fragments_that_it_has,
           a_dead_holder_is_awaited_and_then_rebuilt_by_all_nodes,
           groups_without_margin_do_not_wait_unless_it_is_maintenance,
           a_wiped_holder_rebuilds_the_smallest_margins_first,
           the_first_report_of_a_new_disk_starts_its_rebuild,
           only_a_report_of_the_present_epoch_completes_a_slot,
           a_holder_that_returns_gets_its_slots_back,
           beyond_m_losses_the_holders_are_kept_even_if_they_are_removed,
           a_former_holder_is_recalled_and_then_merged_with_its_successor,
           a_drain_costs_no_margin_and_its_fragments_stay_until_the_group_is_whole,
           new_nodes_get_their_share_of_the_data_and_then_all_is_quiet,
           a_group_that_was_rebuilt_on_too_few_hosts_is_spread_again,
           a_nearly_full_holder_gets_no_stripes_and_gives_slots_away,
           a_planned_stop_replaces_nobody,
           a_group_is_retired_only_when_chains_and_holders_have_nothing_in_it,
           groups_beyond_repair_are_replaced_and_go_with_their_objects,
           a_group_that_a_restore_missed_is_adopted_from_its_holders,
           random_faults_lose_no_slot_and_heal,
           a_node_that_missed_forgotten_retirements_gets_a_complete_map,
           a_lost_stripe_does_not_keep_its_group_from_further_rebuilds,
           moves_that_lost_stripes_hold_up_do_not_end_all_coding)
