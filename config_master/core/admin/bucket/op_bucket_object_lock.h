/* BUCKET_OBJECT_LOCK: versions in a bucket can be protected from now on and for good, and new ones
 * get a default retention or none (R54). Answered when the heads of all chains know it. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_OP_BUCKET_OBJECT_LOCK_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_OP_BUCKET_OBJECT_LOCK_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

void cm_op_bucket_object_lock(struct cm_core *core, struct cm_request *request);
void cm_apply_bucket_object_lock(struct cm_apply *apply, const struct cm_item *item,
                                 struct cm_answer *answer);

#endif
