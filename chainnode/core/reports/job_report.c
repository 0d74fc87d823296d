#include "chainnode/core/reports/job_report.h"

#include "chainnode/core/objects/purge.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/state.h"

/* Verifications run one at a time, so a chain also waits for those of other chains. */
static struct wire_job job_of(const struct cn_core *core, const struct cn_chain *chain,
                              enum wire_job_kind kind, uint64_t position)
{
    return (struct wire_job){
        .kind = (uint8_t)kind,
        .chain = chain->id,
        .epoch = chain->epoch,
        .position = position,
        .is_verifying =
            core->is_proof_running && (chain->proof.is_wanted || chain->proof.is_running),
    };
}

static bool is_resyncing(const struct cn_chain *chain)
{
    return chain->role == CN_ROLE_JOINER || (cn_is_tail(chain) && chain->row.joiner.node != 0);
}

void cn_jobs_tell(struct cn_core *core, struct wire_heartbeat *beat)
{
    uint32_t room = 4; /* a split, a purge, a cleanup and a rescue */
    LIST_FOREACH (node, &core->active) {
        room += is_resyncing(CONTAINER_OF(node, struct cn_chain, active)) ? 1 : 0;
    }
    room = room < BOUND_CHAINS ? room : BOUND_CHAINS;
    struct wire_job *jobs = cn_arena_alloc(core, room * sizeof *jobs);
    uint32_t count = 0;
    if (core->splitting != NULL)
        jobs[count++] =
            job_of(core, core->splitting, WIRE_JOB_SPLIT, core->splitting->twin->batches);
    /* Purges are done in the order of their due times, and each batch of a cleanup sets the time of
     * the next one: so these times are positions. */
    if (cn_purge_is_due(core))
        jobs[count++] = (struct wire_job){
            .kind = WIRE_JOB_PURGE,
            .position = CONTAINER_OF(list_first(&core->purges), struct cn_purge, node)->due_us};
    if (core->old_copy.is_given_up)
        jobs[count++] = (struct wire_job){.kind = WIRE_JOB_CLEANUP,
                                          .chain = core->old_copy.chain,
                                          .position = core->old_copy.due_us};
    if (core->rescue.job.kind != CN_JOB_NONE)
        jobs[count++] =
            (struct wire_job){.kind = WIRE_JOB_RESCUE, .position = core->rescue.job.token};
    LIST_FOREACH (node, &core->active) {
        const struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        if (is_resyncing(chain) && count < room)
            jobs[count++] = job_of(core, chain, WIRE_JOB_RESYNC, chain->source.acked_number);
    }
    beat->jobs = jobs;
    beat->jobs_count = count;
}
