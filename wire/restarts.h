/* What a chain's list of restarts means for a copy that missed some (R62). */
#ifndef CATENA_WIRE_RESTARTS_H
#define CATENA_WIRE_RESTARTS_H

#include "wire/messages.h"

/* No log ends in more uncommitted entries. Transactions are resolved up to twice the window of
 * other writes, and the rest is a margin. */
enum { WIRE_UNCOMMITTED_MAX = 4 * BOUND_CHAIN_PENDING_ENTRIES };

/* The restarts after `epoch` as one: the epoch of the newest, and a position up to which the chain
 * still has the updates of a copy that missed them. All zero if there is none. */
struct wire_restart wire_restarts_after(const struct wire_restart *restarts, uint32_t count,
                                        uint64_t epoch);

#endif
