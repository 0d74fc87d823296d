#include "client/core/state/stripe.h"

#include "base/contract.h"

/* ---- ranges ---- */

struct wire_chunk_range stripe_overlap(const struct stripe *stripe, unsigned number,
                                       struct wire_chunk_range range)
{
    uint32_t size = wire_fragment_bytes(&stripe->stub);
    uint32_t begin = number * size;
    PRE(range.offset < begin + size && begin < range.offset + range.length);
    uint32_t from = range.offset > begin ? range.offset - begin : 0;
    uint32_t to = range.offset + range.length - begin;
    return (struct wire_chunk_range){from, (to < size ? to : size) - from};
}

const uint8_t *stripe_bytes(const struct stripe *stripe, unsigned number,
                            struct wire_chunk_range range)
{
    const struct fragment *fragment = &stripe->fragments[number];
    if (fragment->bytes == NULL || range.offset < fragment->offset ||
        range.offset + range.length > fragment->offset + fragment->bytes->length)
        return NULL;
    return fragment->bytes->data + (range.offset - fragment->offset);
}

bool stripe_has_part(const struct stripe *stripe, unsigned number)
{
    return stripe_bytes(stripe, number, stripe_overlap(stripe, number, stripe->wanted)) != NULL;
}

bool stripe_has_all_parts(const struct stripe *stripe)
{
    for (unsigned i = stripe->first; i <= stripe->last; i++)
        if (!stripe_has_part(stripe, i))
            return false;
    return true;
}

bool stripe_has_enough(const struct stripe *stripe)
{
    unsigned count = 0;
    for (unsigned i = 0; i < stripe_width(stripe); i++)
        count += stripe_bytes(stripe, i, stripe->columns) != NULL;
    return count >= stripe->stub.shape.data || stripe_has_all_parts(stripe);
}

/* ---- fetches ---- */

void stripe_start_fetch(struct cl_core *core, struct stripe *stripe, unsigned number,
                        struct source *source, struct wire_chunk_range range)
{
    PRE(source->fetch == NULL);
    struct cl_submit submit = {.kind = CL_OP_FRAGMENT,
                               .deadline_us = stripe->op->in.deadline_us,
                               .upload = stripe->op->in.upload,
                               .index = stripe->op->in.index,
                               .part = number,
                               .size = wire_fragment_bytes(&stripe->stub)};
    if (!stripe_is_read_whole(stripe) && range.length < submit.size)
        submit.range = range;
    struct op *fetch = op_start_internal(core, OP_INTERNAL_FRAGMENT, &submit);
    fetch->stripe = stripe;
    fetch->target = source->node;
    fetch->patience_us = stripe->op->patience_us;
    source->fetch = fetch;
    core->fetches_count++;
}

static void forget_fetch(struct source *source)
{
    source->fetch->stripe = NULL;
    source->fetch = NULL;
    source->is_late = false;
}

void stripe_fetch_ended(struct cl_core *core, const struct op *fetch,
                        const struct cl_result *result, struct buf *payload)
{
    struct stripe *stripe = fetch->stripe;
    core->fetches_count--;
    if (stripe == NULL)
        return;
    struct fragment *fragment = &stripe->fragments[fetch->in.part];
    struct source *source = &fragment->sources[SOURCE_HOLDER];
    if (source->fetch != fetch)
        source = &fragment->sources[SOURCE_OUTGOING];
    INVARIANT(source->fetch == fetch);
    forget_fetch(source);
    source->err = result->err;
    /* A later fetch asks for at least what an earlier one did, so the longer answer has it all. */
    if (buf_slice(payload).length > buf_slice(fragment->bytes).length) {
        buf_unref(fragment->bytes);
        fragment->bytes = buf_ref(payload);
        fragment->offset = (uint32_t)result->offset;
        fragment->sender = source->node;
    }
    if (!stripe->is_round_over || stripe_has_enough(stripe))
        op_wake(core, stripe->op);
}

static void abandon_fetch(struct cl_core *core, struct source *source)
{
    if (source->fetch == NULL)
        return;
    op_wake(core, source->fetch);
    forget_fetch(source);
    source->err = ERR_CANCELLED;
}

void stripe_abandon_fetches(struct cl_core *core, struct stripe *stripe)
{
    struct source *source;
    for (unsigned i = 0; (source = stripe_source(stripe, i)) != NULL; i++)
        abandon_fetch(core, source);
}

/* ---- stubs ---- */

static struct stripe *stripe_new(struct op *op, const struct wire_stub *stub)
{
    struct stripe *stripe =
        mem_calloc(1, sizeof *stripe + (erasure_width(stub->shape) * sizeof *stripe->fragments));
    struct wire_chunk_range wanted = op->in.range;
    if (wanted.length == 0 || (uint64_t)wanted.offset + wanted.length > stub->size)
        wanted = (struct wire_chunk_range){0, stub->size};
    uint32_t size = wire_fragment_bytes(stub);
    stripe->op = op;
    stripe->stub = *stub;
    stripe->wanted = wanted;
    stripe->first = wanted.offset / size;
    stripe->last = (wanted.offset + wanted.length - 1) / size;
    stripe->columns = stripe->first == stripe->last ? stripe_overlap(stripe, stripe->first, wanted)
                                                    : (struct wire_chunk_range){0, size};
    return stripe;
}

void stripe_drop_spans(struct stripe *stripe)
{
    for (struct buf **span = stripe->spans; *span != NULL; span++) {
        buf_unref(*span);
        *span = NULL;
    }
}

void stripe_free(struct stripe *stripe)
{
    stripe_drop_spans(stripe);
    for (unsigned i = 0; i < stripe_width(stripe); i++)
        buf_unref(stripe->fragments[i].bytes);
    mem_free(stripe);
}

void stripe_begin_round(const struct cl_core *core, struct stripe *stripe)
{
    struct source *source;
    for (unsigned i = 0; (source = stripe_source(stripe, i)) != NULL; i++)
        if (source->err != ERR_TIMEOUT)
            source->err = ERR_OK;
    stripe->is_round_over = false;
    stripe->round_began_us = core->now_us;
}

static void set_node(struct cl_core *core, struct source *source, uint32_t node)
{
    if (source->node == node)
        return;
    abandon_fetch(core, source);
    *source = (struct source){.node = node};
}

bool stripe_follow(struct cl_core *core, struct op *op, const struct wire_coded_chunk *coded)
{
    struct wire_stub stub;
    const struct wire_chunk_id id = {op->in.upload, op->in.index};
    if (!wire_stub_decode(coded->stub, id, &stub) || stub.size != op->in.size ||
        coded->holders_count != erasure_width(stub.shape))
        return false;
    if (op->stripe != NULL && !wire_stripe_equal(&op->stripe->stub.stripe, &stub.stripe)) {
        stripe_abandon_fetches(core, op->stripe);
        stripe_free(op->stripe);
        op->stripe = NULL;
    }
    if (op->stripe == NULL)
        op->stripe = stripe_new(op, &stub);
    for (unsigned i = 0; i < coded->holders_count; i++) {
        const struct wire_slot_holder *slot = &coded->holders[stripe_slot(op->stripe, i)];
        struct source *sources = op->stripe->fragments[i].sources;
        set_node(core, &sources[SOURCE_OUTGOING],
                 slot->outgoing == slot->node ? 0 : slot->outgoing);
        set_node(core, &sources[SOURCE_HOLDER], slot->node);
        sources[SOURCE_HOLDER].is_rebuilding = !slot->is_complete;
    }
    stripe_begin_round(core, op->stripe);
    return true;
}
