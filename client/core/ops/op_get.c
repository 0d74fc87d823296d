#include "client/core/ops/op_get.h"

#include "base/hash.h"
#include "base/planted.h"
#include "client/core/ops/object_value.h"
#include "client/core/outcome/finish.h"
#include "client/core/outcome/retry.h"
#include "client/core/routing/holder.h"
#include "client/core/state/map.h"
#include "client/core/state/peer.h"
#include "client/core/state/stripe.h"
#include "wire/version_id.h"

enum {
    CL_CORRUPT_TRIES = 3, /* reads of one inline value before CORRUPT is reported */
};

void get_fill(struct cl_core *core, struct op *op, const struct cl_row *row,
              struct wire_message *message)
{
    if (op->in.kind == CL_OP_CHUNK) {
        message->type = WIRE_CHUNK_GET;
        message->u.chunk_get = (struct wire_chunk_get){
            .chain = op->chain,
            .upload = op->in.upload,
            .index = op->in.index,
            .offset = op->in.range.offset,
            .length = op->in.range.length,
            .knows_blocks = true,
            .knows_stubs = true,
            .wants_addresses = op->stripe != NULL,
            .following = op->in.following,
        };
        return;
    }
    message->type = WIRE_GET;
    message->u.get = (struct wire_get){
        OP_ADDRESS(core, op, row->epoch),
        .snapshot = op->snapshot_id,
        .want_value = op->in.kind == CL_OP_GET,
        .knows_sealed = core->options.knows_sealed || op->in.knows_sealed,
        .want_absence = op->in.want_absence,
        .knows_appended = true,
        .knows_stubs = true,
        .want_lock = op->in.want_lock,
        .parts_by = op->in.selection.by,
        .parts_first = op->in.selection.first,
        .parts_length = op->in.selection.length,
        .id = !origin_is_none(op->in.id) ? op->in.id
              : op->in.tell_marker       ? WIRE_ID_NEWEST
                                         : (struct origin){0},
    };
}

/* Do the parts of the answer agree with each other? */
static bool object_is_sound(const struct op *op, const struct wire_message *message)
{
    const struct wire_object *object = &message->u.object;
    if (object->chain != op->chain || origin_is_none(object->version))
        return false;
    if (object->part_count != 0) {
        bool has_chunks = (object->upload.high | object->upload.low | object->chunk_count) != 0;
        bool has_id = !id128_is_none(object->multi);
        return has_id && !has_chunks && object->part_count <= BOUND_PARTS;
    }
    if (id128_is_none(object->upload)) {
        if (object->size > BOUND_INLINE_BYTES)
            return false;
        return op->in.kind == CL_OP_STAT || buf_slice(message->payload).length == object->size;
    }
    if (object->chunk_bytes == 0 || object->chunk_bytes > BOUND_CHUNK_BYTES)
        return false;
    uint64_t count = object->size / object->chunk_bytes + (object->size % object->chunk_bytes != 0);
    return count == object->chunk_count && count <= BOUND_CHUNKS;
}

static void refuse_answer(struct cl_core *core, struct request *request, enum err err,
                          const char *why)
{
    retry_refused(core, request, err, slice_of_text(why), false);
}

void get_receive_object(struct cl_core *core, struct request *request,
                        const struct wire_message *message)
{
    struct op *op = request->op;
    const struct wire_object *object = &message->u.object;
    if (!object_is_sound(op, message)) {
        core->stats.nonsense++;
        refuse_answer(core, request, ERR_INTERNAL, "an answer that contradicts itself");
        return;
    }
    /* R19: an answer of an older epoch than one we have seen may show an older value. */
    if (object->epoch < core->map.rows[op->chain].seen_epoch && !PLANTED(R19_OLDER_ANSWER)) {
        core->stats.stale_reads++;
        refuse_answer(core, request, ERR_WRONG_EPOCH, "an answer of an older epoch");
        return;
    }
    map_note_epoch(core, op->chain, object->epoch);
    if (!origin_is_none(op->in.id) && origin_compare(wire_id_of(object->id), op->in.id) != 0) {
        refuse_answer(core, request, ERR_UNSUPPORTED,
                      "the node does not know versions yet: it runs older software");
        return;
    }
    if (wire_id_is_marker(object->id)) {
        struct cl_result marker = {.err = ERR_NO_KEY,
                                   .version = object->version,
                                   .mtime_ms = object->mtime_ms,
                                   .id = object->id};
        op_end(core, op, &marker, NULL);
        return;
    }
    struct cl_result result = {
        .err = ERR_OK,
        .version = object->version,
        .size = object->size,
        .checksum = object->checksum,
        .mtime_ms = object->mtime_ms,
        .meta = object->meta,
        .upload = object->upload,
        .chunk_count = object->chunk_count,
        .chunk_bytes = object->chunk_bytes,
        .part_count = object->part_count,
        .multi = object->multi,
        .id = object->id,
        .protection = object->protection,
        .retain_ms = object->retain_ms,
    };
    struct buf *payload = NULL;
    if (!object_value_take(&op->in, message, &result, &payload)) {
        bool is_last = ++op->tries >= CL_CORRUPT_TRIES;
        refuse_answer(core, request, is_last ? ERR_CORRUPT : ERR_IO,
                      "the value does not match its checksum");
        return;
    }
    op_end(core, op, &result, payload);
    buf_unref(payload);
}

/* R67: a node may answer any request with the whole chunk, and one for a range with its blocks. */
static bool chunk_is_intact(const struct cl_submit *in, const struct wire_chunk *chunk,
                            struct slice bytes, uint64_t *ret_offset)
{
    struct wire_block_table table;
    *ret_offset = 0;
    if (chunk->place.file.length > 0) /* the driver has read it there, and verified it (D53) */
        return bytes.length == in->size;
    if (chunk->block_table.length == 0)
        return bytes.length == in->size && checksum_bytes(bytes) == chunk->checksum;
    if (!wire_block_table_decode(chunk->block_table, chunk->checksum, &table) ||
        table.chunk_bytes != in->size)
        return false;
    *ret_offset = wire_blocks_covering(&table, in->range).offset;
    const struct wire_chunk_id id = {in->upload, in->index};
    return wire_blocks_verify(&table, id, in->range, bytes) || PLANTED(R67_CLIENT_TRUSTS_BLOCKS);
}

void get_receive_chunk(struct cl_core *core, struct request *request,
                       const struct wire_message *message)
{
    struct op *op = request->op;
    const struct wire_chunk *chunk = &message->u.chunk;
    struct slice bytes = buf_slice(message->payload);
    struct cl_result result = {.err = ERR_OK, .size = bytes.length, .checksum = chunk->checksum};
    if (chunk->index != op->in.index || !chunk_is_intact(&op->in, chunk, bytes, &result.offset)) {
        refuse_answer(core, request, ERR_CORRUPT, "the chunk does not match its checksum");
        return;
    }
    result.round_trip_us = flow_round_trip_us(&request->peer->windows[WINDOW_CHUNKS_IN].flow);
    op_end(core, op, &result, message->payload);
}

void get_fill_fragment(const struct op *fetch, struct wire_message *message)
{
    message->type = WIRE_FRAGMENT_GET;
    message->u.fragment_get = (struct wire_fragment_get){
        .stripe = fetch->stripe->stub.stripe,
        .slot = (uint8_t)stripe_slot(fetch->stripe, fetch->in.part),
        .offset = fetch->in.range.offset,
        .length = fetch->in.range.length,
    };
}

/* R115: a fragment is verified like a chunk, but its checksum comes from the stub. */
static bool fragment_is_usable(const struct op *fetch, const struct wire_chunk *chunk,
                               struct slice bytes, uint64_t *ret_offset)
{
    if (stripe_is_read_whole(fetch->stripe))
        return bytes.length == fetch->in.size;
    return chunk->checksum == fetch->stripe->stub.checksums[fetch->in.part] &&
           chunk_is_intact(&fetch->in, chunk, bytes, ret_offset);
}

void get_receive_fragment(struct cl_core *core, struct request *request,
                          const struct wire_message *message)
{
    struct op *fetch = request->op;
    struct cl_result result = {.err = ERR_OK};
    if (!fragment_is_usable(fetch, &message->u.chunk, buf_slice(message->payload),
                            &result.offset)) {
        op_fail(core, fetch, ERR_CORRUPT);
        return;
    }
    holder_answered(core, fetch);
    op_end(core, fetch, &result, message->payload);
}
