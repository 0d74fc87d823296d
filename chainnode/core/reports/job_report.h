/* Reports the position of each background job of this node, so that the leading master can tell a
 * slow job from a stuck one (config_master/core/status/jobs.h). The scrub is reported by the
 * driver. */
#ifndef CATENA_CHAINNODE_CORE_JOB_REPORT_H
#define CATENA_CHAINNODE_CORE_JOB_REPORT_H

#include "chainnode/core/types/cn_internal.h"

/* Fills `jobs` of the heartbeat, with memory that lasts until the next step. */
void cn_jobs_tell(struct cn_core *core, struct wire_heartbeat *beat);

#endif
