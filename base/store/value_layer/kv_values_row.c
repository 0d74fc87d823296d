#include "base/store/value_layer/kv_values_row.h"

#include "base/bytes.h"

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
    *ret_pointer = (struct value_pointer){
        .segment = bytes_get_u64(row.data + 1),
        .offset = bytes_get_u64(row.data + 9),
        .length = bytes_get_u32(row.data + 17),
        .checksum = bytes_get_u64(row.data + 21),
    };
    return ERR_OK;
}
