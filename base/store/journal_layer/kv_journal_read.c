/* Reads of single records and views: the records in memory first, then those of RocksDB. */
#include "base/store/journal_layer/kv_journal_internal.h"

bool kv_journal_is_active(const struct kv_journal *journal)
{
    return is_active(journal);
}

struct kv_journal_stats kv_journal_stats(const struct kv_journal *journal)
{
    if (!is_active(journal))
        return (struct kv_journal_stats){0};
    return (struct kv_journal_stats){
        .segments = atomic_load_explicit(&journal->stats.segments, memory_order_relaxed),
        .written_bytes = atomic_load_explicit(&journal->stats.written_bytes, memory_order_relaxed),
        .replayed_bytes = journal->stats.replayed_bytes,
        .replay_us = journal->stats.replay_us,
    };
}

/* ---- where a family's records are ---- */

bool kv_journal_keeps(const struct kv_journal *journal, unsigned family)
{
    return has_policy(journal, family, KV_JOURNAL_SHORT_LIVED) && is_active(journal);
}

static bool is_held(const struct kv_journal *journal, unsigned family)
{
    return !journal->is_read_only && has_policy(journal, family, KV_JOURNAL_OFTEN_REPLACED);
}

bool kv_journal_may_have(const struct kv_journal *journal, unsigned family)
{
    return is_active(journal) &&
           (journal->is_read_only || has_policy(journal, family, KV_JOURNAL_SHORT_LIVED) ||
            has_policy(journal, family, KV_JOURNAL_OFTEN_REPLACED));
}

/* ---- records as of one moment ---- */

static void take_view(struct kv_journal *journal, struct kv_journal_view *view)
{
    if (!is_active(journal)) {
        view->snapshot = kv_rocksdb_snapshot_take(journal->db);
        if (!is_active(journal))
            return;
        /* The journal has begun in between, and the snapshot may lack short-lived records. */
        kv_rocksdb_snapshot_release(journal->db, &view->snapshot);
    }
    (void)pthread_mutex_lock(&journal->mutex);
    view->snapshot = kv_rocksdb_snapshot_take(journal->db);
    view->rows = kv_rows_list_all(journal->rows);
    size_t ordered = view->rows->count;
    kv_held_list_all(journal->held, view->rows);
    (void)pthread_mutex_unlock(&journal->mutex);
    if (view->rows->count > ordered)
        kv_rows_list_sort(view->rows);
}

void kv_journal_view_open(struct kv_journal *journal, struct kv_journal_view *ret_view)
{
    *ret_view = (struct kv_journal_view){0};
    take_view(journal, ret_view);
    kv_rocksdb_snapshot_allow_gets(&ret_view->snapshot);
}

void kv_journal_view_close(struct kv_journal *journal, struct kv_journal_view *view)
{
    kv_rocksdb_snapshot_release(journal->db, &view->snapshot);
    kv_rows_list_free(view->rows);
}

struct kv_rows_list *kv_journal_list(struct kv_journal *journal, unsigned family, struct slice from,
                                     struct slice to, struct kv_rocksdb_snapshot *ret_snapshot)
{
    if (!kv_journal_may_have(journal, family))
        return NULL;
    (void)pthread_mutex_lock(&journal->mutex);
    struct kv_rows_list *list = kv_rows_list(journal->rows, family, from, to);
    if (is_held(journal, family)) {
        *ret_snapshot = kv_rocksdb_snapshot_take(journal->db);
        kv_held_list(journal->held, family, from, to, list);
    }
    (void)pthread_mutex_unlock(&journal->mutex);
    if (is_held(journal, family))
        kv_rows_list_sort(list);
    return list;
}

/* ---- single records ---- */

/* `row` is what memory has of a key, or NULL. False: RocksDB has the answer. */
static bool answer_with(const struct kv_journal *journal, unsigned family, const struct kv_row *row,
                        struct buf **ret_value)
{
    *ret_value = row == NULL || row->is_deleted ? NULL : kv_row_value(row);
    return row != NULL || has_policy(journal, family, KV_JOURNAL_SHORT_LIVED);
}

static enum err get_in_view(struct kv_journal *journal, const struct kv_journal_view *view,
                            unsigned family, struct slice key, struct buf **ret_value)
{
    if (view->rows != NULL && kv_journal_may_have(journal, family)) {
        size_t at = kv_rows_list_find(view->rows, family, key);
        const struct kv_row *row = at < view->rows->count ? view->rows->rows[at] : NULL;
        bool is_it = row != NULL && row->family == family && slice_equal(kv_row_key(row), key);
        if (answer_with(journal, family, is_it ? row : NULL, ret_value))
            return ERR_OK;
    }
    return kv_rocksdb_get(journal->db, &view->snapshot, family, key, ret_value);
}

/* False: RocksDB has the answer. */
static bool get_in_memory(struct kv_journal *journal, unsigned family, struct slice key,
                          struct buf **ret_value)
{
    (void)pthread_mutex_lock(&journal->mutex);
    bool is_known =
        is_held(journal, family)
            ? kv_held_get(journal->held, family, key, ret_value)
            : answer_with(journal, family, kv_rows_get(journal->rows, family, key), ret_value);
    (void)pthread_mutex_unlock(&journal->mutex);
    return is_known;
}

/* False: RocksDB has the answer. */
static inline bool get_above_rocksdb(struct kv_journal *journal, unsigned family, struct slice key,
                                     struct buf **ret_value)
{
    if (kv_journal_may_have(journal, family) && get_in_memory(journal, family, key, ret_value))
        return true;
    *ret_value = NULL;
    if (!has_policy(journal, family, KV_JOURNAL_READ_SOON) || journal->recent == NULL)
        return false;
    *ret_value = kv_recent_get(journal->recent, family, key);
    if (*ret_value == NULL)
        *ret_value = kv_recent_get(journal->recent_long, family, key);
    return *ret_value != NULL;
}

/* The journal may have begun in between, and taken the record out of RocksDB. */
static void look_again(struct kv_journal *journal, unsigned family, struct slice key,
                       struct buf **value)
{
    if (*value == NULL && kv_journal_keeps(journal, family))
        (void)get_in_memory(journal, family, key, value);
}

enum err kv_journal_get(struct kv_journal *journal, const struct kv_journal_view *view,
                        unsigned family, struct slice key, struct buf **ret_value)
{
    if (view != NULL)
        return get_in_view(journal, view, family, key, ret_value);
    if (get_above_rocksdb(journal, family, key, ret_value))
        return ERR_OK;
    enum err err = kv_rocksdb_get(journal->db, NULL, family, key, ret_value);
    if (err == ERR_OK)
        look_again(journal, family, key, ret_value);
    return err;
}

bool kv_journal_get_cached(struct kv_journal *journal, unsigned family, struct slice key,
                           struct buf **ret_value)
{
    if (get_above_rocksdb(journal, family, key, ret_value))
        return true;
    if (!kv_rocksdb_get_cached(journal->db, family, key, ret_value))
        return false;
    look_again(journal, family, key, ret_value);
    return true;
}
