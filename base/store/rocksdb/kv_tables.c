#include "base/store/rocksdb/kv_tables.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/generic/u64.h"
#include "base/store/rocksdb/kv_rocksdb_internal.h"
#include "base/system/failed_reads.h"
#include "base/text.h"

enum {
    INDEX_SHARE = 16,          /* filters and indexes end a file, and take less than this part */
    INDEX_CACHES_MAX = 4,      /* larger ones are read from the page cache all the time anyway */
    REQUEST_BYTES = 128 << 10, /* the kernel cuts a request to the device's read-ahead size */
};

static int compare_tables(const void *a, const void *b)
{
    const struct kv_table *left = a;
    const struct kv_table *right = b;
    if (left->family != right->family)
        return left->family < right->family ? -1 : 1;
    if (left->level != right->level)
        return left->level < right->level ? -1 : 1;
    return slice_compare(left->first, right->first);
}

/* family_count for RocksDB's default family. */
static unsigned family_named(const struct kv_rocksdb *db, const char *name)
{
    unsigned family = 0;
    while (family < db->family_count && strcmp(db->family_names[family], name) != 0)
        family++;
    return family;
}

void kv_tables_list(struct kv_rocksdb *db, struct kv_tables *ret_tables)
{
    const rocksdb_livefiles_t *files = rocksdb_livefiles(db->handle);
    int count = rocksdb_livefiles_count(files);
    struct kv_table *items = mem_calloc((size_t)count + 1, sizeof *items);
    for (int i = 0; i < count; i++) {
        size_t first_length = 0;
        size_t last_length = 0;
        const char *first = rocksdb_livefiles_smallestkey(files, i, &first_length);
        const char *last = rocksdb_livefiles_largestkey(files, i, &last_length);
        items[i] = (struct kv_table){
            .family = family_named(db, rocksdb_livefiles_column_family_name(files, i)),
            .level = rocksdb_livefiles_level(files, i),
            .bytes = rocksdb_livefiles_size(files, i),
            .name = rocksdb_livefiles_name(files, i),
            .first = slice_of(first, first_length),
            .last = slice_of(last, last_length),
        };
    }
    qsort(items, (size_t)count, sizeof *items, compare_tables);
    *ret_tables = (struct kv_tables){.items = items, .count = (size_t)count, .files = files};
}

void kv_tables_release(struct kv_tables *tables)
{
    rocksdb_livefiles_destroy(tables->files);
    mem_free(tables->items);
}

struct kv_tables kv_tables_of(const struct kv_tables *tables, unsigned family)
{
    size_t begin = 0;
    while (begin < tables->count && tables->items[begin].family < family)
        begin++;
    size_t end = begin;
    while (end < tables->count && tables->items[end].family == family)
        end++;
    return (struct kv_tables){.items = tables->items + begin, .count = end - begin};
}

uint64_t kv_tables_bytes(const struct kv_tables *tables)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < tables->count; i++)
        bytes += tables->items[i].bytes;
    return bytes;
}

static void request_index(const struct kv_rocksdb *db, const struct kv_table *table)
{
    char path[PATH_MAX];
    int fd = open(text_format(path, sizeof path, "%s%s", db->directory, table->name),
                  O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    for (uint64_t at = table->bytes - (table->bytes / INDEX_SHARE); at < table->bytes;
         at += REQUEST_BYTES) {
        size_t length = u64_min(REQUEST_BYTES, table->bytes - at);
        if (!failed_reads_cover(fd, at, length))
            (void)posix_fadvise(fd, (off_t)at, (off_t)length, POSIX_FADV_WILLNEED);
    }
    (void)close(fd);
}

void kv_tables_request_indexes(struct kv_rocksdb *db)
{
    struct kv_tables tables;
    kv_tables_list(db, &tables);
    if (kv_tables_bytes(&tables) / INDEX_SHARE <= INDEX_CACHES_MAX * db->cache_bytes)
        for (size_t i = 0; i < tables.count; i++)
            request_index(db, &tables.items[i]);
    kv_tables_release(&tables);
}

struct buf *kv_table_end(const struct kv_table *table)
{
    struct buf *end = buf_new(table->last.length + 1);
    memcpy(end->data, table->last.data, table->last.length);
    end->data[table->last.length] = 0;
    return end;
}

#ifdef KV_HAS_DELETE_FILE
const bool kv_table_can_delete = true;

void kv_table_delete(struct kv_rocksdb *db, const struct kv_table *table)
{
    rocksdb_delete_file(db->handle, table->name);
}
#else
/* rocksdb_delete_file_in_range_cf is no substitute. It also takes the range's files in other
 * levels, which may hold tombstones that are still needed, or records written since the caller
 * looked. */
const bool kv_table_can_delete = false;

void kv_table_delete(struct kv_rocksdb *db, const struct kv_table *table)
{
    (void)db;
    (void)table;
    IMPOSSIBLE("this RocksDB cannot delete a file");
}
#endif

/* `below` lies at the next level, or deeper, and does not end before `table` begins. */
static bool has_reached(const struct kv_table *below, const struct kv_table *table)
{
    if (below->level != table->level + 1)
        return below->level > table->level;
    return slice_compare(below->last, table->first) >= 0;
}

struct kv_compactions kv_tables_compactions(const struct kv_tables *tables, int base_level)
{
    struct kv_compactions found = {0};
    const struct kv_table *end = tables->items + tables->count;
    const struct kv_table *next = tables->items;
    for (const struct kv_table *table = tables->items; table < end; table++) {
        if (table->level == 0 || table->level == base_level)
            found.level0_bytes += table->bytes;
        if (table->level == 0)
            continue;
        while (next < end && !has_reached(next, table))
            next++;
        uint64_t bytes = table->bytes;
        for (const struct kv_table *below = next; below < end && below->level == table->level + 1 &&
                                                  slice_compare(below->first, table->last) <= 0;
             below++)
            bytes += below->bytes;
        if (bytes > found.deeper_bytes)
            found.deeper_bytes = bytes;
    }
    return found;
}
