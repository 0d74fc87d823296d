#include "chainnode/io/recovery/replicas.h"

#include "base/bytes.h"
#include "base/text.h"
#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/core/format/fragment_record.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/format/set_aside_stored.h"
#include "chainnode/core/replica/set_aside_table.h"
#include "chainnode/core/state/rows_log.h"

/* A replica or a set-aside copy. */
struct replica {
    struct recovery *recovery;
    struct kv kv;
    uint32_t chain;
    struct cn_key from; /* its keys in every family but META are [from, to) */
    struct cn_key to;
    struct cn_state_row state;
    struct cn_gaps gaps; /* the lost ranges, cut to these keys */
    bool is_blind;       /* one of a summed family is */
    bool is_confirmed;   /* its objects are those of its checksum */
    bool is_prefix;      /* as in struct cn_sum_row */
    struct kv_batch *batch;
};

/* ---- the losses ---- */

/* Nothing tells which replicas are concerned, or how far they had come. */
static bool is_unbounded(const struct kv_losses *losses)
{
    return losses->has_lost_writes || losses->lacks_vital;
}

/* The keys from 0xff on are the store's own. */
static bool may_lack_meta(const struct kv_losses *losses)
{
    return losses->has_lost_writes ||
           kv_losses_meet(losses, CN_FAMILY_META, slice_of(NULL, 0), slice_of_text("\xff"));
}

bool recovery_has_unsummed_losses(const struct kv_losses *losses)
{
    bool is_found = losses->has_lost_writes;
    for (size_t i = 0; i < losses->range_count; i++)
        is_found = is_found || !cn_is_summed(losses->ranges[i].family);
    return is_found;
}

static struct slice later(struct slice a, struct slice b)
{
    return slice_compare(a, b) > 0 ? a : b;
}

static struct slice earlier(struct slice a, struct slice b)
{
    return slice_compare(a, b) < 0 ? a : b;
}

/* Beyond the limit, a gap grows to take in the next one. */
static void add_gap(struct cn_gaps *gaps, unsigned family, struct slice from, struct slice to)
{
    struct cn_gap *last = gaps->count == 0 ? NULL : &gaps->items[gaps->count - 1];
    if (gaps->count < CN_GAPS_MAX || last->family != family) {
        cn_gaps_add(gaps, family, from, to, true);
        return;
    }
    buf_unref(last->to);
    last->to = buf_copy(to);
}

static void replica_open(struct replica *replica, struct recovery *recovery, uint32_t chain)
{
    const struct kv_losses *losses = kv_rebuild_losses(recovery->rebuild);
    *replica = (struct replica){.recovery = recovery,
                                .kv = kv_rebuild_interface(recovery->rebuild),
                                .chain = chain,
                                .from = cn_key_chain(chain),
                                .to = cn_key_chain(chain + 1),
                                .batch = kv_batch_new()};
    for (size_t i = 0; i < losses->range_count; i++) {
        const struct kv_lost_range *range = &losses->ranges[i];
        struct slice from = later(buf_slice(range->from), cn_key_slice(&replica->from));
        struct slice to = earlier(buf_slice(range->to), cn_key_slice(&replica->to));
        if (range->family == CN_FAMILY_META || slice_compare(from, to) >= 0)
            continue;
        add_gap(&replica->gaps, range->family, from, to);
        replica->is_blind = replica->is_blind || (range->is_blind && cn_is_summed(range->family));
    }
}

static enum err replica_close(struct replica *replica, enum err err)
{
    struct recovery *recovery = replica->recovery;
    if (err == ERR_OK && replica->batch->count > 0)
        err = kv_rebuild_write(recovery->rebuild, replica->batch, recovery->text,
                               recovery->text_size);
    kv_batch_free(replica->batch);
    cn_gaps_release(&replica->gaps);
    return err;
}

static bool has_gap(const struct replica *replica, unsigned family)
{
    for (uint32_t i = 0; i < replica->gaps.count; i++)
        if (replica->gaps.items[i].family == family)
            return true;
    return false;
}

static bool has_summed_gap(const struct replica *replica)
{
    return has_gap(replica, CN_FAMILY_OBJECTS) || has_gap(replica, CN_FAMILY_MULTI);
}

static void forget_summed_gaps(struct replica *replica)
{
    struct cn_gaps all = replica->gaps;
    replica->gaps = (struct cn_gaps){0};
    for (uint32_t i = 0; i < all.count; i++)
        if (!cn_is_summed(all.items[i].family))
            cn_gaps_add(&replica->gaps, all.items[i].family, buf_slice(all.items[i].from),
                        buf_slice(all.items[i].to), true);
    cn_gaps_release(&all);
    replica->is_blind = false;
}

/* ---- reading and deleting ---- */

static enum err erase(struct recovery *recovery, unsigned family, struct slice from,
                      struct slice to)
{
    return kv_rebuild_erase(recovery->rebuild, family, from, to, recovery->text,
                            recovery->text_size);
}

static enum err get_meta(const struct replica *replica, struct cn_key key, struct buf **ret_record)
{
    return kv_get(&replica->kv, CN_FAMILY_META, cn_key_slice(&key), ret_record);
}

/* A chunk's bytes never change, so an old record of it does no harm. Where a lost file has left no
 * filter, nearly all older records may be outdated and nearly none is: they stay. */
static enum err erase_outdated(const struct replica *replica)
{
    const struct recovery *recovery = replica->recovery;
    enum err err = ERR_OK;
    for (unsigned family = 0; family < CN_FAMILY_COUNT && err == ERR_OK; family++)
        if (has_gap(replica, family) && family != CN_FAMILY_CHUNKS && family != CN_FAMILY_PENDING &&
            !(replica->is_blind && cn_is_summed(family)))
            err = kv_rebuild_erase_outdated(recovery->rebuild, family, cn_key_slice(&replica->from),
                                            cn_key_slice(&replica->to), recovery->text,
                                            recovery->text_size);
    return err;
}

static enum err keeps_outdated(const struct replica *replica, bool *ret_has_some)
{
    enum err err = ERR_OK;
    *ret_has_some = false;
    for (unsigned family = 0; family < CN_FAMILY_COUNT && err == ERR_OK && !*ret_has_some; family++)
        if (replica->is_blind && cn_is_summed(family))
            err = kv_rebuild_has_outdated(replica->recovery->rebuild, family,
                                          cn_key_slice(&replica->from), cn_key_slice(&replica->to),
                                          ret_has_some);
    return err;
}

/* ---- the replica checksum ---- */

static enum err add_rows(const struct replica *replica, unsigned family, struct content_sum *sum)
{
    const struct recovery *recovery = replica->recovery;
    uint64_t seed = content_sum_seed(&recovery->cluster);
    struct kv_scan rows = cn_scan_chain(&replica->kv, family, replica->chain);
    while (kv_scan_next(&rows)) {
        struct cn_row_facts facts;
        struct content_sum part;
        if (cn_row_sum(seed, family, rows.key,
                       kv_rebuild_head(recovery->rebuild, family, rows.value), &facts, &part))
            content_sum_add(sum, &part);
    }
    return kv_scan_end(&rows);
}

enum verdict { VERDICT_NONE, VERDICT_CONFIRMED, VERDICT_REFUTED };

/* A replica that has gaps from before is known to differ from its checksum. */
static enum err compare_sum(const struct replica *replica, enum verdict *ret_verdict)
{
    struct cn_sum_row kept;
    struct buf *gaps;
    *ret_verdict = VERDICT_NONE;
    enum err err = get_meta(replica, cn_key_gaps(replica->chain), &gaps);
    bool has_gaps = gaps != NULL;
    buf_unref(gaps);
    if (err == ERR_OK)
        err = cn_sum_row_get(&replica->kv, replica->chain, &replica->state, &kept);
    if (err != ERR_OK || kept.is_relative || has_gaps)
        return err == ERR_NOT_FOUND ? ERR_OK : err;
    struct content_sum sum = {0};
    err = add_rows(replica, CN_FAMILY_OBJECTS, &sum);
    if (err == ERR_OK)
        err = add_rows(replica, CN_FAMILY_MULTI, &sum);
    *ret_verdict = content_sum_equal(&sum, &kept.sum) ? VERDICT_CONFIRMED : VERDICT_REFUTED;
    return err;
}

/* ---- the log ---- */

struct log {
    struct origin base; /* the last entries that continue each other follow this position */
    struct origin last;
};

static enum err read_log(const struct replica *replica, struct log *ret_log)
{
    struct cn_key first = cn_key_pending(replica->chain, replica->state.committed.lsn + 1);
    struct kv_scan rows = kv_scan_begin(&replica->kv, CN_FAMILY_PENDING, cn_key_slice(&first),
                                        cn_key_slice(&replica->to));
    *ret_log = (struct log){replica->state.committed, replica->state.committed};
    while (kv_scan_next(&rows)) {
        struct cn_pending_row row;
        struct slice head =
            kv_rebuild_head(replica->recovery->rebuild, CN_FAMILY_PENDING, rows.value);
        if (!cn_pending_row_decode(rows.key, head, &row))
            continue;
        if (origin_compare(row.update.previous, ret_log->last) != 0)
            ret_log->base = row.update.previous;
        ret_log->last = row.update.origin;
    }
    return kv_scan_end(&rows);
}

static bool may_lack_entries(const struct replica *replica, const struct log *log)
{
    struct cn_key first = cn_key_pending(replica->chain, replica->state.committed.lsn + 1);
    bool is_found = origin_compare(log->base, replica->state.committed) != 0;
    for (uint32_t i = 0; i < replica->gaps.count; i++)
        is_found = is_found ||
                   (replica->gaps.items[i].family == CN_FAMILY_PENDING &&
                    slice_compare(buf_slice(replica->gaps.items[i].to), cn_key_slice(&first)) > 0);
    return is_found;
}

/* The core loads only a log without holes, so the newest such part stays. */
static enum err trim_log(struct replica *replica, const struct log *log)
{
    struct cn_key first = cn_key_pending(replica->chain, log->base.lsn + 1);
    struct cn_key end = cn_key_pending(replica->chain, log->last.lsn + 1);
    replica->state.committed = log->base;
    enum err err = erase(replica->recovery, CN_FAMILY_PENDING, cn_key_slice(&replica->from),
                         cn_key_slice(&first));
    return err == ERR_OK ? erase(replica->recovery, CN_FAMILY_PENDING, cn_key_slice(&end),
                                 cn_key_slice(&replica->to))
                         : err;
}

/* ---- marking ---- */

/* A resync replaces it. If an operator restarts the chain from it instead, it has given up what it
 * lacks, and counts the rest (R64). Deleted leftovers of a split may be back, so it is not marked
 * as pruned (R50). */
static enum err mark_incomplete(struct replica *replica, const struct log *log)
{
    enum err err = trim_log(replica, log);
    replica->state.is_complete = false;
    replica->state.is_syncing = true;
    replica->state.trust.is_resumable = false;
    replica->state.trust.is_unverified = true;
    cn_state_row_put(replica->batch, replica->chain, &replica->state);
    cn_sum_row_put(replica->batch, replica->chain,
                   &(struct cn_sum_row){.at = replica->state.committed,
                                        .epoch = replica->state.epoch,
                                        .is_relative = true,
                                        .is_loss_accepted = true,
                                        .is_prefix = replica->is_prefix});
    return err;
}

/* The gaps of an earlier rewrite stay. Those of other families than the summed ones make the
 * replica the last choice to start its chain, until it has been verified. A catch-up would not fill
 * them. */
static enum err mark_gaps(struct replica *replica)
{
    struct cn_key key = cn_key_gaps(replica->chain);
    bool is_tainted = false;
    struct buf *record;
    for (uint32_t i = 0; i < replica->gaps.count; i++)
        if (!cn_is_summed(replica->gaps.items[i].family))
            replica->state.trust.is_unverified = true;
    cn_state_row_put(replica->batch, replica->chain, &replica->state);
    enum err err = get_meta(replica, key, &record);
    if (record != NULL && !cn_gaps_decode(buf_slice(record), &replica->gaps, &is_tainted))
        is_tainted = true;
    buf_unref(record);
    record = cn_gaps_encode(&replica->gaps, is_tainted);
    kv_batch_put(replica->batch, CN_FAMILY_META, cn_key_slice(&key), buf_slice(record), NULL);
    buf_unref(record);
    return err;
}

/* R46. A replica whose checksum names no counts computes them again. */
static enum err forget_lost_counts(struct replica *replica)
{
    struct cn_key from = cn_key_count(replica->chain, 0);
    struct cn_key to = cn_key_count(replica->chain + 1, 0);
    struct cn_sum_row sum;
    if (!kv_losses_meet(kv_rebuild_losses(replica->recovery->rebuild), CN_FAMILY_META,
                        cn_key_slice(&from), cn_key_slice(&to)))
        return ERR_OK;
    enum err err = cn_sum_row_get(&replica->kv, replica->chain, &replica->state, &sum);
    if (err != ERR_OK)
        return err == ERR_NOT_FOUND ? ERR_OK : err;
    sum.counts = 0;
    cn_sum_row_put(replica->batch, replica->chain, &sum);
    return erase(replica->recovery, CN_FAMILY_META, cn_key_slice(&from), cn_key_slice(&to));
}

/* R137. A retry whose outcome is lost would be applied again, so all sessions expire. */
static enum err expire_sessions(struct replica *replica)
{
    replica->state.session_floor = CN_SESSION_FLOOR_ALL;
    return erase(replica->recovery, CN_FAMILY_SESSIONS, cn_key_slice(&replica->from),
                 cn_key_slice(&replica->to));
}

/* R208. A chunk is listed as corrupt if only its key cannot be read. The value log has restored
 * that key, but a resync would still send the chunk. */
static enum err unlist_restored_chunks(struct replica *replica)
{
    struct kv_scan listed = cn_bad_keys_scan(&replica->kv, replica->chain, replica->chain + 1);
    for (struct cn_chunk_name name; kv_scan_next(&listed);) {
        if (!cn_bad_key_decode(listed.key, &name))
            continue;
        struct cn_key from = cn_key_chunk(name.chain, name.upload, name.index);
        struct cn_key to = cn_key_chunk(name.chain, name.upload, name.index + 1);
        bool is_restored = false;
        listed.err = kv_rebuild_has_outdated(replica->recovery->rebuild, CN_FAMILY_CHUNKS,
                                             cn_key_slice(&from), cn_key_slice(&to), &is_restored);
        if (is_restored)
            kv_batch_delete(replica->batch, CN_FAMILY_META, listed.key);
    }
    return kv_scan_end(&listed);
}

static const struct rebuild_chain *ordered(const struct recovery *recovery, uint32_t chain)
{
    for (uint32_t i = 0; i < recovery->order_count; i++)
        if (recovery->order[i].chain == chain)
            return &recovery->order[i];
    return NULL;
}

/* R136. Pending entries would bring an expired session back, without its earlier outcomes. */
static enum err judge(struct replica *replica, const struct log *log, bool *ret_may_lack_writes)
{
    const struct kv_losses *losses = kv_rebuild_losses(replica->recovery->rebuild);
    enum verdict verdict = VERDICT_NONE;
    enum err err = ERR_OK;
    *ret_may_lack_writes = is_unbounded(losses) || may_lack_entries(replica, log) ||
                           (has_gap(replica, CN_FAMILY_SESSIONS) && log->last.lsn > log->base.lsn);
    if (*ret_may_lack_writes || losses->is_guess || has_summed_gap(replica))
        err = compare_sum(replica, &verdict);
    if (verdict == VERDICT_CONFIRMED)
        forget_summed_gaps(replica);
    if (losses->is_guess &&
        (losses->may_be_torn ? verdict == VERDICT_REFUTED : verdict != VERDICT_CONFIRMED))
        *ret_may_lack_writes = true;
    if (err == ERR_OK && !*ret_may_lack_writes)
        err = keeps_outdated(replica, ret_may_lack_writes);
    replica->is_confirmed = verdict == VERDICT_CONFIRMED;
    return err;
}

/* R136. The objects are as they were at some position, if the damage has spared them and the log,
 * or if the checksum says so. */
static enum err find_prefix(struct replica *replica, const struct log *log, bool has_state)
{
    const struct kv_losses *losses = kv_rebuild_losses(replica->recovery->rebuild);
    struct buf *gaps;
    enum err err = get_meta(replica, cn_key_gaps(replica->chain), &gaps);
    bool is_spared = !losses->has_lost_writes && !losses->is_guess && gaps == NULL &&
                     !has_summed_gap(replica) && !has_gap(replica, CN_FAMILY_PENDING);
    bool is_confirmed =
        replica->is_confirmed && origin_compare(log->base, replica->state.committed) == 0;
    bool was_incomplete = has_state && (!replica->state.is_complete || replica->state.is_syncing);
    replica->is_prefix = (is_spared || is_confirmed) && !was_incomplete;
    buf_unref(gaps);
    return err;
}

/* If no order can name them all, waiting for one is in vain. */
static void note_unread(struct recovery *recovery, uint32_t chain)
{
    struct rebuild_result *result = recovery->result;
    if (recovery->order_count + result->unread_count < REBUILD_CHAINS_MAX) {
        result->unread[result->unread_count++] = chain;
        return;
    }
    result->unread_count = 0;
    recovery->may_refuse = false;
}

static enum err mark_replica(struct replica *replica)
{
    struct recovery *recovery = replica->recovery;
    struct rebuild_result *result = recovery->result;
    const struct rebuild_chain *order = ordered(recovery, replica->chain);
    struct buf *record;
    enum err err = get_meta(replica, cn_key_state(replica->chain), &record);
    bool has_state = record != NULL && cn_state_row_decode(buf_slice(record), &replica->state);
    buf_unref(record);
    struct log log;
    bool may_lack_writes = false;
    if (err == ERR_OK)
        err = read_log(replica, &log);
    if (err == ERR_OK)
        err = judge(replica, &log, &may_lack_writes);
    if (err == ERR_OK)
        err = find_prefix(replica, &log, has_state);
    if (err != ERR_OK)
        return err;
    if (recovery->may_refuse && order == NULL && has_summed_gap(replica))
        note_unread(recovery, replica->chain);
    may_lack_writes = may_lack_writes || !has_state;
    result->incomplete_count += may_lack_writes ? 1 : 0;
    err = erase_outdated(replica);
    if (err == ERR_OK && has_gap(replica, CN_FAMILY_CHUNKS))
        err = unlist_restored_chunks(replica);
    if (err == ERR_OK && has_gap(replica, CN_FAMILY_SESSIONS))
        err = expire_sessions(replica);
    if (err == ERR_OK && (may_lack_writes || (order != NULL && !order->is_kept)))
        return mark_incomplete(replica, &log);
    if (err == ERR_OK)
        err = forget_lost_counts(replica);
    return err == ERR_OK && replica->gaps.count > 0 ? mark_gaps(replica) : err;
}

static enum err count_objects(const struct replica *replica, uint64_t *ret_count)
{
    struct kv_scan rows = cn_scan_chain(&replica->kv, CN_FAMILY_OBJECTS, replica->chain);
    for (*ret_count = 0; kv_scan_next(&rows);)
        (*ret_count)++;
    return kv_scan_end(&rows);
}

static enum err erase_copy(const struct replica *replica)
{
    enum err err = ERR_OK;
    for (unsigned family = 0; family < CN_FAMILY_COUNT && err == ERR_OK; family++)
        if (family != CN_FAMILY_META)
            err = erase(replica->recovery, family, cn_key_slice(&replica->from),
                        cn_key_slice(&replica->to));
    return err;
}

/* No other node has what a set-aside copy has (R62), so one whose entry is lost gets a new one. */
static enum err mark_copy(struct replica *replica)
{
    struct recovery *recovery = replica->recovery;
    bool has_lost_meta = is_unbounded(kv_rebuild_losses(recovery->rebuild));
    struct cn_set_aside aside = {.copy = {.number = replica->chain, .state = WIRE_COPY_SET_ASIDE}};
    enum err err = cn_set_aside_stored_get(&replica->kv, replica->chain, &aside);
    bool is_listed = err == ERR_OK;
    if (err == ERR_NOT_FOUND)
        err = has_lost_meta ? count_objects(replica, &aside.copy.objects) : ERR_OK;
    if (err != ERR_OK || (is_listed ? replica->gaps.count == 0 : !has_lost_meta))
        return err;
    if (aside.copy.state == WIRE_COPY_DISCARDING)
        return erase_copy(replica);
    if (recovery->may_refuse && has_summed_gap(replica)) {
        text_format(recovery->text, recovery->text_size,
                    "the set-aside copy of chain %u is corrupt: recover and discard it first",
                    aside.copy.chain);
        return ERR_CORRUPT;
    }
    aside.copy.flags |= WIRE_COPY_INCOMPLETE;
    cn_set_aside_put(&aside, replica->batch);
    return erase_outdated(replica);
}

/* ---- all of them ---- */

/* Lowers *number to the first one from `from` on that has records in the family. */
static enum err find_records(const struct kv *kv, unsigned family, uint32_t from, uint32_t *number)
{
    struct cn_key first = cn_key_chain(from);
    struct cn_key end = cn_key_chain(*number);
    if (from >= *number)
        return ERR_OK;
    struct kv_scan rows = kv_scan_begin(kv, family, cn_key_slice(&first), cn_key_slice(&end));
    if (kv_scan_next(&rows) && rows.key.length >= sizeof *number)
        *number = bytes_get_u32(rows.key.data);
    return kv_scan_end(&rows);
}

/* Records without a state record are leftovers, unless that record may be lost. */
static enum err next_chain(struct recovery *recovery, uint32_t from, uint32_t *ret_chain)
{
    const struct kv kv = kv_rebuild_interface(recovery->rebuild);
    bool is_found = false;
    enum err err = cn_disk_chain_next(&kv, from, ret_chain, &is_found);
    if (!is_found || *ret_chain > BOUND_CHAINS)
        *ret_chain = BOUND_CHAINS;
    for (unsigned family = 0; family < CN_FAMILY_COUNT && err == ERR_OK; family++)
        if ((cn_is_summed(family) || family == CN_FAMILY_PENDING) &&
            is_unbounded(kv_rebuild_losses(recovery->rebuild)))
            err = find_records(&kv, family, from, ret_chain);
    return err;
}

static enum err mark_replicas(struct recovery *recovery)
{
    for (uint32_t chain = 0;; chain++) {
        struct replica replica;
        enum err err = next_chain(recovery, chain, &chain);
        if (err != ERR_OK || chain == BOUND_CHAINS)
            return err;
        replica_open(&replica, recovery, chain);
        err = replica_close(&replica, mark_replica(&replica));
        if (err != ERR_OK)
            return err;
    }
}

static enum err mark_copies(struct recovery *recovery)
{
    const struct kv kv = kv_rebuild_interface(recovery->rebuild);
    const uint32_t end = 2 * CN_SET_ASIDE_FIRST;
    for (uint32_t from = CN_SET_ASIDE_FIRST;;) {
        struct replica replica;
        struct wire_copy listed = {.number = end};
        enum err err = cn_set_aside_stored_next(&kv, from, &listed);
        uint32_t number = listed.number;
        if (err == ERR_OK || err == ERR_NOT_FOUND)
            err = find_records(&kv, CN_FAMILY_OBJECTS, from, &number);
        if (err != ERR_OK || number == end)
            return err;
        replica_open(&replica, recovery, number);
        err = replica_close(&replica, mark_copy(&replica));
        if (err != ERR_OK)
            return err;
        from = number + 1;
    }
}

static bool may_lack_fragments(const struct kv_losses *losses)
{
    struct cn_key first = cn_key_chain(CN_FRAGMENTS);
    bool is_found = may_lack_meta(losses) || losses->is_guess;
    for (size_t i = 0; i < losses->range_count; i++)
        is_found =
            is_found || (losses->ranges[i].family == CN_FAMILY_CHUNKS &&
                         slice_compare(buf_slice(losses->ranges[i].to), cn_key_slice(&first)) > 0);
    return is_found;
}

/* Without their sums, the slots are compared with their siblings after the start (R109). A key log
 * or a stored map with holes would pass for a whole one; a map counts only with its version. */
static enum err forget_summaries(struct recovery *recovery)
{
    const struct kv_losses *losses = kv_rebuild_losses(recovery->rebuild);
    struct cn_fragment_key from = cn_fragment_key(CN_SLOT_SUMS, NULL, CN_SCOPE_ALL);
    struct cn_fragment_key to = cn_fragment_key_end(CN_SLOT_SUMS, NULL, CN_SCOPE_ALL);
    enum err err = ERR_OK;
    if (may_lack_fragments(losses))
        err = erase(recovery, CN_FAMILY_META, cn_fragment_key_slice(&from),
                    cn_fragment_key_slice(&to));
    if (err == ERR_OK && may_lack_meta(losses))
        err = erase(recovery, CN_FAMILY_META, slice_of_text("j/"), slice_of_text("k0"));
    if (err == ERR_OK && may_lack_meta(losses))
        err = erase(recovery, CN_FAMILY_META, slice_of_text("m/v"), slice_of_text("m/w"));
    return err;
}

enum err recovery_mark_replicas(struct recovery *recovery)
{
    const struct kv_losses *losses = kv_rebuild_losses(recovery->rebuild);
    recovery->may_refuse = recovery->may_refuse && !is_unbounded(losses) && !losses->is_guess;
    enum err err = mark_replicas(recovery);
    if (err == ERR_OK && recovery->result->unread_count > 0) {
        text_format(recovery->text, recovery->text_size, "%s, and has records of other chains",
                    losses->text);
        err = ERR_CORRUPT;
    }
    if (err == ERR_OK)
        err = mark_copies(recovery);
    return err == ERR_OK ? forget_summaries(recovery) : err;
}
