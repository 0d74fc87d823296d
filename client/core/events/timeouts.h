/* Timers, deadlines and cancellation: what happens to operations when no server acts. */
#ifndef CATENA_CLIENT_CORE_EVENTS_TIMEOUTS_H
#define CATENA_CLIENT_CORE_EVENTS_TIMEOUTS_H

#include "client/core/state/op.h"

/* Acts on every operation's timer and deadline, and notes the next ones. */
void op_tick(struct cl_core *core);
/* Ends the operation with that number, if it is still open. */
void op_cancel(struct cl_core *core, uint64_t number);

#endif
