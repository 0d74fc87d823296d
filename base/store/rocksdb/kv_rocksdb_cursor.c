#include "base/store/rocksdb/kv_rocksdb_cursor.h"

#include "base/store/rocksdb/kv_rocksdb_err.h"
#include "base/store/rocksdb/kv_rocksdb_internal.h"

void kv_rocksdb_set_has_range_tombstones(struct kv_rocksdb *db, unsigned family, bool has_some)
{
    db->has_range_tombstones[family] = has_some;
}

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

void kv_rocksdb_cursor_open(struct kv_rocksdb_cursor *cursor, struct kv_rocksdb *db,
                            const struct kv_rocksdb_snapshot *snapshot, unsigned family,
                            struct slice to, bool fill_cache)
{
    *cursor = (struct kv_rocksdb_cursor){.db = db};
    bool has_tombstones = db->has_range_tombstones[family];
    if (has_tombstones && snapshot == NULL)
        cursor->own_snapshot = kv_rocksdb_snapshot_take(db);
    const rocksdb_snapshot_t *moment =
        snapshot == NULL ? cursor->own_snapshot.handle : snapshot->handle;
    cursor->options = options_new(moment, to, has_tombstones, fill_cache);
    cursor->records = rocksdb_create_iterator_cf(db->handle, cursor->options, db->families[family]);
    if (!has_tombstones)
        return;
    /* It sees the same records and the deleted ones, so only an error makes it end earlier. */
    cursor->follower_options = options_new(moment, to, false, false);
    cursor->follower =
        rocksdb_create_iterator_cf(db->handle, cursor->follower_options, db->families[family]);
}

void kv_rocksdb_cursor_close(struct kv_rocksdb_cursor *cursor)
{
    rocksdb_iter_destroy(cursor->records);
    rocksdb_readoptions_destroy(cursor->options);
    if (cursor->follower == NULL)
        return;
    rocksdb_iter_destroy(cursor->follower);
    rocksdb_readoptions_destroy(cursor->follower_options);
    kv_rocksdb_snapshot_release(cursor->db, &cursor->own_snapshot);
}

static void seek(rocksdb_iterator_t *records, struct slice key)
{
    if (key.length > 0)
        rocksdb_iter_seek(records, (const char *)key.data, key.length);
    else
        rocksdb_iter_seek_to_first(records);
}

void kv_rocksdb_cursor_seek(struct kv_rocksdb_cursor *cursor, struct slice key)
{
    seek(cursor->records, key);
    if (cursor->follower != NULL)
        seek(cursor->follower, key);
}

void kv_rocksdb_cursor_next(struct kv_rocksdb_cursor *cursor)
{
    if (rocksdb_iter_valid(cursor->records))
        rocksdb_iter_next(cursor->records);
}

static struct slice key_at(const rocksdb_iterator_t *records)
{
    size_t length = 0;
    const char *bytes = rocksdb_iter_key(records, &length);
    return slice_of(bytes, length);
}

/* True if the follower comes as far as the cursor: then no SST file was left out. */
static bool has_followed(struct kv_rocksdb_cursor *cursor)
{
    bool is_at_end = !rocksdb_iter_valid(cursor->records);
    while (rocksdb_iter_valid(cursor->follower) &&
           (is_at_end || slice_compare(key_at(cursor->follower), key_at(cursor->records)) < 0))
        rocksdb_iter_next(cursor->follower);
    return is_at_end || rocksdb_iter_valid(cursor->follower);
}

bool kv_rocksdb_cursor_has_record(struct kv_rocksdb_cursor *cursor)
{
    return (cursor->follower == NULL || has_followed(cursor)) &&
           rocksdb_iter_valid(cursor->records);
}

struct slice kv_rocksdb_cursor_key(const struct kv_rocksdb_cursor *cursor)
{
    return key_at(cursor->records);
}

struct slice kv_rocksdb_cursor_value(const struct kv_rocksdb_cursor *cursor)
{
    size_t length = 0;
    const char *bytes = rocksdb_iter_value(cursor->records, &length);
    return slice_of(bytes, length);
}

enum err kv_rocksdb_cursor_err(const struct kv_rocksdb_cursor *cursor, enum err fallback,
                               char *ret_text, size_t text_size)
{
    char *message = NULL;
    rocksdb_iter_get_error(cursor->records, &message);
    if (message == NULL && cursor->follower != NULL)
        rocksdb_iter_get_error(cursor->follower, &message);
    return kv_rocksdb_take_err(message, fallback, ret_text, text_size);
}
