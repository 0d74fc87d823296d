#include "chainnode/core/resync/sync_source.h"

#include "base/generic/u64.h"
#include "base/hash.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/integrity/sync_rows.h"
#include "chainnode/core/integrity/sync_state.h"
#include "chainnode/core/replica/halt.h"
#include "chainnode/core/replica/positions.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/resync/catch_up_source.h"
#include "chainnode/core/resync/structs.h"
#include "chainnode/core/resync/sync_difference.h"
#include "chainnode/core/resync/sync_inventory.h"
#include "chainnode/core/resync/sync_pace.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/link.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/read_time.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/ranges.h"
#include "wire/sync_form.h"

enum {
    READS_AT_ONCE = 8,       /* ranges; heartbeats and clients wait for them */
    OFFERED_BYTES_MIN = 128, /* fewer travel at once: an offer is no shorter */
};

static void send_begin(struct cn_core *core, struct cn_chain *chain)
{
    const struct cn_source *source = &chain->source;
    struct wire_sync_begin *begin =
        &cn_send_node(core, chain->row.joiner.node, WIRE_SYNC_BEGIN)->u.sync_begin;
    begin->chain = chain->id;
    begin->epoch = chain->epoch;
    begin->source_incarnation = core->options.incarnation;
    begin->target_incarnation = chain->row.joiner.incarnation;
    begin->sync = source->sync;
    begin->base = source->base;
    begin->digest = source->base_digest;
    begin->session_floor = source->session_floor;
    begin->has_sums = source->has_sums;
    begin->only_deletes = source->only_deletes;
    begin->reason = (uint8_t)CN_RETURN(chain)->reason;
}

/* The base is what is surely in the rows (settled); all that follows is sent live. */
static void begin_copy(struct cn_core *core, struct cn_chain *chain)
{
    PRE(CN_RETURN(chain)->is_final);
    struct cn_source *source = &chain->source;
    bool is_full = source->is_full;
    if (source->is_damaged)
        cn_chain_changed(chain);
    cn_source_end(chain);
    source->is_full = is_full; /* the joiner says otherwise if it has space now */
    source->only_deletes = is_full;
    source->begun_us = core->now_us;
    source->again_us = UINT64_MAX;
    source->has_sums = chain->proof.ranges.count > 0;
    source->is_begun = true;
    source->sync = ++core->sync_counter;
    source->base = chain->settled;
    source->base_digest = chain->settled_digest;
    source->session_floor = chain->session_floor;
    source->next_number = 1;
    source->sent = source->base.lsn;
    source->acked = source->base;
    source->durable = source->base.lsn;
    source->progress_us = core->now_us;
    source->range_us = core->now_us;
    source->cursor = cn_key_chain(chain->id);
    TRACE(&core->options.trace, "chain %u epoch %llu: copy %llu to node %u begins at %llu.%llu",
          chain->id, (unsigned long long)chain->epoch, (unsigned long long)source->sync,
          chain->row.joiner.node, (unsigned long long)source->base.epoch,
          (unsigned long long)source->base.lsn);
    send_begin(core, chain);
}

/* R40: with the rows counted here, and not without. */
static void want_copy(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_source *source = &chain->source;
    if (!cn_sums_are_asked(core) || chain->proof.ranges.count > 0 ||
        PLANTED(R40_SOURCE_NOT_PROVEN)) {
        begin_copy(core, chain);
        return;
    }
    if (source->is_proving)
        return;
    cn_source_end(chain);
    source->is_proving = true;
    cn_entries_trim(core, chain);
    cn_proof_want(core, chain);
}

/* For the rest of this epoch. */
static void choose_copy(struct cn_core *core, struct cn_chain *chain,
                        enum wire_resync_reason reason)
{
    *CN_RETURN(chain) = (struct cn_return){.reason = reason, .is_final = true};
    want_copy(core, chain);
}

/* R66. An earlier source may have sent the joiner the effects of any inherited entry. */
static void answer_return(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_source *source = &chain->source;
    CN_RETURN(chain)->is_waiting = chain->settled.lsn < chain->inherited;
    if (CN_RETURN(chain)->is_waiting)
        return;
    struct cn_logged start;
    enum wire_resync_reason reason = cn_catch_up_choose(core, chain, CN_RETURN(chain), &start);
    if (reason != WIRE_RESYNC_RETURNED) {
        choose_copy(core, chain, reason);
        return;
    }
    if (!source->is_begun || source->is_accepted || source->base.lsn != start.origin.lsn) {
        cn_source_end(chain);
        source->is_begun = source->is_catch_up = true;
        source->sync = ++core->sync_counter;
        source->base = start.origin;
        source->base_digest = start.digest;
        source->next_number = 1;
        source->again_us = UINT64_MAX;
        source->progress_us = source->range_us = core->now_us;
    }
    send_begin(core, chain);
}

/* After a catch-up, the joiner's next SYNC_ACK says where it stands. */
static void begin_again(struct cn_core *core, struct cn_chain *chain)
{
    if (chain->source.is_catch_up)
        cn_source_end(chain);
    else
        begin_copy(core, chain);
    cn_entries_trim(core, chain);
}

bool cn_source_waits_for_proof(const struct cn_chain *chain)
{
    return cn_is_tail(chain) && chain->source.is_proving;
}

void cn_source_proven(struct cn_core *core, struct cn_chain *chain)
{
    begin_copy(core, chain);
}

static void send_items(struct cn_core *core, struct cn_chain *chain, struct cn_sync_message *range,
                       enum wire_sync_form form, struct buf *payload)
{
    struct wire_message *message = cn_send_node(core, chain->row.joiner.node, WIRE_SYNC_ITEMS);
    message->u.sync_items = range->items;
    /* The window slot may be reused before the effect is encoded. */
    message->u.sync_items.from = cn_arena_keep(core, range->items.from);
    message->u.sync_items.to = cn_arena_keep(core, range->items.to);
    message->u.sync_items.form = (uint8_t)form;
    message->payload = buf_ref(payload);
    range->sent_as = ++chain->source.items_sent;
}

/* R45: a joiner of an older release takes rows only. */
static bool is_offered(const struct cn_source *source, const struct cn_sync_message *range)
{
    return source->is_comparing && range->payload->length >= OFFERED_BYTES_MIN;
}

/* Then `repair-rate` limits only what an offer makes the source send, not what it reads (D241). */
static bool do_writes_wait(const struct cn_chain *chain)
{
    return chain->row.members_count < chain->row.write_floor;
}

static void send_range(struct cn_core *core, struct cn_chain *chain, struct cn_sync_message *range)
{
    if (chain->source.is_catch_up)
        send_items(core, chain, range, WIRE_SYNC_CHANGES, range->payload);
    else if (is_offered(&chain->source, range))
        send_items(core, chain, range, WIRE_SYNC_OFFER, NULL);
    else
        send_items(core, chain, range, WIRE_SYNC_ROWS, range->payload);
}

/* What the joiner has not listed of a range that was offered. */
static void send_difference(struct cn_core *core, struct cn_chain *chain, uint64_t number,
                            struct slice list)
{
    struct cn_source *source = &chain->source;
    if (source->is_catch_up || number <= source->acked_number || number >= source->next_number)
        return;
    struct cn_sync_message *range = &source->window[number % CN_SYNC_WINDOW];
    struct buf *difference =
        cn_difference_make(buf_slice(range->payload), list, core->content_seed);
    if (difference != NULL)
        send_items(core, chain, range, WIRE_SYNC_DIFFERENCE, difference);
    else
        send_items(core, chain, range, WIRE_SYNC_ROWS, range->payload);
    if (do_writes_wait(chain))
        cn_pace_sent(core, chain, (difference != NULL ? difference : range->payload)->length);
    buf_unref(difference);
    source->range_us = core->now_us;
}

static void fill_range(struct cn_core *core, const struct cn_chain *chain,
                       struct cn_sync_message *range, struct slice to, bool is_last)
{
    const struct cn_source *source = &chain->source;
    range->bounds = mem_alloc(source->cursor.length + to.length);
    memcpy(range->bounds, source->cursor.bytes, source->cursor.length);
    memcpy(range->bounds + source->cursor.length, to.data, to.length);
    range->items = (struct wire_sync_items){
        .chain = chain->id,
        .epoch = chain->epoch,
        .source_incarnation = core->options.incarnation,
        .target_incarnation = chain->row.joiner.incarnation,
        .sync = source->sync,
        .number = source->next_number,
        .family = (uint8_t)cn_sync_family(source->step),
        .from = slice_of(range->bounds, source->cursor.length),
        .to = slice_of(range->bounds + source->cursor.length, to.length),
        .as_of = chain->settled,
        .last = is_last,
    };
}

/* The record at `key` cannot be sent. If only its value is corrupt, listings are still complete. */
static bool may_hide_objects(const struct cn_core *core, unsigned family, const struct cn_key *key)
{
    if (family != CN_FAMILY_OBJECTS)
        return cn_is_summed(family);
    struct buf *head;
    struct buf *whole = NULL;
    bool is_value_corrupt = cn_object_head_get(&core->kv, cn_key_slice(key), &head) == ERR_OK &&
                            kv_get(&core->kv, family, cn_key_slice(key), &whole) == ERR_CORRUPT;
    buf_unref(head);
    buf_unref(whole);
    return !is_value_corrupt;
}

/* A copy that lacks a row must never count as complete, and the joiner may hold the very row: the
 * copy ends before it, and nothing is kept for the joiner. The chain goes on without it; others are
 * copied. */
static void end_at_damage(struct cn_core *core, struct cn_chain *chain, const struct cn_key *key)
{
    struct cn_source *source = &chain->source;
    unsigned step = source->step;
    cn_source_end(chain);
    source->is_damaged = true;
    cn_chain_changed(chain);
    source->step = step;
    source->cursor = *key;
    cn_entries_trim(core, chain);
    bool is_lossy = may_hide_objects(core, cn_sync_family(step), key);
    if (!is_lossy && cn_sync_family(step) == CN_FAMILY_OBJECTS &&
        cn_values_are_repaired_in_place(core, chain))
        return; /* R201: see look_at_damage */
    cn_sync_damage(
        core, chain, cn_sync_family(step), cn_key_slice(key),
        "the resync is blocked. If the chain has other replicas, stop this node until they have "
        "finished it, then start it again; else delete or replace the object that cannot be read");
    if (cn_sums_are_asked(core))
        cn_rotten(core, chain, is_lossy, "a record cannot be read here");
}

/* Deleted, replaced, repaired, readable after all, or lost and sent as a placeholder (R145): the
 * copy begins again. The joiner keeps what it has (R45). */
static void look_at_damage(struct cn_core *core, struct cn_chain *chain)
{
    const struct cn_source *source = &chain->source;
    unsigned family = cn_sync_family(source->step);
    struct slice key = cn_key_slice(&source->cursor);
    struct buf *value = NULL;
    enum err err = kv_get(&core->kv, family, key, &value);
    if (err == ERR_CORRUPT && !chain->proof.is_rotten)
        value = cn_sync_placeholder(core, family, key);
    bool can_be_sent = err == ERR_OK || value != NULL;
    buf_unref(value);
    if (can_be_sent) {
        cn_source_end(chain);
        cn_chain_changed(chain);
        chain->proof.again_us = 0;
        want_copy(core, chain);
    } else if (err != ERR_CORRUPT) {
        cn_disk_failed(core, err);
    } else if (!chain->proof.is_rotten && !cn_awaits_values(chain)) {
        cn_value_unreadable(core, chain);
    }
}

static bool is_summed_now(const struct cn_chain *chain)
{
    return chain->source.has_sums && cn_is_summed(cn_sync_family(chain->source.step));
}

static bool reads_settled_records(const struct cn_chain *chain)
{
    return chain->source.is_catch_up || is_summed_now(chain);
}

/* A full joiner gets ranges only to delete by them, and only if it has records. */
static bool takes_ranges(const struct cn_source *source)
{
    return source->only_deletes ? source->is_comparing : !source->is_full;
}

static bool has_window_room(const struct cn_source *source)
{
    uint64_t ranges = (uint64_t)CN_SYNC_WINDOW_USUAL + source->extra_ranges;
    return source->next_number - 1 - source->acked_number < ranges;
}

/* D228: ranges that are acknowledged together have waited at the joiner's disk. */
static void adapt_window(struct cn_source *source, uint64_t acked)
{
    uint64_t extra = acked > 1 ? source->extra_ranges + acked : source->extra_ranges / 2U;
    source->extra_ranges = (uint8_t)u64_min(extra, CN_SYNC_WINDOW - CN_SYNC_WINDOW_USUAL);
}

static bool may_send(const struct cn_chain *chain)
{
    const struct cn_source *source = &chain->source;
    return source->is_accepted && !source->is_all_sent && takes_ranges(source) &&
           has_window_room(source) && !cn_joiner_may_have_kept_value(chain);
}

bool cn_source_is_reading(const struct cn_chain *chain)
{
    return may_send(chain) && reads_settled_records(chain);
}

/* Where the range at `index` ends. */
static struct slice end_of_range(const struct cn_ranges *ranges, uint32_t index,
                                 const struct cn_key *end)
{
    bool is_last = index + 1 == ranges->count ||
                   ranges->items[index + 1].family != ranges->items[index].family;
    return is_last ? cn_key_slice(end) : ranges->items[index + 1].from;
}

/* A range that has outgrown a message is cut at its beginning: what was read there is the sum of
 * the piece, what remains that of the rest. Whether both are right turns out with the last piece,
 * and nothing of them is sent before. */
static void cut(struct cn_ranges *ranges, uint32_t index, const struct cn_key *at,
                const struct content_sum *read)
{
    struct content_sum rest = ranges->items[index].sum;
    content_sum_subtract(&rest, read);
    ranges->items[index].sum = *read;
    cn_ranges_insert(ranges, index + 1, ranges->items[index].family, cn_key_slice(at))->sum = rest;
}

enum reading { READING_SEND, READING_GOES_ON, READING_ENDED };

/* Compares what was read of the range at source->probe with its sum (R40). */
static enum reading check_range(struct cn_core *core, struct cn_chain *chain, struct slice rows,
                                const struct cn_key *next)
{
    struct cn_source *source = &chain->source;
    struct cn_ranges *ranges = &chain->proof.ranges;
    struct content_sum sum;
    bool is_sound = cn_content_of_range(core, cn_sync_family(source->step), rows, &sum);
    if (is_sound && next->length > 0) {
        cut(ranges, source->probe, next, &sum);
        source->probe++;
        return READING_GOES_ON;
    }
    is_sound = is_sound && content_sum_equal(&sum, &ranges->items[source->probe].sum);
    if (!is_sound && !PLANTED(R40_RANGE_NOT_COMPARED)) {
        cn_rotten(core, chain, true,
                  "records that were counted earlier can no longer be read: the resync is aborted");
        return READING_ENDED;
    }
    if (source->probe == source->range)
        return READING_SEND;
    source->probe = source->range;
    return READING_GOES_ON;
}

/* Reads and sends one more range. */
static bool send_next(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_source *source = &chain->source;
    struct cn_ranges *ranges = &chain->proof.ranges;
    struct cn_key end = cn_key_chain(chain->id + 1);
    struct cn_key next;
    struct buf *rows;
    bool is_summed = is_summed_now(chain);
    struct slice from = cn_key_slice(&source->cursor);
    struct slice to = cn_key_slice(&end);
    if (is_summed) {
        from = ranges->items[source->probe].from;
        to = end_of_range(ranges, source->probe, &end);
    }
    if (!cn_inventory_is_ready(core, chain, cn_sync_family(source->step), from, to) ||
        !cn_pace_allows(core, chain, cn_sync_family(source->step), from, to))
        return false;
    uint64_t until_us = cn_read_until_us(core);
    enum err err = cn_inventory_pack(core, chain, cn_sync_family(source->step), from, to, until_us,
                                     &rows, &next);
    cn_pace_end_read(core, chain, until_us);
    if (err == ERR_CORRUPT && next.length > 0) {
        end_at_damage(core, chain, &next);
        return false;
    }
    if (err != ERR_OK) {
        cn_unreadable(core, chain, cn_is_summed(cn_sync_family(source->step)), err);
        return false;
    }
    struct content_sum sum = {0};
    if (is_summed) {
        enum reading reading = check_range(core, chain, buf_slice(rows), &next);
        if (reading != READING_SEND) {
            buf_unref(rows);
            return reading == READING_GOES_ON;
        }
        sum = ranges->items[source->range].sum;
        source->probe = ++source->range;
        if (slice_compare(to, cn_key_slice(&end)) < 0) {
            memcpy(next.bytes, to.data, to.length);
            next.length = to.length;
        }
    }
    bool is_family_done = next.length == 0;
    bool is_last = is_family_done && cn_sync_family(source->step + 1) == CN_FAMILY_COUNT;
    struct cn_sync_message *range = &source->window[source->next_number % CN_SYNC_WINDOW];
    cn_sync_message_release(range);
    fill_range(core, chain, range, is_family_done ? cn_key_slice(&end) : cn_key_slice(&next),
               is_last);
    range->payload = rows;
    range->items.sum_rows = sum.rows;
    range->items.sum_high = sum.high;
    range->items.sum_low = sum.low;
    hash_bytes_wide(buf_slice(rows), core->content_seed, &range->items.hash_high,
                    &range->items.hash_low);
    send_range(core, chain, range);
    if (!is_offered(source, range) || !do_writes_wait(chain))
        cn_pace_sent(core, chain, rows->length);
    source->next_number++;
    if (is_family_done) {
        source->cursor = cn_key_chain(chain->id);
        source->step++;
    } else {
        source->cursor = next;
    }
    source->is_all_sent = is_last;
    return true;
}

/* Sends the next message of a catch-up. Entries after the last one are forwarded. */
static bool send_changes(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_source *source = &chain->source;
    struct buf *changes;
    if (cn_pace_yields(core, chain) ||
        !cn_pace_has_values(core, chain, cn_catch_up_wanted(core, chain)))
        return false;
    uint64_t until_us = cn_read_until_us(core);
    enum wire_resync_reason reason =
        cn_catch_up_pack(core, chain, until_us, &changes, &source->is_all_sent);
    cn_pace_end_read(core, chain, until_us);
    if (reason != WIRE_RESYNC_RETURNED) {
        choose_copy(core, chain, reason);
        return false;
    }
    struct cn_sync_message *message = &source->window[source->next_number % CN_SYNC_WINDOW];
    cn_sync_message_release(message);
    fill_range(core, chain, message, slice_of_text(""), source->is_all_sent);
    message->payload = changes;
    message->items.session_floor = chain->session_floor;
    message->items.sum_rows = chain->content.sum.rows;
    message->items.sum_high = chain->content.sum.high;
    message->items.sum_low = chain->content.sum.low;
    send_range(core, chain, message);
    source->next_number++;
    source->acked = chain->settled;
    source->sent = source->durable = chain->settled.lsn;
    return true;
}

static void cn_source_pump(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_source *source = &chain->source;
    for (unsigned i = 0; i < READS_AT_ONCE; i++) {
        if (core->is_dead || !may_send(chain))
            return;
        if (reads_settled_records(chain) && chain->apply_emitted != chain->settled.lsn)
            return; /* reads may or may not see what is under way: no sum fits */
        if (!(source->is_catch_up ? send_changes(core, chain) : send_next(core, chain)))
            return;
    }
    cn_chain_touch(core, chain);
    core->is_reading = true; /* goes on at once, after what has come meanwhile */
}

static bool is_lagging_too_far(const struct cn_chain *chain)
{
    const struct cn_source *source = &chain->source;
    return !source->is_handover && cn_source_retains(chain) &&
           (chain->settled.lsn > source->durable + CN_SYNC_RETAIN_ENTRIES ||
            (chain->settled.lsn > source->durable &&
             chain->bytes > chain->uncommitted_bytes + CN_SYNC_RETAIN_BYTES));
}

void cn_source_progress(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_source *source = &chain->source;
    if (CN_RETURN(chain)->is_waiting)
        answer_return(core, chain);
    if (!source->is_begun)
        return;
    if (is_lagging_too_far(chain) || (source->only_deletes && !source->is_full)) {
        TRACE(&core->options.trace, "chain %u epoch %llu: the joiner lags, its copy starts again",
              chain->id, (unsigned long long)chain->epoch);
        begin_again(core, chain);
        return;
    }
    if (source->is_bulk_durable && !source->is_handover && !source->is_full &&
        (!source->has_sums || source->is_joiner_proven || PLANTED(R40_JOINER_NOT_PROVEN)) &&
        chain->committed <= source->durable + CN_SYNC_HANDOVER_ENTRIES) {
        source->is_handover = true;
        TRACE(&core->options.trace,
              "chain %u epoch %llu: handover, committed %llu, joiner durable %llu", chain->id,
              (unsigned long long)chain->epoch, (unsigned long long)chain->committed,
              (unsigned long long)source->durable);
    }
    /* R22: and from then on only a newer epoch ends phase 2 (R23). */
    if (source->is_handover && !source->is_synced && source->durable >= chain->committed &&
        (source->durable >= chain->inherited || PLANTED(R22_SYNCED_TOO_EARLY))) {
        source->is_synced = true;
        cn_chain_changed(chain);
        core->is_beat_wanted = true;
        TRACE(&core->options.trace, "chain %u epoch %llu: joiner synced, durable %llu", chain->id,
              (unsigned long long)chain->epoch, (unsigned long long)source->durable);
    }
    cn_source_pump(core, chain);
}

/* Positions of the joiner, of this very copy. */
void cn_source_ack(struct cn_core *core, struct cn_chain *chain, const struct wire_ack *ack)
{
    struct cn_source *source = &chain->source;
    if (!source->is_accepted || ack->sync != source->sync || ack->applied.lsn < source->acked.lsn)
        return;
    const struct cn_entry *entry = cn_entry_at(chain, ack->applied.lsn);
    bool is_ours = entry != NULL ? origin_compare(entry->update.origin, ack->applied) == 0
                                 : origin_compare(ack->applied, chain->trimmed) == 0 ||
                                       origin_compare(ack->applied, source->acked) == 0;
    if (ack->applied.lsn > chain->applied.lsn || ack->durable > ack->applied.lsn || !is_ours) {
        cn_chain_halt(core, chain, "the joining replica's log differs");
        return;
    }
    if (ack->applied.lsn > source->acked.lsn || ack->durable > source->durable)
        source->progress_us = core->now_us;
    source->acked = ack->applied;
    if (ack->full != source->is_full)
        TRACE(&core->options.trace, "chain %u epoch %llu: the joiner %s", chain->id,
              (unsigned long long)chain->epoch, ack->full ? "has no space" : "has space again");
    if (ack->full && !source->is_full)
        source->again_us = core->now_us + CN_SYNC_FULL_PAUSE_US;
    source->is_full = ack->full;
    source->is_joiner_proven = (ack->proof & WIRE_PROOF_GIVEN) != 0;
    if (ack->applied.lsn > source->sent ||
        (ack->resend && cn_link_may_resend(core, chain->row.joiner.node, &chain->successor.resend,
                                           ack->applied.lsn)))
        source->sent = ack->applied.lsn;
    if (ack->durable > source->durable)
        source->durable = ack->durable;
    cn_entries_trim(core, chain);
    cn_forward_pump(core, chain);
    cn_chain_touch(core, chain);
}

static void joiner_announced(struct cn_core *core, struct cn_chain *chain,
                             const struct wire_sync_ack *ack)
{
    const struct cn_source *source = &chain->source;
    if (source->is_handover)
        return; /* a late copy: what was handed over cannot be taken back (R23) */
    if (source->is_damaged)
        return; /* cn_source_idle looks again */
    if (chain->settled.lsn < chain->hollow_lsn)
        return; /* the joiner announces itself again */
    if (!CN_RETURN(chain)->is_final && ack->reason == WIRE_RESYNC_RETURNED) {
        *CN_RETURN(chain) = (struct cn_return){
            .reason = WIRE_RESYNC_RETURNED, .position = ack->position, .pending = ack->pending};
        answer_return(core, chain);
    } else if (!CN_RETURN(chain)->is_final) {
        choose_copy(core, chain, (enum wire_resync_reason)ack->reason);
    } else if (source->is_begun && !source->is_accepted &&
               source->has_sums >= cn_sums_are_asked(core)) {
        send_begin(core, chain);
    } else {
        if (source->is_accepted)
            cn_ranges_release(&chain->proof.ranges); /* that copy was none: are the rows here? */
        want_copy(core, chain);
    }
    cn_chain_touch(core, chain);
}

/* A mark travels behind the ranges that went before it, so one that the joiner lacks after that
 * mark is lost. No clock can tell that from a slow link, which copies of ranges would drown. */
static void send_lost(struct cn_core *core, struct cn_chain *chain, const struct wire_sync_ack *ack)
{
    struct cn_source *source = &chain->source;
    if (ack->number != source->acked_number || !takes_ranges(source))
        return;
    for (unsigned i = 0; ack->number + 1 + i < source->next_number; i++) {
        struct cn_sync_message *range = &source->window[(ack->number + 1 + i) % CN_SYNC_WINDOW];
        if (range->sent_as <= ack->items_sent && (ack->held & 1u << i) == 0)
            send_range(core, chain, range);
    }
}

void cn_recv_sync_ack(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_sync_ack *ack = &event->message->u.sync_ack;
    struct cn_chain *chain = cn_match_epoch(core, event, ack->chain, ack->epoch);
    if (chain == NULL || !cn_is_tail(chain) || chain->row.joiner.node == 0 ||
        ack->reason >= WIRE_RESYNC_REASON_COUNT || !cn_event_is_from(event, &chain->row.joiner) ||
        ack->source_incarnation != core->options.incarnation ||
        ack->target_incarnation != chain->row.joiner.incarnation)
        return;
    struct cn_source *source = &chain->source;
    /* Also one that is in a copy which has ended here (R42): it does not know, and asks for none.
     */
    if (ack->sync == 0 || !source->is_begun) {
        joiner_announced(core, chain, ack);
        return;
    }
    if (ack->sync != source->sync || ack->number >= source->next_number)
        return;
    if (!source->is_accepted) {
        source->is_accepted = true;
        if (source->is_catch_up)
            cn_catch_up_open(chain, event->message->payload);
        chain->mark_due = true;
    }
    source->is_comparing = ack->compares;
    source->is_echoed = ack->echoes;
    cn_inventory_heard(chain, event->message);
    if (ack->differs != 0)
        send_difference(core, chain, ack->differs, buf_slice(event->message->payload));
    if (ack->number > source->acked_number) {
        cn_pace_acked(core, chain);
        adapt_window(source, ack->number - source->acked_number);
        source->acked_number = ack->number;
        source->range_us = core->now_us;
    }
    send_lost(core, chain, ack);
    bool has_all = source->is_all_sent && source->acked_number + 1 == source->next_number;
    if (has_all && source->only_deletes && source->again_us == UINT64_MAX)
        source->again_us = core->now_us + CN_SYNC_FULL_PAUSE_US +
                           CN_SYNC_FULL_PAUSE_TIMES * (core->now_us - source->begun_us);
    if (has_all && !source->only_deletes && !source->is_bulk_durable) {
        source->is_bulk_durable = true;
        chain->mark_due = true; /* with the sum that the joiner is to have */
        TRACE(&core->options.trace, "chain %u epoch %llu: every row is durable at the joiner",
              chain->id, (unsigned long long)chain->epoch);
    }
    cn_forward_pump(core, chain);
    cn_source_pump(core, chain);
    cn_chain_touch(core, chain);
}

/* What got no answer is sent again; ranges only to a joiner of a release that tells no losses. */
void cn_source_idle(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_source *source = &chain->source;
    uint64_t idle_us = core->options.idle_us;
    if (source->is_damaged)
        look_at_damage(core, chain);
    if (!source->is_begun)
        return;
    if (!source->is_accepted && !source->is_catch_up && !source->has_sums &&
        cn_sums_are_asked(core) && !PLANTED(R40_SOURCE_NOT_PROVEN)) {
        want_copy(core, chain); /* it began before the level did: the joiner takes it no more */
        return;
    }
    cn_inventory_ask_again(core, chain);
    bool is_waiting = cn_source_is_waiting(chain);
    /* A full joiner gets no updates, so deletions would never free its disk (D21). */
    if (is_waiting && core->now_us >= source->again_us) {
        begin_again(core, chain);
        return;
    }
    if (core->now_us - source->range_us >= idle_us && !source->is_echoed &&
        (!is_waiting || !source->is_accepted)) {
        source->range_us = core->now_us;
        if (!source->is_accepted)
            send_begin(core, chain);
        for (uint64_t number = source->acked_number + 1; number < source->next_number; number++)
            send_range(core, chain, &source->window[number % CN_SYNC_WINDOW]);
    }
    if (source->durable >= chain->applied.lsn || is_waiting)
        source->progress_us = core->now_us;
    if (PLANTED(R23_HANDOVER_ABANDONED) && core->now_us - source->progress_us >= 2 * idle_us)
        source->is_handover = false;
}
