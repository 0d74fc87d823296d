#include "chainnode/core/write/recv_delete.h"

#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/retention.h"
#include "chainnode/core/objects/session.h"
#include "chainnode/core/objects/structs.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/write/admission.h"
#include "chainnode/core/write/fence.h"
#include "chainnode/core/write/import.h"
#include "chainnode/core/write/quota.h"
#include "chainnode/core/write/recv_multipart.h"
#include "chainnode/core/write/recv_version.h"
#include "wire/version_id.h"

static enum err decide_object(struct cn_core *core, struct cn_chain *chain,
                              struct cn_admission *admission)
{
    struct cn_update *update = &admission->update;
    struct cn_object_state newest;
    enum err err = cn_object_state(core, chain, update->bucket, update->key, UINT64_MAX, &newest);
    if (!cn_check_read(core, err))
        return err;
    err = admission->is_import ? cn_import_condition(core, chain, admission)
                               : cn_condition(admission, &newest);
    if (err == ERR_CONDITION)
        update->answer.version = newest.version;
    else if (err == ERR_OK && admission->new_version != 0) /* a delete marker, whatever it hides */
        cn_keep_null_version(core, chain, admission, &newest);
    else if (err == ERR_OK && !newest.exists)
        err = ERR_NO_KEY;
    cn_object_state_release(&newest);
    return err;
}

static bool is_well_formed(const struct wire_delete *request)
{
    bool has_multi = !id128_is_none(request->multi) && request->condition != WIRE_CONDITION_THAT;
    return request->session != 0 && request->seq != 0 && request->seq_floor <= request->seq &&
           request->condition <= WIRE_CONDITION_THAT &&
           !(has_multi &&
             (request->condition != WIRE_CONDITION_NONE || request->source_id.length > 0));
}

/* What an object's deletion frees: deletions are always admitted, unless the disk fails. */
static bool is_noted(struct cn_core *core, const struct cn_chain *chain,
                     struct cn_admission *admission)
{
    return admission->update.kind != WIRE_ENTRY_DELETE || admission->update.outcome != ERR_OK ||
           cn_quota_admits(core, chain, admission, NULL);
}

static enum err decide(struct cn_core *core, struct cn_chain *chain, struct cn_admission *admission,
                       struct cn_object_state *ret_next)
{
    enum err err = cn_fence_check(core, chain, admission);
    if (err != ERR_OK)
        return err;
    if (admission->update.kind == WIRE_ENTRY_CLOSE)
        return cn_check_open(core, chain, admission);
    if (admission->condition != WIRE_CONDITION_THAT) {
        admission->change = admission->new_version != 0 ? WIRE_CHANGE_MARKED : WIRE_CHANGE_DELETED;
        return decide_object(core, chain, admission);
    }
    err = cn_decide_removal(core, chain, admission, ret_next);
    admission->change =
        admission->update.kind == WIRE_ENTRY_DELETE ? WIRE_CHANGE_DELETED : WIRE_CHANGE_REMOVED;
    return err;
}

/* Drops what it names, by an ordered outcome like any other. */
static void order(struct cn_core *core, struct cn_chain *chain, struct cn_admission *admission)
{
    struct cn_update *update = &admission->update;
    struct cn_object_state next = {0};
    update->outcome = decide(core, chain, admission, &next);
    bool is_decided = cn_retention_judge(core, chain, admission);
    if (update->outcome == ERR_BUSY) {
        cn_admit_refuse(core, admission, ERR_BUSY,
                        "too many versions of the key were removed just now");
    } else if (is_decided && !core->is_dead && is_noted(core, chain, admission)) {
        cn_admit(core, chain, admission);
        cn_session_evict(core, chain, update->session);
    }
    cn_object_state_release(&next);
}

/* WIRE_VERSION_* of what a deletion puts; 0 without versioning. */
static uint8_t marker_kind(uint8_t kind)
{
    return kind == 0 ? 0 : kind | WIRE_VERSION_MARKER;
}

void cn_delete_own(struct cn_core *core, struct cn_chain *chain, uint64_t bucket, struct slice key)
{
    struct cn_admission admission = {
        .condition = WIRE_CONDITION_EXISTS,
        .new_version = marker_kind(cn_version_kind(core, bucket)),
        .update = {.chain = chain->id, .kind = WIRE_ENTRY_DELETE, .bucket = bucket, .key = key},
    };
    order(core, chain, &admission);
}

void cn_recv_delete(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_delete *request = &event->message->u.delete;
    bool is_that = request->condition == WIRE_CONDITION_THAT;
    bool has_multi = !id128_is_none(request->multi) && !is_that;
    struct cn_admission admission = {
        .conn = event->conn,
        .request = request->request,
        .epoch = request->epoch,
        .map_version = request->map_version,
        .condition = request->condition,
        .depends_on_object = !has_multi && !is_that,
        .match = request->match,
        .lock = request->lock,
        .fence = request->fence,
        .session_owner = request->session_owner,
        .cause = request->cause,
        .update = {.chain = request->chain,
                   .kind = has_multi ? WIRE_ENTRY_CLOSE : WIRE_ENTRY_DELETE,
                   .session = request->session,
                   .seq = request->seq,
                   .seq_floor = request->seq_floor,
                   .bucket = request->bucket,
                   .key = request->key},
    };
    if (has_multi)
        admission.update.close.multi = request->multi;
    if (is_that)
        cn_removal_begin(&admission, request->match, request->multi);
    if (request->source_id.length > 0)
        cn_import_begin(&admission, request->source_id, request->mtime_ms, request->is_null);
    if (!cn_admit_key(core, &admission))
        return;
    if (!is_well_formed(request)) {
        cn_refuse(core, event->conn, request->request, ERR_INVALID, NULL, NULL);
        return;
    }
    if (!has_multi && !is_that)
        admission.new_version = marker_kind(cn_new_version_kind(core, &admission));
    struct cn_chain *chain = cn_admit_chain(core, &admission);
    if (chain == NULL || !cn_session_is_new(core, chain, &admission) ||
        !cn_admit_room(core, chain, &admission, false) ||
        (admission.is_import && !cn_import_admits(core, &admission)) ||
        !cn_retention_admits(core, &admission, request->bypass, NULL))
        return;
    order(core, chain, &admission);
}
