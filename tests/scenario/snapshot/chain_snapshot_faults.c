/* Snapshots under resyncs, slow disks, corruption and restarts by an operator (R89, R90, R92). */
#include "chainnode/core/format/cut_list.h"
#include "chainnode/core/types/spaces.h"
#include "tests/scenario/chain/lib/set_aside_copy.h"
#include "tests/scenario/snapshot/snapshots.h"

/* The snapshot shows "a=1 b=1 c=1", and the first two are kept. */
static uint64_t take_and_overwrite(void)
{
    put("a", "1");
    put_chunked("b", "1");
    put("c", "1");
    uint64_t id = take_snapshot();
    put("a", "2");
    expect(world_delete(world, 0, "b"), ERR_OK);
    return id;
}

static void scrub(uint32_t node)
{
    world_scrub(world, node, 0);
    world_advance(world, 4000000);
}

START_TEST(a_joiner_gets_the_same_changes_as_entries_and_as_records)
{
    begin_to_join();
    uint64_t id = take_and_overwrite();
    put("b", "3");
    put("d", "3");
    take_snapshot();
    expect(world_delete(world, 0, "d"), ERR_OK);
    end_joining();
    world_advance(world, 3000000);
    ck_assert_str_eq(show(id), "a=1 b=1 c=1");
    assert_whole();
}
END_TEST

START_TEST(a_joiner_keeps_and_drops_a_record_that_its_source_no_longer_has)
{
    begin_to_join();
    unlist_snapshot(take_and_overwrite());
    world_advance(world, 300000);
    ck_assert_uint_eq(count_kept(2), 0);
    end_joining();
}
END_TEST

START_TEST(a_tail_shows_a_snapshot_only_when_its_entries_are_stored)
{
    put("a", "1");
    world->nodes[2].are_stores_late = world->nodes[2].are_stores_held = true;
    world_put(world, 0, "a", "2");
    uint64_t id = begin_snapshot();
    for (unsigned i = 0; i < 10 && !is_cut(id); i++) {
        world_complete_store(world, 2);
        world_advance(world, 20000);
    }
    set_snapshot(id, WIRE_SNAPSHOT_READY);
    assert_refused(world, send_get("a", (struct wire_get){.snapshot = id}), ERR_NOT_READY);
    world->nodes[2].are_stores_held = false;
    ck_assert_str_eq(show(id), "a=2");
}
END_TEST

START_TEST(a_lost_kept_record_is_an_error_until_it_is_repaired)
{
    uint64_t id = take_and_overwrite();
    world->are_disks_broken = true;
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    struct cn_key key = first_kept(1);
    ck_assert(kv_memory_lose(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    assert_refused(world, send_list((struct wire_list){.snapshot = id}), ERR_CORRUPT);
    assert_refused(world, send_get("a", (struct wire_get){.snapshot = id}), ERR_CORRUPT);
    world_restart(world, 2);
    scrub(1);
    ck_assert_str_eq(show(id), "a=1 b=1 c=1");
}
END_TEST

START_TEST(a_value_that_is_corrupt_when_it_is_kept_is_repaired)
{
    char value[1000] = {0};
    memset(value, 'v', sizeof value - 1);
    put("a", value);
    uint64_t id = take_snapshot();
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text("a"));
    world->are_disks_broken = true;
    ck_assert(kv_memory_damage(world->nodes[2].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    put("a", "2");
    assert_refused(world, send_get("a", (struct wire_get){.snapshot = id}), ERR_NOT_READY);
    world_advance(world, 4000000);
    assert_value(world, send_get("a", (struct wire_get){.snapshot = id}), value);
}
END_TEST

START_TEST(a_kept_value_is_repaired_from_a_replica_that_still_has_it_as_current)
{
    char value[1000] = {0};
    memset(value, 'v', sizeof value - 1);
    put("a", value);
    uint64_t id = take_snapshot();
    world->are_disks_broken = true;
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    put("a", "2");
    struct cn_key key = first_kept(1);
    ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    world_restart(world, 2);
    scrub(1);
    assert_value(world, send_get("a", (struct wire_get){.snapshot = id}), value);
    ck_assert_str_eq(show(CURRENT), "a=2");
}
END_TEST

static bool loses_fetches(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_RECORDS_FETCH;
}

/* The resync would replace the joiner's record of "a" before it comes to the kept one. */
static void join_with_the_only_kept_value(bool is_full)
{
    char value[1000] = {0};
    memset(value, 'v', sizeof value - 1);
    put("a", value);
    uint64_t id = take_snapshot();
    world->are_disks_broken = world->tells_deaths = true;
    world->are_resyncs_full = is_full;
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    put("a", "2");
    struct cn_key key = first_kept(1);
    ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    scrub(1);
    world->filter = loses_fetches;
    world_restart(world, 2);
    world_row_push(world, 0, "1", 2);
    world_advance(world, 1000000);
    world->filter = NULL;
    world_advance(world, 4000000);
    ck_assert(world->rows[0].is_synced);
    reconfigure("12");
    assert_value(world, send_get("a", (struct wire_get){.snapshot = id}), value);
    ck_assert_str_eq(show(CURRENT), "a=2");
}

START_TEST(a_full_resync_waits_until_the_joiner_was_asked_for_a_lost_kept_value)
{
    join_with_the_only_kept_value(true);
}
END_TEST

START_TEST(a_catch_up_waits_until_the_joiner_was_asked_for_a_lost_kept_value)
{
    join_with_the_only_kept_value(false);
}
END_TEST

/* Node 2 offers the list of chain 0 in place of its own, before node 3 offers the right one. */
START_TEST(a_newer_list_of_cuts_in_the_other_half_does_not_prevent_a_repair)
{
    begin_to_join();
    end_joining();
    ck_assert(world_split_now(world));
    reconfigure("123");
    take_snapshot();
    world_advance(world, 300000);
    world_row_push(world, 1, "1", 0);
    world_advance(world, 300000);
    world->are_disks_broken = true;
    struct cn_key key =
        cn_key_object(1, cn_in_space(CN_SPACE_CUTS, WORLD_BUCKET), slice_of_text(CN_CUT_LIST_NAME));
    for (uint32_t node = 1; node <= 2; node++)
        ck_assert(
            kv_memory_damage(world->nodes[node].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    world_scrub(world, 1, 1);
    world_advance(world, 4000000);
    ck_assert(!world_view(world, 1, 1).is_damaged);
}
END_TEST

START_TEST(a_scrub_repairs_a_chunk_that_only_a_snapshot_has)
{
    uint64_t id = take_and_overwrite();
    uint64_t request = send_get("b", (struct wire_get){.snapshot = id});
    struct cn_key key = cn_key_chunk(0, expect_reply(request, WIRE_OBJECT)->u.object.upload, 0);
    world->are_disks_broken = true;
    ck_assert(kv_memory_lose(world->nodes[2].store, CN_FAMILY_CHUNKS, cn_key_slice(&key)));
    scrub(2);
    ck_assert_str_eq(show(id), "a=1 b=1 c=1");
}
END_TEST

static const struct wire_damage_listed *list_damage(void)
{
    struct wire_message message = {.type = WIRE_DAMAGE_LIST,
                                   .u.damage_list.request = ++world->next_request};
    world_client(world, 1, 1, &message);
    return &expect_reply(world->next_request, WIRE_DAMAGE_LISTED)->u.damage_listed;
}

START_TEST(a_lost_chunk_is_listed_as_kept_until_its_snapshot_is_deleted)
{
    reconfigure("1");
    uint64_t id = take_and_overwrite();
    uint64_t request = send_get("b", (struct wire_get){.snapshot = id});
    struct cn_key key = cn_key_chunk(0, expect_reply(request, WIRE_OBJECT)->u.object.upload, 0);
    world->are_disks_broken = true;
    ck_assert(kv_memory_lose(world->nodes[1].store, CN_FAMILY_CHUNKS, cn_key_slice(&key)));
    scrub(1);
    const struct wire_damage_listed *listed = list_damage();
    ck_assert(listed->items_count == 1 && listed->items[0].is_kept);
    ck_assert(listed->items[0].snapshot_first == id && listed->items[0].snapshot_last == id);
    ck_assert(slice_equal(listed->items[0].key, slice_of_text("b")));
    delete_snapshot(id);
    ck_assert_uint_eq(list_damage()->items_count, 0);
}
END_TEST

START_TEST(a_head_that_has_lost_its_cuts_has_everything_kept)
{
    uint64_t id = take_and_overwrite();
    struct cn_key key =
        cn_key_object(0, cn_in_space(CN_SPACE_CUTS, WORLD_BUCKET), slice_of_text(CN_CUT_LIST_NAME));
    world->are_disks_broken = true;
    ck_assert(kv_memory_lose(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    reconfigure("12");
    put("c", "2");
    ck_assert_str_eq(show(id), "a=1 b=1 c=1");
}
END_TEST

static void restart_from_node_2(struct origin position)
{
    struct world_row *row = &world->rows[0];
    world->tells_deaths = true;
    world_crash(world, 1, SIZE_MAX);
    row->restarts[row->restarts_count++] = (struct wire_restart){row->epoch + 1, position};
    reconfigure("2");
}

START_TEST(a_restart_loses_only_later_snapshots_and_their_objects_are_set_aside)
{
    put("old", "0");
    uint64_t early = take_snapshot();
    world_run(world);
    reconfigure("1");
    uint64_t late = take_and_overwrite();
    restart_from_node_2(world_view(world, 2, 0).applied);
    put("old", "3");
    ck_assert_str_eq(show(early), "old=0");
    assert_refused(world, send_list((struct wire_list){.snapshot = late}), ERR_CORRUPT);
    assert_refused(world, send_get("b", (struct wire_get){.snapshot = late}), ERR_CORRUPT);
    ck_assert_str_eq(show(take_snapshot()), "old=3");

    world_restart(world, 1);
    world_advance(world, 1000000);
    struct wire_copy copy = aside_listed();
    ck_assert_uint_eq(copy.objects, 4); /* two current values, and two kept ones */
    ck_assert_uint_eq(aside_count(1, 0), 4);
}
END_TEST

START_TEST(after_a_restart_from_an_incomplete_replica_nothing_is_called_absent)
{
    uint64_t id = take_and_overwrite();
    restart_from_node_2((struct origin){0});
    assert_refused(world, send_list((struct wire_list){.snapshot = id}), ERR_CORRUPT);
    assert_refused(world, send_get("d", (struct wire_get){.snapshot = id}), ERR_CORRUPT);
    assert_value(world, send_get("a", (struct wire_get){.snapshot = id}), "1");
    ck_assert_str_eq(show(take_snapshot()), "a=2 c=1");
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_joiner_gets_the_same_changes_as_entries_and_as_records,
        a_joiner_keeps_and_drops_a_record_that_its_source_no_longer_has,
        a_tail_shows_a_snapshot_only_when_its_entries_are_stored,
        a_lost_kept_record_is_an_error_until_it_is_repaired,
        a_value_that_is_corrupt_when_it_is_kept_is_repaired,
        a_kept_value_is_repaired_from_a_replica_that_still_has_it_as_current,
        a_full_resync_waits_until_the_joiner_was_asked_for_a_lost_kept_value,
        a_catch_up_waits_until_the_joiner_was_asked_for_a_lost_kept_value,
        a_newer_list_of_cuts_in_the_other_half_does_not_prevent_a_repair,
        a_scrub_repairs_a_chunk_that_only_a_snapshot_has,
        a_lost_chunk_is_listed_as_kept_until_its_snapshot_is_deleted,
        a_head_that_has_lost_its_cuts_has_everything_kept,
        a_restart_loses_only_later_snapshots_and_their_objects_are_set_aside,
        after_a_restart_from_an_incomplete_replica_nothing_is_called_absent,
    };
    return fixture_run("chain_snapshot_faults", tests, ARRAY_COUNT(tests), snapshots_set_up);
}
