#include "base/store/rocksdb/kv_rocksdb_cursor.h"

#include <pthread.h>

#include "base/contract.h"
#include "base/store/rocksdb/kv_rocksdb_err.h"
#include "base/store/rocksdb/kv_rocksdb_internal.h"
#include "base/system/disk_read.h"

/* RocksDB counts skipped tombstones for each thread (perf_context.h), and a cursor may change
 * threads between moves. The handle of those counters lives as long as its thread. */
static _Thread_local rocksdb_perfcontext_t *thread_counters;
static pthread_key_t counters_key;
static pthread_once_t counters_once = PTHREAD_ONCE_INIT;

static void free_counters(void *counters)
{
    rocksdb_perfcontext_destroy(counters);
    thread_counters = NULL;
}

static void create_counters_key(void)
{
    int failed = pthread_key_create(&counters_key, free_counters);
    PRE(failed == 0);
}

static uint64_t thread_tombstones(void)
{
    if (thread_counters == NULL) {
        (void)pthread_once(&counters_once, create_counters_key);
        thread_counters = rocksdb_perfcontext_create();
        (void)pthread_setspecific(counters_key, thread_counters);
    }
    return rocksdb_perfcontext_metric(thread_counters, rocksdb_internal_delete_skipped_count);
}

static uint64_t begin_move(void)
{
    rocksdb_set_perf_level(rocksdb_enable_count); /* a write turns the thread's counters off */
    return thread_tombstones();
}

static void count_move(struct kv_rocksdb_cursor *cursor, uint64_t tombstones_before)
{
    cursor->moves++;
    cursor->tombstones += thread_tombstones() - tombstones_before;
}

void kv_rocksdb_set_has_range_tombstones(struct kv_rocksdb *db, unsigned family, bool has_some)
{
    db->has_range_tombstones[family] = has_some;
}

static rocksdb_readoptions_t *options_new(const rocksdb_snapshot_t *snapshot, struct slice to,
                                          bool with_tombstones, bool fill_cache)
{
    rocksdb_readoptions_t *options = rocksdb_readoptions_create();
    rocksdb_readoptions_set_ignore_range_deletions(options, !with_tombstones);
    rocksdb_readoptions_set_fill_cache(options, fill_cache);
    if (snapshot != NULL)
        rocksdb_readoptions_set_snapshot(options, snapshot);
    if (to.length > 0)
        rocksdb_readoptions_set_iterate_upper_bound(options, (const char *)to.data, to.length);
    return options;
}

void kv_rocksdb_cursor_open(struct kv_rocksdb_cursor *cursor, struct kv_rocksdb *db,
                            const struct kv_rocksdb_snapshot *snapshot, unsigned family,
                            struct slice to, bool fill_cache)
{
    *cursor = (struct kv_rocksdb_cursor){.db = db, .family = family};
    bool has_tombstones = db->has_range_tombstones[family];
    if (has_tombstones && snapshot == NULL)
        cursor->own_snapshot = kv_rocksdb_snapshot_take(db);
    const rocksdb_snapshot_t *moment =
        snapshot == NULL ? cursor->own_snapshot.handle : snapshot->handle;
    cursor->options = options_new(moment, to, has_tombstones, fill_cache);
    cursor->records = rocksdb_create_iterator_cf(db->handle, cursor->options, db->families[family]);
    if (!has_tombstones)
        return;
    /* It sees the same records and the deleted ones, so only an error makes it end earlier. */
    cursor->follower_options = options_new(moment, to, false, false);
    cursor->follower =
        rocksdb_create_iterator_cf(db->handle, cursor->follower_options, db->families[family]);
}

void kv_rocksdb_cursor_close(struct kv_rocksdb_cursor *cursor)
{
    rocksdb_iter_destroy(cursor->records);
    rocksdb_readoptions_destroy(cursor->options);
    if (cursor->follower == NULL)
        return;
    rocksdb_iter_destroy(cursor->follower);
    rocksdb_readoptions_destroy(cursor->follower_options);
    kv_rocksdb_snapshot_release(cursor->db, &cursor->own_snapshot);
}

static void seek(rocksdb_iterator_t *records, struct slice key)
{
    if (key.length > 0)
        rocksdb_iter_seek(records, (const char *)key.data, key.length);
    else
        rocksdb_iter_seek_to_first(records);
}

/* An iterator keeps the error of a file that it could not open, so only a new one tries again. */
static void renew(const struct kv_rocksdb_cursor *cursor, rocksdb_iterator_t **records,
                  const rocksdb_readoptions_t *options)
{
    rocksdb_iter_destroy(*records);
    *records = rocksdb_create_iterator_cf(cursor->db->handle, options,
                                          cursor->db->families[cursor->family]);
}

void kv_rocksdb_cursor_seek(struct kv_rocksdb_cursor *cursor, struct slice key)
{
    bool is_first = cursor->moves == 0; /* later, a new iterator might see a newer state */
    uint64_t before = begin_move();
    seek(cursor->records, key);
    count_move(cursor, before);
    if (cursor->follower != NULL)
        seek(cursor->follower, key);
    unsigned attempt = 0;
    while (is_first && kv_rocksdb_cursor_err(cursor, ERR_IO, NULL, 0) == ERR_SHORTAGE &&
           disk_read_wait(&attempt)) {
        renew(cursor, &cursor->records, cursor->options);
        seek(cursor->records, key);
        if (cursor->follower != NULL) {
            renew(cursor, &cursor->follower, cursor->follower_options);
            seek(cursor->follower, key);
        }
    }
}

void kv_rocksdb_cursor_next(struct kv_rocksdb_cursor *cursor)
{
    if (!rocksdb_iter_valid(cursor->records))
        return;
    uint64_t before = begin_move();
    rocksdb_iter_next(cursor->records);
    count_move(cursor, before);
}

bool kv_rocksdb_cursor_previous(struct kv_rocksdb_cursor *cursor)
{
    if (cursor->moves++ > 0) {
        PRE(rocksdb_iter_valid(cursor->records));
        rocksdb_iter_prev(cursor->records);
        return rocksdb_iter_valid(cursor->records);
    }
    rocksdb_iter_seek_to_last(cursor->records);
    unsigned attempt = 0;
    while (kv_rocksdb_cursor_err(cursor, ERR_IO, NULL, 0) == ERR_SHORTAGE &&
           disk_read_wait(&attempt)) {
        renew(cursor, &cursor->records, cursor->options);
        rocksdb_iter_seek_to_last(cursor->records);
    }
    return rocksdb_iter_valid(cursor->records);
}

static struct slice key_at(const rocksdb_iterator_t *records)
{
    size_t length = 0;
    const char *bytes = rocksdb_iter_key(records, &length);
    return slice_of(bytes, length);
}

/* True if the follower comes as far as the cursor: then no SST file was left out. */
static bool has_followed(struct kv_rocksdb_cursor *cursor)
{
    bool is_at_end = !rocksdb_iter_valid(cursor->records);
    while (rocksdb_iter_valid(cursor->follower) &&
           (is_at_end || slice_compare(key_at(cursor->follower), key_at(cursor->records)) < 0))
        rocksdb_iter_next(cursor->follower);
    return is_at_end || rocksdb_iter_valid(cursor->follower);
}

bool kv_rocksdb_cursor_has_record(struct kv_rocksdb_cursor *cursor)
{
    return (cursor->follower == NULL || has_followed(cursor)) &&
           rocksdb_iter_valid(cursor->records);
}

struct slice kv_rocksdb_cursor_key(const struct kv_rocksdb_cursor *cursor)
{
    return key_at(cursor->records);
}

struct slice kv_rocksdb_cursor_value(const struct kv_rocksdb_cursor *cursor)
{
    size_t length = 0;
    const char *bytes = rocksdb_iter_value(cursor->records, &length);
    return slice_of(bytes, length);
}

enum err kv_rocksdb_cursor_err(const struct kv_rocksdb_cursor *cursor, enum err fallback,
                               char *ret_text, size_t text_size)
{
    char *message = NULL;
    rocksdb_iter_get_error(cursor->records, &message);
    if (message == NULL && cursor->follower != NULL)
        rocksdb_iter_get_error(cursor->follower, &message);
    return kv_rocksdb_take_err(message, fallback, ret_text, text_size);
}
