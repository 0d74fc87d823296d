/* RocksDB's manifest and its own WAL as lists of records (rocksdb/kv_format.h). Only for this
 * folder. */
#ifndef CATENA_BASE_STORE_KV_LOG_FILE_H
#define CATENA_BASE_STORE_KV_LOG_FILE_H

#include "base/store/recover/kv_coding.h"

/* From better to worse. */
enum kv_log_state {
    KV_LOG_INTACT,
    KV_LOG_CUT_SHORT,   /* it ends within a record, or in zeros; a power cut can do that too */
    KV_LOG_CORRUPT_END, /* no intact record follows the damage */
    KV_LOG_CORRUPT,
};

/* Visits every intact record in order, also those behind damage. */
enum kv_log_state kv_log_file_read(struct slice file,
                                   void (*visit)(void *context, struct slice record),
                                   void *context);
void kv_log_file_append(struct text *file, struct slice record);

#endif
