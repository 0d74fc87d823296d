#include "chainnode/core/write/sweep.h"

#include "base/features.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/objects/history.h"
#include "chainnode/core/replica/deletions.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/read_time.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/spaces.h"
#include "chainnode/core/write/admission.h"
#include "chainnode/core/write/recv_lock.h"
#include "chainnode/core/write/structs.h"

enum {
    ROUND_ROWS = 4096, /* read in one round: 40,000 changes can go in a second */
    SCAN_ROWS = 128,   /* what it counts to find a chain and begin a walk */
    PAUSE_US = 10000000,
    LEASES_FEW = 64,
};

struct round {
    struct cn_core *core;
    struct cn_chain *chain; /* whose turn it is */
    unsigned rows;          /* read so far */
};

static bool may_work(const struct round *round)
{
    return round->rows < ROUND_ROWS && !round->core->is_dead && cn_may_admit_own(round->chain);
}

static struct cn_key key_of(const struct cn_chain *chain, uint64_t bucket)
{
    return cn_key_object(chain->id, bucket, slice_of(NULL, 0));
}

/* ---- histories ---- */

/* Moves the beginning of a ledger over what one entry may drop. A change that the last copy has
 * lost is passed too, or all behind it would stay for ever. While a repair may bring it back, it
 * goes only with a later one. */
static enum err pass_old(struct round *round, uint64_t bucket, uint64_t bytes_max,
                         struct cn_ledger *ledger)
{
    struct cn_core *core = round->core;
    struct cn_ledger passed = *ledger;
    for (unsigned i = 0; i < CN_DROPPED_MAX && passed.first < passed.next; i++) {
        struct wire_change change = {0};
        enum err err = cn_change_get(core, round->chain, bucket, passed.first, &change);
        if (err != ERR_OK && err != ERR_NOT_FOUND)
            return err;
        round->rows++;
        bool fits = passed.bytes <= bytes_max;
        if (err == ERR_OK && fits && change.time_ms + core->options.history_keep_ms > core->wall_ms)
            break;
        passed.first++;
        passed.bytes = passed.first == passed.next ? 0 : passed.bytes - cn_change_bytes(&change);
        if (err == ERR_OK || !fits || !round->chain->proof.is_lossy)
            *ledger = passed;
    }
    return ERR_OK;
}

static void order_ledger(struct round *round, uint64_t bucket, const struct cn_ledger *ledger,
                         uint32_t dropped, bool is_end)
{
    struct cn_admission note = {
        .update = {.kind = WIRE_ENTRY_NOTE,
                   .bucket = bucket,
                   .feed = {.first = ledger->first,
                            .next = ledger->next,
                            .bytes = ledger->bytes,
                            .dropped = dropped,
                            .is_end = is_end}},
    };
    cn_admit(round->core, round->chain, &note);
}

/* Drops the changes that are too old, and more until bytes_max are left. ERR_BUSY: not all yet. */
static enum err trim(struct round *round, uint64_t bucket, uint64_t bytes_max,
                     struct cn_ledger *ret_ledger)
{
    enum err err = cn_ledger_get(round->core, round->chain, bucket, UINT64_MAX, ret_ledger);
    while (err == ERR_OK && may_work(round)) {
        uint64_t first = ret_ledger->first;
        err = pass_old(round, bucket, bytes_max, ret_ledger);
        if (ret_ledger->first == first)
            return err;
        order_ledger(round, bucket, ret_ledger, (uint32_t)(ret_ledger->first - first), false);
    }
    return err == ERR_OK ? ERR_BUSY : err;
}

/* R144: such a feed is not trimmed until its lost changes are restored or given up. */
static bool is_feed_damaged(const struct cn_chain *chain, uint64_t bucket)
{
    uint64_t changes = cn_in_space(CN_SPACE_CHANGES, bucket);
    return !cn_losses_are_unbounded(chain) &&
           cn_losses_meet_buckets(chain, changes, changes, CN_PRESENT);
}

/* A ledger stays as long as its bucket: with numbers that began anew a cursor would be ambiguous.
 */
static enum err sweep_history(struct round *round, uint64_t bucket)
{
    const struct cn_bucket *known = cn_bucket(round->core, bucket);
    struct cn_sweep *sweep = round->chain->sweep;
    struct cn_ledger ledger;
    bool is_deleted = cn_bucket_is_deleted(round->core, bucket);
    bool is_ended = is_deleted || (known != NULL && known->history == 0);
    if (is_deleted)
        sweep->obeyed = 0;
    if (is_feed_damaged(round->chain, bucket))
        return ERR_OK;
    enum err err = trim(round, bucket, is_ended ? 0 : UINT64_MAX, &ledger);
    if (err != ERR_OK)
        return err;
    if (is_deleted && ledger.first == ledger.next && ledger.next > 1)
        order_ledger(round, bucket, &ledger, 0, true);
    sweep->bytes += ledger.bytes;
    if (ledger.bytes > sweep->largest_bytes) {
        sweep->largest = bucket;
        sweep->largest_bytes = ledger.bytes;
    }
    return ERR_OK;
}

/* What is too much goes from the largest history: a busy bucket does not cut a quiet one short. */
static enum err trim_largest(struct round *round)
{
    const struct cn_sweep *sweep = round->chain->sweep;
    uint64_t bytes_max = round->core->options.history_bytes_max;
    uint64_t others = sweep->bytes - sweep->largest_bytes;
    struct cn_ledger ledger;
    if (sweep->bytes <= bytes_max)
        return ERR_OK;
    return trim(round, sweep->largest, others < bytes_max ? bytes_max - others : 0, &ledger);
}

/* ---- the walk ---- */

/* A holder that died has left its fences; the next one of that lock takes them away, or this. */
static void sweep_fence(struct round *round, const struct cn_object_key *key, struct kv_scan *rows)
{
    if (!cn_bucket_is_deleted(round->core, cn_without_space(key->bucket))) {
        struct cn_key next = key_of(round->chain, key->bucket + 1);
        kv_scan_seek(rows, cn_key_slice(&next));
        return;
    }
    round->chain->sweep->obeyed = 0;
    if (cn_index_key(round->core, round->chain, key->bucket, key->name, UINT64_MAX) == NULL) {
        struct cn_admission drop = {
            .update = {.kind = WIRE_ENTRY_DELETE, .bucket = key->bucket, .key = key->name},
        };
        cn_admit(round->core, round->chain, &drop);
    }
}

static enum err sweep_row(struct round *round, struct kv_scan *rows)
{
    struct cn_object_key key;
    if (!cn_object_key_decode(rows->key, &key) || key.name.length > BOUND_KEY_BYTES)
        return ERR_CORRUPT;
    round->chain->sweep->cursor = cn_key_object(round->chain->id, key.bucket, key.name);
    if (!may_work(round))
        return ERR_BUSY;
    round->rows++;
    /* Perhaps nobody asks this head for it: its holder may be dead, and an object goes with it. */
    if (cn_space_of(key.bucket) == CN_SPACE_LOCKS)
        return cn_lock_found(round->core, round->chain, cn_without_space(key.bucket), key.name);
    if (cn_space_of(key.bucket) == CN_SPACE_LEDGERS)
        return key.name.length == 8 ? sweep_history(round, bytes_get_u64(key.name.data))
                                    : ERR_CORRUPT;
    sweep_fence(round, &key, rows);
    return ERR_OK;
}

/* ERR_BUSY: it goes on in another round. */
static enum err walk(struct round *round)
{
    struct cn_key from = round->chain->sweep->cursor;
    struct cn_key end = key_of(round->chain, cn_in_space(CN_SPACE_CHANGES, 0));
    struct kv_scan rows =
        kv_scan_heads(&round->core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&end));
    while (kv_scan_next(&rows))
        rows.err = sweep_row(round, &rows);
    round->rows += SCAN_ROWS;
    enum err err = kv_scan_end(&rows);
    if (err != ERR_OK)
        return err;
    round->chain->sweep->cursor = end;
    return trim_largest(round);
}

static void sweep_chain(struct round *round)
{
    struct cn_core *core = round->core;
    struct cn_chain *chain = round->chain;
    if (chain->sweep == NULL) {
        /* Locks once in each epoch; and again where it costs little, for a store may hide rows. */
        bool has_locks = chain->sweep_us == 0 || CN_CLAIM_LEASES(chain)->by_hash.count < LEASES_FEW;
        chain->sweep = mem_calloc(1, sizeof *chain->sweep);
        chain->sweep->obeyed = core->map_version;
        chain->sweep->cursor =
            key_of(chain, cn_in_space(has_locks ? CN_SPACE_LOCKS : CN_SPACE_FENCES, 0));
    }
    enum err err = walk(round);
    chain->sweep_us = core->now_us + 1; /* behind all that are due */
    if (err == ERR_BUSY)
        return;
    if (err != ERR_OK)
        cn_unreadable(core, chain, true, err);
    else if (chain->sweep->obeyed != 0)
        CN_OBEDIENCE(chain)->sweep = chain->sweep->obeyed;
    mem_free(chain->sweep);
    chain->sweep = NULL;
    uint64_t pause_us = core->options.history_keep_ms * 1000 / 4;
    chain->sweep_us += pause_us < PAUSE_US ? pause_us : PAUSE_US;
}

/* With a map older than its row a head would take buckets for gone that are new (R37). Below the
 * write floor nobody can renew a lease (R6). */
static bool may_end_things(const struct cn_core *core, const struct cn_chain *chain)
{
    return cn_is_head(chain) && !chain->is_halted && !core->is_dead &&
           core->map_version >= chain->row.version &&
           chain->row.members_count >= chain->row.write_floor;
}

/* The one that has waited longest. Rows show all locks of a former head once what it left is
 * settled. */
static struct cn_chain *next_due(const struct cn_core *core)
{
    struct cn_chain *next = NULL;
    LIST_FOREACH (node, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        if (chain->sweep_us < (next != NULL ? next->sweep_us : core->now_us + 1) &&
            may_end_things(core, chain) && cn_may_admit_own(chain) &&
            chain->settled.lsn >= chain->inherited)
            next = chain;
    }
    return next;
}

void cn_sweep_round(struct cn_core *core)
{
    if (core->features < FEATURES_LOCKS)
        return;
    LIST_FOREACH (node, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        if (may_end_things(core, chain))
            cn_locks_expire(core, chain);
    }
    struct round round = {.core = core};
    uint64_t until_us = 0;
    while (round.rows < ROUND_ROWS && (round.chain = next_due(core)) != NULL) {
        if (until_us == 0)
            until_us = cn_read_until_us(core);
        sweep_chain(&round);
        if (cn_read_is_late(core, until_us))
            break;
    }
}
