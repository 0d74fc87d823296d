/* KEY_LIST: access keys in the order of their ids after a given one, linearizable; nothing when the
 * caller has the present version. Pages are bounded in bytes. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_KEY_LIST_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_KEY_LIST_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"

void cm_op_key_list(struct cm_core *core, struct cm_request *request);
void cm_op_key_list_ready(struct cm_core *core, struct cm_request *request);
/* True if no secret may be sent since a restore: the request is answered then. */
bool cm_refuse_paused_keys(struct cm_core *core, struct cm_request *request);

#endif
