/* BUCKET_VERSIONING: a bucket keeps the versions of its objects from now on, or adds none with an
 * id any more (D47). Heads decide by their map what an update does, so the answer waits until those
 * of all chains have it: whoever writes after it, finds it done. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_OP_BUCKET_VERSIONING_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_OP_BUCKET_VERSIONING_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/cm_state.h"

void cm_op_bucket_versioning(struct cm_core *core, struct cm_request *request);
void cm_apply_bucket_versioning(struct cm_apply *apply, const struct cm_item *item,
                                struct cm_answer *answer);

#endif
