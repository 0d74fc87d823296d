/* The records of fragments (D126).
 *
 * They lie in the family CHUNKS, under a number that no chain has: CN_FRAGMENTS u32, group u64,
 * slot u8, name of the stripe. The value is the stripe's stub, followed by the fragment in the form
 * of a chunk's record (wire/chunk_blocks.h). Nothing here needs the state of a core, so drivers may
 * call it on any thread. */
#ifndef CATENA_CHAINNODE_CORE_FORMAT_FRAGMENT_RECORD_H
#define CATENA_CHAINNODE_CORE_FORMAT_FRAGMENT_RECORD_H

#include "base/kv.h"
#include "wire/stripe.h"

#define CN_FRAGMENTS UINT32_MAX

/* Records in META whose keys have the same form, after "f/s/", "f/u/" and "f/w/". */
#define CN_SLOT_SUMS UINT32_C(0x662f732f)   /* for each slot: what it holds, in sum */
#define CN_UNCONFIRMED UINT32_C(0x662f752f) /* for each attempt whose fate is still to be asked */
#define CN_WANTED UINT32_C(0x662f772f)      /* for each fragment known to be missing or corrupt */

/* The lengths at which a key can be cut to a prefix. */
enum cn_fragment_scope {
    CN_SCOPE_ALL = 4,
    CN_SCOPE_SLOT = 13,
    CN_SCOPE_ATTEMPT = CN_SCOPE_SLOT + WIRE_ATTEMPT_NAME_BYTES,
    CN_SCOPE_STRIPE = CN_SCOPE_SLOT + WIRE_STRIPE_NAME_BYTES,
};

enum { CN_FRAGMENT_HEADER_BYTES_MAX = (int)WIRE_STUB_BYTES_MAX + WIRE_CHUNK_HEADER_BYTES_MAX };

struct cn_fragment_name {
    struct wire_stripe stripe;
    uint8_t slot;
};

struct cn_fragment_key {
    uint8_t bytes[CN_SCOPE_STRIPE + 1];
    uint8_t length;
};

static inline struct slice cn_fragment_key_slice(const struct cn_fragment_key *key)
{
    return slice_of(key->bytes, key->length);
}

/* `space` is one of the four numbers above. `name` may be NULL with CN_SCOPE_ALL. */
struct cn_fragment_key cn_fragment_key(uint32_t space, const struct cn_fragment_name *name,
                                       enum cn_fragment_scope scope);
/* A bound just above all keys that begin with that one. */
struct cn_fragment_key cn_fragment_key_end(uint32_t space, const struct cn_fragment_name *name,
                                           enum cn_fragment_scope scope);
/* The fields that a prefix lacks are zero. */
struct cn_fragment_name cn_fragment_name_of(struct slice key);

static inline bool cn_is_fragment_key(struct slice key)
{
    return key.length == CN_SCOPE_STRIPE && bytes_get_u32(key.data) == CN_FRAGMENTS;
}

/* Adds the record of a verified fragment, with a reference to `bytes`. Returns its length. */
size_t cn_fragment_put(struct kv_batch *batch, const struct wire_stub *stub, uint8_t slot,
                       struct buf *bytes, uint32_t block_bytes);
/* Without a name, any fragment of the stub in the record passes. */
bool cn_fragment_is_intact(struct slice record, const struct cn_fragment_name *name);
/* Reads and verifies a fragment. ERR_OK with a reference in *ret_bytes, ERR_NOT_FOUND, ERR_CORRUPT,
 * or another error of the store. */
enum err cn_fragment_read(const struct kv *kv, const struct cn_fragment_name *name,
                          struct wire_stub *ret_stub, struct buf **ret_bytes);
/* For a scrub: the first fragment of any slot after `after`, which is all zero at first.
 * ERR_NOT_FOUND at the end; ERR_CORRUPT: the keys cannot be read. */
enum err cn_fragment_next(const struct kv *kv, const struct cn_fragment_name *after,
                          struct cn_fragment_name *ret_name);

#endif
