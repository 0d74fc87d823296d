#include "chainnode/core/integrity/lost_records.h"

#include "base/features.h"
#include "chainnode/core/format/gap_log.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/loss_record.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/integrity/donor.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/integrity/shortfall.h"
#include "chainnode/core/integrity/structs.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/spaces.h"

/* With other replicas around, one of them is usually verified by then and replaces this one. */
enum { WITH_OTHERS_US = 2000000 };

static void put_gaps(const struct cn_chain *chain, struct kv_batch *batch)
{
    struct cn_key key = cn_key_gaps(chain->id);
    struct buf *record = cn_gaps_encode(&chain->lost.salvaged, chain->lost.is_tainted);
    kv_batch_put(batch, CN_FAMILY_META, cn_key_slice(&key), buf_slice(record), NULL);
    buf_unref(record);
}

enum err cn_lost_records_load(struct cn_core *core)
{
    struct cn_key from = cn_key_gaps(0);
    struct cn_key to = cn_key_gaps(BOUND_CHAINS);
    struct kv_scan records =
        kv_scan_begin(&core->kv, CN_FAMILY_META, cn_key_slice(&from), cn_key_slice(&to));
    while (kv_scan_next(&records)) {
        struct cn_chain *chain = records.key.length != from.length
                                     ? NULL
                                     : cn_chain_get(core, bytes_get_u32(records.key.data + 2));
        if (chain == NULL || !chain->is_on_disk) {
            kv_batch_delete(cn_damage_batch(core), CN_FAMILY_META, records.key);
            continue;
        }
        if (!cn_gaps_decode(records.value, &chain->lost.salvaged, &chain->lost.is_tainted))
            records.err = ERR_CORRUPT;
        chain->lost.frozen = chain->settled;
        chain->proof.is_rotten = true;
        chain->proof.is_lossy = true;
        chain->coding.has_unqueued = true;
    }
    return kv_scan_end(&records);
}

void cn_lost_records_free(struct cn_chain *chain)
{
    cn_gap_log_release(&chain->lost.log);
    cn_gaps_release(&chain->lost.ranges);
    cn_gaps_release(&chain->lost.names);
    cn_gaps_release(&chain->lost.salvaged);
    cn_gaps_release(&chain->lost.found);
    chain->lost = (struct cn_lost_records){0};
}

void cn_lost_records_forget(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->lost.salvaged.count > 0 || chain->lost.is_tainted) {
        struct cn_key key = cn_key_gaps(chain->id);
        kv_batch_delete(cn_damage_batch(core), CN_FAMILY_META, cn_key_slice(&key));
    }
    cn_lost_records_free(chain);
}

/* The sum keeps its value, so a verification that is under way still yields the right one. */
void cn_lost_records_accept(struct cn_core *core, struct cn_chain *chain)
{
    chain->content.is_relative = true;
    chain->content.is_loss_accepted = true;
    chain->lost.has_deficit = false;
    chain->lost.is_lost = false;
    chain->lost.is_mended = false;
    CN_DAMAGE(core)->records_due_us = core->now_us;
    cn_counts_lose(core, chain);
    cn_proof_want_now(core, chain);
    cn_alarm(core, chain, "LOSS_ACCEPTED",
             "the chain restarts from this replica, without the records that it lacks");
}

/* A rewrite of the store drops the corrupt blocks, and a repair deletes single corrupt records. */
static void give_up(struct cn_core *core, struct cn_chain *chain,
                    const struct cn_verified *verified)
{
    struct cn_lost_records *lost = &chain->lost;
    cn_lost_records_forget(core, chain);
    cn_gaps_add_all(&lost->found, verified->gaps, verified->gaps_count);
    lost->is_restorable = verified->has_bad_table;
    lost->has_deficit = lost->found.count > 0;
    lost->is_mended = verified->is_kept_relative && lost->found.count == 0;
    CN_DAMAGE(core)->records_due_us = core->now_us;
}

/* Fewer keys are barred from now on, also after a restart. */
static void narrow_salvaged(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_lost_records *lost = &chain->lost;
    cn_gaps_release(&lost->salvaged);
    cn_gaps_add_all(&lost->salvaged, lost->ranges.items, lost->ranges.count);
    put_gaps(chain, cn_damage_batch(core));
}

void cn_lost_records_narrow_to_names(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_lost_records *lost = &chain->lost;
    cn_gaps_release(&lost->ranges);
    lost->ranges = lost->names;
    lost->names = (struct cn_gaps){0};
    narrow_salvaged(core, chain);
}

/* A record that is there and corrupt may have had another key, so it bounds nothing. */
static void find_bounds(struct cn_core *core, struct cn_chain *chain,
                        const struct cn_verified *verified)
{
    struct cn_lost_records *lost = &chain->lost;
    struct cn_gaps gaps = {0};
    bool has_corrupt_record = false;
    cn_gaps_release(&lost->ranges);
    cn_gaps_add_all(&gaps, lost->salvaged.items, lost->salvaged.count);
    for (uint32_t i = 0; i < lost->found.count; i++) {
        const struct cn_gap *gap = &lost->found.items[i];
        has_corrupt_record = has_corrupt_record || (!gap->is_table && !gap->is_value);
        if (gap->is_table && cn_is_summed(gap->family))
            cn_gaps_add_all(&gaps, gap, 1);
    }
    lost->is_bounded = verified->has_kept && !verified->is_kept_relative;
    if (lost->is_bounded && !content_sum_equal(&verified->kept, &verified->computed))
        lost->is_bounded = !has_corrupt_record && !verified->has_more_gaps &&
                           cn_shortfall_narrow(verified, &gaps, &lost->ranges) &&
                           lost->ranges.count > 0;
    cn_gaps_release(&gaps);
    if (lost->is_bounded && !lost->has_bad_table && lost->salvaged.count > 0)
        narrow_salvaged(core, chain);
}

bool cn_has_unexpected_owners(const struct cn_chain *chain, const struct cn_verified *verified)
{
    return verified->chunks_shared > 0 && chain->row.restarts_count == 0;
}

/* R177: a record that an entry could not change is still in the replica checksum, so only the count
 * of chunks shows that it is outdated. That count stops at a missing chunk. The stored taint keeps
 * the record from being collected, also after a start of the node. */
static void found_all(struct cn_core *core, struct cn_chain *chain,
                      const struct cn_verified *verified)
{
    bool has_outdated = cn_has_unexpected_owners(chain, verified);
    if (!chain->lost.is_tainted || (!has_outdated && verified->chunks_missing == 0)) {
        cn_lost_records_forget(core, chain);
        return;
    }
    cn_lost_records_free(chain);
    chain->lost.is_tainted = true;
    chain->lost.is_lost = has_outdated && verified->orphans_count == 0; /* R163 ends orphans */
    put_gaps(chain, cn_damage_batch(core));
    cn_chain_changed(chain);
}

bool cn_lacks_few_values(const struct cn_verified *verified)
{
    struct cn_verified rest = *verified;
    rest.damaged -= verified->lost_values;
    return verified->lost_values > 0 && verified->lost_values <= CN_VALUE_GAPS_MAX &&
           cn_verified_has_records(&rest);
}

void cn_lost_records_found(struct cn_core *core, struct cn_chain *chain,
                           const struct cn_verified *verified)
{
    struct cn_lost_records *lost = &chain->lost;
    if (chain->losses.is_unreadable || chain->proof.is_rotten)
        cn_losses_load(core, chain);
    lost->was_given_up = false;
    if (lost->found.count + verified->gaps_count > 0)
        cn_chain_changed(chain);
    if (chain->content.is_loss_accepted) {
        give_up(core, chain, verified);
        return;
    }
    if (cn_verified_has_records(verified)) {
        if (verified->has_kept)
            found_all(core, chain, verified);
        return;
    }
    /* Only the sum can tell which records belong into a gap. */
    bool is_summed = verified->has_kept && !verified->is_kept_relative && !verified->has_more_gaps;
    for (uint32_t i = 0; i < verified->gaps_count; i++) {
        const struct cn_gap *gap = &verified->gaps[i];
        if (cn_gaps_find(&lost->found, gap->family, buf_slice(gap->from)) == NULL) {
            lost->is_lost = false; /* no node has been asked for this yet */
            lost->asked_epoch = 0;
        }
        is_summed = is_summed && cn_is_summed(gap->family);
    }
    chain->is_state_dirty =
        chain->is_state_dirty || (lost->found.count == 0 && verified->lost_values > 0);
    cn_gaps_release(&lost->found);
    cn_gaps_add_all(&lost->found, verified->gaps, verified->gaps_count);
    lost->has_bad_table = verified->has_bad_table;
    lost->is_restorable = lost->is_restorable && lost->has_bad_table;
    find_bounds(core, chain, verified);
    lost->deficit = verified->kept;
    content_sum_subtract(&lost->deficit, &verified->intact);
    lost->has_deficit = is_summed;
    lost->verified_lsn = verified->position.lsn;
    lost->was_head = cn_is_head(chain);
    lost->is_doubtful = cn_own_disk_is_unasked(core);
    lost->hopeless_epoch = 0;
    lost->is_lost =
        lost->is_lost || (!is_summed && !lost->has_bad_table && chain->row.members_count == 1);
    bool may_be_replaced =
        chain->row.members_count > 1 &&
        !(cn_lacks_few_values(verified) && cn_values_are_repaired_in_place(core, chain));
    lost->due_us = core->now_us + (may_be_replaced ? WITH_OTHERS_US : 0);
    CN_DAMAGE(core)->records_due_us = core->now_us;
}

bool cn_lost_records_are_located(const struct cn_chain *chain)
{
    return chain->lost.found.count + chain->lost.salvaged.count > 0;
}

bool cn_lacks_records(const struct cn_chain *chain)
{
    return cn_is_serving(chain) && (chain->proof.is_rotten || chain->proof.suspects_values ||
                                    chain->lost.found.count > 0 || cn_losses_are_open(chain));
}

bool cn_values_are_repaired_in_place(const struct cn_core *core, const struct cn_chain *chain)
{
    return core->features >= FEATURES_LOSSES && cn_is_serving(chain) &&
           chain->row.members_count > 1 && !chain->content.is_loss_accepted &&
           !chain->content.is_relative && !PLANTED(R201_REMOVED_FOR_A_VALUE);
}

bool cn_awaits_values(const struct cn_chain *chain)
{
    return chain->proof.suspects_values || (chain->lost.found.count > 0 && !chain->lost.is_lost);
}

bool cn_joiner_may_have_kept_value(const struct cn_chain *chain)
{
    const struct cn_lost_records *lost = &chain->lost;
    bool will_ask = lost->has_deficit || chain->proof.is_wanted || chain->proof.is_running;
    if (!will_ask || lost->asked_epoch == chain->epoch)
        return false;
    for (uint32_t i = 0; i < lost->found.count; i++) {
        struct cn_key former;
        struct origin ended;
        if (lost->found.items[i].is_value &&
            cn_kept_key_decode(buf_slice(lost->found.items[i].from), &former, &ended))
            return true;
    }
    return false;
}

void cn_lost_records_apply(struct cn_core *core, struct cn_chain *chain,
                           const struct cn_update *update, struct kv_batch *batch)
{
    struct cn_lost_records *lost = &chain->lost;
    if (lost->found.count + lost->salvaged.count == 0 && !core->has_skipped)
        return;
    if (cn_is_serving(chain) && cn_gaps_may_close(&lost->found, update))
        cn_proof_want_now(core, chain);
    if (core->has_skipped)
        lost->is_bounded = false;
    if (lost->is_tainted || !(core->has_skipped || cn_gaps_hide_update(&lost->salvaged, update)))
        return;
    lost->is_tainted = true;
    /* After any older copy of the record that waits for this batch. */
    put_gaps(chain, CN_DAMAGE(core)->unsaved != NULL ? CN_DAMAGE(core)->unsaved : batch);
}

/* ---- the losses of the chain ---- */

static bool decode_losses(struct cn_chain *chain, struct slice record)
{
    struct cn_object_row row;
    return cn_record_is_intact(CN_FAMILY_OBJECTS, slice_of(NULL, 0), record) &&
           cn_object_row_decode(record, &row) &&
           cn_losses_decode(
               chain->id,
               slice_of(record.data + row.value_offset, record.length - row.value_offset),
               &chain->losses);
}

/* The record itself may lie in a gap. Then only its count tells whether there is one. */
static bool may_have_lost_record(struct cn_core *core, const struct cn_chain *chain, enum err err)
{
    struct cn_count_row count;
    if (err == ERR_OK && !chain->proof.is_rotten)
        return false;
    if (CN_COUNTS(chain)->id != 0 &&
        cn_counts_newest(core, chain, CN_LOSS_BUCKET, &count) == ERR_OK)
        return count.rows > 0;
    return err != ERR_OK;
}

void cn_losses_load(struct cn_core *core, struct cn_chain *chain)
{
    cn_losses_release(&chain->losses);
    if (chain->content.sum.rows == 0 && !chain->content.is_relative)
        return;
    struct cn_key key = cn_key_losses(chain->id);
    struct buf *record;
    enum err err = kv_get(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&key), &record);
    if (record != NULL ? !decode_losses(chain, buf_slice(record))
                       : may_have_lost_record(core, chain, err)) {
        cn_losses_release(&chain->losses);
        chain->losses.is_unreadable = true;
        if (!chain->proof.is_rotten)
            cn_proof_want(core, chain);
    }
    buf_unref(record);
    if (cn_losses_are_open(chain))
        CN_DAMAGE(core)->records_due_us = core->now_us;
}

static struct origin last_given_up(const struct cn_losses *losses)
{
    struct origin last = {0};
    for (uint32_t i = 0; i < losses->count; i++)
        if (origin_compare(losses->items[i].given_up, last) > 0)
            last = losses->items[i].given_up;
    return last;
}

/* A verification shows whether the replica now matches its checksum, and has the chunks of the
 * records that have returned. */
void cn_losses_stored(struct cn_core *core, struct cn_chain *chain)
{
    bool was_open = cn_losses_are_open(chain);
    cn_losses_load(core, chain);
    chain->lost.was_given_up = last_given_up(&chain->losses).lsn == chain->loss_lsns.applied;
    if (chain->proof.is_rotten || (was_open && !cn_losses_are_open(chain)))
        cn_proof_want_now(core, chain);
    if (was_open && !cn_losses_are_open(chain))
        cn_note_unqueued(core, chain);
    cn_chain_changed(chain);
    core->is_beat_wanted = true;
    CN_DAMAGE(core)->losses_due_us = core->now_us;
}
