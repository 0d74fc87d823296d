/* The self-check of an open store: could the next start use what is on the device? (R133)
 *
 * It verifies CURRENT, the manifest, the write-ahead logs and every byte of every SST file, and
 * looks for segments of the value log that have vanished. It reads the device, not the page cache
 * or RocksDB's caches, and leaves those as they are. What is damaged is written again from what the
 * process still holds (D153). The values in the value log are the sweep's (value_sweep.h).
 *
 *   kv_check_new -> kv_check_step until kv_check_is_done -> kv_check_result [-> kv_check_again ...]
 *
 * One thread at a time, which need not be the store's writing thread. Not for a read-only store.
 * Writes wait while a file other than an SST file is rewritten. */
#ifndef CATENA_BASE_STORE_KV_CHECK_H
#define CATENA_BASE_STORE_KV_CHECK_H

#include "base/store/kv_store.h"

enum { KV_CHECK_TEXT_BYTES = 128 };

struct kv_check_files {
    uint32_t count;
    char text[KV_CHECK_TEXT_BYTES]; /* which file is the first of them, and what is wrong */
};

/* The store is intact if nothing is damaged or unverified. */
struct kv_check_result {
    struct kv_check_files rewritten;  /* were damaged, and are intact now */
    struct kv_check_files damaged;    /* the next start may fail, or lose records */
    struct kv_check_files unverified; /* could not be read for another reason */
    /* Bit N: the process cannot read a damaged SST file of family N either, so only kv_rebuild.h
     * gets rid of it. Bit family_count is for the store's own settings. */
    uint32_t unreadable_families;
};

struct kv_check;

/* Reads nothing yet. The store outlives the check. */
struct kv_check *kv_check_new(struct kv_store *store);
void kv_check_free(struct kv_check *check); /* NULL is allowed */

bool kv_check_is_done(const struct kv_check *check);
/* Verifies about `bytes_max` of an SST file, or all of one log, or rewrites something. Returns the
 * bytes that it has verified. Not when it is done. */
uint64_t kv_check_step(struct kv_check *check, size_t bytes_max);
/* When it is done. */
struct kv_check_result kv_check_result(const struct kv_check *check);
/* When it is done: begins again, with only the files that are damaged or unverified. It is cheap
 * enough for every few seconds. A file that the store no longer needs drops out of the result. */
void kv_check_again(struct kv_check *check);

#endif
