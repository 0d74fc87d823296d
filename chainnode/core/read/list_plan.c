#include "chainnode/core/read/list_plan.h"

#include "base/planted.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/structs.h"
#include "chainnode/core/objects/cuts.h"
#include "chainnode/core/read/snapshot_read.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/replica/snapshot_catalog.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/state.h"

enum { SLICE_WORK = 4096 }; /* records; a few milliseconds if they are cached */

/* The replica checksum, and so the counts, may stand in for a scan of the records. A provisional
 * checksum comes from one scan, which may have ended early. */
static bool is_sum_trusted(const struct cn_chain *chain)
{
    bool is_doubted = chain->content.is_relative || chain->content.is_provisional ||
                      chain->proof.is_disputed || chain->proof.is_rotten;
    return !is_doubted || PLANTED(R46_DOUBTED_SUM_TRUSTED);
}

static bool is_listed(const struct wire_list *list, enum cn_list_range range)
{
    if (range == CN_LIST_VERSIONS)
        return list->versions && !PLANTED(R46_VERSIONS_SKIPPED);
    return range == CN_LIST_OBJECTS || list->snapshot != 0;
}

/* R46. Checksum and counts are as of apply_emitted, which is committed and includes all that the
 * listing has waited for. Counts cover objects and, separately, versions with their delete markers.
 * Only the checksum covers uploads. */
static enum cn_list_action choose_action(struct cn_core *core, struct cn_chain *chain,
                                         const struct wire_list *list, struct cn_list_chain *plan)
{
    if (!is_sum_trusted(chain))
        return CN_LIST_SCAN;
    if (chain->content.sum.rows == 0)
        return CN_LIST_SKIP;
    if (list->uploads && !PLANTED(R46_UPLOADS_SKIPPED))
        return CN_LIST_SCAN;
    if (CN_COUNTS(chain)->id == 0)
        return PLANTED(R46_UNCOUNTED_SKIPPED) ? CN_LIST_SKIP : CN_LIST_SCAN;
    enum cn_list_action action = CN_LIST_SKIP;
    for (enum cn_list_range range = 0; range < CN_LIST_RANGES; range++) {
        struct cn_list_count *count = &plan->counts[range];
        if (!is_listed(list, range) ||
            cn_counts_prove_empty(core, chain, count->range, &count->probe))
            continue;
        if (count->probe.id == 0)
            return CN_LIST_SCAN;
        action = CN_LIST_PROBE;
    }
    /* Before a probe runs, the records may be deleted and kept: only a later probe sees that. */
    if (action == CN_LIST_PROBE && list->snapshot != 0 && plan->counts[CN_LIST_KEPT].probe.id == 0)
        return CN_LIST_SCAN;
    return action;
}

static void plan_chain(struct cn_core *core, struct cn_chain *chain, struct cn_list_task *task,
                       struct cn_list_chain *plan)
{
    const struct wire_list *list = &task->message.u.list;
    plan->splits = PLANTED(R50_OTHER_KEYS_TAKEN) ? 0 : chain->row.splits;
    plan->is_stored = chain->apply_emitted == chain->settled.lsn;
    if (list->snapshot != 0) {
        plan->losses = cn_snapshot_losses_of(chain);
        plan->may_lack_cut = cn_cuts_may_lack(chain, list->bucket);
    }
    plan->counts[CN_LIST_OBJECTS].range = list->bucket;
    plan->counts[CN_LIST_VERSIONS].range = list->bucket | CN_SHADOW_BIT;
    plan->counts[CN_LIST_KEPT].range = cn_kept_bucket(list->bucket);
    plan->action = choose_action(core, chain, list, plan);
    if (chain->content.sum.rows == 0 && !chain->content.is_relative)
        return; /* it counts from its first record on */
    plan->counts_id = CN_COUNTS(chain)->id;
    if (CN_COUNTS(chain)->id == 0 || chain->row.splits > chain->pruned)
        task->wants_usage = false;
    for (enum cn_list_range range = 0; range < CN_LIST_RANGES; range++) {
        struct cn_list_count *count = &plan->counts[range];
        count->is_known = cn_counts_peek(chain, count->range, &count->row);
    }
}

static uint32_t limit_of(uint32_t wanted)
{
    return wanted == 0 || wanted > BOUND_LIST_ITEMS ? BOUND_LIST_ITEMS : wanted;
}

static void plan_list(struct cn_core *core, struct cn_list_task *task)
{
    const struct wire_list *list = &task->message.u.list;
    task->limit = limit_of(list->limit);
    task->wants_usage = list->want_usage && list->snapshot == 0;
    task->has_versions = cn_bucket_versioning(core, list->bucket) != WIRE_VERSIONING_OFF;
    if (list->snapshot != 0)
        task->err = cn_snapshot_state(core, list->bucket, list->snapshot, list->map_version);
    bool needs_store = list->snapshot != 0 || task->wants_usage;
    for (uint32_t i = 0; i < task->chains_count && task->err == ERR_OK; i++) {
        struct cn_list_chain *plan = &task->chains[i];
        plan_chain(core, cn_chain_get(core, plan->id), task, plan);
        needs_store = needs_store || plan->action != CN_LIST_SKIP;
    }
    task->is_done = task->err != ERR_OK || !needs_store;
}

struct cn_list_task *cn_list_plan(struct cn_core *core, const struct wire_message *message,
                                  const struct wire_chain_at *chains, uint32_t chains_count)
{
    struct cn_list_task *task = cn_list_task_new(message, chains_count);
    task->chains_founded = cn_chains_founded(core);
    task->slice_work = core->options.scan_work != 0 ? core->options.scan_work : SLICE_WORK;
    for (uint32_t i = 0; i < chains_count; i++) {
        const struct cn_chain *chain = cn_chain_get(core, chains[i].chain);
        task->chains[i].id = chain->id;
        task->chains[i].epoch = chain->epoch;
        task->chains[i].settled = chain->settled;
    }
    if (message->type == WIRE_PARTS_LIST)
        task->limit = limit_of(message->u.parts_list.limit);
    else
        plan_list(core, task);
    return task;
}

bool cn_list_plan_is_current(const struct cn_core *core, const struct cn_list_task *task)
{
    for (uint32_t i = 0; i < task->chains_count; i++) {
        const struct cn_chain *chain = cn_chain_get(core, task->chains[i].id);
        if (chain == NULL || origin_compare(chain->settled, task->chains[i].settled) != 0)
            return false;
    }
    return true;
}

/* NULL: the chain has a new configuration. Its records may have been replaced or deleted under the
 * scan, so what that found says nothing about them. */
static struct cn_chain *chain_of(const struct cn_core *core, const struct cn_list_chain *plan)
{
    struct cn_chain *chain = cn_chain_get(core, plan->id);
    bool is_same = chain != NULL && chain->epoch == plan->epoch && chain->row.epoch == plan->epoch;
    return is_same || PLANTED(R122_OLD_SCAN_APPLIED) ? chain : NULL;
}

static bool have_counts_changed(const struct cn_chain *chain, const struct cn_list_chain *plan)
{
    if (chain->apply_emitted == plan->settled.lsn)
        return false;
    for (enum cn_list_range range = 0; range < CN_LIST_KEPT; range++) {
        const struct cn_list_count *count = &plan->counts[range];
        struct cn_count_row now;
        if (count->is_known && (!cn_counts_peek(chain, count->range, &now) ||
                                !cn_list_count_is_same(&now, &count->row)))
            return true;
    }
    return false;
}

void cn_list_plan_confirm_counts(const struct cn_core *core, struct cn_list_task *task)
{
    if (task->err != ERR_OK || task->read_failure != ERR_OK || task->is_dropped)
        return;
    for (uint32_t i = 0; i < task->chains_count; i++) {
        struct cn_list_chain *plan = &task->chains[i];
        if (!plan->are_counts_assumed)
            continue;
        plan->are_counts_assumed = false;
        const struct cn_chain *chain = chain_of(core, plan);
        if (chain != NULL && have_counts_changed(chain, plan)) {
            task->rereads_counts = true;
            task->is_done = false;
        }
    }
}

/* The scan has just read the list of cuts, so this does not wait for the disk. */
static enum err explain_missing_cut(struct cn_core *core, const struct cn_list_task *task)
{
    const struct wire_list *list = &task->message.u.list;
    struct cn_chain *chain = chain_of(core, task->without_cut);
    struct origin cut;
    enum err err = chain == NULL ? ERR_NOT_READY
                                 : cn_snapshot_find(core, chain, list->bucket, list->snapshot,
                                                    list->map_version, &cut);
    return err == ERR_OK ? ERR_NOT_READY : err; /* it was stored after the plan was made */
}

void cn_list_plan_conclude(struct cn_core *core, struct cn_list_task *task)
{
    if (task->read_failure != ERR_OK)
        cn_disk_failed(core, task->read_failure);
    for (uint32_t i = 0; i < task->chains_count && !core->is_dead; i++) {
        const struct cn_list_chain *plan = &task->chains[i];
        struct cn_chain *chain = chain_of(core, plan);
        if (plan->damage != ERR_OK && plan->damage != ERR_CORRUPT)
            cn_disk_failed(core, plan->damage);
        if (chain == NULL || core->is_dead)
            continue;
        for (enum cn_list_range range = 0; range < CN_LIST_RANGES; range++)
            cn_counts_learn(core, chain, plan->counts[range].range, &plan->counts[range].probe);
        if (plan->is_count_unreadable)
            cn_counts_lose(core, chain);
        if (plan->damage != ERR_OK)
            cn_unreadable(core, chain, true, plan->damage);
    }
    if (task->without_cut != NULL && !core->is_dead)
        task->err = explain_missing_cut(core, task);
}
