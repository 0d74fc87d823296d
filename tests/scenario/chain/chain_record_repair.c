/* A replica that nobody can replace gets its lost records back from other nodes (R60). */
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "tests/scenario/chain/lib/fixture.h"

enum { OBJECTS = 20, CLIENT = 7 };

static const char *key_of(unsigned object)
{
    static char key[16];
    return text_format(key, sizeof key, "key-%02u", object);
}

static struct cn_key record_key(unsigned object)
{
    return cn_key_object(0, WORLD_BUCKET, slice_of_text(key_of(object)));
}

static void set_up(void)
{
    for (unsigned i = 0; i < OBJECTS; i++)
        expect(world_put(world, 0, key_of(i), "first"), ERR_OK);
    world_advance(world, 300000);
    world->are_disks_broken = true;
}

static void damage(uint32_t node, unsigned object)
{
    struct cn_key key = record_key(object);
    ck_assert(kv_memory_damage(world->nodes[node].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
}

static void flip(uint32_t node, unsigned object)
{
    struct cn_key key = record_key(object);
    struct buf *record;
    ck_assert_int_eq(kv_get(&world->nodes[node].kv, CN_FAMILY_OBJECTS, cn_key_slice(&key), &record),
                     ERR_OK);
    ck_assert(kv_memory_corrupt(world->nodes[node].store, CN_FAMILY_OBJECTS, cn_key_slice(&key),
                                record->length * 8 - 3));
    buf_unref(record);
}

static void store(uint32_t node, struct kv_batch *batch)
{
    ck_assert_int_eq(kv_memory_apply(world->nodes[node].store, batch), ERR_OK);
    kv_memory_sync(world->nodes[node].store);
    kv_batch_free(batch);
}

static void drop(uint32_t node, unsigned first, unsigned end)
{
    struct cn_key from = record_key(first);
    struct cn_key to = record_key(end);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete_range(batch, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    store(node, batch);
}

/* What the driver's rewrite of the store leaves of a corrupt block, and the restart after it. The
 * records after `last_lost` are those of newer tables, and survive. */
static void salvage_around(uint32_t node, unsigned first, unsigned end, unsigned last_lost)
{
    struct cn_key from = record_key(first);
    struct cn_key to = record_key(end);
    struct cn_key key = cn_key_gaps(0);
    struct cn_gaps gaps = {0};
    struct kv_batch *batch = kv_batch_new();
    world_crash(world, node, SIZE_MAX);
    kv_memory_mend(world->nodes[node].store);
    drop(node, first, last_lost + 1);
    cn_gaps_add(&gaps, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to), true);
    struct buf *record = cn_gaps_encode(&gaps, false);
    kv_batch_put(batch, CN_FAMILY_META, cn_key_slice(&key), buf_slice(record), NULL);
    store(node, batch);
    buf_unref(record);
    cn_gaps_release(&gaps);
    world_restart(world, node);
}

static void salvage(uint32_t node, unsigned first, unsigned end)
{
    salvage_around(node, first, end, end - 1);
}

static void scrub(uint32_t node)
{
    world_scrub(world, node, 0);
    world_advance(world, 4000000);
}

static uint32_t flags(uint32_t node)
{
    return world->nodes[node].flags[0] & (WIRE_REPORT_ROTTEN | WIRE_REPORT_LOST);
}

static void assert_get(unsigned object, enum err err)
{
    uint64_t request = world_get(world, 0, key_of(object));
    if (err == ERR_OK)
        assert_value(world, request, "first");
    else
        assert_refused(world, request, err);
}

START_TEST(replicas_that_are_all_damaged_repair_each_other)
{
    damage(1, 3);
    damage(2, 4);
    damage(2, 17);
    world_scrub(world, 1, 0);
    scrub(2);
    ck_assert(flags(1) == 0 && flags(2) == 0);
    ck_assert(world_same_rows(world, 0, 1, 2));
    assert_get(4, ERR_OK);
}
END_TEST

START_TEST(a_flipped_bit_in_an_inline_value_is_repaired)
{
    reconfigure("1");
    flip(1, 5);
    scrub(1);
    ck_assert_uint_eq(flags(1), 0);
    assert_get(5, ERR_OK);
}
END_TEST

START_TEST(a_corrupt_record_that_is_deleted_before_its_repair_does_not_return)
{
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    flip(1, 5);
    scrub(1);
    expect(world_delete(world, 0, key_of(5)), ERR_OK);
    world_restart(world, 2);
    push_map();
    world_advance(world, 10000000);
    assert_get(5, ERR_NO_KEY);
    ck_assert_uint_eq(flags(1), 0);
}
END_TEST

START_TEST(the_last_replica_takes_from_a_stale_one_what_it_lacks_and_nothing_that_was_deleted)
{
    reconfigure("1");
    expect(world_delete(world, 0, key_of(7)), ERR_OK);
    expect(world_delete(world, 0, key_of(15)), ERR_OK);
    world_advance(world, 300000);
    drop(1, 5, 10);
    scrub(1);
    ck_assert_uint_eq(flags(1), 0);
    for (unsigned i = 0; i < OBJECTS; i++)
        assert_get(i, i == 7 || i == 15 ? ERR_NO_KEY : ERR_OK);
}
END_TEST

/* The scan misses the last records without an error, although they can be read by their keys. */
START_TEST(records_that_a_scan_missed_and_that_were_deleted_since_do_not_return)
{
    struct cn_key first_missed = record_key(18);
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&first_missed), ERR_OK);
    scrub(1);
    kv_memory_mend(world->nodes[1].store);
    expect(world_delete(world, 0, key_of(18)), ERR_OK);
    expect(world_delete(world, 0, key_of(19)), ERR_OK);
    world_restart(world, 2);
    push_map();
    world_advance(world, 10000000);
    assert_get(18, ERR_NO_KEY);
    assert_get(19, ERR_NO_KEY);
    ck_assert_uint_eq(flags(1), 0);
}
END_TEST

START_TEST(records_that_vanished_return_although_the_chain_keeps_changing)
{
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    drop(1, 5, 7);
    scrub(1);
    world_restart(world, 2);
    for (unsigned i = 0; i < 100; i++) {
        expect(world_put(world, 0, "busy", "value"), ERR_OK);
        push_map();
        world_advance(world, 100000);
    }
    assert_get(5, ERR_OK);
    ck_assert_uint_eq(flags(1), 0);
}
END_TEST

START_TEST(no_outcome_says_that_a_vanished_record_is_absent)
{
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    drop(1, 5, 6);
    scrub(1);
    assert_refused(world, world_delete(world, 0, key_of(5)), ERR_NOT_READY);
    assert_refused(world,
                   world_put_at(world, 1, 0, CLIENT, 1, key_of(5), "second", WIRE_CONDITION_ABSENT,
                                (struct origin){0}),
                   ERR_NOT_READY);
    expect(world_delete(world, 0, key_of(6)), ERR_OK);
    expect(world_put(world, 0, "new", "value"), ERR_OK);
}
END_TEST

START_TEST(an_older_version_is_not_taken_for_the_lost_one)
{
    reconfigure("1");
    expect(world_put(world, 0, key_of(5), "second"), ERR_OK);
    world_advance(world, 300000);
    drop(1, 5, 6);
    scrub(1);
    ck_assert_uint_eq(flags(1), WIRE_REPORT_ROTTEN | WIRE_REPORT_LOST);
    assert_get(5, ERR_CORRUPT);
}
END_TEST

START_TEST(a_corrupt_block_is_dropped_and_its_records_return_with_a_donor)
{
    struct cn_key block = record_key(5);
    world->tells_deaths = true;
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&block), ERR_CORRUPT);
    scrub(1);
    world_advance(world, 4000000);
    ck_assert(world_view(world, 1, 0).is_restorable);
    assert_refused(world, world_delete(world, 0, key_of(5)), ERR_NOT_READY);
    expect(world_put(world, 0, key_of(18), "second"), ERR_OK);
    salvage(1, 5, 6);
    reconfigure("1");
    world_advance(world, 4000000);
    assert_get(5, ERR_CORRUPT);
    assert_refused(world, world_delete(world, 0, key_of(5)), ERR_CORRUPT);
    world_restart(world, 2);
    push_map();
    world_advance(world, 2000000);
    ck_assert_uint_eq(flags(1), 0);
    assert_get(5, ERR_OK);
    expect(world_delete(world, 0, key_of(5)), ERR_OK);
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 1);
    world_advance(world, 300000);
    ck_assert_uint_eq(flags(1), 0); /* the record of the gap is gone */
}
END_TEST

START_TEST(a_record_of_a_newer_table_behind_a_corrupt_block_need_not_be_elsewhere)
{
    reconfigure("1");
    expect(world_put(world, 0, key_of(6), "second"), ERR_OK);
    expect(world_put(world, 0, "key-06-new", "second"), ERR_OK);
    salvage_around(1, 5, 8, 5);
    reconfigure("1");
    world_advance(world, 4000000);
    ck_assert_uint_eq(flags(1), 0);
    assert_get(5, ERR_OK);
    assert_value(world, world_get(world, 0, key_of(6)), "second");
    ck_assert_ptr_null(strstr(text_cstr(&world->alarms), "LOST"));
}
END_TEST

START_TEST(an_older_version_does_not_return_in_place_of_a_record_of_a_corrupt_block)
{
    reconfigure("1");
    expect(world_put(world, 0, key_of(5), "second"), ERR_OK);
    salvage(1, 5, 6);
    reconfigure("1");
    world_advance(world, 4000000);
    ck_assert_uint_ne(flags(1) & WIRE_REPORT_LOST, 0);
    assert_get(5, ERR_CORRUPT);
}
END_TEST

START_TEST(a_record_that_the_head_replaces_in_the_tails_gap_does_not_stall_the_repair)
{
    struct cn_key block = record_key(5);
    kv_memory_cut(world->nodes[2].store, CN_FAMILY_OBJECTS, cn_key_slice(&block), ERR_CORRUPT);
    world_scrub(world, 2, 0);
    world_advance(world, 500000);
    expect(world_put(world, 0, key_of(5), "second"), ERR_OK);
    world_advance(world, 8000000);
    ck_assert(world_view(world, 2, 0).is_restorable);
    ck_assert_ptr_null(strstr(text_cstr(&world->alarms), "LOST"));
}
END_TEST

START_TEST(a_node_that_did_not_answer_is_asked_again)
{
    reconfigure("1");
    flip(1, 5);
    world_crash(world, 2, SIZE_MAX);
    scrub(1);
    ck_assert_uint_eq(flags(1), WIRE_REPORT_ROTTEN);
    world_restart(world, 2);
    world_advance(world, 8000000);
    ck_assert_uint_eq(flags(1), 0);
    assert_get(5, ERR_OK);
}
END_TEST

START_TEST(a_replica_with_gaps_never_calls_their_records_absent)
{
    world_crash(world, 2, SIZE_MAX);
    salvage(1, 5, 8);
    world->nodes[1].is_verifier_held = true;
    reconfigure("1");
    assert_get(6, ERR_CORRUPT);
    assert_get(8, ERR_OK);
    assert_refused(world, world_put(world, 0, key_of(6), "second"), ERR_NOT_READY);
}
END_TEST

START_TEST(a_record_whose_deletion_was_pending_in_a_gap_does_not_return)
{
    world->nodes[2].is_paused = true;
    world_delete(world, 0, key_of(6));
    world_run(world);
    world->nodes[2].is_paused = false;
    world_crash(world, 2, 0);
    world_lose_messages(world);
    salvage(1, 5, 8);
    world_restart(world, 2);
    reconfigure("1");
    world_advance(world, 4000000);
    assert_get(6, ERR_CORRUPT);
}
END_TEST

/* ---- records that no node has (R64) ---- */

static void restart_from_node_1(void)
{
    struct world_row *row = &world->rows[0];
    row->restarts[row->restarts_count++] = (struct wire_restart){.epoch = row->epoch + 1};
    reconfigure("1");
    world_advance(world, 4000000);
}

static void assert_healed_without(unsigned first, unsigned end)
{
    ck_assert_uint_eq(flags(1), 0);
    for (unsigned i = 0; i < OBJECTS; i++)
        assert_get(i, i >= first && i < end ? ERR_NO_KEY : ERR_OK);
    expect(world_put(world, 0, key_of(first), "first"), ERR_OK);
    scrub(1);
    ck_assert_uint_eq(flags(1), 0);
    world_row_push(world, 0, "1", 3);
    for (unsigned i = 0; i < 300 && !world->rows[0].is_synced; i++)
        world_advance(world, 10000);
    ck_assert(world->rows[0].is_synced && world_same_rows(world, 0, 1, 3));
}

static const struct wire_damage_listed *list_damage(uint32_t node)
{
    struct wire_message message = {.type = WIRE_DAMAGE_LIST};
    message.u.damage_list = (struct wire_damage_list){.request = ++world->next_request};
    world_client(world, node, CLIENT, &message);
    return &expect_reply(message.u.damage_list.request, WIRE_DAMAGE_LISTED)->u.damage_listed;
}

START_TEST(records_that_are_corrupt_everywhere_are_named_and_given_up_by_a_restart)
{
    for (uint32_t node = 1; node <= 2; node++) {
        flip(node, 5);
        flip(node, 6);
        world_scrub(world, node, 0);
    }
    world_advance(world, 8000000);
    ck_assert_uint_eq(flags(1), WIRE_REPORT_ROTTEN | WIRE_REPORT_LOST);
    const struct wire_damage_listed *listed = list_damage(1);
    ck_assert_uint_eq(listed->items_count, 2);
    for (unsigned i = 0; i < 2; i++) {
        const struct wire_damaged *item = &listed->items[i];
        ck_assert(item->kind == WIRE_DAMAGED_OBJECT && item->lost);
        ck_assert(slice_equal(item->key, slice_of_text(key_of(5 + i))));
        ck_assert_uint_ne(item->version.lsn, 0);
    }
    restart_from_node_1();
    assert_healed_without(5, 7);
}
END_TEST

START_TEST(records_that_vanished_are_given_up_by_a_restart_and_by_no_other_new_row)
{
    reconfigure("1");
    expect(world_put(world, 0, key_of(5), "second"), ERR_OK);
    world_advance(world, 300000);
    drop(1, 5, 6);
    scrub(1);
    reconfigure("1");
    scrub(1);
    assert_get(5, ERR_CORRUPT);
    restart_from_node_1();
    assert_healed_without(5, 6);
}
END_TEST

START_TEST(a_corrupt_block_that_is_given_up_stays_so_through_the_rewrite_of_the_store)
{
    struct cn_key block = record_key(5);
    world->tells_deaths = true;
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&block), ERR_CORRUPT);
    scrub(1);
    world_advance(world, 4000000);
    const struct wire_damaged *item = &list_damage(1)->items[0];
    ck_assert(item->kind == WIRE_DAMAGED_RECORDS && !item->lost);
    ck_assert(slice_equal(item->key, slice_of_text(key_of(4))));
    ck_assert_int_gt(slice_compare(item->end_key, slice_of_text(key_of(5))), 0);
    restart_from_node_1();
    ck_assert(world_view(world, 1, 0).is_restorable);
    salvage(1, 5, 6);
    reconfigure("1");
    world_advance(world, 2000000);
    assert_healed_without(5, 6);
}
END_TEST

START_TEST(the_last_replica_refuses_an_update_of_a_corrupt_record_until_it_is_repaired)
{
    reconfigure("1");
    damage(1, 5);
    assert_refused(world, world_put(world, 0, key_of(5), "second"), ERR_NOT_READY);
    world_advance(world, 4000000);
    ck_assert_uint_eq(flags(1), 0);
    expect(world_put(world, 0, key_of(5), "second"), ERR_OK);
}
END_TEST

START_TEST(the_last_replica_applies_an_inherited_entry_over_a_corrupt_record)
{
    world->nodes[2].is_paused = true;
    world_delete(world, 0, key_of(6));
    world_run(world);
    world->nodes[2].is_paused = false;
    world_crash(world, 2, 0);
    world_lose_messages(world);
    damage(1, 6);
    world_restart(world, 2);
    reconfigure("1");
    world_advance(world, 4000000);
    assert_get(7, ERR_OK);
    assert_get(6, ERR_CORRUPT); /* node 2's record would restore the sum, and undo the deletion */
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 1);
    reconfigure("1");
    world_advance(world, 4000000);
    assert_get(6, ERR_CORRUPT);
    restart_from_node_1();
    assert_healed_without(6, 7);
}
END_TEST

/* Node 1 is left alone with the deletion of object 6, whose block it cannot read. Returns the
 * record. */
static struct buf *inherit_an_entry_over_a_corrupt_block(void)
{
    struct cn_key key = record_key(6);
    struct buf *record;
    ck_assert_int_eq(kv_get(&world->nodes[1].kv, CN_FAMILY_OBJECTS, cn_key_slice(&key), &record),
                     ERR_OK);
    world->tells_deaths = true;
    world->nodes[2].is_paused = true;
    world_delete(world, 0, key_of(6));
    world_run(world);
    world->nodes[2].is_paused = false;
    world_crash(world, 2, 0);
    world_lose_messages(world);
    damage(1, 6);
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_CORRUPT);
    reconfigure("1");
    world_advance(world, 4000000);
    return record;
}

START_TEST(a_block_that_is_unreadable_for_a_while_costs_the_last_replica_nothing)
{
    struct cn_key key = record_key(6);
    struct buf *record = inherit_an_entry_over_a_corrupt_block();
    ck_assert(world_view(world, 1, 0).is_restorable && !world_view(world, 1, 0).is_tainted);
    assert_get(2, ERR_OK);
    expect(world_put(world, 0, key_of(1), "first"), ERR_OK);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, CN_FAMILY_OBJECTS, cn_key_slice(&key), buf_slice(record), NULL);
    store(1, batch);
    kv_memory_mend(world->nodes[1].store);
    buf_unref(record);
    world_advance(world, 2000000);
    scrub(1);
    assert_healed_without(6, 7);
}
END_TEST

START_TEST(the_last_replica_does_not_wait_for_ever_for_a_block_that_is_not_dropped)
{
    buf_unref(inherit_an_entry_over_a_corrupt_block());
    world_advance(world, 590000000);
    ck_assert(!world_view(world, 1, 0).is_tainted);
    world_advance(world, 10000000);
    ck_assert(world_view(world, 1, 0).is_tainted);
}
END_TEST

START_TEST(new_metadata_does_not_spread_the_corrupt_value_of_the_head)
{
    struct wire_put restamp = {.step = WIRE_PUT_RESTAMP, .meta = slice_of_text("new")};
    flip(1, 5);
    assert_refused(world, send_put(key_of(5), slice_of(NULL, 0), restamp), ERR_NOT_READY);
    world_advance(world, 4000000);
    expect(send_put(key_of(5), slice_of(NULL, 0), restamp), ERR_OK);
    assert_get(5, ERR_OK);
}
END_TEST

START_TEST(storing_a_lost_object_again_ends_the_alarm_at_once)
{
    reconfigure("1");
    expect(world_put(world, 0, key_of(5), "second"), ERR_OK);
    world_advance(world, 300000);
    flip(1, 5);
    scrub(1);
    ck_assert_uint_eq(flags(1), WIRE_REPORT_ROTTEN | WIRE_REPORT_LOST);
    expect(world_put(world, 0, key_of(5), "first"), ERR_OK);
    world_advance(world, 1000000);
    ck_assert_uint_eq(flags(1), 0);
}
END_TEST

static void drop_key(struct cn_key key)
{
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete(batch, CN_FAMILY_OBJECTS, cn_key_slice(&key));
    store(1, batch);
}

START_TEST(a_key_and_its_newest_version_are_restored_from_each_other)
{
    struct origin ids[3];
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    for (unsigned i = 0; i < ARRAY_COUNT(ids); i++)
        ids[i] = expect(world_put(world, 0, key_of(i), "second"), ERR_OK);
    world_advance(world, 300000);
    size_t records = world_rows(world, 1, CN_FAMILY_OBJECTS, 0);
    drop_key(record_key(0));
    drop_key(cn_key_version(0, WORLD_BUCKET, slice_of_text(key_of(1)), ids[1]));
    drop_key(record_key(2));
    drop_key(cn_key_version(0, WORLD_BUCKET, slice_of_text(key_of(2)), ids[2]));
    scrub(1);
    restart_from_node_1();
    ck_assert_uint_eq(flags(1), 0);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_OBJECTS, 0), records - 1);
    assert_value(world, world_get(world, 0, key_of(0)), "second");
    assert_value(world, send_get(key_of(1), (struct wire_get){.id = ids[1], .want_value = true}),
                 "second");
    assert_get(2, ERR_OK); /* both are lost: the older version is the current one */
}
END_TEST

START_TEST(a_replica_that_missed_a_split_gives_the_records_of_the_new_chain)
{
    reconfigure("1");
    ck_assert(world_split_now(world));
    world_advance(world, 300000);
    size_t records = world_rows(world, 1, CN_FAMILY_OBJECTS, 1);
    struct cn_key from = cn_key_chain(1);
    struct cn_key to = cn_key_chain(2);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete_range(batch, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    store(1, batch);
    world_scrub(world, 1, 1);
    world_advance(world, 4000000);
    ck_assert_uint_gt(records, 0);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_OBJECTS, 1), records);
    ck_assert_uint_eq(world->nodes[1].flags[1] & WIRE_REPORT_ROTTEN, 0);
}
END_TEST

/* The donor also has the other half's records, which lie between the lost ones. */
START_TEST(a_replica_that_missed_a_split_gives_the_records_of_the_old_chain)
{
    reconfigure("1");
    ck_assert(world_split_now(world));
    world_advance(world, 300000);
    for (uint32_t chain = 0; chain < 2; chain++)
        for (unsigned i = 0; i < 8; i++) /* the chain deletes the other half once both commit */
            (void)world_put(world, chain, key_of(OBJECTS + i), "first");
    world_advance(world, 4000000);
    size_t records = world_rows(world, 1, CN_FAMILY_OBJECTS, 0);
    ck_assert_uint_eq(records + world_rows(world, 1, CN_FAMILY_OBJECTS, 1), OBJECTS + 8);
    drop(1, 0, OBJECTS);
    ck_assert_uint_lt(world_rows(world, 1, CN_FAMILY_OBJECTS, 0) + 3, records);
    scrub(1);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_OBJECTS, 0), records);
    ck_assert_uint_eq(flags(1), 0);
}
END_TEST

START_TEST(a_loss_after_the_restart_is_not_given_up)
{
    world_crash(world, 2, SIZE_MAX);
    reconfigure("1");
    drop(1, 5, 6);
    scrub(1);
    restart_from_node_1();
    assert_get(5, ERR_NO_KEY);
    drop(1, 6, 7);
    scrub(1);
    assert_get(6, ERR_CORRUPT);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        replicas_that_are_all_damaged_repair_each_other,
        a_flipped_bit_in_an_inline_value_is_repaired,
        a_corrupt_record_that_is_deleted_before_its_repair_does_not_return,
        the_last_replica_takes_from_a_stale_one_what_it_lacks_and_nothing_that_was_deleted,
        records_that_a_scan_missed_and_that_were_deleted_since_do_not_return,
        records_that_vanished_return_although_the_chain_keeps_changing,
        no_outcome_says_that_a_vanished_record_is_absent,
        an_older_version_is_not_taken_for_the_lost_one,
        a_corrupt_block_is_dropped_and_its_records_return_with_a_donor,
        a_record_of_a_newer_table_behind_a_corrupt_block_need_not_be_elsewhere,
        an_older_version_does_not_return_in_place_of_a_record_of_a_corrupt_block,
        a_record_that_the_head_replaces_in_the_tails_gap_does_not_stall_the_repair,
        a_node_that_did_not_answer_is_asked_again,
        a_replica_with_gaps_never_calls_their_records_absent,
        a_record_whose_deletion_was_pending_in_a_gap_does_not_return,
        records_that_are_corrupt_everywhere_are_named_and_given_up_by_a_restart,
        records_that_vanished_are_given_up_by_a_restart_and_by_no_other_new_row,
        a_corrupt_block_that_is_given_up_stays_so_through_the_rewrite_of_the_store,
        the_last_replica_refuses_an_update_of_a_corrupt_record_until_it_is_repaired,
        the_last_replica_applies_an_inherited_entry_over_a_corrupt_record,
        a_block_that_is_unreadable_for_a_while_costs_the_last_replica_nothing,
        the_last_replica_does_not_wait_for_ever_for_a_block_that_is_not_dropped,
        new_metadata_does_not_spread_the_corrupt_value_of_the_head,
        storing_a_lost_object_again_ends_the_alarm_at_once,
        a_key_and_its_newest_version_are_restored_from_each_other,
        a_replica_that_missed_a_split_gives_the_records_of_the_new_chain,
        a_replica_that_missed_a_split_gives_the_records_of_the_old_chain,
        a_loss_after_the_restart_is_not_given_up,
    };
    return fixture_run("chain_record_repair", tests, ARRAY_COUNT(tests), set_up);
}
