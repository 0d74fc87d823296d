#include "chainnode/core/replication/positions_send.h"

#include "chainnode/core/integrity/content.h"
#include "chainnode/core/resync/sync_target.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/state/write_window.h"
#include "chainnode/core/write/admission.h"

enum { SUM_EVERY = 1024 }; /* entries */

static struct wire_mark *send_mark(struct cn_core *core, struct cn_chain *chain, uint32_t node,
                                   uint64_t stable)
{
    struct wire_mark *mark = &cn_send_node(core, node, WIRE_MARK)->u.mark;
    mark->chain = chain->id;
    mark->epoch = chain->epoch;
    mark->applied = chain->applied;
    mark->stable = stable;
    return mark;
}

/* R41: what the successor is to know about the rows of both. */
static uint8_t proof_below(const struct cn_chain *chain)
{
    unsigned proof = chain->proof.is_rotten ? WIRE_PROOF_ROTTEN | WIRE_PROOF_ASKED : 0;
    if (chain->successor.is_different)
        proof |= WIRE_PROOF_ASKED;
    if (chain->successor.is_same)
        proof |= WIRE_PROOF_SAME;
    return (uint8_t)proof;
}

static uint8_t proof_above(const struct cn_chain *chain)
{
    unsigned proof = chain->proof.is_rotten ? WIRE_PROOF_ROTTEN | WIRE_PROOF_ASKED : 0;
    bool is_given = chain->role == CN_ROLE_JOINER
                        ? chain->target.is_proven
                        : chain->proof.is_disputed && chain->proof.is_proven;
    return (uint8_t)(proof | (is_given ? WIRE_PROOF_GIVEN : 0));
}

/* R40: the joiner compares when it has applied as much. */
static void tell_joiner(struct cn_core *core, struct cn_chain *chain)
{
    struct wire_mark *mark = send_mark(core, chain, chain->row.joiner.node, chain->committed);
    mark->items_sent = chain->source.items_sent;
    if (!chain->source.has_sums || !cn_content_is_comparable(chain))
        return;
    mark->sum_next = chain->apply_emitted + 1;
    mark->sum_rows = chain->content.sum.rows;
    mark->sum_high = chain->content.sum.high;
    mark->sum_low = chain->content.sum.low;
}

static void send_marks(struct cn_core *core, struct cn_chain *chain)
{
    const struct wire_member *successor = cn_successor_of(core, chain);
    uint64_t stable = cn_stable(chain);
    if (successor != NULL && (chain->mark_due || stable > chain->successor.marked_stable)) {
        send_mark(core, chain, successor->node, stable)->proof = proof_below(chain);
        chain->successor.marked_stable = stable;
    }
    /* To a joiner, `stable` is what the tail has committed: it applies live entries up to there.
     * One whose copy waits for a damaged row or a proof hears that its source lives. */
    if ((chain->source.is_accepted || chain->source.is_damaged || chain->source.is_proving) &&
        (chain->mark_due || chain->committed > chain->source.marked_committed)) {
        tell_joiner(core, chain);
        chain->source.marked_committed = chain->committed;
    }
    chain->mark_due = false;
}

/* R41: now and then, and when nothing happens. */
static void tell_sum(struct cn_chain *chain, struct wire_ack *ack)
{
    struct cn_predecessor *predecessor = &chain->predecessor;
    bool is_due = chain->ack_due || chain->apply_emitted >= predecessor->sum_told_lsn + SUM_EVERY;
    if (!is_due || chain->role == CN_ROLE_JOINER || !cn_content_is_comparable(chain))
        return;
    predecessor->sum_told_lsn = chain->apply_emitted;
    ack->sum_next = chain->apply_emitted + 1;
    ack->sum_rows = chain->content.sum.rows;
    ack->sum_high = chain->content.sum.high;
    ack->sum_low = chain->content.sum.low;
}

static void send_ack(struct cn_core *core, struct cn_chain *chain)
{
    const struct wire_member *above = cn_predecessor_of(core, chain);
    struct cn_predecessor *predecessor = &chain->predecessor;
    bool is_full = core->is_full || chain->successor.is_full;
    uint32_t full_node = cn_full_node(core, chain);
    uint8_t spare = is_full ? (uint8_t)cn_chain_spare(core, chain) : 0;
    bool is_due = chain->ack_due || chain->committed > predecessor->acked_committed ||
                  is_full != predecessor->acked_full || full_node != predecessor->acked_full_node ||
                  spare != predecessor->acked_spare;
    if (chain->role == CN_ROLE_JOINER)
        is_due = is_due || chain->durable > predecessor->acked_durable;
    if (above == NULL || !is_due)
        return;
    struct wire_ack *ack = &cn_send_node(core, above->node, WIRE_ACK)->u.ack;
    ack->chain = chain->id;
    ack->epoch = chain->epoch;
    ack->applied = chain->applied;
    ack->durable = chain->durable;
    ack->committed = chain->committed;
    ack->digest = chain->digest;
    ack->resend = chain->resend_due;
    ack->full = is_full;
    ack->full_node = full_node;
    ack->spare = spare;
    ack->disk_wait_us = cn_disk_wait_us(core, chain);
    ack->sync = chain->role == CN_ROLE_JOINER ? chain->target.sync : 0;
    ack->proof = proof_above(chain);
    tell_sum(chain, ack);
    predecessor->acked_committed = chain->committed;
    predecessor->acked_durable = chain->durable;
    predecessor->acked_full = is_full;
    predecessor->acked_full_node = full_node;
    predecessor->acked_spare = spare;
    chain->ack_due = false;
    chain->resend_due = false;
}

void cn_positions_send(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->role == CN_ROLE_NONE || chain->is_halted)
        return;
    if (chain->role == CN_ROLE_JOINER) {
        cn_target_send(core, chain);
        if (!cn_target_takes_entries(chain))
            return;
    }
    send_marks(core, chain);
    send_ack(core, chain);
}
