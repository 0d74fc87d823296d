#include "tools/chaos/replicas/stripes.h"

#include "base/buf.h"
#include "base/hash.h"
#include "chainnode/core/format/fragment_record.h"

/* Fills `bytes` with all fragments in the order of their numbers. */
static bool read_fragments(const struct wire_stub *stub, const struct kv *holders, uint8_t *bytes,
                           struct text *why)
{
    unsigned width = erasure_width(stub->shape);
    size_t length = wire_fragment_bytes(stub);
    for (unsigned number = 0; number < width; number++) {
        struct cn_fragment_name name = {stub->stripe,
                                        (uint8_t)wire_fragment_slot(&stub->stripe, width, number)};
        struct wire_stub own;
        struct buf *fragment = NULL;
        enum err err = cn_fragment_read(&holders[name.slot], &name, &own, &fragment);
        bool is_good = err == ERR_OK && wire_fragment_verify(stub, name.slot, buf_slice(fragment));
        if (is_good)
            memcpy(bytes + number * length, buf_slice(fragment).data, length);
        buf_unref(fragment);
        if (!is_good) {
            text_append(why, "the fragment in slot %u is %s", name.slot,
                        err == ERR_NOT_FOUND ? "missing" : "corrupt");
            return false;
        }
    }
    return true;
}

static bool has_right_parity(const struct wire_stub *stub, const uint8_t *bytes)
{
    const uint8_t *known[BOUND_FRAGMENTS] = {0};
    uint8_t *wanted[BOUND_FRAGMENTS] = {0};
    struct erasure_shape shape = stub->shape;
    size_t length = wire_fragment_bytes(stub);
    uint8_t *parity = mem_alloc(shape.parity * length);
    for (size_t i = 0; i < shape.data; i++)
        known[i] = bytes + i * length;
    for (size_t i = 0; i < shape.parity; i++)
        wanted[shape.data + i] = parity + i * length;
    erasure_compute(shape, known, wanted, length);
    bool is_right = memcmp(parity, bytes + shape.data * length, shape.parity * length) == 0;
    mem_free(parity);
    return is_right;
}

bool stripe_is_intact(const struct wire_stub *stub, const struct kv *holders, struct text *why)
{
    size_t length_before = why->length;
    uint8_t *bytes = mem_alloc((size_t)erasure_width(stub->shape) * wire_fragment_bytes(stub));
    if (read_fragments(stub, holders, bytes, why)) {
        if (checksum_bytes(slice_of(bytes, stub->size)) != stub->checksum)
            text_append(why, "the fragments do not give the writer's checksum");
        else if (!has_right_parity(stub, bytes))
            text_append(why, "the parity does not belong to the data");
    }
    mem_free(bytes);
    return why->length == length_before;
}
