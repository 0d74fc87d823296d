/* A thread that loads values into the page cache ahead of a reader that goes through a key range
 * or a list of keys, and must not block (D84). It reads them in batches, each in the order of the
 * value log.
 *
 * It is only a hint: errors are left for the reader to meet. One thread uses a kv_read_ahead. */
#ifndef CATENA_BASE_STORE_KV_READ_AHEAD_H
#define CATENA_BASE_STORE_KV_READ_AHEAD_H

#include "base/store/kv_store.h"

struct kv_read_ahead;

/* The store outlives it. */
struct kv_read_ahead *kv_read_ahead_new(struct kv_store *store);
/* Waits for one read at most. NULL is allowed. */
void kv_read_ahead_free(struct kv_read_ahead *ahead);

/* The reader `id` (not 0) wants to read [from, to), and will continue up to `end`. Returns whether
 * that range or a whole batch of it is loaded; if not, ask again soon. Never waits for the disk. */
bool kv_read_ahead_is_ready(struct kv_read_ahead *ahead, uint64_t id, unsigned family,
                            struct slice from, struct slice to, struct slice end);

/* For a reader without a range. Takes `wanted`, whose values (kv_batch_want_value) it will read
 * next, or NULL to ask again. Returns whether they are loaded. Never waits for the disk. */
bool kv_read_ahead_has_values(struct kv_read_ahead *ahead, uint64_t id, struct kv_batch *wanted);

/* Loads the values that these batches want (kv_batch_want_value), and waits for them. All are
 * requested first, so that they pass the disk's queue together (D270). For any thread. */
void kv_read_ahead_wanted(struct kv_store *store, const struct kv_batch *const *batches,
                          size_t count);

#endif
