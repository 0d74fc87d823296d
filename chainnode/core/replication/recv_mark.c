#include "chainnode/core/replication/recv_mark.h"

#include "chainnode/core/replica/halt.h"
#include "chainnode/core/replica/positions.h"
#include "chainnode/core/replication/recv_forward.h"
#include "chainnode/core/resync/dispute.h"
#include "chainnode/core/resync/sync_target.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"

void cn_recv_mark(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_mark *mark = &event->message->u.mark;
    struct cn_chain *chain = cn_match_epoch(core, event, mark->chain, mark->epoch);
    if (chain == NULL || !cn_event_is_from(event, cn_predecessor_of(core, chain)))
        return;
    chain->predecessor.heard_us = core->now_us;
    if (mark->halted) {
        cn_chain_halt(core, chain, "the predecessor has halted it");
        return;
    }
    cn_predecessor_log_ends(core, chain, mark->applied);
    if (chain->role == CN_ROLE_JOINER) {
        cn_target_mark(core, chain, mark);
        return;
    }
    chain->predecessor.is_rotten = (mark->proof & WIRE_PROOF_ROTTEN) != 0;
    cn_proof_heard(core, chain, mark->proof);
    if (mark->stable > chain->predecessor_stable)
        chain->predecessor_stable = mark->stable;
    else
        chain->ack_due = true; /* it repeats itself: perhaps our last ack was lost (R9) */
    if (mark->applied.lsn > chain->applied.lsn)
        cn_ask_resend(core, chain);
    cn_chain_touch(core, chain);
}
