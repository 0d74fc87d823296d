/* From a value in the log to the record that points to it. */
#include "base/store/journal_layer/kv_walk.h"
#include "base/store/value_layer/kv_values_internal.h"

static bool points_to(const struct kv_values_record *record, const struct value_pointer *pointer)
{
    return record->has_pointer &&
           (pointer == NULL || (record->pointer.segment == pointer->segment &&
                                record->pointer.offset == pointer->offset));
}

/* Searches the short-lived records, which are in memory. A NULL pointer matches any. */
static bool find_short_lived(struct kv_values *values, const struct value_pointer *pointer,
                             struct kv_values_owner *owner)
{
    for (unsigned i = 0; i < KV_FAMILIES_MAX && owner->row == NULL; i++) {
        if (!values->has_heirs[i] || !kv_journal_keeps(values->journal, i))
            continue;
        struct kv_walk walk;
        struct slice key;
        struct slice row;
        struct kv_values_record record;
        kv_walk_open(&walk, values->journal, i, slice_of(NULL, 0), slice_of(NULL, 0));
        while (owner->row == NULL && kv_walk_next(&walk, &key, &row))
            if (kv_values_parse(values, i, key, row, &record) == ERR_OK &&
                points_to(&record, pointer))
                *owner = (struct kv_values_owner){i, buf_copy(key), buf_copy(row)};
        kv_walk_end(&walk);
    }
    return owner->row != NULL;
}

void kv_values_check_heirs(struct kv_values *values)
{
    struct kv_values_owner any = {0};
    values->may_have_heirs = find_short_lived(values, NULL, &any);
    kv_values_owner_release(&any);
}

enum err kv_values_find_owner(struct kv_values *values, const struct value_log_record *value,
                              struct kv_values_owner *ret_owner)
{
    *ret_owner = (struct kv_values_owner){0};
    unsigned family = value->family;
    if (family >= KV_FAMILIES_MAX || !kv_values_reads(values, family))
        return ERR_OK;
    struct buf *row = NULL;
    struct kv_values_record record = {0};
    enum err err = kv_journal_get(values->journal, NULL, family, value->key, &row);
    if (row != NULL)
        err = kv_values_parse(values, family, value->key, buf_slice(row), &record);
    if (err == ERR_OK && points_to(&record, &value->pointer))
        *ret_owner = (struct kv_values_owner){family, buf_copy(value->key), buf_ref(row)};
    else if (err == ERR_OK && values->may_have_heirs && values->head_bytes[family] != NULL &&
             value->pointer.length >= KV_VALUES_LARGE_BYTES)
        (void)find_short_lived(values, &value->pointer, ret_owner);
    buf_unref(row);
    return err == ERR_IO ? ERR_DISK_LOST : err;
}

void kv_values_repoint(struct kv_values *values, const struct kv_values_owner *owner,
                       const struct value_pointer *pointer)
{
    struct slice key = buf_slice(owner->key);
    struct kv_values_record record;
    (void)kv_values_parse(values, owner->family, key, buf_slice(owner->row), &record);
    record.pointer = *pointer;
    kv_values_stage_record(values, owner->family, key, &record);
}

void kv_values_owner_release(struct kv_values_owner *owner)
{
    buf_unref(owner->key);
    buf_unref(owner->row);
}
