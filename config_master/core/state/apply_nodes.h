/* Applies the items about nodes and links that the leader proposes by itself: registration (R4),
 * liveness, free space and failed links (R35). */
#ifndef CATENA_CONFIG_MASTER_CORE_STATE_APPLY_NODES_H
#define CATENA_CONFIG_MASTER_CORE_STATE_APPLY_NODES_H

#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/command.h"

void cm_apply_register_node(struct cm_apply *apply, const struct cm_item *item);
void cm_apply_node_state(struct cm_apply *apply, const struct cm_item *item);
void cm_apply_node_space(struct cm_apply *apply, const struct cm_item *item);
void cm_apply_bad_link(struct cm_apply *apply, const struct cm_item *item);

#endif
