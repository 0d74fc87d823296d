/* Looking at a core without changing it: views for oracles, and every invariant in one place. */
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/replica/last_copy.h"
#include "chainnode/core/replica/lease.h"
#include "chainnode/core/reports/structs.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"

/* Others serve the chain now, as the masters say, and this disk was no part of that, whatever the
 * incarnation: after a restart a row may wait for this very disk (R33), and an operator may be left
 * with nothing else. */
static bool is_others(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_row *row = &chain->row;
    if (chain->role == CN_ROLE_NONE && cn_stale_copy_is_needed(core, chain))
        return false;
    if (row->epoch == 0 && core->chain_count != 0 && chain->id >= core->chain_count)
        return cn_lease_is_valid(core); /* nobody's: prepared for a split that is not made (R50) */
    for (uint32_t i = 0; i < row->serving_count; i++)
        if (row->serving[i].node == core->options.node)
            return false;
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct wire_member *member = &row->members[i];
        const struct cn_peer *peer = map_get(&core->peers, member->node);
        if (member->node == core->options.node || peer == NULL || !peer->is_alive ||
            peer->incarnation != member->incarnation)
            return false;
    }
    return row->members_count > 0 && cn_lease_is_valid(core);
}

static bool is_repairing_records(const struct cn_chain *chain)
{
    const struct cn_lost_records *lost = &chain->lost;
    bool awaits_verification =
        cn_is_serving(chain) &&
        (cn_lost_records_are_located(chain) || chain->proof.suspects_values) &&
        (chain->proof.is_outdated || chain->proof.is_running);
    return (lost->has_deficit || lost->has_bad_table || awaits_verification) && !lost->is_lost;
}

bool cn_core_view(const struct cn_core *core, uint32_t id, struct cn_chain_view *ret_view)
{
    const struct cn_chain *chain = cn_chain_get(core, id);
    if (chain == NULL)
        return false;
    bool has_open_loss = cn_is_serving(chain) && cn_losses_are_open(chain);
    const struct wire_member *successor = cn_successor_of(core, chain);
    *ret_view = (struct cn_chain_view){
        .role = chain->role,
        .successor = successor == NULL ? 0 : successor->node,
        .epoch = chain->epoch,
        .applied = chain->applied,
        .durable = chain->durable,
        .stable = cn_stable(chain),
        .committed = chain->committed,
        .inherited = chain->inherited,
        .digest = chain->digest,
        .session_floor = chain->session_floor,
        .pending_count = (uint32_t)(chain->applied.lsn - chain->committed),
        .is_halted = chain->is_halted,
        .is_syncing = chain->is_syncing,
        .is_damaged = chain->proof.is_rotten || cn_lacks_records(chain) || chain->lost.was_given_up,
        .is_others = is_others(core, chain),
        .has_bad_chunks = CN_BAD_CHUNKS(chain)->count > 0 || CN_BAD_CHUNKS(chain)->is_overflowed,
        .is_repairing =
            CN_BAD_CHUNKS(chain)->count > CN_BAD_CHUNKS(chain)->lost || is_repairing_records(chain),
        .has_lost = CN_BAD_CHUNKS(chain)->lost > 0 || chain->lost.is_lost || has_open_loss,
        .has_open_loss = has_open_loss,
        /* A replica that awaits a resync has that mark only in case its chain restarts from it. */
        .is_giving_up =
            cn_is_serving(chain) && (chain->content.is_loss_accepted || chain->lost.was_given_up),
        .is_restorable = chain->lost.is_restorable,
        .is_tainted = chain->lost.is_tainted,
        .is_alone = cn_is_serving(chain) && chain->row.members_count == 1,
        .is_blocked = chain->is_blocked,
    };
    return true;
}

void cn_core_corruption(const struct cn_core *core, struct cn_corruption *ret_corruption)
{
    *ret_corruption = (struct cn_corruption){.is_repaired_in_place = cn_repair_is_on(core),
                                             .chunks_repaired = CN_REPAIR(core)->chunks_repaired,
                                             .records_repaired = CN_REPAIR(core)->records_repaired};
    LIST_FOREACH (link, &CN_DAMAGE(core)->chains) {
        const struct cn_chain *chain = CN_CHAIN_OF_BAD(link);
        if (!cn_is_serving(chain))
            continue;
        ret_corruption->chunks += CN_BAD_CHUNKS(chain)->count;
        ret_corruption->chunks_lost += CN_BAD_CHUNKS(chain)->lost;
        if (ret_corruption->chains_count < CN_CORRUPTION_CHAINS)
            ret_corruption->chains[ret_corruption->chains_count++] = chain->id;
    }
}

void cn_core_resyncs(const struct cn_core *core, struct cn_resyncs *ret_resyncs)
{
    memcpy(ret_resyncs->by_reason, core->resyncs, sizeof core->resyncs);
    ret_resyncs->key_log_bytes = core->key_log_bytes;
}

/* The log is one unbroken history (S1, S2) and the byte counts are true. */
static void check_log(const struct cn_core *core, const struct cn_chain *chain)
{
    struct origin last = chain->trimmed;
    uint64_t bytes = 0;
    uint64_t uncommitted = 0;
    for (uint64_t lsn = chain->trimmed.lsn + 1; lsn <= chain->applied.lsn; lsn++) {
        const struct cn_entry *entry = cn_entry_at(chain, lsn);
        INVARIANT(entry != NULL && entry->update.chain == chain->id &&
                  entry->update.origin.lsn == lsn);
        INVARIANT(origin_compare(entry->update.previous, last) == 0);
        INVARIANT(origin_compare(entry->update.origin, last) > 0);
        INVARIANT(ERGO(entry->waiters != NULL, lsn > chain->committed && cn_is_head(chain)));
        INVARIANT(ERGO(cn_update_has(&entry->update, CN_CARRIES_CHUNK), entry->payload != NULL));
        for (unsigned kind = 0; kind < CN_INDEX_COUNT; kind++)
            INVARIANT(ERGO(entry->is_indexed[kind],
                           map_get(&core->keys[kind], entry->hash[kind]) != NULL));
        bytes += entry->bytes;
        uncommitted += lsn > chain->committed ? entry->bytes : 0;
        last = entry->update.origin;
    }
    INVARIANT(origin_compare(last, chain->applied) == 0);
    INVARIANT(bytes == chain->bytes && uncommitted == chain->uncommitted_bytes);
}

static void check_chain(const struct cn_core *core, const struct cn_chain *chain)
{
    INVARIANT(ERGO(chain->role != CN_ROLE_NONE, chain->epoch == chain->row.epoch));
    INVARIANT((chain->role == CN_ROLE_NONE) == list_is_empty(&chain->active));
    INVARIANT(ERGO(chain->is_log_kept, chain->role == CN_ROLE_NONE));
    if (chain->role == CN_ROLE_NONE && !chain->is_log_kept) {
        INVARIANT(chain->bytes == 0 && list_is_empty(&chain->parked));
        return;
    }
    INVARIANT(chain->trimmed.lsn <= chain->settled.lsn);
    INVARIANT(chain->settled.lsn <= chain->apply_emitted);
    INVARIANT(chain->apply_emitted <= chain->committed);
    INVARIANT(chain->committed <= chain->durable);
    INVARIANT(chain->durable <= chain->written);
    INVARIANT(chain->written <= chain->applied.lsn);
    INVARIANT(chain->inherited <= chain->applied.lsn);
    uint64_t stable = cn_stable(chain);
    INVARIANT(chain->committed <= stable && stable <= chain->durable);
    INVARIANT(ERGO(chain->source.is_handover, chain->source.is_bulk_durable));
    INVARIANT(ERGO(chain->source.is_synced, chain->source.is_handover));
    INVARIANT(ERGO(chain->source.is_begun, cn_is_tail(chain)));
    INVARIANT((chain->target.state == CN_TARGET_NONE) == (chain->role != CN_ROLE_JOINER));
    INVARIANT(ERGO(cn_is_serving(chain), chain->is_complete && !chain->is_syncing));
    INVARIANT(ERGO(cn_is_head(chain) && !chain->is_halted, chain->are_sessions_accepted));
    INVARIANT(ERGO(!list_is_empty(&chain->parked), cn_is_tail(chain)));
    if (chain->source.is_handover) /* R21 */
        INVARIANT(chain->committed <= chain->source.durable + CN_SYNC_HANDOVER_ENTRIES);
    check_log(core, chain);
}

void cn_core_check(const struct cn_core *core)
{
    if (core->is_dead)
        return;
    uint64_t bytes = 0;
    size_t cursor = 0;
    const struct cn_chain *chain;
    while ((chain = map_next(&core->chains, &cursor, NULL)) != NULL) {
        check_chain(core, chain);
        bytes += chain->bytes;
    }
    INVARIANT(bytes == core->bytes && core->write_window.bytes <= bytes);
    INVARIANT(CN_BATCHES(core)->stores_count <= CN_STORES_MAX);
}
