#include "chainnode/core/rescue/rescue_steps.h"

#include "base/kv_gap.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/replica/set_aside_table.h"
#include "chainnode/core/resync/old_copy.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/record_facts.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/verified.h"

enum { RECORDS_AT_ONCE = 256, BYTES_AT_ONCE = 524288 };

_Static_assert((int)CN_KEY_BYTES_MAX < (int)KV_GAP_KEY_BYTES, "a gap can begin behind any key");

static bool has_room(const struct kv_batch *batch, unsigned records)
{
    return records < RECORDS_AT_ONCE && (records == 0 || batch->bytes < BYTES_AT_ONCE);
}

/* Corruption costs what cannot be read; any other error is that of a lost disk (case 40). */
static void note_error(struct cn_core *core, enum err err)
{
    if (err == ERR_CORRUPT)
        CN_RESCUE(core)->job.is_incomplete = true;
    else if (err != ERR_OK)
        cn_disk_failed(core, err);
}

void cn_job_rewind(struct cn_rescue_job *job, uint32_t chain)
{
    job->cursor = cn_key_chain(chain);
    job->upload = 0;
    job->chunk = 0;
}

bool cn_job_has_gaps(const struct cn_chain *chain)
{
    return chain->lost.salvaged.count > 0 || chain->lost.is_tainted;
}

bool cn_job_has_missed(const struct cn_rescue_job *job, const struct content_sum *sum)
{
    return (int64_t)(sum->rows - job->seen.rows) > 0;
}

bool cn_job_has_hidden(const struct cn_rescue_job *job, const struct cn_chain *source)
{
    return job->is_incomplete || (!source->content.is_relative && !cn_job_has_gaps(source) &&
                                  cn_job_has_missed(job, &source->content.sum));
}

void cn_job_count(struct cn_core *core, struct wire_copy *copy, const struct cn_key *key,
                  const struct cn_object_row *row)
{
    struct buf *record;
    enum err err = kv_get(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(key), &record);
    note_error(core, err == ERR_CORRUPT ? ERR_OK : err);
    if (record == NULL) {
        copy->objects++;
        copy->bytes += row->size;
        copy->locked += row->protection != 0 ? 1 : 0;
    }
    buf_unref(record);
}

void cn_job_put(struct kv_batch *batch, unsigned family, const struct cn_key *key,
                struct slice value)
{
    struct buf *payload = buf_copy(value);
    kv_batch_put(batch, family, cn_key_slice(key), slice_of(NULL, 0), payload);
    buf_unref(payload);
}

void cn_job_mark_incomplete(struct cn_chain *chain, struct kv_batch *batch)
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
    CN_COPIED_FROM(chain) = 0;
    cn_chain_changed(chain);
}

bool cn_job_delete(struct cn_core *core, struct kv_batch *batch)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    for (; CN_FAMILY_META + 1 + job->step < CN_FAMILY_COUNT; job->step++) {
        unsigned family = CN_FAMILY_META + 1 + job->step;
        bool has_more = false;
        enum err err = ERR_OK;
        if (family != CN_FAMILY_PENDING)
            err = cn_rows_delete_some(core, job->to, family, &job->cursor, batch, &has_more);
        note_error(core, err);
        if (has_more && err == ERR_OK)
            return false;
        cn_job_rewind(job, job->to);
    }
    job->step = 0;
    return true;
}

/* The first key at or above `key` that a record can have. */
static void set_start(struct cn_key *start, struct slice key)
{
    start->length = key.length < sizeof start->bytes ? key.length : sizeof start->bytes;
    memcpy(start->bytes, key.data, start->length);
    if (start->length == key.length)
        return;
    while (start->length > 1 && start->bytes[start->length - 1] == UINT8_MAX)
        start->length--;
    start->bytes[start->length - 1]++;
}

/* Up to the end, a stop or a corrupt block. Moves *next behind each record that it has passed. */
static enum err walk_to_gap(struct cn_core *core, struct cn_walk *walk, struct kv_gap_key *next,
                            struct slice end)
{
    struct cn_key from;
    set_start(&from, kv_gap_key_slice(next));
    struct kv_iterator *rows = kv_iterate(&core->kv, walk->family, cn_key_slice(&from), end);
    struct slice key;
    struct slice value;
    while (!walk->is_stopped) {
        bool is_read = kv_iterator_next(&core->kv, rows, &key, &value);
        if (!is_read && !kv_iterator_pass_damaged(&core->kv, rows, &key))
            break;
        if ((!is_read && !walk->takes_corrupt) || key.length > sizeof walk->cursor->bytes) {
            walk->has_skipped = true;
        } else {
            set_start(walk->cursor, key);
            walk->is_stopped =
                !walk->take(core, key, is_read ? value : slice_of(NULL, 0), walk->context);
        }
        kv_gap_key_after(key, next);
    }
    enum err err = kv_iterator_err(&core->kv, rows);
    core->kv.ops->iterator_free(rows);
    return err;
}

enum err cn_walk_readable(struct cn_core *core, uint32_t chain, struct cn_walk *walk)
{
    struct cn_key end_key = cn_key_chain(chain + 1);
    struct slice end = cn_key_slice(&end_key);
    struct kv_gap_key next = {.length = walk->cursor->length};
    memcpy(next.bytes, walk->cursor->bytes, next.length);
    for (unsigned gaps = 0;; gaps++) {
        enum err err = walk_to_gap(core, walk, &next, end);
        if (err == ERR_OK && walk->checks_end && !walk->is_stopped &&
            kv_gap_is_hidden(&core->kv, walk->family, kv_gap_key_slice(&next), end))
            walk->has_skipped = true;
        if (err != ERR_CORRUPT)
            return err;
        walk->has_skipped = true;
        if (walk->is_stopped || gaps == CN_GAPS_MAX)
            return ERR_OK;
        struct kv_gap_key from = next;
        err = kv_gap_end(&core->kv, walk->family, kv_gap_key_slice(&from), end, &next);
        if (err != ERR_OK || slice_equal(kv_gap_key_slice(&next), end))
            return err;
    }
}

/* From the job's cursor on. True: it has reached the end. */
static bool walk(struct cn_core *core, uint32_t chain, unsigned family, cn_walk_take take,
                 void *context)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    const struct cn_chain *source = chain == job->from ? cn_chain_get(core, chain) : NULL;
    /* No replica checksum says how many records there are. One that serves may gain some. */
    bool is_uncounted = source != NULL && source->content.is_relative && !cn_is_serving(source);
    struct cn_walk records = {.family = family,
                              .checks_end = is_uncounted && cn_is_summed(family),
                              .cursor = &job->cursor,
                              .take = take,
                              .context = context,
                              .takes_corrupt = job->kind == CN_JOB_LEFTOVERS};
    note_error(core, cn_walk_readable(core, chain, &records));
    job->is_incomplete = job->is_incomplete || records.has_skipped;
    return !records.is_stopped;
}

struct work {
    unsigned family;
    cn_job_visit visit;
    struct kv_batch *batch;
    unsigned records; /* read for this batch */
};

static bool take_record(struct cn_core *core, struct slice key, struct slice value, void *context)
{
    struct work *work = context;
    if (!has_room(work->batch, work->records++))
        return false;
    if (!work->visit(core, work->family, key, value, work->batch))
        CN_RESCUE(core)->job.is_incomplete = true;
    return true;
}

bool cn_job_records(struct cn_core *core, unsigned family, cn_job_visit visit,
                    struct kv_batch *batch)
{
    struct work work = {.family = family, .visit = visit, .batch = batch};
    return walk(core, CN_RESCUE(core)->job.from, family, take_record, &work);
}

static bool has_chunk(struct cn_core *core, const struct cn_key *key)
{
    struct buf *chunk;
    enum err err = kv_get(&core->kv, CN_FAMILY_CHUNKS, cn_key_slice(key), &chunk);
    note_error(core, err == ERR_CORRUPT ? ERR_OK : err);
    bool is_there = chunk != NULL && !slice_equal(buf_slice(chunk), cn_chunk_placeholder());
    buf_unref(chunk);
    return is_there;
}

/* A set-aside job finds chunks missing that it moved before a crash. Recovery notices those that
 * are really gone. A split leaves a placeholder for a chunk that it cannot read, and the repair
 * fetches that from other nodes (R59). But an unreadable chunk may be the last copy, and may become
 * readable again, so it counts like an unreadable record. False: a leftover has such a chunk. */
static bool take_chunk(struct cn_core *core, struct id128 upload, uint32_t index,
                       struct kv_batch *batch)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    struct cn_key from = cn_key_chunk(job->from, upload, index);
    struct cn_key to = cn_key_chunk(job->to, upload, index);
    struct buf *chunk;
    enum err err = kv_get(&core->kv, CN_FAMILY_CHUNKS, cn_key_slice(&from), &chunk);
    if (job->is_merging && chunk == NULL && (err == ERR_OK || has_chunk(core, &to))) {
        note_error(core, err); /* the source has purged the chunks of objects that it has deleted */
        return true;
    }
    if (err == ERR_CORRUPT && !has_chunk(core, &to)) {
        job->has_hidden = true;
        if (job->kind == CN_JOB_LEFTOVERS)
            return false;
    }
    if (err == ERR_CORRUPT && job->kind == CN_JOB_SPLIT && cn_repair_is_on(core))
        chunk = buf_copy(cn_chunk_placeholder());
    if (chunk == NULL) {
        if (job->kind == CN_JOB_SPLIT || err != ERR_CORRUPT)
            note_error(core, err == ERR_OK && job->kind == CN_JOB_SPLIT ? ERR_CORRUPT : err);
        return true;
    }
    if (!slice_equal(buf_slice(chunk), cn_chunk_placeholder()) || !has_chunk(core, &to))
        kv_batch_put(batch, CN_FAMILY_CHUNKS, cn_key_slice(&to), slice_of(NULL, 0), chunk);
    if (job->kind == CN_JOB_SET_ASIDE)
        kv_batch_delete(batch, CN_FAMILY_CHUNKS, cn_key_slice(&from));
    buf_unref(chunk);
    return true;
}

/* The source deletes what a copy has, and the next search skips it. So an object without all its
 * chunks leaves the copy again. */
static void take_back(struct cn_core *core, struct slice key, struct slice value,
                      struct kv_batch *batch)
{
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    struct cn_set_aside *aside = map_get(&CN_RESCUE(core)->set_aside, job->to);
    struct cn_object_row row;
    job->upload = 0;
    job->chunk = 0;
    if (!cn_object_row_decode(value, &row))
        return;
    kv_batch_delete(batch, CN_FAMILY_OBJECTS, key);
    aside->copy.objects--;
    aside->copy.bytes -= row.size;
    aside->copy.locked -= row.protection != 0 ? 1 : 0;
}

static bool take_chunks(struct cn_core *core, struct slice key, struct slice value, void *context)
{
    struct work *work = context;
    struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    struct cn_references references;
    struct cn_reference reference;
    if (!has_room(work->batch, work->records))
        return false;
    bool is_decoded = cn_references_of_record(work->family, key, value, &references);
    for (uint32_t i = 0; is_decoded && cn_references_next(&references, &reference); i++) {
        if (i < job->upload)
            continue;
        for (; job->chunk < reference.count; job->chunk++) {
            if (!has_room(work->batch, work->records++))
                return false;
            if (!take_chunk(core, reference.upload, job->chunk, work->batch)) {
                take_back(core, key, value, work->batch);
                return true;
            }
        }
        job->upload++;
        job->chunk = 0;
    }
    note_error(core, is_decoded && !references.is_corrupt ? ERR_OK : ERR_CORRUPT);
    work->records++;
    job->upload = 0;
    return true;
}

bool cn_job_chunks(struct cn_core *core, unsigned family, struct kv_batch *batch)
{
    struct work work = {.family = family, .batch = batch};
    return walk(core, CN_RESCUE(core)->job.to, family, take_chunks, &work);
}
