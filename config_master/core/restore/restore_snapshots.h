/* The snapshots of buckets in a restored state (R96). `index` is the cluster generation. */
#ifndef CATENA_CONFIG_MASTER_CORE_RESTORE_RESTORE_SNAPSHOTS_H
#define CATENA_CONFIG_MASTER_CORE_RESTORE_RESTORE_SNAPSHOTS_H

#include "config_master/core/state/cm_state.h"

/* Takes the snapshots and gaps of a node's stored map. The state has that map's buckets, and no
 * snapshots. */
void cm_restore_snapshots(struct cm_state *state, const struct wire_message *pages, uint32_t count,
                          uint64_t index);
/* Calls off the holds, and records that ids above known_version may have been lost (R91). */
void cm_restore_snapshot_gap(struct cm_state *state, uint64_t known_version, uint64_t index);

#endif
