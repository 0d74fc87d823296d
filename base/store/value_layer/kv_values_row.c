#include "base/store/value_layer/kv_values_row.h"

#include "base/bytes.h"

enum { AT_CHECKSUM = KV_VALUES_ROW_BYTES, AT_HEIR = AT_CHECKSUM + 8, AT_HEIR_HASH = AT_HEIR + 4 };

static struct value_pointer pointer_of(struct slice row)
{
    return (struct value_pointer){
        .segment = bytes_get_u64(row.data + 1),
        .offset = bytes_get_u64(row.data + 9),
        .length = bytes_get_u32(row.data + 17),
        .checksum = bytes_get_u64(row.data + 21),
    };
}

void kv_values_row_encode(const struct value_pointer *pointer, uint8_t *out)
{
    out[0] = KV_VALUES_POINTER;
    bytes_put_u64(out + 1, pointer->segment);
    bytes_put_u64(out + 9, pointer->offset);
    bytes_put_u32(out + 17, pointer->length);
    bytes_put_u64(out + 21, pointer->checksum);
}

enum err kv_values_row_decode(struct slice row, enum kv_values_tag *ret_tag,
                              struct slice *ret_value, struct value_pointer *ret_pointer)
{
    if (row.length >= 1 && row.data[0] == KV_VALUES_PLAIN) {
        *ret_tag = KV_VALUES_PLAIN;
        *ret_value = slice_of(row.data + 1, row.length - 1);
        return ERR_OK;
    }
    if (row.length != KV_VALUES_ROW_BYTES || row.data[0] != KV_VALUES_POINTER)
        return ERR_CORRUPT;
    *ret_tag = KV_VALUES_POINTER;
    *ret_pointer = pointer_of(row);
    return ERR_OK;
}

size_t kv_values_divided_encode(const struct kv_values_record *record, uint8_t *out)
{
    kv_values_row_encode(&record->pointer, out);
    out[0] = record->has_heir ? KV_VALUES_FOR_HEIR : KV_VALUES_DIVIDED;
    bytes_put_u64(out + AT_CHECKSUM, record->checksum);
    if (!record->has_heir)
        return AT_HEIR;
    bytes_put_u32(out + AT_HEIR, (uint32_t)record->log_key_length);
    bytes_put_u64(out + AT_HEIR_HASH, record->heir_hash);
    return KV_VALUES_PREFIX_BYTES_MAX;
}

enum err kv_values_divided_decode(struct slice key, struct slice row,
                                  struct kv_values_record *ret_record)
{
    *ret_record = (struct kv_values_record){.head = row};
    if (!kv_values_row_is_divided(row))
        return ERR_OK;
    bool has_heir = row.data[0] == KV_VALUES_FOR_HEIR;
    size_t prefix = has_heir ? (size_t)KV_VALUES_PREFIX_BYTES_MAX : (size_t)AT_HEIR;
    if (row.length < prefix)
        return ERR_CORRUPT;
    *ret_record = (struct kv_values_record){
        .head = slice_of(row.data + prefix, row.length - prefix),
        .has_pointer = true,
        .has_heir = has_heir,
        .pointer = pointer_of(row),
        .checksum = bytes_get_u64(row.data + AT_CHECKSUM),
        .log_key_length = has_heir ? bytes_get_u32(row.data + AT_HEIR) : key.length,
        .heir_hash = has_heir ? bytes_get_u64(row.data + AT_HEIR_HASH) : 0,
    };
    return ERR_OK;
}
