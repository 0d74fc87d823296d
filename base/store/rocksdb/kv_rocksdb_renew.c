/* Making RocksDB write its manifest and its write-ahead log again, which it has no call for (D153).
 * Each step deletes a setting that does not exist, so a crash at any point leaves nothing wrong. */
#include <string.h>

#include "base/buf.h"
#include "base/store/rocksdb/kv_files.h"
#include "base/store/rocksdb/kv_rocksdb_err.h"
#include "base/store/rocksdb/kv_rocksdb_internal.h"

/* A round records a file at least once, with its first and last key: a quarter of the limit. */
enum { KEYS_PER_MANIFEST = 8, ROUNDS_MAX = 6 };

static enum err delete_setting(struct kv_rocksdb *db, const rocksdb_writeoptions_t *options,
                               struct slice key)
{
    char *message = NULL;
    rocksdb_delete_cf(db->handle, options, db->settings, (const char *)key.data, key.length,
                      &message);
    return kv_rocksdb_take_err(message, ERR_DISK_LOST, NULL, 0);
}

enum err kv_rocksdb_touch_wal(struct kv_rocksdb *db)
{
    return delete_setting(db, db->unsynced, slice_of_text("\xff"));
}

/* The option has this value already. */
enum err kv_rocksdb_touch_manifest(struct kv_rocksdb *db)
{
    const char *name = "max_write_buffer_number";
    const char *value = "2";
    char *message = NULL;
    rocksdb_set_options_cf(db->handle, db->settings, 1, &name, &value, &message);
    return kv_rocksdb_take_err(message, ERR_DISK_LOST, NULL, 0);
}

/* The old manifest grows to its limit, and the new one begins with up to half of that. */
uint64_t kv_rocksdb_renewal_bytes(const struct kv_rocksdb *db)
{
    return 2 * db->manifest_bytes_max;
}

/* 0: there is none. */
static enum err newest_manifest(const struct kv_rocksdb *db, uint64_t *ret_number)
{
    uint64_t *numbers = NULL;
    size_t count = 0;
    enum err err = kv_files_list(db->directory, "MANIFEST-", "", &numbers, &count);
    *ret_number = 0;
    for (size_t i = 0; i < count; i++)
        *ret_number = numbers[i] > *ret_number ? numbers[i] : *ret_number;
    mem_free(numbers);
    return err;
}

/* RocksDB begins a new manifest, from memory, when the old one exceeds its limit. The manifest has
 * the first and last key of each SST file, so files with one huge key fill it quickly. */
enum err kv_rocksdb_renew_manifest(struct kv_rocksdb *db)
{
    struct buf *key = buf_new(db->manifest_bytes_max / KEYS_PER_MANIFEST);
    memset(key->data, 0xff, key->length);
    uint64_t before = 0;
    enum err err = newest_manifest(db, &before);
    uint64_t now = before;
    for (unsigned round = 0; round < ROUNDS_MAX && err == ERR_OK && now == before; round++) {
        err = delete_setting(db, db->unlogged, buf_slice(key));
        if (err == ERR_OK)
            err = kv_rocksdb_flush(db, db->family_count, NULL, 0);
        /* The first compaction may only move the file; the second one drops it. */
        for (unsigned i = 0; i < 2 && err == ERR_OK; i++)
            kv_rocksdb_compact(db, db->family_count, buf_slice(key), buf_slice(key),
                               KV_ROCKSDB_COMPACT_CONCURRENTLY);
        if (err == ERR_OK)
            err = newest_manifest(db, &now);
    }
    buf_unref(key);
    return err;
}
