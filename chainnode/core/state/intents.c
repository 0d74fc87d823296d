#include "chainnode/core/state/intents.h"

#include "base/generic/u64.h"
#include "base/hash.h"
#include "chainnode/core/format/txn_record.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/spaces.h"

enum { INTENTS_PER_PART = 3 }; /* its key, its upload and its fence */

uint64_t cn_intent_hash(const struct cn_core *core, uint64_t bucket, struct slice key)
{
    return hash_bytes(key, core->content_seed ^ (bucket * 0x9e3779b97f4a7c15U));
}

uint64_t cn_intent_hash_of_id(const struct cn_core *core, struct id128 id)
{
    uint8_t bytes[CN_TXN_KEY_BYTES];
    id128_put(bytes, id);
    return cn_intent_hash(core, CN_TXN_BUCKET, slice_of(bytes, sizeof bytes));
}

uint64_t cn_intent_hash_of_fence(const struct cn_core *core, uint64_t bucket, struct slice lock)
{
    return cn_intent_hash(core, cn_in_space(CN_SPACE_FENCES, bucket), lock) | 1;
}

/* ---- following the log ---- */

static void link_intent(struct cn_core *core, struct cn_txn *txn, uint64_t hash, bool is_write)
{
    struct cn_intent *intent = &txn->intents[txn->intents_count++];
    *intent = (struct cn_intent){.txn = txn, .hash = hash, .is_write = is_write};
    intent->next = map_put(&core->txns.intents, hash, intent);
}

static void unlink_intent(struct cn_core *core, const struct cn_intent *intent)
{
    struct cn_intent *at = map_get(&core->txns.intents, intent->hash);
    if (at != intent) {
        while (at->next != intent)
            at = at->next;
        at->next = intent->next;
    } else if (intent->next != NULL) {
        (void)map_put(&core->txns.intents, intent->hash, intent->next);
    } else {
        (void)map_remove(&core->txns.intents, intent->hash);
    }
}

static void link_part(struct cn_core *core, struct cn_txn *txn, const struct cn_txn_part *part)
{
    bool is_write = part->action != WIRE_ACTION_CHECK;
    if (is_write || !PLANTED(R77_CHECK_WITHOUT_INTENT))
        link_intent(core, txn, cn_intent_hash(core, part->bucket, part->key), is_write);
    if (!id128_is_none(part->value.upload) && !PLANTED(R81_UPLOAD_NOT_HELD))
        link_intent(core, txn, cn_intent_hash_of_id(core, part->value.upload), false);
    if (part->fence_hash != 0 && !PLANTED(R81_FENCE_NOT_HELD))
        link_intent(core, txn, part->fence_hash, false);
}

static void activate(struct cn_core *core, struct cn_chain *chain)
{
    if (list_is_empty(&chain->txns.node))
        list_append(&core->txns.chains, &chain->txns.node);
    core->txns.is_active = true;
}

static uint64_t restart_epoch_of(const struct cn_core *core, uint32_t id)
{
    const struct cn_chain *chain = cn_chain_get(core, id);
    return chain == NULL ? 0 : cn_restart_epoch(chain);
}

static uint64_t restart_epoch_of_home(const struct cn_core *core,
                                      const struct cn_txn_record *record)
{
    const struct cn_txn_name *name = &record->name;
    if (record->is_commit || core->chain_count == 0)
        return 0;
    return restart_epoch_of(core, cn_txn_chain_of(core, name->home_bucket, name->home_key));
}

void cn_txn_note_restarts(const struct cn_core *core, struct cn_txn_record *record)
{
    record->home_restart = restart_epoch_of_home(core, record);
    for (uint32_t i = 0; i < record->participants_count; i++)
        record->participants[i].restart = restart_epoch_of(core, record->participants[i].chain);
}

bool cn_txn_has_newer_restart(const struct cn_core *core, const struct cn_txn_record *record)
{
    for (uint32_t i = 0; i < record->participants_count; i++)
        if (restart_epoch_of(core, record->participants[i].chain) > record->participants[i].restart)
            return true;
    return restart_epoch_of_home(core, record) > record->home_restart;
}

struct cn_txn *cn_intents_add(struct cn_core *core, struct cn_chain *chain, struct slice key,
                              struct origin origin, struct buf *value)
{
    struct cn_txn_record record;
    if (!cn_txn_record_decode(key, buf_slice(value), &record))
        return NULL;
    size_t intents = 1 + (size_t)record.parts_count * INTENTS_PER_PART;
    struct cn_txn *txn = mem_calloc(1, sizeof *txn + intents * sizeof *txn->intents);
    txn->chain = chain;
    txn->record = record;
    txn->bytes = buf_ref(value);
    txn->origin = origin;
    /* A restart from an incomplete replica can leave a record that is beyond the log (R159). */
    txn->lsn = u64_min(origin.lsn, chain->applied.lsn);
    txn->map_version = core->map_version;
    txn->since_us = core->now_us;
    if (!record.stores_restarts)
        cn_txn_note_restarts(core, &txn->record);
    txn->outcome = record.is_commit ? CN_TXN_COMMITTED : CN_TXN_UNDECIDED;
    txn->due_us = record.is_commit ? 0 : core->now_us + (uint64_t)BOUND_INTENT_MS * 1000;
    link_intent(core, txn, cn_intent_hash_of_id(core, record.name.id), false);
    for (uint32_t i = 0; i < record.parts_count; i++)
        link_part(core, txn, &record.parts[i]);
    list_append(&chain->txns.all, &txn->node);
    chain->txns.open_count++;
    activate(core, chain);
    return txn;
}

static void txn_free(struct cn_core *core, struct cn_txn *txn)
{
    for (uint32_t i = 0; i < txn->intents_count; i++)
        unlink_intent(core, &txn->intents[i]);
    list_remove(&txn->node);
    cn_txn_record_release(&txn->record);
    buf_unref(txn->bytes);
    mem_free(txn);
}

static struct cn_txn *find(const struct cn_core *core, const struct cn_chain *chain,
                           struct id128 id, uint64_t ended_lsn)
{
    const struct cn_intent *at = map_get(&core->txns.intents, cn_intent_hash_of_id(core, id));
    for (; at != NULL; at = at->next)
        if (at->txn->chain == chain && at->txn->ended_lsn == ended_lsn &&
            id128_equal(at->txn->record.name.id, id))
            return at->txn;
    return NULL;
}

static bool changes_table(const struct cn_chain *chain, const struct cn_update *update)
{
    return chain->txns.state != CN_TXNS_UNLOADED && update->key.length == CN_TXN_KEY_BYTES &&
           cn_update_has(update, CN_CHANGES_KEY);
}

void cn_intents_appended(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry)
{
    const struct cn_update *update = &entry->update;
    if (!changes_table(chain, update))
        return;
    struct cn_txn *before = find(core, chain, id128_get(update->key.data), 0);
    if (before != NULL) {
        before->ended_lsn = update->origin.lsn;
        chain->txns.open_count--;
    }
    if (update->kind == WIRE_ENTRY_PUT &&
        cn_intents_add(core, chain, update->key, update->origin, entry->payload) == NULL)
        cn_intents_set_state(core, chain, CN_TXNS_INCOMPLETE);
}

void cn_intents_trimmed(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry)
{
    const struct cn_update *update = &entry->update;
    if (!changes_table(chain, update))
        return;
    struct cn_txn *ended = find(core, chain, id128_get(update->key.data), update->origin.lsn);
    if (ended != NULL)
        txn_free(core, ended);
    if (core->txns.is_poll_waiting)
        core->polls_due_us = 0;
    core->txns.is_poll_waiting = false;
}

void cn_intents_set_state(struct cn_core *core, struct cn_chain *chain, enum cn_txns_state state)
{
    chain->txns.state = state;
    if (state != CN_TXNS_COMPLETE)
        activate(core, chain);
}

void cn_intents_drop(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->txns.state == CN_TXNS_UNLOADED)
        return;
    LIST_FOREACH_SAFE (node, &chain->txns.all)
        txn_free(core, CONTAINER_OF(node, struct cn_txn, node));
    chain->txns.open_count = 0;
    chain->txns.awaited_lsn = 0;
    chain->txns.state = CN_TXNS_UNLOADED;
}

/* ---- for heads ---- */

struct cn_txn *cn_txn_by_id(const struct cn_core *core, const struct cn_chain *chain,
                            struct id128 id)
{
    return find(core, chain, id, 0);
}

struct cn_txn *cn_txn_holding(const struct cn_core *core, const struct cn_chain *chain,
                              uint64_t hash)
{
    for (const struct cn_intent *at = map_get(&core->txns.intents, hash); at != NULL; at = at->next)
        if (at->txn->chain == chain && at->txn->ended_lsn == 0)
            return at->txn;
    return NULL;
}

void cn_txn_await(struct cn_core *core, struct cn_txn *txn)
{
    core->txns.has_news = core->txns.has_news || !txn->is_awaited;
    txn->is_awaited = true;
}

void cn_intents_await(struct cn_core *core, const struct cn_chain *chain)
{
    LIST_FOREACH (node, &chain->txns.all)
        cn_txn_await(core, CONTAINER_OF(node, struct cn_txn, node));
}

void cn_txn_hurry(struct cn_core *core, struct cn_txn *txn)
{
    cn_txn_await(core, txn);
    if (txn->outcome != CN_TXN_UNDECIDED || txn->pause_us != 0 || txn->due_us == 0)
        return;
    txn->due_us = 0;
    core->txns.has_news = true;
}

bool cn_intents_hurry(struct cn_core *core, struct cn_chain *chain, uint64_t bucket)
{
    bool has_any = chain->txns.state != CN_TXNS_COMPLETE;
    LIST_FOREACH (node, &chain->txns.all) {
        struct cn_txn *txn = CONTAINER_OF(node, struct cn_txn, node);
        for (uint32_t i = 0; txn->ended_lsn == 0 && i < txn->record.parts_count; i++) {
            const struct cn_txn_part *part = &txn->record.parts[i];
            if (part->bucket != bucket || part->action == WIRE_ACTION_CHECK)
                continue;
            cn_txn_hurry(core, txn);
            has_any = true;
        }
    }
    return has_any;
}

/* What a transaction would free is not counted, because it may abort. */
struct cn_amount cn_intents_amount(const struct cn_chain *chain, uint64_t bucket)
{
    struct cn_amount sum = {0};
    LIST_FOREACH (node, &chain->txns.all) {
        const struct cn_txn *txn = CONTAINER_OF(node, struct cn_txn, node);
        for (uint32_t i = 0; txn->ended_lsn == 0 && i < txn->record.parts_count; i++) {
            const struct cn_txn_part *part = &txn->record.parts[i];
            if (part->bucket != bucket || PLANTED(R81_QUOTA_NOT_HELD))
                continue;
            sum.objects += part->adds.objects > 0 ? part->adds.objects : 0;
            sum.bytes += part->adds.bytes > 0 ? part->adds.bytes : 0;
        }
    }
    return sum;
}

/* ---- for readers ---- */

static bool is_unresolved_at(const struct cn_txn *txn, uint64_t lsn)
{
    return txn->ended_lsn == 0 || (txn->ended_lsn > lsn && !PLANTED(R81_UNCOMMITTED_END_COUNTS));
}

bool cn_intents_hide_key(const struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                         struct slice key, uint64_t limit)
{
    const struct cn_intent *at = map_get(&core->txns.intents, cn_intent_hash(core, bucket, key));
    for (; at != NULL; at = at->next)
        if (at->is_write && at->txn->chain == chain && at->txn->lsn <= limit &&
            is_unresolved_at(at->txn, chain->committed))
            return true;
    return false;
}

bool cn_intents_hide_prefix(const struct cn_chain *chain, uint64_t bucket, struct slice prefix,
                            uint64_t limit)
{
    LIST_FOREACH (node, &chain->txns.all) {
        const struct cn_txn *txn = CONTAINER_OF(node, struct cn_txn, node);
        if (txn->lsn > limit || !is_unresolved_at(txn, chain->settled.lsn))
            continue;
        for (uint32_t i = 0; i < txn->record.parts_count; i++) {
            const struct cn_txn_part *part = &txn->record.parts[i];
            if (part->action != WIRE_ACTION_CHECK && part->bucket == bucket &&
                slice_starts_with(part->key, prefix))
                return true;
        }
    }
    return false;
}

void cn_intents_report_reader(struct cn_core *core, struct cn_chain *chain)
{
    if (!cn_is_tail(chain) || chain->txns.open_count == 0 ||
        chain->txns.awaited_lsn == chain->applied.lsn)
        return;
    chain->txns.awaited_lsn = chain->applied.lsn;
    if (cn_is_head(chain))
        cn_intents_await(core, chain);
    else
        cn_send_node(core, chain->row.members[0].node, WIRE_RESOLVE)->u.resolve =
            (struct wire_resolve){.kind = WIRE_RESOLVE_AWAITED, .chain = chain->id};
}
