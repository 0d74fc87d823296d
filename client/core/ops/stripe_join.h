/* From fragments to the bytes that the caller asked for: copying, decoding and verifying (R115). */
#ifndef CATENA_CLIENT_CORE_OPS_STRIPE_JOIN_H
#define CATENA_CLIENT_CORE_OPS_STRIPE_JOIN_H

#include "client/core/state/stripe.h"

/* Requires stripe_has_enough(). Fills stripe->spans with *ret_range of the chunk, which covers the
 * wanted range. False: the bytes did not match the writer's checksum, and at least one fragment was
 * dropped as corrupt. */
bool stripe_join(struct stripe *stripe, struct wire_chunk_range *ret_range);
/* The spans, which have `length` bytes together, in one new buffer. */
struct buf *stripe_concatenate(const struct stripe *stripe, size_t length);

#endif
