/* BUCKET_HISTORY: the chains keep the changes of a bucket from now on, or drop them (R56). A
 * history is named by the map in which it began, so a position in one that was dropped fits no
 * later one. Answered when the heads of all chains know it, also to a second watcher: the first may
 * still wait. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_OP_BUCKET_HISTORY_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_OP_BUCKET_HISTORY_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

void cm_op_bucket_history(struct cm_core *core, struct cm_request *request);
void cm_apply_bucket_history(struct cm_apply *apply, const struct cm_item *item,
                             struct cm_answer *answer);

#endif
