/* From fragments to the bytes that the caller asked for: copying, decoding and verifying (R115). */
#ifndef CATENA_CLIENT_CORE_OPS_STRIPE_JOIN_H
#define CATENA_CLIENT_CORE_OPS_STRIPE_JOIN_H

#include "client/core/state/stripe.h"

/* Requires stripe_has_enough(). The caller owns the result, which begins at *ret_offset of the
 * chunk and covers the wanted range. NULL: it did not match the writer's checksum, and at least
 * one fragment was dropped as corrupt. */
struct buf *stripe_join(struct stripe *stripe, uint64_t *ret_offset);

#endif
