#include "chainnode/core/resync/catch_up_source.h"

#include "base/bytes.h"
#include "base/generic/u64.h"
#include "base/hash.h"
#include "chainnode/core/chunks/attempts.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/chunks/release.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/sync_rows.h"
#include "chainnode/core/integrity/sync_state.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/state/read_time.h"
#include "chainnode/core/state/state.h"

enum {
    COLD_READS = 256,      /* per message of the first round; clients wait for them */
    WARM_READS = 2048,     /* per message of later rounds, which read what was just written */
    CHUNKS_CHECKED = 1024, /* per upload: its last ones */
    SENT_KEYS_MAX = 65536, /* remembered in one round */
    SLOW_ROUNDS_MAX = 16,  /* rounds that were no shorter than the one before */
    WANTED_ENTRIES = 128,  /* read ahead at a time: the node's other resyncs wait for them */
    ITEM_HEADER_BYTES = 10,
};

enum wire_resync_reason cn_catch_up_choose(const struct cn_core *core, const struct cn_chain *chain,
                                           const struct cn_return *replica,
                                           struct cn_logged *ret_start)
{
    const struct cn_proof *proof = &chain->proof;
    if (proof->is_rotten || (proof->is_disputed && !proof->is_proven) || chain->content.is_relative)
        return WIRE_RESYNC_SOURCE;
    if (replica->position > chain->settled.lsn)
        return WIRE_RESYNC_DIVERGED;
    uint64_t first = CN_KEY_LOG(chain)->bytes > 0 ? CN_KEY_LOG(chain)->first : chain->apply_emitted;
    if (first > replica->pending || first > chain->settled.lsn)
        return WIRE_RESYNC_TOO_OLD;
    uint64_t lsn = first > replica->position ? first : replica->position;
    struct cn_logged start = {.origin = chain->settled, .digest = chain->settled_digest};
    if (lsn < chain->settled.lsn) {
        struct buf *record = cn_key_log_read(core, chain, lsn, &start);
        if (record == NULL)
            return WIRE_RESYNC_TOO_OLD;
        buf_unref(record);
    }
    /* The joining replica compares the digest, since only it can for a pending entry. */
    *ret_start = (struct cn_logged){.origin = start.origin, .digest = start.digest};
    return WIRE_RESYNC_RETURNED;
}

void cn_catch_up_open(struct cn_chain *chain, struct buf *doubts)
{
    PRE(chain->source.catch_up == NULL);
    struct cn_catch_up *run = mem_calloc(1, sizeof *run);
    run->lsn = run->round_end = chain->source.base.lsn;
    run->doubts = buf_ref(doubts);
    chain->source.catch_up = run;
}

/* ---- items ---- */

static void add_item(struct cn_catch_up *run, enum wire_sync_change change, unsigned family,
                     struct slice key, struct slice value)
{
    size_t length = ITEM_HEADER_BYTES + key.length + value.length;
    if (run->length + length > run->capacity) {
        run->capacity = 2 * run->length + length;
        run->items = mem_realloc(run->items, run->capacity);
    }
    uint8_t *item = run->items + run->length;
    bytes_put_u32(item, (uint32_t)(2 + key.length));
    bytes_put_u32(item + 4, (uint32_t)value.length);
    item[8] = (uint8_t)change;
    item[9] = (uint8_t)family;
    if (key.length > 0)
        memcpy(item + ITEM_HEADER_BYTES, key.data, key.length);
    if (value.length > 0)
        memcpy(item + ITEM_HEADER_BYTES + key.length, value.data, value.length);
    run->length += length;
}

/* Takes as many items as fit in a message. NULL: the first one is too large. */
static struct buf *take_items(struct cn_catch_up *run)
{
    if (run->length == 0)
        return buf_new(0);
    struct cn_sync_cursor cursor = {.rest = slice_of(run->items, run->length)};
    struct slice key;
    struct slice value;
    size_t taken = 0;
    while (cn_sync_next(&cursor, &key, &value) &&
           run->length - cursor.rest.length <= BOUND_FRAME_PAYLOAD_BYTES)
        taken = run->length - cursor.rest.length;
    if (taken == 0)
        return NULL;
    struct buf *items = buf_copy(slice_of(run->items, taken));
    run->length -= taken;
    memmove(run->items, run->items + taken, run->length);
    return items;
}

/* ---- records. These functions return false if the records here are not intact. ---- */

static bool has_upload(const struct cn_core *core, uint32_t chain, struct cn_reference reference)
{
    uint32_t index = reference.count > CHUNKS_CHECKED ? reference.count - CHUNKS_CHECKED : 0;
    struct cn_key from = cn_key_chunk(chain, reference.upload, index);
    struct cn_key to = cn_key_chunk(chain, reference.upload, reference.count);
    struct kv_scan chunks = {.kv = &core->kv,
                             .iterator = kv_iterate_keys(&core->kv, CN_FAMILY_CHUNKS,
                                                         cn_key_slice(&from), cn_key_slice(&to))};
    while (kv_scan_next(&chunks) ||
           kv_iterator_pass_damaged(&core->kv, chunks.iterator, &chunks.key))
        index++;
    return kv_scan_end(&chunks) == ERR_OK && index == reference.count;
}

/* No sum covers chunks, so this is what tells a lost chunk from a deleted one. */
static bool has_chunks(const struct cn_core *core, const struct cn_chain *chain, unsigned family,
                       struct slice key, struct slice value)
{
    struct cn_references references;
    struct cn_reference reference;
    if (!cn_references_of_record(family, key, value, &references))
        return false;
    while (cn_references_next(&references, &reference)) {
        chain->source.catch_up->reads++;
        if (!has_upload(core, chain->id, reference) && !PLANTED(R66_CHUNKS_NOT_CHECKED))
            return false;
    }
    return !references.is_corrupt;
}

/* Whether an absent chunk is a lost stub: its CODED record would have gone before it (R99). After a
 * restart, such a record proves nothing (R100). */
static bool is_lost_stub(const struct cn_core *core, const struct cn_chain *chain,
                         struct cn_chunk_name name)
{
    struct wire_stub decoded;
    struct buf *stub = cn_current_stub(&core->kv, name, &decoded);
    bool is_lost = stub != NULL && !cn_is_restarted_since(chain, decoded.stripe.attempt) &&
                   !cn_may_be_released(core, chain->id, name.upload);
    buf_unref(stub);
    return is_lost;
}

/* An absent chunk is skipped: the abort or release that deleted it comes later in the log. A lost
 * stub is not, or the joining replica would keep the bytes that it replaced (R101). */
static bool add_chunk(struct cn_core *core, struct cn_chain *chain, struct slice key)
{
    struct cn_chunk_name name;
    struct buf *record = NULL;
    if (!cn_chunk_name_of(key, &name))
        return false;
    enum err err = cn_chunk_read(&core->kv, name, &record);
    if (err == ERR_CORRUPT || (err == ERR_NOT_FOUND && is_lost_stub(core, chain, name)))
        (void)cn_bad_add(core, chain, name.upload, name.index);
    else if (err != ERR_OK)
        return err == ERR_NOT_FOUND;
    bool is_right = err == ERR_OK && !cn_bad_awaits_stub(core, chain, key);
    add_item(chain->source.catch_up, WIRE_SYNC_PUT, CN_FAMILY_CHUNKS, key,
             is_right ? buf_slice(record) : cn_chunk_placeholder());
    buf_unref(record);
    return true;
}

static void begin_range(struct cn_catch_up *run, unsigned family, struct slice from,
                        struct slice to)
{
    run->range_family = family;
    cn_key_set(&run->range_from, from);
    cn_key_set(&run->range_to, to);
}

static bool add_record(struct cn_core *core, struct cn_chain *chain, unsigned family,
                       struct slice key)
{
    if (family == CN_FAMILY_CHUNKS)
        return add_chunk(core, chain, key);
    struct cn_catch_up *run = chain->source.catch_up;
    struct buf *record;
    if (kv_get(&core->kv, family, key, &record) != ERR_OK)
        return false;
    if (record != NULL) {
        struct slice value = buf_slice(record);
        bool is_intact = (!cn_is_summed(family) || cn_record_is_intact(family, key, value)) &&
                         has_chunks(core, chain, family, key, value);
        add_item(run, WIRE_SYNC_PUT, family, key, value);
        buf_unref(record);
        return is_intact;
    }
    /* Purges are not entries, so the log does not have them. This one is done. */
    struct id128 upload;
    if (family == CN_FAMILY_PURGE && cn_purge_key(key, &upload) && !PLANTED(R66_PURGE_MISSED)) {
        struct cn_key to = cn_key_chunk(chain->id, upload, UINT32_MAX);
        begin_range(run, CN_FAMILY_CHUNKS, key, cn_key_slice(&to));
        cn_key_set(&run->purge, key);
        return true;
    }
    add_item(run, WIRE_SYNC_DELETE, family, key, slice_of(NULL, 0));
    return true;
}

/* The PURGE record outlives its chunks, so that an interrupted catch-up leaks none. */
static void end_range(struct cn_catch_up *run)
{
    if (run->purge.length > 0)
        add_item(run, WIRE_SYNC_DELETE, CN_FAMILY_PURGE, cn_key_slice(&run->purge),
                 slice_of(NULL, 0));
    run->purge.length = 0;
    run->range_to.length = 0;
}

/* Adds the next record of the range, and the deletion of the gap before it. */
static bool continue_range(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_catch_up *run = chain->source.catch_up;
    struct slice from = cn_key_slice(&run->range_from);
    struct slice to = cn_key_slice(&run->range_to);
    struct kv_scan scan = {.kv = &core->kv,
                           .iterator = kv_iterate_keys(&core->kv, run->range_family, from, to)};
    bool has_record =
        kv_scan_next(&scan) || kv_iterator_pass_damaged(&core->kv, scan.iterator, &scan.key);
    struct cn_key next = run->range_to;
    if (has_record && scan.key.length >= CN_KEY_BYTES_MAX)
        scan.err = ERR_CORRUPT;
    else if (has_record)
        cn_key_set(&next, scan.key);
    if (kv_scan_end(&scan) != ERR_OK)
        return false;
    if (slice_compare(from, cn_key_slice(&next)) < 0)
        add_item(run, WIRE_SYNC_DELETE, run->range_family, from, cn_key_slice(&next));
    if (!has_record) {
        end_range(run);
        return true;
    }
    run->range_from = next;
    run->range_from.bytes[run->range_from.length++] = 0;
    return add_record(core, chain, run->range_family, cn_key_slice(&next));
}

/* Whether this round has sent the record. If not, it counts as sent from now on. */
static bool was_sent(const struct cn_core *core, struct cn_catch_up *run, unsigned family,
                     struct slice key)
{
    uint64_t high;
    uint64_t low;
    hash_bytes_wide(key, core->content_seed + family, &high, &low);
    void *check = (void *)(uintptr_t)(low | 1); /* NOLINT(performance-no-int-to-ptr): a number */
    return map_put(&run->sent, high, check) == check;
}

/* The joining replica may have purged a released upload that is still here. If it got a chunk of
 * that upload back without the PURGE record, it would keep the chunk forever. */
static bool add_release(struct cn_core *core, struct cn_chain *chain, struct slice chunk_key)
{
    struct cn_chunk_name name;
    if (!cn_chunk_name_of(chunk_key, &name) || !cn_may_be_released(core, chain->id, name.upload))
        return true;
    struct cn_key key = cn_key_upload(chain->id, name.upload);
    return was_sent(core, chain->source.catch_up, CN_FAMILY_PURGE, cn_key_slice(&key)) ||
           add_record(core, chain, CN_FAMILY_PURGE, cn_key_slice(&key));
}

/* A chunk in doubt is sent as a range, because its absence here does delete it. */
static bool add_next_key(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_catch_up *run = chain->source.catch_up;
    if (!cn_key_list_next(&run->keys))
        return false;
    unsigned family = run->keys.family;
    struct slice key = cn_key_slice(&run->keys.key);
    if (run->keys.end.length == 0)
        return was_sent(core, run, family, key) || add_record(core, chain, family, key);
    begin_range(run, family, key, run->keys.end);
    return family != CN_FAMILY_CHUNKS || add_release(core, chain, key);
}

/* ---- the log ---- */

static bool is_at_round_end(const struct cn_catch_up *run)
{
    return run->lsn == run->round_end && run->doubts == NULL && run->list == NULL;
}

static void begin_round(struct cn_catch_up *run, uint64_t end)
{
    if (run->rounds++ > 0 && end - run->lsn >= run->round_entries)
        run->slow_rounds++;
    run->round_entries = end - run->lsn;
    run->round_end = end;
    if (!PLANTED(R66_SENT_ONCE))
        map_release(&run->sent);
}

/* The doubts come after the first round, which has checked that no chunk is lost here. */
static bool begin_list(const struct cn_core *core, const struct cn_chain *chain)
{
    struct cn_catch_up *run = chain->source.catch_up;
    struct cn_logged logged = {.keys = buf_slice(run->doubts)};
    if (run->lsn < run->round_end) {
        /* A log that began again has a record of the last entry that it missed, without keys. */
        if (run->lsn < CN_KEY_LOG(chain)->first && !PLANTED(R66_LOG_START_TAKEN))
            return false;
        run->list = cn_key_log_read(core, chain, run->lsn + 1, &logged);
    } else {
        run->list = run->doubts;
        run->doubts = NULL;
    }
    run->keys = (struct cn_key_reader){.chain = chain->id, .rest = logged.keys};
    return run->list != NULL;
}

static void end_list(struct cn_catch_up *run)
{
    if (run->lsn < run->round_end) {
        add_item(run, WIRE_SYNC_ADVANCE, CN_FAMILY_META, slice_of(NULL, 0), buf_slice(run->list));
        run->lsn++;
    }
    buf_unref(run->list);
    run->list = NULL;
}

static enum wire_resync_reason step(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_catch_up *run = chain->source.catch_up;
    if (run->list == NULL)
        return begin_list(core, chain) ? WIRE_RESYNC_RETURNED : WIRE_RESYNC_TOO_OLD;
    bool is_intact = true;
    if (run->range_to.length > 0)
        is_intact = continue_range(core, chain);
    else if (run->keys.rest.length > 0)
        is_intact = add_next_key(core, chain);
    else
        end_list(run);
    return is_intact ? WIRE_RESYNC_RETURNED : WIRE_RESYNC_SOURCE;
}

struct kv_batch *cn_catch_up_wanted(const struct cn_core *core, const struct cn_chain *chain)
{
    struct cn_catch_up *run = chain->source.catch_up;
    if (!run->is_slow)
        return NULL;
    struct kv_batch *batch = kv_batch_new();
    run->is_slow = false;
    run->wanted_lsn = u64_min(run->lsn + WANTED_ENTRIES, chain->settled.lsn);
    for (uint64_t lsn = run->lsn + 1; lsn <= run->wanted_lsn; lsn++) {
        struct cn_logged logged = {0};
        struct buf *record = cn_key_log_read(core, chain, lsn, &logged);
        struct cn_key_reader keys = {.chain = chain->id, .rest = logged.keys};
        while (cn_key_list_next(&keys))
            if (keys.family != CN_FAMILY_SESSIONS)
                kv_batch_want_value(batch, keys.family, cn_key_slice(&keys.key));
        buf_unref(record);
    }
    return batch;
}

enum wire_resync_reason cn_catch_up_pack(struct cn_core *core, struct cn_chain *chain,
                                         uint64_t until_us, struct buf **ret_changes,
                                         bool *ret_is_last)
{
    PRE(chain->apply_emitted == chain->settled.lsn);
    struct cn_catch_up *run = chain->source.catch_up;
    /* No message may have a record twice: the receiver looks up what it replaces in its store. */
    if (run->length == 0 && (run->rounds == 0 || is_at_round_end(run)))
        begin_round(run, chain->settled.lsn);
    if (run->length == 0 && run->sent.count > SENT_KEYS_MAX)
        map_release(&run->sent);
    if (run->slow_rounds > SLOW_ROUNDS_MAX)
        return WIRE_RESYNC_OUTRUN;
    uint32_t reads_max = run->rounds == 1 ? COLD_READS : WARM_READS;
    for (run->reads = 0;
         run->reads < reads_max && run->length < CN_SYNC_RANGE_BYTES && !is_at_round_end(run);
         run->reads++) {
        enum wire_resync_reason reason = step(core, chain);
        if (reason != WIRE_RESYNC_RETURNED)
            return reason;
        if (cn_read_is_late(core, until_us)) {
            run->is_slow = run->lsn >= run->wanted_lsn;
            break;
        }
    }
    *ret_changes = take_items(run);
    *ret_is_last = run->length == 0 && is_at_round_end(run) && run->lsn == chain->settled.lsn;
    return *ret_changes != NULL ? WIRE_RESYNC_RETURNED : WIRE_RESYNC_SOURCE;
}
