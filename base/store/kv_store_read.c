#include <string.h>

#include "base/contract.h"
#include "base/hash.h"
#include "base/store/kv_store_internal.h"

struct kv_iterator {
    struct kv_walk walk;
    struct buf *from;
    struct buf *to;

    struct value_log *log;      /* NULL: the family has no external values */
    struct value_reader reader; /* inside for the iterator's life: it sees old pointers */
    uint8_t *value;             /* the value that was read last */
    size_t value_capacity;
    enum err err;    /* of reading one */
    bool is_damaged; /* `err` is of the value that the row names, not of the row */
};

/* The value that a row of a family with external values stands for, in a buffer. */
static enum err value_of_row(struct kv_store *store, struct slice key, struct slice row,
                             struct buf **ret_value)
{
    enum kv_values_tag tag = KV_VALUES_PLAIN;
    struct slice plain;
    struct value_pointer pointer;
    enum err err = kv_values_row_decode(row, &tag, &plain, &pointer);
    if (err != ERR_OK)
        return err;
    if (tag == KV_VALUES_PLAIN) {
        *ret_value = buf_copy(plain);
        return ERR_OK;
    }
    struct buf *value = buf_new(pointer.length);
    err = value_log_read(store->values->log, &pointer, key.length, value->data);
    if (err != ERR_OK) {
        buf_unref(value);
        return err;
    }
    *ret_value = value;
    return ERR_OK;
}

static enum err get_row(struct kv_store *store, const rocksdb_readoptions_t *options,
                        unsigned family, struct slice key, struct buf **ret_value)
{
    char *message = NULL;
    /* Pinned: the value is copied once, from the block cache or the memtable to the buffer. */
    rocksdb_pinnableslice_t *pinned = rocksdb_get_pinned_cf(
        store->db, options, store->families[family], (const char *)key.data, key.length, &message);
    if (message != NULL)
        return kv_rocksdb_take_err(message, ERR_IO, NULL, 0);
    if (pinned == NULL) {
        *ret_value = NULL;
        return ERR_OK;
    }
    size_t length = 0;
    const char *bytes = rocksdb_pinnableslice_value(pinned, &length);
    struct slice row = slice_of(bytes, length);
    enum err err = ERR_OK;
    if (kv_values_has(store, family))
        err = value_of_row(store, key, row, ret_value);
    else
        *ret_value = buf_copy(row);
    rocksdb_pinnableslice_destroy(pinned);
    return err;
}

static enum err rocksdb_ops_get(void *context, unsigned family, struct slice key,
                                struct buf **ret_value)
{
    struct kv_store *store = context;
    PRE(family < store->family_count);
    if (kv_journal_get(store, NULL, family, key, ret_value))
        return ERR_OK;
    *ret_value = store->is_read_soon[family] && store->recent != NULL
                     ? kv_recent_get(store->recent, family, key)
                     : NULL;
    if (*ret_value != NULL)
        return ERR_OK;
    if (!kv_values_has(store, family)) {
        enum err plain_err = get_row(store, store->read_options, family, key, ret_value);
        /* As in kv_walk_begin. */
        if (plain_err == ERR_OK && *ret_value == NULL && kv_journal_has(store, family))
            (void)kv_journal_get(store, NULL, family, key, ret_value);
        return plain_err;
    }
    /* Inside before the row is read: what the row names then stays until we leave. */
    struct value_reader reader;
    value_log_enter(store->values->log, &reader);
    enum err err = get_row(store, store->read_options, family, key, ret_value);
    value_log_leave(store->values->log, &reader);
    return err;
}

bool kv_store_place(struct kv_store *store, unsigned family, struct slice key,
                    struct value_place *ret_place)
{
    PRE(family < store->family_count);
    bool is_pointer = false;
    struct value_pointer pointer;
    return kv_values_has(store, family) &&
           kv_values_look_up(store, family, key, &is_pointer, &pointer) == ERR_OK && is_pointer &&
           value_log_place(store->values->log, &pointer, key.length, ret_place);
}

/* With a moment: of it, and what is read does not push anything out of the cache. Without values:
 * what the rows of a family with external ones hold is not looked at. */
static struct kv_iterator *iterate(struct kv_store *store, const struct kv_moment *moment,
                                   unsigned family, struct slice from, struct slice to,
                                   bool has_values)
{
    PRE(family < store->family_count);
    struct kv_iterator *iterator = mem_calloc(1, sizeof *iterator);
    if (has_values && kv_values_has(store, family)) {
        iterator->log = store->values->log;
        value_log_enter(iterator->log, &iterator->reader);
    }
    iterator->from = buf_copy(from);
    iterator->to = buf_copy(to);
    kv_walk_begin(&iterator->walk, store, moment, family, from, buf_slice(iterator->to),
                  moment == NULL);
    /* RocksDB does not define a walk whose bounds cross: such a range is empty. */
    if (to.length == 0 || slice_compare(from, to) < 0)
        kv_walk_seek(&iterator->walk, buf_slice(iterator->from));
    return iterator;
}

static struct kv_iterator *rocksdb_ops_iterate(void *context, unsigned family, struct slice from,
                                               struct slice to)
{
    return iterate(context, NULL, family, from, to, true);
}

static struct kv_iterator *rocksdb_ops_iterate_keys(void *context, unsigned family,
                                                    struct slice from, struct slice to)
{
    return iterate(context, NULL, family, from, to, false);
}

/* As value_of_row, but kept by the iterator. */
static enum err resolve(struct kv_iterator *iterator, struct slice key, struct slice row,
                        struct slice *ret_value)
{
    enum kv_values_tag tag = KV_VALUES_PLAIN;
    struct value_pointer pointer;
    enum err err = kv_values_row_decode(row, &tag, ret_value, &pointer);
    if (err != ERR_OK || tag == KV_VALUES_PLAIN)
        return err;
    if (pointer.length > iterator->value_capacity) {
        mem_free(iterator->value);
        iterator->value = mem_alloc(pointer.length);
        iterator->value_capacity = pointer.length;
    }
    err = value_log_read(iterator->log, &pointer, key.length, iterator->value);
    iterator->is_damaged = err == ERR_CORRUPT;
    *ret_value = slice_of(iterator->value, pointer.length);
    return err;
}

static bool rocksdb_ops_next(struct kv_iterator *iterator, struct slice *ret_key,
                             struct slice *ret_value)
{
    if (iterator->err != ERR_OK)
        return false;
    if (!kv_walk_next(&iterator->walk, ret_key, ret_value))
        return false;
    if (iterator->log != NULL)
        iterator->err = resolve(iterator, *ret_key, *ret_value, ret_value);
    return iterator->err == ERR_OK;
}

/* RocksDB's iterator still stands on the row: the next step goes behind it. */
static bool rocksdb_ops_pass_damaged(struct kv_iterator *iterator, struct slice *ret_key)
{
    if (!iterator->is_damaged)
        return false;
    iterator->is_damaged = false;
    iterator->err = ERR_OK;
    size_t length = 0;
    const char *key = rocksdb_iter_key(iterator->walk.rows, &length);
    *ret_key = slice_of(key, length);
    return true;
}

static void rocksdb_ops_seek(struct kv_iterator *iterator, struct slice key)
{
    struct slice from = buf_slice(iterator->from);
    struct slice to = buf_slice(iterator->to);
    if (to.length > 0 && slice_compare(from, to) >= 0)
        return;
    if (slice_compare(key, from) < 0)
        key = from;
    kv_walk_seek(&iterator->walk, key);
}

static enum err rocksdb_ops_iterator_err(struct kv_iterator *iterator)
{
    if (iterator->err != ERR_OK)
        return iterator->err;
    return kv_walk_err(&iterator->walk, ERR_IO, NULL, 0);
}

/* RocksDB's message ends with " in FILE offset N size N". What comes before has the checksum of the
 * bytes that were read, which a failing disk may change each time. */
static uint64_t rocksdb_ops_corrupt_block(struct kv_iterator *iterator)
{
    char text[4608] = "";
    (void)kv_walk_err(&iterator->walk, ERR_IO, text, sizeof text);
    const char *place = strstr(text, " in ");
    return checksum_bytes(slice_of_text(place == NULL ? text : place));
}

static void rocksdb_ops_iterator_free(struct kv_iterator *iterator)
{
    if (iterator == NULL)
        return;
    kv_walk_end(&iterator->walk);
    if (iterator->log != NULL)
        value_log_leave(iterator->log, &iterator->reader);
    mem_free(iterator->value);
    buf_unref(iterator->from);
    buf_unref(iterator->to);
    mem_free(iterator);
}

const struct kv_ops kv_store_ops = {
    .get = rocksdb_ops_get,
    .iterate = rocksdb_ops_iterate,
    .iterator_next = rocksdb_ops_next,
    .iterator_seek = rocksdb_ops_seek,
    .iterator_err = rocksdb_ops_iterator_err,
    .iterator_pass_damaged = rocksdb_ops_pass_damaged,
    .iterator_corrupt_block = rocksdb_ops_corrupt_block,
    .iterator_free = rocksdb_ops_iterator_free,
    .iterate_keys = rocksdb_ops_iterate_keys,
};

/* ---- views ---- */

struct kv_store_view {
    struct kv_store *store;
    struct kv_moment moment;
    rocksdb_readoptions_t *options; /* of single rows */
    struct value_reader reader;     /* inside for the view's life */
    bool has_values;
};

static enum err view_ops_get(void *context, unsigned family, struct slice key,
                             struct buf **ret_value)
{
    struct kv_store_view *view = context;
    PRE(family < view->store->family_count);
    if (kv_journal_get(view->store, &view->moment, family, key, ret_value))
        return ERR_OK;
    return get_row(view->store, view->options, family, key, ret_value);
}

static struct kv_iterator *view_ops_iterate(void *context, unsigned family, struct slice from,
                                            struct slice to)
{
    struct kv_store_view *view = context;
    return iterate(view->store, &view->moment, family, from, to, view->has_values);
}

static const struct kv_ops view_ops = {
    .get = view_ops_get,
    .iterate = view_ops_iterate,
    .iterator_next = rocksdb_ops_next,
    .iterator_seek = rocksdb_ops_seek,
    .iterator_err = rocksdb_ops_iterator_err,
    .iterator_pass_damaged = rocksdb_ops_pass_damaged,
    .iterator_corrupt_block = rocksdb_ops_corrupt_block,
    .iterator_free = rocksdb_ops_iterator_free,
};

struct kv_store_view *kv_store_view_open(struct kv_store *store, bool has_values)
{
    struct kv_store_view *view = mem_calloc(1, sizeof *view);
    view->has_values = has_values;
    view->store = store;
    /* Inside before the snapshot is taken: what its rows name then stays until we leave. */
    if (store->values != NULL)
        value_log_enter(store->values->log, &view->reader);
    kv_journal_moment(store, &view->moment);
    view->options = rocksdb_readoptions_create();
    rocksdb_readoptions_set_snapshot(view->options, view->moment.snapshot);
    rocksdb_readoptions_set_fill_cache(view->options, 0);
    return view;
}

struct kv kv_store_view_interface(struct kv_store_view *view)
{
    return (struct kv){.ops = &view_ops, .context = view};
}

void kv_store_view_close(struct kv_store_view *view)
{
    if (view == NULL)
        return;
    rocksdb_readoptions_destroy(view->options);
    rocksdb_release_snapshot(view->store->db, view->moment.snapshot);
    kv_rows_list_free(view->moment.rows);
    if (view->store->values != NULL)
        value_log_leave(view->store->values->log, &view->reader);
    mem_free(view);
}
