#include "config_master/core/admin/op_features.h"

#include "base/features.h"
#include "base/text.h"
#include "config_master/core/admin/request.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/features.h"
#include "config_master/core/state/apply_context.h"
#include "config_master/core/state/deletions.h"

/* `admin set features N`: an operator does not want to wait. */
void cm_features_set(struct cm_core *core, struct cm_request *request)
{
    uint32_t on = core->state->features;
    if (request->a > FEATURES_KNOWN) {
        cm_request_reply(core, request, ERR_INVALID, 0, 0,
                         "this release knows feature levels up to %u", FEATURES_KNOWN);
    } else if (request->a < on) {
        cm_request_reply(
            core, request, ERR_INVALID, 0, 0,
            "feature level %u is enabled and cannot be lowered: older releases cannot read its "
            "formats. To go back, copy the objects to a new cluster of the older release",
            on);
    } else if (request->a == on) {
        cm_request_reply(core, request, ERR_OK, on, 0, "%s",
                         on == FEATURES_KNOWN ? ""
                                              : "the cluster is at that level already; to keep it "
                                                "there, start a master with --features-max");
    } else {
        struct text waits;
        text_init(&waits);
        if (cm_features_level_of_all(core, &waits) >= request->a) {
            struct cm_item item = {.kind = CM_ITEM_FEATURES};
            item.u.features.level = (uint32_t)request->a;
            cm_request_propose(core, request, &item);
        } else {
            cm_request_reply(core, request, ERR_NOT_READY, 0, 0,
                             "not every server supports feature level %u yet: %.300s",
                             (uint32_t)request->a, text_cstr(&waits));
        }
        text_release(&waits);
    }
}

void cm_apply_features(struct cm_apply *apply, const struct cm_item *item, struct cm_answer *answer)
{
    if (item->u.features.level > apply->state->features)
        apply->state->features = item->u.features.level;
    cm_deletions_begin(apply->state, apply->index);
    answer->value = apply->state->features;
    if (apply->observer != NULL && apply->observer->on_features != NULL)
        apply->observer->on_features(apply->observer->context);
}
