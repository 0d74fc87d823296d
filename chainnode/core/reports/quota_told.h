/* Quotas between this node and the leading master (R51): heartbeats tell what the chains headed
 * here have of the buckets that a quota concerns; the answers say what is left. */
#ifndef CATENA_CHAINNODE_CORE_QUOTA_TOLD_H
#define CATENA_CHAINNODE_CORE_QUOTA_TOLD_H

#include "chainnode/core/types/cn_internal.h"

void cn_quotas_tell(struct cn_core *core, struct wire_heartbeat *beat);
/* The answer to one of the last heartbeats. */
void cn_quotas_heard(struct cn_core *core, const struct wire_beat_reply *reply);

#endif
