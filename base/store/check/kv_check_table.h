/* Verifies every byte of one SST file on the device: footer, metaindex, properties, indexes,
 * filters, and all data blocks, also those that no read would meet. It decodes no records, and does
 * not use RocksDB, which would answer from its caches and its open reader. Only for base/store. */
#ifndef CATENA_BASE_STORE_KV_CHECK_TABLE_H
#define CATENA_BASE_STORE_KV_CHECK_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct kv_check_table;

/* `bytes` is the size that the file must have. */
struct kv_check_table *kv_check_table_new(const char *path, uint64_t bytes);
void kv_check_table_free(struct kv_check_table *table); /* NULL is allowed */
/* Verifies about `bytes_max` more bytes, and adds them to *bytes. Any error ends the check.
 * ERR_CORRUPT: the file is damaged; ERR_UNSUPPORTED: it has a layout that this code does not know;
 * else as device_read. */
enum err kv_check_table_step(struct kv_check_table *table, size_t bytes_max, uint64_t *bytes,
                             bool *ret_done);

#endif
