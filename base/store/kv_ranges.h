/* Ranges are deleted record by record, and the range tombstones of RocksDB that an older release
 * wrote are compacted away when the store is opened: they make RocksDB hide read errors (see
 * kv_rocksdb_cursor.h). Only for base/store. */
#ifndef CATENA_BASE_STORE_KV_RANGES_H
#define CATENA_BASE_STORE_KV_RANGES_H

#include "base/store/kv_store_internal.h"

/* The batches that are being written as one, and the operation that is being staged. */
struct kv_group {
    const struct kv_batch *const *batches;
    size_t batch;
    size_t op;
};

/* Stages the deletion of each record in the range, which is the group's current operation: of those
 * that are stored, and those that the group has put before. For families without external values.
 */
enum err kv_ranges_delete(struct kv_store *store, const struct kv_group *group,
                          const struct kv_op *range);
/* Clears range tombstones away; with `may_compact` false, only finds out where there may be some.
 * Errors as kv_store_open. */
enum err kv_ranges_open(struct kv_store *store, bool may_compact, char *ret_text, size_t text_size);

#endif
