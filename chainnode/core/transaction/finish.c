#include "chainnode/core/transaction/finish.h"

#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/link.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/transaction/load.h"
#include "chainnode/core/transaction/notice.h"
#include "chainnode/core/transaction/queue.h"
#include "chainnode/core/transaction/recv_resolve.h"
#include "chainnode/core/transaction/resolve.h"
#include "chainnode/core/transaction/torn.h"

enum {
    TICK_US = 20000, /* the resolution of all timers of transactions */
    PAUSE_FIRST_US = 100000,
    PAUSE_LAST_US = 200000,
    PAUSE_LOADED_US = 1600000, /* on full links the pause goes on doubling (R121) */
    ROUNDS_MAX = 4,            /* in one FLUSH */
};

void cn_txns_init(struct cn_core *core)
{
    list_init(&core->txns.chains);
    list_init(&CN_TXN_WORK(core)->notices);
    list_init(&CN_TXN_WORK(core)->queue);
}

void cn_txns_free(struct cn_core *core)
{
    cn_queue_free(core);
    cn_notices_free(core);
    map_release(&core->txns.intents);
    mem_free(core->txns.deletions);
}

static void repeat_later(const struct cn_core *core, struct cn_txn *txn)
{
    uint64_t most_us = cn_is_loaded(core) ? PAUSE_LOADED_US : PAUSE_LAST_US;
    uint64_t pause_us = txn->pause_us == 0 ? PAUSE_FIRST_US : 2 * txn->pause_us;
    txn->pause_us = pause_us < most_us ? pause_us : most_us;
    txn->due_us = core->now_us + txn->pause_us;
}

static void tell_home(struct cn_core *core, const struct cn_txn *txn, uint64_t lsn,
                      enum wire_resolve_kind kind)
{
    const struct cn_txn_name *name = &txn->record.name;
    cn_notice_add(core, txn->chain, lsn, kind, name,
                  cn_txn_chain_of(core, name->home_bucket, name->home_key));
}

/* Entries that nobody waits for share a sync with others: with those of clients, or with all that
 * have gathered by the next tick. */
static bool is_cheap_now(const struct cn_core *core, const struct cn_chain *chain)
{
    return chain->written < chain->applied.lsn || core->now_us >= CN_TXN_WORK(core)->due_us;
}

static bool is_watched(const struct cn_core *core, const struct cn_txn *txn)
{
    for (uint32_t i = 0; i < txn->record.parts_count; i++) {
        const struct cn_bucket *bucket = cn_bucket(core, txn->record.parts[i].bucket);
        if (bucket != NULL && bucket->history != 0)
            return true;
    }
    return false;
}

/* A record that still has its intents. */
static void finish_parts(struct cn_core *core, struct cn_txn *txn)
{
    if (core->now_us < txn->due_us)
        return;
    if (txn->outcome == CN_TXN_UNDECIDED && !PLANTED(R80_OWN_TIMER_ABORTS)) {
        tell_home(core, txn, 0, WIRE_RESOLVE_ASK);
        repeat_later(core, txn);
        return;
    }
    bool may_linger =
        txn->outcome == CN_TXN_COMMITTED && !txn->is_awaited && !is_watched(core, txn);
    if ((may_linger && !is_cheap_now(core, txn->chain)) || !cn_txn_may_order(core, txn->chain))
        return;
    if (txn->outcome != CN_TXN_COMMITTED) {
        cn_txn_delete(core, txn);
    } else if (!cn_txn_resolve(core, txn)) {
        repeat_later(core, txn);
        return;
    } else if (!txn->record.is_commit) {
        tell_home(core, txn, PLANTED(R79_DONE_AT_ONCE) ? 0 : txn->ended_lsn, WIRE_RESOLVE_DONE);
    }
    cn_torn_report(core, txn);
}

/* After a split, only the half with the home key is asked about the transaction. */
static bool is_needed(const struct cn_core *core, const struct cn_txn *txn)
{
    const struct cn_txn_record *record = &txn->record;
    if (PLANTED(R79_FORGOTTEN_EARLY) && txn->pause_us != 0)
        return false;
    for (uint32_t i = 0; i < record->participants_count; i++)
        if (!record->participants[i].is_done)
            return cn_has_key(core, txn->chain, record->name.home_bucket, record->name.home_key);
    return false;
}

/* A commit record whose own parts are resolved. */
static void finish_commit(struct cn_core *core, struct cn_txn *txn)
{
    const struct cn_txn_record *record = &txn->record;
    if (txn->lsn > txn->chain->committed && !PLANTED(R78_TOLD_BEFORE_COMMIT))
        return;
    if (!is_needed(core, txn)) {
        if (is_cheap_now(core, txn->chain) && cn_txn_may_order(core, txn->chain)) {
            cn_torn_report(core, txn);
            cn_txn_delete(core, txn);
        }
        return;
    }
    if (core->now_us < txn->due_us)
        return;
    for (uint32_t i = 0; i < record->participants_count; i++)
        if (!record->participants[i].is_done)
            cn_notice_add(core, txn->chain, 0, WIRE_RESOLVE_COMMITTED, &record->name,
                          record->participants[i].chain);
    repeat_later(core, txn);
}

static void finish_chain(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_chain_txns *txns = &chain->txns;
    if (cn_is_serving(chain) && txns->state != CN_TXNS_COMPLETE)
        cn_txns_reload(core, chain);
    else if (list_is_empty(&txns->all) &&
             (txns->state == CN_TXNS_COMPLETE || txns->state == CN_TXNS_UNLOADED))
        list_remove(&txns->node);
    if (!list_is_empty(&chain->parked) && core->now_us >= CN_TXN_WORK(core)->due_us)
        cn_chain_touch(core, chain); /* a read may have waited too long */
    if (!cn_is_head(chain) || chain->is_halted || core->chain_count == 0)
        return;
    LIST_FOREACH (node, &txns->all) {
        struct cn_txn *txn = CONTAINER_OF(node, struct cn_txn, node);
        if (txn->ended_lsn == 0 && txn->record.parts_count > 0)
            finish_parts(core, txn);
        else if (txn->ended_lsn == 0)
            finish_commit(core, txn);
    }
}

void cn_txns_flush(struct cn_core *core, cn_client_receiver *receive)
{
    struct cn_txns *txns = &core->txns;
    txns->has_news = true;
    for (unsigned round = 0; round < ROUNDS_MAX && txns->has_news && !core->is_dead; round++) {
        txns->has_news = false;
        LIST_FOREACH_SAFE (node, &txns->chains)
            finish_chain(core, CONTAINER_OF(node, struct cn_chain, txns.node));
        cn_queue_resume(core, receive);
        cn_notices_send(core, cn_recv_resolve);
    }
    if (core->now_us >= CN_TXN_WORK(core)->due_us)
        CN_TXN_WORK(core)->due_us = core->now_us + TICK_US;
    txns->is_active = !list_is_empty(&txns->chains) ||
                      !list_is_empty(&CN_TXN_WORK(core)->notices) ||
                      CN_TXN_WORK(core)->queue_count > 0;
}

/* ---- for operators ---- */

/* NULL: the chain has none, or this node is not its head. */
static const struct cn_txn *oldest_of(const struct cn_chain *chain)
{
    if (!cn_is_head(chain))
        return NULL;
    LIST_FOREACH (node, &chain->txns.all) {
        const struct cn_txn *txn = CONTAINER_OF(node, struct cn_txn, node);
        if (txn->ended_lsn == 0)
            return txn;
    }
    return NULL;
}

/* A chain that was stopped on purpose is not stuck. */
static const struct cn_txn *oldest_of_node(const struct cn_core *core)
{
    const struct cn_txn *oldest = NULL;
    LIST_FOREACH (node, &core->txns.chains) {
        const struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, txns.node);
        const struct cn_txn *txn = chain->row.frozen ? NULL : oldest_of(chain);
        if (txn != NULL && (oldest == NULL || txn->since_us < oldest->since_us))
            oldest = txn;
    }
    return oldest;
}

bool cn_txns_progress(const struct cn_core *core, struct wire_job *ret_job)
{
    const struct cn_txn *txn = oldest_of_node(core);
    if (txn != NULL)
        *ret_job = (struct wire_job){
            .kind = WIRE_JOB_TRANSACTION, .chain = txn->chain->id, .position = txn->since_us + 1};
    return txn != NULL;
}

void cn_core_transactions(const struct cn_core *core, struct cn_transaction_counts *ret_counts)
{
    const struct cn_txn *oldest = oldest_of_node(core);
    *ret_counts = CN_TXN_WORK(core)->counts;
    ret_counts->oldest_us = oldest == NULL ? 0 : core->now_us - oldest->since_us;
    LIST_FOREACH (node, &core->txns.chains) {
        const struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, txns.node);
        ret_counts->open += cn_is_head(chain) ? chain->txns.open_count : 0;
    }
}
