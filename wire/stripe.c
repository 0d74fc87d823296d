#include "wire/stripe.h"

#include "base/hash.h"

enum { FORMAT = 1, DIGEST_SEED = 1, CHECKSUM_BYTES = 8 };
enum {
    AT_FORMAT = 8,
    AT_DATA = 9,
    AT_PARITY = 10,
    AT_SIZE = 11,
    AT_CHECKSUM = 15,
    AT_GROUP = 23,
    AT_ATTEMPT = 31,
    AT_OWNER = 47,
    AT_UPLOAD = 55,
    AT_INDEX = 71,
};
enum { NAME_ATTEMPT = 16, NAME_OWNER = 32, NAME_INDEX = 40, NAME_DIGEST = 44 };

static void origin_put(uint8_t *out, struct origin origin)
{
    bytes_put_u64(out, origin.epoch);
    bytes_put_u64(out + 8, origin.lsn);
}

static struct origin origin_get(const uint8_t *in)
{
    return (struct origin){bytes_get_u64(in), bytes_get_u64(in + 8)};
}

/* ---- stubs ---- */

static size_t checksum_offset(size_t number)
{
    return WIRE_STUB_FIXED_BYTES + (number * CHECKSUM_BYTES);
}

static uint64_t digest_of(struct slice encoded)
{
    return hash_bytes(slice_of(encoded.data + AT_FORMAT, encoded.length - AT_FORMAT), DIGEST_SEED);
}

struct slice wire_stub_encode(const struct wire_stub *stub, uint8_t out[WIRE_STUB_BYTES_MAX])
{
    unsigned width = erasure_width(stub->shape);
    bytes_put_u64(out, stub->stripe.digest);
    out[AT_FORMAT] = FORMAT;
    out[AT_DATA] = stub->shape.data;
    out[AT_PARITY] = stub->shape.parity;
    bytes_put_u32(out + AT_SIZE, stub->size);
    bytes_put_u64(out + AT_CHECKSUM, stub->checksum);
    bytes_put_u64(out + AT_GROUP, stub->stripe.group);
    origin_put(out + AT_ATTEMPT, stub->stripe.attempt);
    bytes_put_u64(out + AT_OWNER, stub->stripe.owner);
    id128_put(out + AT_UPLOAD, stub->stripe.upload);
    bytes_put_u32(out + AT_INDEX, stub->stripe.index);
    for (unsigned i = 0; i < width; i++)
        bytes_put_u64(out + checksum_offset(i), stub->checksums[i]);
    return slice_of(out, checksum_offset(width));
}

void wire_stub_seal(struct wire_stub *stub)
{
    uint8_t encoded[WIRE_STUB_BYTES_MAX];
    stub->stripe.digest = digest_of(wire_stub_encode(stub, encoded));
}

size_t wire_stub_length(struct slice bytes)
{
    if (bytes.length < WIRE_STUB_FIXED_BYTES || bytes.data[AT_FORMAT] != FORMAT)
        return 0;
    const struct erasure_shape shape = {bytes.data[AT_DATA], bytes.data[AT_PARITY]};
    size_t length = checksum_offset(erasure_width(shape));
    return erasure_shape_is_valid(shape) && length <= bytes.length ? length : 0;
}

bool wire_stub_parse(struct slice bytes, struct wire_stub *ret_stub)
{
    const uint8_t *in = bytes.data;
    if (bytes.length == 0 || wire_stub_length(bytes) != bytes.length ||
        digest_of(bytes) != bytes_get_u64(in))
        return false;
    /* XXH3 is not collision resistant: a writer might craft a chunk that also passes as a stub. */
    uint32_t size = bytes_get_u32(in + AT_SIZE);
    if (size == 0 || size > BOUND_CHUNK_BYTES || wire_chunk_verify(bytes) != 0)
        return false;
    *ret_stub = (struct wire_stub){
        .stripe = {.group = bytes_get_u64(in + AT_GROUP),
                   .upload = id128_get(in + AT_UPLOAD),
                   .attempt = origin_get(in + AT_ATTEMPT),
                   .owner = bytes_get_u64(in + AT_OWNER),
                   .index = bytes_get_u32(in + AT_INDEX),
                   .digest = bytes_get_u64(in)},
        .shape = {in[AT_DATA], in[AT_PARITY]},
        .size = size,
        .checksum = bytes_get_u64(in + AT_CHECKSUM),
    };
    for (unsigned i = 0; i < erasure_width(ret_stub->shape); i++)
        ret_stub->checksums[i] = bytes_get_u64(in + checksum_offset(i));
    return true;
}

bool wire_stub_decode(struct slice bytes, struct wire_chunk_id id, struct wire_stub *ret_stub)
{
    return wire_stub_parse(bytes, ret_stub) && id128_equal(ret_stub->stripe.upload, id.upload) &&
           ret_stub->stripe.index == id.index;
}

size_t wire_stub_of_stripe(struct slice bytes, const struct wire_stripe *stripe,
                           struct wire_stub *ret_stub)
{
    struct wire_stub stub;
    bytes.length = wire_stub_length(bytes);
    if (!wire_stub_parse(bytes, &stub) || !wire_stripe_equal(&stub.stripe, stripe))
        return 0;
    *ret_stub = stub;
    return bytes.length;
}

/* ---- fragments ---- */

static unsigned rotation(const struct wire_stripe *stripe, unsigned width)
{
    return (unsigned)(((stripe->upload.high ^ stripe->upload.low) + stripe->index) % width);
}

unsigned wire_fragment_slot(const struct wire_stripe *stripe, unsigned width, unsigned number)
{
    return (number + rotation(stripe, width)) % width;
}

unsigned wire_fragment_number(const struct wire_stripe *stripe, unsigned width, unsigned slot)
{
    return (slot + width - rotation(stripe, width)) % width;
}

uint64_t wire_slot_checksum(const struct wire_stub *stub, unsigned slot)
{
    return stub->checksums[wire_fragment_number(&stub->stripe, erasure_width(stub->shape), slot)];
}

bool wire_fragment_verify(const struct wire_stub *stub, unsigned slot, struct slice bytes)
{
    return slot < erasure_width(stub->shape) && bytes.length == wire_fragment_bytes(stub) &&
           checksum_bytes(bytes) == wire_slot_checksum(stub, slot);
}

/* ---- names ---- */

void wire_stripe_name_put(uint8_t out[WIRE_STRIPE_NAME_BYTES], const struct wire_stripe *stripe)
{
    id128_put(out, stripe->upload);
    origin_put(out + NAME_ATTEMPT, stripe->attempt);
    bytes_put_u64(out + NAME_OWNER, stripe->owner);
    bytes_put_u32(out + NAME_INDEX, stripe->index);
    bytes_put_u64(out + NAME_DIGEST, stripe->digest);
}

struct wire_stripe wire_stripe_name_get(uint64_t group, const uint8_t in[WIRE_STRIPE_NAME_BYTES])
{
    return (struct wire_stripe){.group = group,
                                .upload = id128_get(in),
                                .attempt = origin_get(in + NAME_ATTEMPT),
                                .owner = bytes_get_u64(in + NAME_OWNER),
                                .index = bytes_get_u32(in + NAME_INDEX),
                                .digest = bytes_get_u64(in + NAME_DIGEST)};
}

bool wire_stripe_same_attempt(const struct wire_stripe *a, const struct wire_stripe *b)
{
    return id128_equal(a->upload, b->upload) && origin_compare(a->attempt, b->attempt) == 0 &&
           a->owner == b->owner && a->group == b->group;
}

bool wire_stripe_equal(const struct wire_stripe *a, const struct wire_stripe *b)
{
    return a->digest == b->digest && a->index == b->index && wire_stripe_same_attempt(a, b);
}
