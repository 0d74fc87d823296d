#include "chainnode/core/rescue/set_aside_intents.h"

#include "base/bytes.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/txn_record.h"
#include "chainnode/core/objects/multipart.h"
#include "chainnode/core/rescue/rescue_steps.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/state.h"
#include "placement/placement.h"
#include "wire/version_id.h"

/* An earlier attempt may have moved the part to the copy (R102). */
static enum err read_part(struct cn_core *core, const struct wire_copy *copy,
                          const struct cn_txn_part *completion, uint32_t number,
                          struct cn_part *ret_part)
{
    struct cn_key key = cn_key_part(copy->chain, completion->bucket, completion->key,
                                    completion->value.multi, number);
    struct buf *value = NULL;
    enum err err = kv_get(&core->kv, CN_FAMILY_MULTI, cn_key_slice(&key), &value);
    if (err == ERR_OK && value == NULL) {
        bytes_put_u32(key.bytes, copy->number);
        err = kv_get(&core->kv, CN_FAMILY_MULTI, cn_key_slice(&key), &value);
    }
    if (err != ERR_OK || value == NULL)
        return err == ERR_OK ? ERR_NOT_FOUND : err;
    err = cn_part_row_decode(buf_slice(value), ret_part) ? ERR_OK : ERR_CORRUPT;
    if (err == ERR_OK)
        ret_part->part.meta = cn_arena_keep(core, ret_part->part.meta);
    buf_unref(value);
    return err;
}

/* Reads by key, because a scan may end early without an error (R38). ERR_NOT_FOUND: the parts are
 * gone, because the completion was resolved. */
static enum err read_manifest(struct cn_core *core, const struct wire_copy *copy,
                              const struct cn_txn_part *completion, struct cn_object_row *row,
                              struct buf **ret_manifest)
{
    struct cn_parts *parts = cn_arena_alloc(core, sizeof *parts);
    memset(parts, 0, sizeof *parts);
    for (uint32_t i = 0; i < row->part_count; i++) {
        uint32_t number = wire_choice_at(completion->payload, i).number;
        struct cn_part *part = cn_arena_alloc(core, sizeof *part);
        enum err err = read_part(core, copy, completion, number, part);
        if (err != ERR_OK)
            return err;
        parts->items[number] = part;
    }
    *ret_manifest = cn_manifest_of_parts(parts, completion->payload, row->part_count, &row->size);
    return *ret_manifest != NULL ? ERR_OK : ERR_NOT_FOUND;
}

/* False: a part of a completion cannot be read. */
static bool set_put_aside(struct cn_core *core, struct wire_copy *copy, struct origin version,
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
    struct buf *payload = NULL;
    enum err err = ERR_OK;
    if (part->action == WIRE_ACTION_COMPLETE)
        err = read_manifest(core, copy, part, &row, &payload);
    else
        payload = buf_copy(part->payload);
    if (err != ERR_OK && err != ERR_NOT_FOUND && err != ERR_CORRUPT)
        cn_disk_failed(core, err);
    if (err != ERR_OK)
        return err == ERR_NOT_FOUND;
    struct cn_key key = cn_key_multi(copy->number, part->bucket, part->key,
                                     (struct id128){version.epoch, version.lsn});
    cn_version_row_put(batch, &key, &row, payload);
    buf_unref(payload);
    cn_job_count(core, copy, &key, &row);
    return true;
}

bool cn_set_aside_intents(struct cn_core *core, struct cn_set_aside *aside, struct slice key,
                          struct origin version, struct slice value, struct kv_batch *batch)
{
    struct cn_txn_record record;
    if (!cn_txn_record_decode(key, value, &record))
        return false;
    bool has_read_all = true;
    for (uint32_t i = 0; i < record.parts_count && !PLANTED(R83_INTENT_NOT_SET_ASIDE); i++) {
        const struct cn_txn_part *part = &record.parts[i];
        if ((part->action == WIRE_ACTION_PUT || part->action == WIRE_ACTION_COMPLETE) &&
            pl_chain_after(part->bucket, part->key, cn_chains_founded(core), aside->splits) ==
                aside->copy.chain)
            has_read_all = set_put_aside(core, &aside->copy, version, part, batch) && has_read_all;
    }
    cn_txn_record_release(&record);
    return has_read_all;
}
