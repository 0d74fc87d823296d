/* Moves a ready operation forward. Each time it starts from the top and looks for what is missing
 * (map, bucket id, session, sequence number, earlier chunk, connection, room in the window). Then
 * it either waits for that or sends its request. */
#ifndef CATENA_CLIENT_CORE_EVENTS_ADVANCE_H
#define CATENA_CLIENT_CORE_EVENTS_ADVANCE_H

#include "client/core/state/op.h"

/* Queues a new operation as ready, or ends it at once if it is invalid or too many are open. */
void op_submit(struct cl_core *core, const struct cl_submit *submit);
/* Advances ready operations until none is left. */
void op_run_ready(struct cl_core *core);
/* Leaves the operation waiting, ready again or ended. */
void op_advance(struct cl_core *core, struct op *op);
/* The first map: when every master has failed for a while, waiting on would only hide why. */
void advance_map_overdue(struct cl_core *core, struct op *op);

#endif
