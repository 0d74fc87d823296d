#include "chainnode/core/objects/load.h"

#include "base/bytes.h"
#include "chainnode/core/chunks/purge.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/replica/deletions.h"
#include "chainnode/core/replica/key_log.h"
#include "chainnode/core/replica/lineage.h"
#include "chainnode/core/replica/set_aside_table.h"
#include "chainnode/core/replica/snapshot_catalog.h"
#include "chainnode/core/replica/stored_map.h"
#include "chainnode/core/replica/structs.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/rows_log.h"
#include "chainnode/core/state/state.h"

/* A pending row only names its chunk (D3). The bytes come into memory with the entry, because their
 * row may go before it: an ABORT that follows deletes it, while a joiner has still to be sent both.
 */
static enum err load_chunk(struct cn_core *core, struct cn_chain *chain,
                           const struct cn_update *update, struct buf **ret_payload)
{
    struct cn_chunk_span chunk = cn_update_refs_of(update).chunks;
    const struct cn_chunk_name name = {update->chain, chunk.upload, chunk.first};
    uint64_t checksum;
    enum err err = cn_chunk_read_bytes(&core->kv, name, ret_payload, &checksum);
    if (err == ERR_NOT_FOUND || err == ERR_UNSUPPORTED)
        err = ERR_CORRUPT;
    if (err != ERR_CORRUPT || chain->row.members_count != 1)
        return err;
    /* R59. A replica that starts its chain alone forwards the entry to nobody. */
    *ret_payload = buf_new(0);
    chain->hollow_lsn = update->origin.lsn;
    (void)cn_bad_add(core, chain, chunk.upload, chunk.first);
    return ERR_OK;
}

/* Reads the value that the store keeps outside of the scan's pending record. A replica that cannot
 * is the last choice to start the chain (R39). */
static enum err read_value(struct cn_chain *chain, const struct kv_scan *rows,
                           struct buf **ret_payload)
{
    struct buf *record;
    size_t head_bytes = rows->value.length;
    enum err err = kv_get(rows->kv, CN_FAMILY_PENDING, rows->key, &record);
    if (err == ERR_OK && buf_slice(record).length <= head_bytes)
        err = ERR_CORRUPT;
    if (err == ERR_OK && ret_payload != NULL)
        *ret_payload = buf_view(record, head_bytes, record->length - head_bytes);
    if (err == ERR_CORRUPT)
        chain->proof.is_rotten = true;
    buf_unref(record);
    return err;
}

/* A replica that starts its chain alone applies the entry without its corrupt value. The object is
 * then a corrupt record like any other (R60). */
static enum err load_value(struct cn_chain *chain, const struct kv_scan *rows, uint64_t lsn,
                           struct buf **ret_payload)
{
    enum err err = read_value(chain, rows, ret_payload);
    if (err != ERR_CORRUPT || chain->row.members_count != 1)
        return err;
    chain->hollow_lsn = lsn;
    return ERR_OK;
}

/* Applying an entry reads the record that it replaces. A replica that cannot would stop, so it is
 * the last choice to start the chain (R39). */
static void check_replaced(const struct cn_core *core, struct cn_chain *chain,
                           const struct cn_update *update)
{
    if (update->key.length == 0)
        return;
    struct cn_key key = cn_key_object(chain->id, update->bucket, update->key);
    struct buf *record;
    if (cn_object_head_get(&core->kv, cn_key_slice(&key), &record) == ERR_CORRUPT)
        chain->proof.is_rotten = chain->proof.is_lossy = true;
    buf_unref(record);
}

/* Walks the pending rows of a chain; they continue each other without a gap. Appends them when
 * `is_kept`, else only finds the last one. */
static enum err walk_pending(struct cn_core *core, struct cn_chain *chain, struct origin from,
                             bool is_kept, struct origin *ret_last)
{
    struct cn_key first = cn_key_pending(chain->id, from.lsn + 1);
    struct cn_key end = cn_key_chain(chain->id + 1);
    struct kv_scan rows =
        kv_scan_heads(&core->kv, CN_FAMILY_PENDING, cn_key_slice(&first), cn_key_slice(&end));
    struct origin last = from;
    while (kv_scan_next(&rows)) {
        struct cn_pending_row row;
        if (!cn_pending_row_decode(rows.key, rows.value, &row) ||
            origin_compare(row.update.previous, last) != 0) {
            rows.err = ERR_CORRUPT;
            break;
        }
        last = row.update.origin;
        if (!is_kept) {
            check_replaced(core, chain, &row.update);
            if (row.lacks_value)
                (void)read_value(chain, &rows, NULL);
            continue;
        }
        struct buf *payload = NULL;
        if (cn_update_has(&row.update, CN_CARRIES_CHUNK))
            rows.err = load_chunk(core, chain, &row.update, &payload);
        else if (row.lacks_value)
            rows.err = load_value(chain, &rows, last.lsn, &payload);
        else if (row.payload.length > 0)
            payload = buf_copy(row.payload);
        if (rows.err == ERR_OK)
            cn_entry_append(core, chain, cn_entry_decode(&row.flat, payload));
        buf_unref(payload);
    }
    enum err err = kv_scan_end(&rows);
    if (err == ERR_OK)
        *ret_last = last;
    return err;
}

enum err cn_load_summary(struct cn_core *core, struct cn_chain *chain)
{
    PRE(chain->stores_in_flight == 0);
    struct cn_state_row row;
    enum err err = cn_state_row_get(&core->kv, chain->id, &row);
    if (err == ERR_NOT_FOUND) { /* it never reached the disk, or was deleted there (R44) */
        struct origin none = {0};
        cn_entries_reset(core, chain, none, 0);
        chain->is_on_disk = false;
        chain->is_complete = false;
        chain->is_syncing = false;
        *CN_LINEAGE(chain) = (struct cn_lineage){0};
        chain->trust = (struct cn_trust){0};
        return ERR_OK;
    }
    if (err != ERR_OK)
        return err;
    cn_entries_reset(core, chain, row.committed, row.digest);
    chain->session_floor = row.session_floor;
    chain->is_on_disk = true;
    chain->is_complete = row.is_complete;
    chain->is_syncing = row.is_syncing;
    row.trust.is_damaged = row.trust.is_damaged || chain->trust.is_damaged;
    chain->trust = row.trust;
    err = cn_lineage_read(&core->kv, chain->id, CN_LINEAGE(chain));
    if (err == ERR_OK)
        err = cn_key_log_load(core, chain);
    if (err == ERR_OK)
        err = cn_content_load(core, chain, &row);
    if (err != ERR_OK || row.is_syncing)
        return err; /* its pending rows are dropped before they could mean anything (R24) */
    struct origin last;
    err = walk_pending(core, chain, row.committed, false, &last);
    if (err == ERR_OK) { /* for the report; nothing is in memory */
        chain->applied = chain->trimmed = last;
        chain->durable = chain->written = last.lsn;
    }
    return err;
}

/* The starter of a whole chain: its undecided entries in order, all durable here. */
enum err cn_load_log(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_state_row row;
    enum err err = cn_state_row_get(&core->kv, chain->id, &row);
    if (err != ERR_OK)
        return err == ERR_NOT_FOUND ? ERR_CORRUPT : err;
    cn_entries_reset(core, chain, row.committed, row.digest);
    chain->session_floor = row.session_floor;
    struct origin last;
    err = cn_content_load(core, chain, &row);
    if (row.trust.is_resumable) { /* an operator's choice; a scan has to show what it lacks */
        cn_counts_drop(chain, 0);
        chain->content = (struct cn_content){.is_relative = true};
    }
    if (err == ERR_OK && !PLANTED(R24_DROPPED_AT_START))
        err = walk_pending(core, chain, row.committed, true, &last);
    if (err != ERR_OK)
        return err;
    chain->content.copied_lsn = chain->applied.lsn; /* perhaps: this disk does not say */
    chain->durable = chain->applied.lsn;
    chain->written = chain->applied.lsn;
    return ERR_OK;
}

static enum err load_chains(struct cn_core *core)
{
    struct slice from = slice_of_text("c/");
    struct slice to = slice_of_text("c0");
    struct kv_scan rows = kv_scan_begin(&core->kv, CN_FAMILY_META, from, to);
    while (kv_scan_next(&rows)) {
        uint32_t id = rows.key.length == 6 ? bytes_get_u32(rows.key.data + 2) : BOUND_CHAINS;
        if (id >= BOUND_CHAINS) {
            rows.err = ERR_CORRUPT;
            break;
        }
        rows.err = cn_load_summary(core, cn_chain_make(core, id));
    }
    return kv_scan_end(&rows);
}

static enum err load_purges(struct cn_core *core)
{
    struct slice none = slice_of(NULL, 0);
    struct kv_scan rows = kv_scan_begin(&core->kv, CN_FAMILY_PURGE, none, none);
    while (kv_scan_next(&rows))
        if (!cn_purge_adopt(core, rows.key, rows.value))
            rows.err = ERR_CORRUPT;
    return kv_scan_end(&rows);
}

enum err cn_load(struct cn_core *core)
{
    enum err err = load_chains(core);
    if (err == ERR_OK)
        err = cn_stored_map_load(core);
    if (err == ERR_OK) {
        cn_deletions_load(core);
        cn_catalog_load(core);
    }
    if (err == ERR_OK)
        err = cn_set_aside_load(core);
    return err == ERR_OK ? load_purges(core) : err;
}
