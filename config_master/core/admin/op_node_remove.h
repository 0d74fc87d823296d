/* NODE_REMOVE: forgets a node that is down or drained and that no chain needs. One that was drained
 * does not come back with the same disk, whoever starts it. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_NODE_REMOVE_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_NODE_REMOVE_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

void cm_op_node_remove(struct cm_core *core, struct cm_request *request);
void cm_apply_node_remove(struct cm_apply *apply, const struct cm_item *item,
                          struct cm_answer *answer);

#endif
