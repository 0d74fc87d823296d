#include "chainnode/core/resync/sync_pace.h"

#include "base/generic/u64.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/integrity/sync_state.h"
#include "chainnode/core/state/link.h"
#include "chainnode/core/state/read_time.h"
#include "chainnode/core/state/state.h"

enum {
    BURST_US = 100000,         /* this much unused time can be made up for */
    CLIENTS_ACTIVE_US = 20000, /* after a request, the node counts as serving clients this long */
    READ_AHEAD_POLL_US = 1000,
    LOADED_BYTES = 3 * BOUND_CHUNK_BYTES / 2, /* no range is added to this much in flight */
    TIMED_BYTES = 65536, /* a smaller range takes as long as the queue ahead of it */
    TURN_POLL_US = 20000,
    TURN_POLLS_MISSED = 3,
    TURN_US = 5000000,     /* on a full link, an acknowledgement can take this long */
    SLICE_US_MAX = 100000, /* what a longer read counts as when the chains take turns */
    RESTED_US = 1000000,   /* a chain that has not rested for this long is not waiting for a turn */
};

static void wake_at(struct cn_core *core, uint64_t due_us)
{
    if (due_us < cn_pace_due_us(core))
        CN_PACE(core)->due_us = due_us;
}

void cn_pace_set_rate(struct cn_core *core, uint64_t rate)
{
    if (rate == CN_PACE(core)->rate)
        return;
    CN_PACE(core)->rate = rate;
    CN_PACE(core)->reserved_us = 0;
    LIST_FOREACH (node, &core->active) {
        struct cn_source *source = &CONTAINER_OF(node, struct cn_chain, active)->source;
        if (source->resume_us != 0)
            source->resume_us = core->now_us;
    }
    wake_at(core, core->now_us);
}

bool cn_pace_holds(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_source *source = &chain->source;
    bool has_clients = core->now_us < core->client_us + CLIENTS_ACTIVE_US;
    return core->now_us < source->resume_us ||
           (has_clients && source->next_number > source->acked_number + 1);
}

static uint64_t bytes_in_flight(const struct cn_source *source)
{
    uint64_t bytes = 0;
    for (uint64_t number = source->acked_number + 1; number < source->next_number; number++)
        bytes += buf_slice(source->window[number % CN_SYNC_WINDOW].payload).length;
    return bytes;
}

/* The chain that has waited longest goes first. Neither one that has stopped asking nor a range
 * without an answer holds up the others for long. */
static bool must_yield(const struct cn_core *core, const struct cn_source *source)
{
    if (!cn_links_are_contended(core))
        return false;
    if (core->now_us < core->rest_until_us)
        return true;
    uint64_t bytes = 0;
    LIST_FOREACH (node, &core->active) {
        const struct cn_source *other = &CONTAINER_OF(node, struct cn_chain, active)->source;
        if (core->now_us < other->range_us + TURN_US)
            bytes += bytes_in_flight(other);
        if (core->now_us < other->yielded_us + TURN_POLLS_MISSED * (uint64_t)TURN_POLL_US &&
            other->yields_since_us != 0 &&
            (source->yields_since_us == 0 || other->yields_since_us < source->yields_since_us))
            return true;
    }
    return bytes >= LOADED_BYTES;
}

void cn_pace_acked(struct cn_core *core, const struct cn_chain *chain)
{
    if (bytes_in_flight(&chain->source) >= TIMED_BYTES)
        cn_link_note_transfer(core, core->now_us - chain->source.range_us);
}

void cn_pace_end_read(struct cn_core *core, struct cn_chain *chain, uint64_t until_us)
{
    if (until_us == 0)
        return;
    struct cn_pace *pace = CN_PACE(core);
    uint64_t took_us = cn_read_took_us(core, until_us);
    pace->read_us = (pace->read_at_us == core->now_us ? pace->read_us : 0) + took_us;
    pace->read_at_us = core->now_us;
    if (took_us < CN_READ_US)
        return;
    chain->source.rests_until_us = core->now_us;
    LIST_FOREACH (node, &core->active) {
        const struct cn_source *other = &CONTAINER_OF(node, struct cn_chain, active)->source;
        if (other->rests_until_us != 0 && core->now_us < other->rests_until_us + RESTED_US)
            chain->source.rests_until_us += u64_min(took_us, SLICE_US_MAX);
    }
}

bool cn_pace_yields(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_source *source = &chain->source;
    if (CN_PACE(core)->read_at_us == core->now_us && CN_PACE(core)->read_us >= CN_READ_US)
        source->rests_until_us = u64_max(source->rests_until_us, core->now_us + 1);
    if (core->now_us < source->rests_until_us) {
        source->resume_us = source->rests_until_us;
        wake_at(core, source->resume_us);
        return true;
    }
    if (!must_yield(core, source)) {
        source->yields_since_us = 0;
        if (source->next_number == source->acked_number + 1)
            source->range_us = core->now_us; /* an answer is owed from now on */
        return false;
    }
    if (source->yields_since_us == 0)
        source->yields_since_us = core->now_us;
    source->yielded_us = core->now_us;
    source->resume_us = core->now_us + TURN_POLL_US;
    wake_at(core, source->resume_us);
    return true;
}

bool cn_pace_is_read_ahead(const struct cn_core *core, const struct cn_chain *chain,
                           uint64_t stream, unsigned family, struct slice from, struct slice to)
{
    const struct cn_read_ahead *ahead = &core->options.read_ahead;
    struct cn_key end = cn_key_chain(chain->id + 1);
    return ahead->is_ready == NULL ||
           ahead->is_ready(ahead->context, stream, family, from, to, cn_key_slice(&end));
}

static bool poll_later(struct cn_core *core, struct cn_source *source)
{
    source->resume_us = core->now_us + READ_AHEAD_POLL_US;
    wake_at(core, source->resume_us);
    return false;
}

bool cn_pace_has_values(struct cn_core *core, struct cn_chain *chain, struct kv_batch *wanted)
{
    const struct cn_read_ahead *ahead = &core->options.read_ahead;
    if (ahead->has_values == NULL) {
        kv_batch_free(wanted);
        return true;
    }
    return ahead->has_values(ahead->context, chain->source.sync, wanted) ||
           poll_later(core, &chain->source);
}

bool cn_pace_allows(struct cn_core *core, struct cn_chain *chain, unsigned family,
                    struct slice from, struct slice to)
{
    struct cn_source *source = &chain->source;
    const struct cn_inventory *inventory = source->inventory;
    if (cn_pace_holds(core, chain) || cn_pace_yields(core, chain))
        return false;
    if (inventory != NULL && inventory->fingerprints.count > 0)
        return true; /* the values that it lists are not read */
    uint64_t stream = source->sync + (inventory != NULL ? inventory->number << 32 : 0);
    return cn_pace_is_read_ahead(core, chain, stream, family, from, to) || poll_later(core, source);
}

void cn_pace_sent(struct cn_core *core, struct cn_chain *chain, uint64_t bytes)
{
    struct cn_pace *pace = CN_PACE(core);
    if (pace->rate == 0 || bytes == 0)
        return;
    if (pace->reserved_us + BURST_US < core->now_us)
        pace->reserved_us = core->now_us - BURST_US;
    pace->reserved_us += bytes * 1000000 / pace->rate;
    if (pace->reserved_us <= core->now_us)
        return;
    chain->source.resume_us = pace->reserved_us;
    wake_at(core, pace->reserved_us);
}

void cn_pace_tick(struct cn_core *core)
{
    if (core->now_us < cn_pace_due_us(core))
        return;
    CN_PACE(core)->due_us = 0;
    LIST_FOREACH (node, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        if (chain->source.resume_us > core->now_us) {
            wake_at(core, chain->source.resume_us);
        } else if (chain->source.resume_us != 0) {
            chain->source.resume_us = 0;
            cn_chain_touch(core, chain);
        }
    }
}
