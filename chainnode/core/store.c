#include "chainnode/core/store.h"

#include "base/planted.h"
#include "chainnode/core/chain.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/jobs.h"
#include "chainnode/core/objects/apply.h"
#include "chainnode/core/objects/apply_loss.h"
#include "chainnode/core/objects/kept.h"
#include "chainnode/core/read/list.h"
#include "chainnode/core/read/poll.h"
#include "chainnode/core/read/read.h"
#include "chainnode/core/repair/record_repair.h"
#include "chainnode/core/replica/commit.h"
#include "chainnode/core/replica/key_log.h"
#include "chainnode/core/replica/lineage.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/replica/stored_map.h"
#include "chainnode/core/replication/positions_send.h"
#include "chainnode/core/reports/disk_health.h"
#include "chainnode/core/reports/structs.h"
#include "chainnode/core/rescue.h"
#include "chainnode/core/resync/catch_up_target.h"
#include "chainnode/core/resync/dispute.h"
#include "chainnode/core/resync/sync_pace.h"
#include "chainnode/core/resync/sync_source.h"
#include "chainnode/core/resync/sync_target.h"
#include "chainnode/core/split/twin.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/rows_log.h"
#include "chainnode/core/state/state.h"

static uint64_t apply_limit(const struct cn_core *core, const struct cn_chain *chain)
{
    if (chain->committed == chain->apply_emitted)
        return chain->apply_emitted;
    if (cn_source_is_reading(chain) && chain->apply_emitted != chain->settled.lsn &&
        !cn_pace_holds(core, chain))
        return chain->apply_emitted;
    if (chain->block_wait.is_paused || cn_jobs_pause(core, chain))
        return chain->apply_emitted;
    if (chain->role != CN_ROLE_JOINER)
        return chain->committed;
    /* Ranges are compared with rows on disk, so applying and copying take turns. */
    if (chain->target.is_range_in_flight || cn_target_has_range(core, chain))
        return chain->apply_emitted;
    uint64_t limit = cn_target_apply_limit(chain);
    return limit < chain->committed ? limit : chain->committed;
}

static bool cn_has_writes(const struct cn_core *core, const struct cn_chain *chain)
{
    if (chain->is_halted || chain->is_half || chain->target.is_loading)
        return false;
    bool has_log = chain->role != CN_ROLE_NONE || chain->is_log_kept;
    return chain->is_reset_wanted || chain->is_state_dirty ||
           (has_log && (chain->written < chain->applied.lsn ||
                        apply_limit(core, chain) > chain->apply_emitted)) ||
           (chain->role == CN_ROLE_JOINER && cn_target_has_range(core, chain));
}

static void write_pending(struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch)
{
    while (chain->written < chain->applied.lsn) {
        const struct cn_entry *entry = cn_entry_at(chain, ++chain->written);
        cn_pending_row_put(batch, entry);
        if (cn_update_has(&entry->update, CN_CARRIES_CHUNK) && !PLANTED(R12_CHUNK_NOT_DURABLE))
            cn_chunk_write(entry, batch); /* in the same batch: R12 */
        cn_spill_write(entry, batch);
        if (entry->update.kind == WIRE_ENTRY_DROP_KEPT)
            cn_drop_kept_prepare(chain, &entry->update, batch);
        else if (!origin_is_none(entry->update.cut))
            cn_keep_prepare(core, chain, &entry->update, batch);
    }
}

static void write_state(struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch,
                        uint64_t token)
{
    cn_trust_write(core, chain, batch);
    cn_key_log_write(core, chain, batch);
    struct cn_state_row row = {
        .committed = chain->settled,
        .digest = chain->settled_digest,
        .session_floor = chain->session_floor,
        .epoch = chain->epoch,
        .is_complete = chain->is_complete,
        .is_syncing = chain->is_syncing,
        .trust = chain->trust,
    };
    if (chain->apply_emitted > chain->settled.lsn) {
        const struct cn_entry *entry = cn_entry_at(chain, chain->apply_emitted);
        row.committed = entry->update.origin;
        row.digest = entry->digest;
        if (cn_is_serving(chain) && core->now_us < core->lease_until_us)
            chain->content.written_ms = core->wall_ms;
    }
    cn_state_row_put(batch, chain->id, &row);
    cn_lineage_write(core, chain, batch);
    cn_content_write(core, chain, &row, batch);
    cn_twin_state_write(core, chain, &row, batch, token);
    chain->is_state_dirty = false;
}

static void write_reset(struct cn_chain *chain, struct kv_batch *batch)
{
    struct cn_key from = cn_key_chain(chain->id);
    struct cn_key to = cn_key_chain(chain->id + 1);
    kv_batch_delete_range(batch, CN_FAMILY_PENDING, cn_key_slice(&from), cn_key_slice(&to));
    chain->is_reset_wanted = false;
    chain->is_state_dirty = true;
}

/* A new entry stops the node first: the fault may pass, and after the start it is inherited. */
static bool is_last_try(const struct cn_core *core, const struct cn_chain *chain,
                        const struct cn_entry *entry)
{
    return chain->role == CN_ROLE_SINGLE && entry->update.origin.lsn <= chain->inherited &&
           cn_repair_is_on(core);
}

static void apply(struct cn_core *core, struct cn_chain *chain, struct cn_entry *entry,
                  struct kv_batch *batch)
{
    cn_twin_look(core, chain, &entry->update);
    cn_twin_write_chunks(chain, entry, batch);
    size_t from = batch->count;
    core->updated_chain = chain->id;
    core->may_skip =
        is_last_try(core, chain, entry) || (chain->is_replaying && cn_repair_is_on(core));
    cn_apply(core, chain, entry, batch);
    core->may_skip = false;
    cn_lost_records_apply(core, chain, &entry->update, batch);
    if (core->has_skipped && cn_is_serving(chain))
        cn_unreadable(core, chain, true, ERR_CORRUPT);
    else if (core->has_skipped)
        chain->proof.is_rotten = chain->proof.is_lossy = true;
    core->has_skipped = false;
    cn_key_log_applied(core, chain, entry, batch, from);
    if (chain->twin != NULL)
        cn_twin_note_takeover(chain->twin, entry);
    cn_twin_follow(core, chain, &entry->update, batch, from);
}

/* Everything that one chain wants on disk. True if its part must be synced before it is reported.
 */
static bool write_chain(struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch,
                        struct cn_store *store)
{
    bool is_sync =
        chain->is_reset_wanted || chain->is_state_dirty || chain->written < chain->applied.lsn;
    if (chain->is_reset_wanted)
        write_reset(chain, batch);
    uint64_t number = 0;
    while (chain->role == CN_ROLE_JOINER && cn_target_has_range(core, chain)) {
        number = cn_target_write(core, chain, batch);
        is_sync = true;
    }
    uint64_t limit = number != 0 ? chain->apply_emitted : apply_limit(core, chain);
    bool is_applying = limit > chain->apply_emitted;
    is_sync = is_sync || (is_applying && chain->row.frozen); /* R49 */
    while (chain->apply_emitted < limit && !core->is_dead) {
        struct cn_entry *entry = cn_entry_at(chain, chain->apply_emitted + 1);
        if (cn_kept_must_wait(core, chain, &entry->update) ||
            cn_loss_must_wait(chain, &entry->update) ||
            (is_last_try(core, chain, entry) &&
             cn_must_wait_for_block(core, chain, &entry->update)))
            break;
        chain->apply_emitted++;
        apply(core, chain, entry, batch);
        if (chain->successor.sum_next == chain->apply_emitted + 1)
            cn_sums_compare(core, chain);
        if (chain->target.sum_next == chain->apply_emitted + 1)
            cn_target_compare(core, chain);
    }
    /* After what is older: an ABORT deletes the chunks of its upload, not those that a later STAGE
     * has put there again. */
    write_pending(core, chain, batch);
    enum err err = cn_counts_write(core, chain, batch);
    if (err != ERR_OK)
        cn_unreadable(core, chain, true, err);
    if (is_applying || chain->is_state_dirty)
        write_state(core, chain, batch, store->token);
    cn_store_add_chain(store, chain, number);
    if (chain->twin != NULL)
        cn_store_add_chain(store, chain->twin->half, 0);
    return is_sync;
}

static bool is_work_waiting(const struct cn_core *core)
{
    if (cn_stored_map_due_us(core) <= core->now_us || cn_jobs_have_writes(core))
        return true;
    LIST_FOREACH (node, &core->dirty) {
        if (cn_has_writes(core, CONTAINER_OF(node, struct cn_chain, dirty)))
            return true;
    }
    return false;
}

static void emit_batch(struct cn_core *core)
{
    if (!cn_has_batch_slot(core) || !is_work_waiting(core))
        return;
    struct cn_store *store = &CN_BATCHES(core)->stores[CN_BATCHES(core)->stores_count];
    store->token = ++core->next_token;
    store->count = 0;
    /* With the map first: what a chain stores in an epoch is never on the disk without its row. */
    store->has_map = core->map_batch != NULL;
    store->is_sync = store->has_map;
    struct kv_batch *batch = store->has_map ? core->map_batch : kv_batch_new();
    core->map_batch = NULL;
    core->is_map_wanted = false;
    store->founding = core->founding;
    store->map_version = core->stored_map;
    cn_jobs_write(core, CN_BEFORE_CHAINS, store, batch);
    LIST_FOREACH (node, &core->dirty) {
        struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, dirty);
        if (cn_has_writes(core, chain) && write_chain(core, chain, batch, store))
            store->is_sync = true;
    }
    cn_jobs_write(core, CN_AFTER_CHAINS, store, batch);
    if (cn_bad_chunks_write(core, batch))
        store->is_sync = true;
    if (core->is_dead) { /* a read failed half-way: nothing of this may be written */
        kv_batch_free(batch);
        return;
    }
    store->since_us = core->now_us;
    core->may_join_commit = false;
    CN_BATCHES(core)->stores_count++;
    struct cn_effect *effect = cn_effect_add(core, CN_EFFECT_STORE);
    effect->token = store->token;
    effect->batch = batch;
    effect->sync = store->is_sync;
}

/* What a FLUSH finds possible after the events of a batch. */
static void cn_progress(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->is_halted || chain->role == CN_ROLE_NONE)
        return;
    if (chain->role == CN_ROLE_JOINER)
        cn_target_progress(core, chain);
    if (cn_is_tail(chain)) {
        /* R48: else the disks of all members may know an older row than what was acknowledged. */
        bool is_row_stored =
            chain->row_token <= core->stored_token || PLANTED(R48_EPOCH_NOT_STORED);
        uint64_t limit = is_row_stored ? cn_stable(chain) : chain->committed;
        if (!is_row_stored && cn_stable(chain) > chain->committed)
            core->is_map_wanted = true;
        /* R21: from handover on, nothing commits that the joiner could lose. */
        if (chain->source.is_handover && chain->source.durable < limit &&
            !PLANTED(R21_JOINER_NOT_WAITED_FOR))
            limit = chain->source.durable;
        cn_commit_to(core, chain, limit);
        cn_source_progress(core, chain);
    }
    cn_reads_retry(core, chain);
}

void cn_flush(struct cn_core *core)
{
    core->is_reading = false;
    cn_rescue_look(core);
    LIST_FOREACH_SAFE (node, &core->dirty) {
        cn_progress(core, CONTAINER_OF(node, struct cn_chain, dirty));
    }
    emit_batch(core);
    cn_proofs_emit(core);
    LIST_FOREACH_SAFE (node, &core->dirty) {
        struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, dirty);
        cn_positions_send(core, chain);
        if (!cn_has_writes(core, chain))
            list_remove(&chain->dirty);
    }
    cn_lists_retry(core);
    cn_polls_retry(core);
}

static void settle(struct cn_core *core, struct cn_chain *chain, uint64_t lsn)
{
    if (lsn <= chain->settled.lsn)
        return;
    const struct cn_entry *entry = cn_entry_at(chain, lsn);
    INVARIANT(entry != NULL);
    bool has_loss_entry = chain->loss_lsns.applied > chain->settled.lsn;
    chain->settled = entry->update.origin;
    chain->settled_digest = entry->digest;
    if (has_loss_entry && chain->loss_lsns.applied <= lsn && cn_is_serving(chain))
        cn_losses_stored(core, chain);
    cn_entries_trim(core, chain);
}

static void chain_stored(struct cn_core *core, const struct cn_store_chain *stored)
{
    struct cn_chain *chain = stored->chain;
    INVARIANT(chain->stores_in_flight > 0);
    chain->stores_in_flight--;
    /* R3: what was written before a reset says nothing. */
    if (stored->generation == chain->generation || PLANTED(R3_STORED_BEFORE_RESET)) {
        /* Only what was in this batch and those before it (case 41). */
        uint64_t durable = PLANTED(C41_WRITTEN_IS_DURABLE) ? chain->written : stored->written;
        if (durable > chain->durable)
            chain->durable = durable;
        settle(core, chain, stored->apply_emitted);
        if (stored->sync_number != 0)
            cn_target_range_stored(core, chain, stored->sync_number);
    }
    if (chain->stores_in_flight == 0) {
        cn_counts_forget(chain);
        cn_chain_stored(core, chain);
    }
    if (chain->twin != NULL)
        cn_twin_stored(core, chain);
    cn_chain_touch(core, chain);
}

static void touch_active(struct cn_core *core)
{
    LIST_FOREACH (node, &core->active) {
        cn_chain_touch(core, CONTAINER_OF(node, struct cn_chain, active));
    }
}

void cn_recv_stored(struct cn_core *core, const struct cn_event *event)
{
    /* A member that cannot store is a member that failed: later batches build on this one, and the
     * reserve (SPACE) refuses puts long before. Its chains go on without it. */
    if (event->err != ERR_OK) {
        if (event->err == ERR_SHORTAGE) {
            cn_halt(core, event->err, err_text(event->err));
            return;
        }
        cn_halt(core, event->err == ERR_NO_SPACE ? ERR_NO_SPACE : ERR_DISK_LOST,
                event->err == ERR_NO_SPACE
                    ? "the disk is full in spite of its reserve: the node restarts"
                    : "writing the disk failed: it is not used again");
        return;
    }
    PRE(CN_BATCHES(core)->stores_count > 0 && CN_BATCHES(core)->stores[0].token == event->token);
    struct cn_store store = CN_BATCHES(core)->stores[0];
    cn_disk_stored(core, &store);
    core->disk_wait_us = event->disk_wait_us;
    core->may_join_commit = true;
    core->stored_token = store.token;
    if (store.is_sync)
        core->synced_token = store.token;
    if (store.has_map) {
        cn_stored_map_synced(core, store.map_version);
        touch_active(core); /* R48 */
    }
    if (store.founding > core->founding_stored) {
        core->founding_stored = store.founding;
        core->is_beat_wanted = true; /* new masters wait for it (R47) */
    }
    CN_BATCHES(core)->stores_count--;
    for (uint32_t i = 0; i < CN_BATCHES(core)->stores_count; i++)
        CN_BATCHES(core)->stores[i] = CN_BATCHES(core)->stores[i + 1];
    CN_BATCHES(core)->stores[CN_BATCHES(core)->stores_count] = (struct cn_store){0};
    for (uint32_t i = 0; i < store.count; i++)
        chain_stored(core, &store.chains[i]);
    mem_free(store.chains);
}
