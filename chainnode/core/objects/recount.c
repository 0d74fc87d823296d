#include "chainnode/core/objects/recount.h"

#include "base/features.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/integrity/tally.h"
#include "chainnode/core/objects/structs.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/state/state.h"

/* At most 51,200 records and 100 MiB a second. That is twice the pace of the copy that a split
 * makes, so the scan ends first. */
enum { RECOUNT_STEP_RECORDS = 512, RECOUNT_STEP_BYTES = 1048576, STEP_US = 10000 };
enum { PLAN_US = 100000, RETRY_US = 1000000 };

/* The content sum has to be known and trusted: it is what a scan is checked against. */
static bool may_scan(const struct cn_chain *chain)
{
    return cn_is_serving(chain) && !chain->is_halted && !chain->proof.is_rotten &&
           cn_content_is_comparable(chain);
}

static void plan_tally(struct cn_chain *chain, enum cn_tally_kind kind, uint32_t splits,
                       bool is_wanted)
{
    if (CN_TALLIES(chain)[kind] != NULL &&
        (!is_wanted || CN_TALLIES(chain)[kind]->splits != splits))
        cn_tally_drop(chain, kind);
    if (is_wanted && CN_TALLIES(chain)[kind] == NULL)
        (void)cn_tally_begin(chain, kind, splits);
}

/* Returns the tally to scan for next, or CN_TALLY_KINDS if all are complete. */
static enum cn_tally_kind plan_chain(const struct cn_core *core, struct cn_chain *chain)
{
    if (!may_scan(chain))
        return CN_TALLY_KINDS;
    uint32_t splits = chain->row.splits;
    enum cn_tally_kind own = cn_tally_kind_after(splits);
    enum cn_tally_kind next = cn_tally_kind_after(splits + 1);
    /* The twin may end before this chain's new configuration arrives, but the chain is frozen. */
    bool is_splitting =
        chain->twin != NULL || (chain->row.frozen && CN_TALLIES(chain)[next] != NULL &&
                                CN_TALLIES(chain)[next]->splits == splits + 1);
    bool lacks_counts = CN_COUNTS(chain)->id == 0 && chain->content.sum.rows > 0 &&
                        core->features >= FEATURES_COUNTS;
    plan_tally(chain, own, splits, cn_tally_is_needed(core, chain));
    plan_tally(chain, next, splits + 1, is_splitting && CN_QUOTAS(core)->buckets.count > 0);
    plan_tally(chain, CN_TALLY_ALL, 0, lacks_counts);
    plan_tally(chain, CN_TALLY_PARTS, 0, CN_QUOTAS(core)->buckets.count > 0);
    const enum cn_tally_kind order[] = {CN_TALLY_PARTS, own, next, CN_TALLY_ALL};
    for (unsigned i = 0; i < ARRAY_COUNT(order); i++)
        if (CN_TALLIES(chain)[order[i]] != NULL && !CN_TALLIES(chain)[order[i]]->is_complete)
            return order[i];
    return CN_TALLY_KINDS;
}

/* Higher goes first. A head's usage report waits for its parts, and quotas use its numbers. */
static unsigned urgency(const struct cn_chain *chain, enum cn_tally_kind kind)
{
    if (kind == CN_TALLY_KINDS)
        return 0;
    if (!cn_is_head(chain))
        return 1;
    return kind == CN_TALLY_PARTS ? 3 : 2;
}

static void plan_all(struct cn_core *core)
{
    struct cn_recount *recount = CN_RECOUNT(core);
    unsigned highest = 0;
    recount->plan_us = core->now_us + PLAN_US;
    recount->chain = NULL;
    LIST_FOREACH (node, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        unsigned now = urgency(chain, plan_chain(core, chain));
        if (now > highest) {
            highest = now;
            recount->chain = chain;
        }
    }
}

struct budget {
    size_t records;
    size_t bytes;
};

static bool is_spent(const struct budget *budget)
{
    return budget->records >= RECOUNT_STEP_RECORDS || budget->bytes >= RECOUNT_STEP_BYTES;
}

static enum err scan_family(struct cn_core *core, const struct cn_chain *chain,
                            struct cn_tally *tally, struct budget *budget)
{
    struct cn_key from = tally->cursor;
    struct cn_key end = cn_key_chain(chain->id + 1);
    struct kv_scan rows =
        kv_scan_heads(&core->kv, tally->family, cn_key_slice(&from), cn_key_slice(&end));
    while (!is_spent(budget) && kv_scan_next(&rows)) {
        if (slice_equal(rows.key, cn_key_slice(&from)))
            continue;
        struct cn_row_facts facts;
        struct content_sum sum;
        if (rows.key.length > sizeof tally->cursor.bytes ||
            rows.key.length < sizeof chain->id + sizeof(uint64_t) ||
            !cn_row_sum(core->content_seed, tally->family, rows.key, rows.value, &facts, &sum)) {
            rows.err = ERR_CORRUPT;
            break;
        }
        cn_tally_add(core, chain, tally, tally->family, rows.key, facts.bytes, true);
        cn_key_set(&tally->cursor, rows.key);
        budget->records++;
        budget->bytes += rows.key.length + rows.value.length;
    }
    return kv_scan_end(&rows);
}

/* ERR_NOT_FOUND: the store did not show as many records as the content sum has (R38). */
static enum err scan(struct cn_core *core, const struct cn_chain *chain, struct cn_tally *tally)
{
    struct budget budget = {0};
    for (;;) {
        enum err err = scan_family(core, chain, tally, &budget);
        if (err != ERR_OK || is_spent(&budget))
            return err;
        if (tally->family == CN_FAMILY_MULTI)
            break;
        tally->family = CN_FAMILY_MULTI;
        tally->cursor = cn_key_chain(chain->id);
    }
    /* Most chains have few parts or none, and a node has many chains: pause in proportion. */
    if (tally->kind == CN_TALLY_PARTS)
        CN_RECOUNT(core)->step_us =
            core->now_us + STEP_US * (budget.records + 1) / RECOUNT_STEP_RECORDS;
    tally->is_complete = tally->kind == CN_TALLY_PARTS || tally->records == chain->content.sum.rows;
    return tally->is_complete ? ERR_OK : ERR_NOT_FOUND;
}

static void finish(struct cn_core *core, struct cn_chain *chain, enum cn_tally_kind kind)
{
    if (kind != CN_TALLY_PARTS)
        TRACE(&core->options.trace, "chain %u epoch %llu: %llu records are counted", chain->id,
              (unsigned long long)chain->epoch,
              (unsigned long long)CN_TALLIES(chain)[kind]->records);
    if (kind == CN_TALLY_ALL) {
        cn_counts_adopt(core, chain, &CN_TALLIES(chain)[kind]->buckets);
        cn_tally_drop(chain, kind);
    }
    CN_QUOTAS(core)->are_heads_new = true; /* their usage is reported again */
    if (kind != CN_TALLY_PARTS || cn_is_head(chain))
        core->is_beat_wanted = true;
    CN_RECOUNT(core)->plan_us = 0;
}

static void fail(struct cn_core *core, struct cn_chain *chain, enum cn_tally_kind kind,
                 enum err err)
{
    cn_tally_drop(chain, kind);
    CN_RECOUNT(core)->chain = NULL;
    CN_RECOUNT(core)->step_us = core->now_us + RETRY_US;
    if (err == ERR_NOT_FOUND)
        cn_proof_want(core, chain);
    else
        cn_unreadable(core, chain, true, err);
}

/* The store shows exactly the updates up to apply_emitted. */
static bool is_stored(const struct cn_chain *chain)
{
    return chain->apply_emitted == chain->settled.lsn;
}

void cn_recount_step(struct cn_core *core)
{
    struct cn_recount *recount = CN_RECOUNT(core);
    if (core->now_us >= recount->plan_us)
        plan_all(core);
    if (core->splitting != NULL && plan_chain(core, core->splitting) != CN_TALLY_KINDS)
        recount->chain = core->splitting;
    struct cn_chain *chain = recount->chain;
    if (chain == NULL || core->now_us < recount->step_us)
        return;
    enum cn_tally_kind kind = plan_chain(core, chain);
    if (kind == CN_TALLY_KINDS) {
        recount->chain = NULL;
        return;
    }
    if (!is_stored(chain))
        return;
    recount->step_us = core->now_us + STEP_US;
    enum err err = scan(core, chain, CN_TALLIES(chain)[kind]);
    if (err != ERR_OK)
        fail(core, chain, kind, err);
    else if (CN_TALLIES(chain)[kind]->is_complete)
        finish(core, chain, kind);
}

uint64_t cn_recount_due_us(const struct cn_core *core)
{
    const struct cn_chain *chain = CN_RECOUNT(core)->chain;
    return chain != NULL && is_stored(chain) ? CN_RECOUNT(core)->step_us : UINT64_MAX;
}

bool cn_recount_awaits_parts(const struct cn_core *core, const struct cn_chain *chain)
{
    bool has_failed = CN_RECOUNT(core)->step_us > core->now_us + STEP_US;
    return !has_failed && may_scan(chain) && chain->content.sum.rows > 0 &&
           cn_tally_of_own(chain) == NULL && cn_tally_of_parts(chain) == NULL;
}

bool cn_recount_waits(const struct cn_core *core, const struct cn_chain *chain)
{
    return CN_RECOUNT(core)->chain == chain && CN_RECOUNT(core)->step_us <= core->now_us &&
           !is_stored(chain);
}
