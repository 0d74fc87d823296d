#include "chainnode/core/chunks/purge.h"

#include "base/bytes.h"
#include "chainnode/core/chunks/attempts.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/chunks/upload_state.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/state.h"
#include "wire/hold.h"

enum { PURGES_AT_ONCE = 64 };

void cn_purge_add(struct cn_core *core, uint32_t chain, struct id128 id, uint64_t lsn)
{
    struct cn_purge *purge = mem_calloc(1, sizeof *purge);
    purge->chain = chain;
    purge->upload = id;
    purge->lsn = lsn;
    purge->added_us = core->now_us;
    purge->due_us = core->now_us + core->options.purge_grace_us;
    list_append(&core->purges, &purge->node);
}

bool cn_purge_adopt(struct cn_core *core, struct slice key, struct slice value)
{
    struct id128 upload;
    uint64_t lsn;
    if (!cn_purge_key(key, &upload) || !cn_purge_row_decode(value, &lsn))
        return false;
    cn_purge_add(core, bytes_get_u32(key.data), upload, lsn);
    return true;
}

static struct cn_purge *find(struct list_node *purges, struct id128 upload)
{
    LIST_FOREACH (node, purges) {
        struct cn_purge *purge = CONTAINER_OF(node, struct cn_purge, node);
        if (id128_equal(purge->upload, upload))
            return purge;
    }
    return NULL;
}

/* One entry releases all parts of an object, so the reader names only one. Both halves of a split
 * may have the order. */
void cn_purge_postpone(struct cn_core *core, struct id128 upload)
{
    struct list_node postponed;
    list_init(&postponed);
    for (struct cn_purge *named; !core->is_full && (named = find(&core->purges, upload)) != NULL &&
                                 core->now_us - named->added_us < WIRE_HOLD_MAX_US;) {
        LIST_FOREACH_SAFE (node, &core->purges) {
            const struct cn_purge *purge = CONTAINER_OF(node, struct cn_purge, node);
            if (purge->chain != named->chain || purge->lsn != named->lsn)
                continue;
            list_remove(node);
            list_append(&postponed, node);
        }
    }
    LIST_FOREACH_SAFE (node, &postponed) {
        CONTAINER_OF(node, struct cn_purge, node)->due_us =
            core->now_us + core->options.purge_grace_us;
        list_remove(node);
        list_append(&core->purges, node);
    }
}

void cn_purge_now(uint32_t chain, struct id128 upload, struct kv_batch *batch)
{
    struct cn_key from = cn_key_upload(chain, upload);
    struct cn_key to = cn_key_chunk(chain, upload, UINT32_MAX);
    kv_batch_delete_range(batch, CN_FAMILY_CHUNKS, cn_key_slice(&from), cn_key_slice(&to));
}

static void forget(struct list_node *purges, uint32_t chain)
{
    LIST_FOREACH_SAFE (node, purges) {
        struct cn_purge *purge = CONTAINER_OF(node, struct cn_purge, node);
        if (purge->chain != chain)
            continue;
        list_remove(&purge->node);
        mem_free(purge);
    }
}

void cn_purges_forget(struct cn_core *core, uint32_t chain)
{
    forget(&core->purges, chain);
    forget(&core->held_purges, chain);
}

static void revoke_in(struct list_node *purges, uint32_t chain, const struct cn_object_state *value,
                      struct kv_batch *batch)
{
    LIST_FOREACH_SAFE (node, purges) {
        struct cn_purge *purge = CONTAINER_OF(node, struct cn_purge, node);
        struct cn_references references = cn_references_of_value(value);
        struct cn_reference wanted = {.upload = purge->upload};
        if (purge->chain != chain || !cn_references_find(&references, wanted))
            continue;
        struct cn_key key = cn_key_upload(chain, purge->upload);
        kv_batch_delete(batch, CN_FAMILY_PURGE, cn_key_slice(&key));
        list_remove(&purge->node);
        mem_free(purge);
    }
}

void cn_purges_revoke(struct cn_core *core, uint32_t chain, const struct cn_object_state *value,
                      struct kv_batch *batch)
{
    revoke_in(&core->purges, chain, value, batch);
    revoke_in(&core->held_purges, chain, value, batch);
}

void cn_purge_resume(struct cn_core *core, struct cn_purge *purge)
{
    list_remove(&purge->node);
    purge->due_us = core->now_us;
    list_insert_before(core->purges.next, &purge->node);
}

void cn_purges_free(struct cn_core *core)
{
    LIST_FOREACH_SAFE (node, &core->held_purges)
        cn_purge_resume(core, CONTAINER_OF(node, struct cn_purge, node));
    LIST_FOREACH_SAFE (node, &core->purges) {
        list_remove(node);
        mem_free(CONTAINER_OF(node, struct cn_purge, node));
    }
}

uint64_t cn_purge_due_us(const struct cn_core *core)
{
    const struct list_node *first = list_first(&core->purges);
    return first == NULL ? UINT64_MAX : CONTAINER_OF(first, struct cn_purge, node)->due_us;
}

/* Purges are done in the order of their due times, so the first of these is a position. */
bool cn_purge_progress(const struct cn_core *core, struct wire_job *ret_job)
{
    *ret_job = (struct wire_job){.kind = WIRE_JOB_PURGE, .position = cn_purge_due_us(core)};
    return ret_job->position <= core->now_us;
}

/* A late copy of its first chunk has opened the upload again, at a head that had purged it already.
 * Whoever purges later must not take that chunk too: the head drops the upload when it is
 * abandoned. */
static bool is_open_again(struct cn_core *core, const struct cn_purge *purge)
{
    const struct cn_chain *chain = cn_chain_get(core, purge->chain);
    if (chain == NULL)
        return false;
    struct cn_upload_state state;
    if (!cn_check_read(core, cn_upload_state(core, chain, purge->upload, &state)))
        return true;
    bool is_open = state.is_open;
    cn_upload_state_release(&state);
    return is_open;
}

/* Pending rows only name their chunks (D3), and have to be readable until they are applied: this
 * disk may have to start its chain again (R33). A copy brings orders to purge that are ahead of
 * what was applied here, and without a role nobody knows what is pending.
 * While the chain is copied, the copy decides what is here. Until the entries have caught up with
 * it, a restore among them may still withdraw the order (R178). */
static bool may_purge(const struct cn_chain *chain, const struct cn_purge *purge)
{
    return chain == NULL || PLANTED(D3_PURGED_AHEAD) ||
           ((cn_is_serving(chain) || chain->target.is_last_received) &&
            purge->lsn <= chain->settled.lsn &&
            (chain->content.copied_lsn <= chain->settled.lsn || PLANTED(R178_PURGED_EARLY)));
}

/* Saves the scans where nothing is coded. A map without groups shows that only if nothing in the
 * replica follows a newer map: its configuration, an earlier process, or the head's entries. */
static bool may_use_coding(const struct cn_core *core, const struct cn_chain *chain)
{
    return core->groups.by_id.count > 0 || core->groups.has_seen_coding || core->map_version == 0 ||
           core->map_version < core->map_at_start || core->map_version < chain->row.version;
}

/* R99: the PURGE record is what tells a head, now or after a failover, that fragments have to go.
 */
bool cn_purge_is_held(const struct cn_core *core, const struct cn_purge *purge)
{
    const struct cn_chain *chain = cn_chain_get(core, purge->chain);
    if (chain == NULL || !may_use_coding(core, chain) || PLANTED(R99_PURGE_DOES_NOT_WAIT))
        return false;
    /* Records from a resync do not show the attempts of the entries that are still to be applied.
     */
    return chain->settled.lsn < chain->content.copied_lsn ||
           cn_upload_has_attempts(&core->kv, chain->id, purge->upload);
}

/* A few at once: the store walks over every chunk, and an assembled object has many uploads. */
void cn_purge_write(struct cn_core *core, struct cn_job_batch *out)
{
    struct kv_batch *batch = out->batch;
    for (unsigned i = 0; i < PURGES_AT_ONCE && cn_purge_due_us(core) <= core->now_us; i++) {
        struct cn_purge *purge = CONTAINER_OF(list_first(&core->purges), struct cn_purge, node);
        const struct cn_chain *chain = cn_chain_get(core, purge->chain);
        list_remove(&purge->node);
        if (!may_purge(chain, purge)) {
            purge->due_us = core->now_us + core->options.purge_grace_us + 1;
            list_append(&core->purges, &purge->node);
            continue;
        }
        if (cn_purge_is_held(core, purge)) {
            list_append(&core->held_purges, &purge->node);
            continue;
        }
        if (!is_open_again(core, purge))
            cn_purge_now(purge->chain, purge->upload, batch);
        struct cn_key key = cn_key_upload(purge->chain, purge->upload);
        kv_batch_delete(batch, CN_FAMILY_PURGE, cn_key_slice(&key));
        mem_free(purge);
    }
}
