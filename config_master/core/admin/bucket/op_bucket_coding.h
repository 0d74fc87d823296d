/* BUCKET_CODING_SET, _GET and _LIST: a bucket's coding policy (R110). A change is answered once it
 * is committed. The leader then creates the groups, and the chains convert in the background. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_OP_BUCKET_CODING_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_OP_BUCKET_CODING_H

#include "config_master/core/admin/request.h"
#include "config_master/core/state/apply_context.h"

/* For all three, once the leadership is confirmed. */
void cm_op_bucket_coding_ready(struct cm_core *core, struct cm_request *request);
/* The answer's value is the shape that the bucket had before. */
void cm_apply_bucket_coding(struct cm_apply *apply, const struct cm_item *item,
                            struct cm_answer *answer);
void cm_op_bucket_coding_applied(struct cm_core *core, struct cm_request *request,
                                 const struct cm_answer *answer);

#endif
