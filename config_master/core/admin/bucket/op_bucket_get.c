#include "config_master/core/admin/bucket/op_bucket_get.h"

#include "config_master/core/admin/request.h"
#include "config_master/core/leader/context.h"

void cm_op_bucket_get(struct cm_core *core, struct cm_request *request)
{
    cm_request_read(core, request);
}

void cm_op_bucket_get_ready(struct cm_core *core, struct cm_request *request)
{
    const struct cm_bucket *bucket = cm_state_bucket(core->state, cm_request_name(request));
    if (bucket == NULL) {
        cm_request_reply(core, request, ERR_NO_BUCKET, 0, 0,
                         "no such bucket; `catena mb` makes one");
        return;
    }
    cm_request_answer_bucket(core, request, bucket);
}
