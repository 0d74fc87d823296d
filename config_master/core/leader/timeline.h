/* The leader compares each node's map with the masters' history, and finds out when they were
 * rolled back (R152). From then on the elected master does not act as the leader (R153). */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_TIMELINE_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_TIMELINE_H

#include "base/text.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/rollback.h"

#define CM_ROLLBACK_REFUSAL                                                                        \
    "the masters were rolled back to an older state and must be restored: see `catena status`"

/* This master is elected, and answers only that the masters were rolled back. */
bool cm_timeline_is_stopped(const struct cm_core *core);
/* Unless the node's map passes, the node must get no map, lease or order, and this may propose to
 * record the rollback. For an elected master only. */
enum cm_map_origin cm_timeline_check(struct cm_core *core, const struct wire_heartbeat *beat);
void cm_timeline_proposed(struct cm_core *core, uint64_t id);
/* There are replicas, and this master has admitted none of their nodes since it leads. So it may
 * have been rolled back without knowing. */
bool cm_timeline_is_unchecked(const struct cm_core *core);
/* The alarms. Every master that has applied the record raises one. Only the elected master names a
 * master that does not follow it. */
void cm_timeline_print(const struct cm_core *core, struct text *text);

#endif
