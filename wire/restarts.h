/* What a chain's list of restarts means for a copy that missed some (R62). */
#ifndef CATENA_WIRE_RESTARTS_H
#define CATENA_WIRE_RESTARTS_H

#include "wire/messages.h"

/* The restarts after `epoch` as one: the epoch of the newest, and a position up to which the chain
 * still has the updates of a copy that missed them; no position if the list proves none. All zero
 * if there is no such restart. */
struct wire_restart wire_restarts_after(const struct wire_restart *restarts, uint32_t count,
                                        uint64_t epoch);
/* Whether a copy at `position` may have updates that `missed`, a result of that function, lost. */
bool wire_may_be_ahead(struct wire_restart missed, struct origin position, bool is_incomplete);

#endif
