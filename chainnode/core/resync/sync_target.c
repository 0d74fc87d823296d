#include "chainnode/core/resync/sync_target.h"

#include "base/hash.h"
#include "chainnode/core/chunks/purge.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/integrity/sync_rows.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/replica/commit.h"
#include "chainnode/core/replica/positions.h"
#include "chainnode/core/resync/sync_difference.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"
#include "wire/sync_form.h"

enum { COPY_AGAIN_US = 1000000 }; /* after one whose rows were not those of the tail */

void cn_target_end(struct cn_core *core, struct cn_chain *chain)
{
    (void)core;
    for (unsigned i = 0; i < CN_SYNC_WINDOW; i++)
        cn_sync_message_release(&chain->target.queue[i]);
    chain->target = (struct cn_target){0};
}

/* Told by an active row that it is to join, and only then, it drops what is undecided (R24): the
 * pending rows go in one batch with the flag that this disk is half-copied. Chunks of dropped
 * entries are overwritten by the copy. */
void cn_target_begin(struct cn_core *core, struct cn_chain *chain)
{
    cn_target_end(core, chain);
    chain->target.state = CN_TARGET_SETTLING;
    chain->is_on_disk = true;
    chain->is_complete = PLANTED(R33_HALF_COPY_COUNTS);
    chain->is_syncing = !PLANTED(R33_HALF_COPY_COUNTS);
    chain->is_reset_wanted = !PLANTED(R24_NOT_DROPPED);
    cn_chain_touch(core, chain);
}

/* In the same epoch, so from the same source: its copies have ever higher numbers. */
static void give_up_copy(struct cn_core *core, struct cn_chain *chain)
{
    uint64_t sync = chain->target.sync;
    cn_entries_drop(core, chain);
    cn_target_begin(core, chain);
    chain->target.given_up = sync;
}

/* Of the ranges behind the durable ones: those that need not come again. */
static uint32_t held_ranges(const struct cn_target *target)
{
    uint32_t held = 0;
    for (unsigned i = 0; i < CN_SYNC_WINDOW; i++) {
        uint64_t number = target->durable + 1 + i;
        unsigned slot = (unsigned)(number % CN_SYNC_WINDOW);
        if (number <= target->received ||
            (target->is_queued[slot] && !target->queue[slot].is_asked))
            held |= 1u << i;
    }
    return held;
}

/* `differs`: 0, or the number of a range and the list of the rows here. */
static void send_sync_ack(struct cn_core *core, const struct cn_chain *chain, uint64_t differs,
                          struct buf *list)
{
    const struct wire_member *tail = cn_predecessor_of(core, chain);
    if (tail == NULL)
        return;
    struct wire_message *message = cn_send_node(core, tail->node, WIRE_SYNC_ACK);
    message->payload = buf_ref(list);
    struct wire_sync_ack *ack = &message->u.sync_ack;
    ack->chain = chain->id;
    ack->epoch = chain->epoch;
    ack->source_incarnation = tail->incarnation;
    ack->target_incarnation = core->options.incarnation;
    ack->sync = chain->target.sync;
    ack->number = chain->target.durable;
    ack->compares = chain->target.is_comparing;
    ack->differs = differs;
    ack->echoes = true;
    ack->items_sent = chain->target.told_items;
    ack->held = held_ranges(&chain->target);
}

/* Everything of before is on disk, the reset included: ranges may be compared with rows. */
void cn_target_ready(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->is_reset_wanted)
        return;
    chain->target.state = CN_TARGET_READY;
    chain->target.ack_due = core->now_us >= chain->target.again_us;
    cn_chain_touch(core, chain);
}

void cn_target_idle(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->target.state >= CN_TARGET_READY && core->now_us >= chain->target.again_us)
        chain->target.ack_due = true;
    cn_chain_touch(core, chain);
}

void cn_target_send(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->target.state < CN_TARGET_READY || !chain->target.ack_due)
        return;
    chain->target.ack_due = false;
    send_sync_ack(core, chain, 0, NULL);
}

static bool is_from_source(const struct cn_core *core, const struct cn_chain *chain,
                           const struct cn_event *event, uint64_t source, uint64_t target)
{
    return chain != NULL && chain->role == CN_ROLE_JOINER &&
           cn_event_is_from(event, cn_predecessor_of(core, chain)) &&
           source == event->incarnation && target == core->options.incarnation;
}

/* Who has nothing gets every row at once: offers would only take time. */
static bool has_rows(const struct cn_core *core, uint32_t chain)
{
    static const unsigned families[] = {CN_FAMILY_OBJECTS, CN_FAMILY_CHUNKS};
    struct cn_key from = cn_key_chain(chain);
    struct cn_key to = cn_key_chain(chain + 1);
    bool is_found = false;
    for (unsigned i = 0; i < ARRAY_COUNT(families) && !is_found; i++) {
        struct kv_iterator *rows =
            kv_iterate_keys(&core->kv, families[i], cn_key_slice(&from), cn_key_slice(&to));
        struct slice key;
        struct slice value;
        is_found = core->kv.ops->iterator_next(rows, &key, &value);
        core->kv.ops->iterator_free(rows);
    }
    return is_found;
}

void cn_recv_sync_begin(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_sync_begin *begin = &event->message->u.sync_begin;
    struct cn_chain *chain = cn_match_epoch(core, event, begin->chain, begin->epoch);
    if (!is_from_source(core, chain, event, begin->source_incarnation, begin->target_incarnation) ||
        begin->sync == 0 || begin->base.lsn > CN_LSN_MAX)
        return;
    struct cn_target *target = &chain->target;
    chain->predecessor.heard_us = core->now_us;
    /* A late message must not begin a copy again whose ranges the source has sent and forgotten. */
    if (target->state == CN_TARGET_SETTLING || begin->sync < target->sync ||
        begin->sync <= target->given_up)
        return;
    if (cn_sums_are_asked(core) && !begin->has_sums && begin->sync != target->sync &&
        !PLANTED(R40_SOURCE_NOT_PROVEN)) {
        core->dropped++; /* it has shown nothing yet: it has not heard of the cluster's level */
        return;
    }
    if (target->state != CN_TARGET_READY) {
        if (begin->sync == target->sync) {
            target->ack_due = true;
            cn_chain_touch(core, chain);
            return;
        }
        give_up_copy(core, chain); /* the source starts again: so do we */
        return;
    }
    cn_entries_reset(core, chain, begin->base, begin->digest);
    cn_content_begin(core, chain);
    cn_lost_records_forget(core, chain);
    /* The resync brings the source's orders. After chain-restart-from, one of this copy may name
     * the chunks of an object that exists again. */
    cn_purges_forget(core, chain->id);
    cn_bad_chunks_reset(core, chain);
    chain->session_floor = PLANTED(R11_FLOOR_NOT_COPIED) ? 0 : begin->session_floor;
    chain->is_state_dirty = true;
    target->state = CN_TARGET_COPYING;
    target->sync = begin->sync;
    target->has_sums = begin->has_sums;
    target->only_deletes = begin->only_deletes;
    chain->hollow_lsn = 0;
    target->is_comparing = has_rows(core, chain->id);
    target->as_of = begin->base.lsn;
    target->ack_due = true;
    cn_chain_changed(chain);
    cn_chain_touch(core, chain);
    TRACE(&core->options.trace, "chain %u epoch %llu: copy %llu begins at %llu.%llu", chain->id,
          (unsigned long long)chain->epoch, (unsigned long long)begin->sync,
          (unsigned long long)begin->base.epoch, (unsigned long long)begin->base.lsn);
}

static void keep_range(struct cn_sync_message *slot, const struct wire_sync_items *items,
                       struct buf *rows, bool is_asked)
{
    struct cn_sync_message range = {.items = *items, .payload = rows, .is_asked = is_asked};
    range.bounds = mem_alloc(items->from.length + items->to.length);
    memcpy(range.bounds, items->from.data, items->from.length);
    memcpy(range.bounds + items->from.length, items->to.data, items->to.length);
    range.items.from = slice_of(range.bounds, items->from.length);
    range.items.to = slice_of(range.bounds + items->from.length, items->to.length);
    cn_sync_message_release(slot);
    *slot = range;
}

/* R40: before anything here makes room for it. */
static bool has_its_sum(const struct cn_core *core, const struct cn_chain *chain,
                        const struct wire_sync_items *items, struct slice rows)
{
    struct content_sum told = {
        .rows = items->sum_rows, .high = items->sum_high, .low = items->sum_low};
    struct content_sum sum;
    return !chain->target.has_sums || PLANTED(R40_RANGE_NOT_COMPARED) ||
           (cn_content_of_range(core, items->family, rows, &sum) && content_sum_equal(&sum, &told));
}

/* ---- ranges that are offered (R45) ---- */

/* What can be read here of the range. It need not be all, and may change before the range is
 * written: it only saves the way of rows that the source has too. */
static struct buf *read_own(struct cn_core *core, const struct wire_sync_items *items)
{
    struct cn_key next;
    struct buf *rows;
    enum err err = cn_sync_pack(core, items->family, items->from, items->to, &rows, &next);
    return err == ERR_OK ? rows : buf_new(0);
}

static bool has_hash(const struct cn_core *core, const struct wire_sync_items *items,
                     struct slice rows)
{
    uint64_t high;
    uint64_t low;
    hash_bytes_wide(rows, core->content_seed, &high, &low);
    return (high == items->hash_high && low == items->hash_low) || PLANTED(R45_HASH_NOT_COMPARED);
}

static void ask_difference(struct cn_core *core, const struct cn_chain *chain,
                           const struct cn_sync_message *range)
{
    struct buf *list = cn_difference_list(buf_slice(range->payload), core->content_seed);
    send_sync_ack(core, chain, range->items.number, list);
    buf_unref(list);
}

/* NULL: the source is asked for what differs, and `slot` waits for it. */
static struct buf *take_offer(struct cn_core *core, struct cn_chain *chain,
                              const struct wire_sync_items *items, unsigned slot)
{
    struct cn_target *target = &chain->target;
    struct cn_sync_message *range = &target->queue[slot];
    if (!target->is_queued[slot]) {
        struct buf *own = read_own(core, items);
        if (has_hash(core, items, buf_slice(own)))
            return own;
        keep_range(range, items, own, true);
        target->is_queued[slot] = true;
    }
    ask_difference(core, chain, range);
    return NULL;
}

static struct buf *take_difference(struct cn_core *core, struct cn_chain *chain,
                                   const struct wire_sync_items *items, struct slice difference,
                                   unsigned slot)
{
    struct cn_sync_message *range = &chain->target.queue[slot];
    if (!chain->target.is_queued[slot])
        return NULL; /* it is offered again */
    struct buf *rows = cn_difference_join(difference, buf_slice(range->payload));
    if (rows != NULL && has_hash(core, items, buf_slice(rows)))
        return rows;
    buf_unref(rows);
    core->dropped++;
    buf_unref(range->payload);
    range->payload = buf_new(0); /* two rows had one hash: an empty list brings all of them */
    ask_difference(core, chain, range);
    return NULL;
}

/* The rows of a range, however they came; NULL: not yet. */
static struct buf *take_rows(struct cn_core *core, struct cn_chain *chain,
                             const struct wire_message *message, unsigned slot)
{
    const struct wire_sync_items *items = &message->u.sync_items;
    switch ((enum wire_sync_form)items->form) {
    case WIRE_SYNC_ROWS:
        return message->payload != NULL ? buf_ref(message->payload) : buf_new(0);
    case WIRE_SYNC_OFFER:
        return take_offer(core, chain, items, slot);
    case WIRE_SYNC_DIFFERENCE:
        return take_difference(core, chain, items, buf_slice(message->payload), slot);
    }
    core->dropped++;
    return NULL;
}

void cn_recv_sync_items(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_sync_items *items = &event->message->u.sync_items;
    struct cn_chain *chain = cn_match_epoch(core, event, items->chain, items->epoch);
    if (!is_from_source(core, chain, event, items->source_incarnation, items->target_incarnation))
        return;
    struct cn_target *target = &chain->target;
    chain->predecessor.heard_us = core->now_us;
    if (target->state != CN_TARGET_COPYING && target->state != CN_TARGET_DONE)
        return;
    if (items->sync != target->sync)
        return;
    cn_chain_touch(core, chain);
    if (items->number <= target->durable) {
        target->ack_due = true; /* our ack was lost */
        return;
    }
    if (items->number <= target->received || items->number > target->received + CN_SYNC_WINDOW ||
        target->is_last_received)
        return;
    unsigned slot = (unsigned)(items->number % CN_SYNC_WINDOW);
    if (target->is_queued[slot] && !target->queue[slot].is_asked)
        return;
    if (!cn_sync_is_valid(items, slice_of(NULL, 0))) {
        core->dropped++;
        return;
    }
    struct buf *rows = take_rows(core, chain, event->message, slot);
    if (rows == NULL)
        return;
    if (!cn_sync_is_valid(items, buf_slice(rows)) ||
        !has_its_sum(core, chain, items, buf_slice(rows))) {
        core->dropped++;
        buf_unref(rows);
        return;
    }
    keep_range(&target->queue[slot], items, rows, false);
    target->queue[slot].is_own =
        items->form == WIRE_SYNC_OFFER && items->family == CN_FAMILY_CHUNKS;
    target->is_queued[slot] = true;
}

/* With the reserve of space reached, ranges stay where they are: the source's window ends, and goes
 * on by itself when there is space again. */
bool cn_target_has_range(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_target *target = &chain->target;
    unsigned slot = (unsigned)((target->received + 1) % CN_SYNC_WINDOW);
    return target->state == CN_TARGET_COPYING && target->is_queued[slot] &&
           !target->queue[slot].is_asked && (!core->is_full || target->only_deletes) &&
           !target->is_unreadable && !target->is_range_in_flight &&
           chain->apply_emitted == chain->settled.lsn;
}

uint64_t cn_target_apply_limit(const struct cn_chain *chain)
{
    bool is_free = chain->target.state == CN_TARGET_DONE || PLANTED(R25_APPLIED_AHEAD);
    return is_free ? UINT64_MAX : chain->target.as_of;
}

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
        kv->ops->iterator_next(writer->local, &writer->local_key, &writer->local_value);
    writer->is_damaged =
        !writer->has_local && kv_iterator_pass_damaged(kv, writer->local, &writer->local_key);
    if (writer->has_local || writer->is_damaged)
        writer->rest_length = key_after(writer->local_key, writer->rest);
    else if (kv->ops->iterator_err(writer->local) == ERR_OK && !PLANTED(R26_NOT_DELETED))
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

static void put_row(struct writer *writer, struct slice key, struct slice value)
{
    if (writer->chain->target.only_deletes)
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
        /* R59: the chunk here may be the only intact one. If it is not, the repair finds out. */
        if (is_here && is_placeholder(writer, key, value, &chunk))
            (void)cn_bad_add(writer->core, writer->chain, chunk.upload, chunk.index);
        else if (!is_here || writer->is_damaged ||
                 (!is_same && !slice_equal(writer->local_value, value)))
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

uint64_t cn_target_write(struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch)
{
    PRE(cn_target_has_range(core, chain));
    struct cn_target *target = &chain->target;
    uint64_t number = ++target->received;
    unsigned slot = (unsigned)(number % CN_SYNC_WINDOW);
    struct cn_sync_message *range = &target->queue[slot];
    struct writer writer = {.core = core, .chain = chain, .batch = batch, .range = range};
    /* A chunk never changes: one that was read a moment ago is only looked for. */
    writer.local = (range->is_own ? kv_iterate_keys : kv_iterate)(
        &core->kv, range->items.family, range->items.from, range->items.to);
    write_rows(&writer);
    enum err err = core->kv.ops->iterator_err(writer.local);
    core->kv.ops->iterator_free(writer.local);
    if (err == ERR_CORRUPT) {
        leave_behind(core, chain);
        target->is_range_in_flight = true;
        return number; /* what is in the batch already is right, and not all */
    }
    if (err != ERR_OK)
        cn_disk_failed(core, err);
    if (range->items.family == CN_FAMILY_SESSIONS)
        cn_sessions_clear(chain); /* the rows say more than what was applied here */
    if (range->items.family == CN_FAMILY_PURGE)
        note_purges(core, range);
    cn_content_copied(core, chain, range);
    if (range->items.as_of.lsn > target->as_of)
        target->as_of = range->items.as_of.lsn;
    if (range->items.last && !target->only_deletes) {
        /* In the batch of the last rows: this disk holds the chain complete from here on. */
        target->is_last_received = true;
        chain->is_complete = true;
        chain->is_syncing = false;
        chain->is_state_dirty = true;
    }
    target->is_range_in_flight = true;
    target->is_queued[slot] = false;
    cn_sync_message_release(range);
    return number;
}

void cn_target_range_stored(struct cn_core *core, struct cn_chain *chain, uint64_t number)
{
    struct cn_target *target = &chain->target;
    target->is_range_in_flight = false;
    if (target->is_unreadable)
        return;
    target->durable = number;
    target->ack_due = true;
    if (target->is_last_received && target->durable == target->received) {
        target->state = CN_TARGET_DONE;
        cn_chain_changed(chain);
        TRACE(&core->options.trace, "chain %u epoch %llu: copy %llu complete", chain->id,
              (unsigned long long)chain->epoch, (unsigned long long)target->sync);
    }
}

void cn_target_mark(struct cn_core *core, struct cn_chain *chain, const struct wire_mark *mark)
{
    struct cn_target *target = &chain->target;
    if (target->state != CN_TARGET_COPYING && target->state != CN_TARGET_DONE)
        return;
    target->told_items = mark->items_sent;
    if (mark->stable > target->told_committed)
        target->told_committed = mark->stable;
    else
        chain->ack_due = true;
    if (mark->applied.lsn > chain->applied.lsn)
        cn_ask_resend(core, chain);
    if (mark->sum_next != 0 && !target->is_same) {
        target->sum_next = mark->sum_next;
        target->sum = (struct content_sum){
            .rows = mark->sum_rows, .high = mark->sum_high, .low = mark->sum_low};
        if (target->sum_next == chain->apply_emitted + 1)
            cn_target_compare(core, chain);
    }
    cn_chain_touch(core, chain);
}

/* The copy is whole when the sum here, counted row by row, is the tail's, and a walk finds these
 * rows, their chunks and nothing else: a store that ended a walk too early, at the source or here,
 * has left out chunks, or rows that were to be deleted. Else it is never passed on: everything is
 * copied again. */
void cn_target_compare(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_target *target = &chain->target;
    if (target->state != CN_TARGET_DONE || target->is_same || !cn_content_is_comparable(chain))
        return;
    target->sum_next = 0;
    target->is_same = content_sum_equal(&target->sum, &chain->content.sum);
    target->is_different = !target->is_same;
    target->is_proven = target->is_same && PLANTED(R40_COPY_NOT_READ);
    chain->ack_due = true;
    if (target->is_same)
        cn_proof_want(core, chain);
}

void cn_target_judge(struct cn_core *core, struct cn_chain *chain,
                     const struct cn_verified *verified)
{
    struct cn_target *target = &chain->target;
    if (!target->is_same || target->is_proven)
        return;
    target->is_proven = verified->has_kept && cn_verified_is_whole(verified);
    target->is_different = !target->is_proven;
    chain->ack_due = true;
    cn_chain_touch(core, chain);
}

/* The tail may have committed what is not durable here yet (phase 1). */
void cn_target_progress(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->target.is_different) {
        cn_alarm(core, chain, "DIFFERENT",
                 "the resynced records do not match the tail's: the resync starts over");
        give_up_copy(core, chain);
        chain->target.again_us = core->now_us + COPY_AGAIN_US;
        return;
    }
    uint64_t limit = chain->target.told_committed;
    if (chain->durable < limit)
        limit = chain->durable;
    if (limit > chain->committed)
        cn_commit_to(core, chain, limit);
}
