/* Background scans that fill tallies (tally.h). They run without an operator and while the chain
 * takes updates:
 *
 * - a replica without counts, from before feature level 3 or after corruption, counts all its
 *   records and stores the result (R46);
 * - while a split is prepared, each replica counts the half that will stay, so that quotas are
 *   exact from the first moment after the split (R51). One that missed this counts afterwards;
 * - while any bucket has a quota, each replica adds up the parts of its open uploads (R51).
 *
 * A scan's position is in memory only: after a restart it begins again. */
#ifndef CATENA_CHAINNODE_CORE_RECOUNT_H
#define CATENA_CHAINNODE_CORE_RECOUNT_H

#include "chainnode/core/types/cn_internal.h"

/* Starts and drops tallies as needed, and scans the next records if that is due. Call it before a
 * batch is built. */
void cn_recount_step(struct cn_core *core);
uint64_t cn_recount_due_us(const struct cn_core *core);
/* True if the chain's parts are not added up yet, and a scan will do that soon. */
bool cn_recount_awaits_parts(const struct cn_core *core, const struct cn_chain *chain);
/* True while a scan waits for the chain's applied updates to be stored. No more may be applied
 * meanwhile, or a busy chain would never be scanned. */
bool cn_recount_waits(const struct cn_core *core, const struct cn_chain *chain);

#endif
