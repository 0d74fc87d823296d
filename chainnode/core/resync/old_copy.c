#include "chainnode/core/resync/old_copy.h"

#include "chainnode/core/chunks/purge.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/integrity/sync_rows.h"
#include "chainnode/core/replica/last_copy.h"
#include "chainnode/core/replica/lineage.h"
#include "chainnode/core/replica/orders.h"
#include "chainnode/core/resync/structs.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/state.h"

/* 25,600 rows a second at most: clients hardly notice it. */
enum { ROWS_AT_ONCE = 256, PAUSE_US = 10000 };

/* Whatever the incarnation: a row that names an earlier one may wait for this very disk (R33). */
static bool is_old(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_row *row = &chain->row;
    return chain->role == CN_ROLE_NONE && chain->is_on_disk && !chain->is_halted &&
           !chain->is_load_wanted && !chain->is_undeletable && row->members_count > 0 &&
           row->epoch == chain->epoch && row->joiner.node != core->options.node &&
           !cn_row_counts_on_me(core, row) && !cn_stale_copy_is_needed(core, chain);
}

void cn_old_copies_tell(struct cn_core *core, struct wire_heartbeat *beat)
{
    const struct cn_chain *first = NULL;
    const struct cn_chain *next = NULL; /* after the one that was asked for last */
    size_t cursor = 0;
    const struct cn_chain *chain;
    while ((chain = map_next(&core->chains, &cursor, NULL)) != NULL) {
        if (!is_old(core, chain))
            continue;
        beat->old_copies++;
        if (first == NULL || chain->id < first->id)
            first = chain;
        if (chain->id > CN_OLD_COPY(core)->asked && (next == NULL || chain->id < next->id))
            next = chain;
    }
    /* A new leader is told that the copy is complete, so only that leader may give it up. */
    if (beat->full_report && !CN_OLD_COPY(core)->is_marked)
        CN_OLD_COPY(core)->is_given_up = false;
    if (first == NULL || CN_OLD_COPY(core)->is_given_up)
        return;
    chain = next != NULL ? next : first;
    CN_OLD_COPY(core)->asked = chain->id;
    beat->old_chain = chain->id;
    beat->old_epoch = chain->epoch;
}

/* The masters speak of a row: if it is not the one that is known here, this node may be on its way
 * back into the chain. A later report of the copy may have gone to a new leader. */
void cn_old_copy_ordered(struct cn_core *core, const struct wire_beat_reply *reply)
{
    const struct cn_chain *chain =
        reply->old_epoch == 0 ? NULL : cn_chain_get(core, reply->old_chain);
    if (chain == NULL || CN_OLD_COPY(core)->is_given_up || !is_old(core, chain) ||
        !cn_is_ordered(core,
                       &(struct wire_retired){WIRE_RETIRED_REPLICA, chain->id, 0, chain->epoch}) ||
        reply->beat < chain->report_sent_beat)
        return;
    CN_OLD_COPY(core)->chain = chain->id;
    CN_OLD_COPY(core)->is_given_up = true;
    CN_OLD_COPY(core)->is_marked = false;
    CN_OLD_COPY(core)->step = 0;
    CN_OLD_COPY(core)->cursor = cn_key_chain(chain->id);
    CN_OLD_COPY(core)->due_us = core->now_us;
    TRACE(&core->options.trace, "chain %u epoch %llu: others have it, the copy here is deleted",
          chain->id, (unsigned long long)chain->epoch);
}

void cn_old_copy_joins(struct cn_core *core, const struct cn_chain *chain)
{
    if (CN_OLD_COPY(core)->chain == chain->id)
        CN_OLD_COPY(core)->is_given_up = false;
}

bool cn_old_copy_is_being_deleted(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_old_copy *copy = CN_OLD_COPY(core);
    return copy->is_given_up && copy->is_marked && copy->chain == chain->id;
}

uint64_t cn_old_copy_due_us(const struct cn_core *core)
{
    if (!CN_OLD_COPY(core)->is_given_up ||
        cn_chain_get(core, CN_OLD_COPY(core)->chain)->stores_in_flight > 0)
        return UINT64_MAX;
    return CN_OLD_COPY(core)->due_us;
}

/* From here on this disk has half a copy, which never counts (case 21), whatever is deleted before
 * a crash. Its pending rows go at once. */
static void mark(struct cn_core *core, struct cn_chain *chain)
{
    cn_set_checked(core, chain, true); /* as half a copy it would seem to have missed more (R62) */
    CN_OLD_COPY(core)->is_marked = true;
    if (PLANTED(R44_NOT_FLAGGED))
        return;
    chain->is_complete = false;
    chain->is_syncing = true;
    chain->trust.is_resumable = false;
    chain->is_reset_wanted = true;
    cn_chain_changed(chain);
    cn_chain_touch(core, chain);
}

/* As in a copy: these rows can be neither read nor replaced. */
void cn_leave_behind(struct cn_core *core, struct cn_chain *chain)
{
    chain->is_undeletable = true;
    cn_alarm(core, chain, "DAMAGED",
             "stale records can be neither read nor deleted: the store is rebuilt without them");
    cn_effect_add(core, CN_EFFECT_LEAVE_BEHIND)->chain = chain->id;
}

enum err cn_rows_delete_some(struct cn_core *core, uint32_t chain, unsigned family,
                             struct cn_key *cursor, struct kv_batch *batch, bool *ret_more)
{
    struct cn_key end = cn_key_chain(chain + 1);
    struct kv_iterator *rows =
        kv_iterate_keys(&core->kv, family, cn_key_slice(cursor), cn_key_slice(&end));
    unsigned count = 0;
    struct slice key;
    struct slice value;
    while (count < ROWS_AT_ONCE && (kv_iterator_next(&core->kv, rows, &key, &value) ||
                                    kv_iterator_pass_damaged(&core->kv, rows, &key))) {
        kv_batch_delete(batch, family, key);
        count++;
        if (key.length > sizeof cursor->bytes)
            continue; /* no key of this chain: the next walk begins before it */
        cn_key_set(cursor, key);
    }
    enum err err = kv_iterator_err(&core->kv, rows);
    core->kv.ops->iterator_free(rows);
    *ret_more = count == ROWS_AT_ONCE;
    /* R44: the store may have ended the scan early without an error. */
    if (err == ERR_OK && !*ret_more)
        kv_batch_delete_range(batch, family, cn_key_slice(cursor), cn_key_slice(&end));
    return err;
}

/* False: there are no more. */
static bool delete_rows(struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch)
{
    struct cn_old_copy *copy = CN_OLD_COPY(core);
    bool has_more;
    enum err err = cn_rows_delete_some(core, chain->id, cn_sync_family(copy->step), &copy->cursor,
                                       batch, &has_more);
    if (err == ERR_CORRUPT) {
        copy->is_given_up = false;
        cn_leave_behind(core, chain);
    } else if (err != ERR_OK) {
        cn_disk_failed(core, err);
    }
    return has_more || err != ERR_OK;
}

/* Without these rows the disk has never had the chain. */
static void finish(struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch)
{
    struct cn_key state = cn_key_state(chain->id);
    cn_counts_delete(chain->id, batch);
    cn_lineage_delete(chain, batch);
    cn_set_checked(core, chain, false);
    kv_batch_delete(batch, CN_FAMILY_META, cn_key_slice(&state));
    cn_purges_forget(core, chain->id);
    CN_OLD_COPY(core)->is_given_up = false;
    TRACE(&core->options.trace, "chain %u: the copy here is gone", chain->id);
}

void cn_old_copy_write(struct cn_core *core, struct cn_job_batch *out)
{
    struct cn_old_copy *copy = CN_OLD_COPY(core);
    if (cn_old_copy_due_us(core) > core->now_us)
        return;
    struct cn_chain *chain = cn_chain_get(core, copy->chain);
    if (!is_old(core, chain)) {
        copy->is_given_up = false;
        return;
    }
    copy->due_us = core->now_us + PAUSE_US;
    if (!copy->is_marked) {
        mark(core, chain);
        return;
    }
    out->chain = chain;
    struct cn_key sum = cn_key_sum(chain->id); /* it names the counts, and both are wrong now */
    kv_batch_delete(out->batch, CN_FAMILY_META, cn_key_slice(&sum));
    if (delete_rows(core, chain, out->batch))
        return;
    copy->cursor = cn_key_chain(chain->id);
    if (cn_sync_family(++copy->step) == CN_FAMILY_COUNT)
        finish(core, chain, out->batch);
}

/* Each batch sets the time of the next one, so that time is a position. */
bool cn_old_copy_progress(const struct cn_core *core, struct wire_job *ret_job)
{
    const struct cn_old_copy *copy = CN_OLD_COPY(core);
    *ret_job =
        (struct wire_job){.kind = WIRE_JOB_CLEANUP, .chain = copy->chain, .position = copy->due_us};
    return copy->is_given_up;
}
