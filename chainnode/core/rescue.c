#include "chainnode/core/rescue.h"

#include "chainnode/core/chain.h"
#include "chainnode/core/objects/load.h"
#include "chainnode/core/replica/commit.h"
#include "chainnode/core/replica/heirs.h"
#include "chainnode/core/replica/key_log.h"
#include "chainnode/core/replica/lineage.h"
#include "chainnode/core/rescue/leftovers.h"
#include "chainnode/core/rescue/set_aside.h"
#include "chainnode/core/rescue/stale_split.h"
#include "chainnode/core/resync/structs.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"

enum { PAUSE_US = 10000 };

static void reload(struct cn_core *core, struct cn_chain *chain)
{
    enum err err = cn_load_summary(core, chain);
    if (err != ERR_OK)
        cn_disk_failed(core, err);
    cn_chain_changed(chain);
    core->is_beat_wanted = true;
}

/* ---- the log of a stale copy ---- */

/* Its pending entries may be acknowledged ones (R24), so they are applied first, as if this copy
 * started the chain again (R33). Of a corrupt log the readable beginning is applied. */
static void begin_replay(struct cn_core *core, struct cn_chain *chain)
{
    enum err err = cn_load_log(core, chain);
    if (err != ERR_OK && err != ERR_CORRUPT) {
        cn_disk_failed(core, err);
        return;
    }
    chain->is_log_broken = err != ERR_OK;
    chain->durable = chain->written = chain->applied.lsn;
    chain->is_replaying = chain->is_log_kept = true;
    cn_commit_to(core, chain, chain->applied.lsn);
    CN_RESCUE(core)->is_look_due = true;
}

/* R143: only as far as the chain's head knows the entries to be committed. A replay keeps the
 * chunks that its entries code (R101), so a catch-up cannot follow it. */
static void replay_for_head(struct cn_core *core, struct cn_chain *chain)
{
    struct origin last = CN_STALE_DONOR(chain)->replay_to;
    CN_STALE_DONOR(chain)->wants_replay = false;
    enum err err = cn_load_log(core, chain);
    if (err != ERR_OK && err != ERR_CORRUPT) {
        cn_disk_failed(core, err);
        return;
    }
    chain->durable = chain->written = chain->applied.lsn;
    chain->is_replaying = chain->is_log_kept = true;
    CN_RESCUE(core)->is_look_due = true;
    const struct cn_entry *entry = cn_entry_at(chain, last.lsn);
    if (entry == NULL || origin_compare(entry->update.origin, last) != 0)
        return;
    chain->trust.is_unverified = cn_catch_up_is_on(core);
    cn_commit_to(core, chain, last.lsn);
}

/* A new row may have dropped the log meanwhile: then what is left of it is replayed later. */
static void end_replay(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->stores_in_flight > 0 ||
        (chain->is_log_kept && chain->settled.lsn < chain->committed))
        return;
    if (!chain->is_log_kept)
        chain->is_log_broken = false;
    chain->is_replaying = chain->is_log_kept = false;
    cn_entries_drop(core, chain);
    reload(core, chain);
}

static bool is_at_rest(const struct cn_chain *chain)
{
    return chain->role == CN_ROLE_NONE && !chain->is_log_kept && !chain->is_replaying &&
           chain->stores_in_flight == 0 && !chain->is_state_dirty && !chain->is_reset_wanted;
}

/* True: the store has all that the copy has. Otherwise it will soon. */
static bool make_ready(struct cn_core *core, struct cn_chain *chain)
{
    if (!is_at_rest(chain))
        return false;
    if (chain->committed == chain->applied.lsn || chain->is_log_broken)
        return true;
    begin_replay(core, chain);
    return false;
}

/* ---- choosing a job ---- */

static void try_split(struct cn_core *core, const struct cn_chain *chain)
{
    struct cn_chain *source = cn_split_source(core, chain);
    if (source != NULL && !cn_is_share_stuck(core, chain, source) && is_at_rest(chain) &&
        make_ready(core, source))
        CN_RESCUE(core)->job =
            (struct cn_rescue_job){.kind = CN_JOB_SPLIT, .from = source->id, .to = chain->id};
}

/* While the chain has no live member the copy stays in one piece: the operator may restart the
 * chain from it. Chains that were split off get their shares first. Without a lineage record the
 * copy may be a stuck share, which only a row with the restart can show. */
static void try_set_aside(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_set_aside *aside = cn_set_aside_moving(core, chain->id);
    const struct cn_chain *source = cn_split_source(core, chain);
    struct wire_restart restart;
    if (cn_awaits_policies(core, chain))
        return;
    if (source != NULL && !cn_is_share_stuck(core, chain, source))
        return;
    if (aside != NULL && !CN_LINEAGE(chain)->is_known &&
        cn_restart_epoch(chain) < aside->copy.restart.epoch)
        return;
    if (aside == NULL && cn_is_ahead_of_restart(core, chain, &restart) &&
        cn_row_has_live_member(core, &chain->row) && !cn_has_share_to_give(core, chain) &&
        !cn_may_have_last_share(core, chain) && !core->is_full && make_ready(core, chain)) {
        aside = cn_set_aside_begin(core, chain, restart);
        cn_chain_changed(chain);
    }
    if (aside != NULL && (aside->copy.flags & WIRE_COPY_UNREADABLE) == 0 && is_at_rest(chain))
        CN_RESCUE(core)->job = (struct cn_rescue_job){.kind = CN_JOB_SET_ASIDE,
                                                      .from = chain->id,
                                                      .to = aside->copy.number,
                                                      .is_incomplete = source != NULL};
}

/* The heir's newest restart was from the keys that it got from the copy, or they are given up. */
static bool is_share_settled(const struct cn_core *core, const struct cn_chain *copy,
                             const struct cn_chain *heir)
{
    return cn_has_share_of(core, heir, copy) &&
           (cn_row_my_index(core, &heir->row) >= 0 ||
            CN_LINEAGE(heir)->restart_epoch >= cn_restart_epoch(heir));
}

/* A copy from before the split gives the heir its share first, and its log may have more of it. The
 * map has to have the coding policies from before the restart (R102). */
static bool is_ready_for_search(struct cn_core *core, struct cn_chain *copy,
                                const struct cn_chain *heir)
{
    if (!cn_has_missed_split(core, copy, heir))
        return is_at_rest(copy);
    return core->map_version >= heir->row.version && cn_split_source(core, heir) == NULL &&
           make_ready(core, copy);
}

/* This job comes last, because it skips what the heir's own stale replica has set aside. */
static void try_leftovers(struct cn_core *core, struct cn_chain *chain)
{
    const struct cn_chain *heir;
    while ((heir = cn_heir_to_search_for(core, chain)) != NULL &&
           is_share_settled(core, chain, heir))
        cn_leftovers_skip(core, chain, heir);
    if (heir == NULL)
        return;
    CN_RESCUE(core)->waiting++;
    if (CN_RESCUE(core)->job.kind == CN_JOB_NONE && !heir->is_replaying &&
        is_ready_for_search(core, chain, heir))
        cn_leftovers_begin(core, chain, heir);
}

static void try_discard(struct cn_core *core)
{
    size_t cursor = 0;
    const struct cn_set_aside *aside;
    while ((aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL)
        if (aside->copy.state == WIRE_COPY_DISCARDING && !aside->is_undeletable)
            CN_RESCUE(core)->job =
                (struct cn_rescue_job){.kind = CN_JOB_DISCARD, .to = aside->copy.number};
}

/* A split is given up when the replicas of the chain are back. On a full disk any job makes way for
 * a discard, and begins again afterwards. Leftovers are left to a new head, which deletes them. */
static bool is_job_over(const struct cn_core *core)
{
    const struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    if (job->kind == CN_JOB_NONE || job->token > core->stored_token)
        return false;
    if (job->phase == CN_JOB_DONE)
        return true;
    if (job->kind == CN_JOB_SPLIT &&
        !cn_needs_share_of(core, cn_chain_get(core, job->to), cn_chain_get(core, job->from)))
        return true;
    const struct cn_chain *source = cn_chain_get(core, job->from);
    if (job->kind == CN_JOB_LEFTOVERS && source->role != CN_ROLE_NONE && !cn_is_head(source))
        return true;
    return job->kind != CN_JOB_DISCARD && core->is_full && CN_RESCUE(core)->has_dirty;
}

static void end_job(struct cn_core *core)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    if (job->kind == CN_JOB_SPLIT || job->kind == CN_JOB_SET_ASIDE)
        reload(core, cn_chain_get(core, job->kind == CN_JOB_SPLIT ? job->to : job->from));
    if (job->kind == CN_JOB_LEFTOVERS && job->to != 0)
        CN_RESCUE(core)->is_prune_due = true;
    *job = (struct cn_rescue_job){0};
    CN_RESCUE(core)->is_look_due = true;
}

static void note_blocked(struct cn_core *core, struct cn_chain *chain)
{
    const struct cn_set_aside *aside = cn_set_aside_moving(core, chain->id);
    bool awaits_child = cn_awaits_child(core, chain);
    CN_RESCUE(core)->awaits_child |= awaits_child;
    bool is_blocked = awaits_child || cn_has_stuck_share(core, chain) ||
                      (aside != NULL && (aside->copy.flags & WIRE_COPY_UNREADABLE) != 0) ||
                      (core->is_full && cn_role_must_wait(core, chain, CN_ROLE_JOINER));
    if (is_blocked != chain->is_blocked)
        cn_chain_changed(chain);
    chain->is_blocked = is_blocked;
}

static void look_at(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_rescue *rescue = CN_RESCUE(core);
    struct wire_restart restart;
    if (chain->is_replaying)
        end_replay(core, chain);
    if (CN_STALE_DONOR(chain)->wants_replay && is_at_rest(chain) && chain->is_complete)
        replay_for_head(core, chain);
    CN_STALE_DONOR(chain)->wants_replay = false;
    if (CN_IS_SHARE_UNREADABLE(chain) && cn_split_source(core, chain) == NULL)
        CN_IS_SHARE_UNREADABLE(chain) = false;
    if (rescue->job.kind == CN_JOB_NONE)
        try_split(core, chain);
    if (rescue->job.kind == CN_JOB_NONE)
        try_set_aside(core, chain);
    bool is_to_be_made = chain->row.restarts_count > 0 &&
                         cn_row_has_live_member(core, &chain->row) &&
                         cn_split_source(core, chain) != NULL;
    if ((is_to_be_made || cn_is_ahead_of_restart(core, chain, &restart)) &&
        cn_set_aside_moving(core, chain->id) == NULL)
        rescue->waiting++;
    note_blocked(core, chain);
}

void cn_rescue_look(struct cn_core *core)
{
    struct cn_rescue *rescue = CN_RESCUE(core);
    if (is_job_over(core))
        end_job(core);
    if (!rescue->is_look_due || core->chain_count == 0)
        return;
    rescue->is_look_due = false;
    rescue->waiting = 0;
    rescue->awaits_child = false;
    if (rescue->job.kind == CN_JOB_NONE)
        try_discard(core);
    size_t cursor = 0;
    struct cn_chain *chain;
    while ((chain = map_next(&core->chains, &cursor, NULL)) != NULL && !core->is_dead) {
        if (chain->role == CN_ROLE_JOINER && chain->row.epoch == chain->epoch &&
            cn_joiner_must_wait(core, chain))
            cn_enter_epoch(core, chain); /* which holds the role back */
        if (chain->role == CN_ROLE_NONE)
            look_at(core, chain);
    }
    cursor = 0;
    while ((chain = map_next(&core->chains, &cursor, NULL)) != NULL && !core->is_dead) {
        if (chain->is_held_back && chain->row.epoch == chain->epoch && is_at_rest(chain) &&
            !cn_role_must_wait(core, chain, CN_ROLE_JOINER))
            cn_enter_epoch(core, chain);
        if (chain->role == CN_ROLE_NONE || cn_is_head(chain))
            try_leftovers(core, chain);
    }
}

/* ---- writing ---- */

static uint64_t job_due_us(const struct cn_core *core)
{
    const struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    bool is_searching = job->kind == CN_JOB_LEFTOVERS && job->to == 0;
    if (job->kind == CN_JOB_NONE || job->phase == CN_JOB_DONE || job->token > core->stored_token ||
        (core->is_full && job->kind != CN_JOB_DISCARD && !is_searching))
        return UINT64_MAX;
    return job->due_us;
}

uint64_t cn_rescue_due_us(const struct cn_core *core)
{
    return CN_RESCUE(core)->has_dirty ? core->now_us : job_due_us(core);
}

void cn_rescue_write(struct cn_core *core, struct cn_job_batch *out)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    if (cn_rescue_due_us(core) > core->now_us)
        return;
    out->needs_sync = true;
    size_t cursor = 0;
    struct cn_set_aside *aside;
    while (CN_RESCUE(core)->has_dirty &&
           (aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL)
        if (aside->is_dirty)
            cn_set_aside_put(aside, out->batch);
    CN_RESCUE(core)->has_dirty = false;
    if (job_due_us(core) > core->now_us)
        return;
    job->token = out->token;
    job->due_us = core->now_us + PAUSE_US;
    if (job->kind == CN_JOB_SPLIT)
        cn_stale_split_write(core, out->batch);
    else if (job->kind == CN_JOB_SET_ASIDE)
        cn_set_aside_write(core, out->batch);
    else if (job->kind == CN_JOB_LEFTOVERS)
        cn_leftovers_write(core, out->batch);
    else
        cn_discard_write(core, out->batch);
}

bool cn_rescue_progress(const struct cn_core *core, struct wire_job *ret_job)
{
    *ret_job = (struct wire_job){.kind = WIRE_JOB_RESCUE, .position = CN_RESCUE(core)->job.token};
    return CN_RESCUE(core)->job.kind != CN_JOB_NONE;
}
