#include "chainnode/core/reports/chain_report.h"

#include "base/features.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/replica/heirs.h"
#include "chainnode/core/replica/shares.h"
#include "chainnode/core/resync/catch_up_target.h"
#include "chainnode/core/resync/structs.h"
#include "chainnode/core/split/twin.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/state.h"

bool cn_chain_has_report(const struct cn_chain *chain)
{
    return !chain->is_half && (chain->role != CN_ROLE_NONE || chain->is_on_disk ||
                               chain->is_halted || chain->is_blocked);
}

/* What a replica lacks although it is not corrupt is reported like its corrupt chunks (R59). */
static uint32_t loss_flags(const struct cn_chain *chain)
{
    bool is_open = cn_losses_are_open(chain);
    uint32_t flags = is_open || chain->lost.is_lost ? WIRE_REPORT_LOST | WIRE_REPORT_SEEKS : 0U;
    return !chain->proof.is_rotten && cn_lacks_records(chain) ? flags | WIRE_REPORT_CORRUPT : flags;
}

/* A disk that is full now may have room when it joins. */
static uint32_t holding_flags(const struct cn_core *core, const struct cn_chain *chain)
{
    enum wire_resync_reason reason = cn_catch_up_judge(core, chain);
    bool can_catch_up = reason == WIRE_RESYNC_RETURNED || reason == WIRE_RESYNC_FULL;
    return WIRE_REPORT_HOLDS | (can_catch_up ? 0U : WIRE_REPORT_NEEDS_FULL);
}

static uint32_t report_flags(const struct cn_core *core, const struct cn_chain *chain)
{
    uint32_t flags = 0;
    if (cn_is_tail(chain) && chain->source.is_synced)
        flags |= WIRE_REPORT_SYNCED;
    bool is_drained = chain->committed == chain->applied.lsn || PLANTED(R36_DRAINED_TOO_EARLY);
    if (cn_is_head(chain) && chain->row.frozen && is_drained)
        flags |= WIRE_REPORT_DRAINED;
    if (chain->is_halted)
        flags |= WIRE_REPORT_HALTED;
    /* R187: a replica that is to be copied again from its parent is incomplete even before the
     * job's first write. A restart must not rely on its position. */
    bool is_partial = chain->is_syncing || (chain->role == CN_ROLE_NONE && chain->is_on_disk &&
                                            cn_is_superseded(core, chain));
    if (is_partial)
        flags |= WIRE_REPORT_SYNCING;
    if (chain->source.is_damaged || (chain->proof.is_rotten && chain->row.joiner.node != 0))
        flags |= WIRE_REPORT_DAMAGED;
    if (chain->proof.is_rotten)
        flags |= WIRE_REPORT_ROTTEN;
    else if (cn_may_lack_values(core, chain))
        flags |= WIRE_REPORT_ROTTEN | WIRE_REPORT_UNCHECKED;
    else if (core->options.has_lost_values && chain->proof.needs_values && cn_is_serving(chain))
        flags |= WIRE_REPORT_UNCHECKED;
    else if (chain->proof.is_proven && cn_is_serving(chain) && !cn_awaits_values(chain) &&
             (chain->proof.has_read_values || cn_repair_is_on(core)))
        flags |= WIRE_REPORT_PROVEN;
    if (chain->role != CN_ROLE_NONE && CN_BAD_CHUNKS(chain)->count > 0)
        flags |= WIRE_REPORT_CORRUPT;
    if (cn_is_serving(chain) && (CN_BAD_CHUNKS(chain)->lost > 0 || chain->lost.is_lost))
        flags |= WIRE_REPORT_LOST;
    if (cn_is_serving(chain) && core->features >= FEATURES_LOSSES)
        flags |= loss_flags(chain);
    if (!cn_is_serving(chain) && chain->epoch != 0 &&
        CN_STALE_DONOR(chain)->spare_epoch == chain->epoch)
        flags |= WIRE_REPORT_SPARE;
    if (chain->role == CN_ROLE_NONE && chain->is_on_disk && core->features >= FEATURES_LOSSES &&
        cn_copy_splits(core, chain) < chain->row.splits)
        flags |= WIRE_REPORT_UNSPLIT;
    if (chain->role == CN_ROLE_NONE && chain->is_complete && !is_partial && chain->is_on_disk &&
        !chain->is_halted)
        flags |= holding_flags(core, chain);
    if (cn_twin_is_whole(core, chain))
        flags |= WIRE_REPORT_TWIN;
    if (chain->role == CN_ROLE_NONE && chain->is_blocked)
        flags |= WIRE_REPORT_BLOCKED;
    return flags;
}

void cn_chain_report(const struct cn_core *core, const struct cn_chain *chain,
                     struct wire_chain_report *ret_report)
{
    *ret_report = (struct wire_chain_report){
        .chain = chain->id,
        .epoch = chain->epoch,
        .applied = chain->applied,
        .committed = chain->committed,
        .digest = chain->digest,
        .flags = report_flags(core, chain),
        .alarm = slice_of_text(chain->is_halted ? chain->halt_why : ""),
        .twin = cn_twin_hash(core, chain),
    };
}
