/* What the leader makes of corruption that replicas report (R59, R60). They repair it themselves.
 */
#ifndef CATENA_CONFIG_MASTER_CORE_CORRUPTION_H
#define CATENA_CONFIG_MASTER_CORE_CORRUPTION_H

#include "base/text.h"
#include "config_master/core/cm_core.h"

/* Whether the chain has corrupt chunks that may still be repaired. A split has to wait for that: a
 * node that missed it is resynced to one half, which deletes its chunks of the other. */
bool cm_corruption_holds_split(const struct cm_core *core, uint32_t chain);
/* Whether this replica says that it or its chain lacks records, or that it cannot read some. */
bool cm_corruption_lacks_records(const struct cm_core *core, uint32_t chain,
                                 struct wire_member member);
/* R144: the node must not join the chain, because a resync would overwrite a stale replica that may
 * have lost records. The head asks it first. No node joins before the head has said whether it
 * lacks records, or while a loss waits to be declared. */
bool cm_corruption_spares(const struct cm_core *core, uint32_t chain, uint32_t node);
/* The head is about to declare a loss, which it cannot while a node joins. */
bool cm_corruption_cancels_joiner(const struct cm_core *core, uint32_t chain);
/* The alarms of one chain. */
void cm_corruption_print(const struct cm_core *core, uint32_t chain, struct text *text);

#endif
