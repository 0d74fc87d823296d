/* Snapshots, reads of single records, and properties. */
#include <stdlib.h>

#include "base/contract.h"
#include "base/store/rocksdb/kv_rocksdb_err.h"
#include "base/store/rocksdb/kv_rocksdb_internal.h"
#include "base/system/disk_read.h"
#include "base/text.h"

/* ---- snapshots ---- */

struct kv_rocksdb_snapshot kv_rocksdb_snapshot_take(struct kv_rocksdb *db)
{
    return (struct kv_rocksdb_snapshot){.handle = rocksdb_create_snapshot(db->handle)};
}

void kv_rocksdb_snapshot_allow_gets(struct kv_rocksdb_snapshot *snapshot)
{
    snapshot->get_options = rocksdb_readoptions_create();
    rocksdb_readoptions_set_snapshot(snapshot->get_options, snapshot->handle);
    rocksdb_readoptions_set_fill_cache(snapshot->get_options, 0);
}

void kv_rocksdb_snapshot_release(struct kv_rocksdb *db, struct kv_rocksdb_snapshot *snapshot)
{
    if (snapshot->get_options != NULL)
        rocksdb_readoptions_destroy(snapshot->get_options);
    if (snapshot->handle != NULL)
        rocksdb_release_snapshot(db->handle, snapshot->handle);
    *snapshot = (struct kv_rocksdb_snapshot){0};
}

/* ---- single records ---- */

static inline enum err try_pin(struct kv_rocksdb *db, const struct kv_rocksdb_snapshot *snapshot,
                               unsigned family, struct slice key,
                               struct kv_rocksdb_pinned *ret_pinned)
{
    char *message = NULL;
    const rocksdb_readoptions_t *options =
        snapshot == NULL ? db->read_options : snapshot->get_options;
    ret_pinned->handle = rocksdb_get_pinned_cf(db->handle, options, db->families[family],
                                               (const char *)key.data, key.length, &message);
    size_t length = 0;
    const char *bytes = ret_pinned->handle == NULL
                            ? NULL
                            : rocksdb_pinnableslice_value(ret_pinned->handle, &length);
    ret_pinned->value = slice_of(bytes, length);
    return message == NULL ? ERR_OK : kv_rocksdb_take_err(message, ERR_IO, NULL, 0);
}

/* RocksDB opens SST files when a read needs them. */
enum err kv_rocksdb_pin(struct kv_rocksdb *db, const struct kv_rocksdb_snapshot *snapshot,
                        unsigned family, struct slice key, struct kv_rocksdb_pinned *ret_pinned)
{
    unsigned attempt = 0;
    enum err err = ERR_OK;
    do {
        err = try_pin(db, snapshot, family, key, ret_pinned);
    } while (err == ERR_SHORTAGE && disk_read_wait(&attempt));
    return err;
}

void kv_rocksdb_unpin(struct kv_rocksdb_pinned *pinned)
{
    if (pinned->handle != NULL)
        rocksdb_pinnableslice_destroy(pinned->handle);
}

/* The value is copied once, from the block cache or the memtable to the buffer. */
enum err kv_rocksdb_get(struct kv_rocksdb *db, const struct kv_rocksdb_snapshot *snapshot,
                        unsigned family, struct slice key, struct buf **ret_value)
{
    struct kv_rocksdb_pinned pinned;
    enum err err = kv_rocksdb_pin(db, snapshot, family, key, &pinned);
    *ret_value = pinned.handle == NULL ? NULL : buf_copy(pinned.value);
    kv_rocksdb_unpin(&pinned);
    return err;
}

/* If the key may be in an SST file that is not open, RocksDB 7.8 reports success and an empty value
 * (TableCache::Get). So an empty value is no answer. */
bool kv_rocksdb_get_cached(struct kv_rocksdb *db, unsigned family, struct slice key,
                           struct buf **ret_value)
{
    char *message = NULL;
    rocksdb_pinnableslice_t *pinned =
        rocksdb_get_pinned_cf(db->handle, db->cached_options, db->families[family],
                              (const char *)key.data, key.length, &message);
    *ret_value = NULL;
    if (pinned == NULL) {
        bool is_absent = message == NULL;
        rocksdb_free(message);
        return is_absent;
    }
    size_t length = 0;
    const char *bytes = rocksdb_pinnableslice_value(pinned, &length);
    if (length > 0)
        *ret_value = buf_copy(slice_of(bytes, length));
    rocksdb_pinnableslice_destroy(pinned);
    return length > 0;
}

bool kv_rocksdb_seek_is_cached(struct kv_rocksdb *db, unsigned family, struct slice from,
                               struct slice to)
{
    char *message = NULL;
    rocksdb_readoptions_t *options = rocksdb_readoptions_create();
    rocksdb_readoptions_set_read_tier(options, KV_ROCKSDB_BLOCK_CACHE_TIER);
    rocksdb_readoptions_set_ignore_range_deletions(options, 1); /* see kv_rocksdb_cursor.h */
    if (to.length > 0)
        rocksdb_readoptions_set_iterate_upper_bound(options, (const char *)to.data, to.length);
    rocksdb_iterator_t *records =
        rocksdb_create_iterator_cf(db->handle, options, db->families[family]);
    rocksdb_iter_seek(records, kv_rocksdb_chars(from), from.length);
    rocksdb_iter_get_error(records, &message);
    bool is_cached = message == NULL;
    rocksdb_free(message);
    rocksdb_iter_destroy(records);
    rocksdb_readoptions_destroy(options);
    return is_cached;
}

enum err kv_rocksdb_get_setting(struct kv_rocksdb *db, const char *name, struct buf **ret_value,
                                char *ret_text, size_t text_size)
{
    char *message = NULL;
    size_t length = 0;
    char *value = rocksdb_get_cf(db->handle, db->read_options, db->settings, name, strlen(name),
                                 &length, &message);
    *ret_value = value == NULL ? NULL : buf_copy(slice_of(value, length));
    rocksdb_free(value);
    return kv_rocksdb_take_err(message, ERR_IO, ret_text, text_size);
}

/* RocksDB has no read option that bypasses the cache. */
void kv_rocksdb_drop_cache(struct kv_rocksdb *db)
{
    rocksdb_cache_set_capacity(db->cache, 0);
    rocksdb_cache_set_capacity(db->cache, db->cache_bytes);
}

/* ---- properties ---- */

uint64_t kv_rocksdb_property(struct kv_rocksdb *db, unsigned family, const char *name)
{
    PRE(family < db->family_count);
    uint64_t value = 0;
    if (rocksdb_property_int_cf(db->handle, db->families[family], name, &value) != 0)
        return 0;
    return value;
}

uint64_t kv_rocksdb_property_sum(struct kv_rocksdb *db, const char *name)
{
    uint64_t sum = 0;
    for (unsigned i = 0; i < db->family_count; i++)
        sum += kv_rocksdb_property(db, i, name);
    return sum;
}

bool kv_rocksdb_table_property(struct kv_rocksdb *db, unsigned family, const char *name,
                               uint64_t *ret_value)
{
    char label[64];
    text_format(label, sizeof label, "%s=", name);
    char *properties = rocksdb_property_value_cf(db->handle, db->families[family],
                                                 "rocksdb.aggregated-table-properties");
    const char *found = properties == NULL ? NULL : strstr(properties, label);
    if (found != NULL)
        *ret_value = strtoull(found + strlen(label), NULL, 10);
    rocksdb_free(properties);
    return found != NULL;
}

uint64_t kv_rocksdb_level0_tables(struct kv_rocksdb *db, unsigned family)
{
    char *text =
        rocksdb_property_value_cf(db->handle, db->families[family], "rocksdb.num-files-at-level0");
    uint64_t count = text == NULL ? 0 : strtoull(text, NULL, 10);
    rocksdb_free(text);
    return count;
}

uint64_t kv_rocksdb_range_bytes(struct kv_rocksdb *db, unsigned family, struct slice from,
                                struct slice to)
{
    const char *from_bytes = (const char *)from.data;
    const char *to_bytes = (const char *)to.data;
    char *message = NULL;
    uint64_t bytes = 0;
    rocksdb_approximate_sizes_cf(db->handle, db->families[family], 1, &from_bytes, &from.length,
                                 &to_bytes, &to.length, &bytes, &message);
    rocksdb_free(message);
    return bytes;
}

/* RocksDB counts its background errors in the default family. */
uint64_t kv_rocksdb_background_errors(struct kv_rocksdb *db)
{
    uint64_t count = 0;
    (void)rocksdb_property_int(db->handle, "rocksdb.background-errors", &count);
    return count;
}

bool kv_rocksdb_is_busy(struct kv_rocksdb *db)
{
    return kv_rocksdb_property(db, 0, "rocksdb.num-running-compactions") > 0 ||
           kv_rocksdb_property(db, 0, "rocksdb.num-running-flushes") > 0;
}

bool kv_rocksdb_is_flushing(struct kv_rocksdb *db)
{
    uint64_t waiting = 0;
    for (unsigned i = 0; i <= db->family_count; i++)
        if (rocksdb_property_int_cf(db->handle, db->families[i], "rocksdb.num-immutable-mem-table",
                                    &waiting) != 0 ||
            waiting > 0)
            return true;
    return false;
}
