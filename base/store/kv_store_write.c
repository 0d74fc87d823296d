#include <time.h>

#include "base/contract.h"
#include "base/store/kv_store_internal.h"
#include "base/store/space/kv_headroom.h"
#include "base/system/clock.h"
#include "base/text.h"

/* A reused batch keeps its memory; one that grew beyond this is given back. */
enum { BATCH_BYTES_KEPT = 4 << 20 };
/* Of one write, so that the writes behind it do not wait long. */
enum { COLLECT_BYTES_MAX = 4 << 20 };
enum { SHORTAGE_RETRY_NS = 20000000, SHORTAGE_US_MAX = 60000000 };
enum { BOTTOMMOST_FORCE = 2 /* rocksdb::BottommostLevelCompaction */ };

static const char *chars(struct slice bytes)
{
    return bytes.length == 0 ? "" : (const char *)bytes.data;
}

static void add_put(struct kv_store *store, const struct kv_op *op)
{
    rocksdb_column_family_handle_t *family = store->families[op->family];
    if (op->is_new)
        kv_journal_note_new(store);
    if (op->payload == NULL) {
        rocksdb_writebatch_put_cf(store->batch, family, chars(op->key), op->key.length,
                                  chars(op->value), op->value.length);
        return;
    }
    const char *key = chars(op->key);
    struct slice payload = buf_slice(op->payload);
    const char *parts[2] = {chars(op->value), chars(payload)};
    const size_t lengths[2] = {op->value.length, payload.length};
    rocksdb_writebatch_putv_cf(store->batch, family, 1, &key, &op->key.length, 2, parts, lengths);
    kv_journal_note_payload(store, op->payload);
}

static enum err add_op(struct kv_store *store, const struct kv_op *op)
{
    PRE(op->family < store->family_count);
    if (kv_journal_has(store, op->family)) {
        kv_journal_add(store, op);
        return ERR_OK;
    }
    kv_reclaim_note_op(store, op);
    if (kv_values_has(store, op->family))
        return kv_values_add(store, op);
    store->batch_bytes += op->key.length + op->value.length + buf_slice(op->payload).length;
    rocksdb_column_family_handle_t *family = store->families[op->family];
    switch (op->kind) {
    case KV_OP_PUT:
        add_put(store, op);
        break;
    case KV_OP_DELETE:
        rocksdb_writebatch_delete_cf(store->batch, family, chars(op->key), op->key.length);
        break;
    case KV_OP_SINGLE_DELETE:
        rocksdb_writebatch_singledelete_cf(store->batch, family, chars(op->key), op->key.length);
        break;
    case KV_OP_DELETE_RANGE:
        return kv_ranges_delete(store, op);
    }
    return ERR_OK;
}

static void clear_batch(struct kv_store *store)
{
    if (store->batch_bytes > BATCH_BYTES_KEPT) {
        rocksdb_writebatch_destroy(store->batch);
        store->batch = rocksdb_writebatch_create();
    } else {
        rocksdb_writebatch_clear(store->batch);
    }
    store->batch_bytes = 0;
    kv_journal_clear(store);
}

enum err kv_store_write_batch(struct kv_store *store, bool sync, char *ret_text, size_t text_size)
{
    char *message = NULL;
    rocksdb_set_perf_level(rocksdb_disable); /* of this thread: it counts each comparison of keys */
    if (kv_journal_of(store) != NULL) {
        enum err err = kv_journal_write(store, store->batch, true, sync, ret_text, text_size);
        clear_batch(store);
        return err;
    }
    rocksdb_write(store->db, sync ? store->synced : store->unsynced, store->batch, &message);
    clear_batch(store);
    if (sync && message == NULL)
        kv_witness_synced(store);
    return kv_rocksdb_take_err(message, ERR_DISK_LOST, ret_text, text_size);
}

enum err kv_store_write_ahead(struct kv_store *store, rocksdb_writebatch_t *batch)
{
    if (kv_journal_of(store) != NULL)
        return kv_journal_write(store, batch, false, false, NULL, 0);
    char *message = NULL;
    rocksdb_write(store->db, store->unsynced, batch, &message);
    return kv_rocksdb_take_err(message, ERR_DISK_LOST, NULL, 0);
}

static enum err add_all(struct kv_store *store, const struct kv_batch *const *batches, size_t count)
{
    enum err err = ERR_OK;
    struct kv_store_group *group = &store->group;
    group->batches = batches;
    for (group->batch = 0; group->batch < count; group->batch++) {
        const struct kv_batch *batch = batches[group->batch];
        for (group->op = 0; group->op < batch->count && err == ERR_OK; group->op++)
            err = add_op(store, &batch->ops[group->op]);
    }
    if (err == ERR_OK && store->values != NULL)
        err = kv_values_sync(store);
    return err;
}

/* Without a descriptor nothing was applied yet, and the burst of connections that took them all
 * will end: the writes wait for it, as for a slow disk. Nor was anything applied if large values
 * found the disk full: they were accepted before that was known, and get space from the ballast. */
static enum err add_patiently(struct kv_store *store, const struct kv_batch *const *batches,
                              size_t count, uint64_t bytes, bool sync)
{
    const struct timespec period = {.tv_nsec = SHORTAGE_RETRY_NS};
    uint64_t end_us = clock_monotonic_us() + SHORTAGE_US_MAX;
    for (;;) {
        enum err err = add_all(store, batches, count);
        bool may_pass = err == ERR_NO_SPACE ? kv_headroom_release(store, bytes)
                                            : err == ERR_SHORTAGE && clock_monotonic_us() < end_us;
        if (!may_pass)
            return err;
        clear_batch(store);
        if (store->values != NULL)
            kv_values_finish(store, err, false, sync);
        (void)nanosleep(&period, NULL);
    }
}

enum err kv_store_write_many(struct kv_store *store, const struct kv_batch *const *batches,
                             size_t count, bool sync, char *ret_text, size_t text_size)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < count; i++)
        bytes += batches[i]->bytes;
    kv_headroom_admit(store, bytes);
    enum err err = add_patiently(store, batches, count, bytes, sync);
    bool is_added = err == ERR_OK;
    if (is_added) {
        err = kv_store_write_batch(store, sync, ret_text, text_size);
        kv_reclaim_written(store);
    } else {
        clear_batch(store);
        if (ret_text != NULL)
            text_format(ret_text, text_size, "large values: %s", err_text(err));
    }
    if (err == ERR_OK)
        err = kv_journal_turn(store, ret_text, text_size);
    if (store->values == NULL)
        return err;
    uint64_t appended = kv_values_appended(store);
    kv_values_finish(store, err, is_added, sync);
    if (err != ERR_OK || appended == 0 || !value_log_must_collect(store->values->log))
        return err;
    /* Whoever writes pays for the space, with at most half of what it wrote: writes go on at more
     * than half of their rate, and moving so much usually frees three times as much. */
    bool has_more = false;
    uint64_t bytes_max = appended / 2;
    return kv_values_collect(store, bytes_max < COLLECT_BYTES_MAX ? bytes_max : COLLECT_BYTES_MAX,
                             &has_more, ret_text, text_size);
}

enum err kv_store_write(struct kv_store *store, const struct kv_batch *batch, bool sync,
                        char *ret_text, size_t text_size)
{
    return kv_store_write_many(store, &batch, 1, sync, ret_text, text_size);
}

enum err kv_store_flush(struct kv_store *store, char *ret_text, size_t text_size)
{
    if (kv_journal_of(store) != NULL)
        return kv_journal_settle(store, ret_text, text_size);
    rocksdb_flushoptions_t *options = rocksdb_flushoptions_create();
    rocksdb_flushoptions_set_wait(options, 1);
    enum err err = ERR_OK;
    for (unsigned i = 0; i < store->family_count && err == ERR_OK; i++) {
        char *message = NULL;
        rocksdb_flush_cf(store->db, options, store->families[i], &message);
        err = kv_rocksdb_take_err(message, ERR_DISK_LOST, ret_text, text_size);
    }
    rocksdb_flushoptions_destroy(options);
    return err;
}

void kv_store_compact(struct kv_store *store, unsigned family, struct slice from, struct slice to)
{
    PRE(family < store->family_count);
    if (kv_journal_guard(store))
        rocksdb_compact_range_cf(store->db, store->families[family],
                                 from.length == 0 ? NULL : (const char *)from.data, from.length,
                                 to.length == 0 ? NULL : (const char *)to.data, to.length);
    kv_journal_unguard(store);
}

void kv_store_compact_all(struct kv_store *store, unsigned family)
{
    rocksdb_compactoptions_t *options = rocksdb_compactoptions_create();
    rocksdb_compactoptions_set_bottommost_level_compaction(options, BOTTOMMOST_FORCE);
    if (kv_journal_guard(store))
        rocksdb_compact_range_cf_opt(store->db, store->families[family], options, NULL, 0, NULL, 0);
    kv_journal_unguard(store);
    rocksdb_compactoptions_destroy(options);
}

uint64_t kv_store_property(struct kv_store *store, unsigned family, const char *name)
{
    PRE(family < store->family_count);
    uint64_t value = 0;
    if (rocksdb_property_int_cf(store->db, store->families[family], name, &value) != 0)
        return 0;
    return value;
}
