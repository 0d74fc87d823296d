/* The one gate for the deletion of a retired copy (R147). Each reply of the leader names all copies
 * that may go, and replaces the previous one. An order counts only as long as the node's lease. */
#ifndef CATENA_CHAINNODE_CORE_REPLICA_ORDERS_H
#define CATENA_CHAINNODE_CORE_REPLICA_ORDERS_H

#include "chainnode/core/types/cn_internal.h"

void cn_orders_heard(struct cn_core *core, const struct wire_beat_reply *reply);
/* `name` has the epoch that this node knows. */
bool cn_is_ordered(const struct cn_core *core, const struct wire_retired *name);

#endif
