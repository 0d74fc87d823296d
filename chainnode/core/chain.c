#include "chainnode/core/chain.h"

#include "base/features.h"
#include "base/planted.h"
#include "chainnode/core/coding/job.h"
#include "chainnode/core/format/loss_record.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/integrity/sync_state.h"
#include "chainnode/core/objects/cuts.h"
#include "chainnode/core/objects/load.h"
#include "chainnode/core/objects/session_table.h"
#include "chainnode/core/replica/commit.h"
#include "chainnode/core/replica/halt.h"
#include "chainnode/core/replica/key_log.h"
#include "chainnode/core/replica/last_copy.h"
#include "chainnode/core/replica/lineage.h"
#include "chainnode/core/replica/read_wait.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/rescue/preserve.h"
#include "chainnode/core/resync/old_copy.h"
#include "chainnode/core/resync/structs.h"
#include "chainnode/core/resync/sync_target.h"
#include "chainnode/core/split/twin.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/transaction/load.h"
#include "chainnode/core/types/ranges.h"
#include "chainnode/core/write/claim_lease.h"
#include "chainnode/core/write/lost_ranges.h"

void cn_chain_free(struct cn_core *core, struct cn_chain *chain)
{
    cn_reads_refuse(core, chain, ERR_OK);
    cn_claim_leases_drop(core, chain);
    cn_cuts_end_epoch(chain);
    cn_coding_end_epoch(core, chain);
    cn_source_end(chain);
    cn_target_end(chain);
    cn_entries_drop(core, chain);
    cn_proof_drop(core, chain);
    cn_counts_drop(chain, 0);
    cn_lost_records_free(chain);
    cn_lost_ranges_end_epoch(chain);
    cn_losses_release(&chain->losses);
    cn_twin_free(chain->twin);
    mem_free(chain->sweep);
    map_release(&chain->sessions);
    mem_free(chain);
}

/* Only this very incarnation has a role (R4). */
static enum cn_role role_in(const struct cn_core *core, const struct cn_row *row)
{
    if (cn_member_is_me(core, &row->joiner))
        return CN_ROLE_JOINER;
    int index = cn_row_my_index(core, row);
    if (index < 0)
        return CN_ROLE_NONE;
    if (row->members_count == 1)
        return CN_ROLE_SINGLE;
    if (index == 0)
        return CN_ROLE_HEAD;
    return index + 1 == (int)row->members_count ? CN_ROLE_TAIL : CN_ROLE_MIDDLE;
}

static void set_role(struct cn_core *core, struct cn_chain *chain, enum cn_role role)
{
    chain->role = role;
    chain->has_served = chain->has_served || cn_is_serving(chain);
    list_remove(&chain->active);
    if (!cn_is_serving(chain))
        cn_twin_end(core, chain);
    if (role == CN_ROLE_NONE)
        return;
    list_append(&core->active, &chain->active);
    core->are_peers_stale = true; /* the role may come long after its row */
    if (chain->lost.has_deficit || chain->lost.has_bad_table || cn_losses_are_open(chain))
        CN_DAMAGE(core)->records_due_us = core->now_us; /* its repair rested without this role */
    cn_old_copy_joins(core, chain);
    cn_lineage_enter(chain);
}

/* What both a leave and a new epoch end: reads (R16), the copy of a joiner (R21), marks (R7). */
static void end_epoch(struct cn_core *core, struct cn_chain *chain)
{
    if (!PLANTED(R14_EPOCH_NOT_CHECKED))
        cn_reads_refuse(core, chain, ERR_WRONG_EPOCH);
    core->polls_due_us = 0;
    cn_claim_leases_drop(core, chain);
    cn_cuts_end_epoch(chain);
    cn_coding_end_epoch(core, chain);
    cn_lost_ranges_end_epoch(chain);
    chain->sweep_us = 0;
    mem_free(chain->sweep);
    chain->sweep = NULL;
    cn_source_end(chain);
    *CN_RETURN(chain) = (struct cn_return){0};
    if (!PLANTED(R7_OLD_MARK_KEPT))
        chain->predecessor_stable = 0;
    chain->is_load_wanted = false;
    chain->successor = (struct cn_successor){.heard_us = core->now_us, .progress_us = core->now_us};
    cn_held_entry_drop(chain);
    chain->predecessor = (struct cn_predecessor){.heard_us = core->now_us};
    chain->block_wait = (struct cn_block_wait){0};
    chain->proof.is_proven = false;
    chain->proof.is_disputed = false;
    chain->mark_due = false;
    chain->ack_due = false;
    chain->resend_due = false;
    chain->quiet_beats = 0;
    CN_QUOTAS(core)->are_heads_new = true;
    cn_chain_changed(chain);
    core->is_beat_wanted = true;
    cn_chain_touch(core, chain);
}

/* Without a role nothing is kept in memory; the disk keeps everything (it may have to start the
 * chain again, R33). Batches under way finish first; then the summary is read again. */
static void drop_log(struct cn_core *core, struct cn_chain *chain)
{
    cn_waiters_refuse(core, chain);
    cn_entries_drop(core, chain);
    if (chain->stores_in_flight > 0 || !chain->is_on_disk)
        return;
    (void)cn_check_read(core, cn_load_summary(core, chain));
}

static void become_nothing(struct cn_core *core, struct cn_chain *chain)
{
    bool has_log = chain->role != CN_ROLE_NONE || chain->is_log_kept;
    chain->is_log_kept = false;
    if (has_log)
        drop_log(core, chain);
    cn_target_end(chain);
    chain->is_state_dirty = false;
    chain->is_reset_wanted = false;
    set_role(core, chain, CN_ROLE_NONE);
}

static void become_joiner(struct cn_core *core, struct cn_chain *chain)
{
    cn_waiters_refuse(core, chain);
    cn_entries_drop(core, chain);
    chain->is_log_kept = false;
    set_role(core, chain, CN_ROLE_JOINER);
    cn_set_checked(core, chain, true);
    cn_target_begin(core, chain);
}

/* The new row names this incarnation as a member, but what it holds is unknown or incomplete. */
static bool take_log_from_disk(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->stores_in_flight > 0) {
        chain->is_load_wanted = true;
        return false;
    }
    if (!chain->is_on_disk) {
        struct origin none = {0};
        cn_entries_reset(core, chain, none, 0);
        cn_content_begin(core, chain);
        return true;
    }
    /* A half-copied disk is taken only alone, on the operator's word (CHAIN_FORGET). */
    if ((chain->is_syncing || !chain->is_complete) && chain->row.members_count != 1) {
        cn_chain_halt(core, chain, "named as a replica, but its resync is not complete");
        return false;
    }
    enum err err = cn_load_log(core, chain);
    (void)cn_check_read(core, err);
    if (chain->trust.is_damaged || chain->trust.is_unverified)
        cn_proof_want(core, chain); /* a catch-up from here would not scan it */
    return err == ERR_OK;
}

static bool take_log(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->role == CN_ROLE_NONE && !chain->is_log_kept)
        return take_log_from_disk(core, chain);
    if (chain->role == CN_ROLE_JOINER && chain->target.state != CN_TARGET_DONE) {
        cn_chain_halt(core, chain, "appended before its resync was complete");
        return false;
    }
    return true;
}

/* An idle chain stores nothing by itself, and its next return depends on these (R65, R66). */
static bool has_stale_resync_state(const struct cn_core *core, const struct cn_chain *chain)
{
    return chain->trust.is_unverified || chain->trust.is_damaged || chain->trust.has_doubts ||
           (CN_KEY_LOG(chain)->bytes > 0 && !cn_key_log_is_wanted(core, chain)) ||
           (cn_catch_up_is_on(core) && !cn_lineage_is_current(chain));
}

static void become_member(struct cn_core *core, struct cn_chain *chain, enum cn_role role)
{
    bool was_head = cn_is_head(chain);
    bool was_serving = cn_is_serving(chain);
    bool was_damaged = chain->role == CN_ROLE_NONE && chain->trust.is_damaged;
    if (!take_log(core, chain)) {
        become_nothing(core, chain);
        return;
    }
    bool restarts = role == CN_ROLE_SINGLE && cn_is_new_to_restart(core, chain);
    bool is_partial = chain->role == CN_ROLE_NONE && chain->is_on_disk &&
                      (!chain->is_complete || chain->is_syncing);
    bool is_recovered = is_partial && chain->content.is_loss_accepted;
    /* A recovery that has lost the state record cannot tell a member from half a copy. */
    bool is_prefix = is_recovered && chain->content.is_prefix && chain->was_member;
    if (!was_serving) /* R201: a repair of values has ended when the replica left */
        chain->proof.suspects_values = cn_awaits_values(chain);
    if (chain->role == CN_ROLE_JOINER &&
        (chain->proof.needs_values || chain->proof.suspects_values || chain->lost.has_placeholders))
        cn_proof_want(core, chain);        /* the resync has met corruption */
    if (cn_may_lack_values(core, chain)) { /* R186: nothing else would find what is missing */
        chain->proof.needs_values = true;
        cn_proof_want_now(core, chain);
    }
    if (chain->role == CN_ROLE_JOINER || is_partial)
        cn_set_checked(core, chain, false); /* a resync may have brought leftovers */
    if (!was_serving)
        cn_losses_load(core, chain);
    *CN_STALE_DONOR(chain) = (struct cn_stale_donor){0};
    cn_target_end(chain);
    chain->is_log_kept = false;
    set_role(core, chain, role);
    chain->inherited = chain->applied.lsn;
    /* Where a frozen chain ends is synced, so that the power may go (R49). */
    if (!chain->is_complete || chain->is_syncing || !chain->is_on_disk || chain->row.frozen ||
        has_stale_resync_state(core, chain))
        chain->is_state_dirty = true;
    chain->is_on_disk = true;
    chain->is_complete = true;
    chain->is_syncing = false;
    /* After a restart the clients have to ask again: their bucket may be gone (R37). */
    if (was_head && (!cn_is_head(chain) || restarts))
        cn_waiters_refuse(core, chain);
    bool gives_up = restarts && cn_lacks_records(chain);
    if (gives_up) /* it drops what it cannot read now, and may read later */
        cn_preserve_chain(core, chain, chain);
    /* Half a replica knows of no gap, but its records need not agree with each other (R159). */
    if ((gives_up && !PLANTED(R64_LOSS_NOT_GIVEN_UP)) ||
        (restarts && is_partial && !is_recovered && !PLANTED(R159_HALF_NOT_MENDED)))
        cn_lost_records_accept(core, chain);
    /* Also after a crash: it must not call a key absent that it will get back from a version. */
    if (!was_serving && !is_recovered && chain->content.is_loss_accepted)
        cn_rotten(core, chain, true, "this replica is incomplete: its records are being verified");
    /* R146: until it knows again what it lacks, a stale replica may have the last intact copy. */
    if (was_damaged && !gives_up) {
        chain->proof.suspects_values = true;
        cn_proof_want_now(core, chain);
    }
    if (chain->txns.state != CN_TXNS_COMPLETE)
        cn_txns_load(core, chain);
    enum err err = ERR_OK;
    chain->token_floor = 0;
    if (cn_is_head(chain))
        err = cn_sessions_accept(core, chain);
    else
        chain->are_sessions_accepted = false;
    if (cn_check_read(core, err) && (gives_up || (restarts && is_recovered)))
        cn_lost_ranges_restart(core, chain, was_serving || is_prefix);
    cn_entries_trim(core, chain);
    chain->mark_due = true; /* both unasked: R9 */
    chain->ack_due = true;
    TRACE(&core->options.trace,
          "chain %u epoch %llu: enters as %s, applied %llu.%llu, committed %llu, inherited %llu",
          chain->id, (unsigned long long)chain->epoch, cn_role_name(role),
          (unsigned long long)chain->applied.epoch, (unsigned long long)chain->applied.lsn,
          (unsigned long long)chain->committed, (unsigned long long)chain->inherited);
}

void cn_enter_epoch(struct cn_core *core, struct cn_chain *chain)
{
    PRE(chain->row.epoch >= chain->epoch);
    chain->epoch = chain->row.epoch;
    end_epoch(core, chain);
    enum cn_role role = role_in(core, &chain->row);
    enum cn_role before = chain->role;
    /* A joiner whose resync has not ended is named as a member only by chain-restart-from, whose
     * epoch it may have missed. Older feature levels do not record that in the row. */
    if (before == CN_ROLE_JOINER && role == CN_ROLE_SINGLE &&
        chain->target.state != CN_TARGET_DONE &&
        (cn_is_new_to_restart(core, chain) || core->features < FEATURES_RESCUE))
        become_nothing(core, chain);
    chain->is_held_back = role != CN_ROLE_NONE && cn_role_must_wait(core, chain, role);
    if (chain->is_held_back)
        role = CN_ROLE_NONE;
    if (role == CN_ROLE_NONE)
        become_nothing(core, chain);
    else if (role == CN_ROLE_JOINER)
        become_joiner(core, chain);
    else
        become_member(core, chain, role);
    if (!cn_is_tail(chain) || chain->row.joiner.node == 0)
        cn_ranges_release(&chain->proof.ranges);
    if (role != CN_ROLE_NONE && role != CN_ROLE_JOINER)
        return;
    if (role != before || role == CN_ROLE_JOINER)
        TRACE(&core->options.trace, "chain %u epoch %llu: %s", chain->id,
              (unsigned long long)chain->epoch,
              role == CN_ROLE_NONE ? "no role any more" : "enters as joiner");
}

/* What is decided may never be active: if those die that were to stay, a row names this member
 * again. Its successors may have what is not on its disk yet, so it goes on storing its log, and
 * keeps it until a row says who stays. */
void cn_leave(struct cn_core *core, struct cn_chain *chain, uint64_t epoch)
{
    chain->epoch = epoch;
    end_epoch(core, chain);
    if (cn_is_serving(chain) && !chain->is_halted && !PLANTED(R28_LOG_DROPPED)) {
        cn_waiters_refuse(core, chain);
        chain->is_log_kept = true;
        set_role(core, chain, CN_ROLE_NONE);
    } else if (!chain->is_log_kept) {
        become_nothing(core, chain);
    }
    TRACE(&core->options.trace, "chain %u epoch %llu: removal decided, leaves", chain->id,
          (unsigned long long)epoch);
}

/* The last batch of the chain that was under way is stored. */
void cn_chain_stored(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->is_half)
        return;
    if (chain->role == CN_ROLE_JOINER && chain->target.state == CN_TARGET_SETTLING)
        cn_target_ready(core, chain);
    if (chain->role == CN_ROLE_NONE)
        CN_RESCUE(core)->is_look_due = true;
    if (chain->role != CN_ROLE_NONE || chain->is_log_kept)
        return;
    enum err err = chain->is_on_disk ? cn_load_summary(core, chain) : ERR_OK;
    if (cn_check_read(core, err) && chain->is_load_wanted && !chain->is_halted) {
        chain->is_load_wanted = false;
        cn_enter_epoch(core, chain);
    }
}
