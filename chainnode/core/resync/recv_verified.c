#include "chainnode/core/resync/recv_verified.h"

#include "base/features.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/integrity/structs.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/replica/key_log.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/resync/old_copy.h"
#include "chainnode/core/resync/sync_source.h"
#include "chainnode/core/resync/sync_target.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/changes.h"
#include "chainnode/core/types/ranges.h"

enum { AGAIN_US = 1000000 }; /* after a walk that came to no result */

static void proven(struct cn_core *core, struct cn_chain *chain, bool has_values)
{
    struct cn_proof *proof = &chain->proof;
    if (!proof->is_proven || proof->is_rotten || (has_values && !proof->has_read_values))
        cn_chain_changed(chain);
    proof->has_read_values = has_values || (proof->is_proven && proof->has_read_values);
    core->is_beat_wanted = core->is_beat_wanted || proof->is_rotten || proof->is_disputed;
    chain->is_state_dirty = chain->is_state_dirty || chain->trust.is_damaged;
    proof->is_rotten = false;
    proof->is_lossy = false;
    proof->again_us = 0;
    proof->pause_us = 0;
    proof->is_proven = true;
    chain->mark_due = true;
    chain->ack_due = true;
    TRACE(&core->options.trace, "chain %u epoch %llu: has its rows, %llu", chain->id,
          (unsigned long long)chain->epoch, (unsigned long long)chain->content.sum.rows);
}

/* The first sum of a store that had none: what was counted, and what has changed since. */
static void begin_sum(struct cn_chain *chain, const struct cn_verified *verified)
{
    struct content_sum base = verified->computed;
    if (verified->has_kept)
        content_sum_subtract(&base, &verified->kept);
    content_sum_add(&chain->content.sum, &base);
    chain->content.is_relative = false;
    chain->content.is_provisional = true;
    chain->content.is_loss_accepted = false;
    chain->is_state_dirty = true;
}

static const char *fault_of(const struct cn_verified *verified)
{
    if (verified->damaged > verified->damaged_chunks)
        return "records of this chain cannot be read here: another replica replaces this one; if "
               "there is none, delete or replace the objects that cannot be read";
    if (verified->damaged_chunks > 0)
        return "chunks are corrupt: another replica replaces this one";
    if (verified->chunks_missing > 0)
        return "chunks of objects are missing: another replica replaces this one";
    if (verified->chunks_shared > 0 && cn_verified_has_records(verified))
        return "two records own the same chunks: another replica replaces this one; if there is "
               "none, see `catena admin damaged`";
    return "the records do not match the replica checksum: another replica replaces this one. "
           "Check the disk";
}

/* Whether corrupt chunks are a reason to replace the whole replica. If there are more than the list
 * holds, a resync is the faster repair, unless others have been asked for them in vain. */
static bool has_too_many_bad(const struct cn_core *core, const struct cn_chain *chain,
                             const struct cn_verified *verified)
{
    if (!cn_repair_is_on(core))
        return verified->damaged_chunks > 0;
    return CN_BAD_CHUNKS(chain)->is_overflowed && CN_BAD_CHUNKS(chain)->lost == 0 &&
           chain->row.members_count > 1;
}

/* These values are no reason for a resync: it would not bring them back (R145), or they are few
 * enough for one round of repair (R201). */
static uint64_t tolerated_values(const struct cn_core *core, const struct cn_chain *chain,
                                 const struct cn_verified *verified)
{
    if (core->features < FEATURES_LOSSES || chain->content.is_loss_accepted)
        return 0;
    bool are_few = cn_lacks_few_values(verified) && cn_values_are_repaired_in_place(core, chain);
    return chain->lost.is_lost || are_few ? verified->lost_values : verified->placeholders;
}

static void judge(struct cn_core *core, struct cn_chain *chain, const struct cn_verified *verified)
{
    bool is_relative = chain->content.is_relative;
    bool is_same = verified->has_kept && !verified->is_kept_relative &&
                   content_sum_equal(&verified->kept, &verified->computed);
    if (verified->has_values)
        chain->proof.needs_values = has_too_many_bad(core, chain, verified);
    if (verified->damaged > verified->damaged_chunks + tolerated_values(core, chain, verified) ||
        verified->chunks_missing > 0 || cn_has_unexpected_owners(chain, verified) ||
        chain->proof.needs_values) {
        cn_rotten(core, chain, !is_same, fault_of(verified));
        return;
    }
    if (chain->content.is_loss_accepted && !verified->is_kept_relative)
        return; /* its snapshot is from before, so it has not looked for lone records (R64) */
    if (is_relative && chain->proof.is_running)
        begin_sum(chain, verified);
    else if (is_relative || !verified->has_kept || verified->is_kept_relative)
        return;
    else if (!is_same) {
        cn_rotten(core, chain, true, fault_of(verified));
        return;
    }
    proven(core, chain, verified->has_values);
}

/* The result of a scrub. A resync that has begun may have kept corrupt values unread (R45), so they
 * are read as soon as the replica serves. A few of them cost it no full resync (R201). */
static void judge_stale_replica(const struct cn_core *core, struct cn_chain *chain,
                                const struct cn_verified *verified)
{
    if (!cn_catch_up_is_on(core) || !verified->has_chain)
        return;
    if (verified->is_syncing) { /* it lacks records anyway */
        chain->proof.suspects_values |= verified->lost_values > verified->placeholders;
        return;
    }
    bool has_chunks = verified->chunks_missing == 0 && !cn_has_unexpected_owners(chain, verified);
    if (has_chunks && cn_verified_has_records(verified))
        return;
    if (has_chunks && cn_lacks_few_values(verified) && core->features >= FEATURES_LOSSES &&
        chain->row.replicas > 1) {
        chain->proof.suspects_values = true;
        return;
    }
    if (chain->role == CN_ROLE_JOINER && chain->target.sync != 0 && !chain->trust.is_damaged)
        chain->proof.needs_values = true;
    chain->trust.is_damaged = true;
}

/* R59: a resync keeps a chunk unread unless it is listed (R45, R66), and only the next scrub would
 * find it again. A replica that is leaving the disk may have lost the chunk since the snapshot, and
 * then nothing would remove the entry. */
static void note_corrupt_chunks(struct cn_core *core, struct cn_chain *chain,
                                const struct cn_verified *verified)
{
    /* Until the masters answer, only cn_catch_up_is_on knows the level. */
    bool has_list = cn_repair_is_on(core) || cn_catch_up_is_on(core);
    if (has_list && verified->has_chain && chain->is_on_disk &&
        !cn_old_copy_is_being_deleted(core, chain))
        cn_bad_chunks_note(core, chain, verified);
}

/* The snapshot may be older than what was applied meanwhile. */
static void keep_ranges(struct cn_core *core, struct cn_chain *chain,
                        const struct cn_verified *verified)
{
    struct cn_proof *proof = &chain->proof;
    if (!cn_source_waits_for_proof(chain) || !proof->is_proven)
        return;
    cn_ranges_copy(&proof->ranges, verified->ranges, verified->ranges_count);
    if (cn_changes_apply(&proof->changes, verified->position.lsn, &proof->ranges)) {
        cn_source_proven(core, chain);
        return;
    }
    cn_ranges_release(&proof->ranges);
    cn_proof_want(core, chain);
}

/* R159: inherited entries may have been made for other records than this replica has. One that
 * adds a change to a feed may replace a change of a lost history, which the checksum does not
 * notice, and leave the following ones without a ledger. R60: nor does a verification from
 * before them show a record that they could not read. */
static bool precedes_inherited(const struct cn_chain *chain, const struct cn_verified *verified)
{
    return (chain->content.is_loss_accepted || chain->lost.is_tainted) &&
           verified->position.lsn < chain->inherited;
}

/* A doubt has come up during the verification, or entries have made its result useless. */
static bool is_outdated(const struct cn_chain *chain, const struct cn_verified *verified)
{
    return (verified->has_skipped_values && cn_proof_is_in_doubt(chain)) ||
           (cn_is_serving(chain) && (verified->position.lsn < chain->loss_lsns.applied ||
                                     verified->position.lsn < chain->loss_lsns.ordered ||
                                     precedes_inherited(chain, verified)));
}

void cn_recv_verified(struct cn_core *core, const struct cn_event *event)
{
    struct cn_chain *chain = cn_chain_get(core, event->chain);
    bool is_asked = event->token != 0;
    if (is_asked) {
        if (event->token != core->proof_token)
            return;
        core->is_proof_running = false;
    }
    if (chain == NULL || (is_asked && !chain->proof.is_running))
        return;
    bool is_heard = event->err == ERR_OK && !chain->is_halted;
    if (is_heard && is_asked && chain->role == CN_ROLE_JOINER) {
        cn_target_judge(core, chain, event->verified);
    } else if (is_heard && is_outdated(chain, event->verified)) {
        note_corrupt_chunks(core, chain, event->verified);
        cn_proof_want_now(core, chain);
    } else if (is_heard && cn_is_serving(chain) && !event->verified->is_syncing &&
               event->verified->has_chain) {
        if (cn_repair_is_on(core)) {
            cn_bad_chunks_found(core, chain, event->verified, event->token);
            cn_lost_records_found(core, chain, event->verified);
        }
        if (is_asked && chain->proof.suspects_values && !chain->proof.is_outdated) {
            chain->proof.suspects_values = false;
            cn_chain_changed(chain);
        }
        judge(core, chain, event->verified);
        if (is_asked)
            keep_ranges(core, chain, event->verified);
    } else if (is_heard) {
        note_corrupt_chunks(core, chain, event->verified);
        judge_stale_replica(core, chain, event->verified);
    }
    if (!is_asked)
        return;
    /* Also at a member that has left: it may be named again (R28), and would never walk again. */
    chain->proof.is_running = false;
    cn_changes_release(&chain->proof.changes);
    if (chain->role == CN_ROLE_NONE || chain->is_halted)
        return;
    /* A repair may wait for the next walk, or have made this one out of date. */
    if (event->err == ERR_OK && chain->proof.is_rotten && !chain->proof.is_outdated)
        cn_rotten_again(core, chain);
    /* The snapshot may be older than the first record of a chain that was restarted empty. */
    bool is_too_early = event->err == ERR_OK && cn_is_serving(chain) &&
                        (!event->verified->has_chain || event->verified->is_syncing);
    if (event->err != ERR_OK || is_too_early) {
        chain->proof.again_us = core->now_us + AGAIN_US;
        cn_proof_want(core, chain);
    }
}
