/* SESSION_OPEN: the next session number. They grow for ever (R11, D4). */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_SESSION_OPEN_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_SESSION_OPEN_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

void cm_op_session_open(struct cm_core *core, struct cm_request *request);
void cm_apply_session_open(struct cm_apply *apply, const struct cm_item *item,
                           struct cm_answer *answer);

#endif
