/* The state of the RocksDB driver. Only for this folder and its tests. */
#ifndef CATENA_BASE_STORE_KV_ROCKSDB_INTERNAL_H
#define CATENA_BASE_STORE_KV_ROCKSDB_INTERNAL_H

#include <rocksdb/c.h>

#include "base/store/rocksdb/kv_rocksdb.h"

/* The size of a memtable that never fills up. */
#define KV_ROCKSDB_ENDLESS_BUFFER_BYTES (1ULL << 36)

enum { KV_ROCKSDB_BLOCK_CACHE_TIER = 1 }; /* rocksdb::ReadTier */

/* Nothing changes after the store is open, except the markers, which only closing reads. */
struct kv_rocksdb {
    rocksdb_t *handle;
    char *directory;

    unsigned family_count;
    rocksdb_column_family_handle_t *families[KV_FAMILIES_MAX + 1]; /* then the settings */
    char *family_names[KV_FAMILIES_MAX];
    uint32_t family_ids[KV_FAMILIES_MAX];
    bool has_single_deletes[KV_FAMILIES_MAX];
    bool has_range_tombstones[KV_FAMILIES_MAX + 1];
    rocksdb_column_family_handle_t *settings;       /* RocksDB's default family */
    rocksdb_column_family_handle_t *marker;         /* NULL: there is none */
    rocksdb_column_family_handle_t *upgrade_marker; /* the same */

    rocksdb_readoptions_t *read_options;
    rocksdb_readoptions_t *cached_options; /* for reads that touch no file */
    rocksdb_writeoptions_t *synced;
    rocksdb_writeoptions_t *unsynced;
    rocksdb_writeoptions_t *unlogged;
    rocksdb_cache_t *cache;
    size_t cache_bytes;
    uint64_t write_buffer_bytes;
    uint64_t manifest_bytes_max;

    int witness_fd;    /* -1: no witness is kept */
    bool has_lost_wal; /* the write-ahead log was missing when the database was opened */
};

/* The bytes as RocksDB takes them: never NULL. */
static inline const char *kv_rocksdb_chars(struct slice bytes)
{
    return bytes.length == 0 ? "" : (const char *)bytes.data;
}

#endif
