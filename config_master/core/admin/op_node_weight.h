/* NODE_WEIGHT: an operator overrides the weight of a node (D90). */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_NODE_WEIGHT_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_NODE_WEIGHT_H

#include "config_master/core/admin/request.h"
#include "config_master/core/state/apply_context.h"

void cm_op_node_weight(struct cm_core *core, struct cm_request *request);
void cm_apply_node_weight(struct cm_apply *apply, const struct cm_item *item,
                          struct cm_answer *answer);

#endif
