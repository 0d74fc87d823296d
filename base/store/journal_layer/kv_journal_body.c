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

/* So many bytes from the front, or NULL. */
static const uint8_t *take(struct slice *rest, uint64_t bytes)
{
    if (bytes > rest->length)
        return NULL;
    const uint8_t *at = rest->data;
    *rest = slice_of(rest->data + bytes, rest->length - bytes);
    return at;
}

struct kv_journal_reader kv_journal_reader_of(struct slice body, struct slice segment)
{
    struct kv_journal_reader reader = {.rest = body, .segment = segment};
    const uint8_t *at = take(&reader.rest, 4);
    reader.is_broken = at == NULL;
    reader.operations = at == NULL ? 0 : bytes_get_u32(at);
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
    if (reader->operations == 0 || reader->is_broken)
        return false;
    reader->operations--;
    const uint8_t *at = take(&reader->rest, OP_BYTES);
    reader->is_broken = true;
    if (at == NULL || (at[0] > KV_OP_DELETE_RANGE && at[0] != KIND_SPLICED_PUT) ||
        at[1] >= KV_FAMILIES_MAX)
        return false;
    struct slice parts[3];
    for (unsigned i = 0; i < 3; i++) {
        uint32_t length = bytes_get_u32(at + 2 + 4 * i);
        const uint8_t *bytes = take(&reader->rest, length);
        if (bytes == NULL)
            return false;
        parts[i] = slice_of(bytes, length);
    }
    bool is_spliced = at[0] == KIND_SPLICED_PUT;
    struct buf *spliced = is_spliced ? payload_of_splice(reader->segment, parts[2]) : NULL;
    if (is_spliced && spliced == NULL)
        return false;
    reader->is_broken = false;
    *ret_op = (struct kv_journal_op){.kind = is_spliced ? KV_OP_PUT : (enum kv_op_kind)at[0],
                                     .family = at[1],
                                     .key = parts[0],
                                     .value = parts[1],
                                     .payload = is_spliced ? buf_slice(spliced) : parts[2],
                                     .spliced = spliced};
    return true;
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
        const uint8_t *literal = take(&reader->rest, at - done);
        if (literal == NULL || !kv_place_read(reader->segment, place, length, batch->data + at))
            return false;
        memcpy(batch->data + done, literal, at - done);
        done = at + length;
    }
    if (reader->rest.length != batch->length - done)
        return false;
    if (reader->rest.length > 0)
        memcpy(batch->data + done, reader->rest.data, reader->rest.length);
    return true;
}

enum err kv_journal_reader_batch(struct kv_journal_reader *reader, struct buf **ret_batch)
{
    const uint8_t *at = reader->is_broken ? NULL : take(&reader->rest, 12);
    if (at == NULL)
        return ERR_CORRUPT;
    uint64_t length = bytes_get_u64(at);
    uint32_t count = bytes_get_u32(at + 8);
    const uint8_t *copies = take(&reader->rest, (uint64_t)count * COPY_BYTES);
    /* What is copied lies in the segment, so a batch is bounded by what its record could name. */
    uint64_t length_max = reader->rest.length + (uint64_t)count * reader->segment.length;
    if (copies == NULL || length > length_max)
        return ERR_CORRUPT;
    struct buf *batch = buf_new(length);
    if (!put_together(reader, copies, count, batch)) {
        buf_unref(batch);
        return ERR_CORRUPT;
    }
    *ret_batch = batch;
    return ERR_OK;
}
