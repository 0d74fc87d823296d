#include "chainnode/core/repair/record_repair.h"

#include <stdlib.h>

#include "base/text.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/donor.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/integrity/record_links.h"
#include "chainnode/core/integrity/record_match.h"
#include "chainnode/core/integrity/sync_rows.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/state.h"

enum { LOOK_AGAIN_US = 1000000 };

/* A record that another node has, and this replica has not. */
struct offer {
    unsigned family;
    struct buf *key;
    struct buf *value;
    struct origin version;
    struct content_sum sum;
    bool is_exact; /* when it came, it restored the sum by itself, or a value (restores_value) */
};

struct cn_record_repair {
    struct cn_chain *chain;
    struct cn_gaps gaps;
    bool needs_rewrite; /* a gap is a corrupt block that is still in the store */
    struct cn_donor donor;
    bool was_unanswered; /* a node that the map calls alive did not answer */
    uint32_t gap;        /* the gap that the donor is asked for */
    struct buf *cursor;  /* the first key that it is asked for */
    /* Not empty: the gap is a kept record, and the donor is asked for the key that it had before.
     * This is the end of that range. */
    struct cn_key former_end;
    struct offer *offers;
    uint32_t count;
    uint32_t capacity;
    size_t bytes;
    bool is_matched;      /* the offers restore the sum: the next batch stores them */
    bool has_only_values; /* ... or they do not, and are values for records that are here */
};

static void offer_release(struct offer *offer)
{
    buf_unref(offer->key);
    buf_unref(offer->value);
}

void cn_record_repair_free(struct cn_core *core)
{
    struct cn_record_repair *repair = core->repair.records;
    if (repair == NULL)
        return;
    for (uint32_t i = 0; i < repair->count; i++)
        offer_release(&repair->offers[i]);
    mem_free(repair->offers);
    buf_unref(repair->cursor);
    cn_gaps_release(&repair->gaps);
    mem_free(repair);
    core->repair.records = NULL;
    core->repair.records_due_us = core->now_us;
}

/* ---- offers ---- */

/* What the record of this key adds to the sum of the intact records here. A record behind a corrupt
 * block adds nothing even if it can be read by its key, because no verification has seen it. */
static struct content_sum local_sum(struct cn_core *core, const struct cn_chain *chain,
                                    unsigned family, struct slice key)
{
    struct content_sum sum = {0};
    struct cn_row_facts facts;
    struct buf *value = NULL;
    const struct cn_gap *gap = cn_gaps_find(&chain->lost.found, family, key);
    if (gap == NULL || !gap->is_table)
        (void)kv_get(&core->kv, family, key, &value);
    if (value != NULL && cn_record_is_intact(family, key, buf_slice(value)))
        (void)cn_row_sum(core->content_seed, family, key, buf_slice(value), &facts, &sum);
    buf_unref(value);
    return sum;
}

/* The record is here, in the offer's version and with its checksum, and only its value is corrupt.
 * Such an offer is right whatever else is lost, and changes no sum. */
static bool restores_value(struct cn_core *core, const struct cn_chain *chain,
                           const struct offer *offer)
{
    struct slice key = buf_slice(offer->key);
    const struct cn_gap *gap = cn_gaps_find(&chain->lost.found, offer->family, key);
    if (offer->family != CN_FAMILY_OBJECTS || gap == NULL || gap->is_table)
        return false;
    struct buf *head;
    struct cn_row_facts facts;
    struct content_sum sum;
    bool is_same =
        cn_object_head_get(&core->kv, key, &head) == ERR_OK && head != NULL &&
        cn_row_sum(core->content_seed, offer->family, key, buf_slice(head), &facts, &sum) &&
        content_sum_equal(&sum, &offer->sum);
    buf_unref(head);
    return is_same;
}

static void take_offer(struct cn_core *core, struct cn_record_repair *repair, unsigned family,
                       struct slice key, struct slice value)
{
    struct content_sum sum;
    struct cn_row_facts facts;
    if (repair->bytes + key.length + value.length > BOUND_REPAIR_RECORD_BYTES ||
        !cn_record_is_intact(family, key, value) ||
        !cn_row_sum(core->content_seed, family, key, value, &facts, &sum))
        return;
    struct content_sum local = local_sum(core, repair->chain, family, key);
    if (content_sum_equal(&local, &sum))
        return;
    if (repair->count == repair->capacity) {
        repair->capacity = repair->capacity == 0 ? 16 : repair->capacity * 2;
        repair->offers = mem_realloc(repair->offers, repair->capacity * sizeof *repair->offers);
    }
    struct offer *offer = &repair->offers[repair->count++];
    *offer = (struct offer){family, buf_copy(key), buf_copy(value), facts.version, sum, false};
    content_sum_subtract(&sum, &local);
    offer->is_exact = content_sum_equal(&sum, &repair->chain->lost.deficit) ||
                      restores_value(core, repair->chain, offer);
    repair->bytes += key.length + value.length;
}

/* A corrupt block also hides the records that newer tables have in its range. They can be read by
 * key and survive the rewrite of the store, so no donor needs to have them. False: the key has no
 * such record. */
static bool take_own(struct cn_core *core, struct cn_record_repair *repair, unsigned family,
                     struct slice key)
{
    struct buf *own = NULL;
    const struct cn_gap *gap = cn_gaps_find(&repair->chain->lost.found, family, key);
    if (gap != NULL && gap->is_table)
        (void)kv_get(&core->kv, family, key, &own);
    bool has_own = own != NULL && cn_record_is_intact(family, key, buf_slice(own));
    if (has_own)
        take_offer(core, repair, family, key, buf_slice(own));
    buf_unref(own);
    return has_own;
}

/* A donor that missed the entry which kept a record (R89) still has it as a current one. Only the
 * value is taken, because the rest of the record changes when it is kept. */
static void take_former_value(struct cn_core *core, struct cn_record_repair *repair,
                              struct slice former)
{
    struct slice key = buf_slice(repair->gaps.items[repair->gap].from);
    struct buf *head = NULL;
    struct cn_object_row kept;
    struct cn_object_row offered;
    if (cn_object_head_get(&core->kv, key, &head) == ERR_OK && head != NULL &&
        cn_object_row_decode(buf_slice(head), &kept) && cn_object_row_decode(former, &offered) &&
        origin_compare(kept.version, offered.version) == 0) {
        size_t value_bytes = former.length - offered.value_offset;
        struct buf *record = buf_new(kept.value_offset + value_bytes);
        memcpy(record->data, head->data, kept.value_offset);
        memcpy(record->data + kept.value_offset, former.data + offered.value_offset, value_bytes);
        take_offer(core, repair, CN_FAMILY_OBJECTS, key, buf_slice(record));
        buf_unref(record);
    }
    buf_unref(head);
}

/* By key, and of one key an exact one first, then the newest. After a split the sibling chain can
 * have a newer change feed record or list of cuts under the same key. */
static int compare_offers(const void *left, const void *right)
{
    const struct offer *a = left;
    const struct offer *b = right;
    if (a->family != b->family)
        return a->family < b->family ? -1 : 1;
    int order = slice_compare(buf_slice(a->key), buf_slice(b->key));
    if (order == 0)
        order = (int)b->is_exact - (int)a->is_exact;
    return order != 0 ? order : origin_compare(b->version, a->version);
}

/* Keeps the offers that are chosen, or without a choice the first of each key. */
static void thin_out(struct cn_record_repair *repair, const bool *is_chosen)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < repair->count; i++) {
        struct offer *offer = &repair->offers[i];
        const struct offer *last = kept == 0 ? NULL : &repair->offers[kept - 1];
        bool is_older = last != NULL && last->family == offer->family &&
                        slice_equal(buf_slice(last->key), buf_slice(offer->key));
        if (is_chosen != NULL ? is_chosen[i] : !is_older) {
            repair->offers[kept++] = *offer;
        } else {
            repair->bytes -= offer->key->length + offer->value->length;
            offer_release(offer);
        }
    }
    repair->count = kept;
}

/* If some of the offers restore the sum, only those stay. */
static bool match(struct cn_core *core, struct cn_record_repair *repair)
{
    const struct content_sum *deficit = &repair->chain->lost.deficit;
    if (repair->count == 0)
        return content_sum_equal(deficit, &(struct content_sum){0});
    qsort(repair->offers, repair->count, sizeof *repair->offers, compare_offers);
    thin_out(repair, NULL);
    struct content_sum *changes = mem_alloc(repair->count * sizeof *changes);
    bool *is_chosen = mem_alloc(repair->count * sizeof *is_chosen);
    for (uint32_t i = 0; i < repair->count; i++) {
        const struct offer *offer = &repair->offers[i];
        struct content_sum local =
            local_sum(core, repair->chain, offer->family, buf_slice(offer->key));
        changes[i] = offer->sum;
        content_sum_subtract(&changes[i], &local);
    }
    bool is_matched = cn_record_match(changes, repair->count, deficit, is_chosen);
    if (is_matched)
        thin_out(repair, is_chosen);
    mem_free(changes);
    mem_free(is_chosen);
    return is_matched || PLANTED(R60_SUM_NOT_COMPARED);
}

/* Only the offers that restore a value stay. False: there is none. */
static bool match_values(struct cn_core *core, struct cn_record_repair *repair)
{
    bool *is_chosen = mem_calloc((size_t)repair->count + 1, sizeof *is_chosen);
    for (uint32_t i = 0; i < repair->count; i++)
        is_chosen[i] = restores_value(core, repair->chain, &repair->offers[i]);
    thin_out(repair, is_chosen);
    mem_free(is_chosen);
    return repair->count > 0;
}

/* ---- asking ---- */

static void move_to(struct cn_core *core, struct cn_record_repair *repair, uint32_t gap,
                    struct slice cursor)
{
    struct buf *copy = buf_copy(cursor);
    buf_unref(repair->cursor);
    repair->cursor = copy;
    repair->gap = gap;
    repair->former_end.length = 0;
    repair->donor.tries = 0;
    repair->donor.due_us = core->now_us;
    core->repair.records_due_us = core->now_us;
}

/* False: the gap is not a single kept record, or its former key has been asked for. */
static bool move_to_former_key(struct cn_core *core, struct cn_record_repair *repair)
{
    const struct cn_gap *gap = &repair->gaps.items[repair->gap];
    struct cn_key former;
    struct origin ended;
    if (repair->former_end.length > 0 || gap->family != CN_FAMILY_OBJECTS || gap->is_table ||
        !cn_kept_key_decode(buf_slice(gap->from), &former, &ended))
        return false;
    move_to(core, repair, repair->gap, cn_key_slice(&former));
    former.bytes[former.length++] = 0; /* it is shorter than the kept key */
    repair->former_end = former;
    return true;
}

static struct slice asked_end(const struct cn_record_repair *repair)
{
    return repair->former_end.length > 0 ? cn_key_slice(&repair->former_end)
                                         : buf_slice(repair->gaps.items[repair->gap].to);
}

static void ask_next(struct cn_core *core, struct cn_record_repair *repair)
{
    struct cn_chain *chain = repair->chain;
    cn_chain_changed(chain);
    if (match(core, repair)) {
        chain->lost.is_lost = false;
        chain->lost.is_restorable = repair->needs_rewrite;
        repair->is_matched = true;
        if (repair->needs_rewrite)
            cn_record_repair_free(core);
    } else if (cn_donor_next(core, chain, NULL, &repair->donor)) {
        move_to(core, repair, 0, buf_slice(repair->gaps.items[0].from));
    } else if (match_values(core, repair)) {
        chain->lost.is_lost = false; /* the next round finds out what is */
        repair->is_matched = repair->has_only_values = true;
    } else if (repair->was_unanswered) {
        /* The node may be back before the masters miss it, so that no new map comes. */
        chain->lost.due_us = core->now_us + LOOK_AGAIN_US;
        cn_record_repair_free(core);
    } else if (!chain->lost.was_head && chain->applied.lsn != chain->lost.verified_lsn) {
        /* Another head may have replaced records in the gaps: the deficit is out of date. */
        chain->lost.has_deficit = false;
        chain->lost.is_outdated = true;
        cn_proof_want_now(core, chain);
        cn_record_repair_free(core);
    } else {
        if (!chain->lost.is_lost)
            cn_alarm(core, chain, "LOST",
                     "records are corrupt here, and the running nodes do not have all of them; see "
                     "`catena admin damaged`");
        chain->lost.is_lost = true;
        cn_record_repair_free(core);
    }
}

void cn_recv_records_fetched(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_records_fetched *fetched = &event->message->u.records_fetched;
    struct cn_record_repair *repair = core->repair.records;
    if (repair == NULL || repair->is_matched || event->node != repair->donor.node ||
        fetched->chain != repair->chain->id ||
        fetched->family != repair->gaps.items[repair->gap].family ||
        !slice_equal(fetched->from, buf_slice(repair->cursor)))
        return;
    const struct wire_sync_items range = {.chain = fetched->chain,
                                          .family = fetched->family,
                                          .from = fetched->from,
                                          .to = asked_end(repair)};
    struct cn_sync_cursor records = {.rest = buf_slice(event->message->payload)};
    struct slice key;
    struct slice value;
    if (!cn_sync_is_valid(&range, records.rest)) {
        core->dropped++;
        return;
    }
    while (cn_sync_next(&records, &key, &value)) {
        if (repair->former_end.length > 0)
            take_former_value(core, repair, value);
        else if (!take_own(core, repair, fetched->family, key))
            take_offer(core, repair, fetched->family, key, value);
    }
    if (slice_compare(fetched->next, range.from) > 0 && slice_compare(fetched->next, range.to) < 0)
        move_to(core, repair, repair->gap, fetched->next);
    else if (move_to_former_key(core, repair))
        return;
    else if (repair->gap + 1 < repair->gaps.count)
        move_to(core, repair, repair->gap + 1, buf_slice(repair->gaps.items[repair->gap + 1].from));
    else
        ask_next(core, repair);
}

static void pursue(struct cn_core *core, struct cn_record_repair *repair)
{
    if (repair->is_matched)
        return;
    if (cn_donor_is_due(core, &repair->donor)) {
        if (!cn_donor_try(core, &repair->donor)) {
            repair->was_unanswered = true;
            ask_next(core, repair);
            return;
        }
        const struct cn_gap *gap = &repair->gaps.items[repair->gap];
        cn_send_node(core, repair->donor.node, WIRE_RECORDS_FETCH)->u.records_fetch =
            (struct wire_records_fetch){.chain = repair->chain->id,
                                        .family = (uint8_t)gap->family,
                                        .from = cn_arena_keep(core, buf_slice(repair->cursor)),
                                        .to = cn_arena_keep(core, asked_end(repair))};
    }
    core->repair.records_due_us = repair->donor.due_us;
}

/* ---- beginning ---- */

static void add_gaps(struct cn_record_repair *repair, const struct cn_gaps *gaps)
{
    for (uint32_t i = 0; i < gaps->count; i++)
        cn_gaps_add(&repair->gaps, gaps->items[i].family, buf_slice(gaps->items[i].from),
                    buf_slice(gaps->items[i].to), gaps->items[i].is_table);
}

static void begin(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_record_repair *repair = mem_calloc(1, sizeof *repair);
    repair->chain = chain;
    add_gaps(repair, &chain->lost.found);
    for (uint32_t i = 0; i < repair->gaps.count; i++)
        repair->needs_rewrite = repair->needs_rewrite || repair->gaps.items[i].is_table;
    add_gaps(repair, &chain->lost.salvaged);
    if (repair->gaps.count == 0) { /* the store does not say where records are missing */
        struct cn_key from = cn_key_chain(chain->id);
        struct cn_key to = cn_key_chain(chain->id + 1);
        cn_gaps_add(&repair->gaps, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to),
                    false);
        cn_gaps_add(&repair->gaps, CN_FAMILY_MULTI, cn_key_slice(&from), cn_key_slice(&to), false);
    }
    chain->lost.due_us = UINT64_MAX; /* until the next verification, or the next map */
    chain->lost.round_map = core->map_version;
    core->repair.records = repair;
    struct cn_key_reader written = cn_lost_records_written(chain);
    while (cn_key_list_next(&written))
        (void)take_own(core, repair, written.family, cn_key_slice(&written.key));
    if (chain->content.is_loss_accepted)
        repair->is_matched = true; /* nobody is asked */
    else
        ask_next(core, repair);
}

/* A replica that has silently lacked a record may have missed its deletion. Beside others it is
 * left to them, whose sums would contradict it. */
static bool may_repair(const struct cn_chain *chain)
{
    const struct cn_lost_records *lost = &chain->lost;
    return lost->has_deficit && !lost->is_restorable && cn_is_serving(chain) && !chain->is_halted &&
           (cn_lost_records_are_located(chain) || chain->row.members_count == 1);
}

void cn_record_repair_tick(struct cn_core *core)
{
    if (cn_record_repair_due_us(core) > core->now_us)
        return;
    core->repair.records_due_us = UINT64_MAX;
    if (core->repair.records != NULL && !may_repair(core->repair.records->chain))
        cn_record_repair_free(core);
    LIST_FOREACH (link, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(link, struct cn_chain, active);
        struct cn_lost_records *lost = &chain->lost;
        if (!lost->has_deficit)
            continue;
        core->repair.records_due_us = core->now_us + LOOK_AGAIN_US;
        bool has_new_map = lost->due_us == UINT64_MAX && lost->round_map != core->map_version;
        if (lost->is_tainted)
            lost->is_lost = true;
        else if (core->repair.records == NULL && may_repair(chain) &&
                 (lost->due_us <= core->now_us || has_new_map))
            begin(core, chain);
    }
    if (core->repair.records != NULL)
        pursue(core, core->repair.records);
}

uint64_t cn_record_repair_due_us(const struct cn_core *core)
{
    return cn_repair_is_on(core) ? core->repair.records_due_us : UINT64_MAX;
}

/* ---- writing ---- */

bool cn_record_repair_holds(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_record_repair *repair = core->repair.records;
    return repair != NULL && repair->is_matched && repair->chain == chain;
}

/* With no batch of the chain in flight, the store shows all that was applied. */
bool cn_record_repair_has_writes(const struct cn_core *core)
{
    const struct cn_record_repair *repair = core->repair.records;
    return repair != NULL && repair->is_matched &&
           repair->chain->apply_emitted <= repair->chain->settled.lsn;
}

/* The deficit is as old as the verification. A corrupt record that is absent now was deleted since,
 * and its offer would still match. */
static bool would_undo_a_deletion(struct cn_core *core, const struct cn_record_repair *repair)
{
    for (uint32_t i = 0; i < repair->count; i++) {
        const struct offer *offer = &repair->offers[i];
        struct slice key = buf_slice(offer->key);
        const struct cn_gap *gap = cn_gaps_find(&repair->chain->lost.found, offer->family, key);
        struct buf *value = NULL;
        if (gap != NULL && !gap->is_table &&
            kv_get(&core->kv, offer->family, key, &value) == ERR_OK && value == NULL)
            return true;
        buf_unref(value);
    }
    return false;
}

/* Where no gap bars updates, a record that the scan merely missed may have been deleted since. The
 * match has shown that the keys are absent, so the same deficit in a later scan is a real loss. */
static bool confirm_deficit(struct cn_chain *chain)
{
    struct cn_lost_records *lost = &chain->lost;
    bool is_confirmed = cn_lost_records_are_located(chain) ||
                        chain->applied.lsn == lost->verified_lsn ||
                        content_sum_equal(&lost->matched, &lost->deficit);
    lost->matched = is_confirmed ? (struct content_sum){0} : lost->deficit;
    return is_confirmed;
}

static bool still_matches(struct cn_core *core, struct cn_record_repair *repair)
{
    if (repair->has_only_values)
        return match_values(core, repair);
    return !repair->chain->lost.is_tainted && match(core, repair) &&
           !would_undo_a_deletion(core, repair) && confirm_deficit(repair->chain);
}

/* R64. A record may have been replaced since the verification. False: nothing is written. */
static bool give_up_records(struct cn_core *core, const struct cn_gaps *gaps,
                            struct kv_batch *batch)
{
    size_t before = batch->count;
    for (uint32_t i = 0; i < gaps->count; i++) {
        const struct cn_gap *gap = &gaps->items[i];
        struct slice key = buf_slice(gap->from);
        struct buf *value = NULL;
        if (gap->is_table || gap->family == CN_FAMILY_META)
            continue;
        if (kv_get(&core->kv, gap->family, key, &value) == ERR_CORRUPT ||
            (value != NULL && cn_is_summed(gap->family) &&
             !cn_record_is_intact(gap->family, key, buf_slice(value))))
            kv_batch_delete(batch, gap->family, key);
        else if (value != NULL)
            (void)cn_record_link_mend(&core->kv, gap->family, key, buf_slice(value), batch);
        buf_unref(value);
    }
    return batch->count > before;
}

void cn_record_repair_write(struct cn_core *core, struct cn_job_batch *out)
{
    if (!cn_record_repair_has_writes(core))
        return;
    out->needs_sync = true;
    struct kv_batch *batch = out->batch;
    struct cn_record_repair *repair = core->repair.records;
    struct cn_chain *chain = repair->chain;
    bool has_progress = true;
    if (chain->content.is_loss_accepted) {
        has_progress = may_repair(chain) && give_up_records(core, &chain->lost.found, batch);
    } else if (may_repair(chain) && still_matches(core, repair)) {
        char text[100];
        for (uint32_t i = 0; i < repair->count; i++)
            kv_batch_put(batch, repair->offers[i].family, buf_slice(repair->offers[i].key),
                         slice_of(NULL, 0), repair->offers[i].value);
        core->repair.records_repaired += repair->count;
        text_format(text, sizeof text, "%u lost records are restored from other nodes",
                    repair->count);
        cn_alarm(core, chain, "REPAIRED", text);
    }
    chain->lost.has_deficit = false; /* the next verification says how it stands */
    if (has_progress)
        cn_proof_want_now(core, chain);
    cn_chain_touch(core, chain);
    cn_record_repair_free(core);
}
