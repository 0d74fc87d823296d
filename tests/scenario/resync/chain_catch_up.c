/* A returning replica gets only what it missed (R65, R66), and a full resync reads no value that
 * both sides have (R45). */
#include "base/features.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/integrity/sync_rows.h"
#include "chainnode/core/resync/catch_up_target.h"
#include "tests/scenario/chain/lib/fixture.h"

enum { OBJECTS = 200, PURGED_US = 5000000 };

static size_t sent_bytes;
static uint64_t last_delivered; /* later SYNC_ITEMS are lost */

static bool watch(struct world *in, const struct world_message *sent, void *context)
{
    (void)in;
    (void)context;
    if (sent->message.type != WIRE_SYNC_ITEMS)
        return true;
    sent_bytes += buf_slice(sent->message.payload).length;
    return sent->message.u.sync_items.number <= last_delivered;
}

static const char *long_value(void)
{
    static char value[1001];
    memset(value, 'v', sizeof value - 1);
    return value;
}

static void put_many(const char *prefix, unsigned count, const char *value)
{
    char key[32];
    for (unsigned i = 0; i < count; i++) {
        (void)world_put(world, 0, text_format(key, sizeof key, "%s%u", prefix, i), value);
        if (i % 50 == 49)
            world_run(world);
    }
    world_run(world);
}

static void put_large(const char *key, uint64_t upload)
{
    expect(world_stage(world, 0, key, upload, 0, long_value()), ERR_OK);
    expect(world_publish(world, 0, key, upload, 1, 1000, 1000), ERR_OK);
}

static struct cn_resyncs resyncs_of(uint32_t node)
{
    struct cn_resyncs resyncs;
    cn_core_resyncs(world->nodes[node].core, &resyncs);
    return resyncs;
}

static void leave(uint32_t node, const char *rest)
{
    world_crash(world, node, SIZE_MAX);
    reconfigure(rest);
    world_start(world, node);
}

static void offer(uint32_t node, const char *members)
{
    world_row_push(world, 0, members, node);
    world_advance(world, 300000);
}

static void finish(uint32_t node, const char *members)
{
    char all[8];
    last_delivered = UINT64_MAX;
    for (unsigned i = 0; i < 50 && !world->rows[0].is_synced; i++)
        world_advance(world, 100000);
    ck_assert(world->rows[0].is_synced);
    reconfigure(text_format(all, sizeof all, "%s%u", members, node));
}

/* A catch-up has to succeed while no node can run a scan. */
static void join(uint32_t node, const char *members, enum wire_resync_reason reason)
{
    uint64_t before = resyncs_of(node).by_reason[reason];
    for (uint32_t id = 1; id <= WORLD_NODES; id++)
        world->nodes[id].is_verifier_held = reason == WIRE_RESYNC_RETURNED;
    sent_bytes = 0;
    last_delivered = UINT64_MAX;
    offer(node, members);
    finish(node, members);
    ck_assert_uint_gt(resyncs_of(node).by_reason[reason], before);
    for (uint32_t id = 1; id <= WORLD_NODES; id++)
        world->nodes[id].is_verifier_held = false;
}

static void catch_up(uint32_t node, const char *members)
{
    join(node, members, WIRE_RESYNC_RETURNED);
    assert_whole();
}

static void set_up(void)
{
    world->filter = watch;
    put_many("old", OBJECTS, long_value());
    put_large("large", 1);
    join(3, "12", WIRE_RESYNC_NEW);
}

static struct cn_key chunk_key(uint64_t upload)
{
    return cn_key_chunk(0, (struct id128){.low = upload}, 0);
}

static struct cn_key object_key(const char *name)
{
    return cn_key_object(0, WORLD_BUCKET, slice_of_text(name));
}

static void spoil(bool (*how)(struct kv_memory *, unsigned, struct slice), uint32_t node,
                  unsigned family, struct cn_key key)
{
    world->are_disks_broken = true;
    ck_assert(how(world->nodes[node].store, family, cn_key_slice(&key)));
}

static bool has_chunk(uint32_t node, uint64_t upload)
{
    struct cn_key key = chunk_key(upload);
    struct buf *record;
    (void)kv_get(&world->nodes[node].kv, CN_FAMILY_CHUNKS, cn_key_slice(&key), &record);
    bool has_bytes = buf_slice(record).length > sizeof(uint64_t);
    buf_unref(record);
    return has_bytes;
}

/* ---- what a catch-up brings ---- */

START_TEST(two_rolling_restarts_send_only_what_was_missed)
{
    static const char *const others[] = {"23", "31", "12"};
    for (uint32_t turn = 0; turn < 6; turn++) {
        leave(turn % 3 + 1, others[turn % 3]);
        put_many("missed", turn % 2, "value");
        catch_up(turn % 3 + 1, others[turn % 3]);
        ck_assert_uint_lt(sent_bytes, 1000);
    }
}
END_TEST

START_TEST(only_an_under_replicated_chain_has_a_log)
{
    size_t records = kv_memory_count(world->nodes[2].store, CN_FAMILY_META);
    put_many("a", 10, "value");
    ck_assert_uint_eq(resyncs_of(2).key_log_bytes, 0);
    leave(3, "12");
    put_many("b", 10, "value");
    ck_assert_uint_gt(resyncs_of(2).key_log_bytes, 0);
    catch_up(3, "12");
    ck_assert_uint_eq(kv_memory_count(world->nodes[2].store, CN_FAMILY_META), records);
}
END_TEST

START_TEST(a_missed_append_is_not_run_again_when_it_is_retried)
{
    leave(3, "12");
    struct wire_put append = {
        .step = WIRE_PUT_APPEND, .session = world->session, .seq = ++world->seq[0]};
    struct origin version =
        expect_reply(send_put("log", slice_of_text("once"), append), WIRE_UPDATED)
            ->u.updated.version;
    ck_assert_uint_gt(version.lsn, 0);
    catch_up(3, "12");
    reconfigure("3");
    uint64_t retry = send_put("log", slice_of_text("once"), append);
    ck_assert_uint_eq(expect_reply(retry, WIRE_UPDATED)->u.updated.version.lsn, version.lsn);
}
END_TEST

START_TEST(deletions_aborts_and_purges_arrive)
{
    static const uint32_t first_part[] = {1, 0};
    expect(world_stage(world, 0, "aborted", 2, 0, "bytes"), ERR_OK);
    put_large("released", 3);
    expect(world_delete(world, 0, "released"), ERR_OK);
    leave(3, "12");
    expect(world_delete(world, 0, "old7"), ERR_OK);
    expect(world_delete(world, 0, "large"), ERR_OK);
    expect(world_abort(world, 0, "aborted", 2), ERR_OK);
    world_advance(world, PURGED_US);
    expect(world_open(world, 0, "parts", 9), ERR_OK);
    expect(world_part(world, 0, "parts", 9, 1, 4, "chosen"), ERR_OK);
    expect(world_part(world, 0, "parts", 9, 2, 5, "not chosen"), ERR_OK);
    expect(world_complete(world, 0, "parts", 9, first_part), ERR_OK);
    catch_up(3, "12");
    world_advance(world, PURGED_US);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_CHUNKS, 0), 1);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_PURGE, 0), 0);
}
END_TEST

START_TEST(writes_during_a_catch_up_arrive)
{
    leave(3, "12");
    put_many("new", 400, "first");
    last_delivered = 0;
    offer(3, "12");
    put_many("new", 20, "second");
    expect(world_delete(world, 0, "new30"), ERR_OK);
    finish(3, "12");
    assert_whole();
}
END_TEST

/* Node 1 leaves with a chunk and a put that no other node has seen. */
static void leave_with_uncommitted_entries(void)
{
    world->is_link_cut[1][2] = true;
    (void)world_stage(world, 0, "never", 2, 0, "bytes");
    (void)world_put(world, 0, "old1", "never");
    world_run(world);
    ck_assert(has_chunk(1, 2));
    leave(1, "23");
    world->is_link_cut[1][2] = false;
}

START_TEST(uncommitted_entries_and_their_chunks_are_dropped)
{
    leave_with_uncommitted_entries();
    catch_up(1, "23");
    ck_assert(!has_chunk(1, 2));
}
END_TEST

START_TEST(an_interrupted_catch_up_resumes_from_another_source)
{
    leave_with_uncommitted_entries();
    put_many("new", 200, long_value());
    last_delivered = 2;
    offer(1, "23");
    world_crash(world, 1, 0);
    world_start(world, 1);
    ck_assert(world_view(world, 1, 0).is_syncing);
    leave(3, "2");
    catch_up(1, "2");
    ck_assert_uint_lt(sent_bytes, 150000);
    ck_assert(!has_chunk(1, 2));
}
END_TEST

/* Only the tail learns that these entries are committed, and no node logs them. */
static void commit_at_the_tail_only(void)
{
    world->is_link_cut[3][2] = true;
    (void)world_stage(world, 0, "late", 2, 0, "bytes");
    (void)world_publish(world, 0, "late", 2, 1, 5, 5);
    world_run(world);
    world->is_link_cut[3][2] = false;
    ck_assert_uint_lt(world_view(world, 1, 0).committed, world_view(world, 3, 0).committed);
}

START_TEST(a_second_catch_up_brings_no_purged_chunk_back_for_good)
{
    /* Node 2 logs the upload, so node 1 drops its pending entries instead of replaying them. */
    leave(3, "12");
    expect(world_put(world, 0, "first", "v"), ERR_OK);
    world->is_link_cut[2][1] = true;
    (void)world_stage(world, 0, "late", 2, 0, "bytes");
    (void)world_publish(world, 0, "late", 2, 1, 5, 5);
    world_run(world);
    world->is_link_cut[2][1] = false;
    leave(1, "2");
    expect(world_delete(world, 0, "late"), ERR_OK);
    offer(1, "2");
    ck_assert(world->rows[0].is_synced);
    /* Only node 1 runs long enough to purge the chunk. */
    world_crash(world, 2, SIZE_MAX);
    world_advance(world, PURGED_US);
    ck_assert(!has_chunk(1, 2));
    world_start(world, 2);
    reconfigure("2");
    ck_assert(has_chunk(2, 2));
    join(1, "2", WIRE_RESYNC_RETURNED);
    world_advance(world, PURGED_US);
    ck_assert(!has_chunk(2, 2));
    ck_assert(!has_chunk(1, 2));
}
END_TEST

START_TEST(after_a_power_cut_each_replica_catches_up_from_the_one_before)
{
    commit_at_the_tail_only();
    for (uint32_t node = 1; node <= 3; node++) {
        world_crash(world, node, node == 3 ? SIZE_MAX : 0);
        world_start(world, node);
    }
    reconfigure("3");
    put_many("new", 3, "value");
    world_crash(world, 3, SIZE_MAX);
    world_restart(world, 3); /* the log is durable */
    reconfigure("3");
    catch_up(1, "3");
    catch_up(2, "31");
}
END_TEST

/* ---- when there is no catch-up ---- */

START_TEST(an_overflow_of_the_log_leads_to_a_full_resync)
{
    world->key_log_bytes_max = 2000;
    leave(2, "13");
    catch_up(2, "13");
    leave(3, "12");
    put_many("new", 100, "value");
    ck_assert_uint_le(resyncs_of(2).key_log_bytes, 2000);
    join(3, "12", WIRE_RESYNC_TOO_OLD);
    assert_whole();
    leave(3, "12");
    catch_up(3, "12");
}
END_TEST

static bool lose_acceptance(struct world *in, const struct world_message *sent, void *context)
{
    (void)in;
    (void)context;
    return sent->message.type != WIRE_SYNC_ACK || sent->message.u.sync_ack.sync == 0;
}

/* The new log's first record is that of the entry that did not fit, and lists no keys. */
START_TEST(a_log_that_begins_again_during_a_catch_up_leads_to_a_full_resync)
{
    world->key_log_bytes_max = 2000;
    leave(2, "13");
    catch_up(2, "13");
    leave(1, "32");
    uint64_t upload = 2;
    for (uint64_t entry_bytes = 0; resyncs_of(2).key_log_bytes + entry_bytes <= 2000; upload++) {
        uint64_t before = resyncs_of(2).key_log_bytes;
        expect(world_stage(world, 0, "new", upload, 0, long_value()), ERR_OK);
        entry_bytes = resyncs_of(2).key_log_bytes - before;
    }
    leave(3, "2");
    world->filter = lose_acceptance;
    offer(3, "2");
    ck_assert_uint_eq(resyncs_of(3).by_reason[WIRE_RESYNC_RETURNED], 1);
    expect(world_stage(world, 0, "new", upload, 0, long_value()), ERR_OK);
    ck_assert_uint_eq(resyncs_of(2).key_log_bytes, 0);
    expect(world_publish(world, 0, "new", upload, 1, 1000, 1000), ERR_OK);
    ck_assert_uint_gt(resyncs_of(2).key_log_bytes, 0);
    world->filter = watch;
    finish(3, "2");
    ck_assert(has_chunk(3, upload));
    ck_assert_uint_eq(resyncs_of(3).by_reason[WIRE_RESYNC_TOO_OLD], 1);
    ck_assert(world_same_rows(world, 0, 2, 3));
}
END_TEST

START_TEST(a_split_leads_to_a_full_resync)
{
    leave(3, "12");
    ck_assert(world_split_now(world));
    join(3, "12", WIRE_RESYNC_LINEAGE);
    assert_whole();
    leave(3, "12");
    catch_up(3, "12");
}
END_TEST

static void swap_disk(uint32_t node, struct kv_memory *disk)
{
    world_crash(world, node, SIZE_MAX);
    kv_memory_free(world->nodes[node].store);
    world->nodes[node].store = disk;
    world_start(world, node);
}

static void leave_with_an_older_disk(void)
{
    struct kv_memory *older = kv_memory_clone(world->nodes[3].store);
    put_many("new", 1, "value");
    leave(3, "12");
    swap_disk(3, older);
}

START_TEST(a_rolled_back_disk_gets_a_full_resync)
{
    leave_with_an_older_disk();
    join(3, "12", WIRE_RESYNC_TOO_OLD);
    assert_whole();
}
END_TEST

START_TEST(pending_entries_of_another_history_are_not_replayed)
{
    leave_with_uncommitted_entries();
    put_many("new", 2, "value");
    join(4, "23", WIRE_RESYNC_NEW);
    leave(4, "23");
    join(1, "23", WIRE_RESYNC_DIVERGED);
    assert_whole();
}
END_TEST

START_TEST(below_its_feature_level_nothing_is_logged)
{
    world_free(world);
    world = world_new(3, 1);
    world->features = FEATURES_CATCH_UP - 1;
    reconfigure("123");
    leave(3, "12");
    put_many("new", 3, "value");
    ck_assert_uint_eq(resyncs_of(2).key_log_bytes, 0);
    join(3, "12", WIRE_RESYNC_LEVEL);
    world->features = FEATURES_CATCH_UP;
    world_advance(world, 300000);
    leave(3, "12");
    put_many("newer", 3, "value");
    catch_up(3, "12");
}
END_TEST

START_TEST(a_catch_up_that_writes_outrun_becomes_a_full_resync)
{
    leave(3, "12");
    put_many("new", 400, "value");
    last_delivered = 0;
    offer(3, "12");
    world->nodes[3].are_stores_held = true;
    last_delivered = UINT64_MAX;
    static uint8_t large[60000];
    char key[32];
    for (unsigned turn = 0; turn < 150 && resyncs_of(3).by_reason[WIRE_RESYNC_OUTRUN] == 0;
         turn++) {
        for (unsigned i = 0; i < 10; i++)
            (void)send_put(text_format(key, sizeof key, "hot%u", i), slice_of(large, sizeof large),
                           (struct wire_put){0});
        world_advance(world, 100000);
        if (world->nodes[3].tokens_count > 0)
            world_complete_store(world, 3);
    }
    ck_assert_uint_gt(resyncs_of(3).by_reason[WIRE_RESYNC_OUTRUN], 0);
    world->nodes[3].are_stores_held = false;
    finish(3, "12");
    assert_whole();
}
END_TEST

/* ---- corruption ---- */

START_TEST(known_corruption_is_remembered_across_a_restart)
{
    spoil(kv_memory_lose, 3, CN_FAMILY_OBJECTS, object_key("old5"));
    world_scrub(world, 3, 0);
    world_run(world);
    leave(3, "12");
    join(3, "12", WIRE_RESYNC_DAMAGED);
    ck_assert(world_same_rows(world, 0, 2, 3));
    leave(3, "12");
    join(3, "12", WIRE_RESYNC_RETURNED);
}
END_TEST

START_TEST(a_source_that_lost_a_missed_record_completes_no_resync)
{
    leave(3, "12");
    put_many("new", 1, "value");
    spoil(kv_memory_lose, 2, CN_FAMILY_OBJECTS, object_key("new0"));
    offer(3, "12");
    ck_assert(!world->rows[0].is_synced);
    ck_assert_ptr_nonnull(strstr(text_cstr(&world->alarms), "ROTTEN"));
}
END_TEST

/* Node 1 has the only copy of a chunk, and does not know that its entry is committed. */
static void survives_the_source(bool (*how)(struct kv_memory *, unsigned, struct slice))
{
    world->nodes[3].are_stores_held = true;
    (void)world_stage(world, 0, "late", 2, 0, "bytes");
    (void)world_publish(world, 0, "late", 2, 1, 5, 5);
    world_run(world);
    world_crash(world, 3, 0);
    leave(1, "2");
    spoil(how, 2, CN_FAMILY_CHUNKS, chunk_key(2));
    offer(1, "2");
    finish(1, "2");
    world_advance(world, 3000000);
    ck_assert(has_chunk(1, 2) && has_chunk(2, 2));
}

START_TEST(a_chunk_that_the_source_lost_survives)
{
    survives_the_source(kv_memory_lose);
}
END_TEST

START_TEST(a_chunk_that_is_corrupt_at_the_source_survives)
{
    survives_the_source(kv_memory_damage);
}
END_TEST

/* ---- full resyncs ---- */

static size_t no_head(struct slice key, struct slice start, size_t length)
{
    (void)key;
    (void)start;
    (void)length;
    return 0;
}

static void keep_values_apart(void)
{
    for (uint32_t node = 1; node <= 3; node++) {
        kv_memory_set_heads(world->nodes[node].store, CN_FAMILY_OBJECTS, cn_object_head_bytes);
        kv_memory_set_heads(world->nodes[node].store, CN_FAMILY_CHUNKS, no_head);
    }
}

/* Whoever read one of these values would report it. There are more than one inventory holds. */
START_TEST(a_full_resync_reads_no_value_that_both_have)
{
    keep_values_apart();
    world->are_disks_broken = true;
    world->judged_every = 100;
    put_many("many", 4200, long_value());
    leave_with_an_older_disk();
    for (uint32_t node = 2; node <= 3; node++) {
        spoil(kv_memory_damage, node, CN_FAMILY_OBJECTS, object_key("many1"));
        spoil(kv_memory_damage, node, CN_FAMILY_OBJECTS, object_key("old99"));
        spoil(kv_memory_damage, node, CN_FAMILY_CHUNKS, chunk_key(1));
    }
    join(3, "12", WIRE_RESYNC_TOO_OLD);
    ck_assert_str_eq(text_cstr(&world->alarms), "");
    ck_assert(!has_chunk(2, 1) && !has_chunk(3, 1));
    ck_assert_uint_lt(sent_bytes, 5000);
}
END_TEST

START_TEST(a_full_resync_replaces_a_chunk_that_is_known_to_be_corrupt)
{
    keep_values_apart();
    spoil(kv_memory_damage, 3, CN_FAMILY_CHUNKS, chunk_key(1));
    spoil(kv_memory_lose, 3, CN_FAMILY_OBJECTS, object_key("old5"));
    world->is_link_cut[3][1] = world->is_link_cut[3][2] = world->is_link_cut[3][4] = true;
    world_scrub(world, 3, 0);
    world_run(world);
    leave(3, "12");
    world->is_link_cut[3][2] = false;
    ck_assert(!has_chunk(3, 1));
    offer(3, "12");
    ck_assert(has_chunk(3, 1));
}
END_TEST

/* ---- corrupt chunks that a scrub finds while the replica does not serve ---- */

static void scrub_corrupt_chunk(void)
{
    spoil(kv_memory_damage, 3, CN_FAMILY_CHUNKS, chunk_key(1));
    world_scrub(world, 3, 0);
    world_run(world);
}

static void assert_chunk_repaired(void)
{
    world_advance(world, 500000);
    ck_assert(has_chunk(3, 1));
    ck_assert(!world_view(world, 3, 0).has_bad_chunks);
    ck_assert(world_same_rows(world, 0, 2, 3));
}

START_TEST(a_chunk_found_corrupt_in_a_stale_replica_is_repaired_after_its_catch_up)
{
    leave(3, "12");
    scrub_corrupt_chunk();
    world_crash(world, 3, 0);
    world_start(world, 3);
    join(3, "12", WIRE_RESYNC_RETURNED);
    assert_chunk_repaired();
}
END_TEST

START_TEST(a_chunk_found_corrupt_in_a_stale_replica_is_replaced_by_a_full_resync)
{
    keep_values_apart();
    leave_with_an_older_disk();
    keep_values_apart();
    scrub_corrupt_chunk();
    join(3, "12", WIRE_RESYNC_TOO_OLD);
    assert_chunk_repaired();
}
END_TEST

START_TEST(a_chunk_found_missing_in_a_stale_replica_is_remembered_across_a_restart)
{
    leave(3, "12");
    spoil(kv_memory_lose, 3, CN_FAMILY_CHUNKS, chunk_key(1));
    world_scrub(world, 3, 0);
    world_run(world);
    world_crash(world, 3, 0);
    world_start(world, 3);
    join(3, "12", WIRE_RESYNC_RETURNED);
    assert_chunk_repaired();
}
END_TEST

START_TEST(a_chunk_found_corrupt_during_a_catch_up_is_repaired)
{
    leave(3, "12");
    put_many("new", 200, long_value());
    last_delivered = 2;
    offer(3, "12");
    ck_assert(world_view(world, 3, 0).is_syncing);
    scrub_corrupt_chunk();
    finish(3, "12");
    assert_chunk_repaired();
}
END_TEST

START_TEST(a_chunk_found_corrupt_and_deleted_meanwhile_does_not_return)
{
    leave(3, "12");
    scrub_corrupt_chunk();
    expect(world_delete(world, 0, "large"), ERR_OK);
    world_advance(world, PURGED_US);
    join(3, "12", WIRE_RESYNC_RETURNED);
    world_advance(world, PURGED_US);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_CHUNKS, 0), 0);
    ck_assert(!world_view(world, 3, 0).has_bad_chunks);
    ck_assert_str_eq(text_cstr(&world->alarms), "");
}
END_TEST

/* ---- malformed input ---- */

START_TEST(a_truncated_or_foreign_key_list_is_rejected)
{
    struct cn_key from = chunk_key(1);
    struct cn_key to = chunk_key(2);
    struct cn_key_list list = {0};
    cn_key_list_add(&list, CN_FAMILY_CHUNKS, cn_key_slice(&from), cn_key_slice(&to));
    for (size_t length = 0; length <= list.length; length++) {
        for (uint32_t chain = 0; chain < 2; chain++) {
            struct cn_key_reader reader = {.chain = chain, .rest = slice_of(list.bytes, length)};
            ck_assert(cn_key_list_next(&reader) == (chain == 0 && length == list.length));
        }
    }
    mem_free(list.bytes);
}
END_TEST

static bool is_taken(uint32_t chain, uint8_t change, uint8_t family, const char *value)
{
    const uint8_t key[2 + CN_CHUNK_KEY_BYTES] = {change, family};
    uint8_t item[100];
    size_t length = cn_sync_put(item, slice_of(key, sizeof key), slice_of_text(value), false);
    ck_assert(!cn_catch_up_is_valid(chain, slice_of(item, length - 1)));
    return cn_catch_up_is_valid(chain, slice_of(item, length));
}

START_TEST(malformed_changes_are_rejected)
{
    ck_assert(is_taken(0, WIRE_SYNC_DELETE, CN_FAMILY_OBJECTS, ""));
    ck_assert(!is_taken(1, WIRE_SYNC_DELETE, CN_FAMILY_OBJECTS, ""));
    ck_assert(!is_taken(0, WIRE_SYNC_DELETE, CN_FAMILY_META, ""));
    ck_assert(!is_taken(0, WIRE_SYNC_DELETE, CN_FAMILY_CHUNKS, "beyond the chain"));
    ck_assert(!is_taken(0, WIRE_SYNC_PUT, CN_FAMILY_CHUNKS, "fails its checksum"));
    ck_assert(!is_taken(0, WIRE_SYNC_PUT, CN_FAMILY_OBJECTS, "not a record"));
    ck_assert(!is_taken(0, WIRE_SYNC_ADVANCE, CN_FAMILY_META, "short"));
    ck_assert(!is_taken(0, WIRE_SYNC_ADVANCE + 1, CN_FAMILY_OBJECTS, ""));
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        two_rolling_restarts_send_only_what_was_missed,
        only_an_under_replicated_chain_has_a_log,
        a_missed_append_is_not_run_again_when_it_is_retried,
        deletions_aborts_and_purges_arrive,
        writes_during_a_catch_up_arrive,
        uncommitted_entries_and_their_chunks_are_dropped,
        an_interrupted_catch_up_resumes_from_another_source,
        a_second_catch_up_brings_no_purged_chunk_back_for_good,
        after_a_power_cut_each_replica_catches_up_from_the_one_before,
        an_overflow_of_the_log_leads_to_a_full_resync,
        a_log_that_begins_again_during_a_catch_up_leads_to_a_full_resync,
        a_split_leads_to_a_full_resync,
        a_rolled_back_disk_gets_a_full_resync,
        pending_entries_of_another_history_are_not_replayed,
        below_its_feature_level_nothing_is_logged,
        a_catch_up_that_writes_outrun_becomes_a_full_resync,
        known_corruption_is_remembered_across_a_restart,
        a_source_that_lost_a_missed_record_completes_no_resync,
        a_chunk_that_the_source_lost_survives,
        a_chunk_that_is_corrupt_at_the_source_survives,
        a_full_resync_reads_no_value_that_both_have,
        a_full_resync_replaces_a_chunk_that_is_known_to_be_corrupt,
        a_chunk_found_corrupt_in_a_stale_replica_is_repaired_after_its_catch_up,
        a_chunk_found_corrupt_in_a_stale_replica_is_replaced_by_a_full_resync,
        a_chunk_found_missing_in_a_stale_replica_is_remembered_across_a_restart,
        a_chunk_found_corrupt_during_a_catch_up_is_repaired,
        a_chunk_found_corrupt_and_deleted_meanwhile_does_not_return,
        a_truncated_or_foreign_key_list_is_rejected,
        malformed_changes_are_rejected,
    };
    return fixture_run("chain_catch_up", tests, ARRAY_COUNT(tests), set_up);
}
