/* Corruption between the chunk readers, a core of the chain world, and the damage that status
 * shows; and the scrub of a set-aside copy. The test stands in for the node's loop. */
#include "base/bytes.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/core/replica/set_aside_table.h"
#include "chainnode/io/corruption.h"
#include "chainnode/io/scrub_set_aside.h"
#include "tests/lib/temp_directory.h"
#include "tests/scenario/chain/lib/set_aside_copy.h"

enum { UPLOAD = 100, CLIENT = 7, SETTLE_US = 1000000 };

static struct node driver;
static struct verifier_options options;
static char directory[256];
static pthread_mutex_t test_runs = PTHREAD_MUTEX_INITIALIZER;

void node_step(struct node *node, struct cn_event *event)
{
    ck_assert_ptr_eq(node, &driver);
    world_event(world, 1, event);
}

/* The verifier's thread waits here until the test ends. The world's stores are for one thread, and
 * a read that fails would add its own damage to the status. */
static void *open_no_view(void *context, bool has_values, struct kv *ret_kv)
{
    (void)context;
    (void)has_values;
    (void)ret_kv;
    (void)pthread_mutex_lock(&test_runs);
    (void)pthread_mutex_unlock(&test_runs);
    return NULL;
}

static uint64_t no_bytes(void *context)
{
    (void)context;
    return 0;
}

static void wake_nobody(void *context)
{
    (void)context;
}

static void start_driver(void)
{
    const struct transport_options network = {
        .connections_max = 1, .queue_bytes_max = 1 << 20, .frame_payload_bytes_max = 1 << 20};
    temp_directory_make(directory, sizeof directory);
    options = (struct verifier_options){.directory = directory,
                                        .scrub = {.asked_rate = 1 << 30, .every_ms = 1000000000},
                                        .open = open_no_view,
                                        .users_bytes = no_bytes,
                                        .wake = wake_nobody};
    driver.core = world->nodes[1].core;
    driver.kv = &world->nodes[1].kv;
    driver.transport = transport_new(&network);
    (void)pthread_mutex_lock(&test_runs);
    driver.verifier = verifier_new(&options);
    corruption_init(&driver.corruption);
}

static void stop_driver(void)
{
    (void)pthread_mutex_unlock(&test_runs);
    verifier_free(driver.verifier);
    transport_free(driver.transport);
    temp_directory_remove(directory);
}

static void damage_chunk(uint32_t on_node)
{
    struct cn_key key = cn_key_chunk(0, (struct id128){0, UPLOAD}, 0);
    world->are_disks_broken = true;
    ck_assert(kv_memory_damage(world->nodes[on_node].store, CN_FAMILY_CHUNKS, cn_key_slice(&key)));
}

static void store_and_damage_chunk(void)
{
    world_stage(world, 0, "large", UPLOAD, 0, "data");
    world_run(world);
    expect(world_publish(world, 0, "large", UPLOAD, 1, 4, 4), ERR_OK);
    world_advance(world, SETTLE_US);
    damage_chunk(1);
    start_driver();
}

/* As a reader does that cannot verify the chunk. The request's number is world->next_request. */
static bool post_corrupt_read(void)
{
    const struct wire_chunk_get get = {.request = ++world->next_request, .upload = {0, UPLOAD}};
    return corruption_post(&driver, CLIENT, &get);
}

static struct wire_damage reported_damage(void)
{
    struct wire_scrub status;
    corruption_report(&driver);
    verifier_tell(driver.verifier, &status);
    ck_assert_uint_eq(status.damages_count, 1);
    return status.damages[0];
}

START_TEST(every_reader_that_finds_room_in_the_queue_is_answered_by_the_core)
{
    store_and_damage_chunk();
    uint64_t first = world->next_request + 1;
    for (unsigned i = 0; i < CORRUPTION_QUEUE; i++)
        ck_assert(post_corrupt_read());
    ck_assert(!post_corrupt_read());
    corruption_step(&driver);
    for (unsigned i = 0; i < CORRUPTION_QUEUE; i++)
        assert_refused(world, first + i, ERR_NOT_READY);
    assert_no_reply(world, first + CORRUPTION_QUEUE);
    ck_assert(post_corrupt_read());
    stop_driver();
}
END_TEST

START_TEST(a_repair_that_ends_before_the_next_report_is_shown_all_the_same)
{
    store_and_damage_chunk();
    ck_assert(post_corrupt_read());
    corruption_step(&driver);
    world_advance(world, SETTLE_US);
    ck_assert(!world_view(world, 1, 0).has_bad_chunks);
    ck_assert_uint_ne(reported_damage().repaired_ms, 0);
    corruption_report(&driver);
    ck_assert(!driver.has_damage);
    stop_driver();
}
END_TEST

START_TEST(a_chunk_that_is_corrupt_everywhere_is_shown_in_repair_and_then_as_lost)
{
    store_and_damage_chunk();
    damage_chunk(2);
    ck_assert(post_corrupt_read());
    corruption_step(&driver);
    ck_assert_int_eq(reported_damage().repair, WIRE_REPAIR_IN_PLACE);
    world_advance(world, SETTLE_US);
    struct wire_damage damage = reported_damage();
    ck_assert_int_eq(damage.repair, WIRE_REPAIR_LOST);
    ck_assert_uint_eq(damage.repaired_ms, 0);
    ck_assert(driver.has_damage);
    stop_driver();
}
END_TEST

/* ---- set-aside copies ---- */

/* Reads the copy as a scrub does. Returns the damage that it reports. */
static const char *scrub_copy(struct wire_copy copy)
{
    static struct scrub_copy_result result;
    const struct uuid cluster = {.bytes = {1, 2, 3}}; /* of the world */
    const struct kv *kv = &world->nodes[1].kv;
    struct cn_verifier *reader = cn_verifier_new(kv, &cluster, copy.number, CN_DEPTH_ALL);
    for (bool is_done = false; !is_done;)
        ck_assert_int_eq(cn_verifier_step(reader, 100, &is_done), ERR_OK);
    ck_assert(scrub_set_aside_judge(kv, cn_verifier_result(reader), &result));
    ck_assert_uint_eq(result.chain, copy.chain);
    cn_verifier_free(reader);
    return result.damage;
}

/* Earlier releases kept the records in the store itself, under the copy's number. Writes those of a
 * family there, and returns their keys. */
static void move_records(struct wire_copy copy, uint32_t number, unsigned family,
                         struct cn_key ret_keys[ASIDE_OBJECTS])
{
    uint32_t source = 0;
    const struct kv folder = kv_memory_interface(aside_folder(1, copy, &source));
    struct cn_key from = cn_key_chain(source);
    struct cn_key to = cn_key_chain(source + 1);
    struct kv_scan records = kv_scan_begin(&folder, family, cn_key_slice(&from), cn_key_slice(&to));
    for (unsigned i = 0; i < ASIDE_OBJECTS && kv_scan_next(&records);) {
        if (family == CN_FAMILY_OBJECTS &&
            memmem(records.key.data, records.key.length, "lost-", strlen("lost-")) == NULL)
            continue;
        struct cn_key key = {.length = records.key.length};
        memcpy(key.bytes, records.key.data, key.length);
        bytes_put_u32(key.bytes, number);
        aside_store(world->nodes[1].store, family, key, records.value);
        ret_keys[i++] = key;
    }
    kv_scan_abandon(&records);
}

START_TEST(the_scrub_counts_the_records_and_chunks_that_a_set_aside_copy_has_lost)
{
    aside_lose_objects();
    struct cn_set_aside moved = {.copy = aside_return()};
    struct kv_memory *store = world->nodes[1].store;
    struct kv_batch *batch = kv_batch_new();
    struct cn_key records[ASIDE_OBJECTS] = {0};
    struct cn_key chunks[ASIDE_OBJECTS] = {0};
    move_records(moved.copy, CN_SET_ASIDE_FIRST, CN_FAMILY_OBJECTS, records);
    move_records(moved.copy, CN_SET_ASIDE_FIRST, CN_FAMILY_CHUNKS, chunks);
    moved.copy.number = CN_SET_ASIDE_FIRST;
    cn_set_aside_put(&moved, batch);
    ck_assert_int_eq(kv_memory_apply(store, batch), ERR_OK);
    kv_batch_free(batch);
    struct wire_copy copy = moved.copy;
    ck_assert_str_eq(scrub_copy(copy), "");
    ck_assert(kv_memory_lose(store, CN_FAMILY_OBJECTS, cn_key_slice(&records[0])));
    ck_assert_ptr_nonnull(strstr(scrub_copy(copy), "1 of 3 records and 0 chunks"));
    ck_assert(kv_memory_damage(store, CN_FAMILY_CHUNKS, cn_key_slice(&chunks[0])));
    ck_assert(kv_memory_lose(store, CN_FAMILY_CHUNKS, cn_key_slice(&chunks[1])));
    ck_assert_ptr_nonnull(strstr(scrub_copy(copy), "1 of 3 records and 2 chunks"));
}
END_TEST

START_TEST(a_set_aside_copy_is_scrubbed_after_the_chains_until_it_is_discarded)
{
    aside_lose_objects();
    struct wire_copy copy = aside_return();
    const struct kv *kv = &world->nodes[1].kv;
    uint32_t with_copy = 0;
    uint32_t without_copy = 0;
    uint32_t next = 0;
    bool is_found = false;
    ck_assert_int_eq(scrub_targets_count(kv, &with_copy), ERR_OK);
    ck_assert_int_eq(scrub_target_next(kv, 1, &next, &is_found), ERR_OK);
    ck_assert(is_found && next == copy.number);
    ck_assert(!scrub_set_aside_is_gone(kv, copy.number));

    (void)expect_reply(aside_ask(aside_order(copy, WIRE_RESCUE_DISCARD)), WIRE_RESCUED);
    world_advance(world, SETTLE_US);
    ck_assert_int_eq(scrub_targets_count(kv, &without_copy), ERR_OK);
    ck_assert_uint_eq(without_copy, with_copy - 1);
    ck_assert_int_eq(scrub_target_next(kv, 1, &next, &is_found), ERR_OK);
    ck_assert(!is_found);
    ck_assert(scrub_set_aside_is_gone(kv, copy.number));
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        every_reader_that_finds_room_in_the_queue_is_answered_by_the_core,
        a_repair_that_ends_before_the_next_report_is_shown_all_the_same,
        a_chunk_that_is_corrupt_everywhere_is_shown_in_repair_and_then_as_lost,
        the_scrub_counts_the_records_and_chunks_that_a_set_aside_copy_has_lost,
        a_set_aside_copy_is_scrubbed_after_the_chains_until_it_is_discarded,
    };
    return fixture_run("corruption", tests, ARRAY_COUNT(tests), NULL);
}
