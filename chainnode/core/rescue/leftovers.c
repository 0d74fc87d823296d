#include "chainnode/core/rescue/leftovers.h"

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/replica/heirs.h"
#include "chainnode/core/rescue/rescue_steps.h"
#include "chainnode/core/rescue/set_aside.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/spaces.h"

struct leftover {
    struct cn_object_key name;
    struct cn_object_row row;
};

/* The heir's own stale replica on this disk may have had the same object. */
static bool is_set_aside(const struct cn_core *core, const struct leftover *leftover)
{
    bool is_there = false;
    size_t cursor = 0;
    const struct cn_set_aside *aside;
    while (!is_there && (aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL) {
        if (aside->copy.state == WIRE_COPY_DISCARDING || cn_set_aside_is_unfinished(core, aside))
            continue;
        struct cn_key key = cn_set_aside_key(&aside->copy, &leftover->name, &leftover->row);
        struct buf *value = NULL;
        (void)kv_get(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&key), &value);
        is_there = value != NULL;
        buf_unref(value);
    }
    return is_there;
}

/* A discard holds only for the restarts that the copy was made for. */
static bool is_given_up(const struct cn_core *core, const struct cn_chain *copy,
                        const struct cn_chain *heir)
{
    const struct cn_leftovers *done = CN_LEFTOVERS(copy);
    return done->given_up != 0 && done->given_up == heir->id &&
           done->restarts == cn_heirs_restarts(core, copy);
}

void cn_leftovers_note_discard(struct cn_core *core, const struct wire_copy *discarded)
{
    size_t cursor = 0;
    for (struct cn_chain *chain; (chain = map_next(&core->chains, &cursor, NULL)) != NULL;) {
        struct cn_leftovers *done = CN_LEFTOVERS(chain);
        if (done->copy == discarded->number)
            *done = (struct cn_leftovers){.restarts = done->restarts, .given_up = discarded->chain};
    }
}

static const struct cn_chain *lost_by(const struct cn_core *core, const struct cn_chain *copy,
                                      struct slice key, struct slice value,
                                      struct leftover *leftover)
{
    if (!cn_object_key_decode(key, &leftover->name) ||
        cn_space_of(leftover->name.bucket) != CN_SPACE_OBJECTS)
        return NULL;
    uint64_t bucket = leftover->name.bucket;
    const struct cn_chain *heir = cn_heir_of_key(core, copy, bucket, leftover->name.name);
    if (heir == NULL || is_given_up(core, copy, heir))
        return NULL;
    const struct wire_copy aside = {.flags = WIRE_COPY_INCOMPLETE,
                                    .restart = cn_heir_restart(copy, heir)};
    bool is_lost = aside.restart.epoch != 0 && cn_object_row_decode(value, &leftover->row) &&
                   (leftover->row.kind & CN_VERSION_SHOWN) == 0 &&
                   cn_may_be_lost(core, &aside, bucket, &leftover->row, slice_of(NULL, 0));
    return is_lost && !is_set_aside(core, leftover) ? heir : NULL;
}

const struct cn_chain *cn_leftover_lost_by(const struct cn_core *core, const struct cn_chain *copy,
                                           struct slice key, struct slice value)
{
    struct leftover leftover;
    return lost_by(core, copy, key, value, &leftover);
}

void cn_leftovers_begin(struct cn_core *core, const struct cn_chain *copy,
                        const struct cn_chain *heir)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    *job = (struct cn_rescue_job){.kind = CN_JOB_LEFTOVERS,
                                  .from = copy->id,
                                  .heir = heir->id,
                                  .restarts = cn_heirs_restarts(core, copy)};
    cn_job_rewind(job, job->from);
}

/* The heir may have changed any of these objects after the split, and some leftovers may be gone.
 * So the copy is incomplete, and its position is that of its newest object. */
static void add_copy(struct cn_core *core, const struct cn_chain *source,
                     const struct cn_chain *heir)
{
    struct cn_set_aside *aside = cn_set_aside_add(core);
    aside->copy.chain = heir->id;
    aside->copy.state = WIRE_COPY_DISCARDING;
    aside->copy.flags = WIRE_COPY_INCOMPLETE;
    aside->copy.restart = cn_heir_restart(source, heir);
    aside->splits = heir->row.splits;
    CN_RESCUE(core)->job.to = aside->copy.number;
    TRACE(&core->options.trace, "chain %u: its restart has lost leftovers of chain %u", heir->id,
          source->id);
}

/* The job writes nothing until it has found a lost record, so it can search a full disk. */
static bool take_record(struct cn_core *core, unsigned family, struct slice key, struct slice value,
                        struct kv_batch *batch)
{
    (void)family;
    const struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    const struct cn_chain *source = cn_chain_get(core, job->from);
    struct leftover leftover;
    const struct cn_chain *heir = lost_by(core, source, key, value, &leftover);
    if (heir == NULL || heir->id != job->heir)
        return true;
    if (job->to == 0)
        add_copy(core, source, heir);
    if (job->phase != CN_JOB_RECORDS)
        return true;
    struct cn_set_aside *aside = map_get(&CN_RESCUE(core)->set_aside, job->to);
    cn_set_aside_record(core, &aside->copy, &leftover.name, &leftover.row, value, batch);
    if (origin_compare(leftover.row.version, aside->copy.position) > 0)
        aside->copy.position = leftover.row.version;
    return true;
}

/* A head searches again whenever it meets a lost record that it would delete. It has deleted the
 * records of one search before it begins the next, so it remembers only the last copy. */
static void end(struct cn_core *core)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    struct cn_chain *source = cn_chain_get(core, job->from);
    if (source->role == CN_ROLE_NONE)
        *CN_LEFTOVERS(source) =
            (struct cn_leftovers){.restarts = job->restarts, .next_heir = job->heir + 1};
    else if (map_get(&CN_RESCUE(core)->set_aside, job->to) != NULL)
        *CN_LEFTOVERS(source) = (struct cn_leftovers){.restarts = job->restarts, .copy = job->to};
    job->phase = CN_JOB_DONE;
}

void cn_leftovers_write(struct cn_core *core, struct kv_batch *batch)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    if (job->to == 0) {
        if (cn_job_records(core, CN_FAMILY_OBJECTS, take_record, batch) && job->to == 0)
            end(core);
        return;
    }
    struct cn_set_aside *aside = map_get(&CN_RESCUE(core)->set_aside, job->to);
    switch (job->phase) {
    case CN_JOB_BEGIN:
        cn_set_aside_put(aside, batch);
        job->phase = CN_JOB_RECORDS;
        cn_job_rewind(job, job->from);
        break;
    case CN_JOB_RECORDS:
        if (!cn_job_records(core, CN_FAMILY_OBJECTS, take_record, batch))
            break;
        job->phase = CN_JOB_CHUNKS;
        cn_job_rewind(job, job->to);
        break;
    case CN_JOB_CHUNKS:
        if (cn_job_chunks(core, CN_FAMILY_OBJECTS, batch))
            job->phase = CN_JOB_END;
        break;
    case CN_JOB_END:
        cn_set_aside_finish(core, cn_chain_get(core, job->heir), aside, batch);
        end(core);
        break;
    case CN_JOB_DELETE:
    case CN_JOB_DONE:
        IMPOSSIBLE("not a phase in which this job writes");
    }
}
