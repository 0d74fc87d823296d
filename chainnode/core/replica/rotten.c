#include "chainnode/core/replica/rotten.h"

#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/integrity/sync_state.h"
#include "chainnode/core/replica/key_log.h"
#include "chainnode/core/replica/read_wait.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/state.h"

#define AGAIN_FIRST_US 10000000ull
#define AGAIN_LAST_US 3600000000ull

void cn_rotten_again(const struct cn_core *core, struct cn_chain *chain)
{
    struct cn_proof *proof = &chain->proof;
    /* A verification that a repair has asked for within the pause does not lengthen it. */
    if (proof->pause_us == 0 || core->now_us >= proof->paused_us + proof->pause_us) {
        proof->pause_us = proof->pause_us == 0                  ? AGAIN_FIRST_US
                          : proof->pause_us < AGAIN_LAST_US / 2 ? proof->pause_us * 2
                                                                : AGAIN_LAST_US;
        proof->paused_us = core->now_us;
    }
    proof->again_us = proof->paused_us + proof->pause_us;
}

void cn_rotten(struct cn_core *core, struct cn_chain *chain, bool is_lossy, const char *why)
{
    if (cn_try_is_void(core))
        return;
    chain->proof.is_proven = false;
    bool is_news = !chain->proof.is_rotten || (is_lossy && !chain->proof.is_lossy);
    chain->proof.is_lossy = chain->proof.is_lossy || is_lossy;
    if (!is_news)
        return;
    chain->proof.is_rotten = true;
    if (cn_is_serving(chain) && cn_catch_up_is_on(core))
        chain->is_state_dirty = true; /* a restart must not make it trusted again (R66) */
    cn_source_stop(core, chain);
    if (cn_is_replaced(chain))
        cn_reads_refuse(core, chain, ERR_NOT_READY);
    cn_chain_changed(chain);
    core->is_beat_wanted = true;
    chain->mark_due = true; /* neighbours are asked to count theirs */
    chain->ack_due = true;
    cn_chain_touch(core, chain);
    cn_alarm(core, chain, "ROTTEN", why);
}

void cn_unreadable(struct cn_core *core, struct cn_chain *chain, bool is_lossy, enum err err)
{
    if (cn_try_is_void(core))
        return;
    if (err != ERR_CORRUPT || !cn_sums_are_asked(core)) {
        cn_disk_failed(core, err);
        return;
    }
    cn_rotten(core, chain, is_lossy, "records of this chain cannot be read here");
    cn_proof_want(core, chain);
}

void cn_value_unreadable(struct cn_core *core, struct cn_chain *chain)
{
    if (!cn_values_are_repaired_in_place(core, chain)) {
        cn_unreadable(core, chain, false, ERR_CORRUPT);
        return;
    }
    if (cn_try_is_void(core) || chain->proof.suspects_values)
        return;
    chain->proof.suspects_values = true;
    cn_chain_changed(chain);
    core->is_beat_wanted = true;
    cn_proof_want_now(core, chain);
}
