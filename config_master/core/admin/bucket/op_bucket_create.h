/* BUCKET_CREATE: a name, an id that is never used twice (R37). */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_OP_BUCKET_CREATE_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_OP_BUCKET_CREATE_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

void cm_op_bucket_create(struct cm_core *core, struct cm_request *request);
void cm_apply_bucket_create(struct cm_apply *apply, const struct cm_item *item,
                            struct cm_answer *answer);

#endif
