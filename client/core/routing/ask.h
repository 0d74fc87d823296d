/* Rows from nodes, for a client that no master tells any (R52).
 *
 * Masters tell a change of a chain first, as a rule. So nodes are asked only for chains whose
 * operations have found no server for a while: the chain's members, and one other node at a time,
 * for each node has all rows. What is asked is a read that cannot succeed: whoever acts under a
 * newer row refuses it with that row, in all releases. The answer belongs to no operation; the map
 * takes what is newer from it. */
#ifndef CATENA_CLIENT_CORE_ROUTING_ASK_H
#define CATENA_CLIENT_CORE_ROUTING_ASK_H

#include "client/core/state/op.h"

/* If the operation has no server, schedules a round of questions to the nodes. */
void ask_if_alone(struct cl_core *core, const struct op *op);
/* Asks the nodes for the chain's configuration now. */
void ask_about(struct cl_core *core, uint32_t chain);
/* The same, unless they were asked in the last second. */
void ask_now_and_then(struct cl_core *core, uint32_t chain);
void ask_tick(struct cl_core *core);

#endif
