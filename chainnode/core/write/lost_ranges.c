#include "chainnode/core/write/lost_ranges.h"

#include "base/features.h"
#include "base/hash.h"
#include "base/text.h"
#include "chainnode/core/format/gap_log.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/loss_record.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/record_links.h"
#include "chainnode/core/repair/record_repair.h"
#include "chainnode/core/repair/structs.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/replica/structs.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/write/admission.h"

enum { STEP_RECORDS = 1024, STEP_US = 5000, LOOK_AGAIN_US = 200000 };

static const struct content_sum nothing;

/* Takes `losses`, which becomes the chain's record. */
static void order(struct cn_core *core, struct cn_chain *chain, struct cn_losses *losses,
                  const struct content_sum *written_off, const struct kv_batch *records)
{
    struct cn_admission admission = {.update = {.kind = WIRE_ENTRY_LOSS, .bucket = CN_LOSS_BUCKET},
                                     .payload = cn_loss_entry_encode(losses, written_off, records)};
    admission.update.loss.checksum = checksum_bytes(buf_slice(admission.payload));
    cn_admit(core, chain, &admission);
    chain->loss_lsns.ordered = chain->applied.lsn;
    buf_unref(admission.payload);
    cn_losses_release(losses);
}

/* ---- declaring ---- */

/* Whether the gaps of this replica can become a loss of the chain. Lost transaction records keep
 * the chain from serving (R83), and the loss record cannot describe its own loss. */
static bool is_local(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_lost_records *lost = &chain->lost;
    struct cn_key txns = cn_key_object(chain->id, CN_TXN_BUCKET, slice_of(NULL, 0));
    struct cn_key txns_end = cn_key_bucket_end(chain->id, CN_TXN_BUCKET);
    struct cn_key losses = cn_key_losses(chain->id);
    return core->features >= FEATURES_LOSSES && lost->is_bounded && lost->ranges.count > 0 &&
           chain->txns.state != CN_TXNS_INCOMPLETE &&
           !cn_gaps_meet(&lost->ranges, CN_FAMILY_OBJECTS, cn_key_slice(&txns),
                         cn_key_slice(&txns_end)) &&
           cn_gaps_find(&lost->ranges, CN_FAMILY_OBJECTS, cn_key_slice(&losses)) == NULL;
}

static bool wants_to_declare(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_lost_records *lost = &chain->lost;
    return lost->is_lost && lost->has_deficit && !lost->has_bad_table &&
           lost->hopeless_epoch == chain->epoch && !chain->content.is_relative &&
           is_local(core, chain);
}

static void declare(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_lost_records *lost = &chain->lost;
    struct cn_losses losses;
    cn_record_repair_free(core); /* another round may have begun, for this chain or the next */
    cn_losses_copy(chain->id, &chain->losses, &losses);
    struct cn_loss *loss = cn_losses_add(&losses);
    cn_gaps_add_all(&loss->ranges, lost->ranges.items, lost->ranges.count);
    cn_gaps_add_all(&loss->names, lost->names.items, lost->names.count);
    loss->declared = (struct origin){chain->epoch, chain->applied.lsn + 1};
    loss->missing = lost->deficit;
    loss->is_tainted = lost->is_tainted;
    loss->log = lost->log;
    lost->log = (struct cn_gap_log){0};
    order(core, chain, &losses, &lost->deficit, NULL);
    CN_LOSS_WORK(chain)->due_us = 0;
}

/* ---- the masters' record ---- */

/* The id of an open loss that has no deletion record, or 0. Every head computes the same one. */
static uint64_t unrecorded_loss(const struct cn_core *core, const struct cn_chain *chain)
{
    for (uint32_t i = 0; i < chain->losses.count; i++) {
        const struct cn_loss *loss = &chain->losses.items[i];
        if (!origin_is_none(loss->given_up))
            continue;
        const uint64_t name[] = {chain->id, loss->declared.epoch, loss->declared.lsn};
        uint64_t id = hash_bytes(slice_of(name, sizeof name), 0) | 1;
        if (map_get(&CN_DELETIONS(core)->by_id[WIRE_DELETED_RECORDS], id) == NULL)
            return id;
    }
    return 0;
}

void cn_lost_ranges_report(const struct cn_core *core, struct wire_heartbeat *beat)
{
    LIST_FOREACH (link, &core->active) {
        const struct cn_chain *chain = CONTAINER_OF(link, struct cn_chain, active);
        if (beat->unrecorded_loss == 0 && cn_is_head(chain))
            beat->unrecorded_loss = unrecorded_loss(core, chain);
    }
}

/* ---- filling ---- */

static void forget_name(struct cn_loss *loss, const struct cn_offer *offer)
{
    struct cn_gaps others = {0};
    const struct cn_gap *name = cn_gaps_find(&loss->names, offer->family, buf_slice(offer->key));
    if (name == NULL)
        return;
    for (uint32_t i = 0; i < loss->names.count; i++)
        if (&loss->names.items[i] != name)
            cn_gaps_add_all(&others, &loss->names.items[i], 1);
    cn_gaps_release(&loss->names);
    loss->names = others;
}

/* Moves as many offers as one entry can carry. One that no entry can carry stays lost. */
static struct kv_batch *take_offers(struct cn_offers *offers, struct cn_loss *loss)
{
    struct kv_batch *records = kv_batch_new();
    size_t bytes = 0;
    for (; offers->count > 0; offers->count--) {
        struct cn_offer *offer = &offers->items[offers->count - 1];
        size_t more = cn_loss_item_bytes(
            &(struct kv_op){.key = buf_slice(offer->key), .payload = offer->value});
        if (bytes > 0 && bytes + more > CN_LOSS_RECORDS_BYTES_MAX)
            break;
        if (more <= CN_LOSS_RECORDS_BYTES_MAX) {
            bytes += more;
            kv_batch_put(records, offer->family, buf_slice(offer->key), slice_of(NULL, 0),
                         offer->value);
            content_sum_subtract(&loss->missing, &offer->sum);
            forget_name(loss, offer);
        }
        buf_unref(offer->key);
        buf_unref(offer->value);
    }
    return records;
}

static void fill(struct cn_core *core, struct cn_chain *chain, struct cn_offers *offers,
                 uint32_t index)
{
    struct cn_losses losses;
    char text[100];
    cn_losses_copy(chain->id, &chain->losses, &losses);
    struct cn_loss *loss = &losses.items[index];
    struct kv_batch *records = take_offers(offers, loss);
    if (content_sum_equal(&loss->missing, &nothing)) {
        cn_losses_remove(&losses, index);
    } else if (loss->names.count > 0 && loss->names.count == loss->missing.rows) {
        cn_gaps_release(&loss->ranges);
        loss->ranges = loss->names;
        loss->names = (struct cn_gaps){0};
    }
    if (records->count > 0) {
        order(core, chain, &losses, &nothing, records);
        CN_REPAIR(core)->records_repaired += records->count;
        text_format(text, sizeof text, "%zu lost records are restored from other nodes",
                    records->count);
        cn_alarm(core, chain, "REPAIRED", text);
        CN_LOSS_WORK(chain)->next = UINT32_MAX;
        CN_LOSS_WORK(chain)->due_us = 0;
    }
    cn_losses_release(&losses);
    kv_batch_free(records);
    if (offers->count == 0)
        cn_record_repair_free(core);
}

/* ---- giving up ---- */

static void mark_given_up(const struct cn_chain *chain, struct cn_losses *losses)
{
    for (uint32_t i = 0; i < losses->count; i++) {
        struct cn_loss *loss = &losses->items[i];
        if (!origin_is_none(loss->given_up))
            continue;
        loss->given_up = (struct origin){chain->epoch, chain->applied.lsn + 1};
        cn_gap_log_release(&loss->log);
    }
}

/* Only such a record can have lost its counterpart. No update changes it meanwhile. */
static bool is_beside_loss(const struct cn_chain *chain, unsigned family, struct slice key)
{
    struct cn_object_key object;
    struct cn_multi_key part;
    if (family == CN_FAMILY_MULTI)
        return cn_multi_key_decode(key, &part) &&
               cn_losses_meet_name(chain, part.bucket, part.name);
    if (!cn_object_key_decode(key, &object))
        return false;
    if (cn_space_of(object.bucket) == CN_SPACE_CHANGES)
        return cn_losses_bar_feed(chain, cn_without_space(object.bucket));
    return cn_losses_meet_name(chain, object.bucket, object.name);
}

/* Adds what the record needs (integrity/record_links.h). False: the entry has no space for that. */
static bool mend(struct cn_core *core, unsigned family, const struct kv_scan *record,
                 struct kv_batch *mends, size_t *bytes)
{
    if (!cn_record_link_mend(&core->kv, family, record->key, record->value, NULL))
        return true;
    struct buf *whole;
    struct kv_batch *one = kv_batch_new();
    struct slice value = kv_get(&core->kv, family, record->key, &whole) == ERR_OK && whole != NULL
                             ? buf_slice(whole)
                             : record->value;
    (void)cn_record_link_mend(&core->kv, family, record->key, value, one);
    size_t more = one->count == 0 ? 0 : cn_loss_item_bytes(&one->ops[0]);
    bool fits = *bytes + more <= CN_LOSS_RECORDS_BYTES_MAX;
    if (fits && cn_record_link_mend(&core->kv, family, record->key, value, mends))
        *bytes += more;
    kv_batch_free(one);
    buf_unref(whole);
    return fits || *bytes == 0;
}

/* Goes on with the scan. ERR_BUSY: the family has more records. */
static enum err find_mends(struct cn_core *core, struct cn_chain *chain, struct kv_batch *mends)
{
    struct cn_loss_work *work = CN_LOSS_WORK(chain);
    struct cn_key first = cn_key_chain(chain->id);
    struct cn_key end = cn_key_chain(chain->id + 1);
    struct buf *from = work->cursor != NULL ? work->cursor : buf_copy(cn_key_slice(&first));
    struct kv_scan records =
        kv_scan_heads(&core->kv, work->family, buf_slice(from), cn_key_slice(&end));
    size_t bytes = 0;
    work->cursor = NULL;
    for (unsigned i = 0; kv_scan_next(&records); i++) {
        if (i == STEP_RECORDS || (is_beside_loss(chain, work->family, records.key) &&
                                  !mend(core, work->family, &records, mends, &bytes))) {
            work->cursor = buf_copy(records.key);
            records.err = ERR_BUSY;
        }
    }
    enum err err = kv_scan_end(&records);
    buf_unref(from);
    return err;
}

void cn_lost_ranges_end_epoch(struct cn_chain *chain)
{
    buf_unref(CN_LOSS_WORK(chain)->cursor);
    map_release(&CN_LOSS_WORK(chain)->needed);
    *CN_LOSS_WORK(chain) = (struct cn_loss_work){0};
}

static void continue_giving_up(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_loss_work *work = CN_LOSS_WORK(chain);
    struct kv_batch *mends = kv_batch_new();
    enum err err = find_mends(core, chain, mends);
    bool is_done = err == ERR_OK && work->family == CN_FAMILY_MULTI;
    if (err == ERR_OK)
        work->family = CN_FAMILY_MULTI;
    if (err != ERR_OK && err != ERR_BUSY) {
        cn_lost_ranges_end_epoch(chain);
        cn_unreadable(core, chain, true, err);
    } else if (is_done || mends->count > 0) {
        struct cn_losses losses;
        cn_losses_copy(chain->id, &chain->losses, &losses);
        if (is_done)
            mark_given_up(chain, &losses);
        order(core, chain, &losses, &nothing, mends);
    }
    if (is_done) {
        cn_lost_ranges_end_epoch(chain);
        cn_alarm(core, chain, "LOSS_ACCEPTED", "an operator has given up the lost records");
    }
    kv_batch_free(mends);
}

/* NULL: the losses can be given up, or are. */
static const char *why_not(const struct cn_core *core, const struct cn_chain *chain,
                           enum err *ret_err)
{
    *ret_err = ERR_BUSY;
    if (core->features < FEATURES_LOSSES) {
        *ret_err = ERR_UNSUPPORTED;
        return "this needs feature level 10; use catena admin chain-restart-from";
    }
    if (chain == NULL || !cn_is_head(chain) || chain->is_halted)
        return "the chain has another head, or does not serve; see catena status";
    if (chain->proof.is_lossy && chain->lost.is_lost && !is_local(core, chain) &&
        chain->settled.lsn >= chain->loss_lsns.ordered && !chain->proof.is_outdated &&
        !chain->proof.is_running) {
        *ret_err = ERR_UNSUPPORTED;
        return "it is not known which keys are lost, or transaction records are among them; only "
               "catena admin chain-restart-from CHAIN NODE can give those up";
    }
    if (chain->proof.is_lossy || !cn_losses_are_settled(chain))
        return "the chain is still being repaired; see catena admin damaged";
    return NULL;
}

void cn_recv_give_up(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_rescue *ask = &event->message->u.rescue;
    struct cn_chain *chain = cn_chain_get(core, ask->chain);
    enum err err;
    const char *text = why_not(core, chain, &err);
    if (text == NULL && !cn_losses_are_open(chain)) {
        cn_reply(core, event->conn, WIRE_RESCUED)->u.rescued.request = ask->request;
        return;
    }
    if (text == NULL && !CN_LOSS_WORK(chain)->is_giving_up) {
        CN_LOSS_WORK(chain)->is_giving_up = true;
        CN_LOSS_WORK(chain)->family = CN_FAMILY_OBJECTS;
        CN_DAMAGE(core)->losses_due_us = core->now_us;
    }
    cn_refuse(core, event->conn, ask->request, err, NULL,
              text != NULL ? text
                           : "the order is accepted, and the chain is still working on it; see "
                             "catena admin damaged");
}

void cn_lost_ranges_restart(struct cn_core *core, struct cn_chain *chain, bool knows_its_gaps)
{
    const struct cn_lost_records *lost = &chain->lost;
    bool is_explained = knows_its_gaps && !cn_losses_are_unbounded(chain) &&
                        (lost->is_bounded || !chain->proof.is_rotten);
    bool has_news = is_explained || cn_losses_are_open(chain);
    if (core->features < FEATURES_LOSSES || (!has_news && knows_its_gaps))
        return;
    struct cn_losses losses;
    cn_losses_copy(chain->id, &chain->losses, &losses);
    if (is_explained) {
        struct cn_loss *loss = cn_losses_add(&losses);
        loss->restart_epoch = cn_restart_epoch(chain);
        cn_gaps_add_all(&loss->ranges, lost->ranges.items, lost->ranges.count);
        for (uint32_t i = 0; i < lost->found.count; i++)
            if (!lost->found.items[i].is_table && cn_is_summed(lost->found.items[i].family))
                cn_gaps_add_all(&loss->ranges, &lost->found.items[i], 1);
        /* The list has only the first of many lost values. */
        struct cn_key end = cn_key_chain(chain->id + 1);
        if (lost->found.count >= CN_VALUE_GAPS_MAX)
            cn_gaps_add(&loss->ranges, CN_FAMILY_OBJECTS,
                        buf_slice(lost->found.items[CN_VALUE_GAPS_MAX - 1].from),
                        cn_key_slice(&end), true);
    }
    mark_given_up(chain, &losses);
    order(core, chain, &losses, &nothing, NULL);
}

/* ---- the job ---- */

/* A joining replica could not tell which of its records a new loss concerns. The masters cancel it.
 */
static uint64_t step_chain(struct cn_core *core, struct cn_chain *chain)
{
    uint32_t index;
    struct cn_offers *offers = cn_record_repair_fill(core, chain, &index);
    bool declares = wants_to_declare(core, chain);
    if (offers == NULL && !declares && !CN_LOSS_WORK(chain)->is_giving_up)
        return UINT64_MAX;
    if (!cn_losses_are_settled(chain) || !cn_may_admit_own(chain) ||
        (declares ? chain->row.joiner.node != 0 : chain->proof.is_lossy))
        return core->now_us + LOOK_AGAIN_US;
    if (declares)
        declare(core, chain);
    else if (offers != NULL)
        fill(core, chain, offers, index);
    else if (unrecorded_loss(core, chain) != 0)
        return core->now_us + LOOK_AGAIN_US;
    else
        continue_giving_up(core, chain);
    return core->now_us + STEP_US;
}

void cn_lost_ranges_step(struct cn_core *core)
{
    if (CN_DAMAGE(core)->losses_due_us > core->now_us)
        return;
    CN_DAMAGE(core)->losses_due_us = UINT64_MAX;
    LIST_FOREACH (link, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(link, struct cn_chain, active);
        uint64_t due_us = cn_is_head(chain) ? step_chain(core, chain) : UINT64_MAX;
        if (due_us < CN_DAMAGE(core)->losses_due_us)
            CN_DAMAGE(core)->losses_due_us = due_us;
    }
}

uint64_t cn_lost_ranges_due_us(const struct cn_core *core)
{
    return CN_DAMAGE(core)->losses_due_us;
}
