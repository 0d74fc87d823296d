#include "chainnode/core/rescue/stale_split.h"

#include "base/bytes.h"
#include "chainnode/core/chunks/release.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/replica/heirs.h"
#include "chainnode/core/replica/key_log.h"
#include "chainnode/core/replica/lineage.h"
#include "chainnode/core/replica/structs.h"
#include "chainnode/core/rescue/rescue_steps.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/record_facts.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/state/twin_state.h"

/* Writes the chain's state as that of an incomplete copy, without pending entries or a sum. */
static void mark_incomplete(struct cn_chain *chain, struct kv_batch *batch)
{
    struct cn_key from = cn_key_chain(chain->id);
    struct cn_key to = cn_key_chain(chain->id + 1);
    struct cn_key sum = cn_key_sum(chain->id);
    kv_batch_delete_range(batch, CN_FAMILY_PENDING, cn_key_slice(&from), cn_key_slice(&to));
    kv_batch_delete(batch, CN_FAMILY_META, cn_key_slice(&sum));
    struct cn_state_row state = {
        .committed = chain->settled,
        .digest = chain->settled_digest,
        .session_floor = chain->session_floor,
        .epoch = chain->epoch,
        .is_syncing = true,
    };
    cn_state_row_put(batch, chain->id, &state);
    chain->is_on_disk = true;
    chain->is_complete = false;
    chain->is_syncing = true;
    chain->trust.is_resumable = false;
    cn_chain_changed(chain);
}

/* Until the end the new copy is incomplete and has no position, so that it is begun again after a
 * crash. */
static void begin(struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    cn_entries_reset(core, chain, (struct origin){0}, 0);
    cn_content_begin(core, chain);
    cn_counts_delete(chain->id, batch);
    mark_incomplete(chain, batch);
    job->splits = chain->row.splits;
    job->phase = CN_JOB_DELETE;
    cn_job_rewind(job, job->to);
    TRACE(&core->options.trace, "chain %u: its keys are copied from the stale copy of chain %u",
          job->to, job->from);
}

/* Without a lineage record the source may be younger than the split. Its outcomes may then be those
 * of other requests, as a session uses the same numbers in both chains. */
static bool are_sessions_inherited(const struct cn_chain *source)
{
    return CN_LINEAGE(source)->is_known;
}

/* The copy may have what the session has written, so a retry must not be executed (R11). */
static void expire_session(struct cn_chain *chain, struct slice key)
{
    uint64_t id = key.length >= 4 + 8 ? bytes_get_u64(key.data + 4) : 0;
    if (id > chain->session_floor)
        chain->session_floor = id;
}

static bool copy_record(struct cn_core *core, unsigned family, struct slice key, struct slice value,
                        struct kv_batch *batch)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    struct cn_chain *chain = cn_chain_get(core, job->to);
    struct cn_key copy = job->cursor;
    struct content_sum sum;
    struct cn_row_facts facts;
    bool is_of = false;
    if (!cn_record_is_of(core, job->to, job->splits, family, key, value, &is_of))
        return false;
    if (cn_is_summed(family)) {
        if (!cn_row_sum(core->content_seed, family, key, value, &facts, &sum))
            return false;
        content_sum_add(&job->seen, &sum);
    }
    if (!is_of)
        return true;
    if (family == CN_FAMILY_SESSIONS && !are_sessions_inherited(cn_chain_get(core, job->from))) {
        expire_session(chain, key);
        return true;
    }
    bytes_put_u32(copy.bytes, job->to);
    cn_job_put(batch, family, &copy, value);
    if (family == CN_FAMILY_OBJECTS)
        cn_release_follow_attempt(core, key, job->to, batch);
    if (cn_is_summed(family) &&
        cn_row_sum(core->content_seed, family, cn_key_slice(&copy), value, &facts, &sum)) {
        cn_counts_row(core, chain, family, cn_key_slice(&copy), facts.bytes, true);
        content_sum_add(&chain->content.sum, &sum);
    }
    return true;
}

/* Without a lineage record the source may be younger than the split, and its position that of
 * another history. A store may end a walk early without an error (R38). */
static bool is_exact(const struct cn_rescue_job *job, const struct cn_chain *source)
{
    return CN_LINEAGE(source)->is_known && source->is_complete && !source->is_syncing &&
           !source->is_log_broken && !job->is_incomplete && !source->content.is_relative &&
           content_sum_equal(&job->seen, &source->content.sum);
}

static void end(struct cn_core *core, struct cn_chain *chain, const struct cn_chain *source,
                struct kv_batch *batch)
{
    const struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    /* A member has its own copy of the chain unless its disk went back in time. It must not offer
     * this one as what it served (R34). */
    bool is_complete = is_exact(job, source) && !cn_row_counts_on_me(core, &chain->row);
    struct cn_state_row state = {
        /* An incomplete copy is of no known epoch. Its lsn says that the job has ended. */
        .committed =
            is_complete ? source->settled : (struct origin){.lsn = source->settled.lsn + 1},
        .digest = source->settled_digest,
        .session_floor = source->session_floor,
        .epoch = chain->epoch,
        .is_complete = is_complete,
        .is_syncing = !is_complete,
        /* It lacks the leftovers of the chain's own splits, so it cannot catch up (R66). */
        .trust.is_unverified = job->splits > cn_born_splits(core, chain) && cn_catch_up_is_on(core),
    };
    if (!are_sessions_inherited(source) && chain->session_floor > state.session_floor)
        state.session_floor = chain->session_floor;
    chain->pruned = job->splits;
    chain->content.written_ms = source->content.written_ms;
    cn_state_row_put(batch, chain->id, &state);
    cn_content_write(core, chain, &state, batch);
    if (CN_LINEAGE(source)->is_known)
        cn_lineage_put(chain, CN_LINEAGE(source)->restart_epoch, job->splits, batch);
}

static void next_family(struct cn_rescue_job *job)
{
    bool is_records = job->phase == CN_JOB_RECORDS;
    /* Sessions and tokens come last, and name no chunks. */
    if (cn_twin_family(++job->step) == (is_records ? CN_FAMILY_COUNT : CN_FAMILY_SESSIONS)) {
        job->phase = is_records ? CN_JOB_CHUNKS : CN_JOB_END;
        job->step = 0;
    }
    cn_job_rewind(job, job->phase == CN_JOB_RECORDS ? job->from : job->to);
}

void cn_stale_split_write(struct cn_core *core, struct kv_batch *batch)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    struct cn_chain *chain = cn_chain_get(core, job->to);
    const struct cn_chain *source = cn_chain_get(core, job->from);
    CN_PRESERVED(chain)->folder = 0;
    switch (job->phase) {
    case CN_JOB_BEGIN:
        begin(core, chain, batch);
        break;
    case CN_JOB_DELETE:
        if (!cn_job_delete(core, batch))
            break;
        job->phase = CN_JOB_RECORDS;
        cn_job_rewind(job, job->from);
        break;
    case CN_JOB_RECORDS:
        if (cn_job_records(core, cn_twin_family(job->step), copy_record, batch))
            next_family(job);
        if (cn_counts_write(core, chain, batch) != ERR_OK)
            job->is_incomplete = true;
        break;
    case CN_JOB_CHUNKS:
        if (cn_job_chunks(core, cn_twin_family(job->step), batch))
            next_family(job);
        break;
    case CN_JOB_END:
        end(core, chain, source, batch);
        job->phase = CN_JOB_DONE;
        break;
    case CN_JOB_DONE:
        IMPOSSIBLE("a job that is done writes nothing");
    }
}
