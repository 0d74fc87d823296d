#include "chainnode/core/split/twin.h"

#include "base/bytes.h"
#include "base/features.h"
#include "base/hash.h"
#include "base/kv_gap.h"
#include "chainnode/core/chunks/purge.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/chunks/release.h"
#include "chainnode/core/chunks/structs.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/objects/load.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/resync/old_copy.h"
#include "chainnode/core/resync/sync_pace.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/read_time.h"
#include "chainnode/core/state/record_facts.h"
#include "chainnode/core/state/rows_log.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/state/twin_state.h"
#include "chainnode/core/types/spaces.h"
#include "placement/placement.h"

/* At most 25,600 rows and 50 MiB a second. */
enum {
    ROWS_MIN = 16,
    ROWS_MAX = 256,
    BYTES_PER_ROW = 2048,
    PAUSE_US = 10000,
    FAILURES_MAX = 3,
    AGAIN_US = 1000000
};

/* An item of cn_twin.taken. */
struct taken {
    struct list_node node;
    struct cn_reference chunks;
};

/* ---- beginning and end ---- */

/* The next chain to be split, if this node serves it. Its row says whether that has happened
 * already: the map may be older than the row (R5). */
static struct cn_chain *wanted(const struct cn_core *core)
{
    if (core->chains_wanted <= core->chain_count || core->chain_count == 0 ||
        core->features < FEATURES_SPLITS)
        return NULL;
    uint32_t founded = cn_chains_founded(core);
    struct cn_chain *chain = cn_chain_get(core, pl_split_parent(founded, core->chain_count));
    const struct cn_chain *half = cn_chain_get(core, core->chain_count);
    if (chain == NULL || !cn_is_serving(chain) || chain->is_halted || cn_lacks_records(chain) ||
        chain->content.is_relative ||
        (half != NULL && (half->row.epoch != 0 || half->is_undeletable)) ||
        chain->row.splits != pl_splits(founded, core->chain_count, chain->id))
        return NULL;
    return chain;
}

/* What is on the disk under that number is of an earlier attempt: no chain has it yet. */
static void begin(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_chain *half = cn_chain_make(core, core->chain_count);
    if (half->stores_in_flight > 0)
        return;
    struct cn_twin *twin = mem_calloc(1, sizeof *twin);
    *twin = (struct cn_twin){
        .half = half,
        .begun_lsn = chain->applied.lsn,
        .is_swept = !half->is_on_disk,
        .cursor = cn_key_chain(half->is_on_disk ? half->id : chain->id),
        .due_us = core->now_us,
        .stream = ++core->sync_counter,
    };
    list_init(&twin->taken);
    chain->twin = twin;
    core->splitting = chain;
    cn_content_begin(core, half);
    cn_purges_forget(core, half->id);
    half->is_half = true;
    half->is_on_disk = true;
    half->is_complete = false;
    half->is_syncing = true;
    chain->is_state_dirty = true; /* no row of the half is on the disk without its state */
    cn_chain_touch(core, chain);
    TRACE(&core->options.trace,
          "chain %u epoch %llu: the upper half of its range is prepared as "
          "chain %u",
          chain->id, (unsigned long long)chain->epoch, half->id);
}

void cn_twin_free(struct cn_twin *twin)
{
    if (twin == NULL)
        return;
    LIST_FOREACH_SAFE (node, &twin->taken)
        mem_free(CONTAINER_OF(node, struct taken, node));
    mem_free(twin);
}

void cn_twin_end(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_twin *twin = chain->twin;
    if (twin == NULL)
        return;
    struct cn_chain *half = twin->half;
    chain->twin = NULL;
    core->splitting = NULL;
    cn_twin_free(twin);
    half->is_half = false;
    half->is_state_dirty = false;
    cn_chain_changed(chain);
    if (half->stores_in_flight > 0)
        return; /* then it is read again */
    (void)cn_check_read(core, cn_load_summary(core, half));
}

/* A chain that was ready here is not split, time and again: perhaps this twin is the one that
 * differs from the others. */
static bool is_worn_out(const struct cn_core *core, struct cn_chain *chain)
{
    struct cn_twin *twin = chain->twin;
    if (twin->again_us != 0)
        return twin->again_us <= core->now_us;
    if (twin->told_epoch == 0 || chain->epoch <= twin->told_epoch || chain->row.frozen)
        return false;
    twin->told_epoch = 0;
    return ++twin->failures == FAILURES_MAX;
}

void cn_twin_tick(struct cn_core *core)
{
    if (core->splitting == NULL && core->chains_wanted == 0)
        return;
    struct cn_chain *chain = wanted(core);
    if (core->splitting == chain && (chain == NULL || !is_worn_out(core, chain)))
        return;
    if (core->splitting != NULL)
        cn_twin_end(core, core->splitting);
    /* What was said of a frozen chain may have been counted on: it stays as it is on the disk. */
    if (chain != NULL && !chain->row.frozen)
        begin(core, chain);
}

/* ---- what one entry writes ---- */

static bool is_upper(const struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                     struct slice key)
{
    return cn_is_chain_wide(bucket) ||
           cn_record_chain(bucket, key, cn_chains_founded(core), chain->row.splits + 1) ==
               chain->twin->half->id;
}

void cn_twin_look(const struct cn_core *core, struct cn_chain *chain,
                  const struct cn_update *update)
{
    if (chain->twin != NULL && chain->twin->is_swept)
        chain->twin->is_following =
            update->key.length > 0 && is_upper(core, chain, update->bucket, update->key);
}

/* Sessions and tokens are for all keys. Who drops an upload may name another key than its own. */
static bool is_followed(const struct cn_twin *twin, const struct cn_update *update,
                        const struct kv_op *op)
{
    if (op->family == CN_FAMILY_META || op->family == CN_FAMILY_PENDING)
        return false;
    if (op->family != CN_FAMILY_SESSIONS && op->family != CN_FAMILY_TOKENS &&
        !cn_update_has(update, CN_ANY_KEY) && !cn_twin_gets(twin, op->family, op->key))
        return false;
    /* Chunks have no turn of their own; and what a purge finds is not missed by anybody. */
    return op->kind != KV_OP_PUT || op->family == CN_FAMILY_CHUNKS ||
           op->family == CN_FAMILY_PURGE || cn_twin_has(twin, op->family, op->key);
}

static void follow(struct cn_core *core, const struct cn_twin *twin, struct kv_batch *batch,
                   const struct kv_op *op)
{
    struct cn_key key = cn_key_in_chain(twin->half->id, op->key);
    if (op->kind == KV_OP_DELETE_RANGE) {
        struct cn_key end = cn_key_in_chain(twin->half->id, op->value);
        kv_batch_delete_range(batch, op->family, cn_key_slice(&key), cn_key_slice(&end));
        return;
    }
    if (op->kind != KV_OP_PUT) {
        kv_batch_delete(batch, op->family, cn_key_slice(&key));
        return;
    }
    kv_batch_put(batch, op->family, cn_key_slice(&key), op->value, op->payload);
    if (op->family == CN_FAMILY_PURGE)
        (void)cn_purge_adopt(core, cn_key_slice(&key), op->value);
}

void cn_twin_follow(struct cn_core *core, struct cn_chain *chain, const struct cn_update *update,
                    struct kv_batch *batch, size_t from)
{
    struct cn_twin *twin = chain->twin;
    if (twin == NULL || !twin->is_swept)
        return;
    size_t end = batch->count;
    bool is_left = PLANTED(R50_PROMISE_NOT_KEPT) && twin->is_whole;
    for (size_t i = from; i < end && !is_left; i++) {
        struct kv_op op = batch->ops[i]; /* the array may move */
        if (is_followed(twin, update, &op))
            follow(core, twin, batch, &op);
    }
    twin->is_following = false;
}

/* Chunks of older entries are copied with their records: they may have been repaired since. */
void cn_twin_write_chunks(const struct cn_chain *chain, const struct cn_entry *entry,
                          struct kv_batch *batch)
{
    const struct cn_twin *twin = chain->twin;
    if (twin == NULL || !twin->is_following || entry->update.origin.lsn <= twin->begun_lsn)
        return;
    struct cn_entry copy = *entry;
    copy.update.chain = twin->half->id;
    if (cn_update_has(&copy.update, CN_CARRIES_CHUNK))
        cn_chunk_write(&copy, batch);
    cn_spill_write(&copy, batch);
}

void cn_twin_note_takeover(struct cn_twin *twin, const struct cn_entry *entry)
{
    const struct cn_update *update = &entry->update;
    if (!cn_update_takes_over(update) || !twin->is_swept || !twin->is_following ||
        cn_twin_family(twin->step) != CN_FAMILY_OBJECTS || PLANTED(R178_CHILD_LACKS_CHUNKS))
        return;
    struct cn_key key = cn_key_object(update->chain, update->bucket, update->key);
    if (!cn_twin_has(twin, CN_FAMILY_OBJECTS, cn_key_slice(&key)))
        return;
    struct cn_object_state value;
    cn_object_state_of(entry, &value);
    struct cn_references references = cn_references_of_value(&value);
    struct cn_reference reference;
    while (cn_references_next(&references, &reference)) {
        struct taken *taken = mem_calloc(1, sizeof *taken);
        taken->chunks = reference;
        list_append(&twin->taken, &taken->node);
    }
    cn_object_state_release(&value);
}

/* ---- copying ---- */

/* What one step has passed. */
struct budget {
    const struct cn_core *core;
    uint64_t until_us;
    size_t rows;
    size_t bytes;
    bool is_spent;
};

static bool has_passed(const struct budget *budget, size_t rows)
{
    return budget->rows >= rows || budget->bytes >= rows * BYTES_PER_ROW;
}

/* Clients wait for a step's reads (D269). But each step waits for a commit, so none is tiny. */
static void spend(struct budget *budget, size_t bytes)
{
    budget->rows++;
    budget->bytes += bytes;
    if (has_passed(budget, ROWS_MAX) ||
        (has_passed(budget, ROWS_MIN) && cn_read_is_late(budget->core, budget->until_us)))
        budget->is_spent = true;
}

/* Every row that is passed is counted, so that the end shows whether the store has hidden some. */
static bool see_row(const struct cn_core *core, struct cn_twin *twin, unsigned family,
                    struct slice key, struct slice value)
{
    struct content_sum sum;
    struct cn_row_facts row;
    if (!cn_is_summed(family))
        return true;
    /* A corrupt record is repaired first, while stale replicas still have both halves. */
    if (!cn_row_sum(core->content_seed, family, key, value, &row, &sum) ||
        !cn_record_is_intact(family, key, value))
        return false;
    content_sum_add(&twin->seen, &sum);
    return true;
}

/* As a payload: so a store that keeps large values apart does that here too. */
static void put_copy(const struct cn_twin *twin, unsigned family, struct slice key,
                     struct slice value, struct kv_batch *batch)
{
    struct cn_key copy = cn_key_in_chain(twin->half->id, key);
    struct buf *payload = buf_copy(value);
    kv_batch_put(batch, family, cn_key_slice(&copy), slice_of(NULL, 0), payload);
    buf_unref(payload);
}

static bool copy_row(struct cn_core *core, struct cn_twin *twin, unsigned family, struct slice key,
                     struct slice value, struct kv_batch *batch)
{
    put_copy(twin, family, key, value, batch);
    if (family == CN_FAMILY_OBJECTS)
        cn_release_follow_attempt(core, key, twin->half->id, batch);
    if (!cn_is_summed(family))
        return true;
    struct cn_key copy = cn_key_in_chain(twin->half->id, key);
    struct content_sum sum;
    struct cn_row_facts row;
    if (!cn_row_sum(core->content_seed, family, cn_key_slice(&copy), value, &row, &sum))
        return false;
    cn_counts_row(core, twin->half, family, cn_key_slice(&copy), row.bytes, true);
    content_sum_add(&twin->half->content.sum, &sum);
    return true;
}

/* Rows behind the cursor, up to one that names chunks. */
static enum err copy_rows(struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch,
                          struct budget *budget)
{
    struct cn_twin *twin = chain->twin;
    unsigned family = cn_twin_family(twin->step);
    struct cn_key end = cn_key_chain(chain->id + 1);
    struct kv_scan rows =
        kv_scan_begin(&core->kv, family, cn_key_slice(&twin->cursor), cn_key_slice(&end));
    while (!budget->is_spent && !twin->has_value && kv_scan_next(&rows)) {
        if (slice_equal(rows.key, cn_key_slice(&twin->cursor)))
            continue;
        bool is_taken;
        if (rows.key.length > sizeof twin->cursor.bytes ||
            !cn_record_is_of(core, twin->half->id, chain->row.splits + 1, family, rows.key,
                             rows.value, &is_taken) ||
            !see_row(core, twin, family, rows.key, rows.value) ||
            (is_taken && !copy_row(core, twin, family, rows.key, rows.value, batch))) {
            rows.err = ERR_CORRUPT;
            break;
        }
        cn_key_set(&twin->cursor, rows.key);
        spend(budget, is_taken ? rows.key.length + rows.value.length : 1);
        twin->has_value = is_taken && family != CN_FAMILY_SESSIONS && family != CN_FAMILY_TOKENS;
        twin->value = 0;
        twin->chunk.length = 0;
    }
    bool is_end = !budget->is_spent && !twin->has_value;
    enum err err = kv_scan_end(&rows);
    if (err == ERR_OK && is_end) {
        twin->step++;
        twin->cursor = cn_key_chain(chain->id);
    }
    return err;
}

/* Chunks of one upload, as far as the budget goes: at least `required`, without a gap. Those beyond
 * the reference are of pending entries. */
static enum err copy_upload(struct cn_core *core, const struct cn_chain *chain,
                            struct cn_reference chunks, uint32_t required, struct kv_batch *batch,
                            struct budget *budget)
{
    struct cn_twin *twin = chain->twin;
    struct id128 id = chunks.upload;
    struct cn_key from = cn_key_upload(chain->id, id);
    /* Another value may have taken the place of the one that was begun. */
    if (twin->chunk.length == 0 ||
        !slice_starts_with(cn_key_slice(&twin->chunk), cn_key_slice(&from)))
        twin->chunk = cn_key_chunk(chain->id, id, 0);
    uint32_t next = bytes_get_u32(twin->chunk.bytes + 20);
    struct cn_key to = cn_key_chunk(chain->id, id, next > chunks.count ? next : chunks.count);
    struct kv_scan rows =
        kv_scan_begin(&core->kv, CN_FAMILY_CHUNKS, cn_key_slice(&twin->chunk), cn_key_slice(&to));
    while (!budget->is_spent && cn_bad_scan_next(core, &rows)) {
        bool is_chunk = rows.key.length == CN_CHUNK_KEY_BYTES;
        if (!is_chunk || bytes_get_u32(rows.key.data + 20) != next) {
            rows.err = is_chunk ? ERR_NOT_FOUND : ERR_CORRUPT;
            break;
        }
        put_copy(twin, CN_FAMILY_CHUNKS, rows.key, rows.value, batch);
        twin->chunk = cn_key_chunk(chain->id, id, ++next);
        spend(budget, rows.value.length);
    }
    bool is_end = !budget->is_spent;
    enum err err = kv_scan_end(&rows);
    if (err == ERR_OK && is_end && next < required)
        err = ERR_NOT_FOUND;
    if (err == ERR_OK && is_end) {
        twin->value++;
        twin->chunk.length = 0;
    }
    return err;
}

/* The row at the cursor is read again: if it is gone, or names others, then somebody else names
 * these chunks, whose turn comes, or nobody does. */
static enum err copy_chunks(struct cn_core *core, const struct cn_chain *chain,
                            struct kv_batch *batch, struct budget *budget)
{
    struct cn_twin *twin = chain->twin;
    unsigned family = cn_twin_family(twin->step);
    struct buf *value = NULL;
    struct cn_references references = {0};
    struct kv_rest rest;
    enum err err = kv_get_head(&core->kv, family, cn_key_slice(&twin->cursor), &value, &rest);
    if (err == ERR_OK && value != NULL &&
        !cn_references_of_record(family, cn_key_slice(&twin->cursor), buf_slice(value),
                                 &references))
        err = ERR_CORRUPT;
    struct cn_reference reference;
    bool has_more = err == ERR_OK && value != NULL;
    for (uint32_t i = 0; has_more && i < twin->value; i++)
        has_more = cn_references_next(&references, &reference);
    while (has_more && err == ERR_OK && !budget->is_spent) {
        has_more = cn_references_next(&references, &reference);
        if (has_more)
            err = copy_upload(core, chain, reference, reference.count, batch, budget);
    }
    if (references.is_corrupt)
        err = ERR_CORRUPT;
    twin->has_value = has_more;
    buf_unref(value);
    return err;
}

/* The upload may have been released since, and even purged. The child has then got the order too,
 * and might have carried it out already. */
static enum err copy_taken(struct cn_core *core, const struct cn_chain *chain,
                           struct kv_batch *batch, struct budget *budget)
{
    struct cn_twin *twin = chain->twin;
    struct taken *taken = CONTAINER_OF(list_first(&twin->taken), struct taken, node);
    bool is_released = cn_is_released(core, chain->id, taken->chunks.upload);
    twin->value = 0;
    enum err err = is_released ? ERR_OK : copy_upload(core, chain, taken->chunks, 0, batch, budget);
    if (is_released || twin->value > 0) {
        list_remove(&taken->node);
        mem_free(taken);
        spend(budget, 0);
    }
    return err;
}

static enum err copy(struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch)
{
    struct cn_twin *twin = chain->twin;
    struct budget budget = {.core = core, .until_us = cn_read_until_us(core)};
    enum err err = ERR_OK;
    while (err == ERR_OK && !budget.is_spent && cn_twin_family(twin->step) != CN_FAMILY_COUNT) {
        if (twin->has_value)
            err = copy_chunks(core, chain, batch, &budget);
        else if (!list_is_empty(&twin->taken))
            err = copy_taken(core, chain, batch, &budget);
        else
            err = copy_rows(core, chain, batch, &budget);
    }
    if (err != ERR_OK || cn_twin_family(twin->step) != CN_FAMILY_COUNT)
        return err;
    if (!content_sum_equal(&twin->seen, &chain->content.sum))
        return ERR_NOT_FOUND;
    twin->is_whole = true;
    twin->half->is_complete = true;
    twin->half->is_syncing = false;
    chain->is_state_dirty = true; /* both states, synced */
    cn_chain_touch(core, chain);
    TRACE(&core->options.trace, "chain %u epoch %llu: chain %u is whole here and follows it",
          chain->id, (unsigned long long)chain->epoch, twin->half->id);
    return ERR_OK;
}

/* Before the first row of this attempt: rows that are there and that the chain has no more would
 * come back with it. */
static enum err sweep(struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch)
{
    struct cn_twin *twin = chain->twin;
    struct cn_chain *half = twin->half;
    unsigned family = CN_FAMILY_META + 1 + twin->step;
    if (twin->step == 0) {
        struct cn_key from = cn_key_chain(half->id);
        struct cn_key to = cn_key_chain(half->id + 1);
        struct cn_key sum = cn_key_sum(half->id);
        kv_batch_delete_range(batch, CN_FAMILY_PENDING, cn_key_slice(&from), cn_key_slice(&to));
        cn_counts_delete(half->id, batch);
        kv_batch_delete(batch, CN_FAMILY_META, cn_key_slice(&sum));
    }
    bool has_more = false;
    enum err err = ERR_OK;
    if (family != CN_FAMILY_PENDING && !PLANTED(R50_OLD_TWIN_KEPT))
        err = cn_rows_delete_some(core, half->id, family, &twin->cursor, batch, &has_more);
    if (err != ERR_OK || has_more)
        return err;
    twin->cursor = cn_key_chain(half->id);
    if (CN_FAMILY_META + 1 + ++twin->step < CN_FAMILY_COUNT)
        return ERR_OK;
    twin->step = 0;
    twin->cursor = cn_key_chain(chain->id);
    twin->is_swept = true;
    twin->begun_lsn = chain->applied.lsn;
    return ERR_OK;
}

/* What the store shows is all that was applied: so a row that is copied is never older than what
 * was written for the twin before it. */
static bool is_at_rest(const struct cn_chain *chain)
{
    return chain->settled.lsn >= chain->twin->begun_lsn &&
           (chain->apply_emitted == chain->settled.lsn || PLANTED(R50_OLDER_ROW_COPIED));
}

uint64_t cn_twin_due_us(const struct cn_core *core)
{
    const struct cn_chain *chain = core->splitting;
    if (chain == NULL || chain->twin->is_whole || core->is_full || chain->is_halted ||
        (chain->twin->is_swept && !is_at_rest(chain)))
        return UINT64_MAX;
    return chain->twin->due_us;
}

bool cn_twin_waits(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_twin *twin = chain->twin;
    return twin != NULL && twin->is_swept && !twin->is_whole && !core->is_full &&
           chain->apply_emitted >= twin->begun_lsn && twin->due_us <= core->now_us &&
           chain->apply_emitted != chain->settled.lsn && !PLANTED(R50_OLDER_ROW_COPIED);
}

/* Whether the values that follow the cursor are in memory. If not, another thread loads them. */
static bool is_read_ahead(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_twin *twin = chain->twin;
    struct kv_gap_key next;
    kv_gap_key_after(cn_key_slice(&twin->cursor), &next);
    return cn_pace_is_read_ahead(core, chain, twin->stream, cn_twin_family(twin->step),
                                 cn_key_slice(&twin->cursor), kv_gap_key_slice(&next));
}

void cn_twin_copy(struct cn_core *core, struct cn_job_batch *out)
{
    struct kv_batch *batch = out->batch;
    if (cn_twin_due_us(core) > core->now_us)
        return;
    struct cn_chain *chain = core->splitting;
    struct cn_twin *twin = chain->twin;
    twin->due_us = core->now_us + PAUSE_US;
    if (twin->is_swept && !is_read_ahead(core, chain))
        return;
    twin->batches++;
    out->chain = twin->half;
    enum err err = twin->is_swept ? copy(core, chain, batch) : sweep(core, chain, batch);
    /* The store has not shown all rows: whether they are there, a proof finds out. */
    if (err == ERR_NOT_FOUND) {
        cn_proof_want(core, chain);
        twin->due_us = UINT64_MAX;
        twin->again_us = core->now_us + AGAIN_US;
        TRACE(&core->options.trace, "chain %u: rows were missing when they were copied to chain %u",
              chain->id, twin->half->id);
        return;
    }
    if (err == ERR_CORRUPT && !twin->is_swept) {
        cn_leave_behind(core, twin->half); /* what an earlier attempt has left is rotten */
        twin->due_us = UINT64_MAX;
        return;
    }
    if (err != ERR_OK) {
        /* Found by its rows alone: the chain has no twin here until it is whole again. */
        cn_unreadable(core, chain, !twin->has_value, err);
        twin->due_us = UINT64_MAX;
        return;
    }
    struct cn_state_row row = {
        .committed = chain->settled,
        .digest = chain->settled_digest,
        .session_floor = chain->session_floor,
        .epoch = chain->epoch,
    };
    cn_twin_state_write(core, chain, &row, batch, out->token);
}

bool cn_twin_progress(const struct cn_core *core, struct wire_job *ret_job)
{
    const struct cn_chain *chain = core->splitting;
    if (chain != NULL)
        *ret_job = cn_chain_job(core, chain, WIRE_JOB_SPLIT, chain->twin->batches);
    return chain != NULL;
}

/* ---- the state of both ---- */

void cn_twin_state_write(struct cn_core *core, struct cn_chain *chain,
                         const struct cn_state_row *row, struct kv_batch *batch, uint64_t token)
{
    struct cn_twin *twin = chain->twin;
    if (twin == NULL)
        return;
    struct cn_chain *half = twin->half;
    cn_entries_reset(core, half, row->committed, row->digest);
    half->session_floor = row->session_floor;
    half->content.written_ms = chain->content.written_ms;
    half->coding.has_unqueued = chain->coding.has_unqueued;
    enum err err = cn_counts_write(core, half, batch);
    if (err != ERR_OK)
        cn_unreadable(core, chain, true, err);
    struct cn_state_row state = *row;
    state.is_complete = twin->is_whole;
    state.is_syncing = !twin->is_whole;
    cn_state_row_put(batch, half->id, &state);
    cn_content_write(core, half, &state, batch);
    twin->token = token;
    if (twin->is_whole && twin->whole_token == 0)
        twin->whole_token = token;
}

bool cn_twin_is_whole(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_twin *twin = chain->twin;
    return twin != NULL && !chain->is_halted && !chain->proof.is_rotten && twin->whole_token != 0 &&
           twin->whole_token <= core->synced_token;
}

/* All of it is synced: who says so may lose its power at any time. */
uint64_t cn_twin_hash(const struct cn_core *core, const struct cn_chain *chain)
{
    if (!cn_twin_is_whole(core, chain) || !chain->row.frozen || chain->epoch != chain->row.epoch ||
        chain->settled.lsn != chain->applied.lsn || !cn_content_is_comparable(chain) ||
        (chain->twin->token > core->synced_token && !PLANTED(R50_NOT_DURABLE)))
        return 0;
    const struct content_sum *sums[] = {&chain->content.sum, &chain->twin->half->content.sum};
    uint8_t bytes[5 * 8 + 2 * 24];
    bytes_put_u64(bytes, chain->epoch);
    bytes_put_u64(bytes + 8, chain->settled.epoch);
    bytes_put_u64(bytes + 16, chain->settled.lsn);
    bytes_put_u64(bytes + 24, chain->settled_digest);
    bytes_put_u64(bytes + 32, chain->session_floor);
    for (unsigned i = 0; i < 2; i++) {
        bytes_put_u64(bytes + 40 + 24 * i, sums[i]->rows);
        bytes_put_u64(bytes + 48 + 24 * i, sums[i]->high);
        bytes_put_u64(bytes + 56 + 24 * i, sums[i]->low);
    }
    return checksum_bytes(slice_of(bytes, sizeof bytes)) | 1;
}

void cn_twin_stored(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_twin *twin = chain->twin;
    uint64_t news = !cn_twin_is_whole(core, chain) ? 0 : cn_twin_hash(core, chain) | 2;
    if (news != 0 && news != twin->told) {
        twin->told = news;
        if (chain->row.frozen && news != 2)
            twin->told_epoch = chain->epoch;
        cn_chain_changed(chain);
        core->is_beat_wanted = true;
    }
}
