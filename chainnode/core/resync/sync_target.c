#include "chainnode/core/resync/sync_target.h"

#include "base/generic/u64.h"
#include "base/hash.h"
#include "chainnode/core/chunks/purge.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/integrity/sync_rows.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/objects/load.h"
#include "chainnode/core/replica/commit.h"
#include "chainnode/core/replica/key_log.h"
#include "chainnode/core/replica/positions.h"
#include "chainnode/core/resync/catch_up_target.h"
#include "chainnode/core/resync/structs.h"
#include "chainnode/core/resync/sync_difference.h"
#include "chainnode/core/resync/sync_inventory.h"
#include "chainnode/core/resync/sync_pace.h"
#include "chainnode/core/resync/sync_write.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"
#include "wire/sync_form.h"

enum { COPY_AGAIN_US = 1000000 }; /* after one whose rows were not those of the tail */

void cn_target_end(struct cn_chain *chain)
{
    for (unsigned i = 0; i < CN_SYNC_WINDOW; i++)
        cn_sync_message_release(&chain->target.queue[i]);
    buf_unref(chain->target.doubts);
    chain->target = (struct cn_target){0};
}

/* Told by an active row that it is to join, and only then, it drops what is undecided (R24): the
 * pending rows go in one batch with the flag that this disk is half-copied. Chunks of dropped
 * entries are overwritten by the copy. */
static void prepare_copy(struct cn_core *core, struct cn_chain *chain,
                         enum wire_resync_reason reason)
{
    chain->target.reason = reason;
    chain->is_on_disk = true;
    chain->is_complete = PLANTED(R33_HALF_COPY_COUNTS);
    chain->is_syncing = !PLANTED(R33_HALF_COPY_COUNTS);
    chain->is_reset_wanted = !PLANTED(R24_NOT_DROPPED);
    chain->pruned = 0; /* the copy may bring such rows */
    chain->trust.is_resumable = false;
    chain->trust.is_unverified = cn_catch_up_is_on(core);
    if (reason == WIRE_RESYNC_DAMAGED && cn_catch_up_is_on(core))
        chain->trust.is_damaged = true;
}

/* A replica that may catch up leaves its disk as it is until the source has answered (R66). */
static void prepare(struct cn_core *core, struct cn_chain *chain, enum wire_resync_reason reason)
{
    cn_target_end(chain);
    chain->target.state = CN_TARGET_SETTLING;
    cn_chain_touch(core, chain);
    if (reason != WIRE_RESYNC_RETURNED) {
        prepare_copy(core, chain, reason);
        return;
    }
    chain->target.reason = reason;
    chain->target.is_loading = true;
    chain->is_state_dirty = false;
    chain->is_reset_wanted = false;
    if (chain->stores_in_flight == 0)
        cn_target_ready(core, chain);
}

void cn_target_begin(struct cn_core *core, struct cn_chain *chain)
{
    prepare(core, chain, cn_catch_up_judge(core, chain));
}

/* In the same epoch, so from the same source: its copies have ever higher numbers. */
static void give_up_copy(struct cn_core *core, struct cn_chain *chain,
                         enum wire_resync_reason reason)
{
    uint64_t sync = chain->target.sync != 0 ? chain->target.sync : chain->target.given_up;
    cn_entries_drop(core, chain);
    prepare(core, chain, reason);
    chain->target.given_up = sync;
}

/* Reads where the replica on this disk stands. Its pending entries stay on the disk only. */
static void load_position(struct cn_core *core, struct cn_chain *chain)
{
    enum err err = cn_load_summary(core, chain);
    chain->target.is_loading = false;
    chain->target.pending = chain->applied.lsn;
    cn_entries_drop(core, chain);
    enum wire_resync_reason reason =
        err == ERR_OK ? cn_catch_up_judge(core, chain) : WIRE_RESYNC_DAMAGED;
    if (reason != WIRE_RESYNC_RETURNED)
        prepare_copy(core, chain, reason);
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
static struct wire_sync_ack *send_sync_ack(struct cn_core *core, const struct cn_chain *chain,
                                           uint64_t differs, struct buf *list)
{
    const struct wire_member *tail = cn_predecessor_of(core, chain);
    if (tail == NULL)
        return NULL;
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
    ack->reason = (uint8_t)chain->target.reason;
    ack->position = chain->settled.lsn;
    ack->pending = chain->target.sync == 0 ? chain->target.pending : chain->durable;
    ack->has_inventory = chain->target.is_comparing && cn_catch_up_is_on(core);
    return ack;
}

/* Everything of before is on disk, the reset included: ranges may be compared with rows. */
void cn_target_ready(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->settled.lsn < chain->target.as_of)
        return; /* pending entries are being replayed */
    if (chain->target.reason == WIRE_RESYNC_RETURNED)
        load_position(core, chain);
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
    send_sync_ack(core, chain, 0, chain->target.received == 0 ? chain->target.doubts : NULL);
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
        is_found = kv_iterator_next(&core->kv, rows, &key, &value);
        core->kv.ops->iterator_free(rows);
    }
    return is_found;
}

static void accept_begin(struct cn_core *core, struct cn_chain *chain,
                         const struct wire_sync_begin *begin)
{
    struct cn_target *target = &chain->target;
    chain->proof.suspects_values = cn_awaits_values(chain);
    cn_lost_records_forget(core, chain);
    /* The resync brings the source's orders. After chain-restart-from, one of this copy may name
     * the chunks of an object that exists again. */
    cn_purges_forget(core, chain->id);
    cn_bad_chunks_reset(core, chain);
    chain->is_state_dirty = true;
    chain->hollow_lsn = 0;
    *CN_STALE_DONOR(chain) = (struct cn_stale_donor){0};
    target->state = CN_TARGET_COPYING;
    target->sync = begin->sync;
    target->as_of = begin->base.lsn;
    target->ack_due = true;
    cn_chain_changed(chain);
    cn_chain_touch(core, chain);
    core->resyncs[target->reason]++;
    if (core->options.on_resync.call != NULL)
        core->options.on_resync.call(core->options.on_resync.context, chain->id,
                                     cn_predecessor_of(core, chain)->node, target->reason);
    TRACE(&core->options.trace, "chain %u epoch %llu: %s %llu begins at %llu.%llu", chain->id,
          (unsigned long long)chain->epoch, target->is_catching_up ? "catch-up" : "copy",
          (unsigned long long)begin->sync, (unsigned long long)begin->base.epoch,
          (unsigned long long)begin->base.lsn);
}

static void begin_copy(struct cn_core *core, struct cn_chain *chain,
                       const struct wire_sync_begin *begin)
{
    struct cn_target *target = &chain->target;
    cn_entries_reset(core, chain, begin->base, begin->digest);
    cn_content_begin(core, chain);
    chain->session_floor = PLANTED(R11_FLOOR_NOT_COPIED) ? 0 : begin->session_floor;
    target->has_sums = begin->has_sums;
    target->only_deletes = begin->only_deletes;
    target->is_comparing = has_rows(core, chain->id);
    accept_begin(core, chain, begin);
}

/* After a replay the joiner announces its new position, and gets the same BEGIN again. */
static void begin_catch_up(struct cn_core *core, struct cn_chain *chain,
                           const struct wire_sync_begin *begin)
{
    struct cn_target *target = &chain->target;
    if (target->reason != WIRE_RESYNC_RETURNED || begin->base.lsn < chain->settled.lsn)
        return; /* it answers an older announcement */
    bool is_replay = begin->base.lsn > chain->settled.lsn;
    enum wire_resync_reason reason =
        is_replay ? cn_catch_up_replay(core, chain, begin) : cn_catch_up_accept(core, chain, begin);
    if (reason != WIRE_RESYNC_RETURNED) {
        give_up_copy(core, chain, reason);
    } else if (is_replay) {
        target->state = CN_TARGET_SETTLING;
        target->as_of = begin->base.lsn;
    } else {
        accept_begin(core, chain, begin);
    }
}

void cn_recv_sync_begin(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_sync_begin *begin = &event->message->u.sync_begin;
    struct cn_chain *chain = cn_match_epoch(core, event, begin->chain, begin->epoch);
    if (!is_from_source(core, chain, event, begin->source_incarnation, begin->target_incarnation) ||
        begin->sync == 0 || begin->base.lsn > CN_LSN_MAX ||
        begin->reason >= WIRE_RESYNC_REASON_COUNT)
        return;
    struct cn_target *target = &chain->target;
    chain->predecessor.heard_us = core->now_us;
    /* A late message must not begin a copy again whose ranges the source has sent and forgotten. */
    if (target->state == CN_TARGET_SETTLING || begin->sync < target->sync ||
        begin->sync <= target->given_up)
        return;
    if (cn_sums_are_asked(core) && !begin->has_sums && begin->sync != target->sync &&
        begin->reason != WIRE_RESYNC_RETURNED && !PLANTED(R40_SOURCE_NOT_PROVEN)) {
        core->dropped++; /* it has shown nothing yet: it has not heard of the cluster's level */
        return;
    }
    if (target->state != CN_TARGET_READY) {
        if (begin->sync == target->sync) {
            target->ack_due = true;
            cn_chain_touch(core, chain);
            return;
        }
        give_up_copy(core, chain, target->reason); /* the source starts again: so do we */
        return;
    }
    if (begin->reason == WIRE_RESYNC_RETURNED)
        begin_catch_up(core, chain, begin);
    else if (target->reason == WIRE_RESYNC_RETURNED)
        give_up_copy(core, chain, (enum wire_resync_reason)begin->reason);
    else
        begin_copy(core, chain, begin);
}

static void keep_range(struct cn_sync_message *slot, const struct wire_sync_items *items,
                       struct buf *rows, bool is_asked)
{
    struct cn_sync_message range = {.items = *items, .payload = rows, .is_asked = is_asked};
    range.bounds = mem_alloc(items->from.length + items->to.length);
    if (items->from.length > 0)
        memcpy(range.bounds, items->from.data, items->from.length);
    if (items->to.length > 0)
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
static struct buf *read_own(struct cn_core *core, struct cn_chain *chain,
                            const struct wire_sync_items *items)
{
    struct cn_key next;
    struct buf *rows;
    enum err err =
        cn_inventory_pack(core, chain, items->family, items->from, items->to, 0, &rows, &next);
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
        struct buf *own = read_own(core, chain, items);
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
    case WIRE_SYNC_CHANGES:
        return message->payload != NULL ? buf_ref(message->payload) : buf_new(0);
    case WIRE_SYNC_OFFER:
        return take_offer(core, chain, items, slot);
    case WIRE_SYNC_DIFFERENCE:
        return take_difference(core, chain, items, buf_slice(message->payload), slot);
    case WIRE_SYNC_INVENTORY:
        break;
    }
    core->dropped++;
    return NULL;
}

static bool is_valid(const struct cn_chain *chain, const struct wire_sync_items *items,
                     struct slice rows)
{
    if (chain->target.is_catching_up)
        return items->form == WIRE_SYNC_CHANGES && cn_catch_up_is_valid(chain->id, rows);
    return items->form != WIRE_SYNC_CHANGES && cn_sync_is_valid(items, rows);
}

static void send_inventory(struct cn_core *core, const struct cn_chain *chain,
                           const struct wire_sync_items *request)
{
    struct cn_key end;
    struct buf *list = cn_inventory_make(core, chain, request, &end);
    struct wire_sync_ack *ack = send_sync_ack(core, chain, 0, list);
    INVARIANT(ack != NULL); /* the request came from the tail */
    ack->inventory = request->number;
    ack->inventory_end = cn_arena_keep(core, cn_key_slice(&end));
    buf_unref(list);
}

/* A corrupt replica reads all of its objects to compare them, and each may cost a seek. */
static bool would_wait_for_disk(const struct cn_core *core, const struct cn_chain *chain,
                                const struct wire_sync_items *items)
{
    const struct cn_target *target = &chain->target;
    if (items->family != CN_FAMILY_OBJECTS || target->is_catching_up || !target->is_comparing ||
        cn_inventory_covers(core, chain, items->family))
        return false;
    uint64_t stream = 1ULL << 63 | (uint64_t)chain->id << 32 | (uint32_t)target->sync;
    return !cn_pace_is_read_ahead(core, chain, stream, items->family, items->from, items->to);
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
    if (items->form == WIRE_SYNC_INVENTORY && is_valid(chain, items, slice_of(NULL, 0))) {
        send_inventory(core, chain, items);
        return;
    }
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
    if (!is_valid(chain, items, slice_of(NULL, 0))) {
        core->dropped++;
        return;
    }
    if (!target->is_queued[slot] && would_wait_for_disk(core, chain, items))
        return; /* the source sends it again, as if it was lost */
    struct buf *rows = take_rows(core, chain, event->message, slot);
    if (rows == NULL)
        return;
    if (!is_valid(chain, items, buf_slice(rows)) ||
        !has_its_sum(core, chain, items, buf_slice(rows))) {
        core->dropped++;
        buf_unref(rows);
        return;
    }
    keep_range(&target->queue[slot], items, rows, false);
    target->queue[slot].is_own =
        items->form == WIRE_SYNC_OFFER && items->family == CN_FAMILY_CHUNKS;
    target->is_queued[slot] = true;
    core->may_join_commit = core->may_join_commit || items->family == CN_FAMILY_CHUNKS;
}

/* A range is compared with the records on disk, so it waits until the one before it is stored.
 * Ranges of chunks touch only their own keys, and may share a commit (D228). */
static bool waits_for_store(const struct cn_target *target)
{
    bool is_in_chunks = !target->is_catching_up && cn_sync_family(target->step) == CN_FAMILY_CHUNKS;
    return target->is_range_in_flight && (!is_in_chunks || target->is_different);
}

/* With the reserve of space reached, ranges stay where they are: the source's window ends, and goes
 * on by itself when there is space again. */
bool cn_target_has_range(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_target *target = &chain->target;
    unsigned slot = (unsigned)((target->received + 1) % CN_SYNC_WINDOW);
    return target->state == CN_TARGET_COPYING && target->is_queued[slot] &&
           !target->queue[slot].is_asked && (!core->is_full || target->only_deletes) &&
           !target->is_unreadable && !waits_for_store(target) &&
           chain->apply_emitted == chain->settled.lsn;
}

uint64_t cn_target_apply_limit(const struct cn_chain *chain)
{
    bool is_free = chain->target.state == CN_TARGET_DONE || PLANTED(R25_APPLIED_AHEAD);
    return is_free ? UINT64_MAX : chain->target.as_of;
}

static bool write_changes(struct cn_core *core, struct cn_chain *chain,
                          const struct cn_sync_message *message, struct kv_batch *batch)
{
    if (cn_catch_up_write(core, chain, message, batch))
        return true;
    chain->trust.is_damaged = true;
    chain->target.is_unreadable = chain->target.is_different = true;
    return false;
}

uint64_t cn_target_write(struct cn_core *core, struct cn_chain *chain, struct kv_batch *batch)
{
    PRE(cn_target_has_range(core, chain));
    struct cn_target *target = &chain->target;
    uint64_t number = ++target->received;
    unsigned slot = (unsigned)(number % CN_SYNC_WINDOW);
    struct cn_sync_message *range = &target->queue[slot];
    target->is_range_in_flight = true;
    if (!(target->is_catching_up ? write_changes : cn_range_write)(core, chain, range, batch))
        return number;
    target->as_of = u64_max(target->as_of, range->items.as_of.lsn);
    if (range->items.last && !target->only_deletes) {
        /* In the batch of the last rows: this disk holds the chain complete from here on. */
        target->is_last_received = true;
        chain->is_complete = true;
        chain->is_syncing = false;
        chain->trust.is_unverified = !target->is_catching_up && cn_catch_up_is_on(core);
        chain->is_state_dirty = true;
    }
    target->is_queued[slot] = false;
    cn_sync_message_release(range);
    return number;
}

void cn_target_range_stored(struct cn_core *core, struct cn_chain *chain, uint64_t number)
{
    struct cn_target *target = &chain->target;
    target->is_range_in_flight = number < target->received;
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
    if (mark->applied.lsn > chain->applied.lsn && cn_target_takes_entries(chain))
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
    struct cn_verified rest = *verified;
    rest.damaged -= verified->placeholders; /* the source has no more than that (R145) */
    chain->lost.has_placeholders = verified->placeholders > 0;
    target->is_proven = verified->has_kept && cn_verified_is_whole(&rest) &&
                        !cn_has_unexpected_owners(chain, verified);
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
        bool was_full = !chain->target.is_catching_up;
        give_up_copy(core, chain, WIRE_RESYNC_DAMAGED);
        if (was_full)
            chain->target.again_us = core->now_us + COPY_AGAIN_US;
        return;
    }
    if (core->is_full && chain->target.is_catching_up && !chain->target.is_last_received) {
        give_up_copy(core, chain, WIRE_RESYNC_FULL); /* only a full resync can free space (D21) */
        return;
    }
    uint64_t limit = u64_min(chain->target.told_committed, chain->durable);
    if (limit > chain->committed)
        cn_commit_to(core, chain, limit);
}
