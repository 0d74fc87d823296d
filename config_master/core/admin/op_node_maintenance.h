/* NODE_MAINTENANCE: a node will be away for a while, and its chains wait for it (D35). */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_NODE_MAINTENANCE_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_NODE_MAINTENANCE_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

void cm_op_node_maintenance(struct cm_core *core, struct cm_request *request);
void cm_apply_node_maintenance(struct cm_apply *apply, const struct cm_item *item,
                               struct cm_answer *answer);

#endif
