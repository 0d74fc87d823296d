#include "chainnode/core/sweep.h"

#include "base/features.h"
#include "chainnode/core/admission.h"
#include "chainnode/core/history.h"
#include "chainnode/core/index.h"
#include "chainnode/core/map.h"
#include "chainnode/core/recv_lock.h"
#include "chainnode/core/rotten.h"
#include "chainnode/core/rows_codec.h"
#include "chainnode/core/rows_version.h"
#include "chainnode/core/spaces.h"
#include "chainnode/core/state.h"

enum {
    ROUND_WORK = 16, /* chains looked through, and entries ordered: 40,000 changes a second */
    LEASES_FEW = 64,
    PAUSE_US = 10000000,
};

struct sweep {
    struct cn_core *core;
    struct cn_chain *chain;
    unsigned work;    /* left in this round */
    uint64_t bytes;   /* of the chain's histories */
    uint64_t largest; /* the bucket with the most of them */
    uint64_t largest_bytes;
};

static bool may_work(const struct sweep *sweep)
{
    return sweep->work > 0 && !sweep->core->is_dead && cn_may_admit_own(sweep->chain);
}

static struct kv_scan scan_space(const struct sweep *sweep, enum cn_space space)
{
    struct slice none = slice_of(NULL, 0);
    struct cn_key from = cn_key_object(sweep->chain->id, cn_in_space(space, 0), none);
    struct cn_key to = cn_key_object(sweep->chain->id, cn_in_space(space + 1, 0), none);
    return kv_scan_begin(&sweep->core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&from),
                         cn_key_slice(&to));
}

/* Moves the beginning of a ledger over what one entry may drop. */
static enum err pass_old(struct sweep *sweep, uint64_t bucket, uint64_t bytes_max,
                         struct cn_ledger *ledger)
{
    struct cn_core *core = sweep->core;
    for (unsigned i = 0; i < CN_DROPPED_MAX && ledger->first < ledger->next; i++) {
        struct wire_change change;
        enum err err = cn_change_get(core, sweep->chain, bucket, ledger->first, &change);
        if (err != ERR_OK)
            return err;
        if (ledger->bytes <= bytes_max &&
            change.time_ms + core->options.history_keep_ms > core->wall_ms)
            break;
        ledger->first++;
        ledger->bytes -= cn_change_bytes(change.key);
    }
    return ERR_OK;
}

static void order_ledger(struct sweep *sweep, uint64_t bucket, const struct cn_ledger *ledger,
                         uint32_t dropped, uint8_t flags)
{
    struct cn_admission note = {
        .f = {.kind = WIRE_ENTRY_NOTE,
              .flags = flags,
              .bucket = bucket,
              .history_first = ledger->first,
              .history_next = ledger->next,
              .history_bytes = ledger->bytes,
              .history_dropped = dropped},
    };
    cn_admit(sweep->core, sweep->chain, &note);
    sweep->work--;
}

/* Drops the changes that are too old, and more until bytes_max are left. */
static enum err trim(struct sweep *sweep, uint64_t bucket, uint64_t bytes_max,
                     struct cn_ledger *ret_ledger)
{
    enum err err = cn_ledger_get(sweep->core, sweep->chain, bucket, UINT64_MAX, ret_ledger);
    while (err == ERR_OK && may_work(sweep)) {
        uint64_t first = ret_ledger->first;
        err = pass_old(sweep, bucket, bytes_max, ret_ledger);
        if (ret_ledger->first == first)
            break;
        order_ledger(sweep, bucket, ret_ledger, (uint32_t)(ret_ledger->first - first), 0);
    }
    return err;
}

/* A ledger stays as long as its bucket: with numbers that began anew a cursor would be ambiguous.
 */
static enum err sweep_history(struct sweep *sweep, uint64_t bucket)
{
    const struct cn_bucket *known = cn_bucket(sweep->core, bucket);
    struct cn_ledger ledger;
    enum err err =
        trim(sweep, bucket, known != NULL && known->history != 0 ? UINT64_MAX : 0, &ledger);
    if (err != ERR_OK)
        return err;
    if (known == NULL && ledger.first == ledger.next && ledger.next > 1 && may_work(sweep))
        order_ledger(sweep, bucket, &ledger, 0, WIRE_ENTRY_ENDS_HISTORY);
    sweep->bytes += ledger.bytes;
    if (ledger.bytes > sweep->largest_bytes) {
        sweep->largest = bucket;
        sweep->largest_bytes = ledger.bytes;
    }
    return ERR_OK;
}

/* What is too much goes from the largest history: a busy bucket does not cut a quiet one short. */
static enum err sweep_histories(struct sweep *sweep)
{
    struct kv_scan rows = scan_space(sweep, CN_SPACE_LEDGERS);
    while (may_work(sweep) && kv_scan_next(&rows)) {
        struct cn_object_key key;
        bool is_sound = cn_object_key_decode(rows.key, &key) && key.name.length == 8;
        rows.err = is_sound ? sweep_history(sweep, bytes_get_u64(key.name.data)) : ERR_CORRUPT;
    }
    enum err err = kv_scan_end(&rows);
    if (err != ERR_OK || sweep->bytes <= sweep->core->options.history_bytes_max)
        return err;
    uint64_t excess = sweep->bytes - sweep->core->options.history_bytes_max;
    struct cn_ledger ledger;
    return trim(sweep, sweep->largest,
                sweep->largest_bytes > excess ? sweep->largest_bytes - excess : 0, &ledger);
}

/* A holder that died has left its fences; the next one of that lock takes them away, or this. */
static enum err sweep_fences(struct sweep *sweep)
{
    struct kv_scan rows = scan_space(sweep, CN_SPACE_FENCES);
    while (may_work(sweep) && kv_scan_next(&rows)) {
        struct cn_object_key key;
        if (!cn_object_key_decode(rows.key, &key) || key.name.length > BOUND_KEY_BYTES) {
            rows.err = ERR_CORRUPT;
        } else if (cn_bucket(sweep->core, cn_without_space(key.bucket)) != NULL) {
            struct cn_key next = cn_key_object(sweep->chain->id, key.bucket + 1, slice_of(NULL, 0));
            kv_scan_seek(&rows, cn_key_slice(&next));
        } else if (cn_index_key(sweep->core, sweep->chain, key.bucket, key.name, UINT64_MAX) ==
                   NULL) {
            struct cn_admission drop = {
                .f = {.kind = WIRE_ENTRY_DELETE, .bucket = key.bucket, .key = key.name},
            };
            cn_admit(sweep->core, sweep->chain, &drop);
            sweep->work--;
        }
    }
    return kv_scan_end(&rows);
}

/* Locks that nobody has asked this head for: their holders may be dead, and objects go with them.
 */
static enum err find_locks(struct sweep *sweep)
{
    struct kv_scan rows = scan_space(sweep, CN_SPACE_LOCKS);
    while (kv_scan_next(&rows)) {
        struct cn_object_key key;
        bool is_sound = cn_object_key_decode(rows.key, &key) && key.name.length <= BOUND_KEY_BYTES;
        rows.err = is_sound ? cn_lock_found(sweep->core, sweep->chain, cn_without_space(key.bucket),
                                            key.name)
                            : ERR_CORRUPT;
    }
    return kv_scan_end(&rows);
}

static void sweep_chain(struct sweep *sweep)
{
    struct cn_core *core = sweep->core;
    struct cn_chain *chain = sweep->chain;
    /* First in each epoch; and again where it costs little, for a store may have hidden some. */
    bool is_searched = chain->sweep_us == 0 || chain->claim_leases.by_hash.count < LEASES_FEW;
    enum err err = is_searched ? find_locks(sweep) : ERR_OK;
    if (err == ERR_OK)
        err = sweep_histories(sweep);
    if (err == ERR_OK)
        err = sweep_fences(sweep);
    if (err != ERR_OK)
        cn_unreadable(core, chain, true, err);
    else if (!may_work(sweep))
        return; /* there may be more: in the next round */
    uint64_t pause_us = core->options.history_keep_ms * 1000 / 4;
    chain->sweep_us = core->now_us + (pause_us < PAUSE_US ? pause_us : PAUSE_US);
    sweep->work -= sweep->work > 0 ? 1 : 0;
}

void cn_sweep_round(struct cn_core *core)
{
    unsigned work = ROUND_WORK;
    if (core->features < FEATURES_LOCKS)
        return;
    LIST_FOREACH (node, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        /* With a map older than its row a head would take buckets for gone that are new (R37). */
        if (!cn_is_head(chain) || chain->is_halted || core->map_version < chain->row.version ||
            core->is_dead)
            continue;
        cn_locks_expire(core, chain);
        struct sweep sweep = {.core = core, .chain = chain, .work = work};
        /* Rows show all locks of the former head once what it left is settled. */
        if (chain->sweep_us <= core->now_us && chain->settled.lsn >= chain->inherited &&
            may_work(&sweep))
            sweep_chain(&sweep);
        work = sweep.work;
    }
}
