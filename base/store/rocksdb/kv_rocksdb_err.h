/* The translation of RocksDB's error messages to `enum err`: the one place. */
#ifndef CATENA_BASE_STORE_KV_ROCKSDB_ERR_H
#define CATENA_BASE_STORE_KV_ROCKSDB_ERR_H

#include <stddef.h>

#include "base/err.h"

/* NULL is ERR_OK. `fallback` is what an input or output error means for the caller: ERR_DISK_LOST
 * for writes, ERR_IO for reads. A failed read of a file is judged by base/system/disk_read.h, also
 * if a compaction has met it and a write reports it. */
enum err kv_rocksdb_err(const char *message, enum err fallback);
/* The same; also copies the message to ret_text (may be NULL) and frees it. */
enum err kv_rocksdb_take_err(char *message, enum err fallback, char *ret_text, size_t text_size);

#endif
