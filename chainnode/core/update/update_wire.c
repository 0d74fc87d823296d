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

/* Copies a field in the direction that the function's `is_decoding` names, so that one list of
 * fields serves both. It never changes the side that is converted from. */
#define PASS(in_flat, in_update)                                                                   \
    (is_decoding ? (void)((in_update) = (in_flat)) : (void)((in_flat) = (in_update)))

/* ---- the bodies: the only code that knows which field of the flat form a kind uses ---- */

static void pass_value(struct cn_value *value, struct wire_forward *flat, bool is_decoding)
{
    PASS(flat->size, value->size);
    PASS(flat->checksum, value->checksum);
    PASS(flat->meta, value->meta);
    PASS(flat->upload, value->upload);
    PASS(flat->chunk_count, value->chunk_count);
    PASS(flat->chunk_bytes, value->chunk_bytes);
    PASS(flat->part, value->part_count);
    PASS(flat->multi, value->multi);
    PASS(flat->made, value->made);
    PASS(flat->born, value->born);
    PASS(flat->protection, value->protection);
    PASS(flat->retain_ms, value->retain_ms);
}

static void pass_put(struct cn_put_body *put, struct wire_forward *flat, bool is_decoding)
{
    pass_value(&put->value, flat, is_decoding);
    if ((flat->shown & SHOWN_TAKES_OVER) != 0) {
        /* In fields of an append and of an OPEN, which a restore never has. */
        PASS(flat->spill_upload.high, put->taken.id.epoch);
        PASS(flat->spill_upload.low, put->taken.id.lsn);
        PASS(flat->map_version, put->taken.ended.epoch);
        PASS(flat->spill_checksum, put->taken.ended.lsn);
        return;
    }
    PASS(flat->record, put->append.record);
    PASS(flat->spill, put->append.spill);
    PASS(flat->spill_upload, put->append.spill_upload);
    PASS(flat->spill_index, put->append.spill_index);
    PASS(flat->spill_checksum, put->append.spill_checksum);
}

/* `shown` must be set. */
static void pass_body(struct cn_update *update, struct wire_forward *flat, bool is_decoding)
{
    switch (update->kind) {
    case WIRE_ENTRY_PUT:
        pass_put(&update->put, flat, is_decoding);
        break;
    case WIRE_ENTRY_STAGE:
    case WIRE_ENTRY_DECODED:
        PASS(flat->upload, update->stage.upload);
        PASS(flat->chunk_count, update->stage.index);
        PASS(flat->checksum, update->stage.checksum);
        PASS(flat->chunk_bytes, update->stage.chunk_bytes);
        PASS(flat->size, update->stage.staged_bytes);
        PASS(flat->meta, update->stage.block_table);
        break;
    case WIRE_ENTRY_ABORT:
        PASS(flat->upload, update->abort.upload);
        break;
    case WIRE_ENTRY_EXPIRE_SESSION:
        PASS(flat->session, update->expire.session);
        break;
    case WIRE_ENTRY_NOTE:
        PASS(flat->chunk_count, update->note.pruned_splits);
        break;
    case WIRE_ENTRY_OPEN:
        PASS(flat->multi, update->open.multi);
        PASS(flat->meta, update->open.meta);
        PASS(flat->map_version, update->open.map_version);
        break;
    case WIRE_ENTRY_PART:
        PASS(flat->multi, update->part.multi);
        PASS(flat->part, update->part.item.number);
        PASS(flat->upload, update->part.item.upload);
        PASS(flat->chunk_count, update->part.item.chunk_count);
        PASS(flat->chunk_bytes, update->part.item.chunk_bytes);
        PASS(flat->size, update->part.item.size);
        PASS(flat->checksum, update->part.item.checksum);
        PASS(flat->meta, update->part.item.meta);
        break;
    case WIRE_ENTRY_CLOSE:
        PASS(flat->multi, update->close.multi);
        PASS(flat->checksum, update->close.checksum);
        break;
    case WIRE_ENTRY_UNCOVER:
        pass_value(&update->uncover.value, flat, is_decoding);
        break;
    case WIRE_ENTRY_AMEND:
        pass_value(&update->amend.value, flat, is_decoding);
        break;
    case WIRE_ENTRY_DROP_KEPT: /* in fields that the digest covers */
        PASS(flat->multi.high, update->drop_kept.id.epoch);
        PASS(flat->multi.low, update->drop_kept.id.lsn);
        PASS(flat->checksum, update->drop_kept.ended.epoch);
        PASS(flat->size, update->drop_kept.ended.lsn);
        break;
    case WIRE_ENTRY_LOSS:
        PASS(flat->checksum, update->loss.checksum);
        break;
    case WIRE_ENTRY_DELETE:
    case WIRE_ENTRY_REMOVE:
        break;
    }
}

static uint8_t encode_shown(const struct cn_update *update)
{
    unsigned shown = update->kind == WIRE_ENTRY_UNCOVER ? update->uncover.next : 0;
    if (cn_update_takes_over(update))
        shown |= SHOWN_TAKES_OVER;
    if (update->kind == WIRE_ENTRY_DROP_KEPT && update->drop_kept.spares_chunks)
        shown |= SHOWN_SPARES_CHUNKS;
    return (uint8_t)(update->ends_ephemeral ? shown | SHOWN_ENDS_EPHEMERAL : shown);
}

/* What is no plain copy of a field. Call after pass_body. */
static void finish_body(const struct wire_forward *flat, struct cn_update *update)
{
    if (update->kind == WIRE_ENTRY_UNCOVER)
        update->uncover.next = flat->shown & (SHOWN_ENDS_EPHEMERAL - 1);
    if (update->kind == WIRE_ENTRY_DROP_KEPT)
        update->drop_kept.spares_chunks = (flat->shown & SHOWN_SPARES_CHUNKS) != 0;
    if (update->kind == WIRE_ENTRY_EXPIRE_SESSION)
        update->session = 0;
    /* In a refusal or an answer to a client the field is left over. */
    if (update->kind == WIRE_ENTRY_NOTE && (flat->session != 0 || flat->outcome != ERR_OK))
        update->note.pruned_splits = 0;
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

static void pass_update(struct cn_update *update, struct wire_forward *flat, bool is_decoding)
{
    PASS(flat->chain, update->chain);
    PASS(flat->origin, update->origin);
    PASS(flat->previous, update->previous);
    PASS(flat->bucket, update->bucket);
    PASS(flat->key, update->key);
    PASS(flat->mtime_ms, update->mtime_ms);
    PASS(flat->source_id, update->source_id);
    PASS(flat->cut, update->cut);
    PASS(flat->session, update->session);
    PASS(flat->seq, update->seq);
    PASS(flat->seq_floor, update->seq_floor);
    PASS(flat->session_owner, update->session_owner);
    PASS(flat->token, update->token);
    PASS(flat->token_floor, update->token_floor);
    PASS(flat->token_ms, update->decided_ms);
    PASS(flat->time_ms, update->cluster_time_ms);
    PASS(flat->history_first, update->feed.first);
    PASS(flat->history_next, update->feed.next);
    PASS(flat->history_bytes, update->feed.bytes);
    PASS(flat->history_dropped, update->feed.dropped);
    PASS(flat->change, update->feed.change);
    pass_body(update, flat, is_decoding);
}

void cn_update_encode(const struct cn_update *update, struct wire_forward *ret_flat)
{
    *ret_flat = (struct wire_forward){
        .kind = (uint8_t)update->kind,
        .outcome = update->outcome,
        .current = cn_update_current(update),
        .flags = encode_flags(update),
        .shown = encode_shown(update),
    };
    pass_update((struct cn_update *)(uintptr_t)update, ret_flat, false);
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
        .ends_ephemeral = (flat->shown & SHOWN_ENDS_EPHEMERAL) != 0,
        .outcome = (enum err)flat->outcome,
        .bypasses_governance = (flat->flags & WIRE_ENTRY_BYPASSES) != 0,
        .feed = {.cause = (uint8_t)(flat->flags >> WIRE_ENTRY_CAUSE_SHIFT),
                 .has_details = (flat->flags & WIRE_ENTRY_DETAILED) != 0,
                 .is_end = (flat->flags & WIRE_ENTRY_ENDS_HISTORY) != 0},
    };
    if (is_current_a_version_id(flat) && cn_update_has(ret_update, CN_VERSIONED))
        ret_update->version_id = flat->current;
    else
        ret_update->answer = decode_answer(flat);
    pass_update(ret_update, (struct wire_forward *)(uintptr_t)flat, true);
    finish_body(flat, ret_update);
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
