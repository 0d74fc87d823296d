/* A walk over a key range of one family: the records in the journal layer's memory, merged with
 * those of RocksDB, which they hide. It reports every read error. Values are as they are stored;
 * the value layer resolves its own. Only for base/store; one thread at a time. */
#ifndef CATENA_BASE_STORE_KV_WALK_H
#define CATENA_BASE_STORE_KV_WALK_H

#include "base/store/journal_layer/kv_journal.h"
#include "base/store/rocksdb/kv_rocksdb_cursor.h"

struct kv_walk {
    unsigned family;

    bool has_cursor; /* false: all records of the family are in memory */
    struct kv_rocksdb_cursor cursor;
    struct kv_rocksdb_snapshot own_snapshot; /* of the same moment as own_memory, if that matters */

    const struct kv_rows_list *memory; /* NULL: all records of the family are in RocksDB */
    struct kv_rows_list *own_memory;   /* the same, unless it is a view's */
    struct buf *to;
    size_t at;         /* in `memory`; behind all records until the first seek */
    struct buf *value; /* of the last record that came from memory */

    /* Where the last key was found: there the next step advances. */
    bool was_in_cursor;
    bool was_in_memory;
};

/* Over [from, to) as it is now; an empty slice is no bound. `to` stays valid until the end. Nothing
 * is put into the block cache. */
void kv_walk_open(struct kv_walk *walk, struct kv_journal *journal, unsigned family,
                  struct slice from, struct slice to);
/* False at the end or after an error, which kv_walk_close returns. Valid until the next call. */
bool kv_walk_next(struct kv_walk *walk, struct slice *ret_key, struct slice *ret_row);
/* `fallback` is as for kv_rocksdb_err. */
enum err kv_walk_close(struct kv_walk *walk, enum err fallback, char *ret_text, size_t text_size);

/* The same in parts: begin, seek, next..., err, end. `view` NULL reads the newest state. */
void kv_walk_begin(struct kv_walk *walk, struct kv_journal *journal,
                   const struct kv_journal_view *view, unsigned family, struct slice from,
                   struct slice to, bool fill_cache);
void kv_walk_seek(struct kv_walk *walk, struct slice key);
/* In place of seek and next: whether there is a record from `from` on. RocksDB is asked backwards
 * from the upper bound. False after an error. */
bool kv_walk_has_last(struct kv_walk *walk, struct slice from);
enum err kv_walk_err(const struct kv_walk *walk, enum err fallback, char *ret_text,
                     size_t text_size);
void kv_walk_end(struct kv_walk *walk);

#endif
