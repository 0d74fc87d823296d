#include "chainnode/core/snapshot/collect.h"

#include "base/features.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/objects/cuts.h"
#include "chainnode/core/objects/kept.h"
#include "chainnode/core/objects/lossy_scan.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/value_owner.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/replica/snapshot_catalog.h"
#include "chainnode/core/snapshot/cut.h"
#include "chainnode/core/snapshot/structs.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/read_time.h"
#include "chainnode/core/write/admission.h"

/* Work is counted in records read. A node reads up to 100,000 a second, or deletes 11,000. */
enum { ROUND_WORK = 1024, DROP_WORK = 8, SCAN_WORK = 32, PAUSE_US = 10000, REST_US = 100000 };

struct round {
    struct cn_core *core;
    struct cn_chain *chain; /* whose turn it is */
    struct cn_collection *pass;
    struct cn_snapshot_losses losses; /* of that chain */
    unsigned work;
    uint64_t until_us;
    bool is_late;
};

static struct cn_key start_of(const struct cn_chain *chain, uint64_t range)
{
    return cn_key_object(chain->id, range, slice_of(NULL, 0));
}

static bool is_over(const struct round *round)
{
    return round->work >= ROUND_WORK || round->is_late;
}

static void check_time(struct round *round)
{
    round->is_late = round->is_late || cn_read_is_late(round->core, round->until_us);
}

static bool may_work(const struct round *round)
{
    return !is_over(round) && round->pass->is_running &&
           round->chain->settled.lsn >= round->pass->wait_lsn &&
           cn_may_change_cuts(round->core, round->chain);
}

static void end_bucket(struct cn_collection *pass)
{
    pass->bucket++;
    pass->cursor.length = 0;
}

/* ---- the kept records of one bucket ---- */

/* R177: a chain that was restarted from an incomplete replica may have a kept record as it was
 * before a restore took its chunks. ERR_BUSY: the stored records cannot tell yet. */
static enum err find_later_owner(struct round *round, const struct cn_object_key *key,
                                 const struct cn_object_state *kept, bool *ret_may_exist)
{
    struct cn_core *core = round->core;
    const struct cn_chain *chain = round->chain;
    if (chain->row.restarts_count == 0 || core->features < FEATURES_TAKEOVER ||
        (kept->kind & CN_VERSION_SHOWN) != 0 || !cn_value_has_chunks(kept) ||
        cn_losses_bar_name(chain, key->bucket, key->name) /* no drop is admitted */ ||
        PLANTED(R177_FORMER_OWNER_RELEASES))
        return ERR_OK;
    round->work += SCAN_WORK;
    if (cn_index_has_takeover(core, chain, key->bucket, key->name, UINT64_MAX)) {
        round->pass->wait_lsn = chain->applied.lsn;
        return ERR_BUSY;
    }
    struct cn_value_owner owner;
    enum err err =
        cn_value_owner_find(core, chain, key->bucket, key->name, kept, key->ended, &owner);
    round->work += owner.records;
    /* A search that stops at its limit proves nothing. */
    *ret_may_exist = origin_compare(owner.state.version, kept->version) > 0 || err == ERR_TOO_LARGE;
    cn_object_state_release(&owner.state);
    return err == ERR_TOO_LARGE ? ERR_OK : err;
}

static enum err visit(struct round *round, const struct cn_cut_list *list,
                      const struct kv_scan *records)
{
    struct cn_object_key key;
    struct cn_object_state kept;
    if (!cn_object_key_decode(records->key, &key) ||
        !cn_object_state_of_row(buf_copy(records->value), &kept))
        return ERR_CORRUPT;
    bool is_last = (kept.kind & CN_VERSION_SHOWN) == 0 && !PLANTED(R92_OWNER_DROPPED_EARLY);
    bool is_needed = cn_cut_list_has_between(list, cn_needed_from(&kept, is_last), key.ended);
    /* split/foreign.c deletes those of keys that the chain has given away. */
    bool stays = is_needed || !cn_has_key(round->core, round->chain, key.bucket, key.name);
    bool spares_chunks = false;
    enum err err = stays ? ERR_OK : find_later_owner(round, &key, &kept, &spares_chunks);
    cn_object_state_release(&kept);
    round->work++;
    if (stays || err != ERR_OK)
        return err;
    struct cn_admission drop = {.update = cn_drop_kept_of(&key)};
    drop.update.drop_kept.spares_chunks = spares_chunks;
    cn_admit(round->core, round->chain, &drop);
    round->work += DROP_WORK;
    return ERR_OK;
}

/* ERR_BUSY: it goes on at the cursor in another round. */
static enum err walk(struct round *round, const struct cn_cut_list *list)
{
    struct cn_collection *pass = round->pass;
    struct cn_key from = pass->cursor;
    struct cn_key to = start_of(round->chain, cn_kept_bucket(pass->bucket) + 1);
    struct kv_scan records =
        kv_scan_heads(&round->core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    while (kv_scan_next(&records)) {
        if (records.key.length > sizeof pass->cursor.bytes) {
            records.err = ERR_CORRUPT;
            break;
        }
        cn_key_set(&pass->cursor, records.key);
        records.err = may_work(round) ? visit(round, list, &records) : ERR_BUSY;
        check_time(round);
    }
    return kv_scan_end(&records);
}

static void continue_bucket(struct round *round, struct cn_cut_list *list)
{
    enum err err = walk(round, list);
    if (err == ERR_BUSY)
        return;
    if (err != ERR_OK) {
        cn_unreadable(round->core, round->chain, true, err);
        return;
    }
    if (list->has_garbage) {
        list->has_garbage = false;
        cn_cuts_order(round->core, round->chain, round->pass->bucket, list);
    }
    end_bucket(round->pass);
}

static void begin_bucket(struct round *round, struct cn_cut_list *list)
{
    struct cn_collection *pass = round->pass;
    uint32_t left = 0;
    for (uint32_t i = 0; i < list->count; i++)
        if (!cn_snapshot_is_deleted(round->core, list->cuts[i].snapshot))
            list->cuts[left++] = list->cuts[i];
    round->work += list->count / SCAN_WORK;
    if (left < list->count) {
        list->count = left;
        list->has_garbage = !PLANTED(R92_GARBAGE_NOT_FLAGGED);
        cn_cuts_order(round->core, round->chain, pass->bucket, list);
    } else if (!list->has_garbage &&
               (left > 0 || cn_bucket_has_snapshots(round->core, pass->bucket))) {
        end_bucket(pass);
        return;
    }
    pass->cursor = start_of(round->chain, cn_kept_bucket(pass->bucket));
    pass->wait_lsn = round->chain->applied.lsn; /* earlier entries still keep for those cuts */
}

/* ---- the buckets of one chain ---- */

/* Lowers *next to the first bucket, from that of the pass on, with a record in `space`. */
static enum err find_bucket(const struct round *round, uint64_t space, uint64_t *next)
{
    struct cn_key from = start_of(round->chain, space | round->pass->bucket);
    struct cn_key to = start_of(round->chain, space | *next);
    struct cn_lossy_scan records = cn_lossy_scan_begin(
        &round->core->kv, &round->losses, CN_CUT_TO_COME, cn_key_slice(&from), cn_key_slice(&to));
    struct cn_object_key key;
    if (cn_lossy_scan_next(&records)) {
        if (cn_object_key_decode(records.key, &key))
            *next = cn_without_space(key.bucket);
        else
            records.err = ERR_CORRUPT;
    }
    return cn_lossy_scan_end(&records);
}

/* Kept records without a list are left if an operator has given up a lost list (R64). */
static bool next_bucket(struct round *round)
{
    const uint64_t none = ((uint64_t)1 << CN_SPACE_SHIFT) - 1;
    uint64_t next = none;
    enum err err = find_bucket(round, cn_in_space(CN_SPACE_CUTS, 0), &next);
    if (err == ERR_OK && next > round->pass->bucket)
        err = find_bucket(round, cn_kept_bucket(0), &next);
    if (err != ERR_OK) {
        cn_unreadable(round->core, round->chain, true, err);
        return false;
    }
    round->pass->bucket = next;
    round->pass->is_running = next != none;
    return round->pass->is_running;
}

/* Such a bucket waits for the pass that follows the end of the loss (R140). */
static bool is_in_open_loss(const struct round *round)
{
    uint64_t bucket = round->pass->bucket;
    return cn_snapshot_losses_meet_cuts(&round->losses, CN_CUT_TO_COME, bucket) ||
           cn_snapshot_losses_meet(&round->losses, CN_CUT_TO_COME,
                                   start_of(round->chain, cn_kept_bucket(bucket)),
                                   start_of(round->chain, cn_kept_bucket(bucket) + 1));
}

static void take_step(struct round *round)
{
    bool is_in_bucket = round->pass->cursor.length > 0;
    round->work += SCAN_WORK;
    if (!is_in_bucket && !next_bucket(round))
        return;
    if (round->losses.count > 0 && is_in_open_loss(round)) {
        end_bucket(round->pass);
        return;
    }
    struct cn_cut_list list;
    enum err err = cn_cuts_read(round->core, round->chain, round->pass->bucket, &list);
    if (err != ERR_OK)
        cn_unreadable(round->core, round->chain, true, err);
    else if (is_in_bucket)
        continue_bucket(round, &list);
    else
        begin_bucket(round, &list);
    cn_cut_list_release(&list);
}

/* A pass first waits for all earlier entries, so that no record is dropped twice. */
static void take_turn(struct round *round, struct cn_chain *chain)
{
    if (CN_CUTS(chain)->collection == NULL)
        CN_CUTS(chain)->collection = mem_calloc(1, sizeof *CN_CUTS(chain)->collection);
    round->chain = chain;
    round->pass = CN_CUTS(chain)->collection;
    if (!round->pass->is_running)
        *round->pass = (struct cn_collection){.deletions = CN_CATALOG(round->core)->deletions,
                                              .losses = cn_snapshot_losses_digest(chain),
                                              .is_running = true,
                                              .wait_lsn = chain->applied.lsn};
    round->losses = cn_snapshot_losses_of(chain);
    while (may_work(round)) {
        take_step(round);
        check_time(round);
    }
    cn_snapshot_losses_release(&round->losses);
    round->work += SCAN_WORK;
}

/* ---- the chains of this node ---- */

static bool has_work(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_collection *pass = CN_CUTS(chain)->collection;
    if (!cn_may_change_cuts(core, chain))
        return false;
    if (pass != NULL && pass->is_running)
        return chain->settled.lsn >= pass->wait_lsn;
    return pass == NULL || pass->deletions != CN_CATALOG(core)->deletions ||
           pass->losses != cn_snapshot_losses_digest(chain);
}

bool cn_collection_is_done(const struct cn_core *core, const struct cn_chain *chain)
{
    const struct cn_collection *pass = CN_CUTS(chain)->collection;
    return pass != NULL && !pass->is_running && pass->deletions == CN_CATALOG(core)->deletions &&
           !cn_losses_are_open(chain);
}

/* Chains take turns in the order of their numbers. */
static struct cn_chain *next_chain(const struct cn_core *core)
{
    uint32_t first = CN_SNAPSHOTS(core)->collect_chain + 1;
    struct cn_chain *next = NULL;
    LIST_FOREACH (node, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        if ((next == NULL || chain->id - first < next->id - first) && has_work(core, chain))
            next = chain;
    }
    return next;
}

void cn_collect_tick(struct cn_core *core)
{
    struct cn_snapshots *snapshots = CN_SNAPSHOTS(core);
    if (core->now_us < snapshots->collect_us || core->features < FEATURES_SNAPSHOTS)
        return;
    struct round round = {.core = core};
    struct cn_chain *chain;
    snapshots->is_collecting = false;
    while (!is_over(&round) && (chain = next_chain(core)) != NULL) {
        if (round.until_us == 0)
            round.until_us = cn_read_until_us(core);
        snapshots->collect_chain = chain->id;
        take_turn(&round, chain);
        if (round.pass->is_running || is_over(&round))
            snapshots->is_collecting = true;
    }
    snapshots->collect_us = round.is_late
                                ? cn_read_resume_us(core, round.until_us)
                                : core->now_us + (snapshots->is_collecting ? PAUSE_US : REST_US);
}

/* An idle collector wakes nobody: the ticks for heartbeats are frequent enough. */
uint64_t cn_collect_due_us(const struct cn_core *core)
{
    return CN_SNAPSHOTS(core)->is_collecting ? CN_SNAPSHOTS(core)->collect_us : UINT64_MAX;
}
