/* Reading values through the records that point to them. */
#include "base/bounds.h"
#include "base/contract.h"
#include "base/store/value_layer/kv_values_internal.h"

bool kv_values_has(const struct kv_values *values, unsigned family)
{
    return values != NULL && values->external_min_bytes[family] > 0;
}

bool kv_values_reads(const struct kv_values *values, unsigned family)
{
    return values != NULL && (values->external_min_bytes[family] > 0 ||
                              values->head_bytes[family] != NULL || values->has_heirs[family]);
}

enum err kv_values_parse(const struct kv_values *values, unsigned family, struct slice key,
                         struct slice row, struct kv_values_record *ret_record)
{
    if (!kv_values_has(values, family))
        return kv_values_divided_decode(key, row, ret_record);
    enum kv_values_tag tag = KV_VALUES_PLAIN;
    *ret_record =
        (struct kv_values_record){.head = slice_of(row.data, 0), .log_key_length = key.length};
    enum err err = kv_values_row_decode(row, &tag, &ret_record->head, &ret_record->pointer);
    ret_record->has_pointer = tag == KV_VALUES_POINTER;
    ret_record->checksum = ret_record->pointer.checksum;
    return err;
}

/* ---- single values ---- */

static size_t whole_bytes(const struct kv_values_record *record)
{
    return record->head.length + record->pointer.length;
}

static enum err read_whole(struct kv_values *values, const struct kv_values_record *record,
                           enum value_patience patience, uint8_t *into)
{
    if (record->head.length > 0)
        memcpy(into, record->head.data, record->head.length);
    if (!record->has_pointer)
        return ERR_OK;
    into += record->head.length;
    return patience == VALUE_WAIT
               ? value_log_read(values->log, &record->pointer, record->log_key_length, into)
               : value_log_read_cached(values->log, &record->pointer, record->log_key_length,
                                       patience, into);
}

enum err kv_values_follow(struct kv_values *values, unsigned family, struct slice key,
                          struct buf *row, enum value_patience patience, struct buf **ret_value)
{
    struct kv_values_record record;
    *ret_value = NULL;
    enum err err = kv_values_parse(values, family, key, buf_slice(row), &record);
    if (err != ERR_OK)
        return err;
    if (record.head.length == row->length) {
        *ret_value = buf_ref(row);
        return ERR_OK;
    }
    struct buf *value = buf_new(whole_bytes(&record));
    err = read_whole(values, &record, patience, value->data);
    if (err == ERR_OK)
        *ret_value = value;
    else
        buf_unref(value);
    return err;
}

static enum err get_value(struct kv_values *values, const struct kv_journal_view *view,
                          unsigned family, struct slice key, struct buf **ret_value)
{
    struct buf *row = NULL;
    *ret_value = NULL;
    enum err err = kv_journal_get(values->journal, view, family, key, &row);
    if (row != NULL)
        err = kv_values_follow(values, family, key, row, VALUE_WAIT, ret_value);
    buf_unref(row);
    return err;
}

enum err kv_values_get(struct kv_values *values, const struct kv_journal_view *view,
                       unsigned family, struct slice key, struct buf **ret_value)
{
    if (view != NULL)
        return get_value(values, view, family, key, ret_value);
    /* Registered before the record is read: what it points to then stays until we leave. */
    struct value_reader reader;
    value_log_enter(values->log, &reader);
    enum err err = get_value(values, NULL, family, key, ret_value);
    value_log_leave(values->log, &reader);
    return err;
}

/* ---- pointers ---- */

enum err kv_values_head(const struct kv_values *values, unsigned family, struct slice row,
                        struct slice *ret_head, struct kv_rest *ret_rest)
{
    struct kv_values_record record;
    enum err err = kv_values_parse(values, family, slice_of(NULL, 0), row, &record);
    *ret_head = record.head;
    *ret_rest = (struct kv_rest){.bytes = record.pointer.length, .checksum = record.checksum};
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

void kv_values_request_run(struct kv_values *values, unsigned family, const struct slice *keys,
                           size_t count)
{
    struct value_pointer pointers[BOUND_RUN_CHUNKS];
    struct value_reader reader;
    PRE(count <= BOUND_RUN_CHUNKS);
    value_log_enter(values->log, &reader);
    size_t found = 0;
    for (; found < count; found++) {
        bool is_pointer = false;
        if (kv_values_look_up(values, family, keys[found], &is_pointer, &pointers[found]) !=
                ERR_OK ||
            !is_pointer || (found == 0 && value_log_is_cached(values->log, pointers, keys->length)))
            break;
    }
    if (found > 0)
        value_log_request_run(values->log, pointers, found, keys->length);
    value_log_leave(values->log, &reader);
}

bool kv_values_points(const struct kv_values *values, unsigned family, struct slice key,
                      struct slice row, struct kv_values_record *ret_record)
{
    return kv_values_parse(values, family, key, row, ret_record) == ERR_OK &&
           ret_record->has_pointer;
}

struct value_log *kv_values_log(struct kv_values *values)
{
    return values->log;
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

enum err kv_values_resolve(struct kv_values_reader *reader, unsigned family, struct slice key,
                           struct slice row, struct slice *ret_value)
{
    struct kv_values_record record;
    reader->is_value_corrupt = false;
    enum err err = kv_values_parse(reader->values, family, key, row, &record);
    *ret_value = record.head;
    if (err != ERR_OK || !record.has_pointer)
        return err;
    size_t length = whole_bytes(&record);
    if (length > reader->value_capacity) {
        mem_free(reader->value);
        reader->value = mem_alloc(length);
        reader->value_capacity = length;
    }
    err = read_whole(reader->values, &record, VALUE_WAIT, reader->value);
    reader->is_value_corrupt = err == ERR_CORRUPT;
    *ret_value = slice_of(reader->value, length);
    return err;
}
