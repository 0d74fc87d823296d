#include "chainnode/core/rescue/leftovers.h"

#include "chainnode/core/chunks/references.h"
#include "chainnode/core/format/chunk_record.h"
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
    bool is_corrupt; /* `row` is unknown */
};

/* Placeholders and what cannot be read do not count. */
static uint32_t count_chunks(const struct cn_core *core, uint32_t chain, struct cn_reference of)
{
    struct cn_key from = cn_key_chunk(chain, of.upload, 0);
    struct cn_key to = cn_key_chunk(chain, of.upload, of.count);
    struct kv_scan chunks =
        kv_scan_heads(&core->kv, CN_FAMILY_CHUNKS, cn_key_slice(&from), cn_key_slice(&to));
    uint32_t count = 0;
    while (kv_scan_next(&chunks))
        count += kv_scan_length(&chunks) != cn_chunk_placeholder().length ? 1 : 0;
    kv_scan_abandon(&chunks);
    return count;
}

/* A stub may be outdated (R101), so it stands only for a leftover that is absent or is known to be
 * the same stub. Bytes stand for any chunk. */
static bool has_other_stub(const struct cn_core *core, uint32_t copy, uint32_t source,
                           struct cn_reference of)
{
    for (uint32_t index = 0; index < of.count; index++) {
        struct cn_chunk_name name = {copy, of.upload, index};
        struct wire_stub kept;
        struct wire_stub left;
        if (cn_chunk_form_of(&core->kv, name, &kept) != CN_CHUNK_STUB)
            continue;
        name.chain = source;
        enum cn_chunk_form form = cn_chunk_form_of(&core->kv, name, &left);
        bool is_same = form == CN_CHUNK_STUB && wire_stripe_equal(&kept.stripe, &left.stripe);
        if (form != CN_CHUNK_ABSENT && !is_same)
            return true;
    }
    return false;
}

/* A resync brings records before their chunks, so an incomplete copy may have only the record. */
static bool lacks_chunks(const struct cn_core *core, const struct wire_copy *copy, uint32_t source,
                         const struct cn_key *key, struct slice value)
{
    struct cn_references references;
    struct cn_reference reference;
    if (!cn_references_of_record(CN_FAMILY_OBJECTS, cn_key_slice(key), value, &references))
        return false;
    while (cn_references_next(&references, &reference)) {
        if (CN_RESCUE(core)->has_policies && has_other_stub(core, copy->number, source, reference))
            return true;
        if ((copy->flags & WIRE_COPY_INCOMPLETE) == 0)
            continue;
        uint32_t count = count_chunks(core, copy->number, reference);
        if (count < reference.count && count < count_chunks(core, source, reference))
            return true;
    }
    return false;
}

/* The heir's own stale replica on this disk may have had the same object. */
static bool is_set_aside(const struct cn_core *core, const struct cn_chain *source,
                         const struct leftover *leftover)
{
    bool is_there = false;
    size_t cursor = 0;
    const struct cn_set_aside *aside;
    while (!is_there && (aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL) {
        if (aside->copy.state == WIRE_COPY_DISCARDING || cn_set_aside_is_unfinished(core, aside))
            continue;
        struct cn_key key = cn_set_aside_key(&aside->copy, &leftover->name, &leftover->row);
        struct buf *value = NULL;
        enum err err = kv_get(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&key), &value);
        is_there = err == ERR_OK && value != NULL &&
                   !lacks_chunks(core, &aside->copy, source->id, &key, buf_slice(value));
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

void cn_leftovers_note_discard(struct cn_core *core, struct cn_set_aside *discarded)
{
    const struct wire_copy *copy = &discarded->copy;
    size_t cursor = 0;
    for (struct cn_chain *chain; (chain = map_next(&core->chains, &cursor, NULL)) != NULL;) {
        struct cn_leftovers *done = CN_LEFTOVERS(chain);
        if (done->copy == copy->number)
            *done = (struct cn_leftovers){.restarts = done->restarts, .given_up = copy->chain};
        if (!discarded->is_stuck || discarded->source != chain->id)
            continue;
        const struct cn_chain *heir = cn_chain_get(core, copy->chain);
        done->is_resting = false;
        if (heir != NULL && copy->restart.epoch == cn_restart_epoch(heir))
            done->given_up = heir->id;
    }
    discarded->is_stuck = false;
    /* Otherwise the discard would also give up the stale replica of the copy's own chain. */
    if (copy->state != WIRE_COPY_MOVING)
        discarded->copy.flags &= (uint8_t)~WIRE_COPY_UNREADABLE;
}

bool cn_leftovers_are_resting(const struct cn_core *core, const struct cn_chain *head)
{
    const struct cn_leftovers *done = CN_LEFTOVERS(head);
    return done->is_resting && done->restarts == cn_heirs_restarts(core, head);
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
                                    .restart = cn_heir_restart(core, copy, heir)};
    if (aside.restart.epoch == 0)
        return NULL;
    leftover->is_corrupt = !cn_object_row_decode(value, &leftover->row);
    if (leftover->is_corrupt)
        return heir;
    bool is_lost = (leftover->row.kind & CN_VERSION_SHOWN) == 0 &&
                   cn_may_be_lost(core, &aside, bucket, &leftover->row, slice_of(NULL, 0));
    return is_lost && !is_set_aside(core, copy, leftover) ? heir : NULL;
}

const struct cn_chain *cn_leftover_lost_by(const struct cn_core *core, const struct cn_chain *copy,
                                           struct slice key, struct slice value)
{
    struct leftover leftover;
    return lost_by(core, copy, key, value, &leftover);
}

/* A stale replica's checksum shows hidden records, and also covers MULTI. A head's changes during
 * the walk, but a head deletes only records that it has seen. */
static const unsigned families[] = {CN_FAMILY_MULTI, CN_FAMILY_OBJECTS};

static void begin_walk(struct cn_rescue_job *job)
{
    job->step = job->is_of_head ? 1 : 0;
    job->seen.rows = 0;
    job->is_incomplete = false;
    cn_job_rewind(job, job->from);
}

void cn_leftovers_skip(struct cn_core *core, struct cn_chain *copy, const struct cn_chain *heir)
{
    *CN_LEFTOVERS(copy) =
        (struct cn_leftovers){.restarts = cn_heirs_restarts(core, copy), .next_heir = heir->id + 1};
    CN_RESCUE(core)->is_look_due = true;
}

void cn_leftovers_begin(struct cn_core *core, struct cn_chain *copy, const struct cn_chain *heir)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    uint64_t restarts = cn_heirs_restarts(core, copy);
    if (cn_is_head(copy) && cn_set_aside_is_stuck(core, copy, heir)) {
        struct cn_leftovers *done = CN_LEFTOVERS(copy);
        if (done->restarts != restarts)
            *done = (struct cn_leftovers){.restarts = restarts};
        done->is_resting = true;
        return;
    }
    *job = (struct cn_rescue_job){.kind = CN_JOB_LEFTOVERS,
                                  .from = copy->id,
                                  .heir = heir->id,
                                  .restarts = restarts,
                                  .lsn = copy->settled.lsn,
                                  .is_of_head = cn_is_head(copy)};
    begin_walk(job);
}

/* The heir may have changed any of these objects after the split, and some leftovers may be gone.
 * So the copy is incomplete, and its position is that of its newest object. */
static struct cn_set_aside *add_copy(struct cn_core *core, const struct cn_chain *source,
                                     const struct cn_chain *heir)
{
    struct cn_set_aside *aside = cn_set_aside_add(core);
    aside->copy.chain = heir->id;
    aside->copy.state = WIRE_COPY_DISCARDING;
    aside->copy.flags = WIRE_COPY_INCOMPLETE;
    aside->copy.restart = cn_heir_restart(core, source, heir);
    aside->splits = heir->row.splits;
    TRACE(&core->options.trace, "chain %u: its restart has lost leftovers of chain %u", heir->id,
          source->id);
    return aside;
}

/* The job writes nothing until it has found a lost record, so it can search a full disk. */
static bool take_record(struct cn_core *core, unsigned family, struct slice key, struct slice value,
                        struct kv_batch *batch)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    job->seen.rows++;
    if (family != CN_FAMILY_OBJECTS)
        return true;
    const struct cn_chain *source = cn_chain_get(core, job->from);
    struct leftover leftover;
    const struct cn_chain *heir = lost_by(core, source, key, value, &leftover);
    if (heir == NULL || heir->id != job->heir)
        return true;
    if (leftover.is_corrupt)
        return false;
    if (job->to == 0)
        job->to = add_copy(core, source, heir)->copy.number;
    if (job->phase != CN_JOB_RECORDS)
        return true;
    struct cn_set_aside *aside = map_get(&CN_RESCUE(core)->set_aside, job->to);
    cn_set_aside_record(core, &aside->copy, &leftover.name, &leftover.row, value, batch);
    if (origin_compare(leftover.row.version, aside->copy.position) > 0)
        aside->copy.position = leftover.row.version;
    return true;
}

/* True: the walk has ended. */
static bool take_records(struct cn_core *core, struct kv_batch *batch)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    const struct cn_chain *source = cn_chain_get(core, job->from);
    if (!cn_job_records(core, families[job->step], take_record, batch))
        return false;
    cn_job_rewind(job, job->from);
    if (++job->step < ARRAY_COUNT(families))
        return false;
    bool is_unchanged = !job->is_of_head && source->settled.lsn == job->lsn;
    job->has_hidden = is_unchanged ? cn_job_has_hidden(job, source) : job->is_incomplete;
    return true;
}

/* Without any object the copy is only there to be discarded. It is not stored, so that a full disk
 * can have it, and repeated starts do not pile such copies up. */
static void end_stuck(struct cn_core *core, struct cn_chain *source, struct cn_set_aside *aside)
{
    const struct cn_chain *heir = cn_chain_get(core, CN_RESCUE(core)->job.heir);
    if (cn_set_aside_is_stuck(core, source, heir))
        return;
    if (aside == NULL)
        aside = add_copy(core, source, heir);
    aside->copy.state = WIRE_COPY_SET_ASIDE;
    aside->is_stuck = true;
    aside->source = source->id;
    cn_set_aside_unreadable(core, source, aside);
    core->is_beat_wanted = true;
}

/* A head searches again whenever it meets a lost record that it would delete. It has deleted the
 * records of one search before it begins the next, so it remembers only the last copy. A stale
 * replica that has changed during the search is searched again. */
static void end(struct cn_core *core)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    struct cn_chain *source = cn_chain_get(core, job->from);
    struct cn_leftovers *done = CN_LEFTOVERS(source);
    struct cn_set_aside *aside = map_get(&CN_RESCUE(core)->set_aside, job->to);
    if (done->restarts != job->restarts)
        *done = (struct cn_leftovers){.restarts = job->restarts};
    if (job->has_hidden)
        end_stuck(core, source, aside);
    if (source->role != CN_ROLE_NONE && aside != NULL)
        *done = (struct cn_leftovers){.restarts = job->restarts, .copy = job->to};
    else if (source->role == CN_ROLE_NONE && !job->is_of_head && source->settled.lsn == job->lsn)
        *done = (struct cn_leftovers){.restarts = job->restarts, .next_heir = job->heir + 1};
    job->phase = CN_JOB_DONE;
}

void cn_leftovers_write(struct cn_core *core, struct kv_batch *batch)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    if (job->to == 0) {
        if (take_records(core, batch) && job->to == 0)
            end(core);
        return;
    }
    struct cn_set_aside *aside = map_get(&CN_RESCUE(core)->set_aside, job->to);
    switch (job->phase) {
    case CN_JOB_BEGIN:
        cn_set_aside_put(aside, batch);
        job->phase = CN_JOB_RECORDS;
        begin_walk(job);
        break;
    case CN_JOB_RECORDS:
        if (!take_records(core, batch))
            break;
        job->phase = CN_JOB_CHUNKS;
        cn_job_rewind(job, job->to);
        break;
    case CN_JOB_CHUNKS:
        if (cn_job_chunks(core, CN_FAMILY_OBJECTS, batch))
            job->phase = CN_JOB_END;
        break;
    case CN_JOB_END:
        if (aside->copy.objects == 0) /* it stays DISCARDING, because it may have chunks */
            job->to = 0;
        else
            cn_set_aside_finish(core, cn_chain_get(core, job->heir), aside, batch);
        end(core);
        break;
    case CN_JOB_DELETE:
    case CN_JOB_DONE:
        IMPOSSIBLE("not a phase in which this job writes");
    }
}
