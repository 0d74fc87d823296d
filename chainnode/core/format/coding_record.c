#include "chainnode/core/format/coding_record.h"

#include "base/bytes.h"
#include "base/contract.h"
#include "base/hash.h"
#include "chainnode/core/format/rows_codec.h"

enum {
    FORMAT = 1,
    BUCKET_OFFSET = 4,
    NAME_OFFSET = 12,
    ATTEMPT_BYTES = 70,
    QUEUED_BYTES = 52,
    VALUE_FIXED_BYTES = 14,
    PASS_FIXED_BYTES = 9,
};

_Static_assert(VALUE_FIXED_BYTES + (int)BOUND_KEY_BYTES + (CN_QUEUED_SPANS_MAX * CN_SPAN_BYTES) <=
                       (int)BOUND_INLINE_BYTES &&
                   CN_RUN_CHUNKS_MAX * (int)WIRE_STUB_BYTES_MAX <=
                       CN_QUEUED_SPANS_MAX * CN_SPAN_BYTES,
               "every coding record is an inline object");
_Static_assert(CN_CODING_PASS_BUCKET == ((uint64_t)CN_SPACE_CODING << CN_SPACE_SHIFT) +
                                            ((uint64_t)CN_CODING_PASS << CN_CODING_KIND_SHIFT),
               "spaces.h names the same kind");

/* ---- keys ---- */

struct cn_key cn_key_coding(uint32_t chain, unsigned kind)
{
    return cn_key_object(chain, cn_coding_bucket(kind), slice_of(NULL, 0));
}

struct cn_key cn_key_pass(uint32_t chain)
{
    return cn_key_object(chain, CN_CODING_PASS_BUCKET, slice_of_text("pass"));
}

struct cn_key cn_key_decoded(uint32_t chain)
{
    return cn_key_object(chain, CN_CODING_PASS_BUCKET, slice_of_text("decoded"));
}

uint64_t cn_coding_key_bucket(struct slice key)
{
    PRE(key.length >= NAME_OFFSET);
    return bytes_get_u64(key.data + BUCKET_OFFSET);
}

struct slice cn_coding_key_name(struct slice key)
{
    PRE(key.length >= NAME_OFFSET);
    return slice_of(key.data + NAME_OFFSET, key.length - NAME_OFFSET);
}

static bool is_kind(struct slice key, enum cn_coding_kind kind)
{
    return cn_coding_key_bucket(key) == cn_coding_bucket(kind);
}

struct cn_key cn_key_attempt(uint32_t chain, enum cn_coding_kind kind,
                             const struct cn_attempt *attempt)
{
    uint8_t name[ATTEMPT_BYTES];
    id128_put(name, attempt->upload);
    bytes_put_u32(name + 16, attempt->end);
    bytes_put_u32(name + 20, attempt->first);
    bytes_put_u64(name + 24, attempt->begun.epoch);
    bytes_put_u64(name + 32, attempt->begun.lsn);
    bytes_put_u64(name + 40, attempt->group);
    name[48] = attempt->shape.data;
    name[49] = attempt->shape.parity;
    bytes_put_u64(name + 50, attempt->bucket);
    bytes_put_u32(name + 58, attempt->bytes);
    bytes_put_u64(name + 62, attempt->owner);
    return cn_key_object(chain, cn_coding_bucket(kind), slice_of(name, sizeof name));
}

bool cn_attempt_key_decode(struct slice key, struct cn_attempt *ret_attempt)
{
    if (key.length != NAME_OFFSET + ATTEMPT_BYTES ||
        !(is_kind(key, CN_CODING_DEAD) || is_kind(key, CN_CODING_BEGUN) ||
          is_kind(key, CN_CODING_CODED)))
        return false;
    const uint8_t *name = key.data + NAME_OFFSET;
    const struct cn_attempt attempt = {
        .upload = id128_get(name),
        .end = bytes_get_u32(name + 16),
        .first = bytes_get_u32(name + 20),
        .begun = {bytes_get_u64(name + 24), bytes_get_u64(name + 32)},
        .group = bytes_get_u64(name + 40),
        .shape = {name[48], name[49]},
        .bucket = bytes_get_u64(name + 50),
        .bytes = bytes_get_u32(name + 58),
        .owner = bytes_get_u64(name + 62),
    };
    *ret_attempt = attempt;
    return attempt.first < attempt.end && attempt.end - attempt.first <= CN_RUN_CHUNKS_MAX &&
           erasure_shape_is_valid(attempt.shape);
}

struct cn_key cn_key_queued(uint32_t chain, const struct cn_queued *queued)
{
    uint8_t name[QUEUED_BYTES];
    bytes_put_u64(name, queued->bucket);
    bytes_put_u64(name + 8, queued->written_ms);
    id128_put(name + 16, queued->upload);
    bytes_put_u32(name + 32, queued->first);
    bytes_put_u64(name + 36, queued->bytes);
    bytes_put_u64(name + 44, queued->owner);
    return cn_key_object(chain, cn_coding_bucket(CN_CODING_QUEUED), slice_of(name, sizeof name));
}

bool cn_queued_key_decode(struct slice key, struct cn_queued *ret_queued)
{
    if (key.length != NAME_OFFSET + QUEUED_BYTES || !is_kind(key, CN_CODING_QUEUED))
        return false;
    const uint8_t *name = key.data + NAME_OFFSET;
    *ret_queued = (struct cn_queued){
        .bucket = bytes_get_u64(name),
        .written_ms = bytes_get_u64(name + 8),
        .upload = id128_get(name + 16),
        .first = bytes_get_u32(name + 32),
        .bytes = bytes_get_u64(name + 36),
        .owner = bytes_get_u64(name + 44),
    };
    return true;
}

struct wire_stripe cn_attempt_stripe(const struct cn_attempt *attempt, uint32_t index)
{
    return (struct wire_stripe){.group = attempt->group,
                                .upload = attempt->upload,
                                .attempt = attempt->begun,
                                .owner = attempt->owner,
                                .index = index};
}

static struct cn_coding_count count_of(enum cn_coding_kind kind, uint64_t id, uint64_t bytes)
{
    return (struct cn_coding_count){
        cn_coding_bucket(kind) + (id % ((uint64_t)1 << CN_CODING_KIND_SHIFT)), bytes};
}

unsigned cn_coding_counts(struct slice key, struct cn_coding_count ret_counts[CN_CODING_COUNTS_MAX])
{
    struct cn_queued queued;
    struct cn_attempt attempt;
    if (cn_queued_key_decode(key, &queued)) {
        ret_counts[0] = count_of(CN_COUNT_QUEUED, queued.bucket, queued.bytes);
        return 1;
    }
    if (!cn_attempt_key_decode(key, &attempt) || is_kind(key, CN_CODING_DEAD))
        return 0;
    ret_counts[0] = count_of(CN_COUNT_GROUP, attempt.group, attempt.bytes);
    if (is_kind(key, CN_CODING_BEGUN))
        return 1;
    ret_counts[1] = count_of(CN_COUNT_CODED, attempt.bucket, attempt.bytes);
    ret_counts[2] =
        count_of(CN_COUNT_FRAGMENTS, attempt.bucket,
                 (uint64_t)attempt.bytes * erasure_width(attempt.shape) / attempt.shape.data);
    return 3;
}

/* ---- values ---- */

struct buf *cn_coding_value_encode(const struct cn_coding_value *value)
{
    struct buf *bytes = buf_new(VALUE_FIXED_BYTES + value->key.length + value->items.length);
    bytes->data[0] = FORMAT;
    bytes->data[1] = value->is_decoding;
    bytes_put_u64(bytes->data + 2, value->object_bytes);
    bytes_put_u32(bytes->data + 10, (uint32_t)value->key.length);
    if (value->key.length > 0)
        memcpy(bytes->data + VALUE_FIXED_BYTES, value->key.data, value->key.length);
    if (value->items.length > 0)
        memcpy(bytes->data + VALUE_FIXED_BYTES + value->key.length, value->items.data,
               value->items.length);
    return bytes;
}

bool cn_coding_value_decode(struct slice bytes, struct cn_coding_value *ret_value)
{
    if (bytes.length < VALUE_FIXED_BYTES || bytes.data[0] != FORMAT || bytes.data[1] > 1)
        return false;
    size_t key_length = bytes_get_u32(bytes.data + 10);
    size_t items_offset = VALUE_FIXED_BYTES + key_length;
    if (key_length > BOUND_KEY_BYTES || items_offset > bytes.length)
        return false;
    *ret_value = (struct cn_coding_value){
        .is_decoding = bytes.data[1] != 0,
        .object_bytes = bytes_get_u64(bytes.data + 2),
        .key = slice_of(bytes.data + VALUE_FIXED_BYTES, key_length),
        .items = slice_of(bytes.data + items_offset, bytes.length - items_offset),
    };
    return true;
}

bool cn_coding_record_decode(struct slice record, struct cn_coding_value *ret_value,
                             struct origin *ret_version)
{
    struct cn_object_row row;
    if (!cn_object_row_decode(record, &row))
        return false;
    if (ret_version != NULL)
        *ret_version = row.version;
    struct slice bytes = slice_of(record.data + row.value_offset, record.length - row.value_offset);
    return checksum_bytes(bytes) == row.checksum && cn_coding_value_decode(bytes, ret_value);
}

struct slice cn_coded_stub(const struct cn_attempt *attempt, struct slice items, uint32_t index,
                           struct wire_stub *ret_stub)
{
    PRE(attempt->first <= index && index < attempt->end);
    size_t length = items.length / (attempt->end - attempt->first);
    struct slice stub = slice_of(items.data + (length * (index - attempt->first)), length);
    return wire_stub_decode(stub, (struct wire_chunk_id){attempt->upload, index}, ret_stub)
               ? stub
               : slice_of(NULL, 0);
}

void cn_span_encode(const struct cn_span *span, uint8_t out[CN_SPAN_BYTES])
{
    id128_put(out, span->upload);
    bytes_put_u32(out + 16, span->first);
    bytes_put_u32(out + 20, span->end);
    bytes_put_u32(out + 24, span->chunk_bytes);
    bytes_put_u32(out + 28, span->last_bytes);
}

bool cn_span_next(struct slice *items, struct cn_span *ret_span)
{
    if (items->length < CN_SPAN_BYTES)
        return false;
    const uint8_t *in = items->data;
    *ret_span = (struct cn_span){.upload = id128_get(in),
                                 .first = bytes_get_u32(in + 16),
                                 .end = bytes_get_u32(in + 20),
                                 .chunk_bytes = bytes_get_u32(in + 24),
                                 .last_bytes = bytes_get_u32(in + 28)};
    *items = slice_of(in + CN_SPAN_BYTES, items->length - CN_SPAN_BYTES);
    return true;
}

uint64_t cn_span_bytes(const struct cn_span *span, uint32_t end)
{
    return ((uint64_t)(end - span->first - 1) * span->chunk_bytes) +
           (end == span->end ? span->last_bytes : span->chunk_bytes);
}

struct buf *cn_pass_record_encode(const struct cn_pass_record *pass)
{
    struct buf *bytes = buf_new(PASS_FIXED_BYTES + pass->cursor.length);
    bytes->data[0] = FORMAT;
    bytes_put_u64(bytes->data + 1, pass->version);
    memcpy(bytes->data + PASS_FIXED_BYTES, pass->cursor.bytes, pass->cursor.length);
    return bytes;
}

bool cn_pass_record_decode(uint32_t chain, struct slice bytes, struct cn_pass_record *ret_pass)
{
    if (bytes.length < PASS_FIXED_BYTES || bytes.length - PASS_FIXED_BYTES > CN_KEY_BYTES_MAX ||
        bytes.data[0] != FORMAT)
        return false;
    ret_pass->version = bytes_get_u64(bytes.data + 1);
    ret_pass->cursor.length = bytes.length - PASS_FIXED_BYTES;
    memcpy(ret_pass->cursor.bytes, bytes.data + PASS_FIXED_BYTES, ret_pass->cursor.length);
    bytes_put_u32(ret_pass->cursor.bytes, chain); /* a child chain continues its parent's pass */
    return true;
}
