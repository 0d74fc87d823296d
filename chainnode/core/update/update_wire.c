#include "chainnode/core/update/update_wire.h"

#include "base/bytes.h"
#include "base/contract.h"
#include "base/hash.h"
#include "chainnode/core/types/spaces.h"
#include "wire/transaction.h"

/* An append offset of 0 must differ from no answer, so it travels with this epoch. */
enum { APPEND_OFFSET_EPOCH = 1 };

/* Flags in `shown`, above the WIRE_VERSION_* of an UNCOVER (R177, R179). */
enum { SHOWN_TAKES_OVER = 0x20, SHOWN_SPARES_CHUNKS = 0x40, SHOWN_ENDS_EPHEMERAL = 0x80 };

/* ---- the bodies: the only code that knows which field of the flat form a kind uses ---- */

static void encode_value(const struct cn_value *value, struct wire_forward *flat)
{
    flat->size = value->size;
    flat->checksum = value->checksum;
    flat->meta = value->meta;
    flat->upload = value->upload;
    flat->chunk_count = value->chunk_count;
    flat->chunk_bytes = value->chunk_bytes;
    flat->part = value->part_count;
    flat->multi = value->multi;
    flat->made = value->made;
    flat->born = value->born;
    flat->protection = value->protection;
    flat->retain_ms = value->retain_ms;
}

static void decode_value(const struct wire_forward *flat, struct cn_value *value)
{
    value->size = flat->size;
    value->checksum = flat->checksum;
    value->meta = flat->meta;
    value->upload = flat->upload;
    value->chunk_count = flat->chunk_count;
    value->chunk_bytes = flat->chunk_bytes;
    value->part_count = flat->part;
    value->multi = flat->multi;
    value->made = flat->made;
    value->born = flat->born;
    value->protection = flat->protection;
    value->retain_ms = flat->retain_ms;
}

/* In fields of an append and of an OPEN, which a restore never has. */
static void encode_taken(const struct cn_kept_name *taken, struct wire_forward *flat)
{
    flat->shown = SHOWN_TAKES_OVER;
    flat->spill_upload = (struct id128){taken->id.epoch, taken->id.lsn};
    flat->map_version = taken->ended.epoch;
    flat->spill_checksum = taken->ended.lsn;
}

static struct cn_kept_name decode_taken(const struct wire_forward *flat)
{
    return (struct cn_kept_name){.id = {flat->spill_upload.high, flat->spill_upload.low},
                                 .ended = {flat->map_version, flat->spill_checksum}};
}

static void encode_body(const struct cn_update *update, struct wire_forward *flat)
{
    switch (update->kind) {
    case WIRE_ENTRY_PUT:
        encode_value(&update->put.value, flat);
        flat->record = update->put.append.record;
        flat->spill = update->put.append.spill;
        flat->spill_upload = update->put.append.spill_upload;
        flat->spill_index = update->put.append.spill_index;
        flat->spill_checksum = update->put.append.spill_checksum;
        if (cn_update_takes_over(update))
            encode_taken(&update->put.taken, flat);
        break;
    case WIRE_ENTRY_STAGE:
    case WIRE_ENTRY_DECODED:
        flat->upload = update->stage.upload;
        flat->chunk_count = update->stage.index;
        flat->checksum = update->stage.checksum;
        flat->chunk_bytes = update->stage.chunk_bytes;
        flat->size = update->stage.staged_bytes;
        flat->meta = update->stage.block_table;
        break;
    case WIRE_ENTRY_ABORT:
        flat->upload = update->abort.upload;
        break;
    case WIRE_ENTRY_EXPIRE_SESSION:
        flat->session = update->expire.session;
        break;
    case WIRE_ENTRY_NOTE:
        flat->chunk_count = update->note.pruned_splits;
        break;
    case WIRE_ENTRY_OPEN:
        flat->multi = update->open.multi;
        flat->meta = update->open.meta;
        flat->map_version = update->open.map_version;
        break;
    case WIRE_ENTRY_PART:
        flat->multi = update->part.multi;
        flat->part = update->part.item.number;
        flat->upload = update->part.item.upload;
        flat->chunk_count = update->part.item.chunk_count;
        flat->chunk_bytes = update->part.item.chunk_bytes;
        flat->size = update->part.item.size;
        flat->checksum = update->part.item.checksum;
        flat->meta = update->part.item.meta;
        break;
    case WIRE_ENTRY_CLOSE:
        flat->multi = update->close.multi;
        flat->checksum = update->close.checksum;
        break;
    case WIRE_ENTRY_UNCOVER:
        flat->shown = update->uncover.next;
        encode_value(&update->uncover.value, flat);
        break;
    case WIRE_ENTRY_AMEND:
        encode_value(&update->amend.value, flat);
        break;
    case WIRE_ENTRY_DROP_KEPT: /* in fields that the digest covers */
        flat->multi = (struct id128){update->drop_kept.id.epoch, update->drop_kept.id.lsn};
        flat->checksum = update->drop_kept.ended.epoch;
        flat->size = update->drop_kept.ended.lsn;
        flat->shown = update->drop_kept.spares_chunks ? SHOWN_SPARES_CHUNKS : 0;
        break;
    case WIRE_ENTRY_LOSS:
        flat->checksum = update->loss.checksum;
        break;
    case WIRE_ENTRY_DELETE:
    case WIRE_ENTRY_REMOVE:
        break;
    }
}

static void decode_body(const struct wire_forward *flat, struct cn_update *update)
{
    switch (update->kind) {
    case WIRE_ENTRY_PUT:
        decode_value(flat, &update->put.value);
        if ((flat->shown & SHOWN_TAKES_OVER) != 0) {
            update->put.taken = decode_taken(flat);
            break;
        }
        update->put.append = (struct cn_append){.record = flat->record,
                                                .spill = flat->spill,
                                                .spill_upload = flat->spill_upload,
                                                .spill_index = flat->spill_index,
                                                .spill_checksum = flat->spill_checksum};
        break;
    case WIRE_ENTRY_STAGE:
    case WIRE_ENTRY_DECODED:
        update->stage = (struct cn_stage_body){.upload = flat->upload,
                                               .index = flat->chunk_count,
                                               .checksum = flat->checksum,
                                               .chunk_bytes = flat->chunk_bytes,
                                               .staged_bytes = flat->size,
                                               .block_table = flat->meta};
        break;
    case WIRE_ENTRY_ABORT:
        update->abort.upload = flat->upload;
        break;
    case WIRE_ENTRY_EXPIRE_SESSION:
        update->expire.session = flat->session;
        update->session = 0;
        break;
    case WIRE_ENTRY_NOTE: /* in a refusal or an answer to a client the field is left over */
        update->note.pruned_splits =
            flat->session == 0 && flat->outcome == ERR_OK ? flat->chunk_count : 0;
        break;
    case WIRE_ENTRY_OPEN:
        update->open = (struct cn_open_body){
            .multi = flat->multi, .meta = flat->meta, .map_version = flat->map_version};
        break;
    case WIRE_ENTRY_PART:
        update->part.multi = flat->multi;
        update->part.item = (struct wire_part){.number = flat->part,
                                               .upload = flat->upload,
                                               .chunk_count = flat->chunk_count,
                                               .chunk_bytes = flat->chunk_bytes,
                                               .size = flat->size,
                                               .checksum = flat->checksum,
                                               .meta = flat->meta};
        break;
    case WIRE_ENTRY_CLOSE:
        update->close.multi = flat->multi;
        update->close.checksum = flat->checksum;
        break;
    case WIRE_ENTRY_UNCOVER:
        update->uncover.next = flat->shown & (SHOWN_ENDS_EPHEMERAL - 1);
        decode_value(flat, &update->uncover.value);
        break;
    case WIRE_ENTRY_AMEND:
        decode_value(flat, &update->amend.value);
        break;
    case WIRE_ENTRY_DROP_KEPT:
        update->drop_kept = (struct cn_drop_kept_body){.id = {flat->multi.high, flat->multi.low},
                                                       .ended = {flat->checksum, flat->size}};
        update->drop_kept.spares_chunks = (flat->shown & SHOWN_SPARES_CHUNKS) != 0;
        break;
    case WIRE_ENTRY_LOSS:
        update->loss.checksum = flat->checksum;
        break;
    case WIRE_ENTRY_DELETE:
    case WIRE_ENTRY_REMOVE:
        break;
    }
}

/* ---- `current`: one field for the version id and all answers ---- */

struct origin cn_update_current(const struct cn_update *update)
{
    const struct cn_answer *answer = &update->answer;
    if (cn_update_has_version(update))
        return update->version_id;
    switch (answer->kind) {
    case CN_ANSWER_VERSION:
        return answer->version;
    case CN_ANSWER_PROTECTION:
        return (struct origin){answer->protection.flags, answer->protection.retain_ms};
    case CN_ANSWER_LOCK_TOKEN:
        return answer->lock_token;
    case CN_ANSWER_APPEND_OFFSET:
        return (struct origin){APPEND_OFFSET_EPOCH, answer->append_offset};
    case CN_ANSWER_COMMIT:
        return WIRE_TXN_NO_VERSION;
    }
    IMPOSSIBLE("the kinds of answer are listed above");
}

static bool is_current_a_version_id(const struct wire_forward *flat)
{
    return !origin_is_none(flat->current) && flat->outcome == ERR_OK &&
           (flat->flags & WIRE_ENTRY_ANSWERS) == 0;
}

static struct cn_answer decode_answer(const struct wire_forward *flat)
{
    struct origin current = flat->current;
    bool is_flagged = (flat->flags & WIRE_ENTRY_ANSWERS) != 0;
    if (is_flagged && flat->kind == WIRE_ENTRY_PUT && wire_is_appended(flat->multi))
        return (struct cn_answer){.kind = CN_ANSWER_APPEND_OFFSET, .append_offset = current.lsn};
    if (is_flagged && flat->bucket == CN_TXN_BUCKET)
        return (struct cn_answer){.kind = CN_ANSWER_COMMIT};
    if (is_flagged)
        return (struct cn_answer){.kind = CN_ANSWER_LOCK_TOKEN, .lock_token = current};
    if (flat->outcome == ERR_PROTECTED)
        return (struct cn_answer){.kind = CN_ANSWER_PROTECTION,
                                  .protection = {(uint8_t)current.epoch, current.lsn}};
    return (struct cn_answer){.kind = CN_ANSWER_VERSION, .version = current};
}

/* ---- the whole ---- */

static uint8_t encode_flags(const struct cn_update *update)
{
    bool is_answer_flagged = update->answer.kind == CN_ANSWER_LOCK_TOKEN ||
                             update->answer.kind == CN_ANSWER_APPEND_OFFSET ||
                             update->answer.kind == CN_ANSWER_COMMIT;
    return (uint8_t)((update->bypasses_governance ? WIRE_ENTRY_BYPASSES : 0) |
                     (is_answer_flagged ? WIRE_ENTRY_ANSWERS : 0) |
                     (update->feed.is_end ? WIRE_ENTRY_ENDS_HISTORY : 0) |
                     (update->feed.has_details ? WIRE_ENTRY_DETAILED : 0) |
                     update->feed.cause << WIRE_ENTRY_CAUSE_SHIFT);
}

void cn_update_encode(const struct cn_update *update, struct wire_forward *ret_flat)
{
    *ret_flat = (struct wire_forward){
        .kind = (uint8_t)update->kind,
        .chain = update->chain,
        .origin = update->origin,
        .previous = update->previous,
        .bucket = update->bucket,
        .key = update->key,
        .mtime_ms = update->mtime_ms,
        .source_id = update->source_id,
        .cut = update->cut,
        .outcome = update->outcome,
        .current = cn_update_current(update),
        .flags = encode_flags(update),
        .session = update->session,
        .seq = update->seq,
        .seq_floor = update->seq_floor,
        .session_owner = update->session_owner,
        .token = update->token,
        .token_floor = update->token_floor,
        .token_ms = update->decided_ms,
        .time_ms = update->cluster_time_ms,
        .history_first = update->feed.first,
        .history_next = update->feed.next,
        .history_bytes = update->feed.bytes,
        .history_dropped = update->feed.dropped,
        .change = update->feed.change,
    };
    encode_body(update, ret_flat);
    if (update->ends_ephemeral)
        ret_flat->shown |= SHOWN_ENDS_EPHEMERAL;
}

bool cn_update_can_decode(const struct wire_forward *flat)
{
    bool has_append = flat->spill.length > 0 || !id128_is_none(flat->record);
    return cn_update_kind_is_known(flat->kind) && err_is_valid(flat->outcome) &&
           flat->key.length <= BOUND_KEY_BYTES && flat->meta.length <= BOUND_META_BYTES &&
           flat->source_id.length <= BOUND_SOURCE_ID_BYTES && flat->made.lsn <= CN_LSN_MAX &&
           (!has_append || flat->kind == WIRE_ENTRY_PUT);
}

void cn_update_decode(const struct wire_forward *flat, struct cn_update *ret_update)
{
    PRE(cn_update_kind_is_known(flat->kind));
    *ret_update = (struct cn_update){
        .kind = (enum wire_entry_kind)flat->kind,
        .chain = flat->chain,
        .origin = flat->origin,
        .previous = flat->previous,
        .bucket = flat->bucket,
        .key = flat->key,
        .mtime_ms = flat->mtime_ms,
        .source_id = flat->source_id,
        .cut = flat->cut,
        .ends_ephemeral = (flat->shown & SHOWN_ENDS_EPHEMERAL) != 0,
        .outcome = (enum err)flat->outcome,
        .session = flat->session,
        .seq = flat->seq,
        .seq_floor = flat->seq_floor,
        .session_owner = flat->session_owner,
        .token = flat->token,
        .token_floor = flat->token_floor,
        .decided_ms = flat->token_ms,
        .cluster_time_ms = flat->time_ms,
        .bypasses_governance = (flat->flags & WIRE_ENTRY_BYPASSES) != 0,
        .feed = {.first = flat->history_first,
                 .next = flat->history_next,
                 .bytes = flat->history_bytes,
                 .dropped = flat->history_dropped,
                 .change = flat->change,
                 .cause = (uint8_t)(flat->flags >> WIRE_ENTRY_CAUSE_SHIFT),
                 .has_details = (flat->flags & WIRE_ENTRY_DETAILED) != 0,
                 .is_end = (flat->flags & WIRE_ENTRY_ENDS_HISTORY) != 0},
    };
    if (is_current_a_version_id(flat) && cn_update_has(ret_update, CN_VERSIONED))
        ret_update->version_id = flat->current;
    else
        ret_update->answer = decode_answer(flat);
    decode_body(flat, ret_update);
}

/* Conversions copy a slice or leave it empty, so its length shows whether it was kept. */
#define SAME_BYTES(a, b) ((a).length == (b).length)
#define SAME_ORIGIN(a, b) ((a).epoch == (b).epoch && (a).lsn == (b).lsn)
#define SAME_ID128(a, b) id128_equal(a, b)
#define SAME_U8(a, b) ((a) == (b))
#define SAME_U32 SAME_U8
#define SAME_U64 SAME_U8

bool cn_update_encodes_to(const struct cn_update *update, const struct wire_forward *flat)
{
    struct wire_forward again;
    cn_update_encode(update, &again);
    again.epoch = flat->epoch;
    again.shared_bytes = flat->shared_bytes;
#define AND_SAME(type, name, bound) &&SAME_##type(again.name, flat->name)
    return true WIRE_FIELDS_forward(AND_SAME);
#undef AND_SAME
}

void cn_update_digest_input(const struct wire_forward *flat, struct cn_digest_input *ret_input)
{
    uint8_t *image = ret_input->bytes;
    size_t length = 8 * 7;
    bytes_put_u64(image, flat->origin.epoch);
    bytes_put_u64(image + 8, flat->origin.lsn);
    bytes_put_u64(image + 16, ((uint64_t)flat->kind << 32) | flat->outcome);
    bytes_put_u64(image + 24, flat->bucket);
    bytes_put_u64(image + 32, hash_bytes(flat->key, 0));
    bytes_put_u64(image + 40, flat->checksum);
    bytes_put_u64(image + 48, flat->size);
    if (!id128_is_none(flat->multi)) {
        id128_put(image + 56, flat->multi);
        bytes_put_u64(image + 72, flat->part);
        length = 8 * 10;
    }
    if (is_current_a_version_id(flat)) {
        bytes_put_u64(image + length, flat->current.epoch);
        bytes_put_u64(image + length + 8, flat->current.lsn);
        bytes_put_u64(image + length + 16, flat->made.epoch);
        bytes_put_u64(image + length + 24, flat->made.lsn);
        length += 32;
    }
    ret_input->length = (uint8_t)length;
}
