#include "chainnode/core/coding/pass.h"

#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/integrity/structs.h"
#include "chainnode/core/objects/coding_queue.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/write/admission.h"

enum { REPEAT_US = 5000000, DOUBLINGS_MAX = 10 };

static void order_pass(struct cn_core *core, struct cn_chain *chain,
                       const struct cn_pass_record *pass)
{
    struct cn_key key = cn_key_pass(chain->id);
    cn_admit_coding_record(core, chain, cn_key_slice(&key), cn_pass_record_encode(pass));
}

static enum err read_pass(struct cn_core *core, const struct cn_chain *chain,
                          struct cn_pass_record *pass)
{
    struct cn_key key = cn_key_pass(chain->id);
    struct cn_object_state record;
    enum err err = cn_object_state(core, chain, CN_CODING_PASS_BUCKET,
                                   cn_coding_key_name(cn_key_slice(&key)), UINT64_MAX, &record);
    if (record.exists && !cn_pass_record_decode(chain->id, buf_slice(record.payload), pass))
        err = ERR_CORRUPT;
    cn_object_state_release(&record);
    return err;
}

/* The bucket with the oldest policy from `version` on, or NULL. */
static const struct cn_bucket *next_bucket(const struct cn_core *core, uint64_t version)
{
    const struct cn_bucket *next = NULL;
    const struct cn_bucket *bucket;
    size_t cursor = 0;
    while ((bucket = map_next(&core->buckets, &cursor, NULL)) != NULL)
        if (bucket->coding.version >= version &&
            (next == NULL || bucket->coding.version < next->coding.version))
            next = bucket;
    return next;
}

static bool may_be_coded(const struct cn_core *core, const struct cn_chain *chain,
                         const struct cn_object_state *state)
{
    struct cn_references references = cn_references_of_value(state);
    struct cn_reference reference;
    while (cn_references_next(&references, &reference))
        if (cn_may_have_coded_run(&core->kv,
                                  (struct cn_chunk_name){chain->id, reference.upload, 0}))
            return true;
    return false;
}

static enum err visit(struct cn_core *core, struct cn_chain *chain,
                      const struct wire_coding_policy *policy, const struct kv_scan *records)
{
    struct cn_object_key key;
    struct cn_object_state state;
    if (!cn_object_key_decode(records->key, &key) ||
        !cn_object_state_of_row(buf_copy(records->value), &state))
        return ERR_CORRUPT;
    bool is_owner = (state.kind & CN_VERSION_SHOWN) == 0 && cn_value_has_chunks(&state) &&
                    cn_has_key(core, chain, key.bucket, key.name);
    core->coder->work += is_owner ? CN_SEEK_WORK + state.part_count : 1;
    /* After a restart, stubs may have no record (R64), and only a task looks at the chunks. */
    if (is_owner && ((policy->k != 0 && state.size >= policy->min_bytes) ||
                     chain->row.restarts_count > 0 || may_be_coded(core, chain, &state))) {
        struct cn_value value = cn_value_of(&state, state.meta);
        struct cn_queueing queueing = cn_queueing_of_value(
            core, key.bucket, key.name, &value, buf_slice(state.payload), state.mtime_ms);
        cn_admit_queued(core, chain, &queueing);
    }
    cn_object_state_release(&state);
    return ERR_OK;
}

/* 0 if it is not known. */
static uint64_t count_of(const struct cn_core *core, const struct cn_chain *chain, uint64_t range)
{
    struct cn_count_row count;
    return CN_COUNTS(chain)->id != 0 && cn_counts_get(core, chain, range, &count) == ERR_OK
               ? count.rows
               : 0;
}

/* The fewest records that a scan to the end of the chain's key space has to return (R46), if it
 * finds none behind the range. UINT64_MAX: it has to find one there, such as the PASS record.
 * No count covers the rest of a range, so that scan is repeated once the replica is verified. */
static uint64_t records_expected(const struct cn_core *core, const struct cn_chain *chain,
                                 uint64_t range, bool is_resumed)
{
    if (range < CN_CODING_PASS_BUCKET && count_of(core, chain, CN_CODING_PASS_BUCKET) > 0)
        return UINT64_MAX;
    if (is_resumed)
        return chain->coding.head->has_pass_verified ? 0 : UINT64_MAX;
    return count_of(core, chain, range);
}

/* ERR_BUSY: it goes on at the cursor. ERR_NOT_READY: the store may have ended the scan early. */
static enum err walk_range(struct cn_core *core, struct cn_chain *chain,
                           const struct cn_bucket *bucket, uint64_t range, struct cn_key *cursor)
{
    struct cn_key from = cn_key_object(chain->id, range, slice_of(NULL, 0));
    struct cn_key to = cn_key_object(chain->id, range + 1, slice_of(NULL, 0));
    if (slice_compare(cn_key_slice(cursor), cn_key_slice(&to)) >= 0)
        return ERR_OK;
    bool is_resumed = slice_compare(cn_key_slice(cursor), cn_key_slice(&from)) > 0;
    if (is_resumed)
        from = *cursor;
    uint64_t expected = records_expected(core, chain, range, is_resumed);
    uint64_t seen = 0;
    struct cn_key end = cn_key_chain(chain->id + 1);
    struct kv_scan records =
        kv_scan_heads(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&end));
    for (; kv_scan_next(&records); seen++) {
        if (slice_compare(records.key, cn_key_slice(&to)) >= 0) {
            expected = 0;
            break;
        }
        if (records.key.length > sizeof cursor->bytes) {
            records.err = ERR_CORRUPT;
        } else if (cn_coder_may_work(core, chain)) {
            records.err = visit(core, chain, &bucket->coding, &records);
        } else {
            cn_key_set(cursor, records.key);
            records.err = ERR_BUSY;
        }
    }
    core->coder->work += CN_SEEK_WORK;
    enum err err = kv_scan_end(&records);
    /* A batch that was stored meanwhile may have deleted records. */
    bool is_short = seen < expected && seen < records_expected(core, chain, range, is_resumed);
    return err == ERR_OK && is_short ? ERR_NOT_READY : err;
}

/* Chunks move from an object to its version, and from both to a kept record. So none is missed. */
static enum err walk_bucket(struct cn_core *core, struct cn_chain *chain,
                            const struct cn_bucket *bucket, struct cn_pass_record *pass)
{
    const uint64_t ranges[] = {bucket->bucket, bucket->bucket | CN_SHADOW_BIT,
                               cn_kept_bucket(bucket->bucket)};
    if (pass->version != bucket->coding.version)
        *pass = (struct cn_pass_record){.version = bucket->coding.version};
    bool is_first_step = pass->cursor.length == 0;
    enum err err = ERR_OK;
    for (unsigned i = 0; i < ARRAY_COUNT(ranges) && err == ERR_OK; i++)
        err = walk_range(core, chain, bucket, ranges[i], &pass->cursor);
    if (err == ERR_OK || is_first_step)
        chain->coding.head->has_pass_verified = false;
    if (err == ERR_OK)
        *pass = (struct cn_pass_record){.version = pass->version + 1};
    else if (err != ERR_BUSY)
        return err;
    order_pass(core, chain, pass);
    core->coder->position++;
    return ERR_OK;
}

/* A store can end a scan early without an error, which leaves chunks coded under `off`. Those of
 * deleted objects and of the other half of a split look the same, but go by themselves. */
static void repeat_if_missed(struct cn_core *core, struct cn_coding_head *head)
{
    struct cn_chain *chain = head->chain;
    if (head->figures.missed_version == 0 || cn_pass_is_due(core, head) ||
        chain->pruned < chain->row.splits || chain->row.members_count < chain->row.replicas)
        head->complete_us = core->now_us;
    uint64_t wait_us = (core->options.purge_grace_us + REPEAT_US) << head->repeats;
    if (core->now_us - head->complete_us < wait_us || !cn_coder_may_work(core, chain))
        return;
    order_pass(core, chain, &(struct cn_pass_record){.version = head->figures.missed_version});
    head->passed_version = 0;
    head->repeats += head->repeats < DOUBLINGS_MAX;
}

static void repeat_after_repair(struct cn_core *core, struct cn_coding_head *head)
{
    struct cn_chain *chain = head->chain;
    if (!chain->coding.has_unqueued || cn_lost_records_are_located(chain) ||
        !cn_coder_may_work(core, chain))
        return;
    chain->coding.has_unqueued = false;
    order_pass(core, chain, &(struct cn_pass_record){.version = 1});
    head->passed_version = 0;
    head->pass_lsn = chain->applied.lsn;
}

void cn_pass_step(struct cn_core *core, struct cn_coding_head *head)
{
    struct cn_coder *coder = core->coder;
    struct cn_chain *chain = head->chain;
    repeat_if_missed(core, head);
    repeat_after_repair(core, head);
    if (head->pass_version != coder->policy_version) { /* entries so far followed an older policy */
        head->pass_version = coder->policy_version;
        head->pass_lsn = chain->applied.lsn;
    }
    if (!cn_pass_is_due(core, head) || chain->settled.lsn < head->pass_lsn ||
        !cn_coder_may_work(core, chain))
        return;
    if (head->has_pass_verified && (chain->proof.is_wanted || chain->proof.is_running))
        return;
    struct cn_pass_record pass = {.version = 1};
    enum err err = read_pass(core, chain, &pass);
    const struct cn_bucket *bucket = next_bucket(core, pass.version);
    if (err == ERR_OK && bucket == NULL)
        head->passed_version = coder->policy_version;
    else if (err == ERR_OK)
        err = walk_bucket(core, chain, bucket, &pass);
    head->has_pass_verified |= err == ERR_NOT_READY;
    if (err == ERR_NOT_READY)
        cn_proof_want(core, chain);
    else if (err != ERR_OK)
        cn_unreadable(core, chain, true, err);
    head->pass_lsn = chain->applied.lsn;
    coder->work += CN_SEEK_WORK + (unsigned)(core->buckets.count / CN_SEEK_WORK);
}
