/* Content sums: rows that a disk has lost in silence are noticed before anybody believes it
 * (R38-R42). What a library loses is played by deleting rows behind the core's back. */
#include <stdlib.h>

#include "base/features.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/types/cn_internal.h"
#include "chainnode/core/types/cn_rows.h"
#include "tests/scenario/chain/lib/chain_assert.h"

enum { ROWS = 1500 };

static struct world *world;

static void set_up(void)
{
    world = world_new(4, 1);
    world->are_resyncs_full = true;
    world_row_push(world, 0, "12", 0);
    world_advance(world, 200000);
}

static void tear_down(void)
{
    world_free(world);
}

static const char *name(unsigned number)
{
    static char key[32];
    return text_format(key, sizeof key, "key%05u", number);
}

static void put_many(unsigned from, unsigned to)
{
    for (unsigned i = from; i < to; i++) {
        (void)world_put(world, 0, name(i), "value");
        if (i % 50 == 49)
            world_run(world);
    }
    world_run(world);
}

/* One chunk. */
static void put_large(unsigned number, uint64_t upload)
{
    world_stage(world, 0, name(number), upload, 0, "01234567");
    world_run(world);
    world_publish(world, 0, name(number), upload, 1, 8, 8);
    world_run(world);
}

static void change(uint32_t node, struct kv_batch *batch)
{
    world->are_disks_broken = true;
    ck_assert_int_eq(kv_memory_apply(world->nodes[node].store, batch), ERR_OK);
    kv_memory_sync(world->nodes[node].store);
    kv_batch_free(batch);
}

/* Walks from before that row end there. */
static void cut(uint32_t node, unsigned family, struct cn_key key, enum err err)
{
    world->are_disks_broken = true;
    kv_memory_cut(world->nodes[node].store, family, cn_key_slice(&key), err);
}

static struct cn_key row_of(const char *key)
{
    return cn_key_object(0, WORLD_BUCKET, slice_of_text(key));
}

static void mend(uint32_t node)
{
    kv_memory_mend(world->nodes[node].store);
    world->are_disks_broken = false;
}

static void lose_row(uint32_t node, const char *key)
{
    struct kv_batch *batch = kv_batch_new();
    struct cn_key row = cn_key_object(0, WORLD_BUCKET, slice_of_text(key));
    kv_batch_delete(batch, CN_FAMILY_OBJECTS, cn_key_slice(&row));
    change(node, batch);
}

static bool is_synced_soon(void)
{
    for (unsigned i = 0; i < 100 && !world->rows[0].is_synced; i++)
        world_advance(world, 50000);
    return world->rows[0].is_synced;
}

static bool has_alarmed(const char *words)
{
    return strstr(text_cstr(&world->alarms), words) != NULL;
}

static bool says(uint32_t node, uint32_t flag)
{
    return (world->nodes[node].flags[0] & flag) != 0;
}

/* Node 3 was a member, is stopped, and comes back to join. */
static void return_of_3(void)
{
    world_row_push(world, 0, "12", 3);
    ck_assert(is_synced_soon());
    world_row_push(world, 0, "123", 0);
    world_advance(world, 300000);
    put_many(0, ROWS);
    world_advance(world, 300000);
    world_crash(world, 3, SIZE_MAX);
    world_row_push(world, 0, "12", 0);
    world_advance(world, 300000);
    world_restart(world, 3);
}

START_TEST(a_source_that_lost_rows_copies_nothing_and_deletes_nothing)
{
    return_of_3();
    lose_row(2, name(700));
    world_row_push(world, 0, "12", 3);
    ck_assert(!is_synced_soon());
    ck_assert(has_alarmed("n2: chain 0 epoch 5: ROTTEN"));
    ck_assert(says(2, WIRE_REPORT_ROTTEN) && !says(2, WIRE_REPORT_PROVEN));
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_OBJECTS, 0), ROWS);
    ck_assert(says(1, WIRE_REPORT_PROVEN)); /* asked by its neighbour */
    world_row_push(world, 0, "1", 3);       /* as the master then does */
    ck_assert(is_synced_soon());
    world_row_push(world, 0, "13", 2);
    ck_assert(is_synced_soon());
    world_row_push(world, 0, "132", 0);
    world_advance(world, 300000);
    ck_assert(!says(2, WIRE_REPORT_ROTTEN));
    assert_value(world, world_get_at(world, 2, 0, name(700)), "value");
    world->are_disks_broken = false;
    world_run(world); /* all sums are right again */
}
END_TEST

/* The scrub comes right after each of the source's first scans. It yields no checksums of ranges,
 * so the source needs another scan of its own. */
START_TEST(a_copy_begins_after_a_scrub_has_found_the_source_intact_again)
{
    struct world_node *source = &world->nodes[2];
    put_many(0, 20);
    cut(2, CN_FAMILY_OBJECTS, row_of(name(7)), ERR_CORRUPT);
    source->is_verifier_held = true;
    world_row_push(world, 0, "2", 3);
    for (int scan = 0; scan <= _i; scan++) {
        for (unsigned i = 0; i < 1000 && source->verify_token == 0; i++)
            world_advance(world, 100000);
        world_verify_now(world, 2);
    }
    ck_assert(has_alarmed("ROTTEN"));
    source->is_verifier_held = false;
    mend(2);
    world_scrub(world, 2, 0);
    ck_assert(is_synced_soon());
}
END_TEST

/* The walk was right; what is read later is not. */
START_TEST(a_range_is_compared_before_it_leaves)
{
    return_of_3();
    world->is_link_cut[2][3] = true; /* it hears nothing of the copy yet */
    world_row_push(world, 0, "12", 3);
    world_advance(world, 300000);
    ck_assert(says(2, WIRE_REPORT_PROVEN));
    lose_row(2, name(1400));
    world->is_link_cut[2][3] = false;
    ck_assert(!is_synced_soon());
    ck_assert(has_alarmed("n2: chain 0 epoch 5: ROTTEN"));
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_OBJECTS, 0), ROWS);
}
END_TEST

START_TEST(a_range_that_was_changed_on_its_way_is_not_taken)
{
    return_of_3();
    struct wire_message begin = {.type = WIRE_SYNC_BEGIN};
    world->is_link_cut[2][3] = true;
    world_row_push(world, 0, "12", 3);
    world_advance(world, 300000);
    world_lose_messages(world);
    begin.u.sync_begin = (struct wire_sync_begin){.epoch = 5,
                                                  .source_incarnation = 1,
                                                  .target_incarnation = 2,
                                                  .sync = 9,
                                                  .base = world_view(world, 2, 0).applied,
                                                  .has_sums = true};
    struct cn_event event = {
        .kind = CN_EVENT_RECEIVE_NODE, .node = 2, .incarnation = 1, .message = &begin};
    world_event(world, 3, &event);
    uint8_t from[4] = {0, 0, 0, 0};
    uint8_t to[4] = {0, 0, 0, 1};
    struct wire_message items = {.type = WIRE_SYNC_ITEMS};
    items.u.sync_items = (struct wire_sync_items){.epoch = 5,
                                                  .source_incarnation = 1,
                                                  .target_incarnation = 2,
                                                  .sync = 9,
                                                  .number = 1,
                                                  .family = CN_FAMILY_OBJECTS,
                                                  .from = slice_of(from, 4),
                                                  .to = slice_of(to, 4),
                                                  .as_of = world_view(world, 2, 0).applied,
                                                  .sum_rows = 1}; /* and there is none */
    event.message = &items;
    world_event(world, 3, &event);
    world_run(world);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_OBJECTS, 0), ROWS);
}
END_TEST

START_TEST(a_copy_without_sums_is_refused_when_everybody_knows_them)
{
    world->features = 0;
    world_crash(world, 2, SIZE_MAX);
    world_restart(world, 2); /* it has not heard of the level */
    world_row_push(world, 0, "1", 2);
    ck_assert(is_synced_soon());
    world_row_push(world, 0, "12", 0);
    world_advance(world, 300000);
    put_many(0, 20);
    world->features = FEATURES_SUMS;
    world->nodes[2].is_beat_lost = true;
    world_row_push(world, 0, "12", 3);
    world_advance(world, 2000000);
    ck_assert(!world->rows[0].is_synced && world_rows(world, 3, CN_FAMILY_OBJECTS, 0) == 0);
    world->nodes[2].is_beat_lost = false;
    ck_assert(is_synced_soon());
}
END_TEST

static bool loses_ranges(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_SYNC_ITEMS;
}

/* The joiner is in the middle of a copy without sums and hears of the level; its source, which has
 * not, begins again. That copy is refused, and must not be offered for ever. */
START_TEST(a_copy_that_the_level_has_overtaken_begins_again)
{
    world->features = 0;
    for (uint32_t node = 1; node <= 3; node++) {
        world_crash(world, node, SIZE_MAX);
        world_restart(world, node);
    }
    world_row_push(world, 0, "12", 0);
    world_advance(world, 300000);
    put_many(0, 20);
    world->filter = loses_ranges;
    world_row_push(world, 0, "12", 3);
    world_advance(world, 300000);
    world->features = FEATURES_SUMS;
    world->nodes[2].is_beat_lost = true;
    world_advance(world, 300000);
    struct wire_message announced = {.type = WIRE_SYNC_ACK};
    announced.u.sync_ack =
        (struct wire_sync_ack){.epoch = world->rows[0].epoch,
                               .source_incarnation = world->rows[0].members[1].incarnation,
                               .target_incarnation = world->rows[0].joiner.incarnation};
    struct cn_event late = {.kind = CN_EVENT_RECEIVE_NODE,
                            .node = 3,
                            .incarnation = world->rows[0].joiner.incarnation,
                            .message = &announced};
    world_event(world, 2, &late);
    world_advance(world, 300000);
    world->filter = NULL;
    ck_assert(!is_synced_soon());
    world->nodes[2].is_beat_lost = false;
    ck_assert(is_synced_soon());
}
END_TEST

START_TEST(a_range_that_grows_is_cut)
{
    char big[4001];
    memset(big, 'b', 4000);
    big[4000] = '\0';
    put_many(0, 300);
    world->is_link_cut[2][3] = true;
    world_row_push(world, 0, "12", 3);
    world_advance(world, 300000);
    for (unsigned i = 0; i < ROWS; i++) { /* 6 MB, where the walk found one small range */
        (void)world_put(world, 0, name(i % 2 == 0 ? 1000 + i : 9000 - i), big);
        if (i % 50 == 49)
            world_run(world);
    }
    world->is_link_cut[2][3] = false;
    for (unsigned i = 0; i < 100; i++) {
        (void)world_put(world, 0, name(i * 37), "live");
        (void)world_delete(world, 0, name(1000 + i * 14));
        world_advance(world, 2000);
    }
    ck_assert(is_synced_soon());
    ck_assert(!has_alarmed("ROTTEN") && !has_alarmed("DIFFERENT"));
    world_row_push(world, 0, "123", 0);
    world_advance(world, 600000);
    ck_assert(world_same_rows(world, 0, 2, 3));
}
END_TEST

static bool loses_marks_to_3(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_MARK || message->to != 3;
}

static void tell_3_another_sum(void)
{
    struct wire_message other = {.type = WIRE_MARK}; /* a sum that its rows do not have */
    other.u.mark = (struct wire_mark){.epoch = 2,
                                      .applied = world_view(world, 2, 0).applied,
                                      .stable = 100,
                                      .sum_next = 101,
                                      .sum_rows = 99};
    struct cn_event event = {
        .kind = CN_EVENT_RECEIVE_NODE, .node = 2, .incarnation = 1, .message = &other};
    world_event(world, 3, &event);
}

START_TEST(a_joiner_needs_the_sum_of_the_tail)
{
    put_many(0, 100);
    world->filter = loses_marks_to_3; /* they bring the sum */
    world_row_push(world, 0, "12", 3);
    world_advance(world, 1000000);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_OBJECTS, 0), 100);
    ck_assert(!world->rows[0].is_synced);
    tell_3_another_sum();
    world_advance(world, 1000000);
    ck_assert(has_alarmed("n3: chain 0 epoch 2: DIFFERENT"));
    ck_assert(!world->rows[0].is_synced);
    world->filter = NULL;
    ck_assert(is_synced_soon()); /* copied again */
}
END_TEST

/* No sum covers chunks: who got them counts them. */
START_TEST(a_copy_without_its_chunks_is_none)
{
    world_stage(world, 0, "big", 7, 0, "01234567");
    world_stage(world, 0, "big", 7, 1, "89");
    world_run(world);
    world_publish(world, 0, "big", 7, 2, 8, 10);
    world_run(world);
    world->is_link_cut[2][3] = true;
    world_row_push(world, 0, "12", 3);
    world_advance(world, 300000);
    ck_assert(says(2, WIRE_REPORT_PROVEN)); /* then its walks begin to end early, in silence */
    cut(2, CN_FAMILY_CHUNKS, cn_key_chunk(0, (struct id128){0, 7}, 1), ERR_OK);
    world->is_link_cut[2][3] = false;
    ck_assert(!is_synced_soon());
    ck_assert(has_alarmed("n3: chain 0 epoch 2: DIFFERENT"));
    ck_assert(says(2, WIRE_REPORT_ROTTEN) && says(1, WIRE_REPORT_PROVEN));
    mend(2);
    world_row_push(world, 0, "1", 3);
    ck_assert(is_synced_soon());
}
END_TEST

/* What it finds at home it does not see either: rows that the copy had to delete. */
START_TEST(a_copy_onto_rows_that_are_not_seen_is_none)
{
    return_of_3();
    (void)world_delete(world, 0, name(ROWS - 1));
    world_run(world);
    cut(3, CN_FAMILY_OBJECTS, row_of(name(700)), ERR_OK);
    world_row_push(world, 0, "12", 3);
    ck_assert(!is_synced_soon());
    mend(3);
    ck_assert(is_synced_soon());
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_OBJECTS, 0), ROWS - 1);
}
END_TEST

/* No row of the source lies behind the last one that is seen here, so that no sum would differ. */
START_TEST(a_copy_deletes_the_last_rows_also_where_they_are_not_seen)
{
    put_large(ROWS, 7);
    put_large(ROWS + 1, 8);
    return_of_3();
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_CHUNKS, 0), 2);
    (void)world_delete(world, 0, name(ROWS + 1));
    world_advance(world, 5000000); /* beyond the grace: the chunk is gone too */
    ck_assert_uint_eq(world_rows(world, 2, CN_FAMILY_CHUNKS, 0), 1);
    cut(3, CN_FAMILY_OBJECTS, row_of(name(ROWS + 1)), ERR_OK);
    cut(3, CN_FAMILY_CHUNKS, cn_key_chunk(0, (struct id128){0, 8}, 0), ERR_OK);
    world_row_push(world, 0, "12", 3);
    ck_assert(is_synced_soon());
    mend(3);
    world_run(world); /* the sum is that of the rows */
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_OBJECTS, 0), ROWS + 1);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_CHUNKS, 0), 1);
}
END_TEST

static bool loses_chunks(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_SYNC_ITEMS ||
           message->message.u.sync_items.family != CN_FAMILY_CHUNKS;
}

/* The range of chunks was read before they came, and arrives after them. */
START_TEST(a_copy_leaves_the_chunks_that_came_live)
{
    put_large(0, 7);
    world->filter = loses_chunks;
    world_row_push(world, 0, "12", 3);
    world_advance(world, 300000);
    for (unsigned upload = 5; upload < 10; upload += 2)
        world_stage(world, 0, name(upload), upload == 7 ? 17 : upload, 0, "live");
    world_advance(world, 50000);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_CHUNKS, 0), 3);
    cut(3, CN_FAMILY_CHUNKS, cn_key_chunk(0, (struct id128){0, 9}, 0),
        ERR_OK); /* of two it is not seen */
    world->nodes[3].is_verifier_held = true;
    world->filter = NULL;
    world_advance(world, 300000);
    mend(3);
    world->nodes[3].is_verifier_held = false;
    ck_assert(is_synced_soon());
    ck_assert(!has_alarmed("DIFFERENT")); /* at the first attempt */
    world_row_push(world, 0, "123", 0);
    world_advance(world, 300000);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_CHUNKS, 0), 4);
    ck_assert(world_same_rows(world, 0, 2, 3));
}
END_TEST

START_TEST(a_listing_that_meets_a_bad_table_is_refused)
{
    put_many(0, 20);
    cut(2, CN_FAMILY_OBJECTS, row_of(name(7)), ERR_CORRUPT);
    uint64_t list = world_list(world, 2, "", "", "", 100);
    world_run(world);
    assert_refused(world, list, ERR_NOT_READY);
    world_advance(world, 300000);
    ck_assert(says(2, WIRE_REPORT_ROTTEN) && says(1, WIRE_REPORT_PROVEN));
    mend(2);
    world_row_push(world, 0, "1", 0);
    world_advance(world, 300000);
    list = world_list(world, 1, "", "", "", 100);
    world_run(world);
    ck_assert_uint_eq(world_reply(world, list)->u.listed.items_count, 20);
}
END_TEST

START_TEST(neighbours_notice_that_their_rows_differ)
{
    put_many(0, 20);
    world_advance(world, 1000000);
    ck_assert(!says(1, WIRE_REPORT_ROTTEN | WIRE_REPORT_PROVEN));
    lose_row(2, name(7)); /* and when it is put again, nothing was there to be replaced */
    world_put(world, 0, name(7), "new");
    world_advance(world, 1000000);
    ck_assert(says(2, WIRE_REPORT_ROTTEN) && says(1, WIRE_REPORT_PROVEN));
    uint64_t get = world_get(world, 0, name(8));
    assert_refused(world, get, ERR_NOT_READY);
    uint64_t list = world_list(world, 2, "", "", "", 100);
    world_run(world);
    assert_refused(world, list, ERR_NOT_READY);
    ck_assert(!world->rows[0].is_halted);
    world_row_push(world, 0, "1", 0);
    world_advance(world, 300000);
    assert_value(world, world_get(world, 0, name(8)), "value");
}
END_TEST

/* Both have what they have counted: nobody can say who is right, and nothing is overwritten. */
START_TEST(proven_rows_that_differ_halt_the_chain)
{
    put_many(0, 20);
    world_advance(world, 1000000);
    world_crash(world, 2, SIZE_MAX);
    struct kv kv = kv_memory_interface(world->nodes[2].store);
    struct cn_key key = cn_key_object(0, WORLD_BUCKET, slice_of_text(name(3)));
    struct cn_key at = cn_key_state(0);
    struct buf *row;
    struct buf *value;
    ck_assert_int_eq(kv_get(&kv, CN_FAMILY_META, cn_key_slice(&at), &value), ERR_OK);
    ck_assert_int_eq(kv_get(&kv, CN_FAMILY_OBJECTS, cn_key_slice(&key), &row), ERR_OK);
    struct cn_state_row state;
    struct cn_sum_row sum;
    struct cn_row_facts facts;
    struct content_sum one;
    struct uuid cluster = {.bytes = {1, 2, 3}};
    ck_assert(cn_state_row_decode(buf_slice(value), &state));
    ck_assert_int_eq(cn_sum_row_get(&kv, 0, &state, &sum), ERR_OK);
    ck_assert(cn_row_sum(content_sum_seed(&cluster), CN_FAMILY_OBJECTS, cn_key_slice(&key),
                         buf_slice(row), &facts, &one));
    content_sum_subtract(&sum.sum, &one);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_delete(batch, CN_FAMILY_OBJECTS, cn_key_slice(&key));
    cn_sum_row_put(batch, 0, &sum);
    change(2, batch);
    buf_unref(row);
    buf_unref(value);
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 1);
    world_restart(world, 2);
    world_row_push(world, 0, "12", 0); /* a whole chain starts again (R33) */
    world_advance(world, 2000000);
    ck_assert(world->rows[0].is_halted);
    ck_assert(world_view(world, 1, 0).is_halted && world_view(world, 2, 0).is_halted);
}
END_TEST

START_TEST(the_last_copy_shows_what_it_has)
{
    put_many(0, 20);
    world_crash(world, 1, SIZE_MAX);
    world_row_push(world, 0, "2", 0);
    world_advance(world, 300000);
    lose_row(2, name(7));
    world_row_push(world, 0, "2", 3);
    ck_assert(!is_synced_soon());
    ck_assert(says(2, WIRE_REPORT_ROTTEN));
    assert_value(world, world_get(world, 0, name(8)), "value");
    assert_refused(world, world_get(world, 0, name(7)), ERR_CORRUPT);
    uint64_t list = world_list(world, 2, "", "", "", 100);
    world_run(world);
    assert_refused(world, list, ERR_CORRUPT);
    uint64_t put = world_put(world, 0, "more", "x");
    world_advance(world, 50000);
    assert_outcome(world, put, ERR_OK);
}
END_TEST

/* Nobody joins a damaged copy, so no joiner makes it look at its rows again. */
START_TEST(the_last_copy_is_sound_when_its_rows_are_read_again)
{
    put_many(0, 20);
    world_crash(world, 1, SIZE_MAX);
    world_row_push(world, 0, "2", 0);
    world_advance(world, 300000);
    cut(2, CN_FAMILY_OBJECTS, row_of(name(7)), ERR_CORRUPT);
    (void)world_list(world, 2, "", "", "", 100);
    world_advance(world, 300000);
    ck_assert(says(2, WIRE_REPORT_ROTTEN));
    mend(2);
    world_advance(world, 70000000);
    ck_assert(!says(2, WIRE_REPORT_ROTTEN));
    world_row_push(world, 0, "2", 3);
    ck_assert(is_synced_soon());
}
END_TEST

/* Simulator seed 2200043889. */
START_TEST(a_walk_that_ends_while_its_member_has_left_is_made_again)
{
    put_many(0, 20);
    world->nodes[2].is_verifier_held = true;
    cut(2, CN_FAMILY_OBJECTS, row_of(name(7)), ERR_CORRUPT);
    (void)world_list(world, 2, "", "", "", 100);
    world_advance(world, 300000);
    ck_assert(says(2, WIRE_REPORT_ROTTEN));
    mend(2);
    world_decided(world, 0, 2);
    world->nodes[2].is_verifier_held = false;
    world_run(world);
    world_row_push(world, 0, "2", 0); /* the other one has died (R28) */
    world_advance(world, 1000000);
    ck_assert(!says(2, WIRE_REPORT_ROTTEN));
}
END_TEST

/* Simulator seed 2200045435. The joiner is in the middle of a copy, and asks for none. */
START_TEST(a_copy_that_damage_has_ended_begins_again_when_the_rows_are_whole)
{
    put_many(0, 20);
    world->filter = loses_ranges;
    world_row_push(world, 0, "2", 3);
    world_advance(world, 300000);
    cut(2, CN_FAMILY_OBJECTS, row_of(name(7)), ERR_CORRUPT);
    (void)world_list(world, 2, "", "", "", 100);
    world_advance(world, 300000);
    ck_assert(says(2, WIRE_REPORT_ROTTEN));
    mend(2);
    world->filter = NULL;
    world_advance(world, 61000000);
    ck_assert(is_synced_soon());
}
END_TEST

static bool keeps_begin(struct world *of, const struct world_message *message, void *begin)
{
    if (message->message.type == WIRE_SYNC_BEGIN)
        *(struct wire_message *)begin = message->message;
    return loses_marks_to_3(of, message, NULL);
}

/* Simulator seed 2200042948. The source has sent all of that copy, and would send nothing more. */
START_TEST(a_copy_that_was_given_up_is_not_begun_by_a_late_message)
{
    struct wire_message begin = {0};
    put_many(0, 100);
    world->filter = keeps_begin;
    world->filter_context = &begin;
    world_row_push(world, 0, "12", 3);
    world_advance(world, 300000);
    tell_3_another_sum();
    world_advance(world, 100000);
    ck_assert(has_alarmed("n3: chain 0 epoch 2: DIFFERENT"));
    struct cn_event late = {
        .kind = CN_EVENT_RECEIVE_NODE, .node = 2, .incarnation = 1, .message = &begin};
    world_event(world, 3, &late);
    world->filter = NULL;
    ck_assert(is_synced_soon());
}
END_TEST

START_TEST(a_store_without_sums_is_counted_once)
{
    put_many(0, 100);
    world_crash(world, 2, SIZE_MAX);
    struct kv_batch *batch = kv_batch_new();
    struct cn_key key = cn_key_sum(0);
    kv_batch_delete(batch, CN_FAMILY_META, cn_key_slice(&key));
    change(2, batch);
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 2);
    world_row_push(world, 0, "2", 3);
    put_many(50, 150); /* while it is counted */
    ck_assert(is_synced_soon());
    world_row_push(world, 0, "23", 0);
    world_advance(world, 500000);
    world->are_disks_broken = false;
    world_run(world);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_OBJECTS, 0), 150);
}
END_TEST

/* As an older release leaves it, which applies entries and knows no checksum. */
START_TEST(a_sum_of_another_position_counts_as_missing)
{
    struct cn_key key = cn_key_sum(0);
    struct buf *older = NULL;
    put_many(0, 10);
    world_advance(world, 1000000);
    ck_assert_int_eq(kv_get(&world->nodes[2].kv, CN_FAMILY_META, cn_key_slice(&key), &older),
                     ERR_OK);
    ck_assert_ptr_nonnull(older);
    put_many(10, 20);
    world_advance(world, 1000000);
    world_crash(world, 2, SIZE_MAX);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, CN_FAMILY_META, cn_key_slice(&key), buf_slice(older), NULL);
    buf_unref(older);
    change(2, batch);
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 2);
    world_row_push(world, 0, "2", 3);
    ck_assert(is_synced_soon());
    ck_assert(!world_view(world, 2, 0).is_damaged);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("chain_sums");
    TCase *tests = tcase_create("sums");
    tcase_add_checked_fixture(tests, set_up, tear_down);
    tcase_set_timeout(tests, 180);
    tcase_add_test(tests, a_source_that_lost_rows_copies_nothing_and_deletes_nothing);
    tcase_add_test(tests, a_range_is_compared_before_it_leaves);
    tcase_add_test(tests, a_range_that_was_changed_on_its_way_is_not_taken);
    tcase_add_test(tests, a_copy_without_sums_is_refused_when_everybody_knows_them);
    tcase_add_test(tests, a_copy_that_the_level_has_overtaken_begins_again);
    tcase_add_test(tests, a_range_that_grows_is_cut);
    tcase_add_test(tests, a_joiner_needs_the_sum_of_the_tail);
    tcase_add_test(tests, a_copy_without_its_chunks_is_none);
    tcase_add_test(tests, a_copy_onto_rows_that_are_not_seen_is_none);
    tcase_add_test(tests, a_copy_deletes_the_last_rows_also_where_they_are_not_seen);
    tcase_add_test(tests, a_copy_leaves_the_chunks_that_came_live);
    tcase_add_test(tests, a_listing_that_meets_a_bad_table_is_refused);
    tcase_add_test(tests, neighbours_notice_that_their_rows_differ);
    tcase_add_test(tests, proven_rows_that_differ_halt_the_chain);
    tcase_add_test(tests, the_last_copy_shows_what_it_has);
    tcase_add_test(tests, the_last_copy_is_sound_when_its_rows_are_read_again);
    tcase_add_test(tests, a_walk_that_ends_while_its_member_has_left_is_made_again);
    tcase_add_test(tests, a_copy_that_damage_has_ended_begins_again_when_the_rows_are_whole);
    tcase_add_loop_test(tests, a_copy_begins_after_a_scrub_has_found_the_source_intact_again, 0, 4);
    tcase_add_test(tests, a_copy_that_was_given_up_is_not_begun_by_a_late_message);
    tcase_add_test(tests, a_store_without_sums_is_counted_once);
    tcase_add_test(tests, a_sum_of_another_position_counts_as_missing);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
