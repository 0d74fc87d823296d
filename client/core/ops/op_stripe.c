#include "client/core/ops/op_stripe.h"

#include "base/planted.h"
#include "client/core/ops/stripe_join.h"
#include "client/core/outcome/finish.h"
#include "client/core/outcome/retry.h"
#include "client/core/outcome/stripe_loss.h"
#include "client/core/routing/holder.h"
#include "client/core/send/request.h"
#include "client/core/send/window.h"
#include "client/core/state/backoff.h"
#include "client/core/state/peer.h"

/* With the backoff between them, about two seconds: enough to redial a holder that has restarted.
 * Rounds are counted instead of time, so that an outage of the chain does not use them up. */
enum { CL_STRIPE_ROUNDS = 20 };

void stripe_submit(struct cl_core *core, struct op *op)
{
    const struct wire_coded_chunk *coded = op->in.coded;
    op->in.coded = NULL; /* the caller's memory */
    op->is_routed = false;
    if (stripe_follow(core, op, coded)) {
        op->stripe->is_given = true;
        return;
    }
    op_note_reason(op, ERR_CORRUPT, "the stub of a coded chunk is corrupt, or its group is gone");
    op->is_explained = true;
    op_fail(core, op, ERR_CORRUPT);
}

void stripe_receive(struct cl_core *core, struct request *request,
                    const struct wire_coded_chunk *coded)
{
    struct op *op = request->op;
    if (!stripe_follow(core, op, coded)) {
        retry_refused(core, request, ERR_CORRUPT, slice_of_text("the stub is corrupt"), false);
        return;
    }
    if (op->in.only_asks) {
        op_end(core, op, &(struct cl_result){.coded = coded}, NULL);
        return;
    }
    request_free_all(core, op);
    op_wake(core, op);
}

/* ---- choosing fragments ---- */

enum choice { PREFERRED_SOURCES, ALL_SOURCES };

static bool is_idle(const struct source *source)
{
    return source->node != 0 && source->err == ERR_OK && source->fetch == NULL;
}

static void update_sources(const struct cl_core *core, struct stripe *stripe)
{
    struct source *source;
    for (unsigned i = 0; (source = stripe_source(stripe, i)) != NULL; i++) {
        if (source->fetch != NULL && core->now_us >= holder_late_us(core, source->fetch))
            source->is_late = true;
        if (is_idle(source) && holder_is_unreachable(core, source->node))
            source->err = ERR_UNREACHABLE;
    }
}

static bool is_expected(const struct fragment *fragment)
{
    for (unsigned i = 0; i < SOURCES; i++)
        if (fragment->sources[i].fetch != NULL && !fragment->sources[i].is_late)
            return true;
    return false;
}

static struct source *choose(const struct cl_core *core, struct fragment *fragment,
                             enum choice choice)
{
    for (unsigned i = 0; i < SOURCES; i++) {
        struct source *source = &fragment->sources[i];
        if (!is_idle(source))
            continue;
        if (choice == ALL_SOURCES ||
            (!source->is_rebuilding && !holder_is_avoided(core, source->node)))
            return source;
    }
    return NULL;
}

/* These bytes of the fragment have not arrived, and no fetch of it is expected to. */
static bool is_lacking(const struct stripe *stripe, unsigned number, struct wire_chunk_range range)
{
    return stripe_bytes(stripe, number, range) == NULL && !is_expected(&stripe->fragments[number]);
}

/* True: a fetch was started. */
static bool fetch_if_lacking(struct cl_core *core, struct stripe *stripe, unsigned number,
                             struct wire_chunk_range range, enum choice choice)
{
    if (!is_lacking(stripe, number, range))
        return false;
    struct source *source = choose(core, &stripe->fragments[number], choice);
    if (source == NULL)
        return false;
    holder_asked(core, source->node);
    stripe_start_fetch(core, stripe, number, source, range);
    return true;
}

/* False: a wanted fragment has no preferred source. */
static bool fetch_wanted(struct cl_core *core, struct stripe *stripe)
{
    for (unsigned i = stripe->first; i <= stripe->last; i++)
        if (is_lacking(stripe, i, stripe_overlap(stripe, i, stripe->wanted)) &&
            choose(core, &stripe->fragments[i], PREFERRED_SOURCES) == NULL)
            return false;
    for (unsigned i = stripe->first; i <= stripe->last; i++)
        (void)fetch_if_lacking(core, stripe, i, stripe_overlap(stripe, i, stripe->wanted),
                               ALL_SOURCES);
    return true;
}

/* Until k fragments are here or expected. The wanted ones come first: they need no decoding. */
static void fetch_for_decoding(struct cl_core *core, struct stripe *stripe, enum choice choice)
{
    unsigned width = stripe_width(stripe);
    unsigned count = 0;
    for (unsigned i = 0; i < width; i++)
        count += !is_lacking(stripe, i, stripe->columns);
    for (unsigned i = 0; i < width && count < stripe->stub.shape.data; i++)
        count +=
            fetch_if_lacking(core, stripe, (stripe->first + i) % width, stripe->columns, choice);
}

static void fetch_more(struct cl_core *core, struct stripe *stripe)
{
    if (!stripe->is_degraded && fetch_wanted(core, stripe))
        return;
    stripe->is_degraded = true;
    fetch_for_decoding(core, stripe, PREFERRED_SOURCES);
    fetch_for_decoding(core, stripe, ALL_SOURCES);
}

/* ---- rounds ---- */

/* False: a fragment was corrupt. */
static bool deliver(struct cl_core *core, struct op *op)
{
    struct wire_chunk_range range;
    if (!stripe_join(op->stripe, &range))
        return false;
    const struct source *source;
    uint32_t farthest_us = 0;
    for (unsigned i = 0; (source = stripe_source(op->stripe, i)) != NULL; i++) {
        const struct peer *peer = peer_find(core, source->node);
        uint32_t trip_us =
            peer == NULL ? 0 : flow_round_trip_us(&peer->windows[WINDOW_CHUNKS_IN].flow);
        if (source->is_late)
            holder_overtaken(core, source->node);
        else if (trip_us > farthest_us)
            farthest_us = trip_us;
    }
    const struct cl_result result = {.err = ERR_OK,
                                     .round_trip_us = 2 * farthest_us, /* the stub comes first */
                                     .checksum = op->stripe->stub.checksum,
                                     .offset = range.offset,
                                     .size = range.length,
                                     .spans = op->in.takes_spans ? op->stripe->spans : NULL};
    struct buf *bytes = op->in.takes_spans ? NULL : stripe_concatenate(op->stripe, range.length);
    op_end(core, op, &result, bytes);
    buf_unref(bytes);
    return true;
}

static void fail_round(struct cl_core *core, struct op *op, enum err err)
{
    struct stripe *stripe = op->stripe;
    TRACE(&core->options.trace, "stripe op=%llu round=%u err=%s", (unsigned long long)op->in.op,
          stripe->rounds_failed, err_name(err));
    if (++stripe->rounds_failed == CL_STRIPE_ROUNDS || (stripe->is_given && err == ERR_CORRUPT) ||
        PLANTED(R116_STALE_STUB_IS_FINAL)) {
        op_fail(core, op, err);
        return;
    }
    stripe->is_round_over = true;
    op->last_err = err;
    backoff_begin(core, op, false);
}

static void wait_for_fetches(const struct cl_core *core, struct op *op, uint64_t until_us)
{
    const struct source *source;
    for (unsigned i = 0; (source = stripe_source(op->stripe, i)) != NULL; i++)
        if (source->fetch != NULL && !source->is_late &&
            holder_late_us(core, source->fetch) < until_us)
            until_us = holder_late_us(core, source->fetch);
    op_wait(op, OP_WAIT_FRAGMENTS);
    op->next_us = until_us;
}

bool stripe_advance(struct cl_core *core, struct op *op)
{
    struct stripe *stripe = op->stripe;
    while (stripe_has_enough(stripe))
        if (deliver(core, op))
            return true;
    uint64_t round_us = core->options.attempt_bulk_us;
    if (round_us < holder_delay_us(core))
        round_us = holder_delay_us(core);
    if (core->now_us >= stripe->round_began_us + round_us)
        stripe->is_round_over = true;
    if (stripe->is_round_over && !stripe->is_given)
        return false;
    if (stripe->is_round_over)
        stripe_begin_round(core, stripe);
    update_sources(core, stripe);
    fetch_more(core, stripe);
    enum err err = stripe_loss(core, stripe);
    if (err != ERR_OK)
        fail_round(core, op, err);
    else
        wait_for_fetches(core, op, stripe->round_began_us + round_us);
    return true;
}

bool stripe_extend_deadline(struct cl_core *core, struct op *op)
{
    const struct source *source;
    for (unsigned i = 0; (source = stripe_source(op->stripe, i)) != NULL; i++) {
        struct op *fetch = source->fetch;
        if (fetch != NULL &&
            (core->now_us < fetch->in.deadline_us || window_excuses(core, fetch))) {
            op->in.deadline_us = fetch->in.deadline_us;
            return true;
        }
    }
    return false;
}
