/* What a node refuses of an operator who reads, recovers or discards a set-aside copy (R62). */
#include "base/text.h"
#include "chainnode/core/format/rows_sum.h"
#include "tests/scenario/chain/lib/set_aside_copy.h"

enum { SETTLE_US = 1000000, STEP_US = 1000 };

static void store_record(unsigned family, struct cn_key key, const char *value)
{
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, family, cn_key_slice(&key), slice_of_text(value), NULL);
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, batch), ERR_OK);
    kv_memory_sync(world->nodes[1].store);
    kv_batch_free(batch);
}

static void assert_first_object(struct wire_copy copy, const char *key)
{
    uint64_t request = aside_ask(aside_order(copy, WIRE_RESCUE_NEXT));
    ck_assert(
        slice_equal(expect_reply(request, WIRE_RESCUED)->u.rescued.object.key, slice_of_text(key)));
}

static void restart_node(void)
{
    world_advance(world, SETTLE_US);
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 1);
    world_advance(world, SETTLE_US);
}

START_TEST(a_node_without_a_map_does_not_say_that_it_has_no_copies)
{
    (void)aside_return();
    world_crash(world, 1, SIZE_MAX);
    world_start(world, 1);
    assert_refused(world, aside_ask((struct wire_rescue){0}), ERR_NOT_READY);
    world_push(world, 1);
    ck_assert_uint_eq(aside_listed().objects, ASIDE_OBJECTS);
}
END_TEST

START_TEST(a_step_of_a_later_release_is_not_taken_for_a_discard)
{
    struct wire_rescue order = aside_order(aside_return(), WIRE_RESCUE_DISCARD);
    order.step = WIRE_RESCUE_GIVE_UP + 1;
    assert_refused(world, aside_ask(order), ERR_UNSUPPORTED);
    world_advance(world, SETTLE_US);
    ck_assert_int_eq(aside_listed().state, WIRE_COPY_SET_ASIDE);
}
END_TEST

START_TEST(a_listing_cannot_go_on_from_a_key_that_is_not_utf8)
{
    struct wire_rescue next = aside_order(aside_return(), WIRE_RESCUE_NEXT);
    next.bucket = WORLD_BUCKET;
    next.key = slice_of_text("lost-\xff");
    assert_refused(world, aside_ask(next), ERR_INVALID);
}
END_TEST

/* A listing of half a copy would pass for a complete one. */
START_TEST(a_copy_is_neither_read_nor_discarded_while_it_is_being_set_aside)
{
    world_restart(world, 1);
    for (uint64_t us = 0; us < SETTLE_US && aside_listed().number == 0; us += STEP_US)
        world_advance(world, STEP_US);
    struct wire_copy copy = aside_listed();
    ck_assert_int_eq(copy.state, WIRE_COPY_MOVING);
    for (unsigned step = WIRE_RESCUE_NEXT; step <= WIRE_RESCUE_DISCARD; step++)
        assert_refused(world, aside_ask(aside_order(copy, (enum wire_rescue_step)step)), ERR_BUSY);

    world_event(world, 1, &(struct cn_event){.kind = CN_EVENT_SPACE, .is_full = true});
    ck_assert_uint_eq(aside_listed().flags & WIRE_COPY_NO_SPACE, WIRE_COPY_NO_SPACE);
    world_event(world, 1, &(struct cn_event){.kind = CN_EVENT_SPACE, .is_full = false});
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(aside_listed().objects, ASIDE_OBJECTS);
    assert_first_object(copy, "lost-a");
}
END_TEST

START_TEST(a_chunk_that_is_missing_unreadable_or_too_short_is_refused)
{
    struct wire_copy copy = aside_return();
    struct wire_rescue chunk = aside_order(copy, WIRE_RESCUE_CHUNK);
    struct cn_key key = aside_key(copy, CN_FAMILY_CHUNKS, 0);
    struct kv_memory *store = world->nodes[1].store;
    chunk.upload = (struct id128){0, ASIDE_UPLOAD};
    world->are_disks_broken = true;
    ck_assert(kv_memory_damage(store, CN_FAMILY_CHUNKS, cn_key_slice(&key)));
    assert_refused(world, aside_ask(chunk), ERR_CORRUPT);
    store_record(CN_FAMILY_CHUNKS, key, "short");
    assert_refused(world, aside_ask(chunk), ERR_CORRUPT);
    ck_assert(kv_memory_lose(store, CN_FAMILY_CHUNKS, cn_key_slice(&key)));
    assert_refused(world, aside_ask(chunk), ERR_CORRUPT);
    chunk.index = 1;
    ck_assert(slice_equal(buf_slice(expect_reply(aside_ask(chunk), WIRE_RESCUED)->payload),
                          slice_of_text("rest")));
}
END_TEST

START_TEST(a_read_error_fails_the_listing_and_does_not_shorten_it)
{
    struct wire_copy copy = aside_return();
    struct cn_key key = aside_key(copy, CN_FAMILY_OBJECTS, 0);
    world->are_disks_broken = true;
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_IO);
    assert_refused(world, aside_ask(aside_order(copy, WIRE_RESCUE_NEXT)), ERR_CORRUPT);
    kv_memory_mend(world->nodes[1].store);
    assert_first_object(copy, "lost-a");
    ck_assert_uint_eq(aside_listed().flags, 0);
}
END_TEST

START_TEST(a_disk_that_fails_while_a_copy_is_set_aside_halts_the_node_and_loses_nothing)
{
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text("lost-b"));
    world->are_disks_broken = true;
    world_restart(world, 1);
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_IO);
    world_advance(world, SETTLE_US);
    ck_assert_int_eq(world->nodes[1].halted, ERR_DISK_LOST);
    world_crash(world, 1, SIZE_MAX);
    kv_memory_mend(world->nodes[1].store);
    ck_assert_uint_eq(aside_return().flags, 0);
}
END_TEST

/* Returns the chunk's record, for the test to make it readable again. */
static struct buf *return_with_unreadable_chunk(struct cn_key key)
{
    struct buf *record;
    world->are_disks_broken = true;
    world_restart(world, 1);
    ck_assert_int_eq(kv_get(&world->nodes[1].kv, CN_FAMILY_CHUNKS, cn_key_slice(&key), &record),
                     ERR_OK);
    ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_CHUNKS, cn_key_slice(&key)));
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(aside_listed().flags & WIRE_COPY_UNREADABLE, WIRE_COPY_UNREADABLE);
    ck_assert(world_view(world, 1, 0).is_blocked);
    return record;
}

START_TEST(an_unreadable_chunk_is_set_aside_when_it_can_be_read_again)
{
    struct cn_key key = cn_key_chunk(0, (struct id128){0, ASIDE_UPLOAD}, 0);
    struct buf *record = return_with_unreadable_chunk(key);
    world_crash(world, 1, SIZE_MAX);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, CN_FAMILY_CHUNKS, cn_key_slice(&key), buf_slice(record), NULL);
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, batch), ERR_OK);
    kv_batch_free(batch);
    buf_unref(record);
    struct wire_rescue chunk = aside_order(aside_return(), WIRE_RESCUE_CHUNK);
    chunk.upload = (struct id128){0, ASIDE_UPLOAD};
    ck_assert(slice_equal(buf_slice(expect_reply(aside_ask(chunk), WIRE_RESCUED)->payload),
                          slice_of_text("chunk")));
    ck_assert(!world_view(world, 1, 0).is_blocked);
}
END_TEST

START_TEST(an_operator_can_give_up_a_chunk_that_stays_unreadable)
{
    buf_unref(return_with_unreadable_chunk(cn_key_chunk(0, (struct id128){0, ASIDE_UPLOAD}, 0)));
    (void)expect_reply(aside_ask(aside_order(aside_listed(), WIRE_RESCUE_DISCARD)), WIRE_RESCUED);
    world_advance(world, SETTLE_US);
    world_row_push(world, 0, "2", 1);
    world_advance(world, SETTLE_US);
    ck_assert(world->rows[0].is_synced);
}
END_TEST

static void return_with_hidden_records(void)
{
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text("lost-b"));
    world->are_disks_broken = true;
    world_restart(world, 1);
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_OK);
    world_advance(world, SETTLE_US);
}

static void assert_stopped_at_hidden_records(void)
{
    ck_assert_uint_eq(aside_listed().flags, WIRE_COPY_UNREADABLE | WIRE_COPY_INCOMPLETE);
    ck_assert_uint_eq(aside_listed().objects, 1);
    ck_assert(world_view(world, 1, 0).is_blocked);
}

START_TEST(records_that_the_store_hides_are_set_aside_when_they_can_be_read_again)
{
    return_with_hidden_records();
    assert_stopped_at_hidden_records();
    world_crash(world, 1, SIZE_MAX);
    kv_memory_mend(world->nodes[1].store);
    return_with_hidden_records();
    assert_stopped_at_hidden_records();
    world_crash(world, 1, SIZE_MAX);
    kv_memory_mend(world->nodes[1].store);
    (void)aside_return();
}
END_TEST

START_TEST(hidden_records_are_noticed_without_a_replica_checksum)
{
    struct cn_key key = cn_key_sum(0);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete(batch, CN_FAMILY_META, cn_key_slice(&key));
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, batch), ERR_OK);
    kv_batch_free(batch);
    return_with_hidden_records();
    assert_stopped_at_hidden_records();
}
END_TEST

START_TEST(an_operator_can_give_up_records_that_stay_hidden)
{
    return_with_hidden_records();
    assert_stopped_at_hidden_records();
    (void)expect_reply(aside_ask(aside_order(aside_listed(), WIRE_RESCUE_DISCARD)), WIRE_RESCUED);
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(aside_listed().number, 0);
    ck_assert(!world_view(world, 1, 0).is_blocked);
}
END_TEST

static struct wire_copy copy_with_a_skipped_record(void)
{
    struct wire_copy copy = aside_return();
    world->are_disks_broken = true;
    store_record(CN_FAMILY_OBJECTS, aside_key(copy, CN_FAMILY_OBJECTS, 0), "?");
    assert_first_object(copy, "lost-b");
    return copy;
}

START_TEST(a_copy_with_a_record_that_cannot_be_decoded_is_never_recovered)
{
    struct wire_copy copy = copy_with_a_skipped_record();
    ck_assert_uint_eq(aside_listed().flags, WIRE_COPY_UNREADABLE | WIRE_COPY_INCOMPLETE);
    assert_refused(world, aside_ask(aside_order(copy, WIRE_RESCUE_RECOVERED)), ERR_CORRUPT);
    /* Only INCOMPLETE is stored. The listing that precedes each order finds the record again. */
    restart_node();
    ck_assert_uint_eq(aside_listed().flags, WIRE_COPY_INCOMPLETE);
    assert_first_object(copy, "lost-b");
    assert_refused(world, aside_ask(aside_order(copy, WIRE_RESCUE_RECOVERED)), ERR_CORRUPT);
}
END_TEST

static void enable_object_lock(void)
{
    world->versioning = WIRE_VERSIONING_ON;
    world->object_lock = true;
    world->time_ms = world->clock_ms = 1000;
    push_map();
}

START_TEST(an_unreadable_copy_is_not_discarded_while_any_bucket_has_object_lock)
{
    struct wire_copy copy = copy_with_a_skipped_record();
    enable_object_lock();
    uint64_t request = aside_ask(aside_order(copy, WIRE_RESCUE_DISCARD));
    assert_refused(world, request, ERR_PROTECTED);
    struct slice text = world_reply(world, request)->u.refused.text;
    char said[300];
    text_format(said, sizeof said, "%.*s", (int)text.length, (const char *)text.data);
    ck_assert_ptr_nonnull(strstr(said, "start the node empty"));
    world_advance(world, SETTLE_US);
    assert_first_object(copy, "lost-b");
}
END_TEST

static struct cn_key first_chunk(void)
{
    return cn_key_chunk(0, (struct id128){0, ASIDE_UPLOAD}, 0);
}

static uint64_t ask_discard(void)
{
    return aside_ask(aside_order(aside_listed(), WIRE_RESCUE_DISCARD));
}

START_TEST(object_lock_does_not_keep_a_copy_that_lacks_only_an_unlocked_chunk)
{
    buf_unref(return_with_unreadable_chunk(first_chunk()));
    enable_object_lock();
    assert_refused(world, aside_ask(aside_order(aside_listed(), WIRE_RESCUE_RECOVERED)),
                   ERR_CORRUPT);
    (void)expect_reply(ask_discard(), WIRE_RESCUED);
    world_advance(world, SETTLE_US);
    world_row_push(world, 0, "2", 1);
    world_advance(world, SETTLE_US);
    ck_assert(world->rows[0].is_synced);
}
END_TEST

START_TEST(after_a_start_such_a_copy_is_kept_until_its_records_are_read_again)
{
    buf_unref(return_with_unreadable_chunk(first_chunk()));
    enable_object_lock();
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 1);
    assert_refused(world, ask_discard(), ERR_BUSY);
    world_advance(world, SETTLE_US);
    (void)expect_reply(ask_discard(), WIRE_RESCUED);
}
END_TEST

START_TEST(object_lock_keeps_a_copy_with_an_unreadable_chunk_and_hidden_records)
{
    struct cn_key kept = cn_key_object(0, WORLD_BUCKET, slice_of_text("kept"));
    buf_unref(return_with_unreadable_chunk(first_chunk()));
    enable_object_lock();
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 1);
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&kept), ERR_OK);
    world_advance(world, SETTLE_US);
    assert_refused(world, ask_discard(), ERR_PROTECTED);
}
END_TEST

START_TEST(object_lock_keeps_a_copy_with_an_unreadable_chunk_and_no_checksum)
{
    struct cn_key key = cn_key_sum(0);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete(batch, CN_FAMILY_META, cn_key_slice(&key));
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, batch), ERR_OK);
    kv_batch_free(batch);
    buf_unref(return_with_unreadable_chunk(first_chunk()));
    enable_object_lock();
    assert_refused(world, ask_discard(), ERR_PROTECTED);
}
END_TEST

START_TEST(object_lock_keeps_a_copy_with_an_unreadable_chunk_once_a_listing_skips_a_record)
{
    buf_unref(return_with_unreadable_chunk(first_chunk()));
    enable_object_lock();
    struct wire_copy copy = aside_listed();
    store_record(CN_FAMILY_OBJECTS, aside_key(copy, CN_FAMILY_OBJECTS, 0), "?");
    assert_first_object(copy, "lost-b");
    assert_refused(world, ask_discard(), ERR_PROTECTED);
}
END_TEST

static void lose_locked_objects(void)
{
    world->retention = WIRE_PROTECT_COMPLIANCE;
    enable_object_lock();
    world_advance(world, SETTLE_US);
    aside_lose_objects();
}

/* The client can recover the two small versions, and so finds only those. */
START_TEST(a_locked_version_with_an_unreadable_chunk_is_not_discarded)
{
    buf_unref(return_with_unreadable_chunk(first_chunk()));
    struct wire_copy copy = aside_listed();
    ck_assert_uint_eq(copy.locked, ASIDE_OBJECTS);
    struct wire_rescue chunk = aside_order(copy, WIRE_RESCUE_CHUNK);
    chunk.upload = (struct id128){0, ASIDE_UPLOAD};
    assert_refused(world, aside_ask(chunk), ERR_CORRUPT);
    struct wire_rescue discard = aside_order(copy, WIRE_RESCUE_DISCARD);
    for (; discard.locked < ASIDE_OBJECTS; discard.locked++)
        assert_refused(world, aside_ask(discard), ERR_PROTECTED);
    restart_node();
    discard.locked = ASIDE_OBJECTS - 1;
    assert_refused(world, aside_ask(discard), ERR_PROTECTED);
    ck_assert_uint_eq(aside_listed().locked, ASIDE_OBJECTS);
    ck_assert(world_view(world, 1, 0).is_blocked);
}
END_TEST

START_TEST(a_recovered_copy_stays_readable_until_it_is_discarded)
{
    struct wire_copy copy = aside_return();
    (void)expect_reply(aside_ask(aside_order(copy, WIRE_RESCUE_RECOVERED)), WIRE_RESCUED);
    restart_node();
    ck_assert_int_eq(aside_listed().state, WIRE_COPY_RECOVERED);
    assert_first_object(copy, "lost-a");
    (void)expect_reply(aside_ask(aside_order(copy, WIRE_RESCUE_DISCARD)), WIRE_RESCUED);
    assert_refused(world, aside_ask(aside_order(copy, WIRE_RESCUE_NEXT)), ERR_NOT_FOUND);
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(aside_listed().number, 0);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        a_node_without_a_map_does_not_say_that_it_has_no_copies,
        a_step_of_a_later_release_is_not_taken_for_a_discard,
        a_listing_cannot_go_on_from_a_key_that_is_not_utf8,
        a_copy_is_neither_read_nor_discarded_while_it_is_being_set_aside,
        a_chunk_that_is_missing_unreadable_or_too_short_is_refused,
        a_read_error_fails_the_listing_and_does_not_shorten_it,
        a_disk_that_fails_while_a_copy_is_set_aside_halts_the_node_and_loses_nothing,
        an_unreadable_chunk_is_set_aside_when_it_can_be_read_again,
        an_operator_can_give_up_a_chunk_that_stays_unreadable,
        records_that_the_store_hides_are_set_aside_when_they_can_be_read_again,
        hidden_records_are_noticed_without_a_replica_checksum,
        an_operator_can_give_up_records_that_stay_hidden,
        a_copy_with_a_record_that_cannot_be_decoded_is_never_recovered,
        an_unreadable_copy_is_not_discarded_while_any_bucket_has_object_lock,
        object_lock_does_not_keep_a_copy_that_lacks_only_an_unlocked_chunk,
        after_a_start_such_a_copy_is_kept_until_its_records_are_read_again,
        object_lock_keeps_a_copy_with_an_unreadable_chunk_and_hidden_records,
        object_lock_keeps_a_copy_with_an_unreadable_chunk_and_no_checksum,
        object_lock_keeps_a_copy_with_an_unreadable_chunk_once_a_listing_skips_a_record,
        a_recovered_copy_stays_readable_until_it_is_discarded,
    };
    const TTest *const locked[] = {a_locked_version_with_an_unreadable_chunk_is_not_discarded};
    return fixture_run("chain_rescue_errors", tests, ARRAY_COUNT(tests), aside_lose_objects) |
           fixture_run("chain_rescue_locked", locked, ARRAY_COUNT(locked), lose_locked_objects);
}
