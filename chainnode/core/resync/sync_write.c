#include "chainnode/core/resync/sync_write.h"

#include "chainnode/core/chunks/purge.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/integrity/sync_rows.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/resync/sync_inventory.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/state.h"

struct writer {
    struct cn_core *core;
    struct cn_chain *chain;
    struct kv_batch *batch;
    const struct cn_sync_message *range;
    struct kv_iterator *local;
    bool has_local;
    bool is_damaged; /* the row here cannot be read: it differs from whatever the source has */
    struct slice local_key;
    struct slice local_value;
    uint8_t rest[CN_KEY_BYTES_MAX + 1]; /* where the rows behind the local one may begin */
    size_t rest_length;
};

/* The key that follows this one. */
static size_t key_after(struct slice key, uint8_t ret_next[CN_KEY_BYTES_MAX + 1])
{
    size_t length = key.length < CN_KEY_BYTES_MAX ? key.length : CN_KEY_BYTES_MAX;
    memcpy(ret_next, key.data, length);
    ret_next[length] = 0;
    return length + 1;
}

/* Unseen: a store that takes a read error for the end of its rows hides those behind it. What the
 * source has there is put after this, in the same batch; the rest would come back with the next
 * walk that is whole: objects that were deleted, chunks of nobody. No sum shows them, because the
 * walk that counts the rows ends there too. */
static void drop_rest(struct writer *writer)
{
    unsigned family = writer->range->items.family;
    struct slice from = slice_of(writer->rest, writer->rest_length);
    struct slice to = writer->range->items.to;
    uint8_t live[CN_CHUNK_KEY_BYTES];
    while (family == CN_FAMILY_CHUNKS && cn_first_chunk_in_log(writer->chain, from, to, live)) {
        struct slice stays = slice_of(live, sizeof live);
        kv_batch_delete_range(writer->batch, family, from, stays);
        from = slice_of(writer->rest, key_after(stays, writer->rest));
    }
    kv_batch_delete_range(writer->batch, family, from, to);
}

static void next_local(struct writer *writer)
{
    const struct kv *kv = &writer->core->kv;
    writer->has_local =
        kv_iterator_next(kv, writer->local, &writer->local_key, &writer->local_value);
    writer->is_damaged =
        !writer->has_local && kv_iterator_pass_damaged(kv, writer->local, &writer->local_key);
    if (writer->has_local || writer->is_damaged)
        writer->rest_length = key_after(writer->local_key, writer->rest);
    else if (kv_iterator_err(kv, writer->local) == ERR_OK && !PLANTED(R26_NOT_DELETED))
        drop_rest(writer);
    if (!writer->is_damaged)
        return;
    writer->has_local = true;
    cn_sync_damage(writer->core, writer->chain, writer->range->items.family, writer->local_key,
                   "the resync replaces it; if this happens again, replace the disk");
}

static bool is_live_chunk(const struct writer *writer)
{
    uint8_t live[CN_CHUNK_KEY_BYTES];
    struct slice end = slice_of(writer->rest, writer->rest_length);
    return writer->range->items.family == CN_FAMILY_CHUNKS &&
           cn_first_chunk_in_log(writer->chain, writer->local_key, end, live);
}

/* Rows here below `key` (all, when NULL) are not at the source. */
static void drop_below(struct writer *writer, const struct slice *key)
{
    unsigned family = writer->range->items.family;
    while (writer->has_local && (key == NULL || slice_compare(writer->local_key, *key) < 0)) {
        if (!is_live_chunk(writer) && !PLANTED(R26_NOT_DELETED))
            kv_batch_delete(writer->batch, family, writer->local_key);
        next_local(writer);
    }
}

/* R101: a pending entry needs the bytes of its chunk. The entry that codes them follows it. */
static bool is_coded_ahead(const struct writer *writer, struct slice key, struct slice value)
{
    uint8_t live[CN_CHUNK_KEY_BYTES];
    uint8_t end[CN_KEY_BYTES_MAX + 1];
    return writer->range->items.family == CN_FAMILY_CHUNKS && cn_chunk_is_stub(value) &&
           cn_first_chunk_in_log(writer->chain, key, slice_of(end, key_after(key, end)), live);
}

static void put_row(struct writer *writer, struct slice key, struct slice value)
{
    if (writer->chain->target.only_deletes || is_coded_ahead(writer, key, value))
        return;
    unsigned family = writer->range->items.family;
    struct buf *payload = writer->range->payload;
    struct buf *view = buf_view(payload, (size_t)(value.data - payload->data), value.length);
    kv_batch_put(writer->batch, family, key, slice_of(NULL, 0), view);
    buf_unref(view);
}

static bool is_placeholder(const struct writer *writer, struct slice key, struct slice value,
                           struct cn_chunk_name *ret_chunk)
{
    return writer->range->items.family == CN_FAMILY_CHUNKS &&
           value.length <= CN_CHUNK_CHECKSUM_BYTES && cn_chunk_name_of(key, ret_chunk) &&
           !PLANTED(R59_OWN_CHUNK_REPLACED);
}

/* R101: unlike bytes, the stub of a coded chunk may be outdated. The repair restores the right one.
 */
static bool is_coded_here(const struct writer *writer, struct cn_chunk_name chunk)
{
    struct wire_stub stub;
    return cn_chunk_form_of(&writer->core->kv, chunk, &stub) == CN_CHUNK_STUB &&
           !PLANTED(R101_OWN_STUB_KEPT);
}

/* R145: the value here may be the only intact one. */
static bool has_value_of(const struct writer *writer, struct slice value)
{
    return cn_record_is_placeholder(writer->range->items.family, value) && !writer->is_damaged &&
           slice_starts_with(writer->local_value, value) && !PLANTED(R145_VALUE_REPLACED);
}

static void check_stub(struct writer *writer, struct slice stub, bool is_here)
{
    struct cn_target *target = &writer->chain->target;
    struct kv_scan local = {.kv = &writer->core->kv,
                            .iterator = writer->local,
                            .key = writer->local_key,
                            .value = writer->local_value};
    if (!target->only_deletes &&
        (!is_here || writer->is_damaged || !cn_stub_matches(writer->core, stub, &local)))
        target->is_unreadable = target->is_different = true;
}

static void write_rows(struct writer *writer)
{
    struct cn_chunk_name chunk;
    struct cn_sync_cursor cursor = {.rest = buf_slice(writer->range->payload)};
    struct slice key;
    struct slice value;
    memcpy(writer->rest, writer->range->items.from.data, writer->range->items.from.length);
    writer->rest_length = writer->range->items.from.length;
    next_local(writer);
    while (cn_sync_next(&cursor, &key, &value)) {
        drop_below(writer, &key);
        bool is_here = writer->has_local && slice_equal(writer->local_key, key);
        bool is_same = writer->range->is_own || PLANTED(R26_OWN_ROW_KEPT);
        if (cursor.is_stub)
            check_stub(writer, value, is_here);
        /* R59: the chunk here may be the only intact one. If it is not, the repair finds out. */
        else if (is_here && is_placeholder(writer, key, value, &chunk) &&
                 !is_coded_here(writer, chunk))
            (void)cn_bad_add(writer->core, writer->chain, chunk.upload, chunk.index);
        else if (!is_here || writer->is_damaged ||
                 (!is_same && !has_value_of(writer, value) &&
                  (!slice_equal(writer->local_value, value) ||
                   kv_iterator_rest(&writer->core->kv, writer->local).bytes > 0)))
            put_row(writer, key, value);
        if (is_here)
            next_local(writer);
    }
    drop_below(writer, NULL);
}

static void note_purges(struct cn_core *core, const struct cn_sync_message *range)
{
    struct cn_sync_cursor cursor = {.rest = buf_slice(range->payload)};
    struct slice key;
    struct slice value;
    while (cn_sync_next(&cursor, &key, &value))
        (void)cn_purge_adopt(core, key, value);
}

/* A range must replace what is here, and nobody knows what that is. The rest of the node goes on,
 * until the driver has left these rows behind. */
static void leave_behind(struct cn_core *core, struct cn_chain *chain)
{
    chain->target.is_unreadable = true;
    cn_alarm(core, chain, "DAMAGED",
             "records can be neither read nor replaced: the store is rebuilt without them");
    cn_effect_add(core, CN_EFFECT_LEAVE_BEHIND)->chain = chain->id;
}

bool cn_range_write(struct cn_core *core, struct cn_chain *chain,
                    const struct cn_sync_message *range, struct kv_batch *batch)
{
    struct writer writer = {.core = core, .chain = chain, .batch = batch, .range = range};
    /* A chunk never changes: one that was read a moment ago is only looked for. */
    bool skips_values = range->is_own || cn_inventory_covers(core, chain, range->items.family);
    writer.local = (skips_values ? kv_iterate_heads : kv_iterate)(
        &core->kv, range->items.family, range->items.from, range->items.to);
    write_rows(&writer);
    enum err err = kv_iterator_err(&core->kv, writer.local);
    core->kv.ops->iterator_free(writer.local);
    if (err == ERR_CORRUPT) {
        leave_behind(core, chain);
        return false; /* what is in the batch already is right, and not all */
    }
    (void)cn_check_read(core, err);
    if (range->items.family == CN_FAMILY_SESSIONS)
        cn_sessions_clear(chain); /* the rows say more than what was applied here */
    if (range->items.family == CN_FAMILY_PURGE)
        note_purges(core, range);
    cn_content_copied(core, chain, range);
    return !chain->target.is_different;
}
