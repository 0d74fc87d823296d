/* What the leader does about the snapshots of buckets, as core.c and beat.c see it. This file logs
 * their changes, adopts those that a restore has missed (R96), and passes events to holds.h and
 * scheduler.h. */
#ifndef CATENA_CONFIG_MASTER_CORE_SNAPSHOTS_SNAPSHOTS_H
#define CATENA_CONFIG_MASTER_CORE_SNAPSHOTS_SNAPSHOTS_H

#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"

/* The role or the whole state has changed. */
void cm_snapshots_reset(struct cm_core *core);
void cm_snapshots_release(struct cm_core *core);
/* The rest is for the leader only. */
void cm_snapshots_changed(struct cm_core *core, const struct cm_bucket *bucket,
                          const struct cm_snapshot *snapshot, enum cm_snapshot_change change);
void cm_snapshots_heard(struct cm_core *core, const struct wire_heartbeat *beat);
void cm_snapshots_tick(struct cm_core *core);

#endif
