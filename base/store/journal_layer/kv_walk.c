#include "base/store/journal_layer/kv_walk.h"

#include "base/store/journal_layer/kv_journal_internal.h"

/* Of a view: the rows in memory that it was opened with. */
static void begin_memory(struct kv_walk *walk, struct kv_journal *journal,
                         const struct kv_journal_view *view, struct slice from, struct slice to)
{
    if (view == NULL)
        walk->memory = walk->own_memory =
            kv_journal_list(journal, walk->family, from, to, &walk->own_snapshot);
    else if (view->rows != NULL && kv_journal_may_have(journal, walk->family))
        walk->memory = view->rows;
    if (walk->memory != NULL)
        walk->to = buf_copy(to);
}

static void begin(struct kv_walk *walk, struct kv_journal *journal,
                  const struct kv_journal_view *view, unsigned family, struct slice from,
                  struct slice to, bool fill_cache)
{
    *walk = (struct kv_walk){.family = family, .at = SIZE_MAX};
    begin_memory(walk, journal, view, from, to);
    walk->has_cursor = walk->memory == NULL || !kv_journal_keeps(journal, family);
    if (!walk->has_cursor)
        return;
    const struct kv_rocksdb_snapshot *snapshot = view != NULL ? &view->snapshot
                                                 : walk->own_snapshot.handle != NULL
                                                     ? &walk->own_snapshot
                                                     : NULL;
    kv_rocksdb_cursor_open(&walk->cursor, journal->db, snapshot, family, to, fill_cache);
}

void kv_walk_begin(struct kv_walk *walk, struct kv_journal *journal,
                   const struct kv_journal_view *view, unsigned family, struct slice from,
                   struct slice to, bool fill_cache)
{
    begin(walk, journal, view, family, from, to, fill_cache);
    if (view != NULL || walk->memory != NULL || !kv_journal_may_have(journal, family))
        return;
    /* A journal has begun in between, and RocksDB's rows may have gone before it was asked. */
    kv_walk_end(walk);
    begin(walk, journal, view, family, from, to, fill_cache);
}

void kv_walk_seek(struct kv_walk *walk, struct slice key)
{
    if (walk->has_cursor)
        kv_rocksdb_cursor_seek(&walk->cursor, key);
    if (walk->memory != NULL)
        walk->at = kv_rows_list_find(walk->memory, walk->family, key);
    walk->was_in_cursor = walk->was_in_memory = false;
}

static void step(struct kv_walk *walk)
{
    if (walk->was_in_cursor)
        kv_rocksdb_cursor_next(&walk->cursor);
    if (walk->was_in_memory)
        walk->at++;
    walk->was_in_cursor = walk->was_in_memory = false;
}

/* RocksDB stands on a row. After an error it does not, and nothing comes from memory either. */
static bool has_row(struct kv_walk *walk, bool *ret_has_failed)
{
    *ret_has_failed = false;
    if (!walk->has_cursor)
        return false;
    if (kv_rocksdb_cursor_has_record(&walk->cursor))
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
        walk->was_in_cursor = has_row(walk, &has_failed);
        const struct kv_row *row = row_in_memory(walk);
        if (has_failed || (!walk->was_in_cursor && row == NULL))
            return false;
        int order = row == NULL ? 1
                    : !walk->was_in_cursor
                        ? -1
                        : slice_compare(kv_row_key(row), kv_rocksdb_cursor_key(&walk->cursor));
        walk->was_in_cursor = order >= 0;
        walk->was_in_memory = order <= 0;
        if (order > 0) {
            *ret_key = kv_rocksdb_cursor_key(&walk->cursor);
            *ret_row = kv_rocksdb_cursor_value(&walk->cursor);
            return true;
        }
        if (!row->is_deleted) {
            take_from_memory(walk, row, ret_key, ret_row);
            return true;
        }
    }
}

/* The first row in memory from `key` on. */
static const struct kv_row *find_in_memory(struct kv_walk *walk, struct slice key)
{
    if (walk->memory != NULL)
        walk->at = kv_rows_list_find(walk->memory, walk->family, key);
    return row_in_memory(walk);
}

bool kv_walk_has_last(struct kv_walk *walk, struct slice from)
{
    const struct kv_row *row = find_in_memory(walk, from);
    while (row != NULL && row->is_deleted) {
        walk->at++;
        row = row_in_memory(walk);
    }
    if (row != NULL)
        return true;
    while (walk->has_cursor && kv_rocksdb_cursor_previous(&walk->cursor)) {
        struct slice key = kv_rocksdb_cursor_key(&walk->cursor);
        if (slice_compare(key, from) < 0)
            break;
        row = find_in_memory(walk, key);
        if (row == NULL || !slice_equal(kv_row_key(row), key))
            return true;
    }
    return false;
}

enum err kv_walk_err(const struct kv_walk *walk, enum err fallback, char *ret_text,
                     size_t text_size)
{
    return walk->has_cursor ? kv_rocksdb_cursor_err(&walk->cursor, fallback, ret_text, text_size)
                            : ERR_OK;
}

void kv_walk_end(struct kv_walk *walk)
{
    kv_rows_list_free(walk->own_memory);
    buf_unref(walk->value);
    buf_unref(walk->to);
    if (!walk->has_cursor)
        return;
    kv_rocksdb_cursor_close(&walk->cursor);
    kv_rocksdb_snapshot_release(walk->cursor.db, &walk->own_snapshot);
}

void kv_walk_open(struct kv_walk *walk, struct kv_journal *journal, unsigned family,
                  struct slice from, struct slice to)
{
    kv_walk_begin(walk, journal, NULL, family, from, to, false);
    kv_walk_seek(walk, from);
}

enum err kv_walk_close(struct kv_walk *walk, enum err fallback, char *ret_text, size_t text_size)
{
    enum err err = kv_walk_err(walk, fallback, ret_text, text_size);
    kv_walk_end(walk);
    return err;
}
