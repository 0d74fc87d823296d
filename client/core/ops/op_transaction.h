/* The client's side of two-phase commit (R77, R78, R85, R86). A transaction makes attempts until
 * one commits, fails for good, or leaves the outcome unknown:
 *
 *   IDLE       the keys are sorted into chains
 *   NUMBERING  one step for each chain takes a sequence number, all in one session
 *   PREPARING  the participants' steps send PREPARE, and are all answered
 *   DECIDING   the home's step sends COMMIT, or ABORT if a PREPARE has failed */
#ifndef CATENA_CLIENT_CORE_OPS_OP_TRANSACTION_H
#define CATENA_CLIENT_CORE_OPS_OP_TRANSACTION_H

#include "client/core/state/op.h"

void transaction_advance(struct cl_core *core, struct op *op);

#endif
