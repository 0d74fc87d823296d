#include "chainnode/core/fragment/fetch.h"

#include "base/planted.h"
#include "chainnode/core/format/work.h"
#include "chainnode/core/fragment/send.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/link.h"
#include "chainnode/core/state/map.h"

enum {
    FIRST_WAIT_US_MIN = 500000, /* the wait doubles with each try */
    FIRST_WAIT_US_MAX = 4000000,
    TRIES = 3,
    AVOID_US = 10000000, /* a holder that was late is asked last for this long */
};

/* A guess that does not answer is SILENT, not AWAY: it delays the verdict (R206), but no rebuild.
 */
enum source_state { SOURCE_UNASKED, SOURCE_ASKED, SOURCE_ANSWERED, SOURCE_AWAY, SOURCE_SILENT };

struct source {
    uint32_t node;
    uint8_t slot;
    uint8_t tries;
    bool is_outgoing;
    bool is_complete;
    bool is_guess;      /* the map does not name it for the slot */
    bool is_asked_once; /* a guess that was late before */
    enum source_state state;
    uint64_t asked_us; /* for the first time */
    uint64_t sent_us;  /* for the last time */
    uint64_t due_us;
};

struct fetch {
    struct cn_stripe_fetch result;
    struct list_node link;
    struct wire_stripe stripe;
    struct erasure_shape shape;
    uint8_t slot;
    uint64_t request;
    struct buf *fragments[BOUND_FRAGMENTS]; /* verified, by number */
    uint32_t arrived;                       /* their slots, as a bit set */
    bool is_decoding;
    unsigned sources_count;
    struct source sources[]; /* asked in this order */
};

static struct fetch *find(const struct cn_core *core, uint64_t request)
{
    LIST_FOREACH (link, &CN_FRAGMENT_STATE(core)->fetches) {
        struct fetch *fetch = CONTAINER_OF(link, struct fetch, link);
        if (fetch->request == request)
            return fetch;
    }
    return NULL;
}

static void finish(struct fetch *fetch, enum err err, struct buf *bytes)
{
    fetch->result.is_done = true;
    fetch->result.err = err;
    fetch->result.bytes = err == ERR_OK ? buf_ref(bytes) : NULL;
    list_remove(&fetch->link);
}

/* ---- decoding ---- */

static void decoded(struct cn_core *core, const struct cn_work *work)
{
    struct fetch *fetch = find(core, work->token);
    if (fetch == NULL)
        return;
    if (work->err != ERR_OK)
        TRACE(&core->options.alarm,
              "coding group %llu: intact fragments decode to wrong bytes: check this node's memory",
              (unsigned long long)fetch->stripe.group);
    fetch->result.stub = work->stub;
    finish(fetch, work->err, work->bytes);
}

static void decode(struct cn_core *core, struct fetch *fetch)
{
    struct cn_work *work = cn_work_submit(
        core, fetch->slot == CN_WHOLE_CHUNK ? CN_WORK_DECODE : CN_WORK_REBUILD, decoded);
    work->token = fetch->request;
    work->slot = fetch->slot;
    work->stub = fetch->result.stub;
    for (unsigned i = 0; i < BOUND_FRAGMENTS; i++) {
        work->fragments[i] = fetch->fragments[i];
        fetch->fragments[i] = NULL;
    }
    fetch->is_decoding = true;
}

/* ---- asking ---- */

static bool has_slot(uint32_t slots, unsigned slot)
{
    return slot < BOUND_FRAGMENTS && (slots >> slot & 1) != 0;
}

static bool is_enough(const struct fetch *fetch, uint32_t slots)
{
    return has_slot(slots, fetch->slot) || __builtin_popcount(slots) >= fetch->shape.data;
}

/* If disks or links are saturated, all answers are slow, and asking more would only add load. */
static uint64_t first_wait_us(const struct cn_core *core)
{
    uint64_t wait_us = 3 * CN_FRAGMENT_STATE(core)->latency_us;
    if (wait_us < FIRST_WAIT_US_MIN)
        return FIRST_WAIT_US_MIN;
    return wait_us < FIRST_WAIT_US_MAX ? wait_us : FIRST_WAIT_US_MAX;
}

static void ask(struct cn_core *core, const struct fetch *fetch, struct source *source)
{
    if (source->tries == (source->is_asked_once ? 1 : TRIES)) {
        source->state = source->is_guess ? SOURCE_SILENT : SOURCE_AWAY;
        return;
    }
    if (source->tries == 0)
        source->asked_us = core->now_us;
    source->state = SOURCE_ASKED;
    source->sent_us = core->now_us;
    source->due_us = core->now_us + (first_wait_us(core) << source->tries++);
    const struct wire_message get = {.type = WIRE_FRAGMENT_GET,
                                     .u.fragment_get = {.request = fetch->request,
                                                        .stripe = fetch->stripe,
                                                        .slot = source->slot}};
    cn_send_any(core, source->node, &get);
}

static bool was_late(const struct cn_core *core, uint32_t node)
{
    for (size_t i = 0; i < ARRAY_COUNT(CN_FRAGMENT_STATE(core)->late_nodes); i++)
        if (CN_FRAGMENT_STATE(core)->late_nodes[i] == node)
            return core->now_us < CN_FRAGMENT_STATE(core)->late_until_us;
    return false;
}

/* A holder with a slow disk or a cut link would otherwise delay every window of a rebuild. */
static void note_late(struct cn_core *core, uint32_t node)
{
    struct cn_fragments *state = CN_FRAGMENT_STATE(core);
    if (was_late(core, node))
        return;
    if (core->now_us >= state->late_until_us) {
        memset(state->late_nodes, 0, sizeof state->late_nodes);
        state->late_until_us = core->now_us + AVOID_US;
    }
    memmove(state->late_nodes + 1, state->late_nodes, sizeof state->late_nodes - sizeof node);
    state->late_nodes[0] = node;
}

/* Returns the slots whose answers are not late yet. */
static uint32_t ask_again(struct cn_core *core, struct fetch *fetch)
{
    uint32_t expected = 0;
    for (unsigned i = 0; i < fetch->sources_count; i++) {
        struct source *source = &fetch->sources[i];
        if (source->state == SOURCE_ASKED && source->due_us <= core->now_us &&
            cn_link_may_hold(core, source->node, source->sent_us))
            source->due_us = core->now_us + CN_LINK_LOOK_US;
        if (source->state == SOURCE_ASKED && source->due_us <= core->now_us) {
            note_late(core, source->node);
            ask(core, fetch, source);
        } else if (source->state == SOURCE_ASKED && source->tries == 1) {
            expected |= 1u << source->slot;
        }
    }
    return expected;
}

static void advance(struct cn_core *core, struct fetch *fetch)
{
    uint32_t expected = fetch->arrived | ask_again(core, fetch);
    uint64_t due_us = UINT64_MAX;
    uint32_t away = 0;
    uint32_t awaited = 0;
    bool is_any_away = fetch->sources_count == 0;
    for (unsigned i = 0; i < fetch->sources_count; i++) {
        struct source *source = &fetch->sources[i];
        if (source->state == SOURCE_UNASKED && !has_slot(expected, source->slot) &&
            !is_enough(fetch, expected)) {
            ask(core, fetch, source);
            expected |= 1u << source->slot;
        }
        if (source->state == SOURCE_ASKED && source->due_us < due_us)
            due_us = source->due_us;
        if (source->state == SOURCE_AWAY)
            away |= 1u << source->slot;
        if (source->state == SOURCE_AWAY && (awaited == 0 || source->tries > 0))
            awaited = source->node;
        /* A peer that does not run may have been removed, so one that runs is named first. */
        if (source->state == SOURCE_SILENT &&
            (awaited == 0 || (away == 0 && cn_peer(core, source->node)->is_alive)))
            awaited = source->node;
        /* An outgoing holder that the masters know to be down may never return. */
        if (source->state == SOURCE_AWAY && (!source->is_outgoing || source->tries > 0))
            is_any_away = true;
    }
    fetch->result.awaited = PLANTED(R206_AWAITED_NOT_NAMED) ? 0 : awaited;
    fetch->result.may_return = __builtin_popcount(fetch->arrived | away) >= fetch->shape.data;
    if (due_us == UINT64_MAX)
        finish(fetch, is_any_away ? ERR_UNREACHABLE : ERR_NOT_FOUND, NULL);
    else if (due_us < CN_FRAGMENT_STATE(core)->due_us)
        CN_FRAGMENT_STATE(core)->due_us = due_us;
}

void cn_fetches_tick(struct cn_core *core)
{
    if (core->now_us < CN_FRAGMENT_STATE(core)->due_us)
        return;
    CN_FRAGMENT_STATE(core)->due_us = UINT64_MAX;
    LIST_FOREACH_SAFE (link, &CN_FRAGMENT_STATE(core)->fetches) {
        struct fetch *fetch = CONTAINER_OF(link, struct fetch, link);
        if (!fetch->is_decoding)
            advance(core, fetch);
    }
}

/* ---- answers ---- */

static struct source *source_of(struct fetch *fetch, uint32_t node, uint8_t slot)
{
    for (unsigned i = 0; i < fetch->sources_count; i++) {
        struct source *source = &fetch->sources[i];
        bool was_given_up = source->state == SOURCE_AWAY && source->tries > 0;
        if (source->node == node && source->slot == slot &&
            (source->state == SOURCE_ASKED || was_given_up))
            return source;
    }
    return NULL;
}

static void take(struct fetch *fetch, const struct wire_fragment *answer, struct buf *bytes)
{
    struct wire_stub *stub = &fetch->result.stub;
    if (has_slot(fetch->arrived, answer->slot) ||
        wire_stub_of_stripe(answer->stub, &fetch->stripe, stub) == 0 ||
        stub->shape.data != fetch->shape.data || stub->shape.parity != fetch->shape.parity ||
        !wire_fragment_verify(stub, answer->slot, buf_slice(bytes)))
        return;
    unsigned width = erasure_width(fetch->shape);
    fetch->fragments[wire_fragment_number(&fetch->stripe, width, answer->slot)] = buf_ref(bytes);
    fetch->arrived |= 1u << answer->slot;
    fetch->result.read_bytes += bytes->length;
}

void cn_recv_fragment(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_fragment *answer = &event->message->u.fragment;
    struct fetch *fetch = find(core, answer->request);
    struct source *source =
        fetch == NULL || fetch->is_decoding ? NULL : source_of(fetch, event->node, answer->slot);
    if (source == NULL || answer->err == ERR_BUSY || answer->err == ERR_SHORTAGE)
        return;
    /* R205: a holder that cannot read its index may still have the fragment. */
    bool is_away = answer->err == ERR_NOT_READY && !PLANTED(R205_UNREAD_KEY_IS_MISSING);
    source->state = is_away ? SOURCE_AWAY : SOURCE_ANSWERED;
    if (answer->err == ERR_OK) {
        CN_FRAGMENT_STATE(core)->latency_us =
            ((7 * CN_FRAGMENT_STATE(core)->latency_us) + core->now_us - source->asked_us) / 8;
        take(fetch, answer, event->message->payload);
    } else if (answer->err == ERR_NOT_FOUND && source->is_complete) {
        fetch->result.is_partial = true;
    }

    if (has_slot(fetch->arrived, fetch->slot))
        finish(fetch, ERR_OK, event->message->payload);
    else if (is_enough(fetch, fetch->arrived))
        decode(core, fetch);
    else
        advance(core, fetch);
}

/* ---- beginning and end ---- */

static void add_source(const struct cn_core *core, struct fetch *fetch, struct source source,
                       const struct uuid *disk)
{
    source.state = cn_holder_is_alive(core, source.node, disk) ? SOURCE_UNASKED : SOURCE_AWAY;
    fetch->sources[fetch->sources_count++] = source;
}

/* Adds those of the slot's two holders that are preferred, or those that are not. */
static void add_slot(const struct cn_core *core, struct fetch *fetch,
                     const struct wire_group *group, unsigned number, bool is_preferred)
{
    const struct wire_group_slot *slot = &group->slots[number];
    struct source source = {
        .node = slot->node, .slot = (uint8_t)number, .is_complete = slot->is_complete};
    if ((source.is_complete && !was_late(core, source.node)) == is_preferred)
        add_source(core, fetch, source, &slot->disk);
    source.node = slot->outgoing;
    source.is_outgoing = true;
    source.is_complete = slot->is_outgoing_complete;
    if (source.node != 0 && (source.is_complete && !was_late(core, source.node)) == is_preferred)
        add_source(core, fetch, source, &slot->outgoing_disk);
}

/* The wanted fragment comes first, then data, which needs no decoding, then parity. */
static void add_sources(const struct cn_core *core, struct fetch *fetch,
                        const struct wire_group *group, bool is_preferred)
{
    if (fetch->slot < group->slots_count)
        add_slot(core, fetch, group, fetch->slot, is_preferred);
    for (unsigned number = 0; number < group->slots_count; number++) {
        unsigned slot = wire_fragment_slot(&fetch->stripe, group->slots_count, number);
        if (slot != fetch->slot)
            add_slot(core, fetch, group, slot, is_preferred);
    }
}

/* Any node may be a former holder. They are asked one at a time. */
static void add_guesses(const struct cn_core *core, struct fetch *fetch,
                        const struct wire_group_slot *slot)
{
    size_t cursor = 0;
    for (const struct cn_peer *peer; (peer = map_next(&core->peers, &cursor, NULL)) != NULL;) {
        if (peer->node != slot->node && peer->node != slot->outgoing)
            fetch->sources[fetch->sources_count++] =
                (struct source){.node = peer->node,
                                .slot = fetch->slot,
                                .is_guess = true,
                                .is_asked_once = was_late(core, peer->node),
                                .state = peer->is_alive ? SOURCE_UNASKED : SOURCE_SILENT};
    }
}

static struct cn_stripe_fetch *begin(struct cn_core *core, const struct wire_stripe *stripe,
                                     uint8_t slot, bool is_search)
{
    size_t sources_max = ((size_t)2 * BOUND_FRAGMENTS) + (is_search ? core->peers.count : 0);
    struct fetch *fetch = mem_calloc(1, sizeof *fetch + (sources_max * sizeof *fetch->sources));
    fetch->stripe = *stripe;
    fetch->slot = slot;
    fetch->request = cn_request_new(core);
    list_append(&CN_FRAGMENT_STATE(core)->fetches, &fetch->link);
    const struct wire_group *group = cn_group(core, stripe->group);
    if (group != NULL) {
        fetch->shape = (struct erasure_shape){group->k, group->m};
        add_sources(core, fetch, group, true);
        add_sources(core, fetch, group, false);
        if (is_search && slot < group->slots_count)
            add_guesses(core, fetch, &group->slots[slot]);
    }
    advance(core, fetch);
    return &fetch->result;
}

struct cn_stripe_fetch *cn_stripe_fetch_new(struct cn_core *core, const struct wire_stripe *stripe,
                                            uint8_t slot)
{
    return begin(core, stripe, slot, false);
}

struct cn_stripe_fetch *cn_stripe_search_new(struct cn_core *core, const struct wire_stripe *stripe,
                                             uint8_t slot)
{
    return begin(core, stripe, slot, true);
}

void cn_stripe_fetch_free(struct cn_stripe_fetch *result)
{
    if (result == NULL)
        return;
    struct fetch *fetch = CONTAINER_OF(result, struct fetch, result);
    list_remove(&fetch->link);
    for (unsigned i = 0; i < BOUND_FRAGMENTS; i++)
        buf_unref(fetch->fragments[i]);
    buf_unref(result->bytes);
    mem_free(fetch);
}
