/* What follows when an answer takes long (R120, D136).
 *
 * A connection loses nothing while it lasts, and servers answer every request. So time alone never
 * makes the client repeat a request on the same connection, and never makes it forget one. A late
 * request causes only this:
 *  - If its server is silent and another one can answer, that one is asked as well (a hedge).
 *  - Nodes are asked for the chain's configuration, in case no master reports a change (R52).
 *  - After `resend_us` without progress it is sent again, in case a server has dropped it. */
#ifndef CATENA_CLIENT_CORE_OUTCOME_LATE_H
#define CATENA_CLIENT_CORE_OUTCOME_LATE_H

#include "client/core/state/op.h"

/* The timer of an operation in OP_WAIT_ANSWER is due. Wakes it, or sets the timer again. */
void late_tick(struct cl_core *core, struct op *op);
/* The operation ends at its deadline: names the server that owes it an answer, if there is one. */
void late_explain(const struct cl_core *core, struct op *op);

#endif
