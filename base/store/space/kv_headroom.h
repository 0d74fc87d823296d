/* The free space that a store needs for its own work, and what it does to have it (D58). Only for
 * base/store.
 *
 * Flushes, compactions and the collection of the value log all write before they free anything.
 * The *headroom* is the space that they can take at once. It follows the files that exist.
 *
 * RocksDB 7.8 must never meet a full disk. After a flush has failed it writes nothing more. After
 * a compaction has failed it starts none, not even a manual one, until the whole input of that one
 * would fit (SstFileManagerImpl::ClearError). And while it fails it takes the last byte from the
 * journal. So:
 *   - twice the headroom is held in the ballast file (kv_ballast.h) and released when work is due;
 *   - a flush that does not fit is put off, and the journal keeps its records;
 *   - a family whose next compaction does not fit has its automatic compactions paused.
 *
 * The driver turns RocksDB's own write stalls off. kv_headroom_admit replaces them.
 *
 * Any thread may call, unless a function says otherwise. The mutex in here is taken after the
 * journal's, never before. */
#ifndef CATENA_BASE_STORE_KV_HEADROOM_H
#define CATENA_BASE_STORE_KV_HEADROOM_H

#include "base/store/rocksdb/kv_rocksdb.h"

struct kv_headroom;

/* Before the database is opened, in a directory that exists. Fills in options->sizes, which bound
 * compactions by the size of the disk, and options->compactions_paused. On a small disk the
 * write-ahead logs get less than wal_bytes_max. With `stays_paused` compactions are never resumed.
 */
struct kv_headroom *kv_headroom_new(struct kv_rocksdb_options *options, uint64_t wal_bytes_max,
                                    bool stays_paused);
/* The database is open. This comes before all calls below. */
void kv_headroom_attach(struct kv_headroom *headroom, struct kv_rocksdb *db);
void kv_headroom_free(struct kv_headroom *headroom); /* NULL is allowed */
/* Work outside of RocksDB needs headroom too: `bytes` returns the most that it writes before it
 * frees anything. It is called on any thread, with the mutex held. Before other threads call. */
void kv_headroom_include(struct kv_headroom *headroom, uint64_t (*bytes)(void *context),
                         void *context);

/* Measures the headroom, and pauses or resumes compactions. */
void kv_headroom_check(struct kv_headroom *headroom);
/* The same, and brings the ballast file to its size. It may take some milliseconds. */
void kv_headroom_tend(struct kv_headroom *headroom);

/* For the writing thread, with no lock held, before it writes so many bytes. Waits while
 * compactions are behind, but only as long as they make progress. True: space is so short that the
 * caller should also let work that frees space go first. */
bool kv_headroom_admit(struct kv_headroom *headroom, uint64_t bytes);

/* Work that writes so many bytes is about to begin: releases ballast for it. False: it does not
 * fit and must not begin. */
bool kv_headroom_claim(struct kv_headroom *headroom, uint64_t bytes);
/* The same for a flush of all families, whose memtables first grow by `added_bytes`. */
bool kv_headroom_claim_flush(struct kv_headroom *headroom, uint64_t added_bytes);
/* The same for a record in RocksDB's manifest. */
bool kv_headroom_claim_manifest(struct kv_headroom *headroom);
/* The most that a claim would be granted now. */
uint64_t kv_headroom_usable_bytes(struct kv_headroom *headroom);
/* The most that the next compaction of the family writes, with the flush before it. */
uint64_t kv_headroom_compaction_bytes(struct kv_headroom *headroom, unsigned family);
/* A write of so many bytes found the disk full. True: ballast was released, so try again. The
 * context is the headroom. */
bool kv_headroom_release(void *context, uint64_t bytes);

/* The spare space is used up, and a flush would shrink the headroom and the journal. */
bool kv_headroom_wants_flush(struct kv_headroom *headroom);
/* Space is falling, and work would have to use the last headroom. */
bool kv_headroom_is_draining(struct kv_headroom *headroom);
/* As kv_store_reserve_bytes and kv_store_spare_bytes; they never wait. */
uint64_t kv_headroom_reserve_bytes(const struct kv_headroom *headroom);
int64_t kv_headroom_spare_bytes(const struct kv_headroom *headroom);

#endif
