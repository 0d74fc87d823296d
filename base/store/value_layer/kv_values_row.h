/* The record format of the value layer's families: a tag, then the value or a pointer to it.
 *
 *   offset  bytes  of a pointer; integers are big-endian
 *        0      1  KV_VALUES_POINTER
 *        1      8  segment
 *        9      8  offset in the segment
 *       17      4  length of the value
 *       21      8  checksum of the value */
#ifndef CATENA_BASE_STORE_KV_VALUES_ROW_H
#define CATENA_BASE_STORE_KV_VALUES_ROW_H

#include "base/store/value_log/value_log.h"

enum kv_values_tag { KV_VALUES_PLAIN = 0, KV_VALUES_POINTER = 1 };
enum { KV_VALUES_ROW_BYTES = 29 }; /* of a pointer */

void kv_values_row_encode(const struct value_pointer *pointer, uint8_t *out);
/* ERR_OK and the tag; a plain value is *ret_value, a pointer *ret_pointer. ERR_CORRUPT. */
enum err kv_values_row_decode(struct slice row, enum kv_values_tag *ret_tag,
                              struct slice *ret_value, struct value_pointer *ret_pointer);

#endif
