/* Walks over rows as they lie in RocksDB, which report every error (see kv_ranges.c), and over
 * those that are in memory beside them. */
#include "base/store/kv_store_internal.h"

static rocksdb_readoptions_t *options_new(const rocksdb_snapshot_t *snapshot, struct slice to,
                                          bool with_tombstones, bool fill_cache)
{
    rocksdb_readoptions_t *options = rocksdb_readoptions_create();
    rocksdb_readoptions_set_ignore_range_deletions(options, !with_tombstones);
    rocksdb_readoptions_set_fill_cache(options, fill_cache);
    if (snapshot != NULL)
        rocksdb_readoptions_set_snapshot(options, snapshot);
    if (to.length > 0)
        rocksdb_readoptions_set_iterate_upper_bound(options, (const char *)to.data, to.length);
    return options;
}

/* Of a view: the rows in memory that it was opened with. */
static void begin_memory(struct kv_walk *walk, struct kv_store *store,
                         const struct kv_moment *moment, struct slice from, struct slice to)
{
    if (moment == NULL)
        walk->memory = walk->own_memory =
            kv_journal_list(store, walk->family, from, to, &walk->snapshot);
    else if (moment->rows != NULL && kv_journal_may_have(store, walk->family))
        walk->memory = moment->rows;
    if (walk->memory != NULL)
        walk->to = buf_copy(to);
}

static void begin(struct kv_walk *walk, struct kv_store *store, const struct kv_moment *moment,
                  unsigned family, struct slice from, struct slice to, bool fill_cache)
{
    *walk = (struct kv_walk){.db = store->db, .family = family, .at = SIZE_MAX};
    begin_memory(walk, store, moment, from, to);
    if (walk->memory != NULL && kv_journal_has(store, family))
        return;
    const rocksdb_snapshot_t *snapshot = moment == NULL ? walk->snapshot : moment->snapshot;
    if (store->has_tombstones[family] && snapshot == NULL)
        snapshot = walk->snapshot = rocksdb_create_snapshot(store->db);
    walk->options = options_new(snapshot, to, store->has_tombstones[family], fill_cache);
    walk->rows = rocksdb_create_iterator_cf(store->db, walk->options, store->families[family]);
    if (!store->has_tombstones[family])
        return;
    /* The same rows and those that are deleted, so it is never shorter but by an error. */
    walk->all_options = options_new(snapshot, to, false, false);
    walk->all = rocksdb_create_iterator_cf(store->db, walk->all_options, store->families[family]);
}

void kv_walk_begin(struct kv_walk *walk, struct kv_store *store, const struct kv_moment *moment,
                   unsigned family, struct slice from, struct slice to, bool fill_cache)
{
    begin(walk, store, moment, family, from, to, fill_cache);
    if (moment != NULL || walk->memory != NULL || !kv_journal_may_have(store, family))
        return;
    /* A journal has begun in between, and RocksDB's rows may have gone before it was asked. */
    kv_walk_end(walk);
    begin(walk, store, moment, family, from, to, fill_cache);
}

static void seek(rocksdb_iterator_t *rows, struct slice key)
{
    if (key.length > 0)
        rocksdb_iter_seek(rows, (const char *)key.data, key.length);
    else
        rocksdb_iter_seek_to_first(rows);
}

void kv_walk_seek(struct kv_walk *walk, struct slice key)
{
    if (walk->rows != NULL)
        seek(walk->rows, key);
    if (walk->all != NULL)
        seek(walk->all, key);
    if (walk->memory != NULL)
        walk->at = kv_rows_list_find(walk->memory, walk->family, key);
    walk->was_in_rows = walk->was_in_memory = false;
}

static struct slice key_at(const rocksdb_iterator_t *rows)
{
    size_t length = 0;
    const char *bytes = rocksdb_iter_key(rows, &length);
    return slice_of(bytes, length);
}

/* `all` comes as far as the walk: no table was left out. */
static bool is_whole(struct kv_walk *walk)
{
    bool is_at_end = !rocksdb_iter_valid(walk->rows);
    while (rocksdb_iter_valid(walk->all) &&
           (is_at_end || slice_compare(key_at(walk->all), key_at(walk->rows)) < 0))
        rocksdb_iter_next(walk->all);
    return is_at_end || rocksdb_iter_valid(walk->all);
}

static void step(struct kv_walk *walk)
{
    if (walk->was_in_rows && rocksdb_iter_valid(walk->rows))
        rocksdb_iter_next(walk->rows);
    if (walk->was_in_memory)
        walk->at++;
    walk->was_in_rows = walk->was_in_memory = false;
}

/* RocksDB stands on a row. After an error it does not, and nothing comes from memory either. */
static bool has_row(struct kv_walk *walk, bool *ret_has_failed)
{
    *ret_has_failed = false;
    if (walk->rows == NULL)
        return false;
    if ((walk->all == NULL || is_whole(walk)) && rocksdb_iter_valid(walk->rows))
        return true;
    *ret_has_failed = walk->memory != NULL && kv_walk_err(walk, ERR_IO, NULL, 0) != ERR_OK;
    return false;
}

static const struct kv_row *row_in_memory(const struct kv_walk *walk)
{
    if (walk->memory == NULL || walk->at >= walk->memory->count)
        return NULL;
    const struct kv_row *row = walk->memory->rows[walk->at];
    struct slice to = buf_slice(walk->to);
    bool is_within =
        row->family == walk->family && (to.length == 0 || slice_compare(kv_row_key(row), to) < 0);
    return is_within ? row : NULL;
}

static void take_from_memory(struct kv_walk *walk, const struct kv_row *row, struct slice *ret_key,
                             struct slice *ret_row)
{
    buf_unref(walk->value);
    walk->value = kv_row_value(row);
    *ret_key = kv_row_key(row);
    *ret_row = buf_slice(walk->value);
}

bool kv_walk_next(struct kv_walk *walk, struct slice *ret_key, struct slice *ret_row)
{
    for (;;) {
        bool has_failed = false;
        step(walk);
        walk->was_in_rows = has_row(walk, &has_failed);
        const struct kv_row *row = row_in_memory(walk);
        if (has_failed || (!walk->was_in_rows && row == NULL))
            return false;
        int order = row == NULL          ? 1
                    : !walk->was_in_rows ? -1
                                         : slice_compare(kv_row_key(row), key_at(walk->rows));
        walk->was_in_rows = order >= 0;
        walk->was_in_memory = order <= 0;
        if (order > 0) {
            size_t length = 0;
            *ret_key = key_at(walk->rows);
            const char *bytes = rocksdb_iter_value(walk->rows, &length);
            *ret_row = slice_of(bytes, length);
            return true;
        }
        if (!row->is_deleted) {
            take_from_memory(walk, row, ret_key, ret_row);
            return true;
        }
    }
}

enum err kv_walk_err(const struct kv_walk *walk, enum err fallback, char *ret_text,
                     size_t text_size)
{
    char *message = NULL;
    if (walk->rows == NULL)
        return ERR_OK;
    rocksdb_iter_get_error(walk->rows, &message);
    if (message == NULL && walk->all != NULL)
        rocksdb_iter_get_error(walk->all, &message);
    return kv_rocksdb_take_err(message, fallback, ret_text, text_size);
}

void kv_walk_end(struct kv_walk *walk)
{
    kv_rows_list_free(walk->own_memory);
    buf_unref(walk->value);
    buf_unref(walk->to);
    if (walk->rows == NULL)
        return;
    rocksdb_iter_destroy(walk->rows);
    rocksdb_readoptions_destroy(walk->options);
    if (walk->all != NULL) {
        rocksdb_iter_destroy(walk->all);
        rocksdb_readoptions_destroy(walk->all_options);
    }
    if (walk->snapshot != NULL)
        rocksdb_release_snapshot(walk->db, walk->snapshot);
}

void kv_walk_open(struct kv_walk *walk, struct kv_store *store, unsigned family, struct slice from,
                  struct slice to)
{
    kv_walk_begin(walk, store, NULL, family, from, to, false);
    kv_walk_seek(walk, from);
}

enum err kv_walk_close(struct kv_walk *walk, enum err fallback, char *ret_text, size_t text_size)
{
    enum err err = kv_walk_err(walk, fallback, ret_text, text_size);
    kv_walk_end(walk);
    return err;
}
