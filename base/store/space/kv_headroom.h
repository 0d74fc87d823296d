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
 * RocksDB's own write stalls are off: they wait for compactions without a deadline, even for ones
 * that cannot run (DBImpl::WaitUntilFlushWouldNotStallWrites). kv_headroom_admit replaces them.
 *
 * Any thread may call, unless a function says otherwise. The mutex in here is taken after the
 * journal's, never before. */
#ifndef CATENA_BASE_STORE_KV_HEADROOM_H
#define CATENA_BASE_STORE_KV_HEADROOM_H

#include "base/store/kv_store_internal.h"

/* Before RocksDB opens the store. */
struct kv_headroom *kv_headroom_new(const char *directory, bool stays_paused);
void kv_headroom_free(struct kv_headroom *headroom);
/* Sets the options of a family that bound the size of compactions by the size of the disk. */
void kv_headroom_set_options(const struct kv_headroom *headroom, rocksdb_options_t *options);
/* Sets those of the database; on a small disk its write-ahead logs get less than wal_bytes_max. */
void kv_headroom_set_database_options(const struct kv_headroom *headroom,
                                      rocksdb_options_t *options, uint64_t wal_bytes_max);

/* Measures the headroom, and pauses or resumes compactions. */
void kv_headroom_check(struct kv_store *store);
/* The same, and brings the ballast file to its size. It may take some milliseconds. */
void kv_headroom_tend(struct kv_store *store);

/* For the writing thread, with no lock held, before it writes so many bytes. Waits while
 * compactions are behind, but only as long as they make progress. */
void kv_headroom_admit(struct kv_store *store, uint64_t bytes);

/* Work that writes so many bytes is about to begin: releases ballast for it. False: it does not
 * fit and must not begin. */
bool kv_headroom_claim(struct kv_store *store, uint64_t bytes);
/* The same for a flush of all families. */
bool kv_headroom_claim_flush(struct kv_store *store);
/* The same for a record in RocksDB's manifest. */
bool kv_headroom_claim_manifest(struct kv_store *store);
/* The most that a claim would be granted now. */
uint64_t kv_headroom_usable_bytes(struct kv_store *store);
/* The most that the next compaction of the family writes, with the flush before it. */
uint64_t kv_headroom_compaction_bytes(struct kv_store *store, unsigned family);
/* A write of so many bytes found the disk full. True: ballast was released, so try again. The
 * context is the store. */
bool kv_headroom_release(void *context, uint64_t bytes);

/* Space is falling, and work would have to use the last headroom. */
bool kv_headroom_is_draining(struct kv_store *store);
/* How many flushes and compactions have failed or were refused. RocksDB's C interface has no other
 * way to learn that of a manual compaction. */
uint64_t kv_headroom_background_errors(struct kv_store *store);
/* A flush or a compaction runs. */
bool kv_headroom_is_busy(struct kv_store *store);

#endif
