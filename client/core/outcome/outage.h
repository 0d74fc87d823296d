/* Operations on a chain that has been down for long fail at once, if the options ask for that.
 *
 * A server that shares one client among its users would otherwise fill its workers and request
 * slots with operations that wait for that chain, and starve those on other chains (D187). */
#ifndef CATENA_CLIENT_CORE_OUTCOME_OUTAGE_H
#define CATENA_CLIENT_CORE_OUTCOME_OUTAGE_H

#include "client/core/state/op.h"

/* After a map was installed: notes since when each chain has had no live replica. */
void outage_follow_map(struct cl_core *core);
/* True: the operation needs that chain, and has ended with ERR_UNREACHABLE. Only one that has sent
 * nothing ends, so its outcome is known. */
bool outage_ends_op(struct cl_core *core, struct op *op, uint32_t chain);

#endif
