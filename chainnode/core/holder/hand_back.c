#include "chainnode/core/holder/hand_back.h"

#include "base/kv_gap.h"
#include "chainnode/core/format/work.h"
#include "chainnode/core/fragment/fate_ask.h"
#include "chainnode/core/fragment/send.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/link.h"

enum { RESEND_US = 500000 };

enum phase {
    PHASE_LIST,    /* asks the holder for the names after `checked` */
    PHASE_COMPARE, /* looks for the next stripe that the holder lacks */
    PHASE_ASK,     /* asks the chain for that stripe's fate */
    PHASE_SEND,    /* reads and sends the fragment; the next list shows whether it was stored */
    PHASE_DONE,
};

struct cn_hand_back {
    uint64_t epoch;
    enum phase phase;
    uint64_t request; /* a new one for each phase */
    uint64_t sent_us; /* when the names were last asked for; 0: not in this phase */
    uint64_t due_us;
    struct cn_fragment_key checked; /* the fragments up to this one may go; empty: none */
    struct buf *names;              /* the holder's last page; owned or NULL */
    struct wire_stripe stripe;      /* the last one that the holder lacked */
    bool is_dead;                   /* the attempt of that stripe is */
};

void cn_hand_back_cancel(struct cn_slot *slot)
{
    if (slot->hand_back == NULL)
        return;
    buf_unref(slot->hand_back->names);
    mem_free(slot->hand_back);
    slot->hand_back = NULL;
}

static void enter(struct cn_core *core, struct cn_hand_back *state, enum phase phase)
{
    state->phase = phase;
    state->request = cn_request_new(core);
    state->sent_us = state->due_us = 0;
    cn_holder_wake(core, core->now_us);
}

static void skip_stripe(struct cn_core *core, const struct cn_slot *slot)
{
    const struct cn_fragment_name name = {slot->hand_back->stripe, slot->name.slot};
    slot->hand_back->checked = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
    enter(core, slot->hand_back, PHASE_COMPARE);
}

static const struct cn_slot *slot_awaiting(struct cn_core *core, enum phase phase, uint64_t request)
{
    LIST_FOREACH (link, &cn_holder(core)->slots) {
        const struct cn_hand_back *state = CN_SLOT_OF(link)->hand_back;
        if (state != NULL && state->phase == phase && state->request == request)
            return CN_SLOT_OF(link);
    }
    return NULL;
}

/* ---- what the holder lacks ---- */

static void ask_names(struct cn_core *core, const struct cn_slot *slot, uint32_t holder)
{
    struct cn_hand_back *state = slot->hand_back;
    if (state->sent_us != 0 && cn_link_may_hold(core, holder, state->sent_us))
        return;
    state->sent_us = core->now_us;
    struct wire_message message = {.type = WIRE_FRAGMENT_LIST,
                                   .u.fragment_list = {.request = state->request,
                                                       .group = slot->name.stripe.group,
                                                       .slot = slot->name.slot,
                                                       .epoch = state->epoch,
                                                       .limit = cn_stripes_per_page(core)}};
    if (state->checked.length != 0)
        message.u.fragment_list.after =
            slice_of(state->checked.bytes + CN_SCOPE_SLOT, WIRE_STRIPE_NAME_BYTES);
    cn_send_any(core, holder, &message);
}

static bool take_names(struct cn_core *core, const struct wire_message *message)
{
    const struct wire_fragment_listed *listed = &message->u.fragment_listed;
    const struct cn_slot *slot = slot_awaiting(core, PHASE_LIST, listed->request);
    if (slot == NULL || listed->err != ERR_OK ||
        buf_slice(message->payload).length % WIRE_STRIPE_NAME_BYTES != 0)
        return false;
    buf_unref(slot->hand_back->names);
    slot->hand_back->names = buf_ref(message->payload);
    enter(core, slot->hand_back, PHASE_COMPARE);
    return true;
}

/* Advances *offset to the first name of the page that is not below `name`. */
static bool is_listed(struct slice page, size_t *offset, const uint8_t *name)
{
    for (; *offset < page.length; *offset += WIRE_STRIPE_NAME_BYTES) {
        int order = memcmp(page.data + *offset, name, WIRE_STRIPE_NAME_BYTES);
        if (order >= 0)
            return order == 0;
    }
    return false;
}

static enum phase find_lacking(const struct cn_core *core, struct cn_hand_back *state,
                               struct kv_scan *own)
{
    struct slice page = buf_slice(state->names);
    size_t offset = 0;
    while (cn_slot_scan_next(own)) {
        struct cn_fragment_name name = cn_fragment_name_of(own->key);
        if (is_listed(page, &offset, own->key.data + CN_SCOPE_SLOT) ||
            (state->is_dead && wire_stripe_same_attempt(&name.stripe, &state->stripe))) {
            state->checked = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
        } else if (offset == (size_t)cn_stripes_per_page(core) * WIRE_STRIPE_NAME_BYTES) {
            name.stripe = wire_stripe_name_get(name.stripe.group,
                                               page.data + offset - WIRE_STRIPE_NAME_BYTES);
            state->checked = cn_fragment_key(CN_FRAGMENTS, &name, CN_SCOPE_STRIPE);
            return PHASE_LIST;
        } else {
            state->stripe = name.stripe;
            state->is_dead = false;
            return PHASE_ASK;
        }
    }
    return PHASE_DONE;
}

/* A corrupt block is not the end of the slot: only copies may lie behind it. */
static enum err find_lacking_past_gaps(const struct cn_core *core, const struct cn_slot *slot,
                                       enum phase *ret_next)
{
    struct cn_hand_back *state = slot->hand_back;
    const struct cn_fragment_key first = cn_fragment_key(CN_FRAGMENTS, &slot->name, CN_SCOPE_SLOT);
    const struct cn_fragment_key end =
        cn_fragment_key_end(CN_FRAGMENTS, &slot->name, CN_SCOPE_SLOT);
    const struct slice to = cn_fragment_key_slice(&end);
    struct kv_gap_key from;
    kv_gap_key_after(cn_fragment_key_slice(&first), &from);
    struct kv_scan own = cn_slot_scan(core, &slot->name, CN_SCOPE_SLOT, state->checked);
    for (unsigned gaps = 0;; gaps++) {
        *ret_next = find_lacking(core, state, &own);
        enum err err = kv_scan_end(&own);
        if (err != ERR_CORRUPT || gaps == KV_GAP_BLOCKS_MAX)
            return err;
        struct kv_gap_key failed = from;
        if (slice_compare(cn_fragment_key_slice(&state->checked), kv_gap_key_slice(&from)) >= 0)
            kv_gap_key_after(cn_fragment_key_slice(&state->checked), &failed);
        err = kv_gap_end(&core->kv, CN_FAMILY_CHUNKS, kv_gap_key_slice(&failed), to, &from);
        if (err != ERR_OK)
            return err;
        own = kv_scan_heads(&core->kv, CN_FAMILY_CHUNKS, kv_gap_key_slice(&from), to);
    }
}

static void compare(struct cn_core *core, const struct cn_slot *slot)
{
    struct cn_hand_back *state = slot->hand_back;
    const struct wire_stripe previous = state->stripe;
    enum phase next = PHASE_DONE;
    if (find_lacking_past_gaps(core, slot, &next) != ERR_OK)
        return;
    enter(core, state, next);
    if (next == PHASE_ASK && wire_stripe_equal(&previous, &state->stripe))
        state->due_us = core->now_us + RESEND_US; /* the holder has not stored it */
}

/* ---- one stripe ---- */

static bool take_fate(struct cn_core *core, const struct wire_fate *answer)
{
    const struct cn_slot *slot = slot_awaiting(core, PHASE_ASK, answer->request);
    if (slot == NULL || !wire_stripe_same_attempt(&slot->hand_back->stripe, &answer->stripe))
        return false;
    slot->hand_back->is_dead = answer->fate == WIRE_FATE_DEAD;
    if (answer->fate == WIRE_FATE_DEAD)
        skip_stripe(core, slot);
    else if (answer->fate != WIRE_FATE_PENDING)
        enter(core, slot->hand_back, PHASE_SEND);
    return true;
}

static void send_fragment(struct cn_core *core, const struct cn_work *work)
{
    const struct cn_slot *slot = slot_awaiting(core, PHASE_SEND, work->token);
    if (slot == NULL)
        return;
    slot->hand_back->due_us = core->now_us + RESEND_US;
    if (work->err == ERR_CORRUPT || work->err == ERR_NOT_FOUND)
        skip_stripe(core, slot);
    if (work->err != ERR_OK)
        return;
    uint8_t stub[WIRE_STUB_BYTES_MAX];
    const struct wire_message put = {
        .type = WIRE_FRAGMENT_PUT,
        .u.fragment_put = {.request = work->token,
                           .stripe = work->stub.stripe,
                           .slot = work->slot,
                           .epoch = slot->hand_back->epoch,
                           .stub = wire_stub_encode(&work->stub, stub)},
        .payload = work->bytes};
    TRACE(&core->options.trace, "group %llu slot %u: fragment handed back",
          (unsigned long long)work->stub.stripe.group, work->slot);
    cn_send_any(core, work->node, &put);
    enter(core, slot->hand_back, PHASE_LIST);
}

static void read_fragment(struct cn_core *core, const struct cn_slot *slot, uint32_t holder)
{
    struct cn_work *work = cn_work_submit(core, CN_WORK_READ, send_fragment);
    work->stub.stripe = slot->hand_back->stripe;
    work->slot = slot->name.slot;
    work->node = holder;
    work->token = slot->hand_back->request;
    slot->hand_back->due_us = UINT64_MAX;
}

/* ---- the whole ---- */

/* A phase that does not end is repeated. */
static void run_phase(struct cn_core *core, const struct cn_slot *slot, uint32_t holder)
{
    struct cn_hand_back *state = slot->hand_back;
    state->due_us = core->now_us + RESEND_US;
    switch (state->phase) {
    case PHASE_LIST:
        ask_names(core, slot, holder);
        break;
    case PHASE_COMPARE:
        compare(core, slot);
        break;
    case PHASE_ASK:
        cn_fate_ask(core,
                    (struct wire_fate_ask){.request = state->request, .stripe = state->stripe});
        break;
    case PHASE_SEND:
        read_fragment(core, slot, holder);
        break;
    case PHASE_DONE:
        break;
    }
}

bool cn_hand_back_step(struct cn_core *core, struct cn_slot *slot)
{
    const struct wire_group *group = cn_group(core, slot->name.stripe.group);
    if (group == NULL || slot->name.slot >= group->slots_count || PLANTED(R108_DROPPED_EARLY))
        return true;
    if (slot->hand_back == NULL || slot->hand_back->epoch != group->epoch) {
        cn_hand_back_cancel(slot);
        slot->hand_back = mem_calloc(1, sizeof *slot->hand_back);
        slot->hand_back->epoch = group->epoch;
        enter(core, slot->hand_back, PHASE_LIST);
    }
    while (cn_holder_is_due(core, slot->hand_back->due_us))
        run_phase(core, slot, group->slots[slot->name.slot].node);
    return slot->hand_back->phase == PHASE_DONE;
}

bool cn_hand_back_receive(struct cn_core *core, const struct wire_message *message)
{
    return (message->type == WIRE_FRAGMENT_LISTED && take_names(core, message)) ||
           (message->type == WIRE_FATE && take_fate(core, &message->u.fate));
}
