/* Field lists of the messages to and from the holders of fragments (R104-R109). They are sent from
 * feature level 9 on. Only wire/messages.h includes this; its head says how such a list is read and
 * extended. */
#ifndef CATENA_WIRE_FRAGMENT_FIELDS_H
#define CATENA_WIRE_FRAGMENT_FIELDS_H

#include "base/bounds.h"

enum {
    WIRE_STUB_FIXED_BYTES = 75,
    WIRE_STUB_BYTES_MAX = WIRE_STUB_FIXED_BYTES + (8 * BOUND_FRAGMENTS),
    WIRE_STRIPE_NAME_BYTES = 52,
    WIRE_STRIPES_LISTED_MAX = 512,
};

/* Identifies one coded chunk. The first four fields identify its attempt. */
#define WIRE_FIELDS_stripe(F)                                                                      \
    F(U64, group, 0)                                                                               \
    F(ID128, upload, 0)                                                                            \
    F(ORIGIN, attempt, 0)                                                                          \
    F(U64, owner, 0) /* finds the chain that owns the upload, after any split */                   \
    F(U32, index, 0)                                                                               \
    F(U64, digest, 0) /* the checksum of its stub */

/* node -> holder. The payload is the fragment. */
#define WIRE_FIELDS_fragment_put(F)                                                                \
    F(U64, request, 0)                                                                             \
    F(STRUCT, stripe, stripe)                                                                      \
    F(U8, slot, 0)                                                                                 \
    F(U64, epoch, 0)                                                                               \
    F(BYTES, stub, WIRE_STUB_BYTES_MAX)

/* node -> holder: the chain has committed that the stripe's attempt is dead, so all its fragments
 * go. The stripe's index and digest are ignored. */
#define WIRE_FIELDS_fragment_delete(F)                                                             \
    F(U64, request, 0) F(STRUCT, stripe, stripe) F(U8, slot, 0) F(U64, epoch, 0)

/* The answer to both, which repeats their first four fields. ERR_OK: the change is durable.
 * Otherwise nothing was done: WRONG_EPOCH (the holder's is newer), NOT_READY (its map is older),
 * WRONG_ROLE, BUSY, NO_SPACE or CORRUPT. */
#define WIRE_FIELDS_fragment_done(F)                                                               \
    F(U64, request, 0)                                                                             \
    F(STRUCT, stripe, stripe)                                                                      \
    F(U8, slot, 0)                                                                                 \
    F(U64, epoch, 0)                                                                               \
    F(BOOL, is_deletion, 0)                                                                        \
    F(U32, err, 0)

/* client or node -> any node that may have the fragment. It needs no epoch and no lease. A client
 * gets a CHUNK with the fragment's checksum, or the refusal UPLOAD_GONE, CORRUPT or BUSY. */
#define WIRE_FIELDS_fragment_get(F)                                                                \
    F(U64, request, 0)                                                                             \
    F(STRUCT, stripe, stripe)                                                                      \
    F(U8, slot, 0)                                                                                 \
    F(U32, offset, 0)                                                                              \
    F(U32, length, 0)    /* not 0: the blocks that cover these bytes are enough (R67) */           \
    F(U64, host_user, 0) /* as in chunk_get */

/* The answer to a node. The payload is the whole fragment. */
#define WIRE_FIELDS_fragment(F)                                                                    \
    F(U64, request, 0) F(U8, slot, 0) F(U32, err, 0) F(BYTES, stub, WIRE_STUB_BYTES_MAX)

/* holder -> another holder of the group: which stripes does it have a fragment of (R105)? */
#define WIRE_FIELDS_fragment_list(F)                                                               \
    F(U64, request, 0)                                                                             \
    F(U64, group, 0)                                                                               \
    F(U8, slot, 0)                                                                                 \
    F(U64, epoch, 0)                                                                               \
    F(BYTES, after, WIRE_STRIPE_NAME_BYTES) /* empty: from the beginning */                        \
    F(U32, limit, 0)                        /* 0: only the sum is wanted */

/* The payload has the names of the stripes in order (wire/stripe.h). If there are `limit` of them,
 * more may follow. */
#define WIRE_FIELDS_fragment_listed(F)                                                             \
    F(U64, request, 0)                                                                             \
    F(U8, slot, 0)                                                                                 \
    F(U64, epoch, 0)                                                                               \
    F(U32, err, 0)                                                                                 \
    F(U64, sum, 0) /* of the digests of all stripes in the slot */

#endif
