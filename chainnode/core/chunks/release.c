#include "chainnode/core/chunks/release.h"

#include "base/bytes.h"
#include "chainnode/core/chunks/purge.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/format/coding_record.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/state/effects.h"

void cn_release_upload(struct cn_core *core, const struct cn_update *update, struct id128 upload,
                       struct kv_batch *batch)
{
    if (id128_is_none(upload))
        return;
    cn_purge_row_put(batch, update->chain, upload, update->origin.lsn);
    cn_purge_add(core, update->chain, upload, update->origin.lsn);
}

void cn_release_value(struct cn_core *core, const struct cn_update *update,
                      const struct cn_object_state *value, struct kv_batch *batch)
{
    struct cn_references references = cn_references_of_value(value);
    struct cn_reference reference;
    while (cn_references_next(&references, &reference))
        cn_release_upload(core, update, reference.upload, batch);
    if (references.is_corrupt)
        cn_disk_failed(core, ERR_CORRUPT);
}

/* ERR_OK: there is one. ERR_NOT_FOUND: there is none. */
static enum err find_purge(const struct cn_core *core, uint32_t chain, struct id128 upload)
{
    struct cn_key key = cn_key_upload(chain, upload);
    struct buf *record;
    enum err err = kv_get(&core->kv, CN_FAMILY_PURGE, cn_key_slice(&key), &record);
    bool is_absent = err == ERR_OK && record == NULL;
    buf_unref(record);
    return is_absent ? ERR_NOT_FOUND : err;
}

bool cn_is_released(const struct cn_core *core, uint32_t chain, struct id128 upload)
{
    return find_purge(core, chain, upload) == ERR_OK;
}

bool cn_may_be_released(const struct cn_core *core, uint32_t chain, struct id128 upload)
{
    return find_purge(core, chain, upload) != ERR_NOT_FOUND;
}

void cn_release_follow_attempt(struct cn_core *core, struct slice key, uint32_t to,
                               struct kv_batch *batch)
{
    struct cn_attempt attempt;
    if (!cn_attempt_key_decode(key, &attempt))
        return;
    enum err err = find_purge(core, bytes_get_u32(key.data), attempt.upload);
    if (err == ERR_NOT_FOUND || !cn_check_read(core, err))
        return;
    cn_purge_row_put(batch, to, attempt.upload, 0);
    cn_purge_add(core, to, attempt.upload, 0);
}

bool cn_op_ends_chunks(const struct kv_op *op, struct cn_key *buffer, struct slice *ret_end)
{
    struct id128 upload;
    if (op->family == CN_FAMILY_CHUNKS && op->kind == KV_OP_DELETE_RANGE) {
        *ret_end = op->value;
        return true;
    }
    if (op->family != CN_FAMILY_PURGE || op->kind != KV_OP_PUT || !cn_purge_key(op->key, &upload))
        return false;
    *buffer = cn_key_chunk(bytes_get_u32(op->key.data), upload, UINT32_MAX);
    *ret_end = cn_key_slice(buffer);
    return true;
}
