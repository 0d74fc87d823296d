#include "chainnode/core/holder/lost_history.h"

#include "base/features.h"
#include "base/hash.h"
#include "chainnode/core/chunks/chunk_form.h"
#include "chainnode/core/fragment/fate_ask.h"
#include "chainnode/core/holder/changes.h"
#include "chainnode/core/replica/deletions.h"
#include "chainnode/core/replica/stored_map.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/state.h"

enum { ATTEMPTS_PER_STEP = 256, STEP_PAUSE_US = 10000 };

/* In META: the digest (u64) of the restarts for which all slots have been searched. */
#define SEARCHED_KEY "f/r"

/* ---- the search ---- */

/* It changes with each restart. It also changes when a restarted chain is split: a child's own
 * restart can have the same epoch and position as one of its parent. 0: there was no restart. */
static uint64_t digest_restarts(const struct cn_core *core)
{
    uint64_t digest = 0;
    size_t cursor = 0;
    for (const struct cn_chain *chain; (chain = map_next(&core->chains, &cursor, NULL)) != NULL;) {
        uint64_t epoch = cn_restart_epoch(chain);
        if (epoch != 0)
            digest += hash_bytes(slice_of(&epoch, sizeof epoch), chain->id);
    }
    return digest;
}

static bool was_searched(const struct cn_core *core, uint64_t digest)
{
    struct buf *value = NULL;
    bool is_same =
        kv_get(&core->kv, CN_FAMILY_META, slice_of_text(SEARCHED_KEY), &value) == ERR_OK &&
        value != NULL && value->length == sizeof digest && bytes_get_u64(value->data) == digest;
    buf_unref(value);
    return is_same;
}

static bool has_discarded(const struct cn_core *core, const struct cn_slot *slot)
{
    size_t cursor = 0;
    uint64_t id = 0;
    while (map_next(&slot->lost_history, &cursor, &id) != NULL)
        if (cn_history_is_discarded(core, cn_chain_get(core, (uint32_t)id)))
            return true;
    return false;
}

void cn_lost_history_follow_map(struct cn_core *core)
{
    struct cn_holder *holder = cn_holder(core);
    uint64_t digest = digest_restarts(core);
    bool is_new = digest != holder->restarts && !was_searched(core, digest);
    holder->restarts = digest;
    holder->is_searching = holder->is_searching || is_new;
    LIST_FOREACH (link, &holder->slots) {
        struct cn_slot *slot = CN_SLOT_OF(link);
        if (is_new)
            slot->search = cn_fragment_key(CN_FRAGMENTS, &slot->name, CN_SCOPE_SLOT);
        if (slot->unconfirmed.resting > 0 && has_discarded(core, slot))
            slot->unconfirmed.due_us = slot->unconfirmed.resting = 0;
    }
}

/* What cannot be read is left out. If it is rebuilt, it gets a mark. */
static void search_slot(struct cn_core *core, struct cn_slot *slot)
{
    struct cn_fragment_key to = cn_fragment_key_end(CN_FRAGMENTS, &slot->name, CN_SCOPE_SLOT);
    struct kv_scan scan =
        kv_scan_heads(&core->kv, CN_FAMILY_CHUNKS, cn_fragment_key_slice(&slot->search),
                      cn_fragment_key_slice(&to));
    unsigned attempts = 0;
    for (; attempts < ATTEMPTS_PER_STEP && cn_slot_scan_next(&scan); attempts++) {
        struct cn_fragment_name name = cn_fragment_name_of(scan.key);
        const struct cn_chain *chain = cn_chain_of_stripe(core, &name.stripe);
        if (chain != NULL && cn_is_restarted_since(chain, name.stripe.attempt))
            (void)cn_slot_change(core, slot, CN_SLOT_DOUBT, &name.stripe);
        slot->search = cn_fragment_key_end(CN_FRAGMENTS, &name, CN_SCOPE_ATTEMPT);
        kv_scan_seek(&scan, cn_fragment_key_slice(&slot->search));
    }
    kv_scan_abandon(&scan);
    if (attempts == 0)
        slot->search.length = 0;
}

void cn_lost_history_search(struct cn_core *core)
{
    struct cn_holder *holder = cn_holder(core);
    if (!holder->is_searching || core->features < FEATURES_DELETION_RECORDS ||
        !cn_holder_is_due(core, holder->search_due_us))
        return;
    holder->search_due_us = core->now_us + STEP_PAUSE_US;
    cn_holder_wake(core, holder->search_due_us);
    LIST_FOREACH (link, &holder->slots) {
        struct cn_slot *slot = CN_SLOT_OF(link);
        if (slot->search.length == 0 || !slot->is_held)
            continue;
        if (!cn_slot_changes_are_many(holder))
            search_slot(core, slot);
        return;
    }
    /* The marks must reach the disk first. */
    LIST_FOREACH (link, &holder->queued) {
        if (CONTAINER_OF(link, struct cn_slot_change, link)->kind == CN_SLOT_DOUBT)
            return;
    }
    uint8_t value[sizeof holder->restarts];
    bytes_put_u64(value, holder->restarts);
    kv_batch_put(cn_stored_map_batch(core), CN_FAMILY_META, slice_of_text(SEARCHED_KEY),
                 slice_of(value, sizeof value), NULL);
    holder->is_searching = false;
}

/* ---- the space that they take ---- */

/* Of one chain in one slot: the bytes found in this round of the marks, and in the last one. */
struct tally {
    uint64_t bytes;
    uint64_t last_bytes;
};

void cn_lost_history_begin_round(struct cn_slot *slot)
{
    size_t cursor = 0;
    for (struct tally *tally; (tally = map_next(&slot->lost_history, &cursor, NULL)) != NULL;)
        *tally = (struct tally){.last_bytes = tally->bytes};
    slot->unconfirmed.resting = slot->lost_attempts;
    slot->lost_attempts = 0;
}

bool cn_lost_history_count(struct cn_core *core, struct cn_slot *slot,
                           const struct wire_stripe *stripe)
{
    const struct cn_fragment_name name = {*stripe, slot->name.slot};
    const struct cn_chain *chain = cn_chain_of_stripe(core, stripe);
    struct kv_scan scan = cn_slot_scan(core, &name, CN_SCOPE_ATTEMPT, (struct cn_fragment_key){0});
    struct cn_slot_sum sum = {0};
    while (cn_slot_scan_next(&scan))
        cn_slot_sum_add(&sum, scan.key, kv_scan_length(&scan), 1);
    bool is_empty = kv_scan_end(&scan) == ERR_OK && sum.count == 0;
    if (is_empty || chain == NULL)
        return !is_empty;
    struct tally *tally = map_get(&slot->lost_history, chain->id);
    if (tally == NULL) {
        tally = mem_calloc(1, sizeof *tally);
        (void)map_put(&slot->lost_history, chain->id, tally);
    }
    tally->bytes += sum.bytes;
    slot->lost_attempts += !cn_history_is_discarded(core, chain);
    return true;
}

static uint64_t bytes_of(const struct cn_slot *slot, const struct tally *tally)
{
    if (tally == NULL || slot->unconfirmed.count == 0)
        return 0;
    return tally->bytes > tally->last_bytes ? tally->bytes : tally->last_bytes;
}

bool cn_lost_history_is_stored(const struct cn_core *core, uint64_t chain)
{
    const struct cn_holder *holder = core->holder;
    if (holder == NULL)
        return false;
    LIST_FOREACH (link, &holder->slots) {
        if (bytes_of(CN_SLOT_OF(link), map_get(&CN_SLOT_OF(link)->lost_history, chain)) > 0)
            return true;
    }
    return holder->is_searching;
}

void cn_lost_history_report(struct cn_core *core, struct wire_coding_report *report)
{
    struct wire_lost_fragments *items = NULL;
    struct map by_chain = {0};
    LIST_FOREACH (link, &cn_holder(core)->slots) {
        const struct cn_slot *slot = CN_SLOT_OF(link);
        size_t cursor = 0;
        uint64_t chain = 0;
        const struct tally *tally;
        while ((tally = map_next(&slot->lost_history, &cursor, &chain)) != NULL) {
            struct wire_lost_fragments *item = map_get(&by_chain, chain);
            if (bytes_of(slot, tally) == 0 ||
                (item == NULL && by_chain.count == WIRE_LOST_FRAGMENTS_MAX))
                continue;
            if (items == NULL)
                items = cn_arena_alloc(core, WIRE_LOST_FRAGMENTS_MAX * sizeof *items);
            if (item == NULL) {
                item = &items[by_chain.count];
                *item = (struct wire_lost_fragments){.chain = (uint32_t)chain};
                (void)map_put(&by_chain, chain, item);
            }
            item->bytes += bytes_of(slot, tally);
        }
    }
    report->lost_fragments = items;
    report->lost_fragments_count = (uint32_t)by_chain.count;
    map_release(&by_chain);
}
