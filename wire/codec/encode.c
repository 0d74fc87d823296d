#include "wire/codec/codec.h"

#include <cbor/encoding.h>

#include "base/contract.h"
#include "wire/schema.h"

enum { HEAD_BYTES_MAX = 9 };

/* When the bytes run out, encoding goes on without writing, to learn the size that is needed. */
struct encoder {
    uint8_t *out;
    size_t size;
    size_t used; /* may exceed size */
    bool too_large;
};

static size_t head_bytes(uint64_t value)
{
    if (value < 24)
        return 1;
    if (value <= UINT8_MAX)
        return 2;
    if (value <= UINT16_MAX)
        return 3;
    return value <= UINT32_MAX ? 5 : 9;
}

static bool has_room(const struct encoder *encoder, size_t bytes)
{
    return encoder->used <= encoder->size && encoder->size - encoder->used >= bytes;
}

/* Room for any head: then libcbor alone decides how long it is. */
static inline bool has_ample_room(const struct encoder *encoder)
{
    return encoder->used + HEAD_BYTES_MAX <= encoder->size;
}

static void put_head_near_end(struct encoder *encoder, uint64_t value, bool is_array)
{
    size_t bytes = head_bytes(value);
    if (has_room(encoder, bytes)) {
        uint8_t *at = encoder->out + encoder->used;
        size_t written = is_array ? cbor_encode_array_start(value, at, bytes)
                                  : cbor_encode_uint(value, at, bytes);
        POST(written == bytes);
    }
    encoder->used += bytes;
}

static inline void put_number(struct encoder *encoder, uint64_t value)
{
    if (!has_ample_room(encoder))
        put_head_near_end(encoder, value, false);
    else if (value <= UINT8_MAX) /* most are, and this call is the shorter one */
        encoder->used +=
            cbor_encode_uint8((uint8_t)value, encoder->out + encoder->used, HEAD_BYTES_MAX);
    else
        encoder->used += cbor_encode_uint(value, encoder->out + encoder->used, HEAD_BYTES_MAX);
}

static inline void put_array_start(struct encoder *encoder, uint64_t count)
{
    if (!has_ample_room(encoder))
        put_head_near_end(encoder, count, true);
    else
        encoder->used +=
            cbor_encode_array_start(count, encoder->out + encoder->used, HEAD_BYTES_MAX);
}

static void put_bool(struct encoder *encoder, bool value)
{
    if (has_room(encoder, 1)) {
        size_t written = cbor_encode_bool(value, encoder->out + encoder->used, 1);
        POST(written == 1);
    }
    encoder->used += 1;
}

static void put_bytes(struct encoder *encoder, struct slice bytes)
{
    size_t head = head_bytes(bytes.length);
    if (has_room(encoder, head + bytes.length)) {
        uint8_t *at = encoder->out + encoder->used;
        size_t written = cbor_encode_bytestring_start(bytes.length, at, head);
        POST(written == head);
        if (bytes.length > 0)
            memcpy(at + head, bytes.data, bytes.length);
    }
    encoder->used += head + bytes.length;
}

static void put_struct(struct encoder *encoder, const struct wire_schema *schema, const void *base);

static void put_array(struct encoder *encoder, const struct wire_field *field, const void *base)
{
    const struct wire_schema *element = field->type();
    const char *elements = wire_field_elements(base, field);
    uint32_t count = wire_field_count(base, field);
    if (count > field->max) {
        encoder->too_large = true;
        return;
    }
    put_array_start(encoder, count);
    for (uint32_t k = 0; k < count; k++)
        put_struct(encoder, element, elements + k * element->size);
}

static inline void put_field(struct encoder *encoder, const struct wire_field *field,
                             const void *base)
{
    const void *at = wire_field_const(base, field);
    switch (field->kind) {
    case WIRE_KIND_U8:
        put_number(encoder, *(const uint8_t *)at);
        break;
    case WIRE_KIND_U32:
        put_number(encoder, *(const uint32_t *)at);
        break;
    case WIRE_KIND_U64:
        put_number(encoder, *(const uint64_t *)at);
        break;
    case WIRE_KIND_BOOL:
        put_bool(encoder, *(const bool *)at);
        break;
    case WIRE_KIND_UUID:
        put_bytes(encoder, slice_of(((const struct uuid *)at)->bytes, sizeof(struct uuid)));
        break;
    case WIRE_KIND_ORIGIN:
        put_array_start(encoder, 2);
        put_number(encoder, ((const struct origin *)at)->epoch);
        put_number(encoder, ((const struct origin *)at)->lsn);
        break;
    case WIRE_KIND_BYTES: {
        const struct slice *bytes = at;
        if (bytes->length > field->max)
            encoder->too_large = true;
        else
            put_bytes(encoder, *bytes);
        break;
    }
    case WIRE_KIND_STRUCT:
        put_struct(encoder, field->type(), at);
        break;
    case WIRE_KIND_ARRAY:
        put_array(encoder, field, base);
        break;
    }
}

static void put_fields(struct encoder *encoder, const struct wire_field *fields, uint32_t count,
                       const void *base)
{
    for (const struct wire_field *field = fields; field < fields + count; field++)
        put_field(encoder, field, base);
}

static void put_struct(struct encoder *encoder, const struct wire_schema *schema, const void *base)
{
    put_array_start(encoder, schema->field_count);
    put_fields(encoder, schema->fields, schema->field_count, base);
}

static bool is_zero(const struct wire_field *field, const void *base)
{
    const void *at = wire_field_const(base, field);
    switch (field->kind) {
    case WIRE_KIND_U8:
        return *(const uint8_t *)at == 0;
    case WIRE_KIND_U32:
        return *(const uint32_t *)at == 0;
    case WIRE_KIND_U64:
        return *(const uint64_t *)at == 0;
    case WIRE_KIND_BOOL:
        return !*(const bool *)at;
    case WIRE_KIND_ORIGIN:
        return origin_is_none(*(const struct origin *)at);
    case WIRE_KIND_BYTES:
        return ((const struct slice *)at)->length == 0;
    case WIRE_KIND_ARRAY:
        return wire_field_count(base, field) == 0;
    case WIRE_KIND_UUID:
    case WIRE_KIND_STRUCT:
        break;
    }
    return false;
}

/* Every release reads fields that are missing at the end as zero: what few messages use costs the
 * others nothing. */
static uint32_t count_fields(const struct wire_schema *schema, const void *base)
{
    uint32_t count = schema->field_count;
    while (count > 0 && is_zero(&schema->fields[count - 1], base))
        count--;
    return count;
}

enum err wire_encode(const struct wire_message *message, uint8_t *out, size_t size,
                     size_t *ret_bytes)
{
    const struct wire_schema *schema = wire_schema_of(message->type);
    PRE(schema != NULL);
    struct encoder encoder = {.out = out, .size = size};
    uint32_t count = count_fields(schema, &message->u);
    put_array_start(&encoder, (uint64_t)count + 1);
    put_number(&encoder, message->type);
    put_fields(&encoder, schema->fields, count, &message->u);
    if (encoder.too_large || encoder.used > BOUND_FRAME_HEADER_BYTES)
        return ERR_TOO_LARGE;
    *ret_bytes = encoder.used;
    return encoder.used > size ? ERR_NO_SPACE : ERR_OK;
}
