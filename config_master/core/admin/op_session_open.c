#include "config_master/core/admin/op_session_open.h"

#include "config_master/core/admin/request.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/state/apply_context.h"

void cm_op_session_open(struct cm_core *core, struct cm_request *request)
{
    struct cm_item item = {.kind = CM_ITEM_SESSION_OPEN};
    cm_request_propose(core, request, &item);
}

void cm_apply_session_open(struct cm_apply *apply, const struct cm_item *item,
                           struct cm_answer *answer)
{
    (void)item;
    answer->value = ++apply->state->last_session;
}
