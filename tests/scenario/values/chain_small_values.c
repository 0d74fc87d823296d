/* Chains whose stores keep the values of small objects outside of their records (D79). */
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/state/rows_log.h"
#include "chainnode/core/types/verified.h"
#include "tests/scenario/chain/lib/fixture.h"

static char small[CN_OUTSIDE_BYTES_MIN + 1];
static char large[CN_WRITE_ONCE_BYTES_MIN + 1];

static size_t pending_head_bytes(struct slice key, struct slice start, size_t length)
{
    struct cn_pending_row row;
    ck_assert(cn_pending_row_decode(key, start, &row));
    return row.payload.length >= CN_WRITE_ONCE_BYTES_MIN ? length - row.payload.length : length;
}

static void settle(void)
{
    world_advance(world, 4000000);
}

static void set_up(void)
{
    memset(small, 's', sizeof small - 1);
    memset(large, 'l', sizeof large - 1);
    for (uint32_t node = 1; node <= 4; node++) {
        kv_memory_set_heads(world->nodes[node].store, CN_FAMILY_OBJECTS, cn_object_head_bytes);
        kv_memory_set_heads(world->nodes[node].store, CN_FAMILY_PENDING, pending_head_bytes);
    }
    expect(world_put(world, 0, "a", small), ERR_OK);
    expect(world_put(world, 0, "b", small), ERR_OK);
    settle();
    world->are_disks_broken = true;
}

static void lose_value(uint32_t node, const char *name)
{
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text(name));
    ck_assert(kv_memory_damage(world->nodes[node].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
}

static bool is_corrupt(uint32_t node)
{
    return (world->nodes[node].flags[0] & WIRE_REPORT_ROTTEN) != 0;
}

static bool has_lost_value(uint32_t node)
{
    return (world->nodes[node].flags[0] & WIRE_REPORT_CORRUPT) != 0;
}

static bool loses_fetches(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_RECORDS_FETCH;
}

START_TEST(listings_stats_conditions_overwrites_and_deletions_read_no_value)
{
    for (uint32_t node = 1; node <= 2; node++) {
        lose_value(node, "a");
        lose_value(node, "b");
    }
    uint64_t listing = world_list(world, 2, "", "", "", 10);
    world_run(world);
    ck_assert_int_ne(world_reply(world, listing)->type, WIRE_REFUSED);
    struct wire_message head = {.type = WIRE_GET};
    head.u.get = (struct wire_get){.request = ++world->next_request,
                                   .epoch = world->rows[0].epoch,
                                   .map_version = world->version,
                                   .bucket = WORLD_BUCKET,
                                   .key = slice_of_text("a")};
    world_client(world, 2, 1, &head);
    const struct wire_message *stat = expect_reply(world->next_request, WIRE_OBJECT);
    ck_assert_uint_eq(stat->u.object.size, CN_OUTSIDE_BYTES_MIN);
    struct wire_put if_same = {.condition = WIRE_CONDITION_MATCH, .match = stat->u.object.version};
    expect(send_put("a", slice_of_text("new"), if_same), ERR_OK);
    expect(world_delete(world, 0, "b"), ERR_OK);
    settle();
    for (uint32_t node = 1; node <= 2; node++)
        ck_assert_uint_eq(kv_memory_damage_met(world->nodes[node].store), 0);
}
END_TEST

START_TEST(updates_that_keep_a_value_read_it)
{
    struct wire_put restamp = {.step = WIRE_PUT_RESTAMP, .meta = slice_of_text("new")};
    expect(send_put("a", slice_of(NULL, 0), restamp), ERR_OK);
    expect(send_put("b", slice_of_text("x"), (struct wire_put){.step = WIRE_PUT_APPEND}), ERR_OK);
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    settle();
    struct origin second = expect(world_put(world, 0, "a", large), ERR_OK);
    struct origin third = expect(world_put(world, 0, "a", "third"), ERR_OK);
    settle();
    struct wire_put amend = {.step = WIRE_PUT_AMEND, .multi = {second.epoch, second.lsn}};
    expect(send_put("a", slice_of(NULL, 0), amend), ERR_OK);
    settle();
    assert_value(world, send_get("a", (struct wire_get){.id = second, .want_value = true}), large);
    struct wire_delete removal = {.condition = WIRE_CONDITION_THAT, .match = second};
    expect(send_delete("a", removal), ERR_OK);
    removal.match = third;
    expect(send_delete("a", removal), ERR_OK);
    settle();
    assert_value(world, world_get(world, 0, "a"), small);
}
END_TEST

START_TEST(new_metadata_does_not_spread_the_loss_of_a_value)
{
    struct wire_put restamp = {.step = WIRE_PUT_RESTAMP, .meta = slice_of_text("new")};
    lose_value(1, "a");
    assert_refused(world, send_put("a", slice_of(NULL, 0), restamp), ERR_NOT_READY);
    settle();
    expect(send_put("a", slice_of(NULL, 0), restamp), ERR_OK);
    assert_value(world, world_get(world, 0, "a"), small);
}
END_TEST

START_TEST(a_read_of_a_lost_value_starts_its_repair)
{
    reconfigure("1");
    lose_value(1, "a");
    world->nodes[1].is_verifier_held = true;
    assert_refused(world, world_get(world, 0, "a"), ERR_CORRUPT);
    assert_refused(world, world_get(world, 0, "absent"), ERR_NO_KEY);
    world->nodes[1].is_verifier_held = false;
    settle();
    assert_value(world, world_get(world, 0, "a"), small);
    ck_assert(!is_corrupt(1));
}
END_TEST

static void assert_only_a_is_lost(uint32_t tail)
{
    assert_refused(world, world_get(world, 0, "a"), ERR_CORRUPT);
    assert_value(world, world_get(world, 0, "b"), small);
    assert_refused(world, world_get(world, 0, "absent"), ERR_NO_KEY);
    uint64_t listing = world_list(world, tail, "", "", "", 10);
    world_run(world);
    ck_assert_int_ne(world_reply(world, listing)->type, WIRE_REFUSED);
    struct wire_message ask = {.type = WIRE_DAMAGE_LIST};
    ask.u.damage_list.request = ++world->next_request;
    world_client(world, tail, 1, &ask);
    const struct wire_damage_listed *listed =
        &expect_reply(world->next_request, WIRE_DAMAGE_LISTED)->u.damage_listed;
    ck_assert(listed->items_count == 1 && listed->items[0].lost);
}

static void lose_a_everywhere(void)
{
    lose_value(1, "a");
    lose_value(2, "a");
    world_scrub(world, 1, 0);
    world_scrub(world, 2, 0);
    settle();
    settle();
}

START_TEST(a_value_is_repaired_although_another_is_lost_everywhere)
{
    lose_value(2, "b");
    lose_a_everywhere();
    assert_only_a_is_lost(2);
}
END_TEST

START_TEST(a_value_that_turns_corrupt_beside_a_lost_one_is_not_called_lost)
{
    lose_a_everywhere();
    lose_value(2, "b");
    world->filter = loses_fetches;
    assert_refused(world, world_get(world, 0, "b"), ERR_NOT_READY);
    world_advance(world, 1000000);
    assert_refused(world, world_get(world, 0, "b"), ERR_NOT_READY);
    world->filter = NULL;
    settle();
    settle();
    assert_only_a_is_lost(2);
}
END_TEST

START_TEST(a_resync_that_meets_a_lost_value_takes_no_older_one_and_stops_no_listing)
{
    reconfigure("1");
    expect(world_put(world, 0, "a", large), ERR_OK);
    settle();
    lose_value(1, "a");
    lose_value(1, "b");
    world_row_push(world, 0, "1", 3);
    settle();
    settle();
    assert_only_a_is_lost(1);
}
END_TEST

START_TEST(more_lost_values_than_gaps_are_repaired_in_rounds)
{
    char key[16];
    for (unsigned i = 0; i <= CN_GAPS_MAX; i++)
        expect(world_put(world, 0, text_format(key, sizeof key, "%u", i), small), ERR_OK);
    settle();
    reconfigure("1");
    for (unsigned i = 0; i <= CN_GAPS_MAX; i++)
        lose_value(1, text_format(key, sizeof key, "%u", i));
    world_scrub(world, 1, 0);
    for (unsigned i = 0; i < 10 && (i == 0 || is_corrupt(1)); i++)
        settle();
    ck_assert(!is_corrupt(1));
    for (unsigned i = 0; i <= CN_GAPS_MAX; i++)
        assert_value(world, world_get(world, 0, text_format(key, sizeof key, "%u", i)), small);
}
END_TEST

START_TEST(a_replica_that_was_removed_for_a_lost_value_gets_it_back)
{
    lose_value(2, "a");
    world_scrub(world, 2, 0);
    reconfigure("1");
    world_row_push(world, 0, "1", 2);
    settle();
    ck_assert(world->rows[0].is_synced);
    reconfigure("12");
    ck_assert(world_same_rows(world, 0, 1, 2));
    assert_value(world, world_get(world, 0, "a"), small);
}
END_TEST

START_TEST(a_lost_value_of_a_pending_entry_costs_only_its_object)
{
    world->nodes[2].is_paused = true;
    world_put(world, 0, "c", large);
    world_put(world, 0, "d", large);
    world_run(world);
    struct cn_key key = cn_key_pending(0, world_view(world, 1, 0).applied.lsn - 1);
    world->nodes[2].is_paused = false;
    world_crash(world, 2, 0);
    world_crash(world, 1, SIZE_MAX);
    world_lose_messages(world);
    ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_PENDING, cn_key_slice(&key)));
    world_restart(world, 1);
    reconfigure("1");
    settle();
    ck_assert(has_lost_value(1));
    assert_refused(world, world_get(world, 0, "c"), ERR_CORRUPT);
    assert_value(world, world_get(world, 0, "d"), large);
    expect(world_delete(world, 0, "c"), ERR_OK);
    settle();
    ck_assert(!is_corrupt(1) && !has_lost_value(1));
}
END_TEST

/* Node 2 has left, and node 1 has lost the only value of "a". */
static void lose_the_last_a(void)
{
    world->tells_deaths = true;
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    lose_value(1, "a");
    world_scrub(world, 1, 0);
    settle();
    ck_assert(has_lost_value(1) && !is_corrupt(1));
}

static void resync(uint32_t node, const char *members)
{
    world_row_push(world, 0, "1", node);
    settle();
    ck_assert(world->rows[0].is_synced);
    reconfigure(members);
    settle();
}

START_TEST(a_lost_value_stops_no_resync_and_returns_with_a_donor)
{
    lose_the_last_a();
    resync(3, "13");
    ck_assert(has_lost_value(3) && !is_corrupt(3));
    assert_refused(world, world_get(world, 0, "a"), ERR_CORRUPT);
    assert_value(world, world_get(world, 0, "b"), small);
    ck_assert(!is_corrupt(3));
    world_restart(world, 2);
    push_map();
    settle();
    ck_assert(!has_lost_value(1) && !has_lost_value(3) && world_same_rows(world, 0, 1, 3));
    assert_value(world, world_get(world, 0, "a"), small);
}
END_TEST

/* Otherwise the masters would have the stale replica deleted (R146). */
START_TEST(a_lost_value_is_still_reported_after_crashes_and_returns_with_a_donor)
{
    lose_the_last_a();
    world->nodes[1].is_verifier_held = true;
    for (int crashes = 0; crashes < 2; crashes++) {
        world_crash(world, 1, SIZE_MAX);
        world_restart(world, 1);
        reconfigure("1");
        settle();
        ck_assert(has_lost_value(1));
    }
    world->nodes[1].is_verifier_held = false;
    settle();
    ck_assert(has_lost_value(1) && !is_corrupt(1));
    world_restart(world, 2);
    push_map();
    settle();
    ck_assert(!has_lost_value(1));
    assert_value(world, world_get(world, 0, "a"), small);
}
END_TEST

START_TEST(a_placeholder_does_not_replace_the_value_of_the_joining_replica)
{
    expect(world_put(world, 0, "c", "in its record"), ERR_OK);
    settle();
    lose_the_last_a();
    world->filter = loses_fetches;
    world->are_resyncs_full = true;
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text("c"));
    ck_assert(kv_memory_damage(world->nodes[2].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    world_restart(world, 2);
    push_map();
    world_scrub(world, 2, 0); /* it is corrupt, so the resync compares whole values */
    resync(2, "12");
    assert_value(world, world_get(world, 0, "a"), small);
}
END_TEST

/* ---- beside other replicas (R201) ---- */

static bool was_alarm(const char *kind)
{
    return strstr(text_cstr(&world->alarms), kind) != NULL;
}

static void assert_repaired_in_place(void)
{
    ck_assert_msg(!was_alarm("ROTTEN") && !was_alarm("LOST"), "%s", text_cstr(&world->alarms));
    ck_assert(!has_lost_value(1) && !has_lost_value(2) && world_same_rows(world, 0, 1, 2));
}

START_TEST(corrupt_values_on_the_head_and_the_tail_cost_no_replica)
{
    lose_value(1, "a");
    lose_value(2, "b");
    world_scrub(world, 1, 0);
    assert_refused(world, world_get(world, 0, "b"), ERR_NOT_READY);
    world_advance(world, 300000);
    assert_value(world, world_get(world, 0, "b"), small);
    assert_repaired_in_place();
}
END_TEST

START_TEST(a_replica_that_awaits_a_value_takes_writes_and_replaces_nobody)
{
    world->filter = loses_fetches;
    for (uint32_t node = 1; node <= 2; node++) {
        lose_value(node, node == 1 ? "a" : "b");
        world_scrub(world, node, 0);
        world_advance(world, 300000);
        ck_assert(has_lost_value(node) && (world->nodes[node].flags[0] & WIRE_REPORT_PROVEN) == 0);
    }
    expect(world_put(world, 0, "a", large), ERR_OK);
    expect(world_delete(world, 0, "b"), ERR_OK);
    world->filter = NULL;
    settle();
    assert_value(world, world_get(world, 0, "a"), large);
    assert_refused(world, world_get(world, 0, "b"), ERR_NO_KEY);
    assert_repaired_in_place();
}
END_TEST

/* Simulator seed 600083 with --second-faults. */
START_TEST(an_append_to_a_corrupt_value_waits_for_its_repair)
{
    struct wire_put append = {.step = WIRE_PUT_APPEND};
    lose_value(1, "a");
    assert_refused(world, send_put("a", slice_of_text("x"), append), ERR_NOT_READY);
    world_advance(world, 300000);
    expect(send_put("a", slice_of_text("x"), append), ERR_OK);
    settle();
    assert_repaired_in_place();
}
END_TEST

START_TEST(a_value_that_is_replaced_after_the_scan_is_not_called_lost)
{
    world->filter = loses_fetches;
    lose_value(1, "a");
    world_scrub(world, 1, 0);
    world->nodes[1].is_verifier_held = true;
    expect(world_put(world, 0, "a", large), ERR_OK);
    world->filter = NULL;
    settle();
    world->nodes[1].is_verifier_held = false;
    settle();
    assert_repaired_in_place();
}
END_TEST

START_TEST(a_donor_that_lags_behind_is_asked_again)
{
    world->nodes[1].are_stores_late = true;
    uint64_t put = world_put(world, 0, "a", large);
    world->nodes[2].are_stores_held = true;
    world_run(world);
    world->nodes[1].are_stores_held = true;
    world->nodes[2].are_stores_held = false;
    expect(put, ERR_OK);
    lose_value(2, "a");
    world_scrub(world, 2, 0);
    world_advance(world, 500000);
    ck_assert(has_lost_value(2));
    world->nodes[1].are_stores_held = false;
    settle();
    assert_repaired_in_place();
}
END_TEST

START_TEST(a_resync_goes_on_when_its_source_has_repaired_a_value)
{
    lose_value(2, "a");
    world_row_push(world, 0, "12", 3);
    settle();
    ck_assert(world->rows[0].is_synced && world_same_rows(world, 0, 2, 3));
    assert_repaired_in_place();
}
END_TEST

START_TEST(a_resync_goes_on_when_its_source_has_asked_for_a_value_in_vain)
{
    lose_value(1, "a");
    lose_value(2, "a");
    world_row_push(world, 0, "12", 3);
    settle();
    ck_assert(world->rows[0].is_synced && !was_alarm("ROTTEN"));
    assert_only_a_is_lost(2);
}
END_TEST

/* A slow bad sector has its replica removed as hung, before or after the scrub has ended. */
START_TEST(a_corrupt_value_costs_a_returning_replica_no_full_resync)
{
    struct cn_resyncs resyncs;
    for (unsigned is_stale = 0; is_stale <= 1; is_stale++) {
        world->filter = loses_fetches;
        if (is_stale)
            reconfigure("1");
        lose_value(2, "a");
        world_scrub(world, 2, 0);
        world_advance(world, 300000);
        reconfigure("1");
        world->filter = NULL;
        resync(2, "12");
        assert_repaired_in_place();
        cn_core_resyncs(world->nodes[2].core, &resyncs);
        ck_assert_uint_eq(resyncs.by_reason[WIRE_RESYNC_DAMAGED], 0);
    }
}
END_TEST

static bool loses_last_range(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_SYNC_ITEMS || !message->message.u.sync_items.last;
}

/* The next resync may keep the value unread (R45). */
START_TEST(a_half_copied_replica_with_a_corrupt_value_reads_its_values_once_it_serves)
{
    reconfigure("1");
    world->filter = loses_last_range;
    world_row_push(world, 0, "1", 3);
    world_advance(world, 300000);
    reconfigure("1");
    lose_value(3, "a");
    world_scrub(world, 3, 0);
    world_advance(world, 300000);
    world->filter = NULL;
    resync(3, "13");
    ck_assert_int_eq(world->nodes[3].verify_depth, CN_DEPTH_OBJECTS);
    ck_assert(!was_alarm("ROTTEN") && world_same_rows(world, 0, 1, 3));
}
END_TEST

START_TEST(too_many_corrupt_values_call_for_a_resync)
{
    char key[16];
    for (unsigned i = 0; i <= CN_VALUE_GAPS_MAX; i++)
        expect(world_put(world, 0, text_format(key, sizeof key, "%u", i), small), ERR_OK);
    settle();
    for (unsigned i = 0; i <= CN_VALUE_GAPS_MAX; i++)
        lose_value(2, text_format(key, sizeof key, "%u", i));
    world_scrub(world, 2, 0);
    world_advance(world, 300000);
    ck_assert(is_corrupt(2));
}
END_TEST

START_TEST(a_remembered_failure_loses_no_value)
{
    lose_value(1, "a");
    lose_value(2, "a");
    world_has_unconfirmed_failures = true;
    world_scrub(world, 2, 0);
    settle();
    ck_assert(has_lost_value(2) && !was_alarm("LOST"));
    world_has_unconfirmed_failures = false;
    world_advance(world, 12000000);
    assert_only_a_is_lost(2);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        listings_stats_conditions_overwrites_and_deletions_read_no_value,
        updates_that_keep_a_value_read_it,
        new_metadata_does_not_spread_the_loss_of_a_value,
        a_read_of_a_lost_value_starts_its_repair,
        a_value_is_repaired_although_another_is_lost_everywhere,
        a_value_that_turns_corrupt_beside_a_lost_one_is_not_called_lost,
        a_resync_that_meets_a_lost_value_takes_no_older_one_and_stops_no_listing,
        more_lost_values_than_gaps_are_repaired_in_rounds,
        a_replica_that_was_removed_for_a_lost_value_gets_it_back,
        a_lost_value_of_a_pending_entry_costs_only_its_object,
        a_lost_value_stops_no_resync_and_returns_with_a_donor,
        a_lost_value_is_still_reported_after_crashes_and_returns_with_a_donor,
        a_placeholder_does_not_replace_the_value_of_the_joining_replica,
        corrupt_values_on_the_head_and_the_tail_cost_no_replica,
        a_replica_that_awaits_a_value_takes_writes_and_replaces_nobody,
        an_append_to_a_corrupt_value_waits_for_its_repair,
        a_value_that_is_replaced_after_the_scan_is_not_called_lost,
        a_donor_that_lags_behind_is_asked_again,
        a_resync_goes_on_when_its_source_has_repaired_a_value,
        a_resync_goes_on_when_its_source_has_asked_for_a_value_in_vain,
        a_corrupt_value_costs_a_returning_replica_no_full_resync,
        a_half_copied_replica_with_a_corrupt_value_reads_its_values_once_it_serves,
        too_many_corrupt_values_call_for_a_resync,
        a_remembered_failure_loses_no_value,
    };
    return fixture_run("chain_small_values", tests, ARRAY_COUNT(tests), set_up);
}
