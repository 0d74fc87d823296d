#include "config_master/core/admin/bucket/op_bucket_create.h"

#include "base/bucket_name.h"
#include "base/features.h"
#include "base/planted.h"
#include "config_master/core/admin/request.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/lease.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/timeline.h"
#include "config_master/core/state/apply_context.h"

#define DELETING_FORMAT "bucket '%s' is being deleted; try again when it is gone"

/* BUCKET--NAME--snap, under which S3 clients read a snapshot (D117). */
static bool is_snapshot_alias(struct slice name)
{
    static const char suffix[] = "--snap";
    size_t length = strlen(suffix);
    return name.length > length && memcmp(name.data + name.length - length, suffix, length) == 0 &&
           memmem(name.data, name.length - length, "--", 2) != NULL;
}

/* R183. A node and a client that both have an older map would take the deleted bucket for the new
 * one, and call its objects absent. Clients repeat the request after either refusal. */
static bool refuse_if_name_is_served(struct cm_core *core, struct cm_request *request,
                                     struct slice name)
{
    const struct cm_bucket *old = cm_state_bucket(core->state, name);
    /* Its removal may be in the log already, and would then be applied first. */
    if (old != NULL && old->state == WIRE_BUCKET_DELETING) {
        cm_request_reply(core, request, ERR_BUCKET_DELETING, old->id, 0, DELETING_FORMAT,
                         old->name);
        return true;
    }
    uint64_t removed = old == NULL ? cm_state_bucket_removed(core->state, name) : 0;
    uint32_t node = removed == 0 ? 0 : cm_lease_holder_before(core, removed);
    if (node != 0)
        cm_request_reply(core, request, ERR_NOT_READY, 0, 0,
                         "node %u may still serve a deleted bucket of that name; try again", node);
    return node != 0;
}

void cm_op_bucket_create(struct cm_core *core, struct cm_request *request)
{
    struct slice name = cm_request_name(request);
    /* One that is there says so, whatever its name: programs create their bucket at each start. */
    if (!bucket_name_is_good(name) && cm_state_bucket(core->state, name) == NULL) {
        cm_request_reply(core, request, ERR_INVALID, 0, 0, "a bucket's name is " BUCKET_NAME_RULE);
        return;
    }
    if (core->state->features >= FEATURES_SCHEDULE_RESERVES && is_snapshot_alias(name) &&
        cm_state_bucket(core->state, name) == NULL) {
        cm_request_reply(
            core, request, ERR_INVALID, 0, 0,
            "names like BUCKET--NAME--snap are reserved for snapshots; choose another");
        return;
    }
    if (!PLANTED(R183_NAME_REUSED_EARLY) && refuse_if_name_is_served(core, request, name))
        return;
    /* R153. Rolled-back masters would issue the id of a bucket that only the nodes know, and
     * clients would read and write that bucket under the new name. */
    if (cm_state_bucket(core->state, name) == NULL && cm_timeline_is_unchecked(core)) {
        cm_request_reply(core, request, ERR_NOT_READY, 0, 0,
                         "the leader has not heard from a node with a replica yet; try again");
        return;
    }
    struct cm_item item = {.kind = CM_ITEM_BUCKET_CREATE};
    item.u.bucket_create.name = name;
    item.u.bucket_create.created_ms = request->wall_ms;
    cm_request_propose(core, request, &item);
}

/* The rule for new names is kept where the item is proposed. Here it would part the masters: one of
 * the first release creates what an item says if the name is possible, and so does each replay. */
void cm_apply_bucket_create(struct cm_apply *apply, const struct cm_item *item,
                            struct cm_answer *answer)
{
    struct slice name = item->u.bucket_create.name;
    const struct cm_bucket *old = cm_state_bucket(apply->state, name);
    if (!bucket_name_is_possible(name)) {
        cm_answer_refuse(answer, ERR_INVALID, "not a bucket name");
    } else if (old != NULL) {
        bool is_deleting = old->state == WIRE_BUCKET_DELETING;
        cm_answer_refuse(answer, is_deleting ? ERR_BUCKET_DELETING : ERR_BUCKET_EXISTS,
                         is_deleting ? DELETING_FORMAT : "bucket '%s' exists already", old->name);
        answer->value = old->id;
    } else if (apply->state->bucket_count == BOUND_BUCKETS) {
        cm_answer_refuse(answer, ERR_TOO_LARGE, "the cluster has %u buckets, which is the limit",
                         BOUND_BUCKETS);
    } else {
        struct cm_bucket *bucket = cm_state_add_bucket(apply->state, name);
        bucket->id = ++apply->state->last_bucket;
        bucket->state = WIRE_BUCKET_ACTIVE;
        bucket->created_ms = item->u.bucket_create.created_ms;
        cm_state_touch_bucket(apply->state, bucket, apply->index);
        answer->value = bucket->id;
    }
}
