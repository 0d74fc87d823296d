#include "chainnode/core/jobs.h"

#include "base/generic/array.h"
#include "chainnode/core/chunks/purge.h"
#include "chainnode/core/coding/job.h"
#include "chainnode/core/coding/report.h"
#include "chainnode/core/fragment/fetch.h"
#include "chainnode/core/holder/holder.h"
#include "chainnode/core/objects/recount.h"
#include "chainnode/core/repair/chunk_repair.h"
#include "chainnode/core/repair/logged_names.h"
#include "chainnode/core/repair/record_repair.h"
#include "chainnode/core/rescue.h"
#include "chainnode/core/resync/old_copy.h"
#include "chainnode/core/resync/sync_pace.h"
#include "chainnode/core/snapshot/collect.h"
#include "chainnode/core/snapshot/cut.h"
#include "chainnode/core/snapshot/survey.h"
#include "chainnode/core/split/foreign.h"
#include "chainnode/core/split/twin.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/transaction/finish.h"
#include "chainnode/core/write/lost_ranges.h"
#include "chainnode/core/write/upload.h"

/* Every function but `due_us` may be NULL. `tick`, `step` and `write` are also called when the job
 * is not due, and check that themselves. */
struct job {
    uint64_t (*due_us)(const struct cn_core *core); /* UINT64_MAX: only an event gives it work */
    void (*tick)(struct cn_core *core);             /* runs on each TICK */
    void (*step)(struct cn_core *core);             /* runs on each FLUSH */
    void (*write)(struct cn_core *core, struct cn_job_batch *out);
    enum cn_batch_part part;
    /* Whether `write` has something to store. If this is NULL, `due_us` is the time of `write`. */
    bool (*has_writes)(const struct cn_core *core);
    bool (*pauses)(const struct cn_core *core, const struct cn_chain *chain);
    /* False: the job is not running. */
    bool (*progress)(const struct cn_core *core, struct wire_job *ret_job);
    void (*report)(struct cn_core *core); /* adds to cn_coding_report() */
};

/* Jobs run in this order. Repairs write before the jobs that delete, so that a deletion in the same
 * batch wins. */
static const struct job jobs[] = {
    {.due_us = cn_uploads_due_us, .tick = cn_uploads_tick},
    {.due_us = cn_pace_due_us, .tick = cn_pace_tick},
    {.due_us = cn_fetches_due_us, .tick = cn_fetches_tick},
    {.due_us = cn_holder_due_us,
     .step = cn_holder_step,
     .write = cn_holder_write,
     .has_writes = cn_holder_has_writes,
     .report = cn_holder_report},
    {.due_us = cn_recount_due_us, .step = cn_recount_step, .pauses = cn_recount_waits},
    {.due_us = cn_rescue_look_due_us},
    {.due_us = cn_rescue_due_us, .write = cn_rescue_write, .progress = cn_rescue_progress},
    {.due_us = cn_chunk_repair_due_us,
     .step = cn_chunk_repair_tick,
     .write = cn_chunk_repair_write,
     .has_writes = cn_chunk_repair_has_writes},
    {.due_us = cn_record_repair_due_us,
     .step = cn_record_repair_tick,
     .write = cn_record_repair_write,
     .has_writes = cn_record_repair_has_writes,
     .pauses = cn_record_repair_holds},
    {.due_us = cn_lost_ranges_due_us, .step = cn_lost_ranges_step},
    {.due_us = cn_old_copy_due_us, .write = cn_old_copy_write, .progress = cn_old_copy_progress},
    {.due_us = cn_twin_due_us,
     .tick = cn_twin_tick,
     .write = cn_twin_copy,
     .pauses = cn_twin_waits,
     .progress = cn_twin_progress},
    {.due_us = cn_foreign_due_us, .tick = cn_foreign_tick},
    {.due_us = cn_collect_due_us, .tick = cn_collect_tick, .step = cn_cuts_step},
    {.due_us = cn_survey_due_us, .tick = cn_survey_tick},
    {.due_us = cn_logged_names_due_us, .tick = cn_logged_names_tick},
    {.due_us = cn_coding_due_us, .step = cn_coding_step, .report = cn_coder_report},
    {.due_us = cn_txns_due_us, .progress = cn_txns_progress},
    {.due_us = cn_purge_due_us,
     .write = cn_purge_write,
     .part = CN_AFTER_CHAINS,
     .progress = cn_purge_progress},
};

/* These loops run several times for each update. Unrolled, they compile to direct calls. */
#define FOR_EACH_JOB(job)                                                                          \
    _Pragma("GCC unroll 24") for (const struct job *job = jobs; job != jobs + ARRAY_COUNT(jobs);   \
                                  job++)

static bool is_due_to_write(const struct job *job)
{
    return job->write != NULL && job->has_writes == NULL;
}

void cn_jobs_tick(struct cn_core *core)
{
    FOR_EACH_JOB (job) {
        if (job->tick != NULL)
            job->tick(core);
    }
}

void cn_jobs_step(struct cn_core *core)
{
    FOR_EACH_JOB (job) {
        if (job->step != NULL)
            job->step(core);
    }
}

uint64_t cn_jobs_due_us(const struct cn_core *core)
{
    uint64_t first_us = UINT64_MAX;
    FOR_EACH_JOB (job) {
        if (is_due_to_write(job) && !cn_has_batch_slot(core))
            continue;
        uint64_t due_us = job->due_us(core);
        first_us = due_us < first_us ? due_us : first_us;
    }
    return first_us;
}

bool cn_jobs_have_writes(const struct cn_core *core)
{
    FOR_EACH_JOB (job) {
        if (is_due_to_write(job) && job->due_us(core) <= core->now_us)
            return true;
        if (job->has_writes != NULL && job->has_writes(core))
            return true;
    }
    return false;
}

void cn_store_add_chain(struct cn_store *store, struct cn_chain *chain, uint64_t sync_number)
{
    store->chains =
        array_grow(store->chains, store->count, &store->capacity, sizeof *store->chains);
    store->chains[store->count++] = (struct cn_store_chain){
        .chain = chain,
        .generation = chain->generation,
        .written = chain->written,
        .apply_emitted = chain->apply_emitted,
        .sync_number = sync_number,
    };
    chain->stores_in_flight++;
    CN_PRESERVED(chain)->folder = 0;
}

void cn_jobs_write(struct cn_core *core, enum cn_batch_part part, struct cn_store *store,
                   struct kv_batch *batch)
{
    FOR_EACH_JOB (job) {
        if (job->write == NULL || job->part != part)
            continue;
        struct cn_job_batch out = {.batch = batch, .token = store->token};
        job->write(core, &out);
        store->is_sync = store->is_sync || out.needs_sync;
        if (out.chain != NULL)
            cn_store_add_chain(store, out.chain, 0);
    }
}

bool cn_jobs_pause(const struct cn_core *core, const struct cn_chain *chain)
{
    FOR_EACH_JOB (job) {
        if (job->pauses != NULL && job->pauses(core, chain))
            return true;
    }
    return false;
}

static bool is_resyncing(const struct cn_chain *chain)
{
    return chain->role == CN_ROLE_JOINER || (cn_is_tail(chain) && chain->row.joiner.node != 0);
}

void cn_jobs_report(struct cn_core *core, struct wire_heartbeat *beat)
{
    uint32_t capacity = ARRAY_COUNT(jobs);
    LIST_FOREACH (node, &core->active) {
        capacity += is_resyncing(CONTAINER_OF(node, struct cn_chain, active)) ? 1 : 0;
    }
    capacity = capacity < BOUND_CHAINS ? capacity : BOUND_CHAINS;
    struct wire_job *running = cn_arena_alloc(core, capacity * sizeof *running);
    uint32_t count = 0;
    FOR_EACH_JOB (job) {
        if (job->progress != NULL && job->progress(core, &running[count]))
            count++;
        if (job->report != NULL)
            job->report(core);
    }
    LIST_FOREACH (node, &core->active) {
        const struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        if (is_resyncing(chain) && count < capacity)
            running[count++] =
                cn_chain_job(core, chain, WIRE_JOB_RESYNC, chain->source.acked_number);
    }
    beat->jobs = running;
    beat->jobs_count = count;
}
