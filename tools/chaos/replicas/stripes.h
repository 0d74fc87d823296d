/* Checks the fragments in the stores of stopped nodes against a chain's stubs. */
#ifndef CATENA_TOOLS_CHAOS_REPLICAS_STRIPES_H
#define CATENA_TOOLS_CHAOS_REPLICAS_STRIPES_H

#include "base/kv.h"
#include "base/text.h"
#include "wire/stripe.h"

/* `holders` has the store of each slot. True if each has its fragment, the data fragments give the
 * writer's checksum, and the parity belongs to them. Otherwise appends the reason to *why. */
bool stripe_is_intact(const struct wire_stub *stub, const struct kv *holders, struct text *why);

#endif
