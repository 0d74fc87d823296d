#include "chainnode/core/resync/catch_up_target.h"

#include "chainnode/core/chunks/purge.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/integrity/structs.h"
#include "chainnode/core/integrity/sync_rows.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/objects/load.h"
#include "chainnode/core/replica/commit.h"
#include "chainnode/core/replica/key_log.h"
#include "chainnode/core/replica/lineage.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/rows_log.h"
#include "chainnode/core/state/state.h"

/* ---- trust ---- */

static bool is_damaged(const struct cn_core *core, const struct cn_chain *chain)
{
    bool is_store_suspect = core->options.has_lost_values || core->options.has_met_corruption;
    return chain->trust.is_damaged || chain->proof.is_rotten ||
           CN_BAD_CHUNKS(chain)->is_overflowed || (is_store_suspect && !chain->has_served);
}

enum wire_resync_reason cn_catch_up_judge(const struct cn_core *core, const struct cn_chain *chain)
{
    if (!chain->is_on_disk)
        return WIRE_RESYNC_NEW;
    if (!cn_catch_up_is_on(core))
        return WIRE_RESYNC_LEVEL;
    if (is_damaged(core, chain) && !PLANTED(R66_DAMAGE_TRUSTED))
        return WIRE_RESYNC_DAMAGED;
    if (chain->trust.is_unverified || chain->content.is_relative ||
        (!chain->is_complete && !chain->trust.is_resumable))
        return WIRE_RESYNC_INCOMPLETE;
    if (!cn_lineage_is_current(chain))
        return WIRE_RESYNC_LINEAGE;
    return core->is_full ? WIRE_RESYNC_FULL : WIRE_RESYNC_RETURNED;
}

enum { DOUBTS_KIND = 'u' }; /* of its key in META */

/* The doubts stay until the replica serves: the source may have confirmed a chunk whose entry is
 * dropped after all. */
void cn_trust_write(const struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch)
{
    struct cn_trust *trust = &chain->trust;
    struct cn_target *target = &chain->target;
    bool is_serving = cn_is_serving(chain);
    trust->is_resumable = target->is_catching_up && chain->is_syncing;
    if (is_serving) {
        /* R201: a slow bad sector has its replica removed as hung, which must cost no resync. */
        bool is_being_repaired =
            cn_awaits_values(chain) && cn_values_are_repaired_in_place(core, chain);
        bool is_still_damaged = trust->is_damaged && cn_awaits_values(chain);
        trust->is_damaged = (chain->proof.is_rotten || is_still_damaged ||
                             (chain->lost.found.count > 0 && !is_being_repaired)) &&
                            cn_catch_up_is_on(core);
        if (chain->apply_emitted >= chain->content.copied_lsn)
            trust->is_unverified = false;
    }
    if (target->unstored_doubts > 0) {
        struct cn_key key = cn_key_meta(DOUBTS_KIND, chain->id);
        kv_batch_put(batch, CN_FAMILY_META, cn_key_slice(&key),
                     slice_of(target->doubts->data, target->unstored_doubts), NULL);
        target->unstored_doubts = 0;
        trust->has_doubts = true;
    } else if (trust->has_doubts && (is_serving || (chain->is_syncing && !trust->is_resumable))) {
        struct cn_key key = cn_key_meta(DOUBTS_KIND, chain->id);
        kv_batch_delete(batch, CN_FAMILY_META, cn_key_slice(&key));
        trust->has_doubts = false;
    }
}

/* ---- the start ---- */

enum wire_resync_reason cn_catch_up_replay(struct cn_core *core, struct cn_chain *chain,
                                           const struct wire_sync_begin *begin)
{
    if (chain->is_syncing)
        return WIRE_RESYNC_TOO_OLD;
    if (cn_load_log(core, chain) != ERR_OK || chain->proof.is_rotten)
        return WIRE_RESYNC_DAMAGED;
    const struct cn_entry *last = cn_entry_at(chain, begin->base.lsn);
    if (last == NULL)
        return WIRE_RESYNC_TOO_OLD;
    if (cn_digest_at(chain, begin->base.lsn) != begin->digest && !PLANTED(R66_DIGEST_IGNORED))
        return WIRE_RESYNC_DIVERGED;
    cn_commit_to(core, chain, begin->base.lsn);
    return WIRE_RESYNC_RETURNED;
}

static enum err list_dropped_chunks(const struct cn_core *core, uint32_t chain,
                                    struct cn_key_list *list)
{
    struct cn_key key = cn_key_meta(DOUBTS_KIND, chain);
    struct buf *earlier;
    enum err err = kv_get(&core->kv, CN_FAMILY_META, cn_key_slice(&key), &earlier);
    if (err != ERR_OK)
        return err;
    if (!PLANTED(R66_DOUBTS_FORGOTTEN))
        cn_key_list_append(list, buf_slice(earlier));
    buf_unref(earlier);
    struct kv_scan pending = cn_scan_chain(&core->kv, CN_FAMILY_PENDING, chain);
    while (kv_scan_next(&pending)) {
        struct cn_pending_row row;
        if (!cn_pending_row_decode(pending.key, pending.value, &row)) {
            pending.err = ERR_CORRUPT;
            break;
        }
        struct cn_chunk_span chunks = cn_update_refs_of(&row.update).chunks;
        struct cn_key from = cn_key_chunk(chain, chunks.upload, chunks.first);
        struct cn_key to = cn_key_chunk(chain, chunks.upload, chunks.end);
        if (chunks.first < chunks.end)
            cn_key_list_add(list, CN_FAMILY_CHUNKS, cn_key_slice(&from), cn_key_slice(&to));
    }
    return kv_scan_end(&pending);
}

static enum err list_purges(const struct cn_core *core, uint32_t chain, struct cn_key_list *list)
{
    struct kv_scan purges = cn_scan_chain(&core->kv, CN_FAMILY_PURGE, chain);
    struct id128 upload;
    while (list->length <= CN_KEY_LIST_BYTES_MAX && kv_scan_next(&purges)) {
        if (cn_purge_key(purges.key, &upload))
            cn_key_list_add(list, CN_FAMILY_PURGE, purges.key, slice_of(NULL, 0));
        else
            purges.err = ERR_CORRUPT;
    }
    return kv_scan_end(&purges);
}

static enum wire_resync_reason collect_doubts(const struct cn_core *core, struct cn_chain *chain)
{
    struct cn_key_list list = {0};
    enum err err = list_dropped_chunks(core, chain->id, &list);
    size_t chunks_length = list.length;
    if (err == ERR_OK)
        err = list_purges(core, chain->id, &list);
    chain->target.doubts = list.length == 0 ? NULL : buf_copy(slice_of(list.bytes, list.length));
    chain->target.unstored_doubts = chunks_length;
    mem_free(list.bytes);
    if (err != ERR_OK)
        return WIRE_RESYNC_DAMAGED;
    return list.length <= CN_KEY_LIST_BYTES_MAX ? WIRE_RESYNC_RETURNED : WIRE_RESYNC_TOO_OLD;
}

enum wire_resync_reason cn_catch_up_accept(struct cn_core *core, struct cn_chain *chain,
                                           const struct wire_sync_begin *begin)
{
    if ((origin_compare(begin->base, chain->settled) != 0 ||
         begin->digest != chain->settled_digest) &&
        !PLANTED(R66_DIGEST_IGNORED))
        return WIRE_RESYNC_DIVERGED;
    enum wire_resync_reason reason = collect_doubts(core, chain);
    if (reason != WIRE_RESYNC_RETURNED)
        return reason;
    chain->target.is_catching_up = true;
    chain->trust.is_resumable = true;
    chain->is_complete = PLANTED(R33_HALF_COPY_COUNTS);
    chain->is_syncing = !PLANTED(R33_HALF_COPY_COUNTS);
    chain->is_reset_wanted = !PLANTED(R24_NOT_DROPPED);
    return WIRE_RESYNC_RETURNED;
}

/* ---- changes ---- */

struct change {
    uint8_t kind; /* enum wire_sync_change */
    unsigned family;
    struct slice key;
    struct slice value;
};

/* At a malformed item, `cursor->rest` stays as it is. */
static bool next_change(struct cn_sync_cursor *cursor, struct change *ret_change)
{
    struct cn_sync_cursor next = *cursor;
    struct slice key;
    struct slice value;
    if (!cn_sync_next(&next, &key, &value) || next.is_stub || key.length < 2)
        return false;
    *ret_change =
        (struct change){key.data[0], key.data[1], slice_of(key.data + 2, key.length - 2), value};
    *cursor = next;
    return true;
}

static bool is_placeholder(const struct change *change)
{
    return change->family == CN_FAMILY_CHUNKS && change->value.length <= CN_CHUNK_CHECKSUM_BYTES;
}

static bool is_valid(uint32_t chain, const struct change *change)
{
    struct cn_logged logged;
    switch ((enum wire_sync_change)change->kind) {
    case WIRE_SYNC_PUT:
        if (!cn_key_is_listable(chain, change->family, change->key, slice_of(NULL, 0)))
            return false;
        if (change->family == CN_FAMILY_CHUNKS)
            return is_placeholder(change) || cn_chunk_is_intact(change->value);
        return !cn_is_summed(change->family) ||
               cn_record_is_intact(change->family, change->key, change->value);
    case WIRE_SYNC_DELETE:
        return cn_key_is_listable(chain, change->family, change->key, change->value);
    case WIRE_SYNC_ADVANCE:
        return cn_logged_decode(0, change->value, &logged);
    }
    return false;
}

bool cn_catch_up_is_valid(uint32_t chain, struct slice changes)
{
    struct cn_sync_cursor cursor = {.rest = changes};
    struct change change;
    while (next_change(&cursor, &change))
        if (!is_valid(chain, &change))
            return false;
    return cursor.rest.length == 0;
}

static bool count(struct cn_core *core, struct cn_chain *chain, const struct change *change,
                  struct slice value, bool is_there)
{
    struct cn_row_facts facts;
    struct content_sum sum;
    struct cn_key key;
    if (!cn_row_sum(core->content_seed, change->family, change->key, value, &facts, &sum))
        return false;
    cn_key_set(&key, change->key);
    cn_content_row(core, chain, change->family, &key, &facts, is_there);
    return true;
}

static bool adjust_sum(struct cn_core *core, struct cn_chain *chain, const struct change *change)
{
    struct buf *old;
    struct kv_rest rest;
    bool is_read = kv_get_head(&core->kv, change->family, change->key, &old, &rest) == ERR_OK &&
                   (old == NULL || count(core, chain, change, buf_slice(old), false));
    buf_unref(old);
    return is_read &&
           (change->kind != WIRE_SYNC_PUT || count(core, chain, change, change->value, true));
}

/* R59: the chunk here may be the only intact one. If it is not, the repair finds out. */
static bool keeps_own_chunk(struct cn_core *core, struct cn_chain *chain,
                            const struct change *change)
{
    struct cn_chunk_name name;
    struct buf *own = NULL;
    if (!is_placeholder(change) || !cn_chunk_name_of(change->key, &name) ||
        PLANTED(R59_OWN_CHUNK_REPLACED) || cn_chunk_read(&core->kv, name, &own) == ERR_NOT_FOUND)
        return false;
    bool is_stub = cn_chunk_is_stub(buf_slice(own));
    buf_unref(own);
    if (is_stub && !PLANTED(R101_OWN_STUB_KEPT))
        return false; /* it may be outdated (R101) */
    (void)cn_bad_add(core, chain, name.upload, name.index);
    return true;
}

static bool advance(struct cn_core *core, struct cn_chain *chain, struct slice record,
                    struct kv_batch *batch)
{
    struct cn_logged logged;
    if (!cn_logged_decode(chain->settled.lsn + 1, record, &logged))
        return false;
    if (!PLANTED(R65_LOG_NOT_COPIED))
        cn_key_log_append(core, chain, &logged, batch);
    cn_entries_reset(core, chain, logged.origin, logged.digest);
    return true;
}

static bool write_change(struct cn_core *core, struct cn_chain *chain, const struct change *change,
                         struct buf *payload, struct kv_batch *batch)
{
    if (change->kind == WIRE_SYNC_ADVANCE)
        return advance(core, chain, change->value, batch);
    if (cn_is_summed(change->family) && !adjust_sum(core, chain, change))
        return false;
    if (change->kind == WIRE_SYNC_DELETE && change->value.length > 0) {
        kv_batch_delete_range(batch, change->family, change->key, change->value);
    } else if (change->kind == WIRE_SYNC_DELETE) {
        kv_batch_delete(batch, change->family, change->key);
    } else if (!keeps_own_chunk(core, chain, change)) {
        struct buf *value =
            buf_view(payload, (size_t)(change->value.data - payload->data), change->value.length);
        kv_batch_put(batch, change->family, change->key, slice_of(NULL, 0), value);
        buf_unref(value);
        if (change->family == CN_FAMILY_PURGE)
            (void)cn_purge_adopt(core, change->key, change->value);
    }
    return true;
}

bool cn_catch_up_write(struct cn_core *core, struct cn_chain *chain,
                       const struct cn_sync_message *message, struct kv_batch *batch)
{
    const struct wire_sync_items *items = &message->items;
    struct cn_sync_cursor cursor = {.rest = buf_slice(message->payload)};
    struct change change;
    chain->is_state_dirty = true;
    while (next_change(&cursor, &change))
        if (!write_change(core, chain, &change, message->payload, batch))
            return false;
    if (!PLANTED(R11_FLOOR_NOT_COPIED))
        chain->session_floor = items->session_floor;
    if (!items->last)
        return true;
    struct content_sum sum = {
        .rows = items->sum_rows, .high = items->sum_high, .low = items->sum_low};
    return origin_compare(items->as_of, chain->settled) == 0 &&
           (content_sum_equal(&sum, &chain->content.sum) || PLANTED(R66_SUM_NOT_COMPARED));
}
