#include "chainnode/core/integrity/proof.h"

#include "base/features.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/structs.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/changes.h"
#include "chainnode/core/types/ranges.h"

bool cn_sums_are_asked(const struct cn_core *core)
{
    return core->features >= FEATURES_SUMS;
}

void cn_proof_want(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->proof.is_wanted || chain->is_halted)
        return;
    chain->proof.is_wanted = true;
    core->proofs_wanted++;
    cn_chain_touch(core, chain);
}

void cn_proof_want_now(struct cn_core *core, struct cn_chain *chain)
{
    chain->proof.is_outdated = true;
    chain->proof.again_us = 0;
    cn_proof_want(core, chain);
}

static void take_back(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->proof.is_wanted)
        core->proofs_wanted--;
    chain->proof.is_wanted = false;
}

void cn_proof_drop(struct cn_core *core, struct cn_chain *chain)
{
    take_back(core, chain);
    cn_changes_release(&chain->proof.changes);
    cn_ranges_release(&chain->proof.ranges);
    /* A resync keeps values unread (R45). */
    chain->proof = (struct cn_proof){.suspects_values = chain->proof.suspects_values};
}

void cn_proof_change(struct cn_chain *chain, unsigned family, struct slice key,
                     const struct content_sum *delta)
{
    struct cn_proof *proof = &chain->proof;
    if (proof->is_running)
        cn_changes_add(&proof->changes, chain->apply_emitted, family, key, delta);
    if (proof->ranges.count > 0)
        cn_ranges_add(&proof->ranges, family, key, delta);
}

/* Below the level of repair in place, a proof lets the masters replace another replica's chunks. */
static bool reads_values(const struct cn_core *core, const struct cn_chain *chain)
{
    bool has_overflow = CN_BAD_CHUNKS(chain)->is_overflowed && cn_bad_have_room(core, chain);
    return cn_is_serving(chain) && (chain->proof.needs_values || has_overflow ||
                                    (chain->proof.is_disputed && !cn_repair_is_on(core)));
}

/* R39. If this copy started the chain alone, those that are whole would be out of date before the
 * damage is found. Once it has served, it was either checked by a copy or the best there is. */
bool cn_may_lack_values(const struct cn_core *core, const struct cn_chain *chain)
{
    return core->options.has_lost_values && chain->role == CN_ROLE_NONE && !chain->has_served;
}

bool cn_proof_is_in_doubt(const struct cn_chain *chain)
{
    return cn_is_serving(chain) && (chain->proof.is_rotten || chain->proof.is_disputed ||
                                    chain->proof.suspects_values || chain->lost.found.count > 0);
}

static enum cn_depth depth_of(const struct cn_core *core, const struct cn_chain *chain)
{
    if (reads_values(core, chain))
        return CN_DEPTH_ALL;
    return cn_proof_is_in_doubt(chain) ? CN_DEPTH_OBJECTS : CN_DEPTH_RECORDS;
}

/* After the batch of this flush: the driver's snapshot has it. */
void cn_proofs_emit(struct cn_core *core)
{
    if (core->proofs_wanted == 0 || core->is_proof_running || core->is_dead)
        return;
    LIST_FOREACH (node, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        if (!chain->proof.is_wanted || chain->proof.again_us > core->now_us)
            continue;
        take_back(core, chain);
        chain->proof.is_running = true;
        chain->proof.is_outdated = false;
        core->is_proof_running = true;
        struct cn_effect *effect = cn_effect_add(core, CN_EFFECT_VERIFY);
        effect->chain = chain->id;
        effect->depth = depth_of(core, chain);
        effect->token = ++core->proof_token;
        return;
    }
}

bool cn_is_replaced(const struct cn_chain *chain)
{
    return chain->proof.is_lossy && chain->row.members_count > 1 && !chain->predecessor.is_rotten &&
           !PLANTED(R41_ROTTEN_ANSWERS);
}
