/* Which node a repair asks next (R59, R60): first the replicas and the joiner of the chain, then
 * every other running node, because any of them may have kept a stale replica. */
#ifndef CATENA_CHAINNODE_CORE_DONOR_H
#define CATENA_CHAINNODE_CORE_DONOR_H

#include "chainnode/core/integrity/structs.h"

/* Moves on to the next node that is not in `skipped` (which may be NULL). False: all were asked. */
bool cn_donor_next(struct cn_core *core, const struct cn_chain *chain, const struct map *skipped,
                   struct cn_donor *donor);
/* Whether the request has to be sent now. If not, donor->due_us is when to look again. */
bool cn_donor_is_due(const struct cn_core *core, struct cn_donor *donor);
/* Counts one more sending of the request and sets donor->due_us. False: the node has had three
 * seconds to answer, besides the time in which its link was full. */
bool cn_donor_try(const struct cn_core *core, struct cn_donor *donor);
/* Whether a local read that has just failed may still succeed on the disk (R200). Then this node is
 * a donor that has not been asked. */
bool cn_own_disk_is_unasked(const struct cn_core *core);
/* Has the driver connect to that node. What is sent before the connection is up is lost, so every
 * request is repeated. */
void cn_donor_connect(struct cn_core *core, uint32_t node);

#endif
