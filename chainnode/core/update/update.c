#include "chainnode/core/update/update.h"

#include "base/contract.h"
#include "base/hash.h"
#include "base/planted.h"
#include "base/text.h"
#include "chainnode/core/types/spaces.h"
#include "wire/chunk_blocks.h"
#include "wire/version_id.h"

/* ---- the column `check` ---- */

static bool check_nothing(const struct cn_update *update)
{
    (void)update;
    return true;
}

static bool is_value_sound(const struct cn_value *value)
{
    return value->part_count == 0 || (!id128_is_none(value->multi) && id128_is_none(value->upload));
}

static bool check_put(const struct cn_update *update)
{
    const struct cn_append *append = &update->put.append;
    if (!is_value_sound(&update->put.value))
        return false;
    if (cn_update_takes_over(update))
        return update->key.length > 0 && cn_space_of(update->bucket) == CN_SPACE_OBJECTS &&
               !origin_is_none(update->cut);
    if (append->spill.length == 0 && id128_is_none(append->record))
        return true;
    return update->answer.kind == CN_ANSWER_APPEND_OFFSET &&
           append->spill.length <= 2 * BOUND_INLINE_BYTES && append->spill_index < BOUND_CHUNKS;
}

static bool check_stage(const struct cn_update *update)
{
    return update->stage.index < BOUND_CHUNKS &&
           update->stage.block_table.length <= WIRE_BLOCK_TABLE_BYTES_MAX;
}

/* The records of multipart uploads can only have keys that are UTF-8 (format/rows_multi.h). */
static bool names_multipart(const struct cn_update *update, struct id128 multi)
{
    return !id128_is_none(multi) && update->key.length > 0 && utf8_is_valid(update->key);
}

static bool check_open(const struct cn_update *update)
{
    return names_multipart(update, update->open.multi);
}

static bool check_part(const struct cn_update *update)
{
    const struct wire_part *item = &update->part.item;
    if (!names_multipart(update, update->part.multi) || item->meta.length > BOUND_PART_META_BYTES)
        return false;
    uint8_t bytes[WIRE_PART_BYTES_MAX];
    struct slice manifest = slice_of(bytes, wire_part_encode(item, bytes));
    return wire_manifest_check(manifest, 1, item->size) == ERR_OK;
}

static bool check_close(const struct cn_update *update)
{
    return names_multipart(update, update->close.multi);
}

static bool check_remove(const struct cn_update *update)
{
    return cn_update_has_version(update);
}

static bool uncovers_value(const struct cn_uncover_body *uncover)
{
    return (uncover->next & (WIRE_VERSION_THERE | WIRE_VERSION_MARKER)) == WIRE_VERSION_THERE;
}

static bool check_uncover(const struct cn_update *update)
{
    return cn_update_has_version(update) &&
           (!uncovers_value(&update->uncover) || is_value_sound(&update->uncover.value));
}

static bool check_amend(const struct cn_update *update)
{
    return cn_update_has_version(update) && is_value_sound(&update->amend.value);
}

static bool check_drop(const struct cn_update *update)
{
    return update->key.length > 0 && !origin_is_none(update->drop_kept.ended);
}

/* ---- the column `refs`: each function gets `refs` all zero ---- */

static void no_refs(const struct cn_update *update, struct cn_update_refs *refs)
{
    (void)update;
    (void)refs;
}

static void put_refs(const struct cn_update *update, struct cn_update_refs *refs)
{
    const struct cn_value *value = &update->put.value;
    const struct cn_append *append = &update->put.append;
    refs->value = value;
    refs->upload = id128_is_none(append->record) ? value->upload : append->record;
    if (value->part_count != 0 && !wire_is_appended(value->multi))
        refs->multi = value->multi;
    if (append->spill.length == 0)
        return;
    size_t count = (append->spill.length + WIRE_GROWN_CHUNK_BYTES - 1) / WIRE_GROWN_CHUNK_BYTES;
    refs->chunks = (struct cn_chunk_span){.upload = append->spill_upload,
                                          .first = append->spill_index,
                                          .end = append->spill_index + (uint32_t)count,
                                          .bytes = append->spill,
                                          .checksum = append->spill_checksum};
}

static void stage_refs(const struct cn_update *update, struct cn_update_refs *refs)
{
    const struct cn_stage_body *stage = &update->stage;
    refs->upload = stage->upload;
    refs->chunks = (struct cn_chunk_span){.upload = stage->upload,
                                          .first = stage->index,
                                          .end = stage->index + 1,
                                          .checksum = stage->checksum};
}

static void abort_refs(const struct cn_update *update, struct cn_update_refs *refs)
{
    refs->upload = update->abort.upload;
}

static void open_refs(const struct cn_update *update, struct cn_update_refs *refs)
{
    refs->multi = update->open.multi;
}

static void part_refs(const struct cn_update *update, struct cn_update_refs *refs)
{
    refs->upload = update->part.item.upload;
    refs->multi = update->part.multi;
}

static void close_refs(const struct cn_update *update, struct cn_update_refs *refs)
{
    refs->multi = update->close.multi;
}

static void uncover_refs(const struct cn_update *update, struct cn_update_refs *refs)
{
    if (uncovers_value(&update->uncover))
        refs->value = &update->uncover.value;
}

static void amend_refs(const struct cn_update *update, struct cn_update_refs *refs)
{
    refs->value = &update->amend.value;
}

/* ---- all kinds ---- */

static const struct kind {
    bool (*check)(const struct cn_update *update);
    void (*refs)(const struct cn_update *update, struct cn_update_refs *refs);
    unsigned traits;
} kinds[] = {
#define X(kind, check, refs, apply, traits) [WIRE_ENTRY_##kind] = {check, refs, traits},
    CN_UPDATE_KINDS(X)
#undef X
};

bool cn_update_kind_is_known(unsigned kind)
{
    return kind < ARRAY_COUNT(kinds) && kinds[kind].check != NULL;
}

bool cn_update_has(const struct cn_update *update, enum cn_trait trait)
{
    return (kinds[update->kind].traits & trait) != 0;
}

struct cn_update_refs cn_update_refs_of(const struct cn_update *update)
{
    struct cn_update_refs refs = {0};
    kinds[update->kind].refs(update, &refs);
    return refs;
}

struct cn_multi_name cn_update_multi_name(const struct cn_update *update)
{
    return (struct cn_multi_name){update->bucket, update->key, cn_update_refs_of(update).multi};
}

static bool is_feed_step_sound(const struct cn_feed_step *feed)
{
    if (feed->first == 0)
        return feed->change == WIRE_CHANGE_NONE;
    return feed->change <= WIRE_CHANGE_REMOVED && feed->next <= CN_LSN_MAX &&
           feed->first <= feed->next && feed->dropped < feed->first &&
           feed->dropped <= CN_DROPPED_MAX &&
           (feed->change == WIRE_CHANGE_NONE || feed->first < feed->next);
}

bool cn_update_is_sound(const struct cn_update *update)
{
    return update->origin.lsn <= CN_LSN_MAX && update->origin.lsn == update->previous.lsn + 1 &&
           update->token_floor <= update->origin.lsn && is_feed_step_sound(&update->feed) &&
           kinds[update->kind].check(update);
}

static bool is_payload_a_chunk(const struct cn_update *update)
{
    return cn_update_has(update, CN_CARRIES_CHUNK) || update->kind == WIRE_ENTRY_DECODED;
}

bool cn_update_fits_payload(const struct cn_update *update, struct slice payload)
{
    if (is_payload_a_chunk(update))
        return payload.length > 0 && payload.length <= BOUND_CHUNK_BYTES;
    if (update->kind == WIRE_ENTRY_LOSS)
        return payload.length > 0;
    if (update->kind == WIRE_ENTRY_CLOSE)
        return payload.length <= (size_t)BOUND_PARTS * WIRE_PART_BYTES_MAX;
    const struct cn_value *value = cn_update_refs_of(update).value;
    if (value != NULL && value->part_count != 0)
        return wire_manifest_check(payload, value->part_count, value->size) == ERR_OK &&
               (wire_is_appended(value->multi) ||
                payload.length <= (size_t)value->part_count * WIRE_PART_BYTES_MAX);
    if (value != NULL && id128_is_none(value->upload))
        return payload.length == value->size &&
               payload.length <=
                   (update->bucket == CN_TXN_BUCKET ? CN_TXN_RECORD_BYTES_MAX : BOUND_INLINE_BYTES);
    return payload.length == 0;
}

static bool is_block_table_intact(const struct cn_stage_body *stage, size_t chunk_bytes)
{
    struct wire_block_table table;
    if (stage->block_table.length == 0 || PLANTED(R67_TABLE_NOT_CHECKED))
        return true;
    return wire_block_table_decode(stage->block_table, stage->checksum, &table) &&
           table.encoded.length == stage->block_table.length && table.chunk_bytes == chunk_bytes;
}

bool cn_update_is_intact(const struct cn_update *update, struct slice payload)
{
    struct cn_update_refs refs = cn_update_refs_of(update);
    if (is_payload_a_chunk(update))
        return checksum_bytes(payload) == update->stage.checksum &&
               is_block_table_intact(&update->stage, payload.length);
    if (update->kind == WIRE_ENTRY_LOSS)
        return checksum_bytes(payload) == update->loss.checksum;
    if (update->kind == WIRE_ENTRY_CLOSE)
        return update->close.checksum == (payload.length == 0 ? 0 : checksum_bytes(payload));
    if (refs.chunks.bytes.length > 0 && checksum_bytes(refs.chunks.bytes) != refs.chunks.checksum)
        return false;
    return refs.value == NULL || !id128_is_none(refs.value->upload) ||
           checksum_bytes(payload) == refs.value->checksum;
}
