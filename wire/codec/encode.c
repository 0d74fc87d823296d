#include "wire/codec/codec.h"

#include "base/bytes.h"
#include "base/contract.h"
#include "wire/codec/head.h"
#include "wire/schema.h"

/* When the bytes run out, encoding goes on without writing, to learn the size that is needed. */
struct encoder {
    uint8_t *out;
    size_t size;
    size_t used; /* may exceed size */
    bool too_large;
};

/* NULL: they do not fit. */
static inline uint8_t *take(struct encoder *encoder, size_t bytes)
{
    encoder->used += bytes;
    return encoder->used <= encoder->size ? encoder->out + encoder->used - bytes : NULL;
}

static void put_wide_head(struct encoder *encoder, unsigned major, uint64_t value)
{
    unsigned width = value <= UINT16_MAX ? (value <= UINT8_MAX ? HEAD_U8 : HEAD_U16)
                                         : (value <= UINT32_MAX ? HEAD_U32 : HEAD_U64);
    uint8_t *at = take(encoder, 1 + ((size_t)1 << (width - HEAD_U8)));
    if (at == NULL)
        return;
    at[0] = (uint8_t)(major | width);
    if (width == HEAD_U8) {
        at[1] = (uint8_t)value;
    } else if (width == HEAD_U16) {
        at[1] = (uint8_t)(value >> 8);
        at[2] = (uint8_t)value;
    } else if (width == HEAD_U32) {
        bytes_put_u32(at + 1, (uint32_t)value);
    } else {
        bytes_put_u64(at + 1, value);
    }
}

static inline void put_head(struct encoder *encoder, unsigned major, uint64_t value)
{
    if (value >= HEAD_U8) {
        put_wide_head(encoder, major, value);
        return;
    }
    if (encoder->used < encoder->size)
        encoder->out[encoder->used] = (uint8_t)(major | value);
    encoder->used++;
}

static void put_bytes(struct encoder *encoder, struct slice bytes)
{
    put_head(encoder, HEAD_BYTES, bytes.length);
    uint8_t *at = bytes.length > 0 ? take(encoder, bytes.length) : NULL;
    if (at != NULL)
        memcpy(at, bytes.data, bytes.length);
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
    put_head(encoder, HEAD_ARRAY, count);
    for (uint32_t k = 0; k < count; k++)
        put_struct(encoder, element, elements + k * element->size);
}

static inline void put_field(struct encoder *encoder, const struct wire_field *field,
                             const void *base)
{
    const void *at = wire_field_const(base, field);
    switch (field->kind) {
    case WIRE_KIND_U8:
        put_head(encoder, HEAD_NUMBER, *(const uint8_t *)at);
        break;
    case WIRE_KIND_U32:
        put_head(encoder, HEAD_NUMBER, *(const uint32_t *)at);
        break;
    case WIRE_KIND_U64:
        put_head(encoder, HEAD_NUMBER, *(const uint64_t *)at);
        break;
    case WIRE_KIND_BOOL:
        put_head(encoder, HEAD_FALSE, *(const bool *)at);
        break;
    case WIRE_KIND_UUID:
        put_bytes(encoder, slice_of(((const struct uuid *)at)->bytes, sizeof(struct uuid)));
        break;
    case WIRE_KIND_ORIGIN:
        put_head(encoder, HEAD_ARRAY, 2);
        put_head(encoder, HEAD_NUMBER, ((const struct origin *)at)->epoch);
        put_head(encoder, HEAD_NUMBER, ((const struct origin *)at)->lsn);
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
    put_head(encoder, HEAD_ARRAY, schema->field_count);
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
    put_head(&encoder, HEAD_ARRAY, (uint64_t)count + 1);
    put_head(&encoder, HEAD_NUMBER, message->type);
    put_fields(&encoder, schema->fields, count, &message->u);
    if (encoder.too_large || encoder.used > BOUND_FRAME_HEADER_BYTES)
        return ERR_TOO_LARGE;
    *ret_bytes = encoder.used;
    return encoder.used > size ? ERR_NO_SPACE : ERR_OK;
}

enum err wire_encode_buf(const struct wire_message *message, struct buf **ret_header)
{
    enum { GUESS_BYTES = 512 };
    size_t bytes = 0;
    struct buf *header = buf_new(GUESS_BYTES);
    enum err err = wire_encode(message, header->data, GUESS_BYTES, &bytes);
    if (err == ERR_NO_SPACE) {
        buf_unref(header);
        header = buf_new(bytes);
        err = wire_encode(message, header->data, bytes, &bytes);
    }
    if (err != ERR_OK) {
        buf_unref(header);
        return err;
    }
    header->length = bytes;
    *ret_header = header;
    return ERR_OK;
}
