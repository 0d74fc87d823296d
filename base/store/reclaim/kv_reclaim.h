/* Getting the space of deleted records back from SST files (D58). Only for base/store.
 *
 * A deletion is a small tombstone, and RocksDB compacts by the size of what is written: on a full
 * disk, where only deletions are written, it would never free anything. So the writing thread notes
 * where records were deleted (kv_garbage.h), and a pass compacts the key range of each file of
 * which a large enough share is garbage. It reads the range first: that finds out whether the note
 * is still true, and meets a corrupt block before a compaction does, which would stop the store.
 *
 * Where no compaction can run, the files in which nothing is live are deleted.
 *
 * Tombstones also cost time, however little space they take. A *purge* compacts the key ranges in
 * which iterators keep walking over them (kv_walked.h, D139). */
#ifndef CATENA_BASE_STORE_KV_RECLAIM_H
#define CATENA_BASE_STORE_KV_RECLAIM_H

#include "base/store/journal_layer/kv_journal.h"
#include "base/store/reclaim/kv_walked.h"

struct kv_reclaim;

enum { KV_RECLAIM_SHARE_DEFAULT = 4 }; /* also the smallest */

struct kv_reclaim_options {
    bool is_reclaimed[KV_FAMILIES_MAX]; /* deletions in other families are not noted */
    bool never_compacts;                /* only whole files are deleted */
};

struct kv_reclaim *kv_reclaim_new(const struct kv_reclaim_options *options, struct kv_rocksdb *db,
                                  struct kv_headroom *headroom, struct kv_journal *journal);
void kv_reclaim_free(struct kv_reclaim *reclaim); /* NULL is allowed */

/* ---- any thread ---- */

/* A file is rewritten once 1/share of it is garbage. More than the default means: space is short.
 */
void kv_reclaim_set_share(struct kv_reclaim *reclaim, unsigned share);
unsigned kv_reclaim_share(const struct kv_reclaim *reclaim);
/* A pass that is in progress returns soon, and later ones compact nothing. */
void kv_reclaim_stop(struct kv_reclaim *reclaim);
/* Grows with each purge. */
uint64_t kv_reclaim_purges(const struct kv_reclaim *reclaim);
/* As kv_walked_add. `purges` is from before the iterator was opened: what it saw before a purge is
 * ignored. */
void kv_reclaim_note_walk(struct kv_reclaim *reclaim, unsigned family, struct slice first,
                          struct slice last, uint64_t tombstones, uint64_t purges);

/* ---- the writing thread ---- */

/* The staged write deletes a record with a value of this size. */
void kv_reclaim_note(struct kv_reclaim *reclaim, unsigned family, struct slice key,
                     uint64_t value_bytes);
/* The same for what an operation on a single key deletes or replaces, which it looks up. */
void kv_reclaim_note_op(struct kv_reclaim *reclaim, const struct kv_op *op);
/* That write was committed. */
void kv_reclaim_written(struct kv_reclaim *reclaim);
/* Waits for a bounded time while a flush, a compaction or a pass is freeing space. */
void kv_reclaim_yield(struct kv_reclaim *reclaim);

/* ---- the tending thread ---- */

bool kv_reclaim_is_pass_due(const struct kv_reclaim *reclaim);
/* As kv_store_reclaim. */
void kv_reclaim_pass(struct kv_reclaim *reclaim);
bool kv_reclaim_is_purge_due(const struct kv_reclaim *reclaim);
/* Compacts the walked ranges that are worth it. */
void kv_reclaim_purge(struct kv_reclaim *reclaim);

#endif
