#include "client/core/ops/stripe_join.h"

#include <string.h>

#include "base/contract.h"
#include "base/hash.h"
#include "base/planted.h"

static void decode(const struct stripe *stripe, uint8_t *const *missing)
{
    const uint8_t *known[BOUND_FRAGMENTS] = {0};
    for (unsigned i = 0; i < stripe_width(stripe); i++)
        known[i] = stripe_bytes(stripe, i, stripe->columns);
    erasure_compute(stripe->stub.shape, known, missing, stripe->columns.length);
}

/* Missing parts are decoded in place, so each of them must begin where the columns do. */
static struct buf *assemble(const struct stripe *stripe, struct wire_chunk_range range)
{
    uint8_t *missing[BOUND_FRAGMENTS] = {0};
    bool is_any_missing = false;
    /* Decoding also writes the padding, which is less than k bytes. */
    struct buf *out = buf_new((size_t)range.length + stripe->stub.shape.data);
    out->length = 0;
    for (unsigned i = range.offset / wire_fragment_bytes(&stripe->stub); out->length < range.length;
         i++) {
        struct wire_chunk_range part = stripe_overlap(stripe, i, range);
        const uint8_t *bytes = stripe_bytes(stripe, i, part);
        if (bytes != NULL) {
            memcpy(out->data + out->length, bytes, part.length);
        } else {
            INVARIANT(part.offset == stripe->columns.offset);
            missing[i] = out->data + out->length;
            is_any_missing = true;
        }
        out->length += part.length;
    }
    if (is_any_missing)
        decode(stripe, missing);
    return out;
}

static void drop(struct fragment *fragment)
{
    buf_unref(fragment->bytes);
    fragment->bytes = NULL;
    for (unsigned i = 0; i < SOURCES; i++)
        if (fragment->sources[i].node == fragment->sender)
            fragment->sources[i].err = ERR_CORRUPT;
}

/* If every fragment matches the stub, the stripe was encoded wrongly. Dropping the last fragment
 * that was used makes the read try other parity. */
static void drop_corrupt(struct stripe *stripe)
{
    unsigned count = 0;
    unsigned last_used = 0;
    bool has_dropped = false;
    for (unsigned i = 0; i < stripe_width(stripe); i++) {
        struct fragment *fragment = &stripe->fragments[i];
        if (stripe_bytes(stripe, i, stripe->columns) == NULL)
            continue;
        if (count++ < stripe->stub.shape.data)
            last_used = i;
        if (checksum_bytes(buf_slice(fragment->bytes)) != stripe->stub.checksums[i]) {
            drop(fragment);
            has_dropped = true;
        }
    }
    if (!has_dropped)
        drop(&stripe->fragments[last_used]);
}

struct buf *stripe_join(struct stripe *stripe, uint64_t *ret_offset)
{
    struct wire_chunk_range range = stripe->wanted;
    /* Decoding across a fragment boundary has fetched k whole fragments. */
    if (stripe->first != stripe->last && !stripe_has_all_parts(stripe))
        range = (struct wire_chunk_range){0, stripe->stub.size};
    struct buf *bytes = assemble(stripe, range);
    if (range.length == stripe->stub.size &&
        checksum_bytes(buf_slice(bytes)) != stripe->stub.checksum &&
        !PLANTED(R115_CLIENT_TRUSTS_FRAGMENTS)) {
        buf_unref(bytes);
        drop_corrupt(stripe);
        return NULL;
    }
    *ret_offset = range.offset;
    return bytes;
}
