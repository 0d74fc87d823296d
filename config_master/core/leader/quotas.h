/* Quotas (R51): heads tell what their chains have of each bucket that a quota concerns, the leader
 * adds that up, and the answers to heartbeats tell every node what is left.
 *
 * Nothing of it is in the log but the quotas themselves: a new leader is told everything again, and
 * until then the nodes go by what the former one said. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_QUOTAS_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_QUOTAS_H

#include "config_master/core/cm_core.h"
#include "config_master/core/leader/live.h"

void cm_quotas_begin(struct cm_core *core); /* a new core */
void cm_quotas_reset(struct cm_core *core);
/* A heartbeat tells what its node's chains have; the answer tells what is left. */
void cm_quotas_told(struct cm_core *core, struct cm_live *live, const struct wire_heartbeat *beat);
void cm_quotas_order(struct cm_core *core, const struct wire_heartbeat *beat,
                     struct wire_message *message);
/* Quotas of buckets or keys after a name, as far as there is room; at_least: in per mille. */
uint32_t cm_quotas_list(struct cm_core *core, bool is_key, struct slice after, uint32_t at_least,
                        struct wire_quota *quotas, uint32_t most);
void cm_quotas_status(struct cm_core *core, struct wire_message *message);
/* All nodes that are alive have heard of the change and of what came out of it. */
bool cm_quotas_are_heard(struct cm_core *core, uint64_t *change);

#endif
