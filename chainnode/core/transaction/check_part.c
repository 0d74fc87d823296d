#include "chainnode/core/transaction/check_part.h"

#include "base/hash.h"
#include "chainnode/core/chunks/upload_state.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/retention.h"
#include "chainnode/core/objects/versions.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/update/update_wire.h"
#include "chainnode/core/write/admission.h"
#include "chainnode/core/write/fence.h"
#include "chainnode/core/write/quota.h"
#include "chainnode/core/write/recv_multipart.h"
#include "chainnode/core/write/recv_put.h"
#include "chainnode/core/write/recv_version.h"
#include "chainnode/core/write/rewrap.h"
#include "wire/transaction.h"
#include "wire/version_id.h"

/* One part, in the forms that the checks of plain requests take. */
struct trial {
    struct cn_core *core;
    struct cn_chain *chain;
    const struct wire_txn_part *part;
    struct wire_put put;
    struct cn_admission admission;
    struct cn_object_state newest;
};

static bool brings_value(const struct wire_txn_part *part)
{
    return part->action == WIRE_ACTION_PUT || part->action == WIRE_ACTION_COMPLETE;
}

static bool is_removal(const struct wire_txn_part *part)
{
    return part->action == WIRE_ACTION_DELETE && part->condition == WIRE_CONDITION_THAT;
}

static void begin_put(struct trial *trial, const struct cn_update *request)
{
    const struct wire_txn_part *part = trial->part;
    bool is_complete = part->action == WIRE_ACTION_COMPLETE;
    trial->put = (struct wire_put){
        .session = request->session,
        .seq = request->seq,
        .step = is_complete ? WIRE_PUT_COMPLETE : WIRE_PUT_VALUE,
        .condition = part->condition,
        .size = part->size,
        .checksum = part->checksum,
        .meta = part->meta,
        .upload = part->upload,
        .chunk_count = part->chunk_count,
        .chunk_bytes = part->chunk_bytes,
        .multi = part->multi,
        .part = part->part,
        .protection = part->protection,
        .retain_ms = part->retain_ms,
    };
    cn_put_set_body(&trial->admission.update, &trial->put);
    trial->admission.change = is_complete ? WIRE_CHANGE_COMPLETED : WIRE_CHANGE_PUT;
}

static void begin_delete(struct trial *trial)
{
    const struct wire_txn_part *part = trial->part;
    uint8_t kind = cn_version_kind(trial->core, part->bucket);
    trial->admission.update.kind = WIRE_ENTRY_DELETE;
    if (is_removal(part))
        cn_removal_begin(&trial->admission, part->match, part->multi);
    else if (kind != 0)
        trial->admission.new_version = kind | WIRE_VERSION_MARKER;
}

static void begin(struct trial *trial, const struct cn_admission *request, struct buf *payload,
                  const struct cn_txn_record *record)
{
    const struct wire_txn_part *part = trial->part;
    trial->admission = (struct cn_admission){
        .conn = request->conn,
        .request = request->request,
        .epoch = request->epoch,
        .map_version = request->map_version,
        .message = request->message,
        .is_trial = true,
        .condition = part->condition,
        .depends_on_object = !is_removal(part) && (part->condition != WIRE_CONDITION_NONE ||
                                                   part->action == WIRE_ACTION_DELETE),
        .match = part->match,
        .lock = part->lock,
        .fence = part->fence,
        .payload = payload,
        .meta_bytes = part->meta.length,
        .update = {.kind = WIRE_ENTRY_NOTE,
                   .chain = request->update.chain,
                   .bucket = part->bucket,
                   .key = part->key},
    };
    for (uint32_t i = 0; i < record->parts_count; i++) {
        if (record->parts[i].bucket != part->bucket)
            continue;
        trial->admission.earlier_adds.objects += record->parts[i].adds.objects;
        trial->admission.earlier_adds.bytes += record->parts[i].adds.bytes;
    }
    if (brings_value(part))
        begin_put(trial, &request->update);
    else if (part->action == WIRE_ACTION_DELETE)
        begin_delete(trial);
}

static enum err check_shape(const struct trial *trial)
{
    const struct wire_txn_part *part = trial->part;
    if (brings_value(part))
        return cn_put_check_shape(&trial->put, buf_slice(trial->admission.payload));
    bool is_known = is_removal(part) ? !origin_is_none(trial->admission.match)
                                     : part->action <= WIRE_ACTION_DELETE &&
                                           part->condition <= WIRE_CONDITION_EXISTS;
    return is_known && part->payload_bytes == 0 ? ERR_OK : ERR_INVALID;
}

/* Everything that does not depend on the key's state. */
static bool admit(struct trial *trial)
{
    struct cn_admission *admission = &trial->admission;
    const struct wire_txn_part *part = trial->part;
    if (!cn_admit_key(trial->core, admission))
        return false;
    enum err err = check_shape(trial);
    if (err != ERR_OK)
        return cn_admit_refuse(trial->core, admission, err, NULL);
    if (brings_value(part) && id128_is_none(part->upload) &&
        checksum_bytes(buf_slice(admission->payload)) != part->checksum)
        return cn_admit_refuse(trial->core, admission, ERR_CORRUPT,
                               "the value was corrupted in transit");
    trial->chain = cn_admit_chain(trial->core, admission);
    if (trial->chain == NULL ||
        !cn_admit_room(trial->core, trial->chain, admission, brings_value(part)))
        return false;
    /* R184: the deletion may have found the bucket empty already. */
    if (cn_bucket_state(trial->core, part->bucket, 0) == ERR_BUCKET_DELETING)
        return cn_admit_refuse(trial->core, admission, ERR_BUCKET_DELETING, NULL);
    return cn_retention_admits(trial->core, admission, part->bypass,
                               brings_value(part) ? &trial->put : NULL) &&
           (!brings_value(part) || cn_wraps_admit(trial->core, admission, part->meta));
}

/* An object from before versioning will be copied into its null version (D47). */
static void check_null_version(struct trial *trial)
{
    const struct wire_txn_part *part = trial->part;
    if (part->action == WIRE_ACTION_CHECK || !trial->newest.exists || trial->newest.kind != 0 ||
        cn_version_kind(trial->core, part->bucket) == 0)
        return;
    cn_state_load_value(trial->core, trial->chain, part->bucket, part->key, &trial->newest);
    trial->admission.has_corrupt_value |= cn_object_state_is_corrupt(&trial->newest);
}

static enum err decide_object(struct trial *trial)
{
    const struct wire_txn_part *part = trial->part;
    struct cn_admission *admission = &trial->admission;
    enum err err =
        PLANTED(R77_CONDITION_IGNORED) ? ERR_OK : cn_condition(admission, &trial->newest);
    if (err != ERR_OK) {
        admission->update.answer.version = trial->newest.version;
    } else if (part->action == WIRE_ACTION_COMPLETE) {
        struct buf *manifest = NULL;
        err = cn_decide_complete(trial->core, trial->chain, admission, &trial->newest, &manifest);
        buf_unref(manifest);
    } else if (part->action == WIRE_ACTION_PUT && !id128_is_none(part->upload)) {
        const struct cn_staged staged = {part->upload, part->chunk_count, part->chunk_bytes,
                                         part->size};
        err = cn_check_upload(trial->core, trial->chain, &admission->update, &staged);
    }
    return err;
}

static bool check_removal(struct trial *trial)
{
    struct cn_object_state next = {0};
    enum err err = cn_decide_removal(trial->core, trial->chain, &trial->admission, &next);
    trial->admission.update.outcome = err == ERR_NO_KEY ? ERR_OK : err;
    bool is_decided = err == ERR_BUSY
                          ? cn_admit_refuse(trial->core, &trial->admission, err,
                                            "too many versions of the key were removed just now")
                          : cn_retention_judge(trial->core, trial->chain, &trial->admission);
    cn_object_state_release(&next);
    return is_decided;
}

/* Fixes the outcome. False: there is none, as for cn_txn_check_part. */
static bool decide(struct trial *trial)
{
    struct cn_admission *admission = &trial->admission;
    struct cn_update *update = &admission->update;
    update->outcome = cn_fence_check(trial->core, trial->chain, admission);
    if (update->outcome != ERR_OK)
        return true;
    check_null_version(trial);
    if (is_removal(trial->part))
        return check_removal(trial);
    update->outcome = decide_object(trial);
    if (update->outcome != ERR_OK || trial->part->action == WIRE_ACTION_CHECK)
        return true;
    if (!brings_value(trial->part))
        return cn_quota_admits(trial->core, trial->chain, admission, &trial->newest);
    cn_retention_assign(trial->core, update, &trial->put);
    return cn_version_has_room(trial->core, trial->chain, admission, &trial->newest);
}

static bool look_up(struct trial *trial)
{
    const struct wire_txn_part *part = trial->part;
    if (part->condition == WIRE_CONDITION_NONE && cn_version_kind(trial->core, part->bucket) == 0 &&
        !cn_quota_concerns(trial->core, part->bucket))
        return true;
    enum err err = cn_object_state(trial->core, trial->chain, part->bucket, part->key, UINT64_MAX,
                                   &trial->newest);
    return cn_check_read(trial->core, err);
}

static struct cn_txn_part checked_part(const struct trial *trial, struct slice payload)
{
    const struct wire_txn_part *part = trial->part;
    const struct cn_update *update = &trial->admission.update;
    struct cn_txn_part checked = {
        .action = part->action,
        .cause = part->cause,
        .version_kind = cn_version_kind(trial->core, part->bucket),
        .bypasses_governance = update->bypasses_governance,
        .bucket = part->bucket,
        .key = part->key,
        .payload = payload,
        .mtime_ms = trial->core->wall_ms,
        .cluster_time_ms = update->cluster_time_ms,
        .adds = trial->admission.adds,
    };
    /* Lifecycle rules age a version by the time of its successor, so no writer may choose that. */
    if (part->mtime_ms != 0 && part->mtime_ms < checked.mtime_ms && checked.version_kind == 0)
        checked.mtime_ms = part->mtime_ms;
    if (brings_value(part))
        checked.value = update->put.value;
    if (is_removal(part))
        checked.removed = trial->admission.match;
    if (part->lock.length > 0)
        checked.fence_hash = cn_intent_hash_of_fence(trial->core, part->bucket, part->lock);
    return checked;
}

bool cn_txn_check_part(struct cn_core *core, struct cn_admission *request,
                       const struct wire_txn_part *part, struct buf *payload,
                       struct cn_txn_record *record)
{
    struct trial trial = {.core = core, .part = part};
    begin(&trial, request, payload, record);
    bool is_decided = admit(&trial) && look_up(&trial) && decide(&trial) && !core->is_dead;
    cn_object_state_release(&trial.newest);
    if (!is_decided || !cn_admit_value(core, trial.chain, &trial.admission))
        return false;
    const struct cn_update *update = &trial.admission.update;
    request->update.outcome = update->outcome;
    if (update->outcome == ERR_OK)
        record->parts[record->parts_count++] = checked_part(&trial, buf_slice(payload));
    else
        request->update.answer.version =
            wire_txn_failure(record->parts_count, cn_update_current(update));
    return true;
}
