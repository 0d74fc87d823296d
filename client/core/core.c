/* The life cycle of the core, and its step function. */
#include "base/contract.h"
#include "base/hash.h"
#include "client/core/events/advance.h"
#include "client/core/events/connection.h"
#include "client/core/events/receive.h"
#include "client/core/events/timeouts.h"
#include "client/core/outcome/finish.h"
#include "client/core/routing/ask.h"
#include "client/core/routing/bucket.h"
#include "client/core/routing/watch.h"
#include "client/core/send/session.h"
#include "client/core/state/map.h"
#include "client/core/state/peer.h"

static void set_defaults(struct cl_options *options)
{
    if (options->ops_max == 0)
        options->ops_max = 65536;
    if (options->attempt_us == 0)
        options->attempt_us = 1000000;
    if (options->attempt_bulk_us == 0)
        options->attempt_bulk_us = 3000000;
    if (options->resend_us == 0)
        options->resend_us = CL_RESEND_US;
    if (options->backoff_min_us == 0)
        options->backoff_min_us = 2000;
    if (options->backoff_max_us == 0)
        options->backoff_max_us = 200000;
    if (options->retries_per_second == 0)
        options->retries_per_second = 500;
    if (options->retries_burst == 0)
        options->retries_burst = 2000;
    if (options->window_bytes == 0)
        options->window_bytes = CL_WINDOW_BYTES;
    if (options->reads_lead == 0)
        options->reads_lead = 512;
    if (options->watch_ms == 0)
        options->watch_ms = 10000;
}

struct cl_core *cl_core_new(const struct cl_options *options, uint64_t seed, uint64_t now_us)
{
    PRE(options->masters_count > 0);
    struct cl_core *core = mem_calloc(1, sizeof *core);
    core->options = *options;
    set_defaults(&core->options);
    core->options.masters = NULL; /* the caller's memory; copied below */
    prng_init(&core->prng, seed);
    core->session_secret = hash_bytes(slice_of_text("session"), seed) | 1;
    core->now_us = now_us;
    map_init(&core->map.nodes);
    map_init(&core->buckets);
    map_init(&core->peers);
    map_init(&core->requests);
    map_init(&core->ops_by_number);
    map_init(&core->lanes);
    map_init(&core->uploads);
    list_init(&core->ops);
    list_init(&core->ready);
    list_init(&core->grave);
    list_init(&core->windows);
    core->next_request = 1;
    core->budget = (uint64_t)core->options.retries_burst * 1000u;
    core->budget_us = now_us;
    for (uint32_t i = 0; i < options->masters_count; i++)
        (void)peer_master_at(core, options->masters[i]);
    /* Not always the first of the list, or one master would carry every client. */
    core->master_cursor = (uint32_t)prng_below(&core->prng, core->masters_count);
    return core;
}

void cl_core_free(struct cl_core *core)
{
    if (core == NULL)
        return;
    op_release_all(core);
    session_release_all(core);
    bucket_release_all(core);
    map_release_all(core);
    peer_release_all(core);
    map_release(&core->requests);
    map_release(&core->ops_by_number);
    map_release(&core->uploads);
    mem_free(core);
}

/* A tick looks at every operation. With thousands of them late, something is due at every step:
 * without a rest, answers would be taken more slowly than operations become late, for ever. */
static void tick(struct cl_core *core)
{
    core->deadline_us = CL_NEVER;
    op_tick(core);
    watch_tick(core);
    ask_tick(core);
    core->rests_until_us = core->now_us + (uint64_t)(core->ops_count / CL_REST_OPS) * CL_REST_US;
}

void cl_core_step(struct cl_core *core, const struct cl_event *event, struct cl_effects *effects)
{
    op_bury(core);
    if (event->now_us > core->now_us)
        core->now_us = event->now_us;
    core->effects = effects;
    core->message = event->message;
    for (uint32_t i = 0; i < event->slow_links_count; i++)
        peer_note_slow_link(core, &event->slow_links[i]);
    switch (event->kind) {
    case CL_EVENT_TICK:
        break;
    case CL_EVENT_PEER_UP:
        connection_up(core, event->peer, event->features, event->is_local);
        break;
    case CL_EVENT_PEER_DOWN:
        connection_down(core, event->peer, event->err, event->text);
        if (event->message != NULL)
            receive_other_hello(core, event->peer, &event->message->u.hello);
        break;
    case CL_EVENT_RECEIVE:
        PRE(event->message != NULL);
        receive_message(core, event->peer, event->message);
        break;
    case CL_EVENT_SUBMIT:
        PRE(event->submit != NULL);
        op_submit(core, event->submit);
        break;
    case CL_EVENT_CANCEL:
        op_cancel(core, event->op);
        break;
    }
    op_run_ready(core);
    if (core->now_us >= cl_core_deadline_us(core)) {
        tick(core);
        op_run_ready(core);
    }
    core->effects = NULL;
    core->message = NULL;
}

uint64_t cl_core_deadline_us(const struct cl_core *core)
{
    return core->deadline_us > core->rests_until_us ? core->deadline_us : core->rests_until_us;
}

const struct cl_map *cl_core_map(const struct cl_core *core)
{
    return &core->map;
}

const struct cl_stats *cl_core_stats(const struct cl_core *core)
{
    return &core->stats;
}
