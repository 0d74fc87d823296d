/* The record format of the value layer's families: a tag, then the value or a pointer to it.
 *
 *   offset  bytes  of a pointer; integers are big-endian
 *        0      1  KV_VALUES_POINTER
 *        1      8  segment
 *        9      8  offset in the segment
 *       17      4  length of the value
 *       21      8  checksum of the value
 *
 * A record of a divided family is the value itself, without a tag, or:
 *
 *        0      1  KV_VALUES_DIVIDED or KV_VALUES_FOR_HEIR
 *        1     28  pointer to the rest of the value, as above
 *       29      8  checksum of the whole value
 *       37      4  only with KV_VALUES_FOR_HEIR: length of the heir's key
 *       41      8  only with KV_VALUES_FOR_HEIR: hash of the heir's family and key
 *                  the head of the value */
#ifndef CATENA_BASE_STORE_KV_VALUES_ROW_H
#define CATENA_BASE_STORE_KV_VALUES_ROW_H

#include "base/store/value_log/value_log.h"

enum kv_values_tag { KV_VALUES_PLAIN = 0, KV_VALUES_POINTER = 1 };
enum { KV_VALUES_ROW_BYTES = 29 }; /* of a pointer */

void kv_values_row_encode(const struct value_pointer *pointer, uint8_t *out);
/* ERR_OK and the tag; a plain value is *ret_value, a pointer *ret_pointer. ERR_CORRUPT. */
enum err kv_values_row_decode(struct slice row, enum kv_values_tag *ret_tag,
                              struct slice *ret_value, struct value_pointer *ret_pointer);

enum { KV_VALUES_FOR_HEIR = 0xfe, KV_VALUES_DIVIDED = 0xff };
enum { KV_VALUES_PREFIX_BYTES_MAX = 49 }; /* before the head */

/* A stored record of either format. Without a pointer, only `head` is set: to the whole value. */
struct kv_values_record {
    struct slice head;
    bool has_pointer;
    bool has_heir;
    struct value_pointer pointer;
    uint64_t checksum;     /* of the whole value */
    size_t log_key_length; /* of the key that precedes the value in the log */
    uint64_t heir_hash;
};

/* For a record of a divided family: it holds a pointer. */
static inline bool kv_values_row_is_divided(struct slice row)
{
    return row.length > 0 && row.data[0] >= KV_VALUES_FOR_HEIR;
}

/* Writes what precedes the head of a divided record, and returns its length. */
size_t kv_values_divided_encode(const struct kv_values_record *record, uint8_t *out);
/* ERR_CORRUPT. */
enum err kv_values_divided_decode(struct slice key, struct slice row,
                                  struct kv_values_record *ret_record);

#endif
