#include "chainnode/core/write/recv_stage.h"

#include "base/features.h"
#include "base/hash.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/chunks/upload_owner.h"
#include "chainnode/core/chunks/upload_state.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/structs.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/write/admission.h"
#include "chainnode/core/write/quota.h"
#include "chainnode/core/write/recv_version.h"
#include "wire/chunk_blocks.h"

/* The chunk is accepted already: wait with it, or it is committed. */
static void answer_staged(struct cn_core *core, struct cn_chain *chain,
                          const struct cn_admission *admission)
{
    const struct cn_update *update = &admission->update;
    struct origin none = {0};
    struct cn_entry *entry = cn_index_stage(core, chain, update->stage.upload, update->stage.index);
    if (entry != NULL && entry->update.origin.lsn > chain->committed)
        cn_entry_add_waiter(entry, admission->conn, admission->request);
    else
        cn_updated(core, chain, admission->conn, admission->request, ERR_OK, none, none);
}

static bool is_current_value(struct cn_core *core, const struct cn_chain *chain,
                             const struct cn_update *update)
{
    struct cn_object_state newest;
    enum err err = cn_object_state(core, chain, update->bucket, update->key, UINT64_MAX, &newest);
    if (err != ERR_OK && err != ERR_CORRUPT)
        cn_disk_failed(core, err);
    struct cn_references references = cn_references_of_value(&newest);
    struct cn_reference wanted = {.upload = update->stage.upload};
    bool is_found = err == ERR_OK && newest.exists && cn_references_find(&references, wanted);
    cn_object_state_release(&newest);
    return is_found;
}

/* A late copy of a chunk whose upload was published, as an object or as a part, must not open the
 * upload again: collecting that one would take the chunks with it. An upload that is not open and
 * still has the chunk was published (or is being purged: nobody needs the copy then). If this disk
 * has lost the chunk, the key's value usually tells; upload_owner.h covers the other cases. */
static bool is_published(struct cn_core *core, const struct cn_chain *chain,
                         const struct cn_update *update)
{
    struct cn_key key = cn_key_chunk(chain->id, update->stage.upload, update->stage.index);
    struct buf *chunk = NULL;
    enum err err = kv_get(&core->kv, CN_FAMILY_CHUNKS, cn_key_slice(&key), &chunk);
    /* A chunk that is here and cannot be read is here. */
    if (err != ERR_OK && err != ERR_CORRUPT)
        cn_disk_failed(core, err);
    bool is_here = (chunk != NULL || err == ERR_CORRUPT || is_current_value(core, chain, update)) &&
                   !PLANTED(D18_LATE_CHUNK_OPENS);
    buf_unref(chunk);
    return is_here;
}

/* Fixes the outcome. True: an entry is to be ordered; false: answered already. */
static bool decide_stage(struct cn_core *core, struct cn_chain *chain,
                         struct cn_admission *admission)
{
    struct cn_update *update = &admission->update;
    struct cn_upload_state upload;
    if (!cn_check_read(core, cn_upload_state(core, chain, update->stage.upload, &upload)))
        return false;
    uint64_t length = admission->payload->length;
    update->outcome = ERR_OK;
    bool is_new = true;
    if (upload.is_open && update->stage.index < upload.count) {
        is_new = false;
    } else if (upload.is_open) {
        bool is_same = upload.bucket == update->bucket && slice_equal(upload.key, update->key);
        update->stage.chunk_bytes = upload.chunk_bytes;
        update->stage.staged_bytes = upload.bytes + length;
        /* All chunks but the last have the first one's size. */
        bool is_regular = upload.bytes == (uint64_t)upload.count * upload.chunk_bytes &&
                          length <= upload.chunk_bytes;
        if (!is_same)
            update->outcome = ERR_UPLOAD_GONE;
        else if (update->stage.index > upload.count || !is_regular)
            update->outcome = ERR_UPLOAD_ORDER;
    } else if (upload.is_published || is_published(core, chain, update)) {
        is_new = false;
    } else if (update->stage.index != 0) {
        update->outcome = ERR_UPLOAD_GONE;
    } else {
        update->stage.chunk_bytes = (uint32_t)length;
        update->stage.staged_bytes = length;
    }
    cn_upload_state_release(&upload);
    if (!is_new && !core->is_dead)
        answer_staged(core, chain, admission);
    return is_new && !core->is_dead;
}

static bool has_room(struct cn_core *core, const struct cn_chain *chain,
                     struct cn_admission *admission)
{
    const struct cn_update *update = &admission->update;
    struct cn_object_state newest;
    if (update->outcome != ERR_OK || !cn_quota_concerns(core, update->bucket))
        return true;
    enum err err = cn_object_state(core, chain, update->bucket, update->key, UINT64_MAX, &newest);
    bool is_admitted =
        cn_check_read(core, err) && cn_version_has_room(core, chain, admission, &newest);
    cn_object_state_release(&newest);
    return is_admitted;
}

void cn_recv_stage(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_stage *stage = &event->message->u.stage;
    struct cn_admission admission = {
        .conn = event->conn,
        .request = stage->request,
        .epoch = stage->epoch,
        .map_version = stage->map_version,
        .payload = event->message->payload,
        .message = event->message,
        .update = {.chain = stage->chain,
                   .kind = WIRE_ENTRY_STAGE,
                   .bucket = stage->bucket,
                   .key = stage->key,
                   .stage = {.upload = stage->upload,
                             .index = stage->index,
                             .checksum = stage->checksum}},
    };
    if (!cn_admit_key(core, &admission))
        return;
    size_t length = admission.payload == NULL ? 0 : admission.payload->length;
    if (length == 0 || id128_is_none(stage->upload) || stage->index >= BOUND_CHUNKS ||
        length > BOUND_CHUNK_BYTES) {
        cn_refuse(core, event->conn, stage->request,
                  length > BOUND_CHUNK_BYTES ? ERR_TOO_LARGE : ERR_INVALID, NULL, NULL);
        return;
    }
    struct cn_chain *chain = cn_admit_chain(core, &admission);
    if (chain == NULL || !cn_admit_room(core, chain, &admission, true))
        return;
    /* R67: the table is built first, so the check below vouches for the bytes that it describes. */
    uint8_t table[WIRE_BLOCK_TABLE_BYTES_MAX];
    if (core->features >= FEATURES_BLOCK_CHECKSUMS)
        admission.update.stage.block_table = wire_block_table_build(
            (struct wire_chunk_id){stage->upload, stage->index}, buf_slice(admission.payload),
            stage->checksum, core->options.block_bytes, table);
    if (checksum_bytes(buf_slice(admission.payload)) != stage->checksum) {
        cn_refuse(core, event->conn, stage->request, ERR_CORRUPT, NULL,
                  "the chunk was corrupted in transit");
        return;
    }
    if (decide_stage(core, chain, &admission) && has_room(core, chain, &admission))
        cn_admit(core, chain, &admission);
}

void cn_recv_abort(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_abort *request = &event->message->u.abort;
    struct cn_admission admission = {
        .conn = event->conn,
        .request = request->request,
        .epoch = request->epoch,
        .map_version = request->map_version,
        .update = {.chain = request->chain,
                   .kind = WIRE_ENTRY_ABORT,
                   .bucket = request->bucket,
                   .key = request->key,
                   .abort.upload = request->upload},
    };
    if (!cn_admit_key(core, &admission))
        return;
    if (id128_is_none(request->upload)) {
        cn_refuse(core, event->conn, request->request, ERR_INVALID, NULL, NULL);
        return;
    }
    struct cn_chain *chain = cn_admit_chain(core, &admission);
    if (chain == NULL || !cn_admit_room(core, chain, &admission, false))
        return;
    struct cn_upload_state upload;
    if (!cn_check_read(core, cn_upload_state(core, chain, request->upload, &upload)))
        return;
    if (!upload.is_open ||
        cn_upload_may_have_owner(core, chain, upload.bucket, upload.key, request->upload, NULL))
        admission.update.outcome = ERR_UPLOAD_GONE; /* published, aborted or never begun */
    cn_upload_state_release(&upload);
    if (!core->is_dead)
        cn_admit(core, chain, &admission);
}
