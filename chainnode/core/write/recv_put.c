#include "chainnode/core/write/recv_put.h"

#include "base/features.h"
#include "base/hash.h"
#include "base/sealed_wraps.h"
#include "chainnode/core/chunks/upload_state.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/retention.h"
#include "chainnode/core/objects/session.h"
#include "chainnode/core/objects/token.h"
#include "chainnode/core/objects/versions.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/write/admission.h"
#include "chainnode/core/write/fence.h"
#include "chainnode/core/write/import.h"
#include "chainnode/core/write/quota.h"
#include "chainnode/core/write/recv_append.h"
#include "chainnode/core/write/recv_multipart.h"
#include "chainnode/core/write/recv_version.h"
#include "chainnode/core/write/restore.h"
#include "chainnode/core/write/rewrap.h"
#include "chainnode/core/write/structs.h"
#include "wire/version_id.h"

/* Chunks that the update consumes; no payload then. */
static enum err check_chunks(const struct wire_put *put)
{
    return put->chunk_count == 0 || put->chunk_count > BOUND_CHUNKS || put->chunk_bytes == 0 ||
                   put->chunk_bytes > BOUND_CHUNK_BYTES
               ? ERR_INVALID
               : ERR_OK;
}

static enum err check_value(const struct wire_put *put, size_t payload)
{
    if (!id128_is_none(put->upload))
        return payload != 0 ? ERR_INVALID : check_chunks(put);
    if (payload > BOUND_INLINE_BYTES)
        return ERR_TOO_LARGE;
    return payload != put->size || put->chunk_count != 0 || put->chunk_bytes != 0 ? ERR_INVALID
                                                                                  : ERR_OK;
}

static enum err check_part(const struct wire_put *put, size_t payload)
{
    if (put->part == 0 || put->part > BOUND_PARTS || payload != 0)
        return ERR_INVALID;
    if (put->meta.length > BOUND_PART_META_BYTES)
        return ERR_TOO_LARGE;
    if (!id128_is_none(put->upload))
        return check_chunks(put);
    return put->size != 0 || put->chunk_count != 0 || put->chunk_bytes != 0 ? ERR_INVALID : ERR_OK;
}

enum err cn_put_check_shape(const struct wire_put *put, struct slice payload)
{
    unsigned step = put->step;
    bool names_other = step == WIRE_PUT_AMEND || step == WIRE_PUT_PROTECT ||
                       step == WIRE_PUT_REWRAP || step == WIRE_PUT_RESTORE;
    bool has_multi = !names_other && !id128_is_none(put->multi);
    if (put->session == 0 || put->seq == 0 || put->seq_floor > put->seq ||
        put->condition > WIRE_CONDITION_EXISTS || step > WIRE_PUT_RESTORE ||
        (has_multi && wire_is_appended(put->multi)))
        return ERR_INVALID;
    bool has_chunks =
        (put->upload.high | put->upload.low | put->chunk_count | put->chunk_bytes) != 0;
    if (has_multi != (step == WIRE_PUT_OPEN || step == WIRE_PUT_PART || step == WIRE_PUT_COMPLETE))
        return ERR_INVALID;
    if (put->source_id.length > 0 && step != WIRE_PUT_VALUE && step != WIRE_PUT_COMPLETE)
        return ERR_INVALID;
    /* Without the condition, the wrap could be that of another value's data key. */
    if (step == WIRE_PUT_REWRAP &&
        (put->meta.length != SEALED_WRAP_BYTES || put->condition != WIRE_CONDITION_MATCH))
        return ERR_INVALID;
    if (step == WIRE_PUT_RESTORE && (put->meta.length != 0 || put->multi.low == 0))
        return ERR_INVALID;
    switch ((enum wire_put_step)step) {
    case WIRE_PUT_VALUE:
        return put->part != 0 ? ERR_INVALID : check_value(put, payload.length);
    case WIRE_PUT_PART:
        return check_part(put, payload.length);
    case WIRE_PUT_COMPLETE:
        return has_chunks ? ERR_INVALID : wire_choices_check(payload, put->part);
    case WIRE_PUT_OPEN:
    case WIRE_PUT_RESTAMP:
    case WIRE_PUT_AMEND:
    case WIRE_PUT_PROTECT:
    case WIRE_PUT_REWRAP:
    case WIRE_PUT_RESTORE:
        return has_chunks || put->part != 0 || payload.length != 0 ? ERR_INVALID : ERR_OK;
    case WIRE_PUT_APPEND:
        return put->part != 0 || put->size == 0 ? ERR_INVALID : check_value(put, payload.length);
    }
    return ERR_INVALID;
}

static enum err decide_value(struct cn_core *core, const struct cn_chain *chain,
                             struct cn_admission *admission, const struct cn_object_state *newest)
{
    enum err err = cn_condition(admission, newest);
    const struct cn_value *value = &admission->update.put.value;
    const struct cn_staged staged = {value->upload, value->chunk_count, value->chunk_bytes,
                                     value->size};
    if (err == ERR_OK && !id128_is_none(staged.upload))
        err = cn_check_upload(core, chain, &admission->update, &staged);
    return err;
}

/* The steps that keep the value of a version, and change its metadata or protection. */
static enum err decide_kept(struct cn_core *core, const struct cn_chain *chain,
                            struct cn_admission *admission, const struct wire_put *put,
                            const struct cn_object_state *newest, struct cn_object_state *ret_older)
{
    struct cn_update *update = &admission->update;
    struct origin id = wire_id_of((struct origin){put->multi.high, put->multi.low});
    bool brings_meta = put->step == WIRE_PUT_RESTAMP || put->step == WIRE_PUT_AMEND;
    bool keep_mtime = put->keep_mtime || !brings_meta;
    enum err err = origin_is_none(id) && put->step != WIRE_PUT_AMEND
                       ? cn_decide_restamp(admission, newest, keep_mtime)
                       : cn_decide_amend(core, chain, admission, id, keep_mtime, newest, ret_older);
    if (err != ERR_OK)
        return err;
    bool is_older = update->kind == WIRE_ENTRY_AMEND;
    const struct cn_object_state *version = is_older ? ret_older : newest;
    struct slice *meta = is_older ? &update->amend.value.meta : &update->put.value.meta;
    if (brings_meta)
        return cn_keep_wraps(core, version, meta);
    if (put->step == WIRE_PUT_REWRAP)
        return cn_rewrap(core, version, update->cluster_time_ms, put->meta, meta);
    *meta = version->meta;
    return ERR_OK;
}

static enum err decide(struct cn_core *core, struct cn_chain *chain, struct cn_admission *admission,
                       const struct wire_put *put, const struct cn_object_state *newest,
                       struct cn_object_state *ret_older, struct buf **ret_manifest)
{
    enum err err = cn_fence_check(core, chain, admission);
    if (err == ERR_OK && admission->is_import)
        err = cn_import_condition(core, chain, admission);
    if (err != ERR_OK)
        return err;
    switch ((enum wire_put_step)put->step) {
    case WIRE_PUT_VALUE:
        return decide_value(core, chain, admission, newest);
    case WIRE_PUT_OPEN:
        return cn_decide_open(core, chain, admission, newest);
    case WIRE_PUT_PART:
        return cn_decide_part(core, chain, admission, newest);
    case WIRE_PUT_COMPLETE:
        return cn_decide_complete(core, chain, admission, newest, ret_manifest);
    case WIRE_PUT_RESTAMP:
    case WIRE_PUT_AMEND:
    case WIRE_PUT_PROTECT:
    case WIRE_PUT_REWRAP:
        return decide_kept(core, chain, admission, put, newest, ret_older);
    case WIRE_PUT_APPEND:
        err = decide_value(core, chain, admission, newest);
        return err == ERR_OK ? cn_decide_append(core, chain, admission, newest, ret_manifest) : err;
    case WIRE_PUT_RESTORE:
        err = cn_condition(admission, newest);
        return err == ERR_OK ? cn_decide_restore(core, chain, admission, put->multi.low, ret_older)
                             : err;
    }
    IMPOSSIBLE("the shape was checked");
}

static bool needs_newest(const struct cn_core *core, const struct wire_put *put)
{
    return put->condition != WIRE_CONDITION_NONE || put->source_id.length > 0 ||
           put->step == WIRE_PUT_OPEN || put->step == WIRE_PUT_APPEND ||
           cn_step_keeps_value(put->step) ||
           cn_bucket_versioning(core, put->bucket) != WIRE_VERSIONING_OFF ||
           cn_quota_concerns(core, put->bucket);
}

static bool has_room(struct cn_core *core, const struct cn_chain *chain,
                     struct cn_admission *admission, const struct wire_put *put,
                     const struct cn_object_state *newest)
{
    if (put->step == WIRE_PUT_RESTORE && !cn_restore_admits(core, chain, admission))
        return false;
    if (!cn_quota_concerns(core, put->bucket) || put->step == WIRE_PUT_AMEND ||
        put->step == WIRE_PUT_PROTECT || put->step == WIRE_PUT_REWRAP)
        return true;
    return put->step == WIRE_PUT_RESTAMP ? cn_quota_admits(core, chain, admission, newest)
                                         : cn_version_has_room(core, chain, admission, newest);
}

/* Everything is looked up, and what is looked up is the newest accepted state. */
static void order(struct cn_core *core, struct cn_chain *chain, struct cn_admission *admission,
                  const struct wire_put *put)
{
    struct cn_object_state newest = {0};
    uint64_t limit = PLANTED(C28_PENDING_IGNORED) ? chain->committed : UINT64_MAX;
    enum err err = ERR_OK;
    if (needs_newest(core, put))
        err = cn_object_state(core, chain, put->bucket, put->key, limit, &newest);
    if (!cn_check_read(core, err))
        return;
    if (put->step == WIRE_PUT_APPEND || cn_step_keeps_value(put->step))
        cn_state_load_value(core, chain, put->bucket, put->key, &newest);
    struct buf *manifest = NULL;
    struct cn_object_state older = {0};
    err = decide(core, chain, admission, put, &newest, &older, &manifest);
    if (err == ERR_CONDITION)
        admission->update.answer.version = newest.version;
    if (manifest != NULL)
        admission->payload = manifest;
    admission->update.outcome = err;
    if (err != ERR_OK)
        admission->update.version_id = (struct origin){0};
    if (err == ERR_BUSY) {
        cn_admit_refuse(core, admission, err,
                        put->step == WIRE_PUT_RESTORE
                            ? NULL
                            : "too many versions of the key were removed just now");
    } else if (!core->is_dead &&
               (err != ERR_OK || has_room(core, chain, admission, put, &newest))) {
        if (err == ERR_OK) {
            cn_version_of_put(core, chain, admission, put->step, &newest);
            cn_retention_assign(core, &admission->update, put);
        }
        if (err != ERR_OK || cn_retention_judge(core, chain, admission)) {
            cn_admit(core, chain, admission);
            cn_session_evict(core, chain, put->session);
        }
    }
    buf_unref(manifest);
    cn_object_state_release(&newest);
    cn_object_state_release(&older);
}

void cn_put_set_body(struct cn_update *update, const struct wire_put *put)
{
    if (put->step == WIRE_PUT_OPEN) {
        update->kind = WIRE_ENTRY_OPEN;
        update->open = (struct cn_open_body){.multi = put->multi, .meta = put->meta};
    } else if (put->step == WIRE_PUT_PART) {
        update->kind = WIRE_ENTRY_PART;
        update->part.multi = put->multi;
        update->part.item = (struct wire_part){.number = put->part,
                                               .upload = put->upload,
                                               .chunk_count = put->chunk_count,
                                               .chunk_bytes = put->chunk_bytes,
                                               .size = put->size,
                                               .checksum = put->checksum,
                                               .meta = put->meta};
    } else {
        update->kind = WIRE_ENTRY_PUT;
        update->put.value = (struct cn_value){.size = put->size,
                                              .checksum = put->checksum,
                                              .meta = put->meta,
                                              .upload = put->upload,
                                              .chunk_count = put->chunk_count,
                                              .chunk_bytes = put->chunk_bytes,
                                              .part_count = put->part};
        if (put->step == WIRE_PUT_COMPLETE)
            update->put.value.multi = put->multi;
    }
}

/* By enum wire_put_step; uploads that are not complete change no object. */
static const uint8_t change_of[WIRE_PUT_RESTORE + 1] = {
    [WIRE_PUT_VALUE] = WIRE_CHANGE_PUT,         [WIRE_PUT_COMPLETE] = WIRE_CHANGE_COMPLETED,
    [WIRE_PUT_RESTAMP] = WIRE_CHANGE_RESTAMPED, [WIRE_PUT_AMEND] = WIRE_CHANGE_RESTAMPED,
    [WIRE_PUT_PROTECT] = WIRE_CHANGE_PROTECTED, [WIRE_PUT_APPEND] = WIRE_CHANGE_APPENDED,
    [WIRE_PUT_REWRAP] = WIRE_CHANGE_RESTAMPED,  [WIRE_PUT_RESTORE] = WIRE_CHANGE_PUT,
};

/* A version never changes its bytes, and owns its chunks alone (R53). */
static bool may_append(struct cn_core *core, const struct cn_admission *admission)
{
    if (cn_bucket_versioning(core, admission->update.bucket) == WIRE_VERSIONING_OFF)
        return cn_admit_level(core, admission, FEATURES_APPEND);
    return cn_admit_refuse(
        core, admission, ERR_UNSUPPORTED,
        "the bucket has versioning, and versions never change: append in an unversioned bucket");
}

void cn_recv_put(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_put *put = &event->message->u.put;
    struct cn_admission admission = {
        .conn = event->conn,
        .request = put->request,
        .epoch = put->epoch,
        .map_version = put->map_version,
        .condition = put->condition,
        .depends_on_object = put->condition != WIRE_CONDITION_NONE ||
                             put->step == WIRE_PUT_RESTAMP || put->step == WIRE_PUT_APPEND,
        .match = put->match,
        .lock = put->lock,
        .fence = put->fence,
        .session_owner = put->session_owner,
        .cause = put->cause,
        .payload = event->message->payload,
        .message = event->message,
        .meta_bytes = put->meta.length,
        .update = {.chain = put->chain,
                   .session = put->session,
                   .seq = put->seq,
                   .seq_floor = put->seq_floor,
                   .bucket = put->bucket,
                   .key = put->key,
                   .token = put->token},
    };
    cn_put_set_body(&admission.update, put);
    if (put->source_id.length > 0)
        cn_import_begin(&admission, put->source_id, put->mtime_ms, put->is_null);
    if (!cn_admit_key(core, &admission))
        return;
    enum err err = cn_put_check_shape(put, buf_slice(admission.payload));
    if (err != ERR_OK) {
        cn_refuse(core, event->conn, put->request, err, NULL, NULL);
        return;
    }
    admission.change = change_of[put->step];
    struct cn_chain *chain = cn_admit_chain(core, &admission);
    if (chain == NULL)
        return;
    bool is_restore = put->step == WIRE_PUT_RESTORE;
    bool is_looked_up = put->condition == WIRE_CONDITION_NONE || !PLANTED(R11_CONDITION_FIRST);
    if ((is_looked_up && !cn_session_is_new(core, chain, &admission)) ||
        !cn_token_is_new(core, chain, &admission) ||
        !cn_admit_room(core, chain, &admission, !is_restore))
        return;
    bool is_append = put->step == WIRE_PUT_APPEND;
    if ((is_append && !may_append(core, &admission)) ||
        (is_restore && !cn_admit_level(core, &admission, FEATURES_TAKEOVER)) ||
        (admission.is_import && !cn_import_admits(core, &admission)) ||
        (put->step == WIRE_PUT_REWRAP && (!cn_admit_level(core, &admission, FEATURES_REWRAP) ||
                                          !cn_rewrap_admit(core, &admission, put->meta))) ||
        !cn_retention_admits(core, &admission, put->bypass, put) ||
        (CN_WRITERS(core)->blocked_keys != NULL && !cn_step_keeps_value(put->step) &&
         !cn_wraps_admit(core, &admission, put->meta)))
        return;
    bool is_inline = (put->step == WIRE_PUT_VALUE || is_append) && id128_is_none(put->upload);
    if ((is_inline || put->step == WIRE_PUT_COMPLETE) &&
        checksum_bytes(buf_slice(admission.payload)) != put->checksum) {
        cn_refuse(core, event->conn, put->request, ERR_CORRUPT, NULL,
                  "the value was corrupted in transit");
        return;
    }
    order(core, chain, &admission, put);
}
