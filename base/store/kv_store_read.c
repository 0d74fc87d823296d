/* The read path: the interface of base/kv.h over the journal layer and the value layer. */
#include <string.h>

#include "base/contract.h"
#include "base/hash.h"
#include "base/store/journal_layer/kv_walk.h"
#include "base/store/kv_store_internal.h"
#include "base/store/reclaim/kv_reclaim.h"
#include "base/store/value_layer/kv_values.h"
#include "base/store/value_layer/kv_values_row.h"
#include "base/store/value_log/value_sweep.h"

struct kv_iterator {
    struct kv_walk walk;
    struct buf *from;
    struct buf *to;
    struct kv_reclaim *reclaim; /* is told of the tombstones that it walks over; may be NULL */
    uint64_t purges;            /* kv_reclaim_purges when it was opened */

    bool has_reader; /* the records point to values, and those are read */
    struct kv_values_reader reader;
    bool has_heads; /* the records point to values, and those are not read */
    const struct kv_values *values;
    struct slice key; /* of the current record */
    struct kv_rest rest;
    struct value_sweep *sweep; /* the values that it covers are not read; may be NULL */
    kv_store_matches_fn *matches;
    enum err err; /* of reading a value */
};

static enum err store_ops_get(void *context, unsigned family, struct slice key,
                              struct buf **ret_value)
{
    const struct kv_store_reads *reads = context;
    struct kv_store *store = reads->store;
    PRE(family < store->family_count);
    return kv_values_reads(store->values, family)
               ? kv_values_get(store->values, reads->view, family, key, ret_value)
               : kv_journal_get(store->journal, reads->view, family, key, ret_value);
}

enum err kv_store_cut_to_head(const struct kv_store *store, unsigned family, struct buf **record,
                              struct kv_rest *ret_rest)
{
    struct buf *row = *record;
    if (row == NULL || !kv_values_reads(store->values, family))
        return ERR_OK;
    struct slice head;
    enum err err = kv_values_head(store->values, family, buf_slice(row), &head, ret_rest);
    if (err == ERR_OK && head.length == row->length)
        return ERR_OK;
    *record = err == ERR_OK ? buf_copy(head) : NULL;
    buf_unref(row);
    return err;
}

static enum err store_ops_get_head(void *context, unsigned family, struct slice key,
                                   struct buf **ret_head, struct kv_rest *ret_rest)
{
    const struct kv_store_reads *reads = context;
    struct kv_store *store = reads->store;
    PRE(family < store->family_count);
    enum err err = kv_journal_get(store->journal, reads->view, family, key, ret_head);
    if (err != ERR_OK)
        return err;
    return kv_store_cut_to_head(store, family, ret_head, ret_rest);
}

struct buf *kv_store_read_part(struct kv_store *store, unsigned family, struct slice key,
                               uint32_t offset, uint32_t length)
{
    PRE(family < store->family_count);
    return kv_values_has(store->values, family)
               ? kv_values_read_part(store->values, family, key, offset, length)
               : NULL;
}

bool kv_store_place(struct kv_store *store, unsigned family, struct slice key,
                    struct value_place *ret_place)
{
    PRE(family < store->family_count);
    return kv_values_has(store->values, family) &&
           kv_values_place(store->values, family, key, ret_place);
}

void kv_store_request_run(struct kv_store *store, unsigned family, const struct slice *keys,
                          size_t count)
{
    PRE(family < store->family_count);
    if (kv_values_has(store->values, family))
        kv_values_request_run(store->values, family, keys, count);
}

/* With a view: of it, and what is read does not push anything out of the cache. Without values:
 * it returns heads. */
static struct kv_iterator *iterate(const struct kv_store_reads *reads, unsigned family,
                                   struct slice from, struct slice to, bool has_values)
{
    struct kv_store *store = reads->store;
    const struct kv_journal_view *view = reads->view;
    PRE(family < store->family_count);
    struct kv_iterator *iterator = mem_calloc(1, sizeof *iterator);
    iterator->has_reader = has_values && kv_values_reads(store->values, family);
    iterator->has_heads = !has_values && kv_values_reads(store->values, family);
    if (iterator->has_reader)
        kv_values_reader_open(&iterator->reader, store->values);
    iterator->values = store->values;
    iterator->sweep = reads->sweep;
    iterator->matches = reads->matches;
    /* Views are for scrubs and copies, which pass each key once, and must cause no writes. */
    iterator->reclaim = view == NULL ? store->reclaim : NULL;
    iterator->purges = kv_reclaim_purges(store->reclaim);
    iterator->from = buf_copy(from);
    iterator->to = buf_copy(to);
    kv_walk_begin(&iterator->walk, store->journal, view, family, from, buf_slice(iterator->to),
                  view == NULL);
    /* RocksDB does not define a walk whose bounds cross: such a range is empty. */
    if (to.length == 0 || slice_compare(from, to) < 0)
        kv_walk_seek(&iterator->walk, buf_slice(iterator->from));
    return iterator;
}

static struct kv_iterator *store_ops_iterate(void *context, unsigned family, struct slice from,
                                             struct slice to)
{
    const struct kv_store_reads *reads = context;
    return iterate(reads, family, from, to,
                   reads->has_values || !kv_values_has(reads->store->values, family));
}

static struct kv_iterator *store_ops_iterate_heads(void *context, unsigned family,
                                                   struct slice from, struct slice to)
{
    return iterate(context, family, from, to, false);
}

static bool is_swept(const struct kv_iterator *iterator, struct slice key, struct slice row)
{
    struct kv_values_record record;
    unsigned family = iterator->walk.family;
    return iterator->sweep != NULL && iterator->matches != NULL &&
           kv_values_points(iterator->values, family, key, row, &record) &&
           iterator->matches(family, record.head, record.pointer.checksum) &&
           value_sweep_covers(iterator->sweep, &record.pointer, record.log_key_length);
}

static enum err read_value(struct kv_iterator *iterator, struct slice key, struct slice *value)
{
    struct kv_values_record record;
    unsigned family = iterator->walk.family;
    struct slice row = *value;
    enum err err = kv_values_resolve(&iterator->reader, family, key, row, value);
    if (err != ERR_OK || iterator->sweep == NULL ||
        !kv_values_points(iterator->values, family, key, row, &record) || record.has_heir ||
        value_sweep_covers(iterator->sweep, &record.pointer, key.length) ||
        value_sweep_confirm(iterator->sweep, family, key, &record.pointer,
                            value->data + record.head.length))
        return err;
    return kv_values_resolve(&iterator->reader, family, key, row, value);
}

static bool store_ops_next(struct kv_iterator *iterator, struct slice *ret_key,
                           struct slice *ret_value)
{
    if (iterator->err != ERR_OK)
        return false;
    if (!kv_walk_next(&iterator->walk, ret_key, ret_value))
        return false;
    unsigned family = iterator->walk.family;
    iterator->key = *ret_key;
    iterator->rest = (struct kv_rest){0};
    if (iterator->has_reader && !is_swept(iterator, *ret_key, *ret_value))
        iterator->err = read_value(iterator, *ret_key, ret_value);
    else if (iterator->has_reader || iterator->has_heads)
        iterator->err =
            kv_values_head(iterator->values, family, *ret_value, ret_value, &iterator->rest);
    return iterator->err == ERR_OK;
}

static struct kv_rest store_ops_rest(struct kv_iterator *iterator)
{
    return iterator->rest;
}

/* RocksDB's iterator still stands on the row: the next step goes behind it. */
static bool store_ops_pass_damaged(struct kv_iterator *iterator, struct slice *ret_key)
{
    if (!iterator->reader.is_value_corrupt)
        return false;
    iterator->reader.is_value_corrupt = false;
    iterator->err = ERR_OK;
    *ret_key = iterator->key;
    return true;
}

static void store_ops_seek(struct kv_iterator *iterator, struct slice key)
{
    struct slice from = buf_slice(iterator->from);
    struct slice to = buf_slice(iterator->to);
    if (to.length > 0 && slice_compare(from, to) >= 0)
        return;
    if (slice_compare(key, from) < 0)
        key = from;
    kv_walk_seek(&iterator->walk, key);
}

static enum err store_ops_iterator_err(struct kv_iterator *iterator)
{
    if (iterator->err != ERR_OK)
        return iterator->err;
    return kv_walk_err(&iterator->walk, ERR_IO, NULL, 0);
}

/* RocksDB's message names the file and the place. That of a wrong checksum ends with " in FILE
 * offset N size N": what comes before depends on the bytes that were read, which a failing disk may
 * change each time. */
static uint64_t store_ops_corrupt_block(struct kv_iterator *iterator)
{
    char text[4608] = "";
    (void)kv_walk_err(&iterator->walk, ERR_IO, text, sizeof text);
    const char *place = strstr(text, "checksum mismatch") == NULL ? NULL : strstr(text, " in ");
    return checksum_bytes(slice_of_text(place == NULL ? text : place));
}

static void report_tombstones(struct kv_iterator *iterator)
{
    struct kv_rocksdb_cursor *cursor = &iterator->walk.cursor;
    if (iterator->reclaim == NULL || !kv_walked_is_dense(cursor->tombstones, cursor->moves))
        return;
    struct slice last = kv_rocksdb_cursor_has_record(cursor) ? kv_rocksdb_cursor_key(cursor)
                                                             : buf_slice(iterator->to);
    kv_reclaim_note_walk(iterator->reclaim, iterator->walk.family, buf_slice(iterator->from), last,
                         cursor->tombstones, iterator->purges);
}

static void store_ops_iterator_free(struct kv_iterator *iterator)
{
    if (iterator == NULL)
        return;
    report_tombstones(iterator);
    kv_walk_end(&iterator->walk);
    if (iterator->has_reader)
        kv_values_reader_close(&iterator->reader);
    buf_unref(iterator->from);
    buf_unref(iterator->to);
    mem_free(iterator);
}

static enum err store_ops_has_last(void *context, unsigned family, struct slice from,
                                   struct slice to, bool *ret_has)
{
    const struct kv_store_reads *reads = context;
    struct kv_store *store = reads->store;
    PRE(family < store->family_count);
    struct kv_walk walk;
    kv_walk_begin(&walk, store->journal, reads->view, family, from, to, false);
    *ret_has = kv_walk_has_last(&walk, from);
    return kv_walk_close(&walk, ERR_IO, NULL, 0);
}

static bool store_ops_walk_log(void *context, struct kv_log_walk *walk)
{
    const struct kv_store_reads *reads = context;
    struct kv_store *store = reads->store;
    return store->values != NULL && value_log_walk_keys(kv_values_log(store->values), walk);
}

static const struct kv_ops store_ops = {
    .get = store_ops_get,
    .iterate = store_ops_iterate,
    .iterator_next = store_ops_next,
    .iterator_seek = store_ops_seek,
    .iterator_err = store_ops_iterator_err,
    .iterator_pass_damaged = store_ops_pass_damaged,
    .iterator_corrupt_block = store_ops_corrupt_block,
    .iterator_free = store_ops_iterator_free,
    .iterate_keys = store_ops_iterate_heads,
    .get_head = store_ops_get_head,
    .iterate_heads = store_ops_iterate_heads,
    .iterator_rest = store_ops_rest,
    .has_last = store_ops_has_last,
    .walk_log = store_ops_walk_log,
};

struct kv kv_store_interface(struct kv_store *store)
{
    return (struct kv){.ops = &store_ops, .context = &store->newest};
}

struct value_log *kv_store_value_log(struct kv_store *store)
{
    PRE(store->values != NULL);
    return kv_values_log(store->values);
}

/* ---- views ---- */

struct kv_store_view {
    struct kv_store_reads reads;
    struct kv_journal_view records;
    struct kv_values_reader reader; /* keeps the values of those records on disk */
};

static const struct kv_ops view_ops = {
    .has_last = store_ops_has_last,
    .get_head = store_ops_get_head,
    .iterate_heads = store_ops_iterate_heads,
    .iterator_rest = store_ops_rest,
    .get = store_ops_get,
    .iterate = store_ops_iterate,
    .iterator_next = store_ops_next,
    .iterator_seek = store_ops_seek,
    .iterator_err = store_ops_iterator_err,
    .iterator_pass_damaged = store_ops_pass_damaged,
    .iterator_corrupt_block = store_ops_corrupt_block,
    .iterator_free = store_ops_iterator_free,
};

struct kv_store_view *kv_store_view_open(struct kv_store *store, bool has_values)
{
    struct kv_store_view *view = mem_calloc(1, sizeof *view);
    view->reads =
        (struct kv_store_reads){.store = store, .view = &view->records, .has_values = has_values};
    if (store->values != NULL)
        kv_values_reader_open(&view->reader, store->values);
    kv_journal_view_open(store->journal, &view->records);
    return view;
}

struct kv kv_store_view_interface(struct kv_store_view *view)
{
    return (struct kv){.ops = &view_ops, .context = &view->reads};
}

void kv_store_view_skip(struct kv_store_view *view, struct value_sweep *sweep,
                        kv_store_matches_fn *matches)
{
    view->reads.matches = matches;
    view->reads.sweep = sweep;
}

void kv_store_view_close(struct kv_store_view *view)
{
    if (view == NULL)
        return;
    kv_journal_view_close(view->reads.store->journal, &view->records);
    if (view->reads.store->values != NULL)
        kv_values_reader_close(&view->reader);
    mem_free(view);
}
