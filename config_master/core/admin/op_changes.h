/* KEY_CHANGES and BUCKET_CHANGES: what has changed in one of the two tables that gateways keep a
 * copy of, or a page of that table if the change log does not reach back far enough (R129). */
#ifndef CATENA_CONFIG_MASTER_CORE_OP_CHANGES_H
#define CATENA_CONFIG_MASTER_CORE_OP_CHANGES_H

#include "config_master/core/admin/request.h"

void cm_op_key_changes_ready(struct cm_core *core, struct cm_request *request);
void cm_op_bucket_changes_ready(struct cm_core *core, struct cm_request *request);

#endif
