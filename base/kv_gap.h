/* Finding the end of a gap: a range of keys that a walk cannot pass because a block of a table
 * fails its checksum. A store does not report the keys of that block, so its end is found by
 * bisection: about nine seeks for each byte of the key at which it ends. */
#ifndef CATENA_BASE_KV_GAP_H
#define CATENA_BASE_KV_GAP_H

#include "base/kv.h"

enum { KV_GAP_KEY_BYTES = 1280, KV_GAP_BLOCKS_MAX = 256 };

struct kv_gap_key {
    uint8_t bytes[KV_GAP_KEY_BYTES];
    size_t length;
};

/* The smallest key above `key`, of which at most KV_GAP_KEY_BYTES - 1 bytes count. */
void kv_gap_key_after(struct slice key, struct kv_gap_key *ret_key);

/* A walk from `from` fails with ERR_CORRUPT. Sets *ret_end to the lowest key in (from, to] from
 * which a walk reads its first record; `to` if there is none. `to` is not empty and has at most
 * KV_GAP_KEY_BYTES bytes. The result may be a higher such key only behind KV_GAP_BLOCKS_MAX corrupt
 * blocks in a row, or in a store without iterator_corrupt_block.
 *
 * Returns any error of the store other than ERR_CORRUPT. */
enum err kv_gap_end(const struct kv *kv, unsigned family, struct slice from, struct slice to,
                    struct kv_gap_key *ret_end);

/* A walk up to `to`, which is not empty, has ended without an error and has no record from `from`
 * on. Returns whether it ended early: a seek backwards from `to` finds such a record. A corrupt
 * block gives false, because it may lie below `from`. A read that fails gives false too, and is
 * noted in the store's `failure`. */
bool kv_gap_is_hidden(const struct kv *kv, unsigned family, struct slice from, struct slice to);

static inline struct slice kv_gap_key_slice(const struct kv_gap_key *key)
{
    return slice_of(key->bytes, key->length);
}

#endif
