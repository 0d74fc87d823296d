#include "chainnode/core/repair/record_repair.h"

#include "base/features.h"
#include "base/text.h"
#include "chainnode/core/format/gap_log.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/donor.h"
#include "chainnode/core/integrity/lost_records.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/integrity/record_links.h"
#include "chainnode/core/integrity/sync_rows.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/objects/replaced.h"
#include "chainnode/core/repair/gap_history.h"
#include "chainnode/core/repair/structs.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"

/* A chain that lacks a replica asks again after a pause, because a stale one may wait to rejoin. */
enum { LOOK_AGAIN_US = 1000000, ASK_AGAIN_US = 10000000 };
/* The driver drops a corrupt block within seconds of a verification, unless its rebuild fails. */
enum { BLOCK_WAIT_US = 600000000 };
enum { SETTLE_US = 100000 };
enum { MEND_RECORDS = 1024, MEND_PAUSE_US = 5000 };

#define OWN_GAPS UINT32_MAX

enum phase { PHASE_HISTORY, PHASE_ASKING, PHASE_SETTLING, PHASE_CHOSEN, PHASE_PAUSED };

struct cn_record_repair {
    struct cn_chain *chain;
    uint64_t epoch;
    uint32_t loss; /* the index of the chain's loss that is to be filled, or OWN_GAPS */
    enum phase phase;
    uint64_t history_cursor;
    struct cn_gaps gaps;
    struct cn_donor donor;
    bool is_donor_needed;     /* it has offered a record that this replica lacks */
    bool is_donor_corrupt;    /* it says that its own replica is */
    uint32_t corrupt_members; /* other replicas of the chain that have said so */
    bool was_unanswered;      /* a node that the map calls alive did not answer, or lags behind */
    uint64_t members_lsn;     /* the highest position at which another replica has answered */
    uint32_t gap;             /* the gap that the donor is asked for */
    struct buf *cursor;       /* the first key that it is asked for */
    /* Not empty: the gap is a kept record, and the donor is asked for the key that it had before.
     * This is the end of that range. */
    struct cn_key former_end;
    struct cn_offers offers;
    struct buf *mend_from; /* not NULL: the search for lone records goes on at this key */
};

void cn_record_repair_free(struct cn_core *core)
{
    struct cn_record_repair *repair = CN_REPAIR(core)->records;
    if (repair == NULL)
        return;
    cn_offers_release(&repair->offers);
    buf_unref(repair->cursor);
    buf_unref(repair->mend_from);
    cn_gaps_release(&repair->gaps);
    mem_free(repair);
    CN_REPAIR(core)->records = NULL;
    CN_DAMAGE(core)->records_due_us = core->now_us;
}

bool cn_losses_are_settled(const struct cn_chain *chain)
{
    return cn_is_head(chain) && !chain->is_halted && chain->settled.lsn >= chain->inherited &&
           chain->settled.lsn >= chain->loss_lsns.ordered && !chain->losses.is_unreadable;
}

/* A replica that has silently lacked a record may have missed its deletion. Beside others it is
 * left to them, whose sums would contradict it. */
static bool may_repair(const struct cn_chain *chain)
{
    const struct cn_lost_records *lost = &chain->lost;
    return lost->has_deficit && !lost->has_bad_table && !lost->is_restorable &&
           cn_is_serving(chain) && !chain->is_halted &&
           chain->settled.lsn >= chain->loss_lsns.ordered &&
           (cn_lost_records_are_located(chain) || chain->row.members_count == 1);
}

static bool may_fill(const struct cn_chain *chain)
{
    return cn_is_head(chain) && !chain->is_halted && !chain->proof.is_rotten &&
           !chain->content.is_loss_accepted && !CN_LOSS_WORK(chain)->is_giving_up;
}

/* An open loss keeps its index while one head serves and nothing is given up. */
static bool may_go_on(const struct cn_record_repair *repair)
{
    const struct cn_chain *chain = repair->chain;
    if (repair->loss == OWN_GAPS)
        return may_repair(chain);
    return may_fill(chain) && chain->epoch == repair->epoch && repair->loss < chain->losses.count &&
           origin_is_none(chain->losses.items[repair->loss].given_up);
}

static bool is_tainted(const struct cn_record_repair *repair)
{
    return repair->loss == OWN_GAPS ? repair->chain->lost.is_tainted
                                    : repair->chain->losses.items[repair->loss].is_tainted;
}

static const struct cn_gap_log *log_of(const struct cn_record_repair *repair)
{
    return repair->loss == OWN_GAPS ? &repair->chain->lost.log
                                    : &repair->chain->losses.items[repair->loss].log;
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
    CN_DAMAGE(core)->records_due_us = core->now_us;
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

static void send_fetch(struct cn_core *core, const struct cn_record_repair *repair, bool is_spare)
{
    cn_send_node(core, repair->donor.node, WIRE_RECORDS_FETCH)->u.records_fetch =
        (struct wire_records_fetch){.chain = repair->chain->id,
                                    .family = (uint8_t)repair->gaps.items[repair->gap].family,
                                    .from = cn_arena_keep(core, buf_slice(repair->cursor)),
                                    .to = cn_arena_keep(core, asked_end(repair)),
                                    .head_epoch = cn_is_head(repair->chain) ? repair->epoch : 0,
                                    .since = cn_gap_log_start(log_of(repair)),
                                    .is_spare = is_spare};
}

/* R201: the replica stays, so the chain has gone on while it was scanned and the others were asked.
 */
static bool lacks_only_values(const struct cn_record_repair *repair)
{
    return repair->loss == OWN_GAPS && !repair->chain->proof.is_rotten;
}

/* Whether a value of the last verification was repaired, replaced or deleted since, or was found
 * after this round had begun. */
static bool are_values_outdated(struct cn_core *core, const struct cn_record_repair *repair)
{
    const struct cn_gaps *found = &repair->chain->lost.found;
    bool is_outdated = false;
    for (uint32_t i = 0; i < found->count && !is_outdated; i++) {
        unsigned family = found->items[i].family;
        struct slice key = buf_slice(found->items[i].from);
        struct buf *record = NULL;
        is_outdated = cn_gaps_find(&repair->gaps, family, key) == NULL ||
                      (kv_get(&core->kv, family, key, &record) == ERR_OK &&
                       (record == NULL || cn_record_is_intact(family, key, buf_slice(record))));
        buf_unref(record);
    }
    return is_outdated && !PLANTED(R201_SCAN_BELIEVED);
}

static void end_in_vain(struct cn_core *core, struct cn_record_repair *repair)
{
    struct cn_chain *chain = repair->chain;
    struct cn_lost_records *lost = &chain->lost;
    if (repair->was_unanswered) {
        /* The node may be back before the masters miss it, so that no new map comes. */
        lost->due_us = core->now_us + LOOK_AGAIN_US;
        return;
    }
    if (!lost->is_lost && lost->is_doubtful) {
        /* R200: only the disk itself can say that it lacks them. */
        lost->due_us = core->now_us + ASK_AGAIN_US;
        if (!cn_own_disk_is_unasked(core)) {
            lost->has_deficit = false;
            cn_proof_want_now(core, chain);
        }
        return;
    }
    /* Another head may have replaced records in the gaps: then the deficit is out of date. */
    if (lacks_only_values(repair) ? are_values_outdated(core, repair)
                                  : !lost->was_head && chain->applied.lsn != lost->verified_lsn) {
        lost->has_deficit = false;
        cn_proof_want_now(core, chain);
        return;
    }
    if (!lost->is_lost) {
        cn_alarm(core, chain, "LOST",
                 "records are corrupt here, and the running nodes do not have all of them; see "
                 "`catena admin damaged`");
        if (lost->deficit.rows == 0 && chain->proof.is_rotten && core->features >= FEATURES_LOSSES)
            cn_proof_want_now(core, chain); /* lost values alone stop no resync (R145) */
    }
    if (!lost->is_lost && lacks_only_values(repair)) {
        chain->is_state_dirty = true; /* see cn_trust_write */
        cn_chain_touch(core, chain);
    }
    lost->is_lost = true;
    cn_chain_changed(chain);
    if (repair->corrupt_members + 1 == chain->row.members_count && repair->epoch == chain->epoch)
        lost->hopeless_epoch = chain->epoch;
    else if (lost->ranges.count > 0)
        lost->due_us = core->now_us + LOOK_AGAIN_US;
    cn_gap_history_name_missing(core, chain);
    if (lost->is_bounded && !lost->is_tainted && lost->names.count > 0 &&
        lost->names.count == lost->deficit.rows)
        cn_lost_records_narrow_to_names(core, chain);
    CN_DAMAGE(core)->losses_due_us = core->now_us;
}

static void ask_next(struct cn_core *core, struct cn_record_repair *repair)
{
    struct cn_chain *chain = repair->chain;
    repair->is_donor_needed = repair->is_donor_corrupt = false;
    cn_chain_changed(chain);
    if ((is_tainted(repair) || !cn_offers_suffice(core, &repair->offers)) &&
        cn_donor_next(core, chain, NULL, &repair->donor)) {
        move_to(core, repair, 0, buf_slice(repair->gaps.items[0].from));
        return;
    }
    cn_offers_choose(core, &repair->offers, is_tainted(repair));
    if (repair->offers.count > 0) {
        repair->phase = PHASE_CHOSEN;
        CN_DAMAGE(core)->losses_due_us = core->now_us;
        if (repair->loss == OWN_GAPS)
            chain->lost.is_lost = false; /* the next round finds out what is */
        return;
    }
    if (lacks_only_values(repair)) {
        repair->phase = PHASE_SETTLING;
        CN_DAMAGE(core)->records_due_us = core->now_us;
        return;
    }
    if (repair->loss == OWN_GAPS)
        end_in_vain(core, repair);
    else if (repair->was_unanswered)
        CN_LOSS_WORK(chain)->due_us = core->now_us + LOOK_AGAIN_US;
    cn_record_repair_free(core);
}

/* With several things missing, only a round for the last of them could release a donor. */
static bool seeks_nothing_else(const struct cn_record_repair *repair)
{
    const struct cn_chain *chain = repair->chain;
    return repair->loss != OWN_GAPS ? CN_LOSS_WORK(chain)->next >= chain->losses.count
                                    : !cn_losses_are_open(chain);
}

static void end_donor(struct cn_core *core, struct cn_record_repair *repair)
{
    struct cn_chain *chain = repair->chain;
    uint32_t node = repair->donor.node;
    if (cn_row_has_member(&chain->row, node) && repair->is_donor_corrupt)
        repair->corrupt_members++;
    if (node == chain->row.joiner.node && repair->epoch == chain->epoch &&
        lacks_only_values(repair) && !repair->is_donor_needed &&
        !are_values_outdated(core, repair)) {
        chain->lost.asked_epoch = chain->epoch;
        cn_chain_touch(core, chain);
    }
    if (repair->is_donor_needed && repair->loss != OWN_GAPS)
        (void)map_put(&CN_LOSS_WORK(chain)->needed, node, chain);
    if (!repair->is_donor_needed && map_get(&CN_LOSS_WORK(chain)->needed, node) == NULL &&
        cn_is_head(chain) && seeks_nothing_else(repair) && core->features >= FEATURES_LOSSES)
        send_fetch(core, repair, true);
    ask_next(core, repair);
}

/* Whether the log knows all that has happened in the gaps since the donor's records were current.
 * The other replicas of the chain have the same history, whichever epochs the log knows. */
static bool log_reaches(const struct cn_record_repair *repair,
                        const struct wire_records_fetched *fetched)
{
    const struct cn_gap_log *log = log_of(repair);
    return cn_gap_log_reaches(log, fetched->position) ||
           (log->epochs_count > 0 && cn_row_has_member(&repair->chain->row, repair->donor.node) &&
            fetched->position.lsn >= cn_gap_log_start(log).lsn);
}

/* Whether the log covers this key. A donor's record in a later loss belongs to that one. */
static bool is_logged(const struct cn_record_repair *repair, unsigned family, struct slice key)
{
    const struct cn_chain *chain = repair->chain;
    if (repair->loss == OWN_GAPS)
        return cn_gaps_find(&chain->lost.salvaged, family, key) != NULL;
    for (uint32_t i = repair->loss + 1; i < chain->losses.count; i++)
        if (cn_gaps_find(&chain->losses.items[i].ranges, family, key) != NULL)
            return false;
    return true;
}

/* R143. */
static bool take_record(struct cn_core *core, struct cn_record_repair *repair,
                        const struct wire_records_fetched *fetched, struct slice key,
                        struct slice value)
{
    const struct cn_chain *chain = repair->chain;
    if (repair->former_end.length > 0)
        return cn_offers_add_former(core, &repair->offers,
                                    buf_slice(repair->gaps.items[repair->gap].from), value);
    bool is_related = fetched->has_position &&
                      fetched->restart_epoch == CN_LINEAGE(chain)->restart_epoch &&
                      fetched->splits == CN_LINEAGE(chain)->splits;
    if (is_related && !PLANTED(R143_LOG_IGNORED) &&
        cn_gaps_find(&chain->lost.found, fetched->family, key) == NULL &&
        cn_gap_log_has_change(log_of(repair), fetched->family, key, fetched->position.lsn))
        return false;
    bool is_current =
        is_related && log_reaches(repair, fetched) && is_logged(repair, fetched->family, key);
    return cn_offers_add(core, &repair->offers, fetched->family, key, value, is_current);
}

void cn_recv_records_fetched(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_records_fetched *fetched = &event->message->u.records_fetched;
    struct cn_record_repair *repair = CN_REPAIR(core)->records;
    if (repair == NULL || repair->phase != PHASE_ASKING || !may_go_on(repair) ||
        event->node != repair->donor.node || fetched->chain != repair->chain->id ||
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
    repair->is_donor_corrupt = fetched->is_corrupt;
    if (lacks_only_values(repair) && fetched->has_position &&
        cn_row_has_member(&repair->chain->row, event->node)) {
        if (fetched->position.lsn > repair->members_lsn)
            repair->members_lsn = fetched->position.lsn;
        repair->was_unanswered |= fetched->position.lsn < repair->chain->lost.verified_lsn;
    }
    while (cn_sync_next(&records, &key, &value))
        if (take_record(core, repair, fetched, key, value))
            repair->is_donor_needed = true;
    if (slice_compare(fetched->next, range.from) > 0 && slice_compare(fetched->next, range.to) < 0)
        move_to(core, repair, repair->gap, fetched->next);
    else if (move_to_former_key(core, repair))
        return;
    else if (repair->gap + 1 < repair->gaps.count)
        move_to(core, repair, repair->gap + 1, buf_slice(repair->gaps.items[repair->gap + 1].from));
    else
        end_donor(core, repair);
}

/* A replica that is ahead may have lacked the value only because an entry has replaced it. */
static void end_when_settled(struct cn_core *core, struct cn_record_repair *repair)
{
    if (repair->chain->settled.lsn < repair->members_lsn && repair->chain->epoch == repair->epoch) {
        CN_DAMAGE(core)->records_due_us = core->now_us + SETTLE_US;
        return;
    }
    repair->was_unanswered |= repair->chain->settled.lsn < repair->members_lsn;
    end_in_vain(core, repair);
    cn_record_repair_free(core);
}

static void pursue(struct cn_core *core, struct cn_record_repair *repair)
{
    if (repair->phase == PHASE_SETTLING) {
        end_when_settled(core, repair);
        return;
    }
    if (repair->phase == PHASE_PAUSED)
        repair->phase = PHASE_CHOSEN;
    if (repair->phase == PHASE_HISTORY) {
        CN_DAMAGE(core)->records_due_us = core->now_us;
        if (!cn_gap_history_read(core, repair->chain, &repair->history_cursor))
            return;
        repair->phase = PHASE_ASKING;
    }
    if (repair->phase != PHASE_ASKING)
        return;
    if (repair->cursor == NULL) {
        ask_next(core, repair);
        return;
    }
    if (cn_donor_is_due(core, &repair->donor)) {
        if (!cn_donor_try(core, &repair->donor)) {
            repair->was_unanswered = true;
            ask_next(core, repair);
            return;
        }
        send_fetch(core, repair, false);
    }
    CN_DAMAGE(core)->records_due_us = repair->donor.due_us;
}

/* ---- beginning ---- */

static struct cn_record_repair *begin(struct cn_core *core, struct cn_chain *chain, uint32_t loss,
                                      struct content_sum missing)
{
    struct cn_record_repair *repair = mem_calloc(1, sizeof *repair);
    repair->chain = chain;
    repair->epoch = chain->epoch;
    repair->loss = loss;
    repair->phase = PHASE_ASKING;
    repair->offers = (struct cn_offers){.chain = chain, .missing = missing};
    CN_REPAIR(core)->records = repair;
    return repair;
}

static uint64_t next_round_us(const struct cn_core *core, const struct cn_chain *chain)
{
    return chain->row.members_count < chain->row.replicas ? core->now_us + ASK_AGAIN_US
                                                          : UINT64_MAX;
}

/* Only a head knows that no entry is on its way that changes the gaps. */
static void begin_own(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_lost_records *lost = &chain->lost;
    struct cn_record_repair *repair = begin(core, chain, OWN_GAPS, lost->deficit);
    cn_gaps_add_all(&repair->gaps, lost->found.items, lost->found.count);
    cn_gaps_add_all(&repair->gaps, lost->salvaged.items, lost->salvaged.count);
    if (repair->gaps.count == 0) { /* the store does not say where records are missing */
        struct cn_key from = cn_key_chain(chain->id);
        struct cn_key to = cn_key_chain(chain->id + 1);
        cn_gaps_add(&repair->gaps, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to),
                    false);
        cn_gaps_add(&repair->gaps, CN_FAMILY_MULTI, cn_key_slice(&from), cn_key_slice(&to), false);
    }
    lost->due_us = next_round_us(core, chain);
    lost->round_map = core->map_version;
    lost->hopeless_epoch = 0; /* the log is incomplete until this round ends */
    cn_gap_log_release(&lost->log);
    if (chain->content.is_loss_accepted) {
        repair->phase = PHASE_CHOSEN; /* nobody is asked */
    } else if (lost->is_bounded && lost->salvaged.count > 0 && !lost->is_tainted &&
               cn_losses_are_settled(chain)) {
        repair->phase = PHASE_HISTORY;
        repair->history_cursor = cn_gap_history_begin(chain);
    }
}

static uint32_t next_open(const struct cn_losses *losses, uint32_t index)
{
    while (index < losses->count && !origin_is_none(losses->items[index].given_up))
        index++;
    return index;
}

/* The open losses take turns, and then all of them rest. */
static void look_at_losses(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_loss_work *work = CN_LOSS_WORK(chain);
    if (CN_REPAIR(core)->records != NULL || !may_fill(chain) || !cn_losses_are_settled(chain))
        return;
    if (next_open(&chain->losses, work->next) >= chain->losses.count) {
        if (work->due_us > core->now_us && work->round_map == core->map_version)
            return;
        work->next = 0;
        work->due_us = next_round_us(core, chain);
        work->round_map = core->map_version;
        map_release(&work->needed);
    }
    uint32_t index = next_open(&chain->losses, work->next);
    const struct cn_loss *loss = &chain->losses.items[index];
    struct cn_record_repair *repair = begin(core, chain, index, loss->missing);
    cn_gaps_add_all(&repair->gaps, loss->ranges.items, loss->ranges.count);
    work->next = next_open(&chain->losses, index + 1);
    if (repair->gaps.count == 0)
        cn_record_repair_free(core);
}

static void look_at_own(struct cn_core *core, struct cn_chain *chain)
{
    struct cn_lost_records *lost = &chain->lost;
    bool is_due =
        lost->due_us <= core->now_us || (lost->is_lost && lost->round_map != core->map_version);
    if (lost->has_bad_table && cn_is_serving(chain) && is_due)
        lost->is_restorable = true;
    if (CN_REPAIR(core)->records == NULL && is_due && may_repair(chain))
        begin_own(core, chain);
}

void cn_record_repair_tick(struct cn_core *core)
{
    if (cn_record_repair_due_us(core) > core->now_us)
        return;
    if (CN_REPAIR(core)->records != NULL && !may_go_on(CN_REPAIR(core)->records))
        cn_record_repair_free(core);
    bool has_work = false;
    LIST_FOREACH (link, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(link, struct cn_chain, active);
        if (chain->block_wait.is_paused) {
            chain->block_wait.is_paused = false;
            cn_chain_touch(core, chain);
        }
        if (chain->lost.has_deficit || chain->lost.has_bad_table) {
            has_work = true;
            look_at_own(core, chain);
        }
        if (cn_is_head(chain) && cn_losses_are_open(chain)) {
            has_work = true;
            look_at_losses(core, chain);
        }
    }
    CN_DAMAGE(core)->records_due_us = has_work ? core->now_us + LOOK_AGAIN_US : UINT64_MAX;
    if (CN_REPAIR(core)->records != NULL)
        pursue(core, CN_REPAIR(core)->records);
}

uint64_t cn_record_repair_due_us(const struct cn_core *core)
{
    return cn_repair_is_on(core) ? CN_DAMAGE(core)->records_due_us : UINT64_MAX;
}

/* A replica that is tainted, or has given up its losses, has no checksum left to protect. No
 * verification would count either before it has applied its inherited entries. */
bool cn_must_wait_for_block(struct cn_core *core, struct cn_chain *chain,
                            const struct cn_update *update)
{
    struct cn_block_wait *wait = &chain->block_wait;
    if (chain->lost.is_tainted || chain->content.is_loss_accepted ||
        (wait->until_us != 0 && core->now_us >= wait->until_us) ||
        !cn_replaces_in_corrupt_block(core, chain, update)) {
        wait->until_us = 0;
        return false;
    }
    if (wait->until_us == 0) {
        wait->until_us = core->now_us + BLOCK_WAIT_US;
        cn_unreadable(core, chain, false, ERR_CORRUPT);
    }
    wait->is_paused = true;
    if (CN_DAMAGE(core)->records_due_us > core->now_us + LOOK_AGAIN_US)
        CN_DAMAGE(core)->records_due_us = core->now_us + LOOK_AGAIN_US;
    return true;
}

/* ---- writing ---- */

struct cn_offers *cn_record_repair_fill(const struct cn_core *core, const struct cn_chain *chain,
                                        uint32_t *ret_loss)
{
    struct cn_record_repair *repair = CN_REPAIR(core)->records;
    if (repair == NULL || repair->chain != chain || repair->loss == OWN_GAPS ||
        repair->phase != PHASE_CHOSEN || !may_go_on(repair))
        return NULL;
    *ret_loss = repair->loss;
    return &repair->offers;
}

bool cn_record_repair_holds(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_record_repair *repair = CN_REPAIR(core)->records;
    return repair != NULL && repair->phase == PHASE_CHOSEN && repair->loss == OWN_GAPS &&
           repair->chain == chain;
}

/* With no batch of the chain in flight, the store shows all that was applied. */
bool cn_record_repair_has_writes(const struct cn_core *core)
{
    const struct cn_record_repair *repair = CN_REPAIR(core)->records;
    return repair != NULL && cn_record_repair_holds(core, repair->chain) &&
           repair->chain->apply_emitted <= repair->chain->settled.lsn;
}

/* The deficit is as old as the verification. A corrupt record that is absent now was deleted since,
 * and its offer would still match. */
static bool would_undo_a_deletion(struct cn_core *core, const struct cn_record_repair *repair)
{
    for (uint32_t i = 0; i < repair->offers.count; i++) {
        const struct cn_offer *offer = &repair->offers.items[i];
        struct slice key = buf_slice(offer->key);
        struct buf *value = NULL;
        if (cn_gaps_find(&repair->chain->lost.found, offer->family, key) != NULL &&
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

/* Entries were applied and verifications may have ended while the nodes were asked. */
static bool choose_again(struct cn_core *core, struct cn_record_repair *repair)
{
    repair->offers.missing = repair->chain->lost.deficit;
    cn_offers_choose(core, &repair->offers, is_tainted(repair));
    return repair->offers.count > 0 && !would_undo_a_deletion(core, repair) &&
           confirm_deficit(repair->chain);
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

/* A verification lists only the first lone records, and half a replica may have millions. So the
 * others are searched here, a few in each batch. False: the search has ended. */
static bool mend_further(struct cn_core *core, struct cn_record_repair *repair,
                         struct kv_batch *batch)
{
    struct buf *from = repair->mend_from;
    struct cn_key end = cn_key_chain(repair->chain->id + 1);
    struct kv_scan records =
        kv_scan_heads(&core->kv, CN_FAMILY_OBJECTS, buf_slice(from), cn_key_slice(&end));
    repair->mend_from = NULL;
    for (unsigned i = 0; repair->mend_from == NULL && kv_scan_next(&records); i++) {
        struct buf *whole = NULL;
        if (i == MEND_RECORDS)
            repair->mend_from = buf_copy(records.key);
        else if (cn_record_link_mend(&core->kv, CN_FAMILY_OBJECTS, records.key, records.value,
                                     NULL) &&
                 kv_get(&core->kv, CN_FAMILY_OBJECTS, records.key, &whole) == ERR_OK &&
                 whole != NULL)
            (void)cn_record_link_mend(&core->kv, CN_FAMILY_OBJECTS, records.key, buf_slice(whole),
                                      batch);
        buf_unref(whole);
    }
    bool goes_on = kv_scan_end(&records) == ERR_OK && repair->mend_from != NULL;
    buf_unref(from);
    return goes_on;
}

static void restore(struct cn_core *core, struct cn_chain *chain, const struct cn_offers *offers,
                    struct kv_batch *batch)
{
    char text[100];
    for (uint32_t i = 0; i < offers->count; i++)
        kv_batch_put(batch, offers->items[i].family, buf_slice(offers->items[i].key),
                     slice_of(NULL, 0), offers->items[i].value);
    CN_REPAIR(core)->records_repaired += offers->count;
    text_format(text, sizeof text, "%u lost records are restored from other nodes", offers->count);
    cn_alarm(core, chain, "REPAIRED", text);
    cn_gaps_release(&chain->lost.names);
}

void cn_record_repair_write(struct cn_core *core, struct cn_job_batch *out)
{
    if (!cn_record_repair_has_writes(core))
        return;
    out->needs_sync = true;
    struct cn_record_repair *repair = CN_REPAIR(core)->records;
    struct cn_chain *chain = repair->chain;
    const struct cn_gaps *found = &chain->lost.found;
    bool has_progress = true;
    bool goes_on = false;
    if (!chain->content.is_loss_accepted) {
        if (may_repair(chain) && choose_again(core, repair))
            restore(core, chain, &repair->offers, out->batch);
    } else if (repair->mend_from != NULL) {
        goes_on = may_repair(chain) && mend_further(core, repair, out->batch);
    } else {
        has_progress = may_repair(chain) && give_up_records(core, found, out->batch);
        goes_on = has_progress && found->count == CN_GAPS_MAX &&
                  found->items[CN_GAPS_MAX - 1].family == CN_FAMILY_OBJECTS;
        if (goes_on)
            repair->mend_from = buf_ref(found->items[CN_GAPS_MAX - 1].to);
    }
    if (goes_on) { /* the chain applies its entries meanwhile */
        repair->phase = PHASE_PAUSED;
        CN_DAMAGE(core)->records_due_us = core->now_us + MEND_PAUSE_US;
        cn_chain_touch(core, chain);
        return;
    }
    chain->lost.has_deficit = false; /* the next verification says how it stands */
    if (has_progress)
        cn_proof_want_now(core, chain);
    cn_chain_touch(core, chain);
    cn_record_repair_free(core);
}
