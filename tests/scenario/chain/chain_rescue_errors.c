/* What a node refuses of an operator who reads, recovers or discards a set-aside copy (R62), and
 * the copies that earlier releases have left. */
#include "base/bytes.h"
#include "base/text.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_sum.h"
#include "tests/scenario/chain/lib/set_aside_copy.h"
#include "tests/scenario/salvage/salvaged.h"

enum { SETTLE_US = 1000000 };

#define WITHOUT_A "lost-b=b lost-large=chunkrest"

static struct cn_key key_of(const char *name)
{
    return cn_key_object(0, WORLD_BUCKET, slice_of_text(name));
}

static struct cn_key first_chunk(void)
{
    return cn_key_chunk(0, (struct id128){0, ASIDE_UPLOAD}, 0);
}

static struct kv_memory *folder(void)
{
    return aside_folder(1, aside_listed(), NULL);
}

static void join(void)
{
    world_row_push(world, 0, "2", 1);
    world_advance(world, SETTLE_US);
    ck_assert(world->rows[0].is_synced);
}

static void return_and_join(void)
{
    world_restart(world, 1);
    join();
}

static uint64_t ask_discard(void)
{
    return aside_ask(aside_order(aside_listed(), WIRE_RESCUE_DISCARD));
}

static void assert_text_has(uint64_t request, const char *part)
{
    struct slice text = world_reply(world, request)->u.refused.text;
    char said[300];
    text_format(said, sizeof said, "%.*s", (int)text.length, (const char *)text.data);
    ck_assert_msg(strstr(said, part) != NULL, "%s", said);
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
    world->nodes[1].are_folders_held = true;
    world_restart(world, 1);
    world_advance(world, SETTLE_US);
    struct wire_copy copy = aside_listed();
    ck_assert_int_eq(copy.state, WIRE_COPY_MOVING);
    for (unsigned step = WIRE_RESCUE_NEXT; step <= WIRE_RESCUE_DISCARD; step++)
        assert_refused(world, aside_ask(aside_order(copy, (enum wire_rescue_step)step)), ERR_BUSY);
    world->nodes[1].are_folders_held = false;
    world_advance(world, SETTLE_US);
    ck_assert_str_eq(aside_offers(1, copy), ASIDE_OFFERS);
}
END_TEST

START_TEST(a_chunk_that_is_missing_unreadable_or_too_short_is_refused)
{
    const char *offers = "lost-a=a lost-b=b lost-large=!rest";
    struct wire_copy copy = aside_return();
    struct cn_key key = first_chunk();
    buf_unref(aside_damage(folder(), CN_FAMILY_CHUNKS, key));
    ck_assert_str_eq(aside_offers(1, copy), offers);
    aside_store(folder(), CN_FAMILY_CHUNKS, key, slice_of_text("short"));
    ck_assert_str_eq(aside_offers(1, copy), offers);
    ck_assert(kv_memory_lose(folder(), CN_FAMILY_CHUNKS, cn_key_slice(&key)));
    ck_assert_str_eq(aside_offers(1, copy), offers);
}
END_TEST

START_TEST(a_listing_that_a_read_error_has_shortened_does_not_count)
{
    struct wire_copy copy = aside_return();
    struct cn_key key = key_of("lost-a");
    kv_memory_cut(folder(), CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_IO);
    (void)aside_offers(1, copy);
    assert_refused(world, aside_ask(aside_order(copy, WIRE_RESCUE_RECOVERED)), ERR_CORRUPT);
    aside_mend(1);
    restart_node();
    ck_assert_str_eq(aside_offers(1, copy), ASIDE_OFFERS);
    (void)expect_reply(aside_ask(aside_order(copy, WIRE_RESCUE_RECOVERED)), WIRE_RESCUED);
}
END_TEST

START_TEST(a_disk_that_fails_while_a_copy_is_counted_loses_nothing)
{
    struct cn_key key = key_of("lost-a");
    world->are_disks_broken = true;
    world_restart(world, 1);
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_IO);
    world_advance(world, SETTLE_US);
    world_crash(world, 1, SIZE_MAX);
    aside_mend(1);
    ck_assert_str_eq(aside_offers(1, aside_return()), ASIDE_OFFERS);
}
END_TEST

/* Returns the chunk's record, for the test to make it readable again. */
static struct buf *return_with_unreadable_chunk(void)
{
    struct buf *record = aside_damage(world->nodes[1].store, CN_FAMILY_CHUNKS, first_chunk());
    return_and_join();
    ck_assert_str_eq(aside_offers(1, aside_listed()), "lost-a=a lost-b=b lost-large=!rest");
    return record;
}

START_TEST(an_unreadable_chunk_is_offered_when_it_can_be_read_again)
{
    struct buf *record = return_with_unreadable_chunk();
    aside_store(folder(), CN_FAMILY_CHUNKS, first_chunk(), buf_slice(record));
    buf_unref(record);
    ck_assert_str_eq(aside_offers(1, aside_listed()), ASIDE_OFFERS);
}
END_TEST

START_TEST(an_operator_can_give_up_a_chunk_that_stays_unreadable)
{
    buf_unref(return_with_unreadable_chunk());
    aside_discard(1, aside_listed());
    ck_assert_uint_eq(aside_folders(1), 0);
}
END_TEST

/* A store that takes a read error for the end of its records. */
static void return_with_records_hidden_from(const char *name)
{
    struct cn_key key = key_of(name);
    world->are_disks_broken = true;
    world_restart(world, 1);
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_OK);
    world_advance(world, SETTLE_US);
    ck_assert_int_eq(aside_listed().state, WIRE_COPY_SET_ASIDE);
    ck_assert_uint_eq(aside_listed().flags, WIRE_COPY_UNREADABLE | WIRE_COPY_INCOMPLETE);
    kv_memory_mend(world->nodes[1].store);
    join();
}

START_TEST(records_that_the_store_hides_are_offered_when_they_can_be_read_again)
{
    return_with_records_hidden_from("lost-b");
    restart_node();
    ck_assert_str_eq(aside_offers(1, aside_listed()), "lost-a=a");
    aside_mend(1);
    restart_node();
    ck_assert_uint_eq(aside_count(1, 0), ASIDE_OBJECTS);
}
END_TEST

START_TEST(a_copy_of_which_nothing_can_be_read_is_not_deleted_as_empty)
{
    return_with_records_hidden_from("kept");
    restart_node();
    ck_assert_uint_eq(aside_listed().objects, 0);
    aside_mend(1);
    restart_node();
    ck_assert_uint_eq(aside_count(1, 0), ASIDE_OBJECTS);
}
END_TEST

START_TEST(hidden_records_are_noticed_without_a_replica_checksum)
{
    struct cn_key key = cn_key_sum(0);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete(batch, CN_FAMILY_META, cn_key_slice(&key));
    ck_assert_int_eq(kv_memory_apply(world->nodes[1].store, batch), ERR_OK);
    kv_batch_free(batch);
    return_with_records_hidden_from("lost-b");
}
END_TEST

START_TEST(an_operator_can_give_up_records_that_stay_hidden)
{
    return_with_records_hidden_from("lost-b");
    (void)expect_reply(aside_ask(aside_order(aside_listed(), WIRE_RESCUE_DISCARD)), WIRE_RESCUED);
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(aside_listed().number, 0);
    ck_assert(!world_view(world, 1, 0).is_blocked);
}
END_TEST

static struct wire_copy copy_with_a_skipped_record(void)
{
    struct wire_copy copy = aside_return();
    aside_store(folder(), CN_FAMILY_OBJECTS, key_of("lost-a"), slice_of_text("?"));
    ck_assert_str_eq(aside_offers(1, copy), WITHOUT_A);
    return copy;
}

START_TEST(a_copy_with_a_record_that_cannot_be_decoded_is_never_recovered)
{
    struct wire_copy copy = copy_with_a_skipped_record();
    ck_assert_uint_eq(aside_listed().flags, WIRE_COPY_UNREADABLE | WIRE_COPY_INCOMPLETE);
    assert_refused(world, aside_ask(aside_order(copy, WIRE_RESCUE_RECOVERED)), ERR_CORRUPT);
    restart_node();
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

START_TEST(with_object_lock_an_unreadable_copy_is_discarded_only_after_its_folder_is_moved_away)
{
    (void)copy_with_a_skipped_record();
    enable_object_lock();
    uint64_t request = ask_discard();
    assert_refused(world, request, ERR_PROTECTED);
    assert_text_has(request, "move its folder preserved/1 elsewhere");
    world_advance(world, SETTLE_US);
    ck_assert_str_eq(aside_offers(1, aside_listed()), WITHOUT_A);
    world_crash(world, 1, SIZE_MAX);
    kv_memory_set_folder(world->nodes[1].store, 1, NULL);
    return_and_join();
    ck_assert_uint_eq(aside_listed().flags, WIRE_COPY_UNREADABLE | WIRE_COPY_INCOMPLETE);
    request = aside_ask(aside_order(aside_listed(), WIRE_RESCUE_NEXT));
    assert_refused(world, request, ERR_NO_KEY);
    assert_text_has(request, "preserved/1 is missing");
    assert_refused(world, aside_ask(aside_order(aside_listed(), WIRE_RESCUE_RECOVERED)),
                   ERR_CORRUPT);
    aside_discard(1, aside_listed());
    ck_assert_uint_eq(aside_listed().number, 0);
}
END_TEST

START_TEST(object_lock_does_not_keep_a_copy_that_lacks_only_an_unlocked_chunk)
{
    buf_unref(return_with_unreadable_chunk());
    enable_object_lock();
    (void)expect_reply(ask_discard(), WIRE_RESCUED);
}
END_TEST

START_TEST(after_a_start_such_a_copy_is_kept_until_its_records_are_read_again)
{
    buf_unref(return_with_unreadable_chunk());
    enable_object_lock();
    world_crash(world, 1, SIZE_MAX);
    world->nodes[1].are_folders_held = true;
    world_restart(world, 1);
    assert_refused(world, ask_discard(), ERR_BUSY);
    world->nodes[1].are_folders_held = false;
    world_advance(world, SETTLE_US);
    (void)expect_reply(ask_discard(), WIRE_RESCUED);
}
END_TEST

START_TEST(object_lock_keeps_a_copy_with_an_unreadable_chunk_and_hidden_records)
{
    struct cn_key kept = key_of("kept");
    buf_unref(return_with_unreadable_chunk());
    enable_object_lock();
    kv_memory_cut(folder(), CN_FAMILY_OBJECTS, cn_key_slice(&kept), ERR_OK);
    restart_node();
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
    buf_unref(return_with_unreadable_chunk());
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
}
END_TEST

START_TEST(a_recovered_copy_stays_readable_until_it_is_discarded)
{
    struct wire_copy copy = aside_return();
    (void)expect_reply(aside_ask(aside_order(copy, WIRE_RESCUE_RECOVERED)), WIRE_RESCUED);
    restart_node();
    ck_assert_int_eq(aside_listed().state, WIRE_COPY_RECOVERED);
    ck_assert_str_eq(aside_offers(1, copy), ASIDE_OFFERS);
    (void)expect_reply(aside_ask(aside_order(copy, WIRE_RESCUE_DISCARD)), WIRE_RESCUED);
    assert_refused(world, aside_ask(aside_order(copy, WIRE_RESCUE_NEXT)), ERR_NOT_FOUND);
    world_advance(world, SETTLE_US);
    ck_assert_uint_eq(aside_listed().number, 0);
}
END_TEST

/* ---- the format of earlier releases ---- */

enum { MOVED = CN_SET_ASIDE_FIRST };

static struct cn_key meta_key(char kind, uint32_t number)
{
    struct cn_key key = cn_key_state(number);
    key.bytes[0] = (uint8_t)kind;
    return key;
}

/* `name` is that of an object, or NULL for a chunk. Returns the new key. */
static struct cn_key move_record(unsigned family, struct cn_key from, const char *name)
{
    struct kv_memory *store = world->nodes[1].store;
    const struct kv kv = kv_memory_interface(store);
    struct cn_key to = from;
    struct cn_object_row row;
    struct buf *record;
    ck_assert_int_eq(kv_get(&kv, family, cn_key_slice(&from), &record), ERR_OK);
    bytes_put_u32(to.bytes, MOVED);
    if (name != NULL && cn_object_row_decode(buf_slice(record), &row))
        to = cn_key_multi(MOVED, WORLD_BUCKET, slice_of_text(name),
                          (struct id128){row.version.epoch, row.version.lsn});
    aside_store(store, family, to, buf_slice(record));
    ck_assert(kv_memory_lose(store, family, cn_key_slice(&from)));
    buf_unref(record);
    return to;
}

/* Node 1 has moved the objects from the first-th on out of its replica, and so many chunks. Returns
 * the key of the first of these objects. */
static struct cn_key write_moved_copy(enum wire_copy_state state, unsigned first, uint32_t chunks)
{
    static const char *const names[ASIDE_OBJECTS] = {"lost-a", "lost-b", "lost-large"};
    struct kv_memory *store = world->nodes[1].store;
    const struct wire_restart restart = world->rows[0].restarts[0];
    const struct origin position = {restart.epoch - 1, restart.position.lsn + 5};
    struct cn_key key = cn_key_sum(0);
    struct kv_batch *batch = kv_batch_new();
    world->are_disks_broken = true;
    kv_batch_delete(batch, CN_FAMILY_META, cn_key_slice(&key));
    cn_state_row_put(
        batch, 0,
        &(struct cn_state_row){.committed = position, .epoch = position.epoch, .is_syncing = true});
    ck_assert_int_eq(kv_memory_apply(store, batch), ERR_OK);
    kv_batch_free(batch);
    for (unsigned i = ASIDE_OBJECTS; i-- > first;)
        key = move_record(CN_FAMILY_OBJECTS, key_of(names[i]), names[i]);
    for (uint32_t i = 0; i < chunks; i++)
        (void)move_record(CN_FAMILY_CHUNKS, cn_key_chunk(0, (struct id128){0, ASIDE_UPLOAD}, i),
                          NULL);

    const uint64_t numbers[] = {
        position.epoch,       position.lsn,          restart.epoch, restart.position.epoch,
        restart.position.lsn, ASIDE_OBJECTS - first, 11 - first,    0};
    uint8_t entry[8 + sizeof numbers] = {1, (uint8_t)state};
    for (size_t i = 0; i < ARRAY_COUNT(numbers); i++)
        bytes_put_u64(entry + 8 + 8 * i, numbers[i]);
    aside_store(store, CN_FAMILY_META, meta_key('a', MOVED), slice_of(entry, sizeof entry));
    uint8_t lineage[13] = {1};
    bytes_put_u64(lineage + 1, restart.epoch);
    if (state != WIRE_COPY_MOVING)
        aside_store(store, CN_FAMILY_META, meta_key('l', 0), slice_of(lineage, sizeof lineage));
    return key;
}

static void assert_nothing_is_left(void)
{
    restart_node();
    ck_assert_uint_eq(aside_listed().number, 0);
    ck_assert_uint_eq(aside_folders(1), 0);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_OBJECTS, MOVED), 0);
    ck_assert_uint_eq(world_rows(world, 1, CN_FAMILY_CHUNKS, MOVED), 0);
}

START_TEST(a_moved_copy_is_listed_read_and_discarded)
{
    (void)write_moved_copy(WIRE_COPY_SET_ASIDE, 0, 2);
    return_and_join();
    struct wire_copy copy = aside_listed();
    ck_assert(copy.number == MOVED && copy.flags == 0 && copy.objects == ASIDE_OBJECTS);
    ck_assert_uint_eq(aside_folders(1), 0); /* so the earlier release can still start */
    ck_assert_str_eq(aside_offers(1, copy), ASIDE_OFFERS);
    (void)expect_reply(aside_ask(aside_order(copy, WIRE_RESCUE_RECOVERED)), WIRE_RESCUED);
    restart_node();
    ck_assert_int_eq(aside_listed().state, WIRE_COPY_RECOVERED);
    aside_discard(1, copy);
    assert_nothing_is_left();
}
END_TEST

START_TEST(an_interrupted_move_loses_neither_the_records_nor_the_chunks_that_it_has_left)
{
    (void)write_moved_copy(WIRE_COPY_MOVING, 1, 1);
    return_and_join();
    for (unsigned i = 0; i < 2; i++) {
        ck_assert_str_eq(aside_offers(1, aside_listed()), WITHOUT_A);
        ck_assert_str_eq(aside_offers(1, aside_copy(1, 0, 1)), "lost-a=a");
        ck_assert_uint_eq(aside_count(1, 0), ASIDE_OBJECTS);
        restart_node();
    }
    aside_discard(1, aside_copy(1, 0, 1));
    ck_assert_str_eq(aside_offers(1, aside_listed()), WITHOUT_A);
    aside_discard(1, aside_listed());
    assert_nothing_is_left();
}
END_TEST

START_TEST(an_interrupted_discard_of_a_moved_copy_is_finished)
{
    (void)write_moved_copy(WIRE_COPY_DISCARDING, 0, 2);
    return_and_join();
    assert_nothing_is_left();
}
END_TEST

START_TEST(a_read_error_fails_the_listing_of_a_moved_copy_and_does_not_shorten_it)
{
    struct cn_key key = write_moved_copy(WIRE_COPY_SET_ASIDE, 0, 2);
    struct wire_copy copy = aside_return();
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_IO);
    assert_refused(world, aside_ask(aside_order(copy, WIRE_RESCUE_NEXT)), ERR_CORRUPT);
    aside_mend(1);
    ck_assert_str_eq(aside_offers(1, copy), ASIDE_OFFERS);
    ck_assert_uint_eq(aside_listed().flags, 0);
}
END_TEST

START_TEST(a_moved_copy_with_a_corrupt_block_is_read_on_but_never_recovered)
{
    struct cn_key key = write_moved_copy(WIRE_COPY_SET_ASIDE, 0, 2);
    struct wire_copy copy = aside_return();
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key), ERR_CORRUPT);
    ck_assert_str_eq(aside_offers(1, copy), WITHOUT_A);
    assert_refused(world, aside_ask(aside_order(copy, WIRE_RESCUE_RECOVERED)), ERR_CORRUPT);
    /* The block keeps it from being deleted completely, but there is nothing left to recover. */
    aside_discard(1, copy);
    ck_assert_int_eq(aside_listed().state, WIRE_COPY_DISCARDING);
}
END_TEST

START_TEST(object_lock_keeps_a_moved_copy_with_a_record_that_cannot_be_decoded)
{
    struct cn_key key = write_moved_copy(WIRE_COPY_SET_ASIDE, 0, 2);
    aside_store(world->nodes[1].store, CN_FAMILY_OBJECTS, key, slice_of_text("?"));
    ck_assert_str_eq(aside_offers(1, aside_return()), WITHOUT_A);
    enable_object_lock();
    uint64_t request = ask_discard();
    assert_refused(world, request, ERR_PROTECTED);
    assert_text_has(request, "start it empty");
}
END_TEST

START_TEST(a_salvage_finds_the_objects_of_a_moved_copy)
{
    (void)write_moved_copy(WIRE_COPY_SET_ASIDE, 0, 2);
    return_and_join();
    /* The fixture publishes the large object without its checksum. */
    ck_assert_str_eq(salvaged("12"), "aside:lost-a=a aside:lost-b=b aside:lost-large! kept=kept");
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
        a_listing_that_a_read_error_has_shortened_does_not_count,
        a_disk_that_fails_while_a_copy_is_counted_loses_nothing,
        an_unreadable_chunk_is_offered_when_it_can_be_read_again,
        an_operator_can_give_up_a_chunk_that_stays_unreadable,
        records_that_the_store_hides_are_offered_when_they_can_be_read_again,
        a_copy_of_which_nothing_can_be_read_is_not_deleted_as_empty,
        hidden_records_are_noticed_without_a_replica_checksum,
        an_operator_can_give_up_records_that_stay_hidden,
        a_copy_with_a_record_that_cannot_be_decoded_is_never_recovered,
        with_object_lock_an_unreadable_copy_is_discarded_only_after_its_folder_is_moved_away,
        object_lock_does_not_keep_a_copy_that_lacks_only_an_unlocked_chunk,
        after_a_start_such_a_copy_is_kept_until_its_records_are_read_again,
        object_lock_keeps_a_copy_with_an_unreadable_chunk_and_hidden_records,
        a_recovered_copy_stays_readable_until_it_is_discarded,
        a_moved_copy_is_listed_read_and_discarded,
        an_interrupted_move_loses_neither_the_records_nor_the_chunks_that_it_has_left,
        an_interrupted_discard_of_a_moved_copy_is_finished,
        a_read_error_fails_the_listing_of_a_moved_copy_and_does_not_shorten_it,
        a_moved_copy_with_a_corrupt_block_is_read_on_but_never_recovered,
        object_lock_keeps_a_moved_copy_with_a_record_that_cannot_be_decoded,
        a_salvage_finds_the_objects_of_a_moved_copy,
    };
    const TTest *const locked[] = {a_locked_version_with_an_unreadable_chunk_is_not_discarded};
    return fixture_run("chain_rescue_errors", tests, ARRAY_COUNT(tests), aside_lose_objects) |
           fixture_run("chain_rescue_locked", locked, ARRAY_COUNT(locked), lose_locked_objects);
}
