/* SCHEDULE_SET and SCHEDULE_DELETE: they rewrite one section of the bucket's configuration. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_OP_SCHEDULE_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_OP_SCHEDULE_H

#include "config_master/core/admin/request.h"
#include "config_master/core/state/apply_context.h"

void cm_op_schedule(struct cm_core *core, struct cm_request *request);
void cm_apply_schedule(struct cm_apply *apply, const struct cm_item *item,
                       struct cm_answer *answer);

#endif
