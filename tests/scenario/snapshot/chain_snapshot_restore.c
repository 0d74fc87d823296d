/* Restores by reference (R177 to R179). chain_coding_objects.c has those of coded objects. */
#include "base/features.h"
#include "base/object_meta.h"
#include "base/sealed_wraps.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/record_links.h"
#include "tests/scenario/snapshot/snapshots.h"
#include "wire/version_id.h"

enum { GRACE_US = 3000000 }; /* released chunks are purged after this time */

static size_t chunks(void)
{
    return world_rows(world, 2, CN_FAMILY_CHUNKS, 0);
}

static uint64_t kept_bytes(void)
{
    uint64_t request = send_list((struct wire_list){.want_usage = true});
    return expect_reply(request, WIRE_LISTED)->u.listed.kept_bytes;
}

static void delete_key(const char *key)
{
    expect(send_delete(key, (struct wire_delete){0}), ERR_OK);
}

static void append_chunk(const char *key, const char *value)
{
    expect(send_chunked(key, value, (struct wire_put){.step = WIRE_PUT_APPEND}), ERR_OK);
}

/* Only the snapshot keeps "a=1". */
static uint64_t take_and_delete(void)
{
    put_chunked("a", "1");
    uint64_t id = take_snapshot();
    delete_key("a");
    return id;
}

static void assert_outlives(uint64_t snapshot, const char *shown)
{
    delete_snapshot(snapshot);
    ck_assert_str_eq(show(CURRENT), shown);
    ck_assert_uint_eq(count_kept(2), 0);
    assert_whole();
}

/* ---- what is restored ---- */

START_TEST(every_kind_of_object_returns_and_is_counted_once)
{
    static const char *const keys[] = {"appended", "chunked", "empty", "inline", "parts"};
    static const char shown[] = "appended=12 chunked=3 empty= inline=4444444444444444 parts=56";
    char value[2 * CN_OUTSIDE_BYTES_MIN] = {0};
    append_chunk("appended", "1");
    append_chunk("appended", "2");
    put_chunked("chunked", "3");
    put("empty", "");
    put("inline", memset(value, '4', sizeof value - 1));
    world_open(world, 0, "parts", 7);
    world_part(world, 0, "parts", 7, 1, 71, "5");
    world_part(world, 0, "parts", 7, 2, 72, "6");
    expect(world_complete(world, 0, "parts", 7, (const uint32_t[]){1, 2, 0}), ERR_OK);
    uint64_t id = take_snapshot();
    for (unsigned round = 0; round < 2; round++) {
        for (size_t i = 0; i < ARRAY_COUNT(keys); i++)
            delete_key(keys[i]);
        world_advance(world, GRACE_US);
        ck_assert_uint_eq(kept_bytes(), 5 + strlen(value));
        ck_assert_str_eq(show(id), shown);
        for (size_t i = 0; i < ARRAY_COUNT(keys); i++)
            expect(send_restore(keys[i], id), ERR_OK);
        ck_assert_str_eq(show(CURRENT), shown);
        ck_assert(kept_bytes() == 0 && chunks() == 5 && count_kept(2) == ARRAY_COUNT(keys));
    }
    assert_outlives(id, shown);
}
END_TEST

START_TEST(a_restore_brings_the_metadata_of_its_snapshot_and_can_be_undone)
{
    put_chunked("a", "1");
    expect(world_restamp(world, 0, "a", "first", false), ERR_OK);
    uint64_t id = take_snapshot();
    expect(world_restamp(world, 0, "a", "second", false), ERR_OK);
    put_chunked("a", "2");
    uint64_t undo = take_snapshot();
    struct wire_put if_absent = {
        .step = WIRE_PUT_RESTORE, .multi.low = id, .condition = WIRE_CONDITION_ABSENT};
    expect(send_put("a", slice_of(NULL, 0), if_absent), ERR_CONDITION);
    expect(send_restore("a", id), ERR_OK);
    const struct wire_message *reply =
        expect_reply(send_get("a", (struct wire_get){0}), WIRE_OBJECT);
    ck_assert(slice_equal(reply->u.object.meta, slice_of_text("first")));
    expect(send_restore("a", undo), ERR_OK);
    delete_snapshot(undo);
    ck_assert_str_eq(show(id), "a=1");
    assert_outlives(id, "a=2");
}
END_TEST

START_TEST(what_the_bucket_still_has_is_copied)
{
    put_chunked("a", "1");
    put_chunked("b", "2");
    uint64_t id = take_snapshot();
    expect(world_restamp(world, 0, "a", "other", false), ERR_OK);
    expect(send_restore("a", id), ERR_UNSUPPORTED);
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    delete_key("b");
    expect(send_restore("b", id), ERR_UNSUPPORTED);
    expect(send_restore("c", id), ERR_NO_KEY);
    struct wire_delete removal = {.condition = WIRE_CONDITION_THAT, .match = WIRE_ID_NULL};
    expect(send_delete("b", removal), ERR_OK);
    ck_assert(!wire_id_is_null(expect(send_restore("b", id), ERR_OK)));
    assert_outlives(id, "a=1 b=2");
    expect(send_restore("b", id), ERR_UNSUPPORTED);
}
END_TEST

START_TEST(a_value_that_has_got_further_chunks_is_copied)
{
    append_chunk("a", "1");
    append_chunk("b", "1");
    uint64_t id = take_snapshot();
    append_chunk("a", "2");
    expect(send_put("b", slice_of_text("2"), (struct wire_put){.step = WIRE_PUT_APPEND}), ERR_OK);
    const struct wire_get get = {.knows_appended = true};
    struct id128 grown = expect_reply(send_get("b", get), WIRE_OBJECT)->u.object.multi;
    delete_key("a");
    delete_key("b");
    expect(send_restore("a", id), ERR_UNSUPPORTED);
    expect(send_restore("b", id), ERR_OK);
    ck_assert(!id128_equal(expect_reply(send_get("b", get), WIRE_OBJECT)->u.object.multi, grown));
    append_chunk("b", "3");
    ck_assert_str_eq(show(id), "a=1 b=1");
    assert_outlives(id, "b=13");
}
END_TEST

START_TEST(a_value_with_a_lost_chunk_replaces_nothing)
{
    reconfigure("1");
    uint64_t id = take_and_delete();
    put("a", "2");
    uint64_t request = send_get("a", (struct wire_get){.snapshot = id});
    struct cn_key key = cn_key_chunk(0, expect_reply(request, WIRE_OBJECT)->u.object.upload, 0);
    world->are_disks_broken = true;
    ck_assert(kv_memory_lose(world->nodes[1].store, CN_FAMILY_CHUNKS, cn_key_slice(&key)));
    world_scrub(world, 1, 0);
    world_advance(world, GRACE_US);
    expect(send_restore("a", id), ERR_UNSUPPORTED);
}
END_TEST

/* ---- a write like any other ---- */

static void set_spare(enum wire_spare spare)
{
    world_event(world, 2,
                &(struct cn_event){.kind = CN_EVENT_SPACE, .is_full = true, .spare = spare});
    world_run(world);
}

START_TEST(a_full_disk_takes_a_restore_while_it_has_spare_space)
{
    uint64_t id = take_and_delete();
    set_spare(WIRE_SPARE_NONE);
    assert_refused(world, send_restore("a", id), ERR_NO_SPACE);
    set_spare(WIRE_SPARE_SOME);
    assert_refused(world, world_put(world, 0, "a", "1"), ERR_NO_SPACE);
    expect(send_restore("a", id), ERR_OK);
}
END_TEST

START_TEST(a_restore_waits_for_its_feature_level)
{
    world_free(world);
    world = world_new(2, 1);
    world->features = FEATURES_TAKEOVER - 1;
    reconfigure("12");
    snapshots_set_up();
    uint64_t id = take_and_delete();
    assert_refused(world, send_restore("a", id), ERR_UNSUPPORTED);
    world->features = FEATURES_TAKEOVER;
    push_map();
    expect(send_restore("a", id), ERR_OK);
}
END_TEST

START_TEST(a_restored_version_gets_the_default_retention)
{
    world->versioning = WIRE_VERSIONING_ON;
    world->object_lock = true;
    world->time_ms = world->running_ms = world->clock_ms = 1000;
    push_map();
    struct wire_delete removal = {.condition = WIRE_CONDITION_THAT};
    removal.match = expect(send_chunked("a", "1", (struct wire_put){0}), ERR_OK);
    uint64_t id = take_snapshot();
    expect(send_delete("a", removal), ERR_OK);
    world->retention = WIRE_PROTECT_COMPLIANCE;
    push_map();
    removal.match = expect(send_restore("a", id), ERR_OK);
    expect(send_delete("a", removal), ERR_PROTECTED);
}
END_TEST

START_TEST(a_restore_brings_back_no_blocked_key)
{
    static const uint8_t wrap[SEALED_WRAP_BYTES] = "aaaaaaaa";
    uint8_t meta[GW_META_BYTES_MAX];
    struct gw_record_writer writer;
    gw_records_begin(&writer, meta);
    gw_records_seal(&writer);
    gw_records_put(&writer, GW_RECORD_SEALED, slice_of("\1", 1), slice_of(wrap, sizeof wrap));
    expect(send_chunked("a", "1", (struct wire_put){.meta = slice_of(meta, writer.length)}),
           ERR_OK);
    uint64_t id = take_snapshot();
    delete_key("a");
    world->blocked_keys = slice_of_text("aaaaaaaa");
    push_map();
    assert_refused(world, send_restore("a", id), ERR_INVALID);
    world->blocked_keys = slice_of(NULL, 0);
    push_map();
    expect(send_restore("a", id), ERR_OK);
    assert_outlives(id, "a=1");
}
END_TEST

static void ephemeral_lock(const char *key, enum wire_lock_step step)
{
    struct wire_message message = {.type = WIRE_LOCK,
                                   .u.lock = {.request = ++world->next_request,
                                              .epoch = world->rows[0].epoch,
                                              .map_version = world->version,
                                              .session = world->session,
                                              .seq = ++world->seq[0],
                                              .bucket = WORLD_BUCKET,
                                              .key = slice_of_text(key),
                                              .step = (uint8_t)step,
                                              .owner.low = 1,
                                              .flags = WIRE_CLAIM_EPHEMERAL,
                                              .ttl_ms = BOUND_LOCK_TTL_MS_MAX}};
    world_client(world, 1, 1, &message);
    expect(world->next_request, ERR_OK);
}

START_TEST(an_ephemeral_object_returns_only_while_its_lock_lasts)
{
    ephemeral_lock("a", WIRE_LOCK_CLAIM);
    put("a", "1");
    put("permanent", "2");
    uint64_t id = take_snapshot();
    put("a", "3");
    expect(send_restore("a", id), ERR_OK);
    expect(send_restore("a", id), ERR_NO_KEY); /* and is never copied */
    ephemeral_lock("a", WIRE_LOCK_RELEASE);
    expect(send_restore("a", id), ERR_NO_KEY);
    ephemeral_lock("a", WIRE_LOCK_CLAIM);
    expect(send_restore("a", id), ERR_NO_KEY);
    ephemeral_lock("permanent", WIRE_LOCK_CLAIM);
    ephemeral_lock("permanent", WIRE_LOCK_RELEASE);
    expect(send_restore("permanent", id), ERR_OK);
    ck_assert_str_eq(show(id), "a=1 permanent=2");
    assert_outlives(id, "permanent=2");
}
END_TEST

/* ---- one owner, whatever happens meanwhile ---- */

START_TEST(a_restore_waits_until_the_last_one_is_stored)
{
    uint64_t id = take_and_delete();
    uint64_t first = send_restore("a", id);
    assert_refused(world, send_restore("a", id), ERR_BUSY);
    expect(first, ERR_OK);
    expect(send_restore("a", id), ERR_UNSUPPORTED);
}
END_TEST

static bool loses_chunk_ranges(struct world *of, const struct world_message *message, void *context)
{
    (void)of;
    (void)context;
    return message->message.type != WIRE_SYNC_ITEMS ||
           message->message.u.sync_items.family != CN_FAMILY_CHUNKS;
}

/* Its disk is slow, so it gets to the restore and to the collection at once. */
START_TEST(a_joiner_stores_a_restore_before_it_drops_the_kept_record)
{
    uint64_t id = take_and_delete();
    world->filter = loses_chunk_ranges;
    world_row_push(world, 0, "12", 3);
    world_advance(world, 300000);
    world->nodes[3].are_stores_held = true;
    expect(send_restore("a", id), ERR_OK);
    unlist_snapshot(id);
    world_advance(world, 300000);
    ck_assert_uint_eq(count_kept(2), 0);
    world->nodes[3].are_stores_held = false;
    end_joining();
    world_advance(world, GRACE_US);
    ck_assert_str_eq(show(CURRENT), "a=1");
}
END_TEST

static bool delays_restore(struct world *of, const struct world_message *message, void *lsn)
{
    (void)of;
    return message->to != 3 || message->message.type != WIRE_FORWARD ||
           message->message.u.forward.origin.lsn < *(const uint64_t *)lsn;
}

/* The joiner applies the first put when its null version is another one already, and its kept
 * record has given the chunks to a version that the put knows nothing of. */
START_TEST(a_joiner_keeps_the_chunks_that_a_later_restore_takes_over)
{
    world->versioning = WIRE_VERSIONING_SUSPENDED;
    push_map();
    begin_to_join();
    put_chunked("a", "1");
    uint64_t id = take_snapshot();
    put("a", "2");
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    uint64_t lsn = world_view(world, 1, 0).applied.lsn + 1;
    world->is_link_cut[2][3] = true;
    expect(send_restore("a", id), ERR_OK);
    world->is_link_cut[2][3] = false;
    world->filter = delays_restore;
    world->filter_context = &lsn;
    world_advance(world, GRACE_US);
    ck_assert_uint_eq(world_rows(world, 3, CN_FAMILY_PURGE, 0), 1);
    end_joining();
    assert_outlives(id, "a=1");
}
END_TEST

/* The other objects make the copy take a while between the keys' records and their kept ones. */
START_TEST(a_split_copies_the_chunks_that_are_restored_behind_it)
{
    enum { KEYS = 8, OTHERS = 100 };
    static const uint8_t value[BOUND_INLINE_BYTES];
    char key[8];
    for (unsigned i = 0; i < KEYS; i++)
        put_chunked(text_format(key, sizeof key, "k%u", i), "1");
    uint64_t id = take_snapshot();
    for (unsigned i = 0; i < KEYS; i++)
        delete_key(text_format(key, sizeof key, "k%u", i));
    for (unsigned i = 0; i < OTHERS; i++)
        expect(send_put(text_format(key, sizeof key, "z%u", i), slice_of(value, sizeof value),
                        (struct wire_put){0}),
               ERR_OK);
    world_prepare(world);
    for (unsigned i = 0; i < KEYS; i++) {
        world_advance(world, 5000);
        expect(send_restore(text_format(key, sizeof key, "k%u", i), id), ERR_OK);
    }
    ck_assert(!world_is_prepared(world) && world_wait_prepared(world));
    world_freeze(world, 0, true);
    world_advance(world, 300000);
    ck_assert(world_may_split(world));
    world_split(world);
    world_push_all(world);
    delete_snapshot(id);
    ck_assert_str_eq(show_by((struct wire_list){.prefix = slice_of_text("k")}),
                     "k0=1 k1=1 k2=1 k3=1 k4=1 k5=1 k6=1 k7=1");
    assert_whole();
}
END_TEST

/* Node 2 has the kept record as it was before the restore. */
static uint64_t restore_and_roll_back(void)
{
    uint64_t id = take_and_delete();
    struct cn_key key = first_kept(2);
    struct buf *record;
    ck_assert_int_eq(kv_get(&world->nodes[2].kv, CN_FAMILY_OBJECTS, cn_key_slice(&key), &record),
                     ERR_OK);
    expect(send_restore("a", id), ERR_OK);
    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, CN_FAMILY_OBJECTS, cn_key_slice(&key), buf_slice(record), NULL);
    world->are_disks_broken = true;
    ck_assert_int_eq(kv_memory_apply(world->nodes[2].store, batch), ERR_OK);
    kv_batch_free(batch);
    buf_unref(record);
    return id;
}

/* A full disk keeps no key log, so only the replica checksum tells which record is current. */
START_TEST(a_repair_does_not_take_the_kept_record_from_before_the_restore)
{
    uint64_t id = take_and_delete();
    world_crash(world, 2, SIZE_MAX);
    world_event(
        world, 1,
        &(struct cn_event){.kind = CN_EVENT_SPACE, .is_full = true, .spare = WIRE_SPARE_SOME});
    reconfigure("1");
    expect(send_restore("a", id), ERR_OK);
    struct cn_key key = first_kept(1);
    world->are_disks_broken = true;
    ck_assert(kv_memory_damage(world->nodes[1].store, CN_FAMILY_OBJECTS, cn_key_slice(&key)));
    world_restart(world, 2);
    world_scrub(world, 1, 0);
    world_advance(world, 4000000);
    struct buf *record = NULL;
    (void)kv_get(&world->nodes[1].kv, CN_FAMILY_OBJECTS, cn_key_slice(&key), &record);
    ck_assert_ptr_null(record);
}
END_TEST

/* As on the disk of a joiner whose copy has reached the key's record, and not its versions. */
START_TEST(a_version_from_before_the_restore_is_given_up_with_an_incomplete_replica)
{
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    struct wire_delete removal = {.condition = WIRE_CONDITION_THAT};
    removal.match = expect(send_chunked("a", "1", (struct wire_put){0}), ERR_OK);
    const struct kv *kv = &world->nodes[2].kv;
    struct cn_key key = cn_key_version(0, WORLD_BUCKET, slice_of_text("a"), removal.match);
    struct slice name = cn_key_slice(&key);
    struct buf *record;
    ck_assert_int_eq(kv_get(kv, CN_FAMILY_OBJECTS, name, &record), ERR_OK);
    ck_assert(!cn_record_link_mend(kv, CN_FAMILY_OBJECTS, name, buf_slice(record), NULL));
    uint64_t id = take_snapshot();
    expect(send_delete("a", removal), ERR_OK);
    expect(send_restore("a", id), ERR_OK);
    struct kv_batch *batch = kv_batch_new();
    ck_assert(cn_record_link_mend(kv, CN_FAMILY_OBJECTS, name, buf_slice(record), batch));
    ck_assert(batch->count == 1 && batch->ops[0].kind != KV_OP_PUT);
    ck_assert(slice_equal(batch->ops[0].key, name));
    kv_batch_free(batch);
    buf_unref(record);
}
END_TEST

START_TEST(it_is_also_given_up_if_the_restored_version_was_replaced_since)
{
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    put_chunked("a", "0");
    struct wire_delete removal = {.condition = WIRE_CONDITION_THAT};
    removal.match = expect(send_chunked("a", "1", (struct wire_put){0}), ERR_OK);
    const struct kv *kv = &world->nodes[2].kv;
    struct cn_key old = cn_key_version(0, WORLD_BUCKET, slice_of_text("a"), removal.match);
    struct buf *stale;
    ck_assert_int_eq(kv_get(kv, CN_FAMILY_OBJECTS, cn_key_slice(&old), &stale), ERR_OK);
    uint64_t id = take_snapshot();
    expect(send_delete("a", removal), ERR_OK);
    struct origin made = expect(send_restore("a", id), ERR_OK);
    put_chunked("a", "2");
    struct cn_key key = cn_key_version(0, WORLD_BUCKET, slice_of_text("a"), made);
    struct slice name = cn_key_slice(&key);
    struct buf *record;
    ck_assert_int_eq(kv_get(kv, CN_FAMILY_OBJECTS, name, &record), ERR_OK);
    ck_assert(!cn_record_link_mend(kv, CN_FAMILY_OBJECTS, name, buf_slice(record), NULL));

    struct kv_batch *batch = kv_batch_new();
    kv_batch_put(batch, CN_FAMILY_OBJECTS, cn_key_slice(&old), buf_slice(stale), NULL);
    ck_assert_int_eq(kv_memory_apply(world->nodes[2].store, batch), ERR_OK);
    kv_batch_free(batch);
    batch = kv_batch_new();
    ck_assert(cn_record_link_mend(kv, CN_FAMILY_OBJECTS, name, buf_slice(record), batch));
    ck_assert(batch->count == 1 && batch->ops[0].kind != KV_OP_PUT);
    ck_assert(slice_equal(batch->ops[0].key, cn_key_slice(&old)));
    kv_batch_free(batch);
    buf_unref(record);
    buf_unref(stale);
}
END_TEST

START_TEST(after_a_restart_such_a_record_leaves_the_chunks_to_the_object)
{
    uint64_t id = restore_and_roll_back();
    struct world_row *row = &world->rows[0];
    world->tells_deaths = true;
    world_crash(world, 1, SIZE_MAX);
    row->restarts[row->restarts_count++] = (struct wire_restart){.epoch = row->epoch + 1};
    reconfigure("2");
    delete_snapshot(id);
    world_advance(world, GRACE_US);
    ck_assert_uint_eq(count_kept(2), 0);
    ck_assert_str_eq(show(CURRENT), "a=1");
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        every_kind_of_object_returns_and_is_counted_once,
        a_restore_brings_the_metadata_of_its_snapshot_and_can_be_undone,
        what_the_bucket_still_has_is_copied,
        a_value_that_has_got_further_chunks_is_copied,
        a_value_with_a_lost_chunk_replaces_nothing,
        a_full_disk_takes_a_restore_while_it_has_spare_space,
        a_restore_waits_for_its_feature_level,
        a_restored_version_gets_the_default_retention,
        a_restore_brings_back_no_blocked_key,
        an_ephemeral_object_returns_only_while_its_lock_lasts,
        a_restore_waits_until_the_last_one_is_stored,
        a_joiner_stores_a_restore_before_it_drops_the_kept_record,
        a_joiner_keeps_the_chunks_that_a_later_restore_takes_over,
        a_split_copies_the_chunks_that_are_restored_behind_it,
        a_repair_does_not_take_the_kept_record_from_before_the_restore,
        a_version_from_before_the_restore_is_given_up_with_an_incomplete_replica,
        it_is_also_given_up_if_the_restored_version_was_replaced_since,
        after_a_restart_such_a_record_leaves_the_chunks_to_the_object,
    };
    return fixture_run("chain_snapshot_restore", tests, ARRAY_COUNT(tests), snapshots_set_up);
}
