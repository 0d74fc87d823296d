/* Which server gets an operation's next request. */
#ifndef CATENA_CLIENT_CORE_ROUTING_ROUTE_H
#define CATENA_CLIENT_CORE_ROUTING_ROUTE_H

#include "client/core/state/op.h"

/* The node under the present map: the head for updates, the tail or op->reader for reads. 0: not
 * known yet. */
uint32_t route_target(const struct cl_core *core, const struct op *op);
/* The leader if it is connected, otherwise the connected masters in turn. NULL: none is connected.
 */
struct peer *route_master(struct cl_core *core);
/* Takes the hint of a master that may not be the leader itself. Without a usable hint, that master
 * no longer counts as the leader. If hints lead in a circle, the masters are asked in turn. */
void route_note_leader(struct cl_core *core, struct peer *peer, bool is_leader, uint32_t leader,
                       struct slice leader_address);

#endif
