#include "base/store/journal_layer/kv_journal_body.h"

#include "base/bytes.h"
#include "base/contract.h"

enum {
    OP_BYTES = 14,
    COPY_BYTES = 20,
    KIND_SPLICED_PUT = 0x80 | KV_OP_PUT,
    BODY_BYTES_KEPT = 8 << 20
};

/* ---- writing ---- */

static uint8_t *extend(struct kv_journal_body *body, size_t bytes)
{
    if (body->length + bytes > body->capacity) {
        body->capacity = (body->length + bytes) * 3 / 2;
        body->bytes = mem_realloc(body->bytes, body->capacity);
    }
    uint8_t *at = body->bytes + body->length;
    body->length += bytes;
    return at;
}

static void append(struct kv_journal_body *body, struct slice bytes)
{
    if (bytes.length > 0)
        memcpy(extend(body, bytes.length), bytes.data, bytes.length);
}

void kv_journal_body_begin(struct kv_journal_body *body, size_t operations)
{
    PRE(operations <= UINT32_MAX);
    if (body->capacity > BODY_BYTES_KEPT) {
        mem_free(body->bytes);
        *body = (struct kv_journal_body){0};
    }
    body->length = 0;
    bytes_put_u32(extend(body, 4), (uint32_t)operations);
}

/* All of an operation but its payload. Returns where in the body that follows. */
static uint64_t begin_op(struct kv_journal_body *body, unsigned kind, unsigned family,
                         struct slice key, struct slice value, size_t payload_bytes)
{
    PRE(key.length <= UINT32_MAX && value.length <= UINT32_MAX && payload_bytes <= UINT32_MAX);
    uint8_t *at = extend(body, OP_BYTES);
    at[0] = (uint8_t)kind;
    at[1] = (uint8_t)family;
    bytes_put_u32(at + 2, (uint32_t)key.length);
    bytes_put_u32(at + 6, (uint32_t)value.length);
    bytes_put_u32(at + 10, (uint32_t)payload_bytes);
    append(body, key);
    append(body, value);
    return body->length;
}

uint64_t kv_journal_body_add(struct kv_journal_body *body, enum kv_op_kind kind, unsigned family,
                             struct slice key, struct slice value, struct slice payload)
{
    uint64_t place = begin_op(body, kind, family, key, value, payload.length);
    append(body, payload);
    return place;
}

uint64_t kv_journal_body_next_place(const struct kv_journal_body *body, const struct kv_op *op)
{
    return body->length + OP_BYTES + op->key.length + op->value.length;
}

uint64_t kv_journal_body_add_splice(struct kv_journal_body *body, const struct kv_op *op,
                                    const struct kv_splice *splice)
{
    PRE(op->kind == KV_OP_PUT);
    uint64_t place = begin_op(body, KIND_SPLICED_PUT, op->family, op->key, op->value,
                              KV_SPLICE_HEADER_BYTES + splice->own.length);
    kv_splice_encode_header(splice, extend(body, KV_SPLICE_HEADER_BYTES));
    append(body, splice->own);
    return place | KV_PLACE_SPLICE;
}

void kv_journal_body_end(struct kv_journal_body *body, struct slice batch,
                         const struct kv_journal_copy *copies, size_t count)
{
    uint8_t *at = extend(body, 12);
    bytes_put_u64(at, batch.length);
    bytes_put_u32(at + 8, (uint32_t)count);
    for (size_t i = 0; i < count; i++) {
        at = extend(body, COPY_BYTES);
        bytes_put_u64(at, copies[i].at);
        bytes_put_u32(at + 8, copies[i].length);
        bytes_put_u64(at + 12, copies[i].place);
    }
    uint64_t done = 0;
    for (size_t i = 0; i < count; i++) {
        append(body, slice_of(batch.data + done, copies[i].at - done));
        done = copies[i].at + copies[i].length;
    }
    append(body, slice_of(batch.data + done, batch.length - done));
}

/* ---- reading ---- */

struct kv_journal_reader kv_journal_reader_of(struct slice body, struct slice segment)
{
    struct kv_journal_reader reader = {.input = codec_reader(body), .segment = segment};
    reader.operations = (uint32_t)codec_get(&reader.input, 4);
    return reader;
}

/* `splice` lies in the segment. NULL: it is malformed. */
static struct buf *payload_of_splice(struct slice segment, struct slice splice)
{
    uint64_t offset = (uint64_t)(splice.data - segment.data);
    size_t length = 0;
    if (!kv_splice_length(segment, offset, &length))
        return NULL;
    struct buf *payload = buf_new(length);
    if (kv_place_read(segment, offset | KV_PLACE_SPLICE, length, payload->data))
        return payload;
    buf_unref(payload);
    return NULL;
}

bool kv_journal_reader_next(struct kv_journal_reader *reader, struct kv_journal_op *ret_op)
{
    struct codec *input = &reader->input;
    if (reader->operations == 0)
        return false;
    reader->operations--;
    uint64_t kind = codec_get(input, 1);
    struct kv_journal_op op = {.family = (unsigned)codec_get(input, 1)};
    size_t key_bytes = codec_get(input, 4);
    size_t value_bytes = codec_get(input, 4);
    size_t payload_bytes = codec_get(input, 4);
    op.key = codec_get_bytes(input, key_bytes);
    op.value = codec_get_bytes(input, value_bytes);
    op.payload = codec_get_bytes(input, payload_bytes);
    if (kind == KIND_SPLICED_PUT && !input->failed && op.family < KV_FAMILIES_MAX) {
        op.spliced = payload_of_splice(reader->segment, op.payload);
        op.payload = buf_slice(op.spliced);
    }
    op.kind = op.spliced != NULL ? KV_OP_PUT : (enum kv_op_kind)kind;
    *ret_op = op;
    return codec_require(input, op.kind <= KV_OP_DELETE_RANGE && op.family < KV_FAMILIES_MAX);
}

static bool put_together(struct kv_journal_reader *reader, const uint8_t *copies, uint32_t count,
                         struct buf *batch)
{
    uint64_t done = 0;
    for (uint32_t i = 0; i < count; i++, copies += COPY_BYTES) {
        uint64_t at = bytes_get_u64(copies);
        uint32_t length = bytes_get_u32(copies + 8);
        uint64_t place = bytes_get_u64(copies + 12);
        if (at < done || at > batch->length || length > batch->length - at)
            return false;
        struct slice literal = codec_get_bytes(&reader->input, at - done);
        if (reader->input.failed ||
            !kv_place_read(reader->segment, place, length, batch->data + at))
            return false;
        memcpy(batch->data + done, literal.data, literal.length);
        done = at + length;
    }
    if (reader->input.rest.length != batch->length - done)
        return false;
    if (reader->input.rest.length > 0)
        memcpy(batch->data + done, reader->input.rest.data, reader->input.rest.length);
    return true;
}

enum err kv_journal_reader_batch(struct kv_journal_reader *reader, struct buf **ret_batch)
{
    uint64_t length = codec_get(&reader->input, 8);
    uint32_t count = (uint32_t)codec_get(&reader->input, 4);
    const uint8_t *copies = codec_get_bytes(&reader->input, (size_t)count * COPY_BYTES).data;
    /* What is copied lies in the segment, so a batch is bounded by what its record could name. */
    uint64_t length_max = reader->input.rest.length + (uint64_t)count * reader->segment.length;
    if (reader->input.failed || length > length_max)
        return ERR_CORRUPT;
    struct buf *batch = buf_new(length);
    if (!put_together(reader, copies, count, batch)) {
        buf_unref(batch);
        return ERR_CORRUPT;
    }
    *ret_batch = batch;
    return ERR_OK;
}
