/* Sorts the keys of a transaction or multi-get into chains. */
#ifndef CATENA_CLIENT_CORE_ROUTING_GROUP_ROUTE_H
#define CATENA_CLIENT_CORE_ROUTING_GROUP_ROUTE_H

#include "client/core/state/group.h"

/* Sets each member's bucket id, chain and leader. False: the operation waits for the bucket that
 * op->in.bucket names. */
bool group_route(struct cl_core *core, struct op *op);
/* A node does not know one of the buckets: the next group_route() asks the masters. */
void group_forget_buckets(struct cl_core *core, const struct group *group);

#endif
