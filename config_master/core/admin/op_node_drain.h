/* NODE_DRAIN: a node's chains move away, or it is to hold data again (D31). */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_NODE_DRAIN_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_NODE_DRAIN_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

void cm_op_node_drain(struct cm_core *core, struct cm_request *request);
void cm_apply_node_drain(struct cm_apply *apply, const struct cm_item *item,
                         struct cm_answer *answer);

#endif
