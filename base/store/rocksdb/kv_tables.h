/* The SST files of a store at one moment, and how much space compacting them can take. Only for
 * base/store and its tests. */
#ifndef CATENA_BASE_STORE_KV_TABLES_H
#define CATENA_BASE_STORE_KV_TABLES_H

#include "base/store/rocksdb/kv_rocksdb.h"

enum { KV_TABLES_LISTING_US = 2 }; /* what listing one file takes, about */

struct kv_table {
    unsigned family;
    int level;
    uint64_t bytes;
    const char *name;   /* such as "/000012.sst" */
    struct slice first; /* its smallest key */
    struct slice last;  /* its largest key */
};

/* Sorted by family, level and first key. */
struct kv_tables {
    struct kv_table *items;
    size_t count;
    const struct rocksdb_livefiles_t *files; /* owns the names and keys */
};

/* Holds RocksDB's mutex for a time that grows with the number of files: callers limit how often. */
void kv_tables_list(struct kv_rocksdb *db, struct kv_tables *ret_tables);
void kv_tables_release(struct kv_tables *tables);
/* The part that belongs to one family. It owns nothing and is not released. */
struct kv_tables kv_tables_of(const struct kv_tables *tables, unsigned family);
uint64_t kv_tables_bytes(const struct kv_tables *tables);
/* Has the kernel load the filters and indexes of all files into the page cache, unless they are far
 * larger than the block cache (D27). It is only a hint, and does not wait for the disk. */
void kv_tables_request_indexes(struct kv_rocksdb *db);
/* The key after the file's last one. The caller unrefs it. */
struct buf *kv_table_end(const struct kv_table *table);
/* Whether kv_table_delete may be called: new versions of RocksDB lack the function. */
extern const bool kv_table_can_delete;
/* Deletes the file with all its records. RocksDB does nothing unless the file is in the last level
 * and is not being compacted (DBImpl::DeleteFile). */
void kv_table_delete(struct kv_rocksdb *db, const struct kv_table *table);

/* The input sizes of the compactions that RocksDB could start in one family. A compaction deletes
 * its input only when its output is complete, so it needs up to that much free space. */
struct kv_compactions {
    uint64_t level0_bytes; /* all of level 0 and all of the base level, which it is merged into */
    uint64_t deeper_bytes; /* the largest: one file and what it overlaps in the next level */
};

/* Pure. `tables` are those of one family. */
struct kv_compactions kv_tables_compactions(const struct kv_tables *tables, int base_level);

#endif
