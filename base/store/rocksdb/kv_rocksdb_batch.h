/* A write batch of RocksDB: puts and deletions of single keys that are applied as one. Keys and
 * values are copied into it. Only for base/store; one thread at a time. */
#ifndef CATENA_BASE_STORE_KV_ROCKSDB_BATCH_H
#define CATENA_BASE_STORE_KV_ROCKSDB_BATCH_H

#include "base/store/rocksdb/kv_rocksdb.h"

enum { KV_ROCKSDB_VALUE_PARTS_MAX = 3 };

struct kv_rocksdb_batch {
    struct kv_rocksdb *db;
    struct rocksdb_writebatch_t *handle;
};

void kv_rocksdb_batch_init(struct kv_rocksdb_batch *batch, struct kv_rocksdb *db);
/* Also after the database was closed, and for a batch that is all zeros. */
void kv_rocksdb_batch_release(struct kv_rocksdb_batch *batch);
/* Empties the batch. It keeps its memory for the next use, unless it was larger than kept_bytes. */
void kv_rocksdb_batch_clear(struct kv_rocksdb_batch *batch, size_t kept_bytes);

void kv_rocksdb_batch_put(struct kv_rocksdb_batch *batch, unsigned family, struct slice key,
                          struct slice value);
/* The value is the parts one after the other. The encoded batch then ends with the last part. */
void kv_rocksdb_batch_put_parts(struct kv_rocksdb_batch *batch, unsigned family, struct slice key,
                                const struct slice *parts, unsigned count);
void kv_rocksdb_batch_delete(struct kv_rocksdb_batch *batch, unsigned family, struct slice key);
void kv_rocksdb_batch_single_delete(struct kv_rocksdb_batch *batch, unsigned family,
                                    struct slice key);
/* The family's kind of deletion, for a record that exists: single deletes must neither be mixed
 * with other deletions nor outnumber the puts. */
void kv_rocksdb_batch_delete_existing(struct kv_rocksdb_batch *batch, unsigned family,
                                      struct slice key);
/* The number of its operations. */
size_t kv_rocksdb_batch_count(const struct kv_rocksdb_batch *batch);

/* ---- writing ---- */

enum kv_rocksdb_durability {
    KV_ROCKSDB_UNLOGGED, /* only in the memtable: a crash before the next flush loses it */
    KV_ROCKSDB_LOGGED,   /* in the write-ahead log, which is not synced */
    KV_ROCKSDB_SYNCED,   /* on stable storage, with all logged writes before it */
};

/* The batch stays as it is. ERR_NO_SPACE, ERR_SHORTAGE, ERR_CORRUPT, ERR_DISK_LOST. */
enum err kv_rocksdb_batch_write(const struct kv_rocksdb_batch *batch,
                                enum kv_rocksdb_durability durability, char *ret_text,
                                size_t text_size);
/* Deletes every record of the family, in synced writes of bounded size. Also ERR_IO. */
enum err kv_rocksdb_clear_family(struct kv_rocksdb *db, unsigned family, char *ret_text,
                                 size_t text_size);

/* ---- the encoded form, which is RocksDB's own and the same in all its versions ---- */

/* Valid until the batch changes. */
struct slice kv_rocksdb_batch_encoded(const struct kv_rocksdb_batch *batch);
/* Writes an encoded batch, unlogged. */
enum err kv_rocksdb_write_encoded(struct kv_rocksdb *db, struct slice encoded);

struct kv_rocksdb_op {
    enum kv_op_kind kind; /* never KV_OP_DELETE_RANGE */
    unsigned family;
    struct slice key; /* points into the encoded batch, as does the value */
    struct slice value;
};

/* The next operation of an encoded batch; *at begins at 0. False at the end, and with
 * *ret_is_corrupt at anything that is not such an operation on one of the database's families. */
bool kv_rocksdb_decode_op(const struct kv_rocksdb *db, struct slice encoded, size_t *at,
                          struct kv_rocksdb_op *ret_op, bool *ret_is_corrupt);

#endif
