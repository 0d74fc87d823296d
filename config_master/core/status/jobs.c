#include "config_master/core/status/jobs.h"

#include "base/features.h"
#include "base/text.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/job_progress.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/moves.h"
#include "config_master/core/leader/split.h"
#include "config_master/core/status/context.h"
#include "placement/placement.h"

enum { SAMPLE_PERIOD_US = 1000000 };

/* ---- what nodes report ---- */

static void take_chain_job(struct cm_core *core, const struct cm_live *live,
                           const struct wire_job *job, bool has_read)
{
    const struct plan_row *row = &core->state->chains[job->chain].active;
    struct cm_chain_jobs *jobs = &core->books[job->chain].jobs;
    if (job->epoch != row->epoch)
        return;
    if (job->is_verifying && has_read)
        jobs->verifying_us = core->now_us;
    if (job->kind == WIRE_JOB_RESYNC && row->members[row->members_count - 1].node == live->node) {
        jobs->epoch = job->epoch;
        jobs->position = job->position;
    }
}

void cm_jobs_told(struct cm_core *core, struct cm_live *live, const struct wire_heartbeat *beat)
{
    struct cm_node_jobs *jobs = &live->jobs;
    bool has_read = beat->scrub.read_bytes != jobs->read_bytes;
    jobs->read_bytes = beat->scrub.read_bytes;
    jobs->split_position = jobs->purge_position = jobs->cleanup_position = 0;
    jobs->transaction_position = 0;
    for (uint32_t i = 0; i < beat->jobs_count; i++) {
        const struct wire_job *job = &beat->jobs[i];
        if (job->kind == WIRE_JOB_PURGE)
            jobs->purge_position = job->position;
        if (job->kind == WIRE_JOB_TRANSACTION)
            jobs->transaction_position = job->position;
        if (job->kind == WIRE_JOB_CLEANUP)
            jobs->cleanup_position = job->position;
        if (job->kind == WIRE_JOB_RESCUE && job->position != jobs->rescue_position) {
            jobs->rescue_position = job->position;
            jobs->rescue_us = core->now_us;
        }
        if (job->kind == WIRE_JOB_SPLIT) {
            jobs->split_chain = job->chain;
            jobs->split_position = job->position;
        }
        if (job->chain < core->book_count)
            take_chain_job(core, live, job, has_read);
    }
}

/* ---- one sample of one job ---- */

struct sample {
    struct cm_progress *progress; /* NULL if there is no such job */
    uint64_t identity;
    uint64_t position;
    uint64_t busy_us; /* when work was last done for it that its position does not show */
    bool is_paused;
    uint32_t chains_left;
};

/* Nodes of older releases report no positions, so their jobs count as paused. */
static bool reports_jobs(struct cm_core *core, uint32_t node)
{
    const struct cm_live *live = cm_live(core, node);
    return live != NULL && live->was_alive && live->features >= FEATURES_JOB_REPORTS;
}

static bool members_report_jobs(struct cm_core *core, const struct plan_row *row)
{
    for (uint32_t i = 0; i < row->members_count; i++)
        if (!reports_jobs(core, row->members[i].node))
            return false;
    return row->joiner.node == 0 || reports_jobs(core, row->joiner.node);
}

/* The joiner is no part of the identity: trying one after the other is still the same job. */
static struct sample sample_copy(struct cm_core *core, uint32_t chain)
{
    const struct plan_row *row = &core->state->chains[chain].active;
    struct cm_chain_jobs *jobs = &core->books[chain].jobs;
    uint64_t members = 0;
    for (uint32_t i = 0; i < row->members_count; i++)
        members += row->members[i].incarnation * 1000003 + row->members[i].node;
    const struct cm_live *joiner = cm_live(core, row->joiner.node);
    uint64_t rescue_us = joiner == NULL ? 0 : joiner->jobs.rescue_us;
    return (struct sample){.progress = &jobs->copy,
                           .identity = members,
                           .position = jobs->epoch == row->epoch ? jobs->position : 0,
                           .busy_us =
                               rescue_us > jobs->verifying_us ? rescue_us : jobs->verifying_us,
                           .is_paused = !members_report_jobs(core, row),
                           .chains_left = 1};
}

static struct sample sample_resync(struct cm_core *core, uint32_t number)
{
    const struct cm_chain *chain = &core->state->chains[number];
    if (chain->active.joiner.node != 0 && chain->leaver == 0)
        return sample_copy(core, number);
    return (struct sample){.chains_left = chain->active.members_count < chain->active.replicas};
}

static struct sample sample_move(struct cm_core *core, uint32_t chain)
{
    return core->state->chains[chain].leaver != 0 ? sample_copy(core, chain) : (struct sample){0};
}

static uint32_t chains_to_drain(const struct cm_state *state)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < state->chain_count; i++) {
        const struct plan_row *row = &state->chains[i].active;
        for (uint32_t k = 0; k < row->members_count; k++) {
            const struct cm_node *node = cm_state_node(state, row->members[k].node);
            count += node != NULL && node->is_draining ? 1 : 0;
        }
    }
    return count;
}

static struct sample sample_rebalance(struct cm_core *core, uint32_t subject)
{
    (void)subject;
    const struct cm_moves *moves = &core->moves;
    uint32_t to_drain = chains_to_drain(core->state);
    uint32_t planned = moves->left + moves->under_way;
    if (to_drain == 0 && !cm_moves_are_pending(core))
        return (struct sample){0};
    return (struct sample){.progress = &core->status->jobs.rebalance,
                           .identity = moves->begun_us,
                           .position = moves->done,
                           .busy_us = core->status->jobs.moved_us,
                           .is_paused = moves->waits_for != NULL,
                           .chains_left = planned > to_drain ? planned : to_drain};
}

static struct sample sample_split(struct cm_core *core, uint32_t subject)
{
    (void)subject;
    const struct cm_state *state = core->state;
    if (!cm_split_is_running(core))
        return (struct sample){0};
    uint32_t chain = pl_split_parent(state->chains_founded, state->chain_count);
    const struct plan_row *row = &state->chains[chain].active;
    struct sample sample = {.progress = &core->status->jobs.split,
                            .identity = state->chain_count,
                            .busy_us = core->books[chain].jobs.verifying_us,
                            .is_paused =
                                cm_split_is_queued(core) || !members_report_jobs(core, row),
                            .chains_left = state->chains_wanted - state->chain_count};
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct cm_live *live = cm_live(core, row->members[i].node);
        if (live != NULL && live->jobs.split_chain == chain)
            sample.position += live->jobs.split_position;
    }
    return sample;
}

/* Verifications go before the scrub, so whatever its thread reads is progress. */
static struct sample sample_scrub(struct cm_core *core, uint32_t node)
{
    struct cm_live *live = cm_live(core, node);
    const struct wire_scrub *scrub = &live->scrub;
    if (scrub->state != WIRE_SCRUB_RUNNING && scrub->state != WIRE_SCRUB_WAITING)
        return (struct sample){0};
    return (struct sample){
        .progress = &live->jobs.scrub,
        .identity = live->incarnation + scrub->pass_ms,
        .position = scrub->read_bytes + scrub->chains_done,
        .is_paused = scrub->state == WIRE_SCRUB_WAITING || !reports_jobs(core, node),
        .chains_left = scrub->chains > scrub->chains_done ? scrub->chains - scrub->chains_done : 0};
}

static struct sample sample_purge(struct cm_core *core, uint32_t node)
{
    struct cm_live *live = cm_live(core, node);
    return (struct sample){.progress = live->jobs.purge_position != 0 ? &live->jobs.purge : NULL,
                           .identity = live->incarnation,
                           .position = live->jobs.purge_position};
}

static struct sample sample_cleanup(struct cm_core *core, uint32_t node)
{
    struct cm_live *live = cm_live(core, node);
    struct cm_node_jobs *jobs = &live->jobs;
    return (struct sample){.progress = jobs->cleanup_position != 0 ? &jobs->cleanup : NULL,
                           .identity = live->incarnation,
                           .position = jobs->cleanup_position,
                           .chains_left = live->old_copies};
}

static struct sample sample_transaction(struct cm_core *core, uint32_t node)
{
    struct cm_live *live = cm_live(core, node);
    struct cm_node_jobs *jobs = &live->jobs;
    return (struct sample){.progress = jobs->transaction_position != 0 ? &jobs->transaction : NULL,
                           .identity = live->incarnation,
                           .position = jobs->transaction_position};
}

static struct sample sample_stop(struct cm_core *core, uint32_t subject)
{
    (void)subject;
    enum wire_stop stop = cm_stop_state(core->state);
    if (stop == WIRE_STOP_NONE || stop == WIRE_STOP_DONE)
        return (struct sample){0};
    uint32_t done = 0;
    for (uint32_t i = 0; i < core->state->chain_count; i++)
        done += core->state->chains[i].active.frozen == (stop == WIRE_STOP_DRAINING) ? 1 : 0;
    return (struct sample){.progress = &core->status->jobs.stop,
                           .identity = stop,
                           .position = done,
                           .chains_left = core->state->chain_count - done};
}

/* ---- what to do about a stuck job ---- */

static void advise_copy(const struct cm_core *core, uint32_t chain, struct text *text)
{
    const struct plan_row *row = &core->state->chains[chain].active;
    text_append(text, "see the log of node %u", row->members[row->members_count - 1].node);
    if (row->joiner.node != 0)
        text_append(text,
                    ", the source, and of node %u; restarting node %u starts the resync again",
                    row->joiner.node, row->joiner.node);
}

static void advise_rebalance(const struct cm_core *core, uint32_t subject, struct text *text)
{
    (void)core;
    (void)subject;
    text_append(text, "no move starts or finishes; check that enough other nodes have free space "
                      "and reach each other");
}

static void advise_split(const struct cm_core *core, uint32_t subject, struct text *text)
{
    (void)subject;
    if (cm_split_is_running(core))
        cm_split_print(core, text);
    text_append(text, "; check the free space and the logs of that chain's nodes");
}

static void advise_node(const struct cm_core *core, uint32_t node, struct text *text)
{
    (void)core;
    text_append(text, "check the disk and the log of node %u, then restart it", node);
}

static void advise_transaction(const struct cm_core *core, uint32_t node, struct text *text)
{
    (void)core;
    text_append(text,
                "its keys may be blocked; repair any chain that is down or corrupt, and check that "
                "node %u and all other nodes can reach each other",
                node);
}

static void advise_stop(const struct cm_core *core, uint32_t subject, struct text *text)
{
    (void)core;
    (void)subject;
    text_append(text, "see the logs of the nodes of the chains that are listed as stopped");
}

/* ---- the kinds of jobs ---- */

enum scope { SCOPE_CLUSTER, SCOPE_CHAIN, SCOPE_NODE };

struct kind {
    const char *name;
    enum scope scope;
    /* subject: a chain's number, the id of a live node, or 0 for the cluster. */
    struct sample (*sample)(struct cm_core *core, uint32_t subject);
    void (*advise)(const struct cm_core *core, uint32_t subject, struct text *text);
};

static const struct kind kinds[CM_JOB_COUNT] = {
    [CM_JOB_RESYNC] = {"resync", SCOPE_CHAIN, sample_resync, advise_copy},
    [CM_JOB_MOVE] = {"move", SCOPE_CHAIN, sample_move, advise_copy},
    [CM_JOB_REBALANCE] = {"rebalance", SCOPE_CLUSTER, sample_rebalance, advise_rebalance},
    [CM_JOB_SPLIT] = {"split", SCOPE_CLUSTER, sample_split, advise_split},
    [CM_JOB_SCRUB] = {"scrub", SCOPE_NODE, sample_scrub, advise_node},
    [CM_JOB_PURGE] = {"purge", SCOPE_NODE, sample_purge, advise_node},
    [CM_JOB_CLEANUP] = {"cleanup", SCOPE_NODE, sample_cleanup, advise_node},
    [CM_JOB_TRANSACTION] = {"transaction", SCOPE_NODE, sample_transaction, advise_transaction},
    [CM_JOB_STOP] = {"stop", SCOPE_CLUSTER, sample_stop, advise_stop},
};

/* ---- progress ---- */

/* Returns whether the job has advanced. A job that starts over counts from its new position, but
 * only CM_JOB_RESTARTS times: one that does so forever is busy, and stuck all the same. */
static bool take_sample(const struct sample *sample, uint64_t now_us)
{
    struct cm_progress *progress = sample->progress;
    uint64_t gap_us = now_us - progress->sampled_us;
    if (gap_us > 2 * SAMPLE_PERIOD_US)
        progress->advanced_us += gap_us; /* it was not running, or this master was paused */
    if (progress->sampled_us == 0 || progress->identity != sample->identity ||
        gap_us >= CM_JOB_STUCK_US)
        *progress = (struct cm_progress){
            .identity = sample->identity, .advanced_us = now_us, .sampled_us = now_us};
    if (sample->position < progress->position && ++progress->restarts <= CM_JOB_RESTARTS)
        progress->best = sample->position;
    bool is_busy = sample->busy_us >= progress->sampled_us && progress->restarts <= CM_JOB_RESTARTS;
    bool has_advanced = sample->position > progress->best || is_busy;
    if (sample->position > progress->best)
        progress->best = sample->position;
    if (has_advanced || sample->is_paused)
        progress->advanced_us = now_us;
    progress->position = sample->position;
    progress->sampled_us = now_us;
    return has_advanced;
}

static void watch(struct cm_core *core, enum cm_job job, uint32_t subject)
{
    struct cm_job_summary *summary = &core->status->jobs.summaries[job];
    struct sample sample = kinds[job].sample(core, subject);
    summary->chains_left += sample.chains_left;
    if (sample.progress == NULL)
        return;
    bool has_advanced = take_sample(&sample, core->now_us);
    uint64_t idle_us = core->now_us - sample.progress->advanced_us;
    if (job == CM_JOB_MOVE && (has_advanced || sample.is_paused))
        core->status->jobs.moved_us = core->now_us;
    summary->running++;
    summary->advances += has_advanced ? 1 : 0;
    summary->stuck += idle_us >= CM_JOB_STUCK_US ? 1 : 0;
    if (idle_us > summary->idle_us) {
        summary->idle_us = idle_us;
        summary->idlest = subject;
    }
}

static void watch_all(struct cm_core *core, enum cm_job job)
{
    struct cm_job_summary *summary = &core->status->jobs.summaries[job];
    bool was_stuck = summary->stuck > 0;
    *summary = (struct cm_job_summary){.advances = summary->advances};
    switch (kinds[job].scope) {
    case SCOPE_CLUSTER:
        watch(core, job, 0);
        break;
    case SCOPE_CHAIN:
        for (uint32_t i = 0; i < core->book_count; i++)
            watch(core, job, i);
        break;
    case SCOPE_NODE:
        for (uint32_t i = 0; i < core->state->node_count; i++) {
            const struct cm_live *live = cm_live(core, core->state->nodes[i]->id);
            if (live != NULL && live->was_alive)
                watch(core, job, live->node);
        }
        break;
    }
    if (was_stuck != (summary->stuck > 0))
        TRACE(&core->options.trace, "jobs-stuck job=%s count=%u", kinds[job].name, summary->stuck);
}

void cm_jobs_reset(struct cm_core *core)
{
    core->status->jobs = (struct cm_jobs){0};
}

void cm_jobs_tick(struct cm_core *core)
{
    if (core->now_us < core->status->jobs.sample_due_us)
        return;
    core->status->jobs.sample_due_us = core->now_us + SAMPLE_PERIOD_US;
    for (enum cm_job job = 0; job < CM_JOB_COUNT; job++)
        watch_all(core, job);
}

/* ---- alarms and metrics ---- */

const struct cm_job_summary *cm_job_summary(const struct cm_core *core, enum cm_job job)
{
    return &core->status->jobs.summaries[job];
}

const char *cm_job_name(enum cm_job job)
{
    return kinds[job].name;
}

void cm_jobs_print_stuck(const struct cm_core *core, struct text *text)
{
    for (enum cm_job job = 0; job < CM_JOB_COUNT; job++) {
        const struct cm_job_summary *summary = &core->status->jobs.summaries[job];
        const struct kind *kind = &kinds[job];
        if (summary->stuck == 0)
            continue;
        text_append(text, "the %s", kind->name);
        if (kind->scope != SCOPE_CLUSTER)
            text_append(text, kind->scope == SCOPE_CHAIN ? " of chain %u" : " on node %u",
                        summary->idlest);
        if (summary->stuck > 1)
            text_append(text, " (and %u more)", summary->stuck - 1);
        text_append(text, " is stuck, with no progress for %llu min: ",
                    (unsigned long long)(summary->idle_us / 60000000));
        kind->advise(core, summary->idlest, text);
        text_append(text, ". ");
    }
}

/* Both times are of the node's own clock. */
static bool is_overdue(const struct cm_core *core, const struct cm_live *live)
{
    return cm_is_alive(core, live->node) && live->scrub.deadline_ms != 0 &&
           live->wall_ms > live->scrub.deadline_ms;
}

static bool is_too_slow(const struct cm_core *core, const struct cm_live *live)
{
    return cm_is_alive(core, live->node) && live->scrub.late_ms != 0;
}

uint32_t cm_scrubs_overdue(const struct cm_core *core)
{
    uint32_t count = 0;
    size_t cursor = 0;
    const struct cm_live *live;
    while ((live = map_next(&core->lives, &cursor, NULL)) != NULL)
        count += is_overdue(core, live) || is_too_slow(core, live) ? 1 : 0;
    return count;
}

void cm_jobs_print_overdue(const struct cm_core *core, const struct cm_live *live,
                           struct text *text)
{
    if (is_too_slow(core, live) && !is_overdue(core, live))
        text_append(text,
                    "the scrub of node %u is too slow to finish in its period, by about %llu h: "
                    "raise or remove its rate limit, raise --scrub-every, or check that disk. ",
                    live->node, (unsigned long long)(live->scrub.late_ms / 3600000) + 1);
    if (!is_overdue(core, live))
        return;
    text_append(text, "the scrub of node %u is overdue: ", live->node);
    if (live->is_full && live->scrub.state != WIRE_SCRUB_RUNNING)
        text_append(text, "it waits for free space on that disk. ");
    else if (live->scrub.state == WIRE_SCRUB_RUNNING)
        text_append(text, "wait for the running pass; if this recurs, raise --scrub-rate or "
                          "--scrub-every. ");
    else
        text_append(text, "run catena admin scrub %u. ", live->node);
}

void cm_jobs_print_unverified(const struct cm_core *core, const struct cm_live *live,
                              struct text *text)
{
    for (uint32_t i = 0; i < live->scrub.damages_count && cm_is_alive(core, live->node); i++) {
        const struct wire_damage *damage = &live->damages[i];
        if (damage->repair == WIRE_REPAIR_UNVERIFIED)
            text_append(text,
                        "the scrub of node %u could not verify %.*s. It tries again; check that "
                        "node's log and disk. ",
                        live->node, (int)damage->text.length, live->damage_texts[i]);
    }
}
