/* The last versions of small rows that are replaced all the time, until RocksDB gets them.
 *
 * Each update of an object changes five or six of them, and hardly anybody walks over them. So they
 * have no order: they lie side by side in one block, where a new version takes the place of the
 * last, and a hash finds them. In an ordered list of single allocations they cost an eighth of a
 * put, nearly all of it in waiting for memory.
 *
 * Not for two threads at once, unless both only read. */
#ifndef CATENA_BASE_STORE_KV_HELD_H
#define CATENA_BASE_STORE_KV_HELD_H

#include "base/store/memtable/kv_rows.h"

struct kv_held;

struct kv_held *kv_held_new(void);
void kv_held_free(struct kv_held *held);
/* is_new: RocksDB has no row of that key, so it need not hear of one that is deleted here. */
void kv_held_put(struct kv_held *held, unsigned family, struct slice key, struct slice value,
                 bool is_new);
void kv_held_delete(struct kv_held *held, unsigned family, struct slice key);
/* False: RocksDB knows. Else the caller's copy of the value, or NULL: the row is deleted. */
bool kv_held_get(const struct kv_held *held, unsigned family, struct slice key,
                 struct buf **ret_value);
/* Adds copies of the rows of [from, to) to the list, in no order (kv_rows_list_sort); deleted ones
 * too, where they hide a row of RocksDB. An empty `to` is no bound. */
void kv_held_list(const struct kv_held *held, unsigned family, struct slice from, struct slice to,
                  struct kv_rows_list *list);
void kv_held_list_all(const struct kv_held *held, struct kv_rows_list *list);
/* Of the block: a walk of any range reads all of it. */
size_t kv_held_bytes(const struct kv_held *held);
void kv_held_clear(struct kv_held *held);

#endif
