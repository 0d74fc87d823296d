#include "chainnode/core/rescue/set_aside_intents.h"

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/txn_record.h"
#include "chainnode/core/objects/multipart.h"
#include "chainnode/core/replica/structs.h"
#include "chainnode/core/rescue/rescue_steps.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/state.h"
#include "placement/placement.h"
#include "wire/version_id.h"

/* NULL: the parts are gone, because the completion was resolved. */
static struct buf *manifest_of(struct cn_core *core, uint32_t chain, const struct cn_txn_part *part,
                               struct cn_object_row *row)
{
    const struct cn_multi_name name = {part->bucket, part->key, part->value.multi};
    struct cn_parts *parts;
    if (cn_parts_collect(core, cn_chain_get(core, chain), &name, 0, &parts) != ERR_OK) {
        CN_RESCUE(core)->job.is_incomplete = true;
        return NULL;
    }
    return cn_manifest_of_parts(parts, part->payload, row->part_count, &row->size);
}

static void set_put_aside(struct cn_core *core, struct wire_copy *copy, struct origin version,
                          const struct cn_txn_part *part, struct kv_batch *batch)
{
    const struct cn_value *value = &part->value;
    struct cn_object_row row = {
        .version = version,
        .made = version,
        .kind = part->version_kind == WIRE_VERSION_THERE ? CN_VERSION_HAS
                                                         : CN_VERSION_HAS | CN_VERSION_NULL,
        .size = value->size,
        .checksum = value->checksum,
        .mtime_ms = part->mtime_ms,
        .meta = value->meta,
        .upload = value->upload,
        .chunk_count = value->chunk_count,
        .chunk_bytes = value->chunk_bytes,
        .part_count = value->part_count,
        .multi = value->multi,
        .protection = value->protection,
        .retain_ms = value->retain_ms,
    };
    struct buf *payload = part->action == WIRE_ACTION_COMPLETE
                              ? manifest_of(core, copy->chain, part, &row)
                              : buf_copy(part->payload);
    if (payload == NULL)
        return;
    struct cn_key key = cn_key_multi(copy->number, part->bucket, part->key,
                                     (struct id128){version.epoch, version.lsn});
    cn_version_row_put(batch, &key, &row, payload);
    buf_unref(payload);
    cn_job_count(core, copy, &key, &row);
}

bool cn_set_aside_intents(struct cn_core *core, struct cn_set_aside *aside, struct slice key,
                          struct origin version, struct slice value, struct kv_batch *batch)
{
    struct cn_txn_record record;
    if (!cn_txn_record_decode(key, value, &record))
        return false;
    for (uint32_t i = 0; i < record.parts_count && !PLANTED(R83_INTENT_NOT_SET_ASIDE); i++) {
        const struct cn_txn_part *part = &record.parts[i];
        if ((part->action == WIRE_ACTION_PUT || part->action == WIRE_ACTION_COMPLETE) &&
            pl_chain_after(part->bucket, part->key, cn_chains_founded(core), aside->splits) ==
                aside->copy.chain)
            set_put_aside(core, &aside->copy, version, part, batch);
    }
    cn_txn_record_release(&record);
    return true;
}
