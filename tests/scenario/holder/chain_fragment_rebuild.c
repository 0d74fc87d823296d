/* Slots are rebuilt and moved (R105, R106, R108). */
#include "tests/scenario/holder/group_world.h"
#include "tests/unit/base/suite.h"

static void replace_first_holder(void)
{
    group_stop(1);
    group_assign(0, GROUP_SPARE);
}

static void expect_complete(unsigned stripes)
{
    ck_assert(group.reports[GROUP_SPARE].is_complete);
    ck_assert_uint_eq(group.reports[GROUP_SPARE].epoch, group.info.epoch);
    ck_assert_uint_eq(group_counts(GROUP_SPARE).stored, stripes);
    group_stop(GROUP_SPARE);
    ck_assert_uint_eq(group_intact(GROUP_SPARE, 0), stripes);
    group_start(GROUP_SPARE);
}

START_TEST(a_rebuild_reads_k_fragments_of_each_stripe)
{
    static const unsigned counts[] = {0, 1, WORLD_STRIPES_LISTED, WORLD_STRIPES_LISTED + 1,
                                      GROUP_STRIPES};
    for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        group_begin(counts[i]);
        replace_first_holder();
        group_wait(1);
        expect_complete(counts[i]);
        ck_assert_uint_eq(group.sent[WIRE_FRAGMENT_GET], counts[i] + counts[i]);
        group_end();
    }
}
END_TEST

START_TEST(a_move_copies_and_the_former_holder_waits_for_the_masters)
{
    group_begin(GROUP_STRIPES);
    group_assign(0, GROUP_SPARE);
    group_wait(3);
    expect_complete(GROUP_STRIPES);
    ck_assert_uint_eq(group.sent[WIRE_FRAGMENT_GET], GROUP_STRIPES);
    ck_assert_uint_eq(group_intact(1, 0), GROUP_STRIPES);
    group_complete(0);
    group_wait(2);
    ck_assert_uint_eq(kv_memory_count(group.world->nodes[1].store, CN_FAMILY_CHUNKS), 0);
    group_stop(1);
    group_start(1);
    group_wait(1);
    ck_assert_uint_eq(group.reports[1].group, 0);
    group_end();
}
END_TEST

/* R147. The group's mark in the map counts only below the level of orders (R112). */
START_TEST(a_former_holder_deletes_its_slot_only_on_an_order)
{
    group_begin(10);
    group.world->are_orders_off = true;
    group_assign(0, GROUP_SPARE);
    group_wait(3);
    group_complete(0);
    group_wait(3);
    ck_assert_uint_eq(group_intact(1, 0), 10);
    group.world->are_orders_off = false;
    group_wait(2);
    ck_assert_uint_eq(kv_memory_count(group.world->nodes[1].store, CN_FAMILY_CHUNKS), 0);
    group_end();
}
END_TEST

START_TEST(a_move_decodes_what_the_former_holder_has_lost)
{
    group_begin(10);
    group_lose(9, 0);
    group_assign(0, GROUP_SPARE);
    group_wait(1);
    expect_complete(10);
    group_end();
}
END_TEST

START_TEST(one_list_is_not_enough)
{
    group_begin(1);
    group_lose(0, 1);
    group.is_lost[WIRE_FRAGMENT_LIST][3] = group.is_lost[WIRE_FRAGMENT_LIST][4] = true;
    replace_first_holder();
    group_wait(5);
    ck_assert(!group.reports[GROUP_SPARE].is_complete);
    group.is_lost[WIRE_FRAGMENT_LIST][3] = false;
    group_wait(2);
    expect_complete(1);
    group_end();
}
END_TEST

START_TEST(a_stripe_that_the_old_epoch_still_stores_is_not_missed)
{
    group_begin(0);
    ck_assert_uint_eq(group_put(0, 0, 1), ERR_OK);
    for (uint32_t node = 2; node <= GROUP_WIDTH; node++)
        group.world->nodes[node].is_deaf = true;
    replace_first_holder();
    group_wait(3);
    ck_assert(!group.reports[GROUP_SPARE].is_complete);
    for (uint32_t node = 2; node <= GROUP_WIDTH; node++) {
        ck_assert_uint_eq(group_put(0, (uint8_t)(node - 1), 1), ERR_OK);
        group.world->nodes[node].is_deaf = false;
    }
    group_push();
    group_wait(1);
    expect_complete(1);
    group_end();
}
END_TEST

START_TEST(a_silent_sibling_delays_only_the_first_fetches)
{
    group_begin(GROUP_STRIPES);
    group.is_lost[WIRE_FRAGMENT_GET][2] = true;
    replace_first_holder();
    world_advance(group.world, 800000);
    expect_complete(GROUP_STRIPES);
    group_end();
}
END_TEST

START_TEST(siblings_that_are_all_slow_are_not_asked_twice_for_long)
{
    group_begin(GROUP_STRIPES);
    for (unsigned round = 0; round < 3; round++) {
        for (uint32_t node = 2; node <= GROUP_WIDTH; node++)
            group.world->nodes[node].are_works_held = true;
        group.world->nodes[GROUP_SPARE].are_works_held = false;
        group.sent[WIRE_FRAGMENT_GET] = 0;
        if (round == 0)
            replace_first_holder();
        group_wait(1);
        for (uint32_t node = 2; node <= GROUP_SPARE; node++)
            group.world->nodes[node].are_works_held = node == GROUP_SPARE;
        world_run(group.world);
        if (round > 0)
            ck_assert_uint_eq(group.sent[WIRE_FRAGMENT_GET], 2 * GROUP_STRIPES / 3);
    }
    group_end();
}
END_TEST

static void hold_siblings(bool is_held)
{
    for (uint32_t node = 2; node <= GROUP_WIDTH; node++)
        group.world->nodes[node].are_works_held = is_held;
}

START_TEST(a_rebuild_begins_with_few_stripes)
{
    group_begin(GROUP_STRIPES);
    hold_siblings(true);
    replace_first_holder();
    world_advance(group.world, 300000);
    ck_assert_uint_eq(group.sent[WIRE_FRAGMENT_GET], 8); /* two fragments of each */
    hold_siblings(false);
    group_wait(1);
    expect_complete(GROUP_STRIPES);
    group_end();
}
END_TEST

/* R118: each fetch takes 300 ms. */
START_TEST(a_slow_rebuild_yields_to_clients_and_speeds_up_with_its_links)
{
    group_begin(GROUP_STRIPES);
    (void)world_get_at(group.world, GROUP_SPARE, 0, "key");
    hold_siblings(true);
    replace_first_holder();
    for (unsigned round = 0; round < 4; round++) {
        world_advance(group.world, 300000);
        group.world->nodes[GROUP_SPARE].are_works_held = true;
        hold_siblings(false);
        world_run(group.world);
        hold_siblings(true);
        group.world->nodes[GROUP_SPARE].are_works_held = false;
        world_run(group.world);
    }
    ck_assert_uint_le(group_counts(GROUP_SPARE).rebuilt, 4);
    ck_assert_uint_ge(group_counts(GROUP_SPARE).rebuilt, 2);
    hold_siblings(false);
    group_wait(1);
    expect_complete(GROUP_STRIPES);
    group_end();
}
END_TEST

START_TEST(a_half_sent_stripe_holds_up_the_slot_only_while_it_may_be_needed)
{
    static const uint8_t ends[] = {WIRE_FATE_DEAD, WIRE_FATE_UNKNOWN};
    for (size_t i = 0; i < sizeof ends; i++) {
        group_begin(GROUP_RUN);
        group.fates[1] = WIRE_FATE_PENDING;
        ck_assert_uint_eq(group_put(GROUP_RUN, 1, 1), ERR_OK);
        replace_first_holder();
        group_wait(5);
        ck_assert(!group.reports[GROUP_SPARE].is_complete);
        group.fates[1] = ends[i];
        group.world->rescued_version = group.world->version;
        group_wait(6);
        expect_complete(GROUP_RUN);
        group_end();
    }
}
END_TEST

START_TEST(a_lost_stripe_stops_no_other_and_returns_with_the_former_holder)
{
    group_begin(GROUP_STRIPES);
    group_lose(1, 1);
    group_lose(1, 2);
    replace_first_holder();
    group_wait(3);
    ck_assert_uint_eq(group_intact(GROUP_SPARE, 0), GROUP_STRIPES - 1);
    ck_assert(group.reports[GROUP_SPARE].is_complete);
    ck_assert(group.reports[GROUP_SPARE].lost == 1 && group.reports[GROUP_SPARE].lacking == 1);
    group_start(1);
    group_wait(1);
    expect_complete(GROUP_STRIPES);
    group_end();
}
END_TEST

START_TEST(a_fragment_that_is_rebuilt_after_its_deletion_goes_again)
{
    group_begin(GROUP_RUN);
    group.world->nodes[GROUP_SPARE].are_works_held = true;
    replace_first_holder();
    group_wait(1);
    for (unsigned slot = 0; slot < GROUP_WIDTH; slot++)
        ck_assert_uint_eq(group_delete(0, (uint8_t)slot, 2), ERR_OK);
    group.world->nodes[GROUP_SPARE].are_works_held = false;
    world_run(group.world);
    ck_assert_uint_eq(group_intact(GROUP_SPARE, 0), GROUP_RUN);
    group_wait(2);
    expect_complete(0);
    group_end();
}
END_TEST

START_TEST(a_rebuild_obeys_the_repair_rate_and_resumes_after_a_power_loss)
{
    group_begin(GROUP_STRIPES);
    group.world->repair_rate = UINT64_C(10) * GROUP_CHUNK_BYTES;
    group_wait(1);
    replace_first_holder();
    group_wait(2);
    group_stop(GROUP_SPARE);
    unsigned kept = group_intact(GROUP_SPARE, 0);
    ck_assert(kept >= 18 && kept <= 24);
    group_start(GROUP_SPARE);
    group_wait(4);
    ck_assert_uint_eq(group_counts(GROUP_SPARE).rebuilt, GROUP_STRIPES - kept);
    expect_complete(GROUP_STRIPES);
    group_end();
}
END_TEST

/* The scrub starts another comparison, which finds the stripes in flight missing. */
START_TEST(a_scrub_during_a_rebuild_costs_no_fragment_twice)
{
    enum { STRIPES = 4 };
    group_begin(STRIPES);
    group.world->nodes[GROUP_SPARE].are_works_held = true;
    replace_first_holder();
    world_advance(group.world, 100000);
    world_event(group.world, GROUP_SPARE, &(struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
    world_advance(group.world, 100000);
    group.world->nodes[GROUP_SPARE].are_works_held = false;
    group_wait(2);
    ck_assert_uint_eq(group_counts(GROUP_SPARE).rebuilt, STRIPES);
    expect_complete(STRIPES);
    group_end();
}
END_TEST

START_TEST(the_group_with_the_least_margin_is_rebuilt_first)
{
    enum { STRIPES = 20 };
    group_begin(STRIPES);
    struct wire_group_slot moved[GROUP_WIDTH];
    memcpy(moved, group.slots, sizeof moved);
    struct wire_group both[] = {group.info, group.info};
    both[0].slots = moved;
    both[1].id++;
    group.world->groups = both;
    group.world->groups_count = 2;
    group.world->repair_rate = UINT64_C(10) * GROUP_CHUNK_BYTES;
    group_push();
    for (unsigned i = 0; i < STRIPES; i++) {
        group.stripes[i]->stub.stripe.group = both[1].id;
        wire_stub_seal(&group.stripes[i]->stub);
        for (unsigned slot = 0; slot < GROUP_WIDTH; slot++)
            ck_assert_uint_eq(group_put(i, (uint8_t)slot, 1), ERR_OK);
    }
    group_wait(2);

    /* The first group's slot only moves; the second group has lost its holder. */
    moved[0] = group.slots[0] =
        (struct wire_group_slot){.node = GROUP_SPARE, .disk = {{GROUP_SPARE}}, .since = 2};
    moved[0].outgoing = moved[0].outgoing_disk.bytes[0] = 1;
    moved[0].is_outgoing_complete = true;
    both[0].epoch = both[1].epoch = 2;
    both[0].is_whole = both[1].is_whole = false;
    group_push();
    group_wait(2);
    ck_assert_uint_eq(group_intact(GROUP_SPARE, 0), STRIPES);
    ck_assert_uint_lt(group_counts(GROUP_SPARE).stored, STRIPES + 5);
    group_wait(2);
    ck_assert_uint_eq(group_counts(GROUP_SPARE).stored, STRIPES + STRIPES);
    group_end();
}
END_TEST

START_TEST(a_full_holder_waits_for_space)
{
    group_begin(5);
    struct cn_event space = {.kind = CN_EVENT_SPACE, .is_full = true};
    world_event(group.world, GROUP_SPARE, &space);
    replace_first_holder();
    group_wait(2);
    ck_assert_uint_eq(group_counts(GROUP_SPARE).stored, 0);
    ck_assert(!group.reports[GROUP_SPARE].is_complete && !group.reports[GROUP_SPARE].is_waiting);
    space.is_full = false;
    world_event(group.world, GROUP_SPARE, &space);
    group_wait(1);
    expect_complete(5);
    group_end();
}
END_TEST

START_TEST(a_holder_that_misses_a_called_off_move_rebuilds_again)
{
    group_begin(5);
    const struct wire_group_slot before = group.slots[0];
    group_assign(0, GROUP_SPARE);
    group_wait(1);
    group.world->nodes[GROUP_SPARE].is_deaf = true;
    group.slots[0] = before;
    group.info.epoch++;
    group_push();
    for (unsigned slot = 0; slot < GROUP_WIDTH; slot++)
        ck_assert_uint_eq(group_put(5, (uint8_t)slot, group.info.epoch), ERR_OK);
    group.world->nodes[GROUP_SPARE].is_deaf = false;
    group_assign(0, GROUP_SPARE);
    group_wait(1);
    expect_complete(6);
    group_end();
}
END_TEST

START_TEST(two_slots_are_rebuilt_together_over_a_bad_network)
{
    group_begin(GROUP_STRIPES);
    group.world->is_shuffled = true;
    group.world->loss_in = 5;
    group_stop(2);
    kv_memory_wipe(group.world->nodes[2].store);
    group_assign(1, 2);
    replace_first_holder();
    group_start(2);
    group_wait(30);
    ck_assert(group.reports[2].is_complete);
    ck_assert_uint_eq(group_intact(2, 1), GROUP_STRIPES);
    expect_complete(GROUP_STRIPES);
    group_end();
}
END_TEST

START_TEST(a_stripe_that_a_set_aside_copy_may_need_waits_for_the_former_holder)
{
    group_begin(GROUP_RUN);
    group.fates[0] = WIRE_FATE_UNKNOWN;
    group_lose(1, 1);
    group_lose(1, 2);
    replace_first_holder();
    group_wait(3);
    ck_assert(!group.reports[GROUP_SPARE].is_complete);
    group_start(1);
    group_wait(1);
    expect_complete(GROUP_RUN);
    group_end();
}
END_TEST

START_TEST(a_removed_holder_hands_back_a_stripe_that_the_rebuild_skipped)
{
    group_begin(2 * GROUP_RUN);
    group_lose(1, 1);
    group_lose(1, 2);
    group.fates[0] = WIRE_FATE_UNKNOWN;
    replace_first_holder();
    group.world->rescued_version = UINT64_MAX; /* node 1 is removed */
    group_wait(3);
    expect_complete((2 * GROUP_RUN) - 1);
    group_complete(0);
    for (unsigned slot = 0; slot < GROUP_WIDTH; slot++)
        ck_assert_uint_eq(group_delete(GROUP_RUN, (uint8_t)slot, 2), ERR_OK);
    group.fates[1] = WIRE_FATE_UNKNOWN; /* its DEAD record is gone */
    group_start(1);
    group_wait(2);
    ck_assert_uint_eq(group_intact(1, 0), 0);
    expect_complete(2 * GROUP_RUN); /* that no holder has a stripe does not prove it dead */
    group_end();
}
END_TEST

START_TEST(a_former_holder_keeps_a_live_stripe_until_its_successor_has_it)
{
    group_begin(GROUP_STRIPES);
    for (unsigned slot = 1; slot < GROUP_WIDTH; slot++) { /* as if all were outdated copies */
        group_lose(WORLD_STRIPES_LISTED, (uint8_t)slot);
        group_lose(GROUP_STRIPES - 1, (uint8_t)slot);
    }
    replace_first_holder();
    group_wait(1);
    group_complete(0);
    for (unsigned slot = 0; slot < GROUP_WIDTH; slot++)
        ck_assert_uint_eq(group_delete(GROUP_STRIPES / 2, (uint8_t)slot, 2), ERR_OK);
    group.is_lost[WIRE_FRAGMENT_PUT][GROUP_SPARE] = true;
    group_start(1);
    group_wait(3);
    ck_assert_uint_eq(group_intact(1, 0), GROUP_STRIPES);
    ck_assert_uint_lt(group.sent[WIRE_FRAGMENT_PUT], 10);
    group.sent[WIRE_FRAGMENT_PUT] = 0;
    group.is_lost[WIRE_FRAGMENT_PUT][GROUP_SPARE] = false;
    group_wait(2);
    ck_assert_uint_eq(group.sent[WIRE_FRAGMENT_PUT], 2);
    ck_assert_uint_eq(group_intact(1, 0), 0);
    expect_complete(GROUP_STRIPES - GROUP_RUN);
    group_end();
}
END_TEST

START_TEST(a_former_holder_hands_back_without_an_order_and_then_says_so)
{
    group_begin(10);
    group.world->are_orders_off = true;
    for (unsigned slot = 1; slot < GROUP_WIDTH; slot++)
        group_lose(9, (uint8_t)slot);
    replace_first_holder();
    group_wait(1);
    group_complete(0);
    group.is_lost[WIRE_FRAGMENT_PUT][GROUP_SPARE] = true;
    group_start(1);
    group_wait(3);
    ck_assert(!group.reports[1].is_complete);
    group.is_lost[WIRE_FRAGMENT_PUT][GROUP_SPARE] = false;
    group_wait(2);
    ck_assert(group.reports[1].is_complete);
    ck_assert(group_intact(GROUP_SPARE, 0) == 10 && group_intact(1, 0) == 10);
    group_end();
}
END_TEST

START_TEST(a_former_holder_hands_back_what_lies_behind_a_corrupt_block)
{
    group_begin(GROUP_STRIPES);
    for (unsigned slot = 1; slot < GROUP_WIDTH; slot++)
        group_lose(GROUP_STRIPES - 1, (uint8_t)slot);
    replace_first_holder();
    group_wait(1);
    group_complete(0);
    struct kv_memory *store = group.world->nodes[1].store;
    const struct kv kv = kv_memory_interface(store);
    struct kv_scan first =
        kv_scan_begin(&kv, CN_FAMILY_CHUNKS, slice_of(NULL, 0), slice_of(NULL, 0));
    ck_assert(kv_scan_next(&first) && kv_scan_next(&first));
    kv_memory_cut(store, CN_FAMILY_CHUNKS, first.key, ERR_CORRUPT);
    kv_scan_abandon(&first);
    group_start(1);
    group_wait(3);
    ck_assert_uint_eq(group_intact(GROUP_SPARE, 0), GROUP_STRIPES);
    kv_memory_mend(store);
    group_end();
}
END_TEST

START_TEST(a_stripe_of_a_lost_history_is_handed_back_even_if_no_holder_has_it)
{
    group_begin(GROUP_RUN + 1);
    for (unsigned slot = 1; slot < GROUP_WIDTH; slot++)
        group_lose(GROUP_RUN, (uint8_t)slot);
    group.fates[1] = WIRE_FATE_UNKNOWN;
    world_row(group.world, 0, &(uint32_t){GROUP_HEAD}, 1, 0);
    struct world_row *row = &group.world->rows[0];
    row->restarts[row->restarts_count++] =
        (struct wire_restart){.epoch = row->epoch, .position = {1, 0}};
    replace_first_holder();
    group_wait(1);
    group_complete(0);
    group_start(1);
    group_wait(2);
    expect_complete(GROUP_RUN + 1);
    group_end();
}
END_TEST

/* The masters cannot move the slot back to a node that holds another one. */
START_TEST(a_lost_fragment_is_found_on_a_former_holder_that_has_another_slot)
{
    group_begin(GROUP_RUN);
    group_lose(1, 1);
    group_lose(1, 2);
    replace_first_holder();
    group_wait(3);
    group_complete(0);
    group_assign(3, 1);
    ck_assert_uint_eq(group.reports[GROUP_SPARE].lost, 1);
    group_start(1);
    group_wait(15);
    expect_complete(GROUP_RUN);
    group_end();
}
END_TEST

/* Its hand-back is refused while another slot is incomplete, so only the search can help. */
START_TEST(a_former_holder_that_was_silent_is_asked_in_the_next_round)
{
    group_begin(GROUP_RUN);
    group_lose(1, 1);
    group_lose(1, 2);
    group.is_lost[WIRE_FRAGMENT_GET][1] = true;
    group_assign(0, GROUP_SPARE);
    group_wait(1);
    group_assign(3, 1);
    group_complete(0);
    group_wait(4);
    group.is_lost[WIRE_FRAGMENT_GET][1] = false;
    ck_assert_uint_eq(group_intact(GROUP_SPARE, 0), GROUP_RUN - 1);
    group_wait(4);
    ck_assert_uint_eq(group_intact(GROUP_SPARE, 0), GROUP_RUN);
    group_end();
}
END_TEST

START_TEST(a_stripe_is_lost_only_when_every_node_has_answered)
{
    const struct wire_fate_ask *ask = &group.last[WIRE_FATE_ASK].u.fate_ask;
    for (uint32_t count = 0; count <= WORLD_SILENT_NODES_MAX; count += WORLD_SILENT_NODES_MAX) {
        const uint32_t silent = ((1U << count) - 1) << (WORLD_NODES + 1);
        group_begin(1);
        group.world->silent_nodes = count;
        group_push();
        group_lose(0, 1);
        group_lose(0, 2);
        group_corrupt(0, 0);
        for (unsigned second = 0; second < 30 && group.losses_reported == 0; second++)
            group_wait(1);
        ck_assert_uint_eq(group.asked_nodes & silent, silent);
        ck_assert(ask->is_lost && (count == 0 ? ask->awaited == 0 : ask->awaited > WORLD_NODES));
        group_end();
    }
}
END_TEST

START_TEST(fetches_on_a_full_link_are_not_repeated)
{
    group_begin(1);
    hold_siblings(true);
    replace_first_holder();
    world_advance_backlogged(group.world, GROUP_SPARE, 20000000);
    ck_assert_uint_eq(group.sent[WIRE_FRAGMENT_GET], 2);
    hold_siblings(false);
    group_wait(1);
    expect_complete(1);
    group_end();
}
END_TEST

START_TEST(a_holder_reads_a_fragment_once_for_all_copies_of_a_request)
{
    group_begin(1);
    hold_siblings(true);
    replace_first_holder();
    group_wait(2);
    ck_assert_uint_gt(group.sent[WIRE_FRAGMENT_GET], GROUP_WIDTH - 1);
    hold_siblings(false);
    group_wait(1);
    expect_complete(1);
    ck_assert_uint_eq(group.sent[WIRE_FRAGMENT], GROUP_WIDTH - 1);
    group_end();
}
END_TEST

SUITE_MAIN("chain_fragment_rebuild",
           a_lost_fragment_is_found_on_a_former_holder_that_has_another_slot,
           a_stripe_is_lost_only_when_every_node_has_answered,
           a_former_holder_hands_back_what_lies_behind_a_corrupt_block,
           a_stripe_of_a_lost_history_is_handed_back_even_if_no_holder_has_it,
           a_removed_holder_hands_back_a_stripe_that_the_rebuild_skipped,
           a_former_holder_keeps_a_live_stripe_until_its_successor_has_it,
           a_rebuild_reads_k_fragments_of_each_stripe,
           a_move_copies_and_the_former_holder_waits_for_the_masters,
           a_former_holder_hands_back_without_an_order_and_then_says_so,
           a_former_holder_deletes_its_slot_only_on_an_order,
           a_move_decodes_what_the_former_holder_has_lost, one_list_is_not_enough,
           a_stripe_that_the_old_epoch_still_stores_is_not_missed,
           a_rebuild_begins_with_few_stripes, a_silent_sibling_delays_only_the_first_fetches,
           a_slow_rebuild_yields_to_clients_and_speeds_up_with_its_links,
           siblings_that_are_all_slow_are_not_asked_twice_for_long,
           a_half_sent_stripe_holds_up_the_slot_only_while_it_may_be_needed,
           a_lost_stripe_stops_no_other_and_returns_with_the_former_holder,
           a_fragment_that_is_rebuilt_after_its_deletion_goes_again,
           a_rebuild_obeys_the_repair_rate_and_resumes_after_a_power_loss,
           the_group_with_the_least_margin_is_rebuilt_first, a_full_holder_waits_for_space,
           a_holder_that_misses_a_called_off_move_rebuilds_again,
           two_slots_are_rebuilt_together_over_a_bad_network,
           a_stripe_that_a_set_aside_copy_may_need_waits_for_the_former_holder,
           a_former_holder_that_was_silent_is_asked_in_the_next_round,
           a_scrub_during_a_rebuild_costs_no_fragment_twice,
           fetches_on_a_full_link_are_not_repeated,
           a_holder_reads_a_fragment_once_for_all_copies_of_a_request)
