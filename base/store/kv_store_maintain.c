/* Maintenance and statistics of a store: each call goes to the layers that it concerns. */
#include "base/store/journal_layer/kv_journal.h"
#include "base/store/kv_store_internal.h"
#include "base/store/reclaim/kv_reclaim.h"
#include "base/store/rocksdb/kv_tables.h"
#include "base/store/space/kv_headroom.h"
#include "base/store/space/kv_values_disk.h"
#include "base/store/value_layer/kv_values.h"

_Static_assert((int)KV_STORE_RECLAIM_SHARE == (int)KV_RECLAIM_SHARE_DEFAULT, "one default");

/* ---- for the writing thread ---- */

enum err kv_store_begin_journal(struct kv_store *store, char *ret_text, size_t text_size)
{
    (void)pthread_mutex_lock(&store->writing);
    enum err err = kv_journal_begin(store->journal, ret_text, text_size);
    (void)pthread_mutex_unlock(&store->writing);
    return err;
}

enum err kv_store_upgrade(struct kv_store *store, char *ret_text, size_t text_size)
{
    (void)pthread_mutex_lock(&store->writing);
    enum err err =
        store->values == NULL ? ERR_OK : kv_values_upgrade(store->values, ret_text, text_size);
    (void)pthread_mutex_unlock(&store->writing);
    return err;
}

bool kv_store_is_upgraded(const struct kv_store *store)
{
    return store->values != NULL && kv_values_is_upgraded(store->values);
}

static enum err flush(struct kv_store *store, char *ret_text, size_t text_size)
{
    uint64_t appended = 0;
    enum err err = store->values == NULL
                       ? ERR_OK
                       : kv_values_move(store->values, true, &appended, ret_text, text_size);
    return err == ERR_OK ? kv_journal_flush(store->journal, ret_text, text_size) : err;
}

static enum err collect(struct kv_store *store, uint64_t bytes_max, bool *ret_more, char *ret_text,
                        size_t text_size)
{
    enum err err = kv_journal_idle(store->journal, ret_more, ret_text, text_size);
    /* The writes that would bring the next checkpoint wait for the space that it frees (D166). */
    if (err == ERR_OK && kv_journal_is_active(store->journal) &&
        kv_headroom_wants_flush(store->headroom)) {
        err = flush(store, ret_text, text_size);
        if (err == ERR_NO_SPACE || err == ERR_BUSY)
            err = ERR_OK;
        kv_headroom_check(store->headroom);
    }
    if (err != ERR_OK || store->values == NULL)
        return err;
    bool has_more = false;
    err = kv_values_idle(store->values, bytes_max, &has_more, ret_text, text_size);
    bool is_converting = false;
    if (err == ERR_OK)
        err = kv_values_convert(store->values, bytes_max, &is_converting, ret_text, text_size);
    has_more = has_more || is_converting;
    *ret_more = *ret_more || has_more;
    /* Collection writes records too. */
    return err == ERR_OK && has_more
               ? kv_journal_checkpoint_if_due(store->journal, ret_text, text_size)
               : err;
}

enum err kv_store_collect(struct kv_store *store, uint64_t bytes_max, bool *ret_more,
                          char *ret_text, size_t text_size)
{
    (void)pthread_mutex_lock(&store->writing);
    enum err err = collect(store, bytes_max, ret_more, ret_text, text_size);
    (void)pthread_mutex_unlock(&store->writing);
    return err;
}

enum err kv_store_flush(struct kv_store *store, char *ret_text, size_t text_size)
{
    (void)pthread_mutex_lock(&store->writing);
    enum err err = flush(store, ret_text, text_size);
    (void)pthread_mutex_unlock(&store->writing);
    return err;
}

/* ---- disk space and the cache ---- */

void kv_store_compact(struct kv_store *store, unsigned family, struct slice from, struct slice to)
{
    kv_journal_compact(store->journal, family, from, to, KV_ROCKSDB_COMPACT_UPPER_LEVELS);
}

uint64_t kv_store_reserve_bytes(const struct kv_store *store)
{
    return kv_headroom_reserve_bytes(store->headroom);
}

int64_t kv_store_spare_bytes(const struct kv_store *store, bool of_values)
{
    return of_values ? kv_values_disk_spare_bytes(kv_values_own_disk(store->values))
                     : kv_headroom_spare_bytes(store->headroom);
}

void kv_store_set_reclaim_share(struct kv_store *store, unsigned share)
{
    kv_reclaim_set_share(store->reclaim, share);
}

const char *kv_store_values_disk(const struct kv_store *store, uint64_t *ret_reserve_bytes)
{
    const struct kv_values_disk *disk = kv_values_own_disk(store->values);
    if (disk == NULL)
        return NULL;
    *ret_reserve_bytes = kv_values_disk_reserve_bytes(disk);
    return kv_values_disk_directory(disk);
}

void kv_store_set_values_share(struct kv_store *store, unsigned share)
{
    kv_values_set_disk_share(store->values, share);
}

void kv_store_reclaim(struct kv_store *store)
{
    kv_reclaim_pass(store->reclaim);
    kv_reclaim_purge(store->reclaim);
}

void kv_store_tend(struct kv_store *store)
{
    kv_headroom_tend(store->headroom);
    if (store->values != NULL)
        kv_values_tend(store->values);
    if (kv_reclaim_is_pass_due(store->reclaim))
        kv_reclaim_pass(store->reclaim);
    if (kv_reclaim_is_purge_due(store->reclaim))
        kv_reclaim_purge(store->reclaim);
}

void kv_store_stop_tending(struct kv_store *store)
{
    kv_reclaim_stop(store->reclaim);
}

void kv_store_drop_cache(struct kv_store *store)
{
    kv_tables_request_indexes(store->db);
    kv_rocksdb_drop_cache(store->db);
}

/* ---- statistics ---- */

bool kv_store_has_journal(const struct kv_store *store)
{
    return kv_journal_is_active(store->journal);
}

struct kv_store_journal kv_store_journal(const struct kv_store *store)
{
    struct kv_journal_stats stats = kv_journal_stats(store->journal);
    return (struct kv_store_journal){
        .segments = stats.segments,
        .written_bytes = stats.written_bytes,
        .replayed_bytes = stats.replayed_bytes,
        .replay_us = stats.replay_us,
    };
}

struct kv_store_values kv_store_values(const struct kv_store *store)
{
    if (store->values == NULL)
        return (struct kv_store_values){0};
    struct value_log_stats stats = kv_values_stats(store->values);
    return (struct kv_store_values){
        .segments = stats.segments,
        .bytes = stats.bytes,
        .live_bytes = stats.live_bytes,
        .pinned_bytes = stats.pinned_bytes,
        .collected_bytes = stats.collected_bytes,
        .scanned_records = kv_values_scanned_records(store->values),
    };
}

uint64_t kv_store_property(struct kv_store *store, unsigned family, const char *name)
{
    return kv_rocksdb_property(store->db, family, name);
}

uint64_t kv_store_bytes(struct kv_store *store)
{
    return (store->values == NULL ? 0 : kv_values_live_bytes(store->values)) +
           kv_rocksdb_property_sum(store->db, "rocksdb.live-sst-files-size") +
           kv_rocksdb_property_sum(store->db, "rocksdb.cur-size-all-mem-tables");
}
