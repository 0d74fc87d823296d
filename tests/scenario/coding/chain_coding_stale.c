/* Entries, stubs and queue positions that later events have outdated (R97, R99, R101, R103). */
#include "base/hash.h"
#include "chainnode/core/coding/coder.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/format/work.h"
#include "placement/placement.h"
#include "tests/scenario/chain/lib/set_aside_copy.h"
#include "tests/scenario/coding/coded.h"

static bool loses_coded(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_FORWARD ||
           message->message.u.forward.bucket != cn_coding_bucket(CN_CODING_CODED);
}

/* Node 1 dies with a CODED entry that only it has. The next head deletes its fragments. */
static void lose_head_with_coded_entry(const char *key)
{
    world->filter = loses_coded;
    put_object(key, 1, 2);
    world_advance(world, 300000);
    ck_assert_uint_eq(count_fragments(), 6);
    world_crash(world, 1, SIZE_MAX);
    world->filter = NULL;
    reconfigure("23");
    world_advance(world, 10000000);
    assert_object(key, 1, 2, 2);
    ck_assert_uint_eq(count_fragments(), 6);
}

static void restart_from_node_1(void)
{
    struct world_row *row = &world->rows[0];
    world_crash(world, 2, 0);
    world_crash(world, 3, 0);
    world_restart(world, 1);
    row->restarts[row->restarts_count++] =
        (struct wire_restart){row->epoch + 1, world_view(world, 1, 0).applied};
    reconfigure("1");
    world_advance(world, 1000000);
}

START_TEST(a_restart_keeps_the_chunks_of_an_uncommitted_attempt)
{
    lose_head_with_coded_entry("a");
    restart_from_node_1();
    assert_object("a", 1, 2, REPLICATED);
    join("45");
    come_to_rest();
    assert_object("a", 1, 2, 2);
}
END_TEST

/* The replica of node 1 is left as an interrupted deletion or resync may leave it. */
static void keep_only_coding_records(void)
{
    struct kv_memory *store = world->nodes[1].store;
    const struct cn_state_row state = {.committed = world_view(world, 1, 0).applied,
                                       .epoch = world->rows[0].epoch,
                                       .is_syncing = true};
    const struct cn_key keys[] = {cn_key_sum(0), cn_key_object(0, WORLD_BUCKET, slice_of_text("a")),
                                  cn_key_chain(0), cn_key_chain(1)};
    struct kv_batch *batch = kv_batch_new();
    world_crash(world, 1, SIZE_MAX);
    kv_batch_delete(batch, CN_FAMILY_META, cn_key_slice(&keys[0]));
    kv_batch_delete(batch, CN_FAMILY_OBJECTS, cn_key_slice(&keys[1]));
    kv_batch_delete_range(batch, CN_FAMILY_CHUNKS, cn_key_slice(&keys[2]), cn_key_slice(&keys[3]));
    cn_state_row_put(batch, 0, &state);
    ck_assert_int_eq(kv_memory_apply(store, batch), ERR_OK);
    kv_memory_sync(store);
    kv_batch_free(batch);
    world_restart(world, 1);
}

/* Node 1 returns and is preserved. The chain is then restarted from its coding records alone. */
static void restart_from_coding_records(void)
{
    struct world_row *row = &world->rows[0];
    world_crash(world, 3, SIZE_MAX);
    row->restarts[row->restarts_count++] = (struct wire_restart){.epoch = row->epoch + 1};
    reconfigure("2");
    world_restart(world, 1);
    push_map();
    world_advance(world, 1000000);
    ck_assert_uint_eq(aside_listed().objects, 1);
    keep_only_coding_records();
    ck_assert_uint_eq(count_records(1, 0, CN_CODING_CODED), 1);
    row->restarts[row->restarts_count++] = (struct wire_restart){.epoch = row->epoch + 1};
    reconfigure("1");
    world_advance(world, 10000000);
}

START_TEST(fragments_of_a_coded_record_without_an_object_belong_to_the_lost_history)
{
    put_object("a", 1, 2);
    come_to_rest();
    struct wire_stripe stripe = stub_of(1, 1, 0).stripe;
    world_crash(world, 1, SIZE_MAX);
    restart_from_coding_records();
    ck_assert_int_eq(ask_fate(stripe, false), WIRE_FATE_UNKNOWN);
    ck_assert_uint_eq(count_records(1, 0, CN_CODING_CODED), 0);
    ck_assert_uint_eq(assert_chunk_aside(1, aside_listed(), 1, 0), 2);
}
END_TEST

START_TEST(a_run_without_an_object_or_fragments_leaves_the_queue)
{
    put_object("a", 1, 2);
    come_to_rest();
    reconfigure("12"); /* decoding waits */
    set_shape(0, 0);
    world_advance(world, 1000000);
    ck_assert_uint_eq(count_records(1, 0, CN_CODING_QUEUED), 1);
    world_crash(world, 1, SIZE_MAX);
    reconfigure("2");
    join("34");
    come_to_rest();
    ck_assert_uint_eq(count_fragments(), 0);
    restart_from_coding_records();
    join("56");
    come_to_rest();
    ck_assert_uint_eq(count_records(1, 0, CN_CODING_CODED), 0);
}
END_TEST

static void report_corrupt(uint32_t node)
{
    world_event(world, node, &(struct cn_event){.kind = CN_EVENT_CHUNK_CORRUPT, .upload.low = 1});
    world_advance(world, 5000000);
}

static void corrupt_first_chunk(uint32_t node)
{
    struct cn_key key = cn_key_chunk(0, (struct id128){.low = 1}, 0);
    world->are_disks_broken = true;
    ck_assert(kv_memory_damage(world->nodes[node].store, CN_FAMILY_CHUNKS, cn_key_slice(&key)));
    report_corrupt(node);
}

START_TEST(a_repair_keeps_intact_bytes_after_a_restart)
{
    lose_head_with_coded_entry("a");
    restart_from_node_1();
    report_corrupt(1);
    assert_object("a", 1, 2, REPLICATED);
}
END_TEST

START_TEST(a_repair_waits_for_the_bytes_of_an_uncommitted_attempt)
{
    lose_head_with_coded_entry("a");
    restart_from_node_1();
    join("4");
    world_crash(world, 4, SIZE_MAX);
    reconfigure("1");
    corrupt_first_chunk(1);
    world_restart(world, 4);
    join("45");
    come_to_rest();
    assert_object("a", 1, 2, 2);
}
END_TEST

START_TEST(the_only_stub_of_a_committed_attempt_is_repaired_after_a_restart)
{
    put_object("a", 1, 1);
    come_to_rest();
    world_crash(world, 1, SIZE_MAX);
    restart_from_node_1();
    corrupt_first_chunk(1);
    assert_object("a", 1, 1, 2);
}
END_TEST

START_TEST(retries_of_a_run_with_a_lost_stripe_write_nothing)
{
    put_object("a", 1, 12);
    come_to_rest();
    world->are_disks_broken = true;
    for (uint8_t slot = 0; slot < 2; slot++) {
        const struct cn_fragment_name name = {stub_of(1, 1, 11).stripe, slot};
        struct cn_fragment_key key = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
        ck_assert(kv_memory_damage(world->nodes[4 + slot].store, CN_FAMILY_CHUNKS,
                                   cn_fragment_key_slice(&key)));
    }
    set_shape(0, 0);
    world_advance(world, 5000000);
    assert_object("a", 1, 8, REPLICATED);
    uint64_t lsn = world_view(world, 1, 0).applied.lsn;
    world_advance(world, 20000000);
    ck_assert_uint_eq(world_view(world, 1, 0).applied.lsn, lsn);
}
END_TEST

static bool expects_one_kill_per_step(struct world *of, const struct world_message *message,
                                      void *context)
{
    static uint64_t last_us;
    if (message->from == 1 && message->to == 2 && !loses_coded(of, message, context)) {
        ck_assert_uint_ne(of->now_us, last_us);
        last_us = of->now_us;
    }
    return true;
}

START_TEST(the_search_for_an_owner_counts_against_the_budget_of_a_step)
{
    reconfigure("12"); /* purges wait while the chain is under-replicated */
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    for (unsigned i = 0; i < CN_CODING_ROUND_WORK; i++)
        put("a", "old");
    world->versioning = WIRE_VERSIONING_SUSPENDED;
    push_map();
    for (unsigned upload = 1; upload <= 8; upload++) {
        put_object("a", upload, 1);
        world_advance(world, 500000);
    }
    ck_assert_uint_eq(count_fragments(), 24);
    world->filter = expects_one_kill_per_step;
    join("3");
    come_to_rest();
    ck_assert_uint_eq(count_fragments(), 3);
}
END_TEST

START_TEST(on_a_slow_disk_a_step_releases_one_upload)
{
    reconfigure("12"); /* purges wait while the chain is under-replicated */
    for (unsigned upload = 1; upload <= 8; upload++) {
        put_object("a", upload, 1);
        world_advance(world, 500000);
    }
    slow_down_head();
    world_advance(world, 5000000);
    ck_assert_uint_eq(count_fragments(), 24);
    world->filter = expects_one_kill_per_step;
    join("3");
    come_to_rest();
    ck_assert_uint_eq(count_fragments(), 3);
}
END_TEST

static const char *key_of_child_chain(void)
{
    static char key[] = "a";
    while (pl_chain_after(WORLD_BUCKET, slice_of_text(key), 1, 1) != 1)
        key[0]++;
    return key;
}

START_TEST(a_stale_split_keeps_the_chunks_of_an_uncommitted_attempt)
{
    lose_head_with_coded_entry(key_of_child_chain());
    ck_assert(world_split_now(world));
    world_crash(world, 2, 0);
    world_crash(world, 3, 0);
    world_restart(world, 1);
    push_map();
    world_advance(world, 2000000);
    ck_assert_uint_eq(assert_chunk(1, (struct cn_chunk_name){1, {.low = 1}, 0}), REPLICATED);
}
END_TEST

/* As a client that has found too few fragments asks chain 0. */
static uint64_t get_chunk_again(void)
{
    struct wire_message get = {.type = WIRE_CHUNK_GET,
                               .u.chunk_get = {.request = ++world->next_request,
                                               .upload.low = 1,
                                               .knows_stubs = true,
                                               .wants_addresses = true}};
    world_client(world, 2, 1, &get);
    return world->next_request;
}

START_TEST(a_reader_learns_that_missing_fragments_were_deleted)
{
    put_object("a", 1, 2);
    come_to_rest();
    expect(world_delete(world, 0, "a"), ERR_OK);
    expect_reply(get_chunk_again(), WIRE_CHUNK);
    for (unsigned i = 0; i < 500 && count_fragments() > 0; i++)
        world_advance(world, 10000);
    assert_refused(world, get_chunk_again(), ERR_UPLOAD_GONE);
}
END_TEST

START_TEST(a_reader_leaves_the_stub_that_a_split_left_behind)
{
    put_object(key_of_child_chain(), 1, 2);
    come_to_rest();
    ck_assert(world_split_now(world));
    assert_refused(world, get_chunk_again(), ERR_UPLOAD_GONE);
}
END_TEST

START_TEST(writes_that_outpace_coding_do_not_starve_the_rest_of_the_queue)
{
    struct cn_key chunk = cn_key_chunk(0, (struct id128){.low = 1}, 0);
    world->are_disks_broken = true;
    world->coding_rate = 10 * (uint64_t)CHUNK_BYTES;
    push_map();
    put_object("skipped", 1, 1);
    ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_CHUNKS, cn_key_slice(&chunk)));
    for (unsigned upload = 2; upload < 16; upload++) {
        const char key[] = {(char)('a' + upload), '\0'};
        put_object(key, upload, 6);
        world_advance(world, 300000);
    }
    assert_object("skipped", 1, 1, 2);
}
END_TEST

/* In RocksDB, that scan would pass the tombstone of every CODED record, once for each purge. */
START_TEST(a_purge_does_not_scan_the_range_of_deleted_records)
{
    struct cn_key beyond =
        cn_key_attempt(0, CN_CODING_CODED, &(struct cn_attempt){.upload.low = 2});
    put_object("a", 1, 2);
    come_to_rest();
    world->are_disks_broken = true;
    kv_memory_cut(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&beyond), ERR_OK);
    expect(world_delete(world, 0, "a"), ERR_OK);
    come_to_rest();
}
END_TEST

/* Adds a second bucket to the map, and writes an object of one chunk to it. */
static void put_in_second_bucket(uint64_t upload)
{
    const struct wire_bucket_info bucket = {.bucket = WORLD_BUCKET + 1,
                                            .name = slice_of_text("second"),
                                            .state = world->bucket_state,
                                            .coding = world->coding};
    world->second_bucket = bucket;
    push_map();
    struct slice bytes = slice_of_text("exactly twenty bytes");
    struct wire_message stage = {.type = WIRE_STAGE,
                                 .u.stage = {.request = ++world->next_request,
                                             .epoch = world->rows[0].epoch,
                                             .map_version = world->version,
                                             .bucket = bucket.bucket,
                                             .key = slice_of_text("a"),
                                             .upload.low = upload,
                                             .checksum = checksum_bytes(bytes)},
                                 .payload = buf_copy(bytes)};
    world_client(world, 1, 1, &stage);
    const struct wire_put request = {.bucket = bucket.bucket,
                                     .upload.low = upload,
                                     .chunk_count = 1,
                                     .chunk_bytes = CHUNK_BYTES,
                                     .size = bytes.length};
    expect(send_put("a", slice_of(NULL, 0), request), ERR_OK);
}

START_TEST(a_backlog_does_not_hold_up_the_other_buckets)
{
    enum { OBJECTS = 16 };
    set_shape(0, 0);
    for (unsigned upload = 1; upload <= OBJECTS; upload++)
        put_object((char[]){(char)('a' + upload), '\0'}, upload, 2);
    world->coding_rate = 2 * (uint64_t)CHUNK_BYTES;
    world_advance(world, 500000);
    set_shape(2, 1);
    world_advance(world, 1000000);
    put_in_second_bucket(OBJECTS + 1);
    world_advance(world, 12000000);
    (void)stub_of(1, OBJECTS + 1, 0);
    ck_assert_uint_gt(count_records(1, 0, CN_CODING_QUEUED), 0);
    come_to_rest();
}
END_TEST

/* Node 3 gets the entries that code an object, but no map with a group or a policy. */
static void code_and_delete_behind_node_3(void)
{
    world->groups_count = 0;
    world->coding = (struct wire_coding_policy){0};
    push_map();
    world_crash(world, 3, SIZE_MAX);
    world_restart(world, 3);
    reconfigure("12");
    join("3");
    world->nodes[3].is_deaf = true;
    world->groups_count = 2;
    set_shape(2, 1);
    put_object("a", 1, 2);
    come_to_rest();
    expect(world_delete(world, 0, "a"), ERR_OK);
    world_advance(world, 200000);
    world_crash(world, 1, SIZE_MAX);
    world_advance(world, 4000000);
    ck_assert_uint_eq(count_records(3, 0, CN_CODING_CODED), 1);
    ck_assert_uint_eq(count_fragments(), 6);
    world->nodes[3].is_deaf = false;
    world_restart(world, 1);
}

START_TEST(a_replica_whose_map_has_no_groups_yet_keeps_its_purge_record)
{
    code_and_delete_behind_node_3();
    reconfigure("3");
    join("12");
    come_to_rest();
    ck_assert_uint_eq(count_fragments(), 0);
}
END_TEST

START_TEST(such_a_purge_ends_if_the_replica_never_sees_a_group)
{
    code_and_delete_behind_node_3();
    world->groups_count = 0;
    world->coding = (struct wire_coding_policy){0};
    reconfigure("23");
    join("1");
    world_advance(world, 4000000);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_PURGE, 0), 0);
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_restart_keeps_the_chunks_of_an_uncommitted_attempt,
        fragments_of_a_coded_record_without_an_object_belong_to_the_lost_history,
        a_run_without_an_object_or_fragments_leaves_the_queue,
        a_repair_keeps_intact_bytes_after_a_restart,
        a_repair_waits_for_the_bytes_of_an_uncommitted_attempt,
        the_only_stub_of_a_committed_attempt_is_repaired_after_a_restart,
        retries_of_a_run_with_a_lost_stripe_write_nothing,
        the_search_for_an_owner_counts_against_the_budget_of_a_step,
        on_a_slow_disk_a_step_releases_one_upload,
        a_stale_split_keeps_the_chunks_of_an_uncommitted_attempt,
        a_reader_learns_that_missing_fragments_were_deleted,
        a_reader_leaves_the_stub_that_a_split_left_behind,
        writes_that_outpace_coding_do_not_starve_the_rest_of_the_queue,
        a_purge_does_not_scan_the_range_of_deleted_records,
        a_backlog_does_not_hold_up_the_other_buckets,
        a_replica_whose_map_has_no_groups_yet_keeps_its_purge_record,
        such_a_purge_ends_if_the_replica_never_sees_a_group,
    };
    return fixture_run("chain_coding_stale", tests, ARRAY_COUNT(tests), coding_set_up);
}
