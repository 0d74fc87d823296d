#include "chainnode/core/chunks/release.h"

#include "chainnode/core/chunks/purge.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/state/effects.h"

void cn_give_away_upload(struct cn_core *core, const struct cn_update *update, struct id128 id,
                         struct kv_batch *batch)
{
    if (id128_is_none(id))
        return;
    cn_purge_row_put(batch, update->chain, id, update->origin.lsn);
    cn_purge_add(core, update->chain, id, update->origin.lsn);
}

void cn_give_away_value(struct cn_core *core, const struct cn_update *update,
                        const struct cn_object_state *value, struct kv_batch *batch)
{
    cn_give_away_upload(core, update, value->upload, batch);
    if (value->part_count == 0)
        return;
    struct wire_manifest manifest = wire_manifest_of(buf_slice(value->payload));
    struct wire_part part;
    enum err err;
    while ((err = wire_manifest_next(&manifest, &part)) == ERR_OK)
        cn_give_away_upload(core, update, part.upload, batch);
    if (err != ERR_NOT_FOUND)
        cn_disk_failed(core, ERR_CORRUPT);
}

static struct id128 first_upload(const struct cn_object_state *value)
{
    struct wire_manifest manifest = wire_manifest_of(buf_slice(value->payload));
    struct wire_part part;
    while (value->part_count != 0 && wire_manifest_next(&manifest, &part) == ERR_OK)
        if (!id128_is_none(part.upload))
            return part.upload;
    return value->upload;
}

bool cn_is_same_value(const struct cn_object_state *a, const struct cn_object_state *b)
{
    if (PLANTED(D18_RESTAMP_PURGES) || !a->exists || !b->exists)
        return false;
    if ((wire_is_appended(a->multi) || wire_is_appended(b->multi)) &&
        !PLANTED(R58_CHUNKS_GIVEN_AWAY))
        return id128_equal(first_upload(a), first_upload(b));
    if (!id128_equal(a->upload, b->upload) || a->part_count != b->part_count)
        return false;
    return a->part_count == 0 || slice_equal(buf_slice(a->payload), buf_slice(b->payload));
}

bool cn_may_be_newer(const struct cn_chain *chain, const struct cn_update *update)
{
    return update->origin.lsn <= chain->content.copied_lsn && !PLANTED(D18_NEWER_PURGED);
}

struct cn_row_facts cn_facts_of(const struct cn_object_state *state)
{
    bool is_shown = (state->kind & CN_VERSION_SHOWN) != 0;
    return (struct cn_row_facts){state->version, state->checksum, is_shown ? 0 : state->size};
}
