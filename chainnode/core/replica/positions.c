#include "chainnode/core/replica/positions.h"

#include "chainnode/core/replica/shared_prefix.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"

/* R3: exactly the receiver's epoch. */
static bool is_epoch_taken(const struct cn_chain *chain, enum wire_type type, uint64_t epoch)
{
    if (epoch < chain->epoch && ((PLANTED(R3_OLDER_MARK) && type == WIRE_MARK) ||
                                 (PLANTED(R3_OLDER_ACK) && type == WIRE_ACK) ||
                                 (PLANTED(R3_OLDER_FORWARD) && type == WIRE_FORWARD)))
        return true;
    return epoch == chain->epoch;
}

struct cn_chain *cn_match_epoch(struct cn_core *core, const struct cn_event *event, uint32_t id,
                                uint64_t epoch)
{
    if (id >= BOUND_CHAINS || epoch == 0) {
        core->dropped++;
        return NULL;
    }
    struct cn_chain *chain = cn_chain_make(core, id);
    if (epoch > chain->epoch)
        cn_ask_row(core, chain, event->node);
    else if (epoch < chain->epoch)
        cn_push_row(core, chain, event->node);
    bool is_taken = is_epoch_taken(chain, event->message->type, epoch);
    return is_taken && chain->role != CN_ROLE_NONE && !chain->is_halted ? chain : NULL;
}

static void cn_forward_one(struct cn_core *core, struct cn_chain *chain, uint32_t node,
                           uint64_t lsn)
{
    struct cn_entry *entry = cn_entry_at(chain, lsn);
    INVARIANT(entry != NULL);
    struct wire_message *message = cn_send_node(core, node, WIRE_FORWARD);
    cn_entry_encode(entry, &message->u.forward);
    message->u.forward.epoch = chain->epoch; /* the message's epoch; the origin stays (R2) */
    if (PLANTED(R2_STAMPED_AGAIN))
        message->u.forward.origin.epoch = chain->epoch;
    cn_shared_prefix_send(entry, node != chain->row.joiner.node, message);
}

void cn_forward_pump(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->is_halted)
        return;
    /* R20: what was inherited goes without waiting for anything new. */
    if (PLANTED(R20_INHERITED_WAITS) && cn_is_head(chain) && chain->applied.lsn <= chain->inherited)
        return;
    const struct wire_member *successor = cn_successor_of(core, chain);
    while (successor != NULL && chain->successor.is_known &&
           chain->successor.sent < chain->applied.lsn) {
        cn_forward_one(core, chain, successor->node, chain->successor.sent + 1);
        chain->successor.sent++;
    }
    while (chain->source.is_accepted && !cn_source_is_waiting(chain) &&
           (!chain->source.is_catch_up || chain->source.is_bulk_durable) &&
           chain->source.sent < chain->applied.lsn) {
        cn_forward_one(core, chain, chain->row.joiner.node, chain->source.sent + 1);
        chain->source.sent++;
    }
}

void cn_ask_resend(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_predecessor *predecessor = &chain->predecessor;
    if (predecessor->resend_us != 0 && predecessor->resend_lsn == chain->applied.lsn &&
        core->now_us - predecessor->resend_us < core->options.idle_us / 4)
        return;
    predecessor->resend_us = core->now_us;
    predecessor->resend_lsn = chain->applied.lsn;
    chain->resend_due = true;
    chain->ack_due = true;
    cn_chain_touch(core, chain);
    TRACE(&core->options.trace, "chain %u epoch %llu: asks for what follows %llu.%llu", chain->id,
          (unsigned long long)chain->epoch, (unsigned long long)chain->applied.epoch,
          (unsigned long long)chain->applied.lsn);
}
