/* Copies of the rows that were written last, found by a hash of their key.
 *
 * Every update reads the row that it replaces, and what was just stored is what is fetched next.
 * RocksDB takes 4 us to find such a row in its own memory; this takes a tenth of that.
 *
 * Rows lie in a ring, where new ones overwrite the oldest. A key has at most one slot, in a set of
 * a few, and shares it with the others of its set and tag: whoever writes last has it. So a slot
 * never names an older version of a key than the newest, and nothing has to be evicted.
 *
 * It knows only what it is told: whoever changes a row elsewhere forgets it here first. Any thread.
 */
#ifndef CATENA_BASE_STORE_KV_RECENT_H
#define CATENA_BASE_STORE_KV_RECENT_H

#include <stddef.h>

#include "base/buf.h"
#include "base/slice.h"

struct kv_recent;

/* Takes so many bytes in all, touched as they are used; at least 4 KiB. */
struct kv_recent *kv_recent_new(size_t bytes);
void kv_recent_free(struct kv_recent *recent); /* NULL is allowed */
/* Around puts and forgets: readers wait meanwhile, and see all of them or none. */
void kv_recent_begin(struct kv_recent *recent);
void kv_recent_end(struct kv_recent *recent);
/* A row that would push much else out is forgotten instead. */
void kv_recent_put(struct kv_recent *recent, unsigned family, struct slice key, struct slice value);
void kv_recent_forget(struct kv_recent *recent, unsigned family, struct slice key);
/* The caller's copy of the value. NULL says nothing of whether the row exists. */
struct buf *kv_recent_get(struct kv_recent *recent, unsigned family, struct slice key);

#endif
