#include "chainnode/core/snapshot/cut.h"

#include "chainnode/core/format/cut_list.h"
#include "chainnode/core/objects/cuts.h"
#include "chainnode/core/snapshot/structs.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/write/admission.h"

/* With a map older than the chain's configuration, a hold may be long over (R37). A replica that
 * lacks records may lack the list, and one that gives records up still changes others (R64). */
bool cn_may_change_cuts(const struct cn_core *core, const struct cn_chain *chain)
{
    return cn_is_head(chain) && !chain->is_halted && !chain->proof.is_lossy &&
           !chain->content.is_loss_accepted && !core->is_dead &&
           core->map_version >= chain->row.version &&
           chain->row.members_count >= chain->row.write_floor && cn_may_admit_own(chain);
}

void cn_cuts_order(struct cn_core *core, struct cn_chain *chain, uint64_t bucket,
                   const struct cn_cut_list *list)
{
    struct cn_admission admission = {
        .update = {.bucket = bucket, .key = slice_of_text(CN_CUT_LIST_NAME)},
    };
    struct buf *value = cn_cut_list_encode(list);
    cn_admit_row(core, chain, &admission, CN_SPACE_CUTS, buf_slice(value));
    buf_unref(value);
    cn_cut_forget(chain, bucket);
}

static void order_cut(struct cn_core *core, struct cn_chain *chain, const struct cn_hold *hold)
{
    struct cn_cut_list list;
    if (cn_cuts_read(core, chain, hold->bucket, &list) == ERR_OK && list.count < CN_CUTS_MAX) {
        list.cuts[list.count++] =
            (struct cn_cut){hold->snapshot, {chain->epoch, chain->applied.lsn + 1}};
        cn_cuts_order(core, chain, hold->bucket, &list);
        TRACE(&core->options.trace, "chain %u: cut for snapshot %llu at %llu", chain->id,
              (unsigned long long)hold->snapshot, (unsigned long long)chain->applied.lsn);
    }
    cn_cut_list_release(&list);
}

/* True: the cut is committed. If the chain cannot be cut, the masters call the snapshot off. */
static bool cut_chain(struct cn_core *core, struct cn_chain *chain, const struct cn_hold *hold)
{
    struct cn_cut newest;
    if (!cn_is_head(chain) || chain->is_halted ||
        cn_cut_newest(core, chain, hold->bucket, &newest) != ERR_OK)
        return false;
    if (newest.snapshot == hold->snapshot)
        return newest.position.lsn <= chain->committed || PLANTED(R88_UNCOMMITTED_CUT_REPORTED);
    bool has_intents = cn_intents_hurry(core, chain, hold->bucket) && !PLANTED(R88_CUT_WITH_INTENT);
    if (!has_intents && cn_may_change_cuts(core, chain) && !cn_cuts_are_lost(chain, hold->bucket))
        order_cut(core, chain, hold);
    return false;
}

/* All chains that name this node first, whether it has entered them or not. */
static bool cut_chains(struct cn_core *core, const struct cn_hold *hold)
{
    bool are_all_cut = true;
    size_t cursor = 0;
    struct cn_chain *chain;
    while ((chain = map_next(&core->chains, &cursor, NULL)) != NULL)
        if (cn_row_my_index(core, &chain->row) == 0 && !cut_chain(core, chain, hold))
            are_all_cut = false;
    return are_all_cut;
}

void cn_cuts_step(struct cn_core *core)
{
    for (uint32_t i = 0; i < core->holds_count; i++) {
        struct cn_hold *hold = &core->holds[i];
        if (!hold->is_cut && cut_chains(core, hold)) {
            hold->is_cut = true;
            core->is_beat_wanted = true;
        }
    }
}

void cn_cuts_report(struct cn_core *core, struct wire_heartbeat *beat)
{
    if (core->holds_count == 0)
        return;
    struct wire_cut_report *reports = cn_arena_alloc(core, core->holds_count * sizeof *reports);
    for (uint32_t i = 0; i < core->holds_count; i++)
        if (core->holds[i].is_cut)
            reports[beat->cuts_count++] = (struct wire_cut_report){
                .snapshot = core->holds[i].snapshot, .map_version = core->map_version};
    beat->cuts = reports;
}
