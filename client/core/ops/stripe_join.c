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

static void make_spans(struct stripe *stripe, struct wire_chunk_range range)
{
    uint8_t *missing[BOUND_FRAGMENTS] = {0};
    bool is_any_missing = false;
    uint32_t size = wire_fragment_bytes(&stripe->stub);
    struct buf **span = stripe->spans;
    for (unsigned i = range.offset / size; i * size < range.offset + range.length; i++, span++) {
        const struct fragment *fragment = &stripe->fragments[i];
        struct wire_chunk_range part = stripe_overlap(stripe, i, range);
        if (stripe_bytes(stripe, i, part) != NULL) {
            *span = buf_view(fragment->bytes, part.offset - fragment->offset, part.length);
            continue;
        }
        INVARIANT(part.offset == stripe->columns.offset && part.length <= stripe->columns.length);
        *span = buf_new(stripe->columns.length);
        (*span)->length = part.length; /* without the padding */
        missing[i] = (*span)->data;
        is_any_missing = true;
    }
    if (is_any_missing)
        decode(stripe, missing);
}

static bool matches_writer(const struct stripe *stripe)
{
    struct checksum_stream *sum = checksum_stream_new();
    for (struct buf *const *span = stripe->spans; *span != NULL; span++)
        checksum_stream_update(sum, buf_slice(*span));
    bool matches = checksum_stream_value(sum) == stripe->stub.checksum;
    checksum_stream_free(sum);
    return matches || PLANTED(R115_CLIENT_TRUSTS_FRAGMENTS);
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

bool stripe_join(struct stripe *stripe, struct wire_chunk_range *ret_range)
{
    struct wire_chunk_range range = stripe->wanted;
    /* Decoding across a fragment boundary has fetched k whole fragments. */
    if (stripe->first != stripe->last && !stripe_has_all_parts(stripe))
        range = (struct wire_chunk_range){0, stripe->stub.size};
    make_spans(stripe, range);
    if (range.length == stripe->stub.size && !matches_writer(stripe)) {
        stripe_drop_spans(stripe);
        drop_corrupt(stripe);
        return false;
    }
    *ret_range = range;
    return true;
}

struct buf *stripe_concatenate(const struct stripe *stripe, size_t length)
{
    struct buf *all = buf_new(length);
    size_t filled = 0;
    for (struct buf *const *span = stripe->spans; *span != NULL; span++) {
        PRE((*span)->length <= length - filled);
        memcpy(all->data + filled, (*span)->data, (*span)->length);
        filled += (*span)->length;
    }
    return all;
}
