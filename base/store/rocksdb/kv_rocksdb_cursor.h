/* A cursor over the records of one family, in key order, that reports every read error. Only for
 * base/store; one thread at a time.
 *
 * As long as RocksDB 7.8 heeds range tombstones, an iterator over several levels drops the rest of
 * a level whose next SST file cannot be read, and reports no error: the records behind a corrupt
 * byte are "not there". So the cursor ignores range tombstones. In a family that still has some
 * (kv_rocksdb_set_has_range_tombstones), a second iterator that ignores them follows the first,
 * and meets the error. */
#ifndef CATENA_BASE_STORE_KV_ROCKSDB_CURSOR_H
#define CATENA_BASE_STORE_KV_ROCKSDB_CURSOR_H

#include "base/store/rocksdb/kv_rocksdb.h"

struct kv_rocksdb_cursor {
    struct kv_rocksdb *db;
    unsigned family;
    struct rocksdb_iterator_t *records;
    struct rocksdb_readoptions_t *options;
    struct rocksdb_iterator_t *follower; /* NULL: the family has no range tombstones */
    struct rocksdb_readoptions_t *follower_options;
    struct kv_rocksdb_snapshot own_snapshot; /* keeps the two alike, if the caller gave none */
    uint64_t moves;                          /* seeks and steps */
    uint64_t tombstones;                     /* that RocksDB has walked over in those */
};

/* Over the keys below `to`; an empty slice is no bound. `snapshot` NULL reads the newest state.
 * Both stay valid until the cursor is closed. A seek comes first. */
void kv_rocksdb_cursor_open(struct kv_rocksdb_cursor *cursor, struct kv_rocksdb *db,
                            const struct kv_rocksdb_snapshot *snapshot, unsigned family,
                            struct slice to, bool fill_cache);
void kv_rocksdb_cursor_close(struct kv_rocksdb_cursor *cursor);
/* Goes to the first record whose key is not below `key`. The first seek waits some seconds for a
 * descriptor. */
void kv_rocksdb_cursor_seek(struct kv_rocksdb_cursor *cursor, struct slice key);
/* Goes to the next record; does nothing at the end. */
void kv_rocksdb_cursor_next(struct kv_rocksdb_cursor *cursor);
/* In place of all other moves: goes to the last record, and with each further call to the one
 * before. False if there is none, and after an error. */
bool kv_rocksdb_cursor_previous(struct kv_rocksdb_cursor *cursor);
/* False at the end, and after an error. */
bool kv_rocksdb_cursor_has_record(struct kv_rocksdb_cursor *cursor);
/* Of that record; valid until the cursor moves. */
struct slice kv_rocksdb_cursor_key(const struct kv_rocksdb_cursor *cursor);
struct slice kv_rocksdb_cursor_value(const struct kv_rocksdb_cursor *cursor);
/* `fallback` is as for kv_rocksdb_err. */
enum err kv_rocksdb_cursor_err(const struct kv_rocksdb_cursor *cursor, enum err fallback,
                               char *ret_text, size_t text_size);

#endif
