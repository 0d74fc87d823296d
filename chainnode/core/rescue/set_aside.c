#include "chainnode/core/rescue/set_aside.h"

#include "base/bytes.h"
#include "base/features.h"
#include "chainnode/core/chunks/attempts.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/replica/lineage.h"
#include "chainnode/core/replica/structs.h"
#include "chainnode/core/rescue/rescue_steps.h"
#include "chainnode/core/rescue/set_aside_intents.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/record_facts.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/spaces.h"
#include "placement/placement.h"

static const unsigned families[] = {CN_FAMILY_OBJECTS, CN_FAMILY_MULTI, CN_FAMILY_UPLOADS};

/* Copies of different histories may then be set aside together, and a higher position does not show
 * that one has all that another has. So `recover` must skip none of them. */
static bool has_several_restarts(const struct cn_row *row, struct origin since)
{
    return row->restarts_count > 1 && row->restarts[row->restarts_count - 2].epoch > since.epoch &&
           !PLANTED(R62_OTHER_HISTORY_COMPLETE);
}

/* The checksum does not show a declared loss (R144). A replica with a lower position may have those
 * records, unless they were given up before the restart's position. */
static bool has_lost_records(struct cn_core *core, struct cn_chain *chain, struct origin since)
{
    struct cn_key from = cn_key_chain(chain->id);
    struct cn_key to = cn_key_chain(chain->id + 1);
    cn_losses_load(core, chain);
    return cn_losses_meet(chain, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to), since);
}

struct cn_set_aside *cn_set_aside_begin(struct cn_core *core, struct cn_chain *chain,
                                        struct wire_restart restart)
{
    struct cn_set_aside *aside = cn_set_aside_add(core);
    bool is_complete = chain->is_complete && !chain->is_syncing && !chain->is_log_broken &&
                       !chain->proof.is_rotten &&
                       !has_several_restarts(&chain->row, restart.position) &&
                       !has_lost_records(core, chain, restart.position);
    aside->copy.chain = chain->id;
    aside->copy.state = WIRE_COPY_MOVING;
    aside->copy.flags = is_complete ? 0 : WIRE_COPY_INCOMPLETE;
    aside->copy.position = chain->settled;
    aside->copy.restart = restart;
    aside->splits = chain->row.splits;
    aside->rest = chain->content.sum;
    aside->has_rest = !chain->content.is_relative;
    TRACE(&core->options.trace, "chain %u: the copy here is ahead of the restart in epoch %llu",
          chain->id, (unsigned long long)restart.epoch);
    return aside;
}

/* The replica's own checksum is deleted when the job begins, and the job may be interrupted. */
static void put_progress(const struct cn_core *core, struct cn_set_aside *aside,
                         struct kv_batch *batch)
{
    const struct cn_sum_row row = {
        .at = aside->copy.position, .sum = aside->rest, .is_relative = !aside->has_rest};
    cn_set_aside_put(aside, batch);
    if (core->stored_level >= FEATURES_RETIRED)
        cn_sum_row_put(batch, aside->copy.number, &row);
}

void cn_set_aside_refilled(const struct cn_core *core, const struct cn_chain *chain,
                           struct kv_batch *batch)
{
    struct cn_set_aside *aside = cn_set_aside_moving(core, chain->id);
    if (aside == NULL)
        return;
    aside->copy.flags &= (uint8_t)~WIRE_COPY_UNREADABLE;
    aside->rest = chain->content.sum;
    aside->has_rest = true;
    put_progress(core, aside, batch);
}

static void load_rest(const struct cn_core *core, struct cn_set_aside *aside)
{
    const struct cn_state_row state = {.committed = aside->copy.position};
    struct cn_sum_row row;
    if (!aside->has_rest && cn_sum_row_get(&core->kv, aside->copy.number, &state, &row) == ERR_OK) {
        aside->rest = row.sum;
        aside->has_rest = !row.is_relative;
    }
}

/* ---- what the chain may have only as stubs whose fragments are gone (R102) ---- */

/* Whether the replica has been in the state from which the chain was restarted. If several restarts
 * count, the copy is flagged as incomplete. */
static bool has_passed_restart(const struct wire_copy *copy)
{
    return (copy->flags & WIRE_COPY_INCOMPLETE) == 0 && !origin_is_none(copy->restart.position) &&
           origin_compare(copy->position, copy->restart.position) >= 0;
}

/* Whether a run from before the restart is being decoded, or a replay has kept its chunks (R101).
 * Also true if that cannot be read. */
static bool has_bytes_of_run(const struct kv *kv, const struct wire_copy *copy, struct id128 upload)
{
    struct cn_chunk_name name = {copy->chain, upload, 0};
    struct kv_scan runs = cn_attempts_scan(kv, CN_CODING_CODED, name);
    struct cn_attempt attempt;
    struct cn_coding_value value;
    struct wire_stub stub;
    bool has_bytes = false;
    while (!has_bytes && cn_attempts_next(&runs, &attempt)) {
        name.index = attempt.first;
        has_bytes = origin_compare(attempt.begun, copy->restart.position) <= 0 &&
                    (!cn_coding_record_decode(runs.value, &value, NULL) || value.is_decoding ||
                     cn_chunk_form_of(kv, name, &stub) != CN_CHUNK_STUB);
        name.index = attempt.end;
    }
    return kv_scan_end(&runs) != ERR_OK || has_bytes || cn_may_have_coded_run(kv, name);
}

/* The chunks stay only where the chain has their bytes or the same stubs. A record that shows a
 * version has to go with it, so its value counts although it owns no chunks. */
static bool may_have_only_chunks(const struct cn_core *core, const struct wire_copy *copy,
                                 uint64_t bucket, const struct cn_object_row *row,
                                 struct slice payload)
{
    if ((row->chunk_count == 0 && row->part_count == 0) ||
        cn_coding_policy(core, bucket).version == 0)
        return false;
    if (!has_passed_restart(copy) ||
        cn_has_decoded_since(&core->kv, copy->chain, copy->restart.position))
        return true;
    struct cn_references references = {.single = {row->upload, row->chunk_count},
                                       .manifest = wire_manifest_of(payload),
                                       .has_manifest = row->part_count != 0};
    struct cn_reference reference;
    while (cn_references_next(&references, &reference))
        if (has_bytes_of_run(&core->kv, copy, reference.upload))
            return true;
    return false;
}

bool cn_may_be_lost(const struct cn_core *core, const struct wire_copy *copy, uint64_t bucket,
                    const struct cn_object_row *row, struct slice payload)
{
    return cn_is_beyond(row->version, copy->restart.position) ||
           may_have_only_chunks(core, copy, bucket, row, payload);
}

/* A part or an open upload may have become an object, and have been coded. Only a salvage finds
 * that object's chunks here. They count as bytes of the copy, but not as an object. */
static bool move_upload(struct cn_core *core, struct cn_set_aside *aside, unsigned family,
                        struct slice key, struct slice value, struct kv_batch *batch)
{
    struct cn_upload_row upload = {0};
    struct cn_multi_key name;
    struct cn_part part;
    if (family == CN_FAMILY_UPLOADS)
        (void)cn_upload_row_decode(value, &upload);
    else if (cn_multi_key_decode(key, &name) && name.number != 0 &&
             cn_part_row_decode(value, &part))
        upload = (struct cn_upload_row){.bucket = name.bucket, .bytes = part.part.size};
    if (upload.bytes == 0 || cn_coding_policy(core, upload.bucket).version == 0 ||
        has_passed_restart(&aside->copy))
        return false;
    struct cn_key moved = CN_RESCUE(core)->job.cursor;
    bytes_put_u32(moved.bytes, aside->copy.number);
    kv_batch_delete(batch, family, key);
    cn_job_put(batch, family, &moved, value);
    aside->copy.bytes += upload.bytes;
    return true;
}

/* ---- the job ---- */

static void note_moved(struct cn_core *core, struct cn_set_aside *aside,
                       const struct content_sum *sum)
{
    content_sum_subtract(&CN_RESCUE(core)->job.seen, sum);
    content_sum_subtract(&aside->rest, sum);
}

struct cn_key cn_set_aside_key(const struct wire_copy *copy, const struct cn_object_key *name,
                               const struct cn_object_row *row)
{
    struct origin made = row->kind != 0 ? row->made : row->version;
    return cn_key_multi(copy->number, name->bucket, name->name,
                        (struct id128){made.epoch, made.lsn});
}

void cn_set_aside_record(struct cn_core *core, struct wire_copy *copy,
                         const struct cn_object_key *name, const struct cn_object_row *row,
                         struct slice value, struct kv_batch *batch)
{
    struct cn_key key = cn_set_aside_key(copy, name, row);
    cn_job_put(batch, CN_FAMILY_OBJECTS, &key, value);
    cn_job_count(core, copy, &key, row);
}

/* Locks and change feeds are not objects, and stay. A record that only shows the newest version is
 * deleted, because that version goes. A kept record goes like the record that it was (R89). */
static bool move_record(struct cn_core *core, unsigned family, struct slice key, struct slice value,
                        struct kv_batch *batch)
{
    struct cn_set_aside *aside = map_get(&CN_RESCUE(core)->set_aside, CN_RESCUE(core)->job.to);
    struct wire_copy *copy = &aside->copy;
    struct cn_object_key name;
    struct cn_object_row row;
    struct cn_row_facts facts;
    struct content_sum sum = {0};
    bool is_of = false;
    if (cn_is_summed(family) && !cn_row_sum(core->content_seed, family, key, value, &facts, &sum))
        return false;
    content_sum_add(&CN_RESCUE(core)->job.seen, &sum);
    if (!cn_record_is_of(core, copy->chain, aside->splits, family, key, value, &is_of))
        return false;
    if (family != CN_FAMILY_OBJECTS) {
        if (is_of && move_upload(core, aside, family, key, value, batch))
            note_moved(core, aside, &sum);
        return true;
    }
    if (!cn_object_key_decode(key, &name) || !cn_object_row_decode(value, &row))
        return false;
    bool is_txn = name.bucket == CN_TXN_BUCKET;
    struct slice payload = slice_of(value.data + row.value_offset, value.length - row.value_offset);
    if (!is_of || (cn_space_of(name.bucket) != CN_SPACE_OBJECTS && !is_txn) ||
        !cn_may_be_lost(core, copy, name.bucket, &row, payload))
        return true;
    if (is_txn && !cn_set_aside_intents(core, aside, name.name, row.version, payload, batch))
        return false;
    kv_batch_delete(batch, family, key);
    note_moved(core, aside, &sum);
    if (!is_txn && (row.kind & CN_VERSION_SHOWN) == 0)
        cn_set_aside_record(core, copy, &name, &row, value, batch);
    return true;
}

/* A store may take corruption for the end of its records, which only the checksum shows (R38). The
 * hidden records count as unreadable, because they may be lost objects and may return. Known gaps
 * and corrupt records explain a difference, which remains after the store has dropped them. */
static void check_rest(struct cn_rescue_job *job, const struct cn_chain *chain,
                       struct cn_set_aside *aside)
{
    if (job->is_incomplete || (aside->has_rest && !content_sum_equal(&job->seen, &aside->rest)))
        aside->copy.flags |= WIRE_COPY_INCOMPLETE;
    if (job->is_incomplete || cn_job_has_gaps(chain))
        aside->has_rest = false;
    if (aside->has_rest && cn_job_has_missed(job, &aside->rest))
        job->is_incomplete = true;
}

/* Open uploads are in no checksum, so they are read only where they may have to be moved. */
static bool next_family(struct cn_core *core, const struct cn_set_aside *aside)
{
    unsigned step = ++CN_RESCUE(core)->job.step;
    return step < ARRAY_COUNT(families) &&
           (families[step] != CN_FAMILY_UPLOADS ||
            (CN_RESCUE(core)->has_policies && !has_passed_restart(&aside->copy)));
}

static void move_records(struct cn_core *core, const struct cn_chain *chain,
                         struct cn_set_aside *aside, struct kv_batch *batch)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    if (!cn_job_records(core, families[job->step], move_record, batch))
        return;
    if (next_family(core, aside)) {
        cn_job_rewind(job, job->from);
        return;
    }
    check_rest(job, chain, aside);
    job->phase = CN_JOB_CHUNKS;
    job->step = 0;
    cn_job_rewind(job, job->to);
}

static void move_chunks(struct cn_core *core, struct kv_batch *batch)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    if (!cn_job_chunks(core, families[job->step], batch))
        return;
    cn_job_rewind(job, job->to);
    if (++job->step == ARRAY_COUNT(families))
        job->phase = CN_JOB_END;
}

void cn_set_aside_finish(struct cn_core *core, struct cn_chain *chain, struct cn_set_aside *aside,
                         struct kv_batch *batch)
{
    if (aside->copy.objects == 0 && aside->copy.bytes == 0) {
        cn_set_aside_remove(core, aside, batch);
        return;
    }
    aside->copy.state = WIRE_COPY_SET_ASIDE;
    cn_set_aside_put(aside, batch);
    cn_alarm(core, chain, "SET_ASIDE",
             "this node has set aside objects that a restart of the chain may have dropped: "
             "catena admin recover brings them back");
}

void cn_set_aside_unreadable(struct cn_core *core, struct cn_chain *chain,
                             struct cn_set_aside *aside)
{
    aside->copy.flags |= WIRE_COPY_UNREADABLE;
    cn_alarm(core, chain, "DAMAGED",
             "some records of the copy that is being set aside cannot be read: see catena admin "
             "set-aside");
}

/* What could not be read stays where it is, so the chain takes no role on this node. Only the
 * checksum proves that the job has seen every record. */
static void end(struct cn_core *core, struct cn_chain *chain, struct cn_set_aside *aside,
                struct kv_batch *batch)
{
    const struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    if (job->is_incomplete || job->has_hidden) {
        aside->has_all_records =
            !job->is_incomplete && aside->has_rest && content_sum_equal(&job->seen, &aside->rest);
        cn_set_aside_unreadable(core, chain, aside);
        return;
    }
    cn_lineage_put(chain, aside->copy.restart.epoch, aside->splits, batch);
    cn_set_aside_finish(core, chain, aside, batch);
}

void cn_set_aside_write(struct cn_core *core, struct kv_batch *batch)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    struct cn_chain *chain = cn_chain_get(core, job->from);
    struct cn_set_aside *aside = map_get(&CN_RESCUE(core)->set_aside, job->to);
    switch (job->phase) {
    case CN_JOB_BEGIN:
        cn_job_mark_incomplete(chain, batch);
        load_rest(core, aside);
        put_progress(core, aside, batch);
        job->phase = CN_JOB_RECORDS;
        cn_job_rewind(job, job->from);
        break;
    case CN_JOB_RECORDS:
        move_records(core, chain, aside, batch);
        put_progress(core, aside, batch);
        break;
    case CN_JOB_CHUNKS:
        move_chunks(core, batch);
        break;
    case CN_JOB_END:
        end(core, chain, aside, batch);
        job->phase = CN_JOB_DONE;
        break;
    case CN_JOB_DELETE:
    case CN_JOB_DONE:
        IMPOSSIBLE("not a phase in which this job writes");
    }
}

void cn_discard_write(struct cn_core *core, struct kv_batch *batch)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    struct cn_set_aside *aside = map_get(&CN_RESCUE(core)->set_aside, job->to);
    if (job->phase == CN_JOB_BEGIN) {
        /* A copy that stopped at unreadable records gives those up too. */
        struct cn_chain *chain = cn_chain_get(core, aside->copy.chain);
        if (chain != NULL && chain->role == CN_ROLE_NONE && chain->is_on_disk &&
            (aside->copy.flags & WIRE_COPY_UNREADABLE) != 0 &&
            (!CN_LINEAGE(chain)->is_known ||
             CN_LINEAGE(chain)->restart_epoch < aside->copy.restart.epoch)) {
            const struct cn_chain *source = cn_split_source(core, chain);
            if (source != NULL)
                CN_COPIED_FROM(chain) = source->id + 1;
            cn_lineage_put(chain, aside->copy.restart.epoch, aside->splits, batch);
        }
        job->phase = CN_JOB_DELETE;
        cn_job_rewind(job, job->to);
    }
    if (!cn_job_delete(core, batch))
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

/* Only a copy whose keys included those of the chain counts: in any other chain a client could have
 * stored other bytes under the same name. */
struct buf *cn_set_aside_chunk(const struct cn_core *core, struct cn_chunk_name name,
                               bool *has_chain)
{
    uint32_t founded = cn_chains_founded(core);
    uint32_t chain = name.chain;
    struct buf *record = NULL;
    size_t cursor = 0;
    const struct cn_set_aside *aside;
    while (founded != 0 && record == NULL &&
           (aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL) {
        if (pl_split_ancestor(founded, chain, aside->splits) != aside->copy.chain)
            continue;
        *has_chain = true;
        name.chain = aside->copy.number;
        struct wire_stub stub; /* R101: it may be outdated */
        if (cn_chunk_form_of(&core->kv, name, &stub) == CN_CHUNK_BYTES)
            (void)cn_chunk_read(&core->kv, name, &record);
    }
    return record;
}
