/* What a holder stores, refuses, repairs and deletes (R104, R107-R109). */
#include "base/features.h"
#include "tests/scenario/holder/group_world.h"
#include "tests/unit/base/suite.h"
#include "wire/generation.h"

static void tell(uint32_t node, struct cn_event event)
{
    world_event(group.world, node, &event);
}

START_TEST(an_acknowledged_fragment_survives_a_power_loss)
{
    group_begin(0);
    group.world->nodes[1].are_stores_held = true;
    ck_assert_uint_eq(group_put(0, 0, 1), GROUP_NO_ANSWER);
    group.world->nodes[1].are_stores_held = false;
    world_run(group.world);
    ck_assert_uint_eq(group.done, ERR_OK);
    group_stop(1);
    ck_assert_uint_eq(group_intact(1, 0), 1);
    group_end();
}
END_TEST

START_TEST(puts_need_the_current_epoch_of_a_complete_group)
{
    group_begin(0);
    ck_assert_uint_eq(group_put(0, 1, 2), ERR_NOT_READY);
    group_assign(0, GROUP_SPARE);
    ck_assert_uint_eq(group_put(0, 1, 1), ERR_WRONG_EPOCH);
    ck_assert_uint_eq(group_put(0, 1, 2), ERR_NOT_READY);
    ck_assert_uint_eq(group_delete(0, 1, 1), ERR_WRONG_EPOCH);
    ck_assert_uint_eq(group_intact(2, 1), 0);
    group_complete(0);
    ck_assert_uint_eq(group_put(0, 1, 2), ERR_OK);
    group_end();
}
END_TEST

START_TEST(an_old_map_does_not_reopen_its_epoch_after_a_restart)
{
    group_begin(0);
    group.info.epoch++;
    group_push();
    world_crash(group.world, 1, 0);
    group.info.epoch--;
    group.world->version--;
    world_restart(group.world, 1);
    ck_assert_uint_eq(group_put(0, 0, 1), ERR_NOT_READY);
    group_end();
}
END_TEST

START_TEST(the_fragment_of_another_slot_is_refused)
{
    group_begin(0);
    ck_assert_uint_eq(group_put(0, 0, 1), ERR_OK);
    struct wire_message put = group.last[WIRE_FRAGMENT_PUT];
    group_send(2, &put);
    world_run(group.world);
    ck_assert_uint_eq(group.done, ERR_WRONG_ROLE);
    put.u.fragment_put.slot = 1;
    group_send(2, &put);
    world_run(group.world);
    ck_assert_uint_eq(group.done, ERR_CORRUPT);
    ck_assert_uint_eq(group_counts(2).stored, 0);
    group_end();
}
END_TEST

START_TEST(a_full_holder_refuses_puts_and_takes_deletions)
{
    group_begin(GROUP_RUN);
    tell(1, (struct cn_event){.kind = CN_EVENT_SPACE, .is_full = true});
    ck_assert_uint_eq(group_put(GROUP_RUN, 0, 1), ERR_NO_SPACE);
    ck_assert_uint_eq(group_delete(0, 0, 1), ERR_OK);
    group_wait(2);
    ck_assert_uint_eq(group_intact(1, 0), 0);
    ck_assert_uint_eq(group.reports[1].bytes, 0);
    group_end();
}
END_TEST

START_TEST(duplicates_and_deletions_that_wait_together_are_counted_once)
{
    group_begin(0);
    group.world->nodes[1].are_stores_held = true;
    for (unsigned i = 0; i < 4 * GROUP_RUN; i++)
        (void)group_put(i / 2, 0, 1);
    (void)group_delete(0, 0, 1);
    (void)group_delete(0, 0, 1);
    group.world->nodes[1].are_stores_held = false;
    world_run(group.world);
    ck_assert_uint_eq(group_intact(1, 0), GROUP_RUN);
    ck_assert_uint_eq(group_counts(1).stored, GROUP_RUN);
    ck_assert_uint_eq(group_counts(1).unconfirmed, 1);
    group_end();
}
END_TEST

START_TEST(only_the_word_dead_deletes_a_lone_fragment)
{
    static const uint8_t others[] = {WIRE_FATE_PENDING, WIRE_FATE_UNKNOWN, GROUP_NO_ANSWER};
    group_begin(0);
    ck_assert_uint_eq(group_put(GROUP_RUN, 0, 1), ERR_OK);
    for (size_t i = 0; i < sizeof others; i++) {
        group.fates[1] = others[i];
        group_wait(6);
        ck_assert_uint_eq(group_intact(1, 0), 1);
    }
    group.fates[1] = WIRE_FATE_DEAD;
    group_wait(6);
    ck_assert_uint_eq(group_intact(1, 0), 0);
    ck_assert_uint_eq(group_counts(1).unconfirmed, 0);
    group_end();
}
END_TEST

START_TEST(a_stripe_that_arrives_after_its_deletion_goes_even_after_restarts)
{
    group_begin(1);
    for (unsigned slot = 0; slot < GROUP_WIDTH; slot++) {
        ck_assert_uint_eq(group_delete(0, (uint8_t)slot, 1), ERR_OK);
        ck_assert_uint_eq(group_put(0, (uint8_t)slot, 1), ERR_OK);
    }
    for (uint32_t node = 1; node <= GROUP_WIDTH; node++)
        group_stop(node);
    group_start(1);
    group_wait(2);
    ck_assert_uint_eq(group_intact(1, 0), 0);
    group_end();
}
END_TEST

START_TEST(a_late_answer_does_not_confirm_a_later_put)
{
    group_begin(0);
    group.fates[0] = GROUP_NO_ANSWER;
    ck_assert_uint_eq(group_put(0, 0, 1), ERR_OK);
    group_wait(1);
    ck_assert_uint_eq(group.sent[WIRE_FATE_ASK], 1);
    const struct wire_fate_ask ask = group.last[WIRE_FATE_ASK].u.fate_ask;
    ck_assert_uint_eq(group_delete(0, 0, 1), ERR_OK);
    ck_assert_uint_eq(group_put(0, 0, 1), ERR_OK);
    group_send(1, &(struct wire_message){.type = WIRE_FATE,
                                         .u.fate = {ask.request, ask.stripe, WIRE_FATE_LIVE}});
    group_wait(3);
    ck_assert_uint_eq(group_intact(1, 0), 0);
    group_end();
}
END_TEST

START_TEST(a_group_at_rest_is_silent_and_a_restart_lists_no_names)
{
    group_begin(GROUP_STRIPES);
    group_wait(10);
    ck_assert_uint_eq(group.sent[WIRE_FATE_ASK] + group.sent[WIRE_FRAGMENT_LIST], 0);
    uint64_t scans = kv_memory_scans(group.world->nodes[2].store);
    group_stop(1);
    group_start(1);
    group_wait(3);
    ck_assert_uint_eq(kv_memory_scans(group.world->nodes[2].store), scans);
    ck_assert_uint_eq(group.names_listed, 0);
    ck_assert_uint_eq(group_counts(1).audits, 0);
    ck_assert_uint_eq(group_counts(1).stored, GROUP_STRIPES);
    group_end();
}
END_TEST

START_TEST(a_rolled_back_disk_gets_what_it_missed)
{
    group_begin(20);
    struct kv_memory *older = kv_memory_clone(group.world->nodes[1].store);
    for (unsigned slot = 0; slot < GROUP_WIDTH; slot++) {
        ck_assert_uint_eq(group_delete(0, (uint8_t)slot, 1), ERR_OK);
        ck_assert_uint_eq(group_put(30, (uint8_t)slot, 1), ERR_OK);
    }
    group_stop(1);
    kv_memory_free(group.world->nodes[1].store);
    group.world->nodes[1].store = older;
    group_start(1);
    world_advance(group.world, 200000);
    ck_assert(!group.reports[1].is_complete);
    group_wait(5);
    for (uint32_t node = 1; node <= GROUP_WIDTH; node++) {
        ck_assert_uint_eq(group_intact(node, (uint8_t)(node - 1)), 20 - GROUP_RUN + 1);
        ck_assert_uint_eq(group.reports[node].lacking, 0);
        ck_assert_uint_eq(group.reports[node].bytes, group.reports[1].bytes);
    }
    group_end();
}
END_TEST

START_TEST(a_dead_stripe_that_one_holder_rebuilds_leaves_all_that_missed_its_deletion)
{
    group_begin(GROUP_RUN + GROUP_RUN);
    group.fates[0] = WIRE_FATE_DEAD;
    ck_assert_uint_eq(group_delete(0, 0, 1), ERR_OK);
    tell(1, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
    group_wait(5);
    for (uint32_t node = 1; node <= GROUP_WIDTH; node++)
        ck_assert_uint_eq(group_counts(node).stored, GROUP_RUN);
    unsigned sent = group.sent[WIRE_FATE];
    group_wait(5);
    ck_assert_uint_eq(group.sent[WIRE_FATE], sent);
    group_end();
}
END_TEST

START_TEST(a_hint_is_repeated_until_every_sibling_has_confirmed_it)
{
    group_begin(GROUP_RUN + GROUP_RUN);
    ck_assert_uint_eq(group_delete(0, 0, 1), ERR_OK);
    group.is_lost[WIRE_FATE][2] = true;
    tell(1, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
    group_wait(10);
    ck_assert_uint_eq(group_counts(2).stored, GROUP_RUN + GROUP_RUN);
    group.is_lost[WIRE_FATE][2] = false;
    group_wait(10);
    for (uint32_t node = 1; node <= GROUP_WIDTH; node++)
        ck_assert(group_counts(node).stored == GROUP_RUN && group_counts(node).unconfirmed == 0);
    unsigned sent = group.sent[WIRE_FATE];
    group_wait(5);
    ck_assert_uint_eq(group.sent[WIRE_FATE], sent);
    group_end();
}
END_TEST

START_TEST(a_sibling_alone_cannot_have_a_stripe_deleted)
{
    group_begin(GROUP_RUN);
    const struct wire_message hint = {
        .type = WIRE_FATE,
        .u.fate = {.stripe = group.stripes[0]->stub.stripe, .fate = WIRE_FATE_DEAD}};
    unsigned asked = group.sent[WIRE_FATE_ASK];
    group_send(1, &hint);
    group_wait(5);
    ck_assert_uint_gt(group.sent[WIRE_FATE_ASK], asked);
    ck_assert(group_counts(1).stored == GROUP_RUN && group_counts(1).unconfirmed == 0);
    group_end();
}
END_TEST

START_TEST(a_scrub_finds_records_that_vanished)
{
    group_begin(GROUP_STRIPES);
    for (unsigned stripe = 0; stripe < GROUP_STRIPES; stripe += WORLD_STRIPES_LISTED - 1)
        group_lose(stripe, 0);
    group_lose(GROUP_STRIPES - 1, 0);
    tell(1, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
    group_wait(1);
    ck_assert_uint_eq(group_intact(1, 0), GROUP_STRIPES);
    ck_assert_uint_eq(group_counts(1).stored, GROUP_STRIPES);
    ck_assert_uint_eq(group_counts(1).stored_bytes, group_counts(2).stored_bytes);
    group_end();
}
END_TEST

/* The full disk keeps the first audit from going on. */
START_TEST(a_scrub_finds_a_record_that_vanished_behind_a_running_audit)
{
    group_begin(GROUP_STRIPES);
    group_lose(1, 0);
    tell(1, (struct cn_event){.kind = CN_EVENT_SPACE, .is_full = true});
    tell(1, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
    group_wait(1);
    group_lose(0, 0);
    tell(1, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
    tell(1, (struct cn_event){.kind = CN_EVENT_SPACE});
    group_wait(2);
    ck_assert_uint_eq(group_intact(1, 0), GROUP_STRIPES);
    ck_assert_uint_eq(group_counts(1).stored, GROUP_STRIPES);
    ck_assert_uint_eq(group_counts(1).audits, 0);
    group_end();
}
END_TEST

/* The holder's sum still counts the record, and no comparison can begin. */
static void lose_a_record_and_cut_off(uint32_t node)
{
    group_begin(6);
    group_lose(4, (uint8_t)(node - 1));
    group.is_lost[WIRE_FRAGMENT_LISTED][node] = true;
}

static void reconnect_and_expect_repair(uint32_t node)
{
    group.is_lost[WIRE_FRAGMENT_LISTED][node] = false;
    group_wait(3);
    ck_assert_uint_eq(group_intact(node, (uint8_t)(node - 1)), 6);
    ck_assert_uint_eq(group_counts(node).stored, 6);
}

START_TEST(the_comparison_after_a_scrub_survives_restarts)
{
    lose_a_record_and_cut_off(1);
    tell(1, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
    ck_assert_uint_gt(group_counts(1).unsaved, 0);
    world_run(group.world);
    for (unsigned restarts = 0; restarts < 2; restarts++) {
        ck_assert_uint_eq(group_counts(1).unsaved, 0);
        group_stop(1);
        group_start(1);
        group_wait(1);
    }
    reconnect_and_expect_repair(1);

    group.names_listed = 0;
    group_stop(1);
    group_start(1);
    group_wait(3);
    ck_assert_uint_eq(group.names_listed, 0);
    group_end();
}
END_TEST

static bool ignore_beat(struct world *world, uint32_t node, const struct wire_heartbeat *beat,
                        void *context)
{
    (void)world;
    (void)node;
    (void)beat;
    (void)context;
    return true;
}

/* Scrubs in a new process that has no answer to a heartbeat yet. Returns the stored format. */
static unsigned format_of_sum_after_early_scrub(uint32_t level)
{
    group_begin_at_level(6, level);
    group_stop(1);
    group.world->on_beat = ignore_beat;
    world_start(group.world, 1);
    tell(1, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
    group_wait(1);
    const struct cn_fragment_name name = {group.stripes[0]->stub.stripe, 0};
    const struct cn_fragment_key key = cn_fragment_key(CN_SLOT_SUMS, &name, CN_SCOPE_SLOT);
    struct buf *sum = NULL;
    ck_assert_int_eq(
        kv_get(&group.world->nodes[1].kv, CN_FAMILY_META, cn_fragment_key_slice(&key), &sum),
        ERR_OK);
    ck_assert_ptr_nonnull(sum);
    unsigned format = sum->data[0];
    buf_unref(sum);
    group_end();
    return format;
}

START_TEST(a_new_process_flags_sums_only_if_the_level_that_it_has_stored_allows_it)
{
    ck_assert_uint_eq(format_of_sum_after_early_scrub(FEATURES_RETIRED - 1), 1);
    ck_assert_uint_eq(format_of_sum_after_early_scrub(FEATURES_RETIRED), 2);
}
END_TEST

START_TEST(a_scrub_covers_a_slot_whose_move_is_called_off)
{
    for (unsigned is_scrubbed_first = 0; is_scrubbed_first <= 1; is_scrubbed_first++) {
        lose_a_record_and_cut_off(1);
        group.is_lost[WIRE_FRAGMENT_LISTED][GROUP_SPARE] = true; /* so it hands nothing back */
        const struct wire_group_slot before = group.slots[0];
        if (is_scrubbed_first)
            tell(1, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
        group_assign(0, GROUP_SPARE);
        if (!is_scrubbed_first)
            tell(1, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
        group.slots[0] = before;
        group.info.epoch++;
        group_push();
        reconnect_and_expect_repair(1);
        group_end();
    }
}
END_TEST

START_TEST(a_scrub_corrects_the_count_of_a_former_holder)
{
    for (unsigned is_scrubbed_first = 0; is_scrubbed_first <= 1; is_scrubbed_first++) {
        group_begin(GROUP_STRIPES);
        uint64_t bytes = group_counts(1).stored_bytes;
        group_lose(GROUP_STRIPES - 2, 0);
        group.is_lost[WIRE_FRAGMENT_LISTED][1] = true;
        group.is_lost[WIRE_FRAGMENT_LISTED][GROUP_SPARE] = true; /* so the slot is not released */
        if (is_scrubbed_first)
            tell(1, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
        group_assign(0, GROUP_SPARE);
        if (!is_scrubbed_first)
            tell(1, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
        group_wait(2);
        ck_assert_uint_eq(group_counts(1).stored, GROUP_STRIPES - 1);
        ck_assert_uint_lt(group_counts(1).stored_bytes, bytes);

        /* The result is durable, and a restart does not count again. */
        group_lose(0, 0);
        group_stop(1);
        group_start(1);
        group_wait(2);
        ck_assert_uint_eq(group_counts(1).stored, GROUP_STRIPES - 1);
        group_end();
    }
}
END_TEST

START_TEST(a_slot_is_deleted_whole_although_its_scans_end_early)
{
    group_begin(GROUP_STRIPES);
    struct kv_memory *store = group.world->nodes[1].store;
    const struct cn_fragment_name name = {group.stripes[GROUP_STRIPES / 2]->stub.stripe, 0};
    struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
    group.world->are_orders_off = true;
    group_assign(0, GROUP_SPARE);
    group_wait(3);
    group_complete(0);
    kv_memory_cut(store, CN_FAMILY_CHUNKS, cn_fragment_key_slice(&key), ERR_OK);
    tell(1, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
    group_wait(2);
    ck_assert_uint_lt(group_counts(1).stored, GROUP_STRIPES);
    group.world->are_orders_off = false;
    group_wait(2);
    ck_assert_uint_eq(kv_memory_count(store, CN_FAMILY_CHUNKS), 0);
    group_end();
}
END_TEST

START_TEST(a_former_holder_whose_keys_cannot_be_read_keeps_its_count)
{
    group_begin(GROUP_STRIPES);
    struct kv_memory *store = group.world->nodes[1].store;
    uint64_t bytes = group_counts(1).stored_bytes;
    const struct cn_fragment_name name = {group.stripes[GROUP_STRIPES / 2]->stub.stripe, 0};
    struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
    group_lose(GROUP_STRIPES - 2, 0);
    group.is_lost[WIRE_FRAGMENT_LISTED][1] = true;
    group.is_lost[WIRE_FRAGMENT_LISTED][GROUP_SPARE] = true; /* so the slot is not released */
    group_assign(0, GROUP_SPARE);
    kv_memory_cut(store, CN_FAMILY_CHUNKS, cn_fragment_key_slice(&key), ERR_CORRUPT);
    tell(1, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
    group_wait(2);
    ck_assert_uint_eq(group_counts(1).stored, GROUP_STRIPES);
    ck_assert_uint_eq(group_counts(1).stored_bytes, bytes);
    ck_assert_uint_eq(kv_memory_cuts_met(store), 1); /* it does not keep trying */

    kv_memory_mend(store);
    tell(1, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
    group_wait(2);
    ck_assert_uint_eq(group_counts(1).stored, GROUP_STRIPES - 1);
    group_end();
}
END_TEST

START_TEST(a_comparison_is_repeated_until_every_running_sibling_has_answered)
{
    group_begin(6);
    group_lose(4, 0);
    group_lose(4, 1);
    group.is_lost[WIRE_FRAGMENT_LIST][3] = group.is_lost[WIRE_FRAGMENT_LIST][4] = true;
    tell(1, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
    tell(2, (struct cn_event){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
    group_wait(5);
    ck_assert(group_intact(1, 0) == 5 && group_counts(1).audits == 0);
    group.is_lost[WIRE_FRAGMENT_LIST][3] = group.is_lost[WIRE_FRAGMENT_LIST][4] = false;
    group_wait(12);
    ck_assert(group_intact(1, 0) == 6 && group_intact(2, 1) == 6);
    unsigned sent = group.sent[WIRE_FRAGMENT_LIST];
    group_wait(12);
    ck_assert_uint_eq(group.sent[WIRE_FRAGMENT_LIST], sent);
    group_end();
}
END_TEST

START_TEST(corruption_on_every_holder_is_repaired)
{
    group_begin(GROUP_STRIPES);
    for (unsigned stripe = 0; stripe < GROUP_STRIPES; stripe++) {
        group_corrupt(stripe, (uint8_t)(stripe / 5 % GROUP_WIDTH));
        group_corrupt(stripe, (uint8_t)((stripe / 5 + 1) % GROUP_WIDTH));
    }
    ck_assert_uint_lt(group_intact(1, 0), GROUP_STRIPES);
    group_wait(3);
    for (uint32_t node = 1; node <= GROUP_WIDTH; node++) {
        ck_assert_uint_eq(group_intact(node, (uint8_t)(node - 1)), GROUP_STRIPES);
        ck_assert_uint_eq(group.reports[node].lacking, 0);
    }
    group_end();
}
END_TEST

START_TEST(a_lost_stripe_is_reported_across_restarts_and_heals_if_a_fault_passes)
{
    group_begin(6);
    for (uint8_t slot = 0; slot < 3; slot++)
        group_corrupt(4, slot);
    group_wait(1);
    group_stop(1);
    group_start(1);
    group_wait(3);
    ck_assert_uint_eq(group.reports[1].lacking, 1);
    ck_assert_uint_eq(group.reports[1].lost, 1);
    ck_assert_uint_gt(group.losses_reported, 0);
    group_corrupt(4, 1); /* flips the bit back */
    group_wait(7);
    ck_assert_uint_eq(group_intact(1, 0), 6);
    ck_assert_uint_eq(group.reports[1].lacking + group.reports[1].lost + group.reports[2].lacking,
                      0);
    group_end();
}
END_TEST

START_TEST(a_stripe_that_lacks_a_holder_is_reported_as_waiting_until_it_is_rebuilt)
{
    const struct wire_fate_ask *ask = &group.last[WIRE_FATE_ASK].u.fate_ask;
    group_begin(6);
    group_stop(3);
    group_stop(4);
    group_push();
    group_corrupt(4, 0);
    group_wait(3);
    ck_assert(ask->is_lost && (ask->awaited == 3 || ask->awaited == 4));
    ck_assert_uint_eq(group.reports[1].lost, 0);
    group_start(3);
    group_push();
    group_wait(3);
    ck_assert_uint_eq(group_intact(1, 0), 6);
    ck_assert_uint_eq(group.listed_stripes, 0);
    group_end();
}
END_TEST

/* As in a corrupt block of an SST file. */
static void hide_key(unsigned stripe, uint8_t slot)
{
    const struct cn_fragment_name name = {group.stripes[stripe]->stub.stripe, slot};
    const struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
    struct kv_memory *store = group.world->nodes[group.slots[slot].node].store;
    ck_assert(kv_memory_damage(store, CN_FAMILY_CHUNKS, cn_fragment_key_slice(&key)));
    kv_memory_cut(store, CN_FAMILY_CHUNKS, cn_fragment_key_slice(&key), ERR_CORRUPT);
}

static uint64_t index_failures(uint32_t node)
{
    return cn_core_fragment_index_failures(group.world->nodes[node].core);
}

START_TEST(a_fragment_whose_key_cannot_be_read_is_not_lost)
{
    group_begin(6);
    hide_key(4, 2);
    group_corrupt(4, 0);
    group_corrupt(4, 1);
    group_wait(5);
    ck_assert_uint_gt(index_failures(3), 0);
    ck_assert_uint_eq(index_failures(1) + index_failures(2) + index_failures(4), 0);
    ck_assert_uint_eq(group.last[WIRE_FATE_ASK].u.fate_ask.awaited, 3);
    for (uint32_t node = 1; node <= GROUP_WIDTH; node++)
        ck_assert_uint_eq(group.reports[node].lost, 0);
    group_end();
}
END_TEST

START_TEST(a_remembered_failure_does_not_make_a_stripe_lost)
{
    group_begin(6);
    world_has_unconfirmed_failures = true;
    for (uint8_t slot = 0; slot < 3; slot++)
        group_corrupt(4, slot);
    group_wait(5);
    ck_assert(group.listed_stripes != 0 && group.reports[1].lost == 0);
    world_has_unconfirmed_failures = false;
    group_wait(10);
    ck_assert_uint_eq(group.reports[1].lost, 1);
    group_end();
}
END_TEST

START_TEST(a_holder_that_cannot_list_its_slot_for_a_rebuild_asks_for_its_repair)
{
    group_begin(6);
    hide_key(4, 2);
    group_assign(0, GROUP_SPARE);
    group_wait(1);
    ck_assert_uint_gt(index_failures(3), 0);
    group_end();
}
END_TEST

START_TEST(a_slot_of_a_group_that_the_map_lacks_is_kept_and_reported)
{
    group_begin(6);
    group.world->groups_count = 0;
    group.world->snapshot_gap = (struct wire_snapshot_gap){.before = group.info.id + 1};
    group_stop(1);
    group_start(1);
    group_wait(3);
    ck_assert_uint_eq(group_intact(1, 0), 6);
    ck_assert_uint_eq(group.reports[1].k, 2);
    ck_assert_uint_gt(group.reports[1].bytes, 0);
    group_end();
}
END_TEST

START_TEST(an_adopted_group_is_retired_unless_k_holders_were_never_found)
{
    for (unsigned vacant = 1; vacant <= 2; vacant++) {
        group_begin(1);
        group.world->snapshot_gap = (struct wire_snapshot_gap){.before = group.info.id + 1};
        group.info.state = WIRE_GROUP_RETIRED;
        memset(group.slots, 0, vacant * sizeof *group.slots);
        group_push();
        group_wait(2);
        ck_assert_uint_eq(group_intact(1, 0), vacant == group.info.k);
        group_end();
    }
}
END_TEST

START_TEST(a_restore_that_recorded_no_gap_retires_no_group)
{
    group_begin(6);
    group.world->groups_count = 0;
    group.world->version += WIRE_GENERATION_STEP;
    group_push();
    group_wait(3);
    ck_assert_uint_eq(group_intact(1, 0), 6);
    ck_assert_uint_gt(group.reports[1].bytes, 0);
    group_end();
}
END_TEST

START_TEST(an_old_map_releases_no_slot_after_a_restart)
{
    group_begin(6);
    const struct wire_group info = group.info;
    const struct wire_group_slot slot = group.slots[0];
    uint64_t version = group.world->version;
    group_assign(0, GROUP_SPARE);
    group_wait(1);
    group_complete(0);
    world_crash(group.world, GROUP_SPARE, 0);
    group.info = info;
    group.slots[0] = slot;
    group.world->version = version;
    for (unsigned restarts = 0; restarts < 3; restarts++) {
        if (restarts > 0)
            world_crash(group.world, GROUP_SPARE, 0);
        world_restart(group.world, GROUP_SPARE);
        group_wait(2);
        ck_assert_uint_eq(group_intact(GROUP_SPARE, 0), 6);
    }
    group_end();
}
END_TEST

START_TEST(a_past_loss_does_not_make_the_next_corrupt_fragment_lost)
{
    group_begin(6);
    for (uint8_t slot = 0; slot < 3; slot++)
        group_corrupt(4, slot);
    group_wait(3);
    ck_assert_uint_eq(group.reports[1].lost, 1);
    for (unsigned slot = 0; slot < GROUP_WIDTH; slot++)
        ck_assert_uint_eq(group_delete(4, (uint8_t)slot, 1), ERR_OK);
    group.world->nodes[1].are_works_held = true;
    group_corrupt(0, 0);
    world_advance(group.world, 200000);
    ck_assert_uint_eq(group.reports[1].lacking, 1);
    ck_assert_uint_eq(group.reports[1].lost, 0);
    group_end();
}
END_TEST

SUITE_MAIN("chain_fragment_store", an_acknowledged_fragment_survives_a_power_loss,
           a_slot_is_deleted_whole_although_its_scans_end_early,
           puts_need_the_current_epoch_of_a_complete_group,
           an_old_map_does_not_reopen_its_epoch_after_a_restart,
           the_fragment_of_another_slot_is_refused, a_full_holder_refuses_puts_and_takes_deletions,
           duplicates_and_deletions_that_wait_together_are_counted_once,
           only_the_word_dead_deletes_a_lone_fragment,
           a_stripe_that_arrives_after_its_deletion_goes_even_after_restarts,
           a_late_answer_does_not_confirm_a_later_put,
           a_group_at_rest_is_silent_and_a_restart_lists_no_names,
           a_dead_stripe_that_one_holder_rebuilds_leaves_all_that_missed_its_deletion,
           a_hint_is_repeated_until_every_sibling_has_confirmed_it,
           a_sibling_alone_cannot_have_a_stripe_deleted, a_rolled_back_disk_gets_what_it_missed,
           a_scrub_finds_records_that_vanished,
           a_scrub_finds_a_record_that_vanished_behind_a_running_audit,
           the_comparison_after_a_scrub_survives_restarts,
           a_new_process_flags_sums_only_if_the_level_that_it_has_stored_allows_it,
           a_scrub_covers_a_slot_whose_move_is_called_off,
           a_scrub_corrects_the_count_of_a_former_holder,
           a_former_holder_whose_keys_cannot_be_read_keeps_its_count,
           a_comparison_is_repeated_until_every_running_sibling_has_answered,
           corruption_on_every_holder_is_repaired,
           a_lost_stripe_is_reported_across_restarts_and_heals_if_a_fault_passes,
           a_stripe_that_lacks_a_holder_is_reported_as_waiting_until_it_is_rebuilt,
           a_fragment_whose_key_cannot_be_read_is_not_lost,
           a_remembered_failure_does_not_make_a_stripe_lost,
           a_holder_that_cannot_list_its_slot_for_a_rebuild_asks_for_its_repair,
           a_slot_of_a_group_that_the_map_lacks_is_kept_and_reported,
           a_restore_that_recorded_no_gap_retires_no_group,
           an_adopted_group_is_retired_unless_k_holders_were_never_found,
           an_old_map_releases_no_slot_after_a_restart,
           a_past_loss_does_not_make_the_next_corrupt_fragment_lost)
