/* SETTING_SET: one of the cluster's replicated settings. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_SETTING_SET_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_SETTING_SET_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

void cm_op_setting_set(struct cm_core *core, struct cm_request *request);
void cm_apply_setting_set(struct cm_apply *apply, const struct cm_item *item,
                          struct cm_answer *answer);

#endif
