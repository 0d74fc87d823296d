#include "chainnode/core/integrity/lost_records.h"

#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/state.h"

/* With other replicas around, one of them is usually verified by then and replaces this one. */
enum { WITH_OTHERS_US = 2000000 };
enum { WRITTEN_BYTES_MAX = 32768 }; /* of cn_lost_records.written, which then starts over */

static void delete_record(struct cn_core *core, struct slice key)
{
    if (core->repair.unsaved == NULL)
        core->repair.unsaved = kv_batch_new();
    kv_batch_delete(core->repair.unsaved, CN_FAMILY_META, key);
}

enum err cn_lost_records_load(struct cn_core *core)
{
    struct cn_key from = cn_key_gaps(0);
    struct cn_key to = cn_key_gaps(BOUND_CHAINS);
    struct kv_scan records =
        kv_scan_begin(&core->kv, CN_FAMILY_META, cn_key_slice(&from), cn_key_slice(&to));
    while (kv_scan_next(&records)) {
        struct cn_chain *chain = records.key.length != from.length
                                     ? NULL
                                     : cn_chain_get(core, bytes_get_u32(records.key.data + 2));
        if (chain == NULL || !chain->is_on_disk) {
            delete_record(core, records.key);
            continue;
        }
        if (!cn_gaps_decode(records.value, &chain->lost.salvaged, &chain->lost.is_tainted))
            records.err = ERR_CORRUPT;
        chain->proof.is_rotten = true;
        chain->proof.is_lossy = true;
        chain->coding.has_unqueued = true;
    }
    return kv_scan_end(&records);
}

static void forget_written(struct cn_lost_records *lost)
{
    if (lost->written != NULL)
        mem_free(lost->written->bytes);
    mem_free(lost->written);
    lost->written = NULL;
}

void cn_lost_records_free(struct cn_chain *chain)
{
    forget_written(&chain->lost);
    cn_gaps_release(&chain->lost.salvaged);
    cn_gaps_release(&chain->lost.found);
    chain->lost = (struct cn_lost_records){0};
}

void cn_lost_records_forget(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->lost.salvaged.count > 0 || chain->lost.is_tainted) {
        struct cn_key key = cn_key_gaps(chain->id);
        delete_record(core, cn_key_slice(&key));
    }
    cn_lost_records_free(chain);
}

static bool is_within(const struct cn_gaps *gaps, const struct cn_gap *gap)
{
    const struct cn_gap *known = cn_gaps_find(gaps, gap->family, buf_slice(gap->from));
    return known != NULL && known->is_table &&
           slice_compare(buf_slice(gap->to), buf_slice(known->to)) <= 0;
}

/* The sum keeps its value, so a verification that is under way still yields the right one. */
void cn_lost_records_accept(struct cn_core *core, struct cn_chain *chain)
{
    chain->content.is_relative = true;
    chain->content.is_loss_accepted = true;
    chain->lost.has_deficit = false;
    chain->lost.is_lost = false;
    core->repair.records_due_us = core->now_us;
    cn_counts_lose(core, chain);
    cn_proof_want_now(core, chain);
    cn_alarm(core, chain, "LOSS_ACCEPTED",
             "the chain restarts from this replica, without the records that it lacks");
}

/* A rewrite of the store drops the corrupt blocks, and a repair deletes single corrupt records. */
static void give_up(struct cn_core *core, struct cn_chain *chain,
                    const struct cn_verified *verified)
{
    struct cn_lost_records *lost = &chain->lost;
    cn_lost_records_forget(core, chain);
    for (uint32_t i = 0; i < verified->gaps_count; i++) {
        const struct cn_gap *gap = &verified->gaps[i];
        cn_gaps_add(&lost->found, gap->family, buf_slice(gap->from), buf_slice(gap->to),
                    gap->is_table);
    }
    lost->is_restorable = verified->has_bad_table;
    lost->has_deficit = lost->found.count > 0;
    core->repair.records_due_us = core->now_us;
}

void cn_lost_records_found(struct cn_core *core, struct cn_chain *chain,
                           const struct cn_verified *verified)
{
    struct cn_lost_records *lost = &chain->lost;
    if (chain->content.is_loss_accepted) {
        give_up(core, chain, verified);
        return;
    }
    if (cn_verified_has_records(verified)) {
        if (verified->has_kept)
            cn_lost_records_forget(core, chain);
        return;
    }
    /* Only the sum can tell which records belong into a gap. */
    bool is_summed = verified->has_kept && !verified->is_kept_relative && !verified->has_more_gaps;
    struct cn_gaps before = lost->found;
    lost->found = (struct cn_gaps){0};
    for (uint32_t i = 0; i < verified->gaps_count; i++) {
        const struct cn_gap *gap = &verified->gaps[i];
        if (gap->is_table && !is_within(&before, gap))
            lost->barred_lsn = chain->applied.lsn;
        if (!gap->is_table && cn_gaps_find(&before, gap->family, buf_slice(gap->from)) == NULL)
            lost->is_lost = false; /* no node has been asked for this record yet */
        cn_gaps_add(&lost->found, gap->family, buf_slice(gap->from), buf_slice(gap->to),
                    gap->is_table);
        is_summed = is_summed && cn_is_summed(gap->family);
    }
    cn_gaps_release(&before);
    lost->deficit = verified->kept;
    content_sum_subtract(&lost->deficit, &verified->intact);
    /* A record that was written into a gap after the snapshot is in no sum here yet, and a rewrite
     * of the store would drop it. The head admits none from now on, so one more look is enough. */
    lost->is_outdated = is_summed && verified->position.lsn < lost->barred_lsn;
    lost->has_deficit = is_summed && !lost->is_outdated;
    lost->verified_lsn = verified->position.lsn;
    lost->was_head = cn_is_head(chain);
    lost->is_restorable = false;
    lost->is_lost = lost->is_lost || (!is_summed && chain->row.members_count == 1);
    lost->due_us = core->now_us + (chain->row.members_count > 1 ? WITH_OTHERS_US : 0);
    core->repair.records_due_us = core->now_us;
}

bool cn_lost_records_are_located(const struct cn_chain *chain)
{
    return chain->lost.found.count + chain->lost.salvaged.count > 0;
}

bool cn_lost_records_hide(const struct cn_chain *chain, uint64_t bucket, struct slice key)
{
    return cn_gaps_hide(&chain->lost.salvaged, chain->id, bucket, key) ||
           cn_gaps_hide(&chain->lost.found, chain->id, bucket, key);
}

bool cn_lost_records_hide_kept(const struct cn_chain *chain, uint64_t bucket, struct slice key)
{
    return cn_gaps_hide_kept(&chain->lost.salvaged, chain->id, bucket, key) ||
           cn_gaps_hide_kept(&chain->lost.found, chain->id, bucket, key);
}

static bool touches(const struct cn_gaps *gaps, const struct cn_update *update)
{
    if (gaps->count == 0)
        return false;
    bool changes_kept = !origin_is_none(update->cut) || update->kind == WIRE_ENTRY_DROP_KEPT;
    return cn_gaps_hide(gaps, update->chain, update->bucket, update->key) ||
           (changes_kept && cn_gaps_hide_kept(gaps, update->chain, update->bucket, update->key));
}

struct cn_key_reader cn_lost_records_written(const struct cn_chain *chain)
{
    const struct cn_key_list *list = chain->lost.written;
    return (struct cn_key_reader){.chain = chain->id,
                                  .rest = list == NULL ? slice_of(NULL, 0)
                                                       : slice_of(list->bytes, list->length)};
}

static void note_written(struct cn_chain *chain, const struct kv_op *op)
{
    struct cn_lost_records *lost = &chain->lost;
    const struct cn_gap *gap = cn_gaps_find(&lost->found, op->family, op->key);
    if (op->kind != KV_OP_PUT || gap == NULL || !gap->is_table || !cn_is_summed(op->family))
        return;
    struct cn_key_reader known = cn_lost_records_written(chain);
    while (cn_key_list_next(&known))
        if (known.family == op->family && slice_equal(cn_key_slice(&known.key), op->key))
            return;
    if (lost->written != NULL && lost->written->length >= WRITTEN_BYTES_MAX)
        forget_written(lost);
    if (lost->written == NULL)
        lost->written = mem_calloc(1, sizeof *lost->written);
    cn_key_list_add(lost->written, op->family, op->key, slice_of(NULL, 0));
}

void cn_lost_records_apply(struct cn_core *core, struct cn_chain *chain,
                           const struct cn_update *update, struct kv_batch *batch, size_t from)
{
    struct cn_lost_records *lost = &chain->lost;
    for (size_t i = from; lost->found.count > 0 && i < batch->count; i++)
        note_written(chain, &batch->ops[i]);
    bool has_skipped = core->repair.has_skipped;
    if (cn_is_serving(chain) &&
        cn_gaps_may_close(&lost->found, chain->id, update->bucket, update->key))
        cn_proof_want_now(core, chain);
    if (lost->is_tainted || !(has_skipped || touches(&lost->salvaged, update)))
        return;
    lost->is_tainted = true;
    struct cn_key key = cn_key_gaps(chain->id);
    struct buf *record = cn_gaps_encode(&lost->salvaged, true);
    kv_batch_put(batch, CN_FAMILY_META, cn_key_slice(&key), buf_slice(record), NULL);
    buf_unref(record);
}
