/* FENCE: one step of a lock in every chain (R57), each an update of its own with a number of that
 * chain's lane.
 *
 * No half of a split chain is missed. If the step ran before the split, both halves have its row.
 * If it ran afterwards, it was sent under a map that has the half (R50), and the operation goes on
 * until it has covered all chains of the newest map. */
#ifndef CATENA_CLIENT_CORE_SEND_FENCE_H
#define CATENA_CLIENT_CORE_SEND_FENCE_H

#include "client/core/state/op.h"

/* Starts the steps that are missing and waits for them. False: the fence is over, and the caller
 * ends it with op->verdict. */
bool fence_advance(struct cl_core *core, struct op *op);
/* Counts the step and wakes its fence. */
void fence_step_ended(struct cl_core *core, const struct op *step, enum err err);
/* The fence ends: its open steps are woken to cancel themselves. */
void fence_abandon(struct cl_core *core, struct op *op);

#endif
