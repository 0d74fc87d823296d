/* Shared by the files of base/store/kv_store*; nobody else includes it. */
#ifndef CATENA_BASE_STORE_KV_STORE_INTERNAL_H
#define CATENA_BASE_STORE_KV_STORE_INTERNAL_H

#include <rocksdb/c.h>
#include <stdatomic.h>

#include "base/store/kv_store.h"
#include "base/store/memtable/kv_recent.h"
#include "base/store/memtable/kv_rows.h"
#include "base/store/value_log/value_log.h"

/* The batches that are being written as one, and the operation that is being added. */
struct kv_store_group {
    const struct kv_batch *const *batches;
    size_t batch;
    size_t op;
};

struct kv_store {
    rocksdb_t *db;
    rocksdb_column_family_handle_t *families[KV_FAMILIES_MAX];
    rocksdb_column_family_handle_t *default_family; /* RocksDB insists on one; unused */
    unsigned family_count;
    rocksdb_readoptions_t *read_options;
    rocksdb_writeoptions_t *synced;
    rocksdb_writeoptions_t *unsynced;
    rocksdb_writeoptions_t *unlogged; /* the journal has it */
    rocksdb_cache_t *cache;
    size_t cache_bytes;
    rocksdb_writebatch_t *batch; /* reused by the one writing thread */
    size_t batch_bytes;          /* about what was put into it */
    struct kv_store_group group;
    bool has_single_deletes[KV_FAMILIES_MAX];
    bool has_tombstones[KV_FAMILIES_MAX]; /* of an older version, and not cleared away */
    struct kv_values *values;             /* NULL: no family has external values */

    _Atomic(struct kv_journal *) journal; /* NULL: RocksDB keeps a log */
    bool never_compacts;
    bool journal_family_is_there;                   /* when it is opened */
    rocksdb_column_family_handle_t *journal_family; /* empty: builds without journal refuse it */
    bool is_short_lived[KV_FAMILIES_MAX];
    bool is_often_replaced[KV_FAMILIES_MAX];
    bool is_read_soon[KV_FAMILIES_MAX];
    struct kv_recent *recent;             /* of those families; NULL: there are none */
    uint32_t family_ids[KV_FAMILIES_MAX]; /* in batches of RocksDB */
    char *directory;
    int witness_fd;           /* -1: none is kept */
    bool has_lost_log;        /* RocksDB's write-ahead log was not there when it was opened */
    uint64_t table_bytes_max; /* of rows in memory that are not being written out */
    const struct journal_system *journal_system;
    char *family_names[KV_FAMILIES_MAX];
    bool is_reclaimed[KV_FAMILIES_MAX];
    struct kv_headroom *headroom; /* see kv_headroom.h */
    struct kv_reclaim *reclaim;
    atomic_uint guards; /* the journal is synced with every write as long as there are some */
};

extern const struct kv_ops kv_store_ops;

/* Translates and frees RocksDB's message; copies it to ret_text (may be NULL). */
enum err kv_rocksdb_take_err(char *message, enum err fallback, char *ret_text, size_t text_size);

/* The fallback for a message of an opening. */
enum err kv_rocksdb_err_of_opening(const char *message);

/* Writes and clears store->batch. */
enum err kv_store_write_batch(struct kv_store *store, bool sync, char *ret_text, size_t text_size);
/* Writes another batch, ahead of the group that is being filled. */
enum err kv_store_write_ahead(struct kv_store *store, rocksdb_writebatch_t *batch);

/* Down to the last level, which RocksDB otherwise leaves alone. */
void kv_store_compact_all(struct kv_store *store, unsigned family);

/* ---- files (kv_files.c) ---- */

/* Before RocksDB opens the store. ERR_CORRUPT: a file is missing that it needs. */
enum err kv_files_check(struct kv_store *store, char *ret_text, size_t text_size);
/* ERR_CORRUPT, and the words for it. */
enum err kv_files_lost_log(char *ret_text, size_t text_size);
/* The size of all SST files in the directory; 0 if it cannot be read. */
uint64_t kv_files_table_bytes(const char *directory);

/* ---- the space of deleted records (kv_reclaim.c) ---- */

struct kv_reclaim *kv_reclaim_new(void);
void kv_reclaim_free(struct kv_reclaim *reclaim);
/* For the writing thread: the write in progress deletes a record with a value of this size. */
void kv_reclaim_note(struct kv_store *store, unsigned family, struct slice key,
                     uint64_t value_bytes);
/* The same for what an operation on a single key deletes or replaces, which it looks up. */
void kv_reclaim_note_op(struct kv_store *store, const struct kv_op *op);
/* RocksDB has that write now. */
void kv_reclaim_written(struct kv_store *store);
/* As set by kv_store_set_reclaim_share. */
unsigned kv_reclaim_share(const struct kv_store *store);
/* Space is short, and a pass runs or is about to. */
bool kv_reclaim_is_due(const struct kv_store *store);

/* ---- the witness (kv_witness.c) ---- */

/* Before anything is written. ERR_CORRUPT: what was on stable storage is not there. */
enum err kv_witness_open(struct kv_store *store, char *ret_text, size_t text_size);
/* All that was written is on stable storage. */
void kv_witness_synced(struct kv_store *store);
void kv_witness_close(struct kv_store *store);

/* ---- the journal (kv_journal*.c) ---- */

struct kv_journal;

/* An empty family: whoever does not list it is refused by RocksDB, which then tells its name. */
#define KV_JOURNAL_FAMILY "a journal, which only a newer release knows"
/* More than RocksDB ever gets before it is told to write tables. */
#define KV_JOURNAL_BUFFER_BYTES (1ull << 36)

static inline struct kv_journal *kv_journal_of(const struct kv_store *store)
{
    return atomic_load_explicit(&store->journal, memory_order_acquire);
}

/* The family's rows are in memory and in the journal, never in RocksDB. */
static inline bool kv_journal_has(const struct kv_store *store, unsigned family)
{
    return store->is_short_lived[family] && kv_journal_of(store) != NULL;
}

/* What a view sees. */
struct kv_moment {
    const rocksdb_snapshot_t *snapshot;
    struct kv_rows_list *rows; /* NULL: all rows were in RocksDB */
};

/* Of a store that has one: applies what RocksDB's tables lack. Errors as kv_store_open. */
enum err kv_journal_open(struct kv_store *store, bool read_only, char *ret_text, size_t text_size);
void kv_journal_close(struct kv_store *store);
/* Both under one lock. */
void kv_journal_moment(struct kv_store *store, struct kv_moment *ret_moment);
/* Some or all of the family's rows may be in memory. */
bool kv_journal_may_have(const struct kv_store *store, unsigned family);
/* Rows in memory of [from, to); NULL: the family has none there. If RocksDB has others that can
 * change, *ret_snapshot is set to them as of the same moment. Both are the caller's. */
struct kv_rows_list *kv_journal_list(const struct kv_store *store, unsigned family,
                                     struct slice from, struct slice to,
                                     const rocksdb_snapshot_t **ret_snapshot);
/* False: RocksDB knows. Else *ret_value is as of kv_get. */
bool kv_journal_get(const struct kv_store *store, const struct kv_moment *moment, unsigned family,
                    struct slice key, struct buf **ret_value);

/* An operation on a family whose rows it has. */
void kv_journal_add(struct kv_store *store, const struct kv_op *op);
/* store->batch ends with this payload. */
void kv_journal_note_payload(struct kv_store *store, const struct buf *payload);
/* The next operation of store->batch puts a key that has no row. */
void kv_journal_note_new(struct kv_store *store);
/* Forgets what was added and noted. */
void kv_journal_clear(struct kv_store *store);
/* Writes the batch; with `has_group` also what was added, and with what was noted. */
enum err kv_journal_write(struct kv_store *store, rocksdb_writebatch_t *batch, bool has_group,
                          bool sync, char *ret_text, size_t text_size);
enum err kv_journal_sync(struct kv_store *store);
/* Nothing was written for a while. *ret_more: call it again. */
enum err kv_journal_rest(struct kv_store *store, bool *ret_more);
/* If it is time: RocksDB writes out what it has, and the next segment begins. */
enum err kv_journal_turn(struct kv_store *store, char *ret_text, size_t text_size);
/* RocksDB writes out what it has, and a start finds nothing to do. */
enum err kv_journal_settle(struct kv_store *store, char *ret_text, size_t text_size);
/* In between RocksDB may write out rows by itself: all that it has is on stable storage. False:
 * that cannot be, so it must not; the next write tells why. */
bool kv_journal_guard(struct kv_store *store);
void kv_journal_unguard(struct kv_store *store); /* after either */

/* ---- walks over rows as they lie in RocksDB (kv_walk.c) ---- */

struct kv_walk {
    rocksdb_t *db;
    rocksdb_iterator_t *rows; /* NULL: all rows of the family are in memory */
    rocksdb_readoptions_t *options;
    /* Only in a family with range tombstones, where `rows` may skip a table and not say so: walks
     * along over all rows, deleted ones too, and meets the error. */
    rocksdb_iterator_t *all;
    rocksdb_readoptions_t *all_options;
    const rocksdb_snapshot_t *snapshot; /* of both */

    unsigned family;
    const struct kv_rows_list *memory; /* rows beside those of RocksDB, which they hide; or NULL */
    struct kv_rows_list *own_memory;
    struct buf *to;
    size_t at; /* in memory; behind all rows until the first seek */
    bool was_in_rows;
    bool was_in_memory;
    struct buf *value; /* of a row in memory */
};

/* Of [from, to); an empty slice is no bound. `to` stays valid meanwhile. Nothing of it is put into
 * the cache. */
void kv_walk_open(struct kv_walk *walk, struct kv_store *store, unsigned family, struct slice from,
                  struct slice to);
/* False at the end or after an error, which kv_walk_close returns. Valid until the next call. */
bool kv_walk_next(struct kv_walk *walk, struct slice *ret_key, struct slice *ret_row);
enum err kv_walk_close(struct kv_walk *walk, enum err fallback, char *ret_text, size_t text_size);

/* The same in parts: begin, seek, next..., err, end. The moment may be NULL: now. */
void kv_walk_begin(struct kv_walk *walk, struct kv_store *store, const struct kv_moment *moment,
                   unsigned family, struct slice from, struct slice to, bool fill_cache);
void kv_walk_seek(struct kv_walk *walk, struct slice key);
enum err kv_walk_err(const struct kv_walk *walk, enum err fallback, char *ret_text,
                     size_t text_size);
void kv_walk_end(struct kv_walk *walk);

/* ---- ranges (kv_ranges.c) ---- */

/* Clears range tombstones away; of a store that is only read: finds out whether there may be some.
 * Errors as kv_store_open. */
enum err kv_ranges_open(struct kv_store *store, const struct kv_store_options *options,
                        char *ret_text, size_t text_size);
/* A number of "rocksdb.aggregated-table-properties", the sum over all tables of the family. False:
 * one of them cannot be read. */
bool kv_store_table_property(struct kv_store *store, unsigned family, const char *name,
                             uint64_t *ret_value);
/* Adds the deletion of each row of the range to store->batch: those that RocksDB has, and those
 * that the group has put before. For families without external values. */
enum err kv_ranges_delete(struct kv_store *store, const struct kv_op *range);

/* ---- values outside (kv_values*.c) ---- */

/* A row of a family with external values begins with a tag: the value follows, or a pointer. */
enum kv_values_tag { KV_VALUES_PLAIN = 0, KV_VALUES_POINTER = 1 };
enum { KV_VALUES_ROW_BYTES = 29 };

/* What a group of batches changes; see kv_values_group.c. */
struct kv_values_group;

struct kv_values {
    struct value_log *log;
    uint64_t external_min_bytes[KV_FAMILIES_MAX]; /* 0: the family is an ordinary one */
    struct kv_values_group *group;
    bool is_frozen; /* what the rows say is not known: nothing is removed any more */
};

static inline bool kv_values_has(const struct kv_store *store, unsigned family)
{
    return store->values != NULL && store->values->external_min_bytes[family] > 0;
}

void kv_values_row_encode(const struct value_pointer *pointer, uint8_t *out);
/* ERR_OK and the tag; a plain value is *ret_value, a pointer *ret_pointer. ERR_CORRUPT. */
enum err kv_values_row_decode(struct slice row, enum kv_values_tag *ret_tag,
                              struct slice *ret_value, struct value_pointer *ret_pointer);

/* Checks the format of the rows, counts what they name. Errors as kv_store_open. */
enum err kv_values_open(struct kv_store *store, const struct kv_store_options *options,
                        char *ret_text, size_t text_size);
void kv_values_close(struct kv_values *values);

/* Adds an operation on a family with external values to store->batch. */
enum err kv_values_add(struct kv_store *store, const struct kv_op *op);
/* Before the batch is written: what it points at is on stable storage. */
enum err kv_values_sync(struct kv_store *store);
/* After it: counts the change, or forgets it. `err` is the batch's. */
void kv_values_finish(struct kv_store *store, enum err err, bool has_written, bool was_synced);
/* Payload bytes that the group appended to the log. */
uint64_t kv_values_appended(const struct kv_store *store);
/* As kv_store_collect, in the middle of writing. */
enum err kv_values_collect(struct kv_store *store, uint64_t bytes_max, bool *ret_more,
                           char *ret_text, size_t text_size);
struct kv_values_group *kv_values_group_new(void);
void kv_values_group_free(struct kv_values_group *group);
/* The row of a key, if it is there and a pointer. */
enum err kv_values_look_up(struct kv_store *store, unsigned family, struct slice key,
                           bool *ret_is_pointer, struct value_pointer *ret_pointer);

#endif
