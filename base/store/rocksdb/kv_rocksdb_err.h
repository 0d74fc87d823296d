/* The translation of RocksDB's error messages to `enum err`: the one place. */
#ifndef CATENA_BASE_STORE_KV_ROCKSDB_ERR_H
#define CATENA_BASE_STORE_KV_ROCKSDB_ERR_H

#include <stddef.h>

#include "base/err.h"

/* NULL is ERR_OK. `fallback` is what an input or output error means for the caller: ERR_DISK_LOST
 * for writes, ERR_IO for reads. */
enum err kv_rocksdb_err(const char *message, enum err fallback);
/* The same; also copies the message to ret_text (may be NULL) and frees it. */
enum err kv_rocksdb_take_err(char *message, enum err fallback, char *ret_text, size_t text_size);
/* The fallback for a message from opening a database. */
enum err kv_rocksdb_err_of_opening(const char *message);

#endif
