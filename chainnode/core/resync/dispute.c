#include "chainnode/core/resync/dispute.h"

#include "chainnode/core/integrity/content.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/replica/halt.h"

static void cn_dispute(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->proof.is_disputed)
        return;
    chain->proof.is_disputed = true;
    chain->proof.is_proven = false;
    cn_proof_want(core, chain);
}

/* The successor's rows after an entry, and this member's after the same one. */
void cn_sums_compare(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_successor *successor = &chain->successor;
    if (successor->sum_next == 0 || successor->sum_next != chain->apply_emitted + 1 ||
        !cn_content_is_comparable(chain) || PLANTED(R41_SUMS_NOT_COMPARED))
        return;
    successor->sum_next = 0;
    bool was_different = successor->is_different;
    successor->is_same = content_sum_equal(&successor->sum, &chain->content.sum);
    successor->is_different = !successor->is_same;
    if (successor->is_same) {
        chain->content.is_provisional = false;
        return;
    }
    if (was_different)
        return;
    chain->mark_due = true;
    TRACE(&core->options.trace, "chain %u epoch %llu: after %llu the successor has other rows",
          chain->id, (unsigned long long)chain->epoch, (unsigned long long)chain->apply_emitted);
    cn_dispute(core, chain);
}

void cn_proof_heard(struct cn_core *core, struct cn_chain *chain, uint8_t proof)
{
    if ((proof & WIRE_PROOF_SAME) != 0)
        chain->content.is_provisional = false;
    if ((proof & WIRE_PROOF_ASKED) != 0)
        cn_dispute(core, chain);
    if ((proof & WIRE_PROOF_GIVEN) != 0 && chain->successor.is_different && chain->proof.is_proven)
        cn_chain_halt(core, chain,
                      "the successor's records differ, and both replicas match their checksums");
}
