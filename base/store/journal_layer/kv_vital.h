/* A second copy of a store's vital records (kv_store_family), in the file "vital" beside its SST
 * files. Only for base/store.
 *
 * The copy is written whenever the journal begins a segment, and has the records of that moment.
 * The journal has every later change. So the two together give the current vital records without
 * any SST file, as long as that segment is the newest. Only a rebuild reads the copy. Older
 * releases ignore it, and their first start outdates it.
 *
 *   offset  bytes  integers are big-endian
 *        0      8  XXH3 of the rest
 *        8      8  the number of the segment
 *       16         the records, as an encoded batch of puts (kv_rocksdb_batch.h) */
#ifndef CATENA_BASE_STORE_KV_VITAL_H
#define CATENA_BASE_STORE_KV_VITAL_H

#include "base/store/rocksdb/kv_rocksdb_batch.h"

enum { KV_VITAL_PREFIX_BYTES = 8 };

/* The first key after all that have the prefix. It is made in `end`. */
struct slice kv_vital_end(const char *prefix, uint8_t end[KV_VITAL_PREFIX_BYTES]);
/* Adds a put for each record of RocksDB that has the prefix. Errors as kv_rocksdb_pin. */
enum err kv_vital_collect(struct kv_rocksdb_batch *records, unsigned family, const char *prefix);
/* If this fails, the store has no copy until its next segment begins. */
void kv_vital_write(const char *directory, uint64_t segment, struct slice records);
/* The encoded batch, which the caller unrefs. NULL: the copy is missing, corrupt or outdated. */
struct buf *kv_vital_read(const char *directory);

#endif
