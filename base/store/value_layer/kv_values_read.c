/* Reading values through the records that point to them. */
#include "base/store/value_layer/kv_values_internal.h"

bool kv_values_has(const struct kv_values *values, unsigned family)
{
    return values != NULL && values->external_min_bytes[family] > 0;
}

/* ---- single values ---- */

/* The value that a stored record stands for, in a buffer. */
static enum err value_of_row(struct kv_values *values, struct slice key, struct slice row,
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
    err = value_log_read(values->log, &pointer, key.length, value->data);
    if (err != ERR_OK) {
        buf_unref(value);
        return err;
    }
    *ret_value = value;
    return ERR_OK;
}

static enum err get_value(struct kv_values *values, const struct kv_rocksdb_snapshot *snapshot,
                          unsigned family, struct slice key, struct buf **ret_value)
{
    struct kv_rocksdb_pinned row;
    *ret_value = NULL;
    enum err err = kv_rocksdb_pin(values->db, snapshot, family, key, &row);
    if (row.handle != NULL)
        err = value_of_row(values, key, row.value, ret_value);
    kv_rocksdb_unpin(&row);
    return err;
}

enum err kv_values_get(struct kv_values *values, const struct kv_journal_view *view,
                       unsigned family, struct slice key, struct buf **ret_value)
{
    if (view != NULL)
        return get_value(values, &view->snapshot, family, key, ret_value);
    /* Registered before the record is read: what it points to then stays until we leave. */
    struct value_reader reader;
    value_log_enter(values->log, &reader);
    enum err err = get_value(values, NULL, family, key, ret_value);
    value_log_leave(values->log, &reader);
    return err;
}

/* ---- pointers ---- */

enum err kv_values_head(struct slice row, struct slice *ret_head, struct kv_rest *ret_rest)
{
    enum kv_values_tag tag = KV_VALUES_PLAIN;
    struct value_pointer pointer = {0};
    *ret_head = slice_of(row.data, 0);
    enum err err = kv_values_row_decode(row, &tag, ret_head, &pointer);
    *ret_rest = (struct kv_rest){.bytes = pointer.length, .checksum = pointer.checksum};
    return err;
}

enum err kv_values_look_up(struct kv_values *values, unsigned family, struct slice key,
                           bool *ret_is_pointer, struct value_pointer *ret_pointer)
{
    struct kv_rocksdb_pinned row;
    enum kv_values_tag tag = KV_VALUES_PLAIN;
    struct slice plain;
    enum err err = kv_rocksdb_pin(values->db, NULL, family, key, &row);
    if (row.handle != NULL)
        err = kv_values_row_decode(row.value, &tag, &plain, ret_pointer);
    kv_rocksdb_unpin(&row);
    *ret_is_pointer = err == ERR_OK && tag == KV_VALUES_POINTER;
    return err == ERR_IO ? ERR_DISK_LOST : err;
}

bool kv_values_place(struct kv_values *values, unsigned family, struct slice key,
                     struct value_place *ret_place)
{
    bool is_pointer = false;
    struct value_pointer pointer;
    return kv_values_look_up(values, family, key, &is_pointer, &pointer) == ERR_OK && is_pointer &&
           value_log_place(values->log, &pointer, key.length, ret_place);
}

/* ---- readers ---- */

void kv_values_reader_open(struct kv_values_reader *reader, struct kv_values *values)
{
    *reader = (struct kv_values_reader){.values = values};
    value_log_enter(values->log, &reader->registration);
}

void kv_values_reader_close(struct kv_values_reader *reader)
{
    value_log_leave(reader->values->log, &reader->registration);
    mem_free(reader->value);
}

enum err kv_values_resolve(struct kv_values_reader *reader, struct slice key, struct slice row,
                           struct slice *ret_value)
{
    enum kv_values_tag tag = KV_VALUES_PLAIN;
    struct value_pointer pointer;
    reader->is_value_corrupt = false;
    enum err err = kv_values_row_decode(row, &tag, ret_value, &pointer);
    if (err != ERR_OK || tag == KV_VALUES_PLAIN)
        return err;
    if (pointer.length > reader->value_capacity) {
        mem_free(reader->value);
        reader->value = mem_alloc(pointer.length);
        reader->value_capacity = pointer.length;
    }
    err = value_log_read(reader->values->log, &pointer, key.length, reader->value);
    reader->is_value_corrupt = err == ERR_CORRUPT;
    *ret_value = slice_of(reader->value, pointer.length);
    return err;
}
