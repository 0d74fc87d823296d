#include "config_master/core/admin/op_stop.h"

#include "base/features.h"
#include "config_master/core/admin/request.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/stop.h"
#include "config_master/core/state/apply_context.h"

void cm_stop_set(struct cm_core *core, struct cm_request *request)
{
    struct cm_item item = {.kind = CM_ITEM_SETTING_SET};
    if (request->a > 1) {
        cm_request_reply(core, request, ERR_INVALID, 0, 0, "stop must be on (1) or off (0)");
        return;
    }
    if (core->state->features < FEATURES_STOPS) {
        cm_request_reply(core, request, ERR_UNSUPPORTED, 0, 0,
                         "a planned stop needs feature level %u; see `catena status`",
                         FEATURES_STOPS);
        return;
    }
    if (request->a == 1 && !cm_stop_end_former(core)) {
        cm_request_reply(core, request, ERR_BUSY, 0, 0,
                         "the cluster is being started; stop it once it accepts writes, or see "
                         "`catena status` for what it waits for");
        return;
    }
    core->stop.is_ordered = core->stop.is_ordered || request->a == 1;
    item.u.setting_set.name = slice_of_text(CM_STOP_SETTING);
    item.u.setting_set.value = request->a == 1 ? WIRE_STOP_DRAINING : WIRE_STOP_LEAVING;
    cm_request_propose(core, request, &item);
}

/* What was done already is not begun again: after DONE nodes may be gone. */
void cm_apply_stop(struct cm_state *state, uint64_t value, struct cm_answer *answer)
{
    enum wire_stop stop = cm_stop_state(state);
    enum wire_stop next = stop;
    if (value == WIRE_STOP_NONE || (value == WIRE_STOP_DRAINING && stop == WIRE_STOP_NONE) ||
        (value == WIRE_STOP_DONE && stop == WIRE_STOP_DRAINING))
        next = (enum wire_stop)value;
    else if (value == WIRE_STOP_LEAVING && stop != WIRE_STOP_NONE)
        next = stop == WIRE_STOP_DRAINING ? WIRE_STOP_NONE : WIRE_STOP_LEAVING;
    else if (value == WIRE_STOP_DRAINING && stop == WIRE_STOP_LEAVING)
        cm_answer_refuse(answer, ERR_BUSY, "the cluster is being started");
    else if (value > WIRE_STOP_LEAVING)
        cm_answer_refuse(answer, ERR_INVALID, "no such setting or value");
    if (next != stop)
        (void)cm_state_set_setting(state, slice_of_text(CM_STOP_SETTING), next);
    answer->value = next;
}
