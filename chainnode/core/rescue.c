#include "chainnode/core/rescue.h"

#include "chainnode/core/chain.h"
#include "chainnode/core/objects/load.h"
#include "chainnode/core/replica/commit.h"
#include "chainnode/core/replica/heirs.h"
#include "chainnode/core/replica/key_log.h"
#include "chainnode/core/replica/last_copy.h"
#include "chainnode/core/replica/lineage.h"
#include "chainnode/core/replica/shares.h"
#include "chainnode/core/rescue/preserve.h"
#include "chainnode/core/rescue/readers.h"
#include "chainnode/core/rescue/rescue_steps.h"
#include "chainnode/core/rescue/stale_split.h"
#include "chainnode/core/resync/structs.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/state.h"

enum { PAUSE_US = 10000 };

static void reload(struct cn_core *core, struct cn_chain *chain)
{
    (void)cn_check_read(core, cn_load_summary(core, chain));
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
    if (cn_prepare_change(core, chain))
        begin_replay(core, chain);
    return false;
}

/* ---- choosing a job ---- */

/* What the chain has here is replaced, and may have records that the source cannot read. */
static bool may_replace(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->is_on_disk && !cn_row_has_live_member(core, &chain->row) &&
        cn_set_aside_find(core, chain->id, chain->id, 0) == NULL)
        cn_preserve_chain(core, chain, chain);
    return cn_prepare_change(core, chain);
}

static void try_split(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_chain *source = cn_split_source(core, chain);
    if (source == NULL || !is_at_rest(chain) || !make_ready(core, source) ||
        !may_replace(core, chain))
        return;
    cn_set_checked(core, chain, false);
    CN_RESCUE(core)->job =
        (struct cn_rescue_job){.kind = CN_JOB_SPLIT, .from = source->id, .to = chain->id};
}

static void try_discard(struct cn_core *core)
{
    size_t cursor = 0;
    const struct cn_set_aside *aside;
    while ((aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL)
        if (aside->copy.state == WIRE_COPY_DISCARDING && !aside->is_undeletable &&
            cn_set_aside_has_left_folder(core, aside))
            CN_RESCUE(core)->job =
                (struct cn_rescue_job){.kind = CN_JOB_DISCARD, .to = aside->copy.number};
}

/* A split is given up when the replicas of the chain are back. On a full disk any job makes way for
 * a discard, and begins again afterwards. */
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
    return job->kind != CN_JOB_DISCARD && core->is_full && CN_RESCUE(core)->has_dirty;
}

static void end_job(struct cn_core *core)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    if (job->kind == CN_JOB_SPLIT)
        reload(core, cn_chain_get(core, job->to));
    *job = (struct cn_rescue_job){0};
    CN_RESCUE(core)->is_look_due = true;
}

/* ---- preserving ---- */

/* While a restarted chain has no live replica, an operator may restart it again from this one. */
static bool is_restart_final(const struct cn_core *core, const struct cn_chain *copy)
{
    for (const struct cn_chain *at = copy; at != NULL; at = cn_heir_next(core, copy, at))
        if (cn_missed_restart(core, copy, at).epoch != 0 && !cn_is_down(core, at))
            return true;
    return false;
}

/* A joiner cannot leave a resync that has begun, so it is preserved meanwhile. */
static void try_preserve(struct cn_core *core, struct cn_chain *chain)
{
    const struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    if (core->map_version < chain->row.version ||
        (job->kind == CN_JOB_SPLIT && job->to == chain->id) ||
        (chain->role != CN_ROLE_JOINER && !is_at_rest(chain)))
        return;
    if (chain->row.joiner.node == core->options.node)
        (void)cn_prepare_change(core, chain);
    else if (chain->is_held_back || is_restart_final(core, chain))
        (void)cn_preserve(core, chain);
}

static void note_blocked(struct cn_core *core, struct cn_chain *chain)
{
    const struct cn_folder *folder = cn_awaits_folder(core, chain);
    bool is_blocked = (folder != NULL && folder->retry_us != 0) ||
                      (core->is_full && cn_awaits_split(core, chain));
    if (is_blocked != chain->is_blocked)
        cn_chain_changed(chain);
    chain->is_blocked = is_blocked;
}

static void look_at_stale(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_stale_donor *donor = CN_STALE_DONOR(chain);
    if (chain->is_replaying)
        end_replay(core, chain);
    if (donor->wants_replay && is_at_rest(chain) && chain->is_complete &&
        !cn_must_not_change(core, chain))
        replay_for_head(core, chain);
    donor->wants_replay = false;
    if (CN_RESCUE(core)->job.kind == CN_JOB_NONE)
        try_split(core, chain);
    note_blocked(core, chain);
}

static void look(struct cn_core *core)
{
    struct cn_rescue *rescue = CN_RESCUE(core);
    rescue->is_look_due = false;
    rescue->waiting = 0;
    size_t cursor = 0;
    for (struct cn_set_aside *aside; (aside = map_next(&rescue->set_aside, &cursor, NULL)) != NULL;)
        cn_set_aside_review(core, aside);
    if (rescue->job.kind == CN_JOB_NONE)
        try_discard(core);
    cursor = 0;
    struct cn_chain *chain;
    while ((chain = map_next(&core->chains, &cursor, NULL)) != NULL && !core->is_dead) {
        if (cn_awaits_resync(chain) && chain->row.epoch == chain->epoch &&
            (cn_awaits_split(core, chain) || cn_must_not_change(core, chain)))
            cn_enter_epoch(core, chain); /* which holds the role back */
        if (chain->role == CN_ROLE_NONE)
            look_at_stale(core, chain);
    }
    cursor = 0;
    while ((chain = map_next(&core->chains, &cursor, NULL)) != NULL && !core->is_dead) {
        if (cn_is_serving(chain))
            continue;
        try_preserve(core, chain);
        rescue->waiting += cn_is_unchecked(core, chain) ? 1 : 0;
        enum cn_role role =
            chain->row.joiner.node == core->options.node ? CN_ROLE_JOINER : CN_ROLE_SINGLE;
        if (chain->is_held_back && chain->row.epoch == chain->epoch && is_at_rest(chain) &&
            !cn_role_must_wait(core, chain, role))
            cn_enter_epoch(core, chain);
    }
}

void cn_rescue_look(struct cn_core *core)
{
    if (is_job_over(core))
        end_job(core);
    if (CN_RESCUE(core)->is_look_due && core->chain_count != 0)
        look(core);
    if (CN_RESCUE(core)->set_aside.count == 0)
        return;
    cn_readers_step(core);
    cn_folders_step(core);
}

uint64_t cn_rescue_look_due_us(const struct cn_core *core)
{
    if (CN_RESCUE(core)->set_aside.count == 0)
        return UINT64_MAX;
    uint64_t readers_us = cn_readers_due_us(core);
    uint64_t folders_us = cn_folders_due_us(core);
    return readers_us < folders_us ? readers_us : folders_us;
}

/* ---- writing ---- */

static uint64_t job_due_us(const struct cn_core *core)
{
    const struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    if (job->kind == CN_JOB_NONE || job->phase == CN_JOB_DONE || job->token > core->stored_token ||
        (core->is_full && job->kind != CN_JOB_DISCARD))
        return UINT64_MAX;
    return job->due_us;
}

uint64_t cn_rescue_due_us(const struct cn_core *core)
{
    return CN_RESCUE(core)->has_dirty ? core->now_us : job_due_us(core);
}

static void write_discard(struct cn_core *core, struct kv_batch *batch)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    struct cn_set_aside *aside = map_get(&CN_RESCUE(core)->set_aside, job->to);
    if (job->phase == CN_JOB_BEGIN)
        cn_job_rewind(job, job->to);
    job->phase = CN_JOB_DELETE;
    if (cn_set_aside_is_moved(aside) && !cn_job_delete(core, batch))
        return;
    job->phase = CN_JOB_DONE;
    /* Its number stays taken, or another copy would inherit what could not be deleted. */
    if (job->is_incomplete) {
        aside->is_undeletable = true;
        return;
    }
    TRACE(&core->options.trace, "chain %u: the set-aside copy is deleted", aside->copy.chain);
    cn_set_aside_remove(core, aside, batch);
}

void cn_rescue_write(struct cn_core *core, struct cn_job_batch *out)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    cn_set_aside_write(core, out);
    if (job_due_us(core) > core->now_us)
        return;
    out->needs_sync = true;
    job->token = out->token;
    job->due_us = core->now_us + PAUSE_US;
    if (job->kind == CN_JOB_SPLIT)
        cn_stale_split_write(core, out->batch);
    else
        write_discard(core, out->batch);
}

bool cn_rescue_progress(const struct cn_core *core, struct wire_job *ret_job)
{
    *ret_job = (struct wire_job){.kind = WIRE_JOB_RESCUE, .position = CN_RESCUE(core)->job.token};
    return CN_RESCUE(core)->job.kind != CN_JOB_NONE;
}
