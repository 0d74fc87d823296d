#include "chainnode/core/replication/idle.h"

#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/integrity/structs.h"
#include "chainnode/core/replica/halt.h"
#include "chainnode/core/replica/positions.h"
#include "chainnode/core/resync/sync_source.h"
#include "chainnode/core/resync/sync_target.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/write/sweep.h"

enum { QUIET_ROUNDS = 5 }; /* a chain with nothing under way repeats itself less often */

static void note_owed(const struct cn_core *core, struct cn_chain *chain)
{
    struct cn_predecessor *predecessor = &chain->predecessor;
    if (chain->committed == chain->applied.lsn)
        predecessor->owed_since_us = 0;
    else if (predecessor->owed_since_us == 0)
        predecessor->owed_since_us = core->now_us;
}

void cn_idle_chain(struct cn_core *core, struct cn_chain *chain, bool is_forced)
{
    if (chain->is_halted)
        cn_halted_tell(core, chain);
    if (chain->is_halted || chain->role == CN_ROLE_NONE || PLANTED(R9_NOTHING_REPEATED))
        return;
    note_owed(core, chain);
    struct cn_successor *successor = &chain->successor;
    if (successor->acked.lsn >= successor->sent)
        successor->progress_us = core->now_us;
    if (cn_is_quiet(chain))
        successor->heard_us = core->now_us; /* it owes nothing */
    if (cn_is_quiet(chain) && !is_forced) {
        if (++chain->quiet_beats < QUIET_ROUNDS)
            return;
    }
    chain->quiet_beats = 0;
    chain->mark_due = true;
    chain->ack_due = true;
    /* Only on a new connection. Else the mark makes the successor ask for what it lacks: one that
     * is merely slow would get all its backlog again in each round, and never catch up. */
    if (is_forced && successor->is_known && successor->acked.lsn < successor->sent) {
        successor->sent = successor->acked.lsn; /* perhaps lost: from its last position on */
        cn_forward_pump(core, chain);
    }
    if (chain->content.is_relative && cn_is_serving(chain) && cn_sums_are_asked(core) &&
        !chain->proof.is_running)
        cn_proof_want(core, chain); /* the first sum of an old store */
    /* R40: a scrub may clear a source, but yields no checksums of ranges for its resync. */
    bool needs_proof =
        chain->proof.is_rotten || chain->proof.suspects_values || cn_source_waits_for_proof(chain);
    if (needs_proof && cn_is_serving(chain) && !chain->proof.is_running)
        cn_proof_want(core, chain);
    if (CN_BAD_CHUNKS(chain)->is_overflowed &&
        CN_BAD_CHUNKS(chain)->count == CN_BAD_CHUNKS(chain)->lost && cn_is_serving(chain) &&
        cn_bad_have_room(core, chain) && !chain->proof.is_running)
        cn_proof_want_now(core, chain); /* for the corrupt chunks that the list had no room for */
    if (cn_is_tail(chain))
        cn_source_idle(core, chain);
    if (chain->role == CN_ROLE_JOINER)
        cn_target_idle(core, chain);
    cn_chain_touch(core, chain);
}

void cn_idle_tick(struct cn_core *core)
{
    if (core->now_us < core->next_idle_us)
        return;
    core->next_idle_us = core->now_us + core->options.idle_us;
    LIST_FOREACH_SAFE (node, &core->active) {
        cn_idle_chain(core, CONTAINER_OF(node, struct cn_chain, active), false);
    }
    cn_sweep_round(core);
}
