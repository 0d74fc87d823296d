#include "chainnode/core/chunks/upload_state.h"

#include "base/planted.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/index.h"

/* Publishing: every chunk is there, and they are the ones that the client means. Chunks that are
 * not committed yet count, because they precede this entry in the log (R181). */
enum err cn_check_upload(struct cn_core *core, const struct cn_chain *chain,
                         const struct cn_update *update, const struct cn_staged *staged)
{
    struct cn_upload_state upload;
    enum err err = cn_upload_state(core, chain, staged->upload, &upload);
    if (!cn_check_read(core, err))
        return err;
    if (!upload.is_open || upload.bucket != update->bucket || !slice_equal(upload.key, update->key))
        err = ERR_UPLOAD_GONE;
    else if ((upload.count != staged->chunk_count || upload.bytes != staged->size ||
              upload.chunk_bytes != staged->chunk_bytes) &&
             !PLANTED(R181_CHUNKS_NOT_COUNTED))
        err = ERR_UPLOAD_ORDER;
    cn_upload_state_release(&upload);
    return err;
}

enum err cn_upload_state(struct cn_core *core, const struct cn_chain *chain, struct id128 id,
                         struct cn_upload_state *ret_state)
{
    *ret_state = (struct cn_upload_state){0};
    const struct cn_entry *entry = cn_index_upload(core, chain, id, UINT64_MAX);
    if (entry != NULL) {
        const struct cn_update *update = &entry->update;
        ret_state->is_published = update->kind != WIRE_ENTRY_ABORT;
        if (update->kind == WIRE_ENTRY_STAGE)
            *ret_state = (struct cn_upload_state){
                .is_open = true,
                .bucket = update->bucket,
                .key = update->key,
                .count = update->stage.index + 1,
                .chunk_bytes = update->stage.chunk_bytes,
                .bytes = update->stage.staged_bytes,
                .lsn = update->origin.lsn,
            };
        return ERR_OK;
    }
    struct cn_key key = cn_key_upload(chain->id, id);
    struct buf *value;
    enum err err = kv_get(&core->kv, CN_FAMILY_UPLOADS, cn_key_slice(&key), &value);
    if (err != ERR_OK || value == NULL)
        return err;
    struct cn_upload_row row;
    if (!cn_upload_row_decode(buf_slice(value), &row)) {
        buf_unref(value);
        return ERR_CORRUPT;
    }
    *ret_state = (struct cn_upload_state){
        .is_open = true,
        .bucket = row.bucket,
        .key = row.key,
        .count = row.count,
        .chunk_bytes = row.chunk_bytes,
        .bytes = row.bytes,
        .lsn = row.lsn,
        .backing = value,
    };
    return ERR_OK;
}

void cn_upload_state_release(struct cn_upload_state *state)
{
    buf_unref(state->backing);
    *state = (struct cn_upload_state){0};
}
