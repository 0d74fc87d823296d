#include "chainnode/core/objects/object.h"

#include "base/hash.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/format/object_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/skip_corrupt.h"
#include "chainnode/core/types/spaces.h"
#include "wire/version_id.h"

void cn_object_state_of(const struct cn_entry *entry, struct cn_object_state *ret_state)
{
    const struct cn_update *update = &entry->update;
    static const struct cn_value no_value;
    const struct cn_value *value = entry->refs.value != NULL ? entry->refs.value : &no_value;
    *ret_state = (struct cn_object_state){
        .exists = entry->refs.value != NULL,
        .version = update->origin,
        .size = value->size,
        .checksum = value->checksum,
        .mtime_ms = update->mtime_ms,
        .source_id = update->source_id,
        .upload = value->upload,
        .chunk_count = value->chunk_count,
        .chunk_bytes = value->chunk_bytes,
        .part_count = value->part_count,
        .multi = value->multi,
        .protection = value->protection,
        .retain_ms = value->retain_ms,
        .born = value->born,
        .meta = value->meta,
        .payload = buf_ref(entry->payload),
    };
    if (!cn_update_has_version(update))
        return;
    bool is_null = update->kind == WIRE_ENTRY_UNCOVER
                       ? (update->uncover.next & WIRE_VERSION_NULL) != 0
                       : wire_id_is_null(update->version_id);
    ret_state->kind =
        (uint8_t)(CN_VERSION_HAS | CN_VERSION_SHOWN | (is_null ? CN_VERSION_NULL : 0));
    ret_state->made = origin_is_none(value->made) ? update->origin : value->made;
}

struct origin cn_needed_from(const struct cn_object_state *state, bool is_last)
{
    return is_last && !origin_is_none(state->born) ? state->born : state->version;
}

struct origin cn_birth_of(const struct cn_object_state *state)
{
    return cn_value_has_chunks(state) ? cn_needed_from(state, true) : (struct origin){0};
}

struct cn_value cn_value_of(const struct cn_object_state *state, struct slice meta)
{
    return (struct cn_value){
        .size = state->size,
        .checksum = state->checksum,
        .meta = meta,
        .upload = state->upload,
        .chunk_count = state->chunk_count,
        .chunk_bytes = state->chunk_bytes,
        .part_count = state->part_count,
        .multi = state->multi,
        .protection = state->protection,
        .retain_ms = state->retain_ms,
        .born = cn_birth_of(state),
    };
}

void cn_object_state_release(struct cn_object_state *state)
{
    buf_unref(state->payload);
    buf_unref(state->row);
    *state = (struct cn_object_state){0};
}

bool cn_object_state_of_row(struct buf *value, struct cn_object_state *ret_state)
{
    struct cn_object_row row;
    if (!cn_object_row_decode(buf_slice(value), &row)) {
        buf_unref(value);
        return false;
    }
    *ret_state = (struct cn_object_state){
        .exists = true,
        .version = row.version,
        .size = row.size,
        .checksum = row.checksum,
        .mtime_ms = row.mtime_ms,
        .source_id = row.source_id,
        .upload = row.upload,
        .chunk_count = row.chunk_count,
        .chunk_bytes = row.chunk_bytes,
        .part_count = row.part_count,
        .multi = row.multi,
        .kind = row.kind,
        .marks = row.marks,
        .made = row.made,
        .protection = row.protection,
        .retain_ms = row.retain_ms,
        .born = row.born,
        .meta = row.meta,
        .payload = buf_view(value, row.value_offset, value->length - row.value_offset),
        .row = value,
    };
    return true;
}

void cn_object_state_put(struct kv_batch *batch, const struct cn_key *key,
                         const struct cn_object_state *state)
{
    struct cn_object_row row = {
        .version = state->version,
        .size = state->size,
        .checksum = state->checksum,
        .mtime_ms = state->mtime_ms,
        .source_id = state->source_id,
        .upload = state->upload,
        .chunk_count = state->chunk_count,
        .chunk_bytes = state->chunk_bytes,
        .part_count = state->part_count,
        .multi = state->multi,
        .meta = state->meta,
        .kind = state->kind,
        .marks = state->marks,
        .made = state->made,
        .born = state->born,
        .protection = state->protection,
        .retain_ms = state->retain_ms,
    };
    cn_version_row_put(batch, key, &row, state->payload);
}

bool cn_object_state_lacks_value(const struct cn_object_state *state)
{
    return state->size > 0 && id128_is_none(state->upload) && buf_slice(state->payload).length == 0;
}

bool cn_object_state_is_corrupt(const struct cn_object_state *state)
{
    struct slice bytes = buf_slice(state->payload);
    return bytes.length > 0 ? checksum_bytes(bytes) != state->checksum
                            : cn_object_state_lacks_value(state);
}

enum err cn_object_state(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                         struct slice key, uint64_t limit, struct cn_object_state *ret_state)
{
    *ret_state = (struct cn_object_state){0};
    const struct cn_entry *entry = cn_index_key(core, chain, bucket, key, limit);
    if (entry != NULL) {
        if (entry->refs.value != NULL)
            cn_object_state_of(entry, ret_state);
        return ERR_OK;
    }
    struct cn_key row_key;
    cn_key_set_object(&row_key, chain->id, bucket, key);
    struct buf *value = NULL;
    enum err err =
        cn_skip_corrupt(core, cn_object_head_get(&core->kv, cn_key_slice(&row_key), &value));
    if (err != ERR_OK || value == NULL)
        return err;
    if (!cn_object_state_of_row(value, ret_state))
        return cn_skip_corrupt(core, ERR_CORRUPT);
    /* A client verifies the value of an object. Those of locks and change feeds are used here. */
    if (cn_space_of(bucket) == CN_SPACE_OBJECTS || !cn_object_state_is_corrupt(ret_state))
        return ERR_OK;
    cn_object_state_release(ret_state);
    return cn_skip_corrupt(core, ERR_CORRUPT);
}

enum err cn_condition(const struct cn_admission *admission, const struct cn_object_state *newest)
{
    switch ((enum wire_condition)admission->condition) {
    case WIRE_CONDITION_NONE:
        return ERR_OK;
    case WIRE_CONDITION_ABSENT:
        return newest->exists ? ERR_CONDITION : ERR_OK;
    case WIRE_CONDITION_MATCH:
        return newest->exists && origin_compare(newest->version, admission->match) == 0
                   ? ERR_OK
                   : ERR_CONDITION;
    case WIRE_CONDITION_EXISTS:
        return newest->exists ? ERR_OK : ERR_CONDITION;
    case WIRE_CONDITION_THAT:
        break;
    }
    return ERR_INVALID;
}

struct cn_row_facts cn_facts_of(const struct cn_object_state *state)
{
    bool is_shown = (state->kind & CN_VERSION_SHOWN) != 0;
    return (struct cn_row_facts){state->version, cn_summed_checksum(state->checksum, state->marks),
                                 is_shown ? 0 : state->size};
}
