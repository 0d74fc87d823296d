#include "config_master/core/admin/bucket/op_bucket_object_lock.h"

#include "base/bucket_name.h"
#include "base/features.h"
#include "config_master/core/admin/request.h"
#include "config_master/core/leader/committed_time.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/state/apply_context.h"

static bool parse_retention(const struct cm_request *request, struct cm_retention *ret_retention)
{
    struct slice unit = cm_request_text(request);
    if (request->a > UINT8_MAX || request->b > UINT32_MAX)
        return false;
    *ret_retention = (struct cm_retention){.mode = (uint8_t)request->a};
    if (slice_equal(unit, slice_of_text("days")))
        ret_retention->days = (uint32_t)request->b;
    else if (slice_equal(unit, slice_of_text("years")))
        ret_retention->years = (uint32_t)request->b;
    else if (request->b != 0)
        return false;
    return cm_retention_is_sound(ret_retention);
}

void cm_op_bucket_object_lock(struct cm_core *core, struct cm_request *request)
{
    struct cm_item item = {.kind = CM_ITEM_BUCKET_OBJECT_LOCK};
    item.u.bucket_object_lock.name = cm_request_name(request);
    item.u.bucket_object_lock.time_ms = cm_time_for_lock(core);
    if (!bucket_name_is_possible(item.u.bucket_object_lock.name))
        cm_request_reply(core, request, ERR_INVALID, 0, 0, "not a bucket name");
    else if (!parse_retention(request, &item.u.bucket_object_lock.retention))
        cm_request_reply(core, request, ERR_INVALID, 0, 0,
                         "a default retention has a mode, governance or compliance, and lasts 1 to "
                         "%u days or 1 to %u years",
                         BOUND_RETENTION_DAYS, CM_RETENTION_YEARS);
    else if (core->state->features < FEATURES_OBJECT_LOCK)
        cm_request_reply(core, request, ERR_UNSUPPORTED, 0, 0,
                         "object lock needs feature level %u; see `catena status`",
                         FEATURES_OBJECT_LOCK);
    else if (item.u.bucket_object_lock.time_ms == 0)
        cm_request_reply(core, request, ERR_NOT_READY, 0, 0,
                         "object lock needs the time, and the clocks of the reachable masters "
                         "disagree: set them, then try again");
    else
        cm_request_propose(core, request, &item);
}

void cm_apply_bucket_object_lock(struct cm_apply *apply, const struct cm_item *item,
                                 struct cm_answer *answer)
{
    const struct cm_retention *retention = &item->u.bucket_object_lock.retention;
    struct cm_bucket *bucket =
        cm_apply_active_bucket(apply, item->u.bucket_object_lock.name, answer);
    if (bucket == NULL)
        return;
    if (bucket->versioning != WIRE_VERSIONING_ON) {
        cm_answer_refuse(
            answer, ERR_CONDITION,
            "object lock protects versions: switch versioning on for bucket '%s' first",
            bucket->name);
        return;
    }
    if (apply->state->time_ms == 0)
        apply->state->time_ms = item->u.bucket_object_lock.time_ms;
    if (!bucket->has_object_lock || bucket->retention.mode != retention->mode ||
        bucket->retention.days != retention->days || bucket->retention.years != retention->years) {
        bucket->has_object_lock = true;
        bucket->retention = *retention;
        cm_state_touch_bucket(apply->state, bucket, apply->index);
    }
    answer->value = bucket->id;
    answer->version = bucket->version;
}
