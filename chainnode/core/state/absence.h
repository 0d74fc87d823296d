/* Lets a multi-get see that a key was absent all the time between two reads (R84). Deletions leave
 * no record, so a node counts them in memory. Keys share counters, which only causes retries. */
#ifndef CATENA_CHAINNODE_CORE_STATE_ABSENCE_H
#define CATENA_CHAINNODE_CORE_STATE_ABSENCE_H

#include "chainnode/core/types/cn_internal.h"

/* Never 0. It differs after a committed deletion of the key, in another epoch and on another node.
 */
uint64_t cn_absence_of(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                       struct slice key);
/* For each entry that commits, once core->txns.deletions exists. */
void cn_absence_committed(struct cn_core *core, const struct cn_entry *entry);

#endif
