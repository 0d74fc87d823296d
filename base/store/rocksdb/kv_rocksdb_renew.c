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

/* Every flush is recorded in the manifest, in any version of RocksDB. These two writes cancel each
 * other, so the flush leaves no SST file. */
enum err kv_rocksdb_touch_manifest(struct kv_rocksdb *db)
{
    static const char key[] = "\xfe";
    char *message = NULL;
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    rocksdb_writebatch_put_cf(batch, db->settings, key, strlen(key), "", 0);
    rocksdb_writebatch_singledelete_cf(batch, db->settings, key, strlen(key));
    rocksdb_write(db->handle, db->unlogged, batch, &message);
    rocksdb_writebatch_destroy(batch);
    enum err err = kv_rocksdb_take_err(message, ERR_DISK_LOST, NULL, 0);
    return err != ERR_OK ? err : kv_rocksdb_flush(db, db->family_count, NULL, 0);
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
