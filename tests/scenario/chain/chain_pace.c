/* The pace of resyncs (D84): the throttle, and priority for clients. */
#include <string.h>

#include "base/features.h"
#include "base/generic/u64.h"
#include "tests/scenario/chain/lib/chain_assert.h"
#include "tests/unit/base/suite.h"

enum { CHAINS = 2, OBJECTS = 50, VALUE_BYTES = 60000, RANGE_BYTES = 262144, RATE = 1 << 20 };

static uint64_t sent[CHAINS];
static uint64_t newest_range[CHAINS];

static bool count(struct world *world, const struct world_message *message, void *context)
{
    (void)world;
    (void)context;
    const struct wire_sync_items *items = &message->message.u.sync_items;
    if (message->message.type == WIRE_SYNC_ITEMS) {
        sent[items->chain] += buf_slice(message->message.payload).length;
        newest_range[items->chain] = items->number;
    }
    return true;
}

/* Node 1 has all chains. */
static struct world *filled_at(uint32_t features, uint64_t rate)
{
    static char value[VALUE_BYTES + 1];
    char key[16];
    struct world *world = world_new(2, CHAINS);
    memset(value, 'v', VALUE_BYTES);
    world->features = features;
    world->repair_rate = rate;
    world->filter = count;
    for (uint32_t chain = 0; chain < CHAINS; chain++) {
        sent[chain] = newest_range[chain] = 0;
        world_row_push(world, chain, "1", 0);
        world_run(world);
        for (unsigned i = 0; i < OBJECTS; i++) {
            world_put(world, chain, text_format(key, sizeof key, "key-%u", i), value);
            world_run(world);
        }
    }
    world_advance(world, 300000);
    return world;
}

static struct world *filled(uint64_t rate)
{
    return filled_at(FEATURES_KNOWN, rate);
}

static void join_all(struct world *world)
{
    for (uint32_t chain = 0; chain < CHAINS; chain++)
        world_row_push(world, chain, "1", 2);
}

static void expect_synced(const struct world *world)
{
    for (uint32_t chain = 0; chain < CHAINS; chain++)
        ck_assert(world->rows[chain].is_synced && world_same_rows(world, chain, 1, 2));
}

START_TEST(the_chains_of_a_node_share_the_rate_and_take_turns)
{
    struct world *world = filled(RATE);
    join_all(world);
    for (uint64_t second = 1; second <= 4; second++) {
        const uint64_t before[CHAINS] = {sent[0], sent[1]};
        world_put(world, 0, "key-7", "changed meanwhile");
        world_advance(world, 1000000);
        ck_assert(sent[0] > before[0] && sent[1] > before[1]);
        ck_assert_uint_ge(sent[0] + sent[1], second * RATE);
        ck_assert_uint_le(sent[0] + sent[1], second * RATE + (CHAINS + 1ULL) * RANGE_BYTES);
    }
    world_advance(world, 3000000);
    expect_synced(world);
    world_free(world);
}
END_TEST

START_TEST(a_new_rate_applies_to_a_resync_that_waits)
{
    struct world *world = filled(1000);
    join_all(world);
    world_advance(world, 1000000);
    ck_assert_uint_eq(newest_range[0], 1);
    world->repair_rate = 0;
    world_advance(world, 500000);
    expect_synced(world);
    world_free(world);
}
END_TEST

/* Node 2 returns to chain 0, which has `changed` new values. At this feature level, whole records
 * are compared, as they are after lost values. */
static struct world *returned(uint32_t write_floor, unsigned changed)
{
    static char value[VALUE_BYTES + 1];
    char key[16];
    struct world *world = filled_at(6, 0);
    join_all(world);
    world_advance(world, 500000);
    expect_synced(world);
    world_row_push(world, 0, "1", 0);
    world_run(world);
    memset(value, 'w', VALUE_BYTES);
    for (unsigned i = 0; i < changed; i++) {
        world_put(world, 0, text_format(key, sizeof key, "key-%u", i), value);
        world_run(world);
    }
    world->repair_rate = RATE;
    world_advance(world, 300000);
    world->rows[0].write_floor = write_floor;
    world_row_push(world, 0, "1", 2);
    world_advance(world, 1000000);
    return world;
}

START_TEST(a_comparison_that_writes_wait_for_is_charged_what_it_sends)
{
    struct world *world = returned(2, 1);
    expect_synced(world);
    world_free(world);

    world = returned(2, OBJECTS);
    ck_assert(!world->rows[0].is_synced);
    world_advance(world, 3000000);
    expect_synced(world);
    world_free(world);
}
END_TEST

START_TEST(any_other_comparison_is_charged_what_it_reads)
{
    struct world *world = returned(1, 1);
    ck_assert(!world->rows[0].is_synced);
    world_advance(world, 3000000);
    expect_synced(world);
    world_free(world);
}
END_TEST

static bool hold_at_first_range(struct world *world, const struct world_message *message,
                                void *context)
{
    if (message->message.type == WIRE_SYNC_ITEMS)
        world->nodes[2].are_stores_held = true;
    return count(world, message, context);
}

static uint64_t ranges_in_flight(bool has_client)
{
    struct world *world = filled(0);
    world->filter = hold_at_first_range;
    if (has_client)
        world_get(world, 1, "key-1");
    struct wire_message probe = {.type = WIRE_GET}; /* R168: it is no client */
    probe.u.get = (struct wire_get){.request = ++world->next_request,
                                    .chain = 1,
                                    .epoch = world->rows[1].epoch,
                                    .key = slice_of_text("0")};
    world_client(world, world_tail(world, 1), 1, &probe);
    world_row_push(world, 0, "1", 2);
    world_run(world);
    world_free(world);
    return newest_range[0];
}

START_TEST(a_node_with_clients_has_one_range_in_flight)
{
    ck_assert_uint_gt(ranges_in_flight(false), 1);
    ck_assert_uint_eq(ranges_in_flight(true), 1);
}
END_TEST

static uint64_t first_of_chunks;

static bool hold_at_chunks(struct world *world, const struct world_message *message, void *context)
{
    const struct wire_sync_items *items = &message->message.u.sync_items;
    if (message->message.type == WIRE_SYNC_ITEMS && items->family == CN_FAMILY_CHUNKS &&
        first_of_chunks == 0) {
        first_of_chunks = items->number;
        world->nodes[2].are_stores_held = true;
    }
    return count(world, message, context);
}

START_TEST(chunks_that_arrive_during_a_commit_share_the_next_one)
{
    enum { CHUNKS = 64, CHUNK_BYTES = 300000, FIRST_WINDOW = 4 };
    static char chunk[CHUNK_BYTES + 1];
    struct world *world = filled(0);
    memset(chunk, 'c', CHUNK_BYTES);
    for (uint32_t i = 0; i < CHUNKS; i++) {
        world_stage(world, 0, "large", 7, i, chunk);
        world_run(world);
    }
    world_publish(world, 0, "large", 7, CHUNKS, CHUNK_BYTES, (uint64_t)CHUNKS * CHUNK_BYTES);
    world_advance(world, 300000);
    world->nodes[2].are_stores_late = true;
    world->nodes[2].disk_wait_us = 300000;
    first_of_chunks = 0;
    world_row_push(world, 1, "1", 2);
    world_run(world);
    world->filter = hold_at_chunks;
    world_row_push(world, 0, "1", 2);
    world_run(world);
    ck_assert_uint_ne(first_of_chunks, 0);
    ck_assert_uint_lt(newest_range[0], first_of_chunks + FIRST_WINDOW);
    unsigned commits = 0;
    for (; newest_range[0] < first_of_chunks + CHUNKS - 1; commits++) {
        /* The driver writes all batches that it has in one commit. */
        for (uint32_t left = world->nodes[2].tokens_count; left > 0; left--)
            world_complete_store(world, 2);
        world_run(world);
    }
    /* A window takes two commits, so one of eight ranges would need more. */
    ck_assert_uint_lt(commits, (CHUNKS - FIRST_WINDOW) / 4 - 2);
    world->nodes[2].are_stores_held = false;
    world_advance(world, 500000);
    expect_synced(world);
    world_free(world);
}
END_TEST

enum { SEEK_US = 8000, SLICE_US = 20000 };
static uint64_t disk_us;

/* The source looks at the clock once for each record, and a catch-up five times for each put. */
static uint64_t seek(void)
{
    return disk_us += SEEK_US;
}

/* Node 2 lacks 200 small objects of each chain, and begins to join. */
static struct world *with_small_objects(bool is_catch_up, uint64_t (*clock_us)(void),
                                        struct cn_read_ahead read_ahead)
{
    char key[16];
    struct world *world = filled(0);
    if (is_catch_up) {
        join_all(world);
        world_advance(world, 500000);
        for (uint32_t chain = 0; chain < CHAINS; chain++)
            world_row_push(world, chain, "12", 0);
        world_advance(world, 500000);
    }
    world->clock_us = clock_us;
    world->read_ahead = read_ahead;
    world_crash(world, 1, SIZE_MAX);
    world_start(world, 1);
    world_advance(world, 300000);
    for (uint32_t chain = 0; chain < CHAINS; chain++) {
        world_row_push(world, chain, "1", 0);
        world_advance(world, 300000);
        for (unsigned i = 0; i < 200; i++) {
            world_put(world, chain, text_format(key, sizeof key, "small-%u", i), "value");
            world_run(world);
        }
        newest_range[chain] = 0;
    }
    join_all(world);
    return world;
}

static uint64_t catch_ups(const struct world *world)
{
    struct cn_resyncs resyncs;
    cn_core_resyncs(world->nodes[2].core, &resyncs);
    return resyncs.by_reason[WIRE_RESYNC_RETURNED];
}

/* The source is held up only briefly, and its chains take turns. */
static void resync_with_slow_reads(bool is_catch_up)
{
    struct world *world = with_small_objects(is_catch_up, seek, (struct cn_read_ahead){0});
    for (unsigned step = 0; !world->rows[0].is_synced && !world->rows[1].is_synced; step++) {
        uint64_t before_us = disk_us;
        ck_assert_uint_lt(step, is_catch_up ? 40000 : 20000);
        world_advance(world, 1000);
        ck_assert_uint_le(disk_us - before_us, 4ULL * SLICE_US);
    }
    ck_assert_uint_gt(u64_min(newest_range[0], newest_range[1]), 40);
    world_advance(world, 5000000);
    expect_synced(world);
    ck_assert_uint_eq(catch_ups(world), is_catch_up ? CHAINS : 0);
    world_free(world);
}

START_TEST(slow_reads_shorten_the_ranges_of_a_full_resync)
{
    resync_with_slow_reads(false);
}
END_TEST

START_TEST(slow_reads_shorten_the_messages_of_a_catch_up)
{
    resync_with_slow_reads(true);
}
END_TEST

static unsigned wanted_objects;
static bool are_values_loaded;

static bool has_values(void *context, uint64_t stream, struct kv_batch *wanted)
{
    (void)context;
    (void)stream;
    for (size_t i = 0; wanted != NULL && i < wanted->wanted_count; i++)
        wanted_objects += wanted->wanted[i].family == CN_FAMILY_OBJECTS ? 1U : 0U;
    kv_batch_free(wanted);
    return wanted_objects == 0 || are_values_loaded;
}

START_TEST(after_a_slow_read_a_catch_up_waits_until_its_values_are_read_ahead)
{
    wanted_objects = 0;
    are_values_loaded = false;
    struct world *world =
        with_small_objects(true, seek, (struct cn_read_ahead){.has_values = has_values});
    world_advance(world, 2000000);
    ck_assert_uint_le(u64_max(newest_range[0], newest_range[1]), 1);
    uint64_t put = world_put(world, 0, "meanwhile", "value");
    world_run(world);
    assert_outcome(world, put, ERR_OK);
    are_values_loaded = true;
    for (unsigned i = 0; i < 100 && !(world->rows[0].is_synced && world->rows[1].is_synced); i++)
        world_advance(world, 1000000);
    expect_synced(world);
    /* Each once, although the reads stay slow, as if the values had been evicted. */
    ck_assert_uint_ge(wanted_objects, CHAINS * 198ULL);
    ck_assert_uint_le(wanted_objects, (CHAINS * 200ULL) + 1);
    world_free(world);
}
END_TEST

static uint64_t fast_reads(void)
{
    return 1;
}

START_TEST(a_catch_up_with_fast_reads_reads_nothing_ahead)
{
    wanted_objects = 0;
    are_values_loaded = false;
    struct world *world =
        with_small_objects(true, fast_reads, (struct cn_read_ahead){.has_values = has_values});
    world_advance(world, 500000);
    expect_synced(world);
    ck_assert_uint_eq(catch_ups(world), CHAINS);
    ck_assert_uint_eq(wanted_objects, 0);
    world_free(world);
}
END_TEST

SUITE_MAIN("chain_pace", the_chains_of_a_node_share_the_rate_and_take_turns,
           a_new_rate_applies_to_a_resync_that_waits, a_node_with_clients_has_one_range_in_flight,
           a_comparison_that_writes_wait_for_is_charged_what_it_sends,
           any_other_comparison_is_charged_what_it_reads,
           chunks_that_arrive_during_a_commit_share_the_next_one,
           slow_reads_shorten_the_ranges_of_a_full_resync,
           slow_reads_shorten_the_messages_of_a_catch_up,
           after_a_slow_read_a_catch_up_waits_until_its_values_are_read_ahead,
           a_catch_up_with_fast_reads_reads_nothing_ahead)
