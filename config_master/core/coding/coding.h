/* The leader's work on coding groups, in passes: a survey, then at most one change per group, those
 * with the smallest margin first. The next pass waits until all of these changes are decided. A
 * cluster that has never used erasure coding runs none. */
#ifndef CATENA_CONFIG_MASTER_CORE_CODING_CODING_H
#define CATENA_CONFIG_MASTER_CORE_CODING_CODING_H

#include "config_master/core/leader/context.h"

void cm_coding_init(struct cm_core *core);
void cm_coding_free(struct cm_core *core);
/* The term has changed, or a snapshot has replaced the state. */
void cm_coding_reset(struct cm_core *core);
void cm_coding_tick(struct cm_core *core);
void cm_coding_proposed(struct cm_core *core, uint64_t id);
/* These two are called on every master. `before` is NULL for a group that is added. */
void cm_coding_node_changed(struct cm_core *core, uint32_t id);
void cm_coding_group_changed(struct cm_core *core, const struct cm_group *before,
                             const struct cm_group *after);

#endif
