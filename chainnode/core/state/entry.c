#include "chainnode/core/state/entry.h"

#include "base/hash.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/state/write_window.h"
#include "chainnode/core/types/spaces.h"
#include "chainnode/core/update/update_wire.h"

enum { RING_MIN = 16, ENTRY_OVERHEAD_BYTES = 256 };

static uint8_t *move_bytes(struct slice *bytes, uint8_t *to)
{
    if (bytes->length > 0)
        memcpy(to, bytes->data, bytes->length);
    bytes->data = to;
    return to + bytes->length;
}

/* Copies the bytes of `flat` into a new entry, and leaves `flat` pointing at the copies. A head
 * makes its entries from the flat form too, so that it applies exactly what its successors do. */
static struct cn_entry *entry_of(struct wire_forward *flat, struct buf *payload)
{
    size_t copied =
        flat->key.length + flat->meta.length + flat->source_id.length + flat->spill.length;
    struct cn_entry *entry = mem_calloc(1, sizeof *entry + copied);
    uint8_t *at = move_bytes(&flat->key, (uint8_t *)(entry + 1));
    at = move_bytes(&flat->meta, at);
    at = move_bytes(&flat->source_id, at);
    (void)move_bytes(&flat->spill, at);
    cn_update_decode(flat, &entry->update);
    entry->refs = cn_update_refs_of(&entry->update);
    cn_update_digest_input(flat, &entry->digest_input);
    entry->payload = buf_ref(payload);
    entry->bytes = (uint32_t)(ENTRY_OVERHEAD_BYTES + copied + buf_slice(payload).length);
    return entry;
}

struct cn_entry *cn_entry_new(const struct cn_update *update, struct buf *payload)
{
    struct wire_forward flat;
    cn_update_encode(update, &flat);
    return entry_of(&flat, payload);
}

struct cn_entry *cn_entry_decode(const struct wire_forward *flat, struct buf *payload)
{
    struct wire_forward own = *flat;
    struct cn_entry *entry = entry_of(&own, payload);
    if (!cn_update_encodes_to(&entry->update, &own)) {
        entry->verbatim = mem_alloc(sizeof own);
        *entry->verbatim = own;
    }
    return entry;
}

struct cn_entry *cn_entry_new_note(const struct cn_update *update, struct buf *payload)
{
    struct wire_forward flat;
    cn_update_encode(update, &flat);
    flat.kind = WIRE_ENTRY_NOTE;
    flat.meta = slice_of(NULL, 0);
    flat.source_id = slice_of(NULL, 0);
    return cn_entry_decode(&flat, payload);
}

void cn_entry_encode(const struct cn_entry *entry, struct wire_forward *ret_flat)
{
    if (entry->verbatim != NULL)
        *ret_flat = *entry->verbatim;
    else
        cn_update_encode(&entry->update, ret_flat);
}

uint64_t cn_entry_digest(uint64_t before, const struct cn_entry *entry)
{
    return hash_bytes(slice_of(entry->digest_input.bytes, entry->digest_input.length), before);
}

void cn_entry_free(struct cn_entry *entry)
{
    if (entry == NULL)
        return;
    while (entry->waiters != NULL) {
        struct cn_waiter *next = entry->waiters->next;
        mem_free(entry->waiters);
        entry->waiters = next;
    }
    buf_unref(entry->payload);
    mem_free(entry->verbatim);
    mem_free(entry);
}

struct cn_entry *cn_entry_at(const struct cn_chain *chain, uint64_t lsn)
{
    if (lsn <= chain->trimmed.lsn || lsn > chain->applied.lsn)
        return NULL;
    return chain->ring[lsn & (chain->ring_capacity - 1)];
}

static void ring_grow(struct cn_chain *chain)
{
    uint32_t capacity = chain->ring_capacity == 0 ? RING_MIN : chain->ring_capacity * 2;
    struct cn_entry **ring = mem_calloc(capacity, sizeof *ring);
    for (uint64_t lsn = chain->trimmed.lsn + 1; lsn <= chain->applied.lsn; lsn++)
        ring[lsn & (capacity - 1)] = chain->ring[lsn & (chain->ring_capacity - 1)];
    mem_free(chain->ring);
    chain->ring = ring;
    chain->ring_capacity = capacity;
}

/* The entry follows everything accepted; ownership passes to the chain. */
void cn_entry_append(struct cn_core *core, struct cn_chain *chain, struct cn_entry *entry)
{
    PRE(entry->update.origin.lsn == chain->applied.lsn + 1);
    PRE(origin_compare(entry->update.previous, chain->applied) == 0);
    if (chain->applied.lsn - chain->trimmed.lsn == chain->ring_capacity)
        ring_grow(chain);
    chain->applied = entry->update.origin;
    core->may_join_commit = core->may_join_commit || entry->update.kind == WIRE_ENTRY_STAGE;
    chain->ring[entry->update.origin.lsn & (chain->ring_capacity - 1)] = entry;
    chain->bytes += entry->bytes;
    chain->uncommitted_bytes += entry->bytes;
    core->bytes += entry->bytes;
    cn_index_add(core, entry);
    if (entry->update.bucket == CN_TXN_BUCKET)
        cn_intents_appended(core, chain, entry);
    cn_chain_touch(core, chain);
}

void cn_entry_add_waiter(struct cn_entry *entry, uint64_t conn, uint64_t request)
{
    for (const struct cn_waiter *at = entry->waiters; at != NULL; at = at->next)
        if (at->conn == conn && at->request == request)
            return;
    struct cn_waiter *waiter = mem_alloc(sizeof *waiter);
    *waiter = (struct cn_waiter){.next = entry->waiters, .conn = conn, .request = request};
    entry->waiters = waiter;
}

/* Out of the indexes now; freed by the next step, because effects of this one may point at it. */
static void bury(struct cn_core *core, struct cn_chain *chain, struct cn_entry *entry)
{
    cn_index_remove(core, entry);
    if (entry->window_bytes != 0)
        cn_write_window_dropped(core, entry);
    chain->bytes -= entry->bytes;
    core->bytes -= entry->bytes;
    entry->next_dead = core->dead;
    core->dead = entry;
}

void cn_entries_bury(struct cn_core *core)
{
    while (core->dead != NULL) {
        struct cn_entry *next = core->dead->next_dead;
        cn_entry_free(core->dead);
        core->dead = next;
    }
}

void cn_entries_trim(struct cn_core *core, struct cn_chain *chain)
{
    uint64_t limit = chain->settled.lsn;
    if (cn_source_retains(chain) && chain->source.durable < limit)
        limit = chain->source.durable;
    while (chain->trimmed.lsn < limit) {
        struct cn_entry *entry = cn_entry_at(chain, chain->trimmed.lsn + 1);
        INVARIANT(entry != NULL && entry->waiters == NULL);
        cn_session_settled(chain, entry);
        if (entry->update.bucket == CN_TXN_BUCKET)
            cn_intents_trimmed(core, chain, entry);
        bury(core, chain, entry);
        chain->trimmed = entry->update.origin;
    }
}

void cn_held_entry_drop(struct cn_chain *chain)
{
    cn_entry_free(chain->predecessor.held);
    chain->predecessor.held = NULL;
}

void cn_entries_reset(struct cn_core *core, struct cn_chain *chain, struct origin at,
                      uint64_t digest)
{
    for (uint64_t lsn = chain->trimmed.lsn + 1; lsn <= chain->applied.lsn; lsn++)
        bury(core, chain, cn_entry_at(chain, lsn));
    cn_held_entry_drop(chain);
    chain->generation++;
    chain->trimmed = at;
    chain->settled = at;
    chain->applied = at;
    chain->apply_emitted = at.lsn;
    chain->committed = at.lsn;
    chain->durable = at.lsn;
    chain->written = at.lsn;
    chain->inherited = at.lsn;
    chain->digest = digest;
    chain->settled_digest = digest;
    chain->predecessor_stable = 0;
    chain->loss_lsns = (struct cn_loss_lsns){0};
    chain->uncommitted_bytes = 0;
    cn_sessions_clear(chain);
    cn_intents_drop(core, chain);
    POST(chain->bytes == 0);
}

void cn_entries_drop(struct cn_core *core, struct cn_chain *chain)
{
    cn_entries_reset(core, chain, chain->settled, chain->settled_digest);
    mem_free(chain->ring);
    chain->ring = NULL;
    chain->ring_capacity = 0;
}

void cn_entries_forget_conn(struct cn_core *core, uint64_t conn)
{
    LIST_FOREACH (node, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        for (uint64_t lsn = chain->committed + 1; lsn <= chain->applied.lsn; lsn++) {
            struct cn_waiter **link = &cn_entry_at(chain, lsn)->waiters;
            while (*link != NULL) {
                struct cn_waiter *waiter = *link;
                if (waiter->conn != conn) {
                    link = &waiter->next;
                    continue;
                }
                *link = waiter->next;
                mem_free(waiter);
            }
        }
    }
}
