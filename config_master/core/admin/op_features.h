/* SETTING_SET of "features": an operator raises the feature level without waiting (D22).
 * leader/features.c proposes the same item by itself. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_FEATURES_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_FEATURES_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

/* SETTING_SET of "features". */
void cm_features_set(struct cm_core *core, struct cm_request *request);
void cm_apply_features(struct cm_apply *apply, const struct cm_item *item,
                       struct cm_answer *answer);

#endif
