/* The coding groups of restored masters (R114). */
#ifndef CATENA_CONFIG_MASTER_CORE_RESTORE_RESTORE_GROUPS_H
#define CATENA_CONFIG_MASTER_CORE_RESTORE_RESTORE_GROUPS_H

#include "config_master/core/state/cm_state.h"

/* Replaces the backup's groups by those of a node's map, which is newer. `index` is the cluster
 * generation. */
void cm_restore_groups(struct cm_state *state, const struct wire_message *pages, uint32_t count,
                       uint64_t index);
/* Starts a new epoch of every group, in which no former holder is released yet. */
void cm_restore_group_epochs(struct cm_state *state, uint64_t index);

#endif
