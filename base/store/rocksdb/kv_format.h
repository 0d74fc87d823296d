/* The integers and checksums of RocksDB's files, for what its C interface cannot do. Pure. Only for
 * base/store and its tests. */
#ifndef CATENA_BASE_STORE_KV_FORMAT_H
#define CATENA_BASE_STORE_KV_FORMAT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

/* A manifest or a write-ahead log is cut into blocks, and a record into fragments that stay within
 * a block: masked CRC-32C of type and data u32, length u16, type u8, data. */
enum { KV_FORMAT_LOG_BLOCK_BYTES = 32768, KV_FORMAT_LOG_HEADER_BYTES = 7 };

/* A little-endian integer of up to eight bytes. */
uint64_t kv_format_fixed(const uint8_t *bytes, unsigned length);
/* Cuts a varint off *rest. False: none is there. */
bool kv_format_varint(struct slice *rest, uint64_t *ret_value);
/* CRC-32C, masked as RocksDB stores it. */
uint32_t kv_format_crc(struct slice bytes);

#endif
