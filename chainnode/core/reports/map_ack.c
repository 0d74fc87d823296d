#include "chainnode/core/reports/map_ack.h"

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/replica/structs.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/spaces.h"
#include "chainnode/core/write/structs.h"

enum { FOREIGN_PASSED_MAX = 1024 };

/* R175: the count of a key's users has to find it. */
static bool needs_blocked_key(const struct cn_core *core, const struct cn_update *update)
{
    if (update->kind == WIRE_ENTRY_OPEN)
        return blocked_keys_cover(CN_WRITERS(core)->blocked_keys, update->open.meta);
    return update->kind == WIRE_ENTRY_PUT &&
           blocked_keys_cover(CN_WRITERS(core)->blocked_keys, update->put.value.meta);
}

/* Of an entry that was admitted under an older map, and is not settled. */
static bool holds_back(const struct cn_core *core, const struct cn_chain *chain,
                       const struct cn_update *update)
{
    bool is_lock = cn_space_of(update->bucket) == CN_SPACE_LOCKS;
    const struct cn_bucket *bucket =
        cn_bucket(core, is_lock ? cn_without_space(update->bucket) : update->bucket);
    if (bucket == NULL)
        return false;
    bool is_deleting = bucket->state == WIRE_BUCKET_DELETING;
    if (is_lock)
        return is_deleting; /* R37: locks are read from stored records */
    bool has_version = cn_update_has_version(update);
    /* R54: vacancies are read from rows. */
    if (is_deleting && bucket->has_object_lock && has_version && update->session != 0)
        return true;
    if (update->origin.lsn <= chain->committed)
        return false;
    if (needs_blocked_key(core, update) && !PLANTED(R175_ACKNOWLEDGED_EARLY))
        return true;
    /* R37: the listing that decides a deletion has to find every put and every delete marker. */
    bool is_adding = cn_update_has(update, CN_ADDS_OBJECT) || cn_update_makes_marker(update);
    if (is_deleting && is_adding && !PLANTED(R37_UNDECIDED_ACKNOWLEDGED))
        return true;
    /* R56: so has that of a new watcher every change that no history has. Of a head's own entries
     * only the end of an ephemeral object is one. */
    bool is_change = update->kind == WIRE_ENTRY_DELETE
                         ? cn_has_key(core, chain, update->bucket, update->key)
                         : update->session != 0 && (is_adding || has_version);
    return bucket->history != 0 && is_change && update->feed.change == WIRE_CHANGE_NONE;
}

/* R37, R56: a listing waits for an intent, but only once that is committed. */
static bool has_uncommitted_intent(const struct cn_core *core, const struct cn_chain *chain)
{
    LIST_FOREACH (node, &chain->txns.all) {
        const struct cn_txn *txn = CONTAINER_OF(node, struct cn_txn, node);
        if (txn->lsn <= chain->committed || txn->map_version == core->map_version)
            continue;
        for (uint32_t i = 0; i < txn->record.parts_count; i++) {
            const struct cn_bucket *bucket = cn_bucket(core, txn->record.parts[i].bucket);
            if (blocked_keys_cover(CN_WRITERS(core)->blocked_keys, txn->record.parts[i].value.meta))
                return true;
            if (bucket != NULL &&
                (bucket->state == WIRE_BUCKET_DELETING || bucket->history > txn->map_version))
                return !PLANTED(R81_DELETION_ACKNOWLEDGED);
        }
    }
    return false;
}

/* R184: the listing that decides a deletion does not wait for intents that only check a key. */
static bool checks_deleted_bucket(const struct cn_core *core, const struct cn_chain *chain)
{
    LIST_FOREACH (node, &chain->txns.all) {
        const struct cn_txn *txn = CONTAINER_OF(node, struct cn_txn, node);
        if (txn->outcome != CN_TXN_UNDECIDED && txn->lsn <= chain->committed)
            continue;
        for (uint32_t i = 0; txn->ended_lsn == 0 && i < txn->record.parts_count; i++) {
            const struct cn_txn_part *part = &txn->record.parts[i];
            if (part->action == WIRE_ACTION_CHECK &&
                cn_bucket_state(core, part->bucket, 0) == ERR_BUCKET_DELETING)
                return true;
        }
    }
    return false;
}

/* A log that is not loaded yet may hold such an intent. */
static bool awaits_checks(const struct cn_core *core)
{
    size_t cursor = 0;
    const struct cn_chain *chain;
    while ((chain = map_next(&core->chains, &cursor, NULL)) != NULL)
        if (cn_row_my_index(core, &chain->row) == 0 &&
            (chain->is_load_wanted || checks_deleted_bucket(core, chain)))
            return true;
    return false;
}

/* R148: the same heartbeat has to count the stale replicas that are ahead of the map's restarts. */
static bool awaits_rescue_look(const struct cn_core *core)
{
    size_t cursor = 0;
    const struct cn_chain *chain;
    while (CN_RESCUE(core)->is_look_due && (chain = map_next(&core->chains, &cursor, NULL)) != NULL)
        if (chain->row.restarts_count > 0)
            return true;
    return false;
}

static bool is_held_back(const struct cn_core *core)
{
    if (awaits_rescue_look(core))
        return true;
    if (core->buckets_deleting > 0 && awaits_checks(core) && !PLANTED(R184_CHECK_NOT_AWAITED))
        return true;
    LIST_FOREACH (node, &core->active) {
        const struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        if (!cn_is_head(chain))
            continue;
        if (has_uncommitted_intent(core, chain))
            return true;
        for (uint64_t lsn = chain->settled.lsn + 1; lsn <= chain->applied.lsn; lsn++)
            if (holds_back(core, chain, &cn_entry_at(chain, lsn)->update))
                return true;
    }
    return false;
}

/* ERR_OK: the chain has no version of the bucket. Rows that a split has given away are the other
 * half's to tell. */
static enum err look_for_versions(const struct cn_core *core, const struct cn_chain *chain,
                                  uint64_t bucket)
{
    uint64_t shadow = bucket | CN_SHADOW_BIT;
    struct cn_count_row counted = {0};
    if (!cn_is_head(chain) || cn_losses_meet_buckets(chain, bucket, bucket, CN_PRESENT) ||
        cn_losses_meet_buckets(chain, shadow, shadow, CN_PRESENT) ||
        cn_intents_hide_prefix(chain, bucket, slice_of(NULL, 0), UINT64_MAX))
        return ERR_BUCKET_NOT_EMPTY; /* for all that is known here */
    enum err err =
        CN_COUNTS(chain)->id == 0 ? ERR_OK : cn_counts_newest(core, chain, shadow, &counted);
    if (err != ERR_OK)
        return err;
    struct kv_scan rows = cn_scan_bucket(&core->kv, chain->id, shadow);
    uint64_t passed = 0;
    while (kv_scan_next(&rows)) {
        struct cn_object_key key;
        if (!cn_object_key_decode(rows.key, &key) || cn_has_key(core, chain, bucket, key.name) ||
            ++passed > FOREIGN_PASSED_MAX)
            rows.err = ERR_BUCKET_NOT_EMPTY;
    }
    err = kv_scan_end(&rows);
    return err == ERR_OK && passed < counted.rows ? ERR_BUCKET_NOT_EMPTY : err; /* R46 */
}

/* ERR_OK: the chain has no claim to a lock of the bucket, reserved ones aside. */
static enum err look_for_locks(const struct cn_core *core, const struct cn_chain *chain,
                               uint64_t bucket)
{
    uint64_t space = cn_in_space(CN_SPACE_LOCKS, bucket);
    struct cn_count_row counted = {0};
    enum err err =
        CN_COUNTS(chain)->id == 0 ? ERR_OK : cn_counts_newest(core, chain, space, &counted);
    if (err != ERR_OK || (CN_COUNTS(chain)->id != 0 && counted.rows == 0))
        return err;
    struct kv_scan rows = cn_scan_bucket(&core->kv, chain->id, space);
    uint64_t passed = 0;
    while (kv_scan_next(&rows)) {
        struct cn_object_key key;
        if (!cn_object_key_decode(rows.key, &key) || ++passed > FOREIGN_PASSED_MAX ||
            (cn_has_key(core, chain, bucket, key.name) &&
             !slice_starts_with(key.name, slice_of_text(WIRE_RESERVED_LOCKS))))
            rows.err = ERR_BUCKET_NOT_EMPTY;
    }
    err = kv_scan_end(&rows);
    return err == ERR_OK && passed < counted.rows ? ERR_BUCKET_NOT_EMPTY : err; /* R46 */
}

static bool is_locked(struct cn_core *core, uint64_t bucket)
{
    size_t cursor = 0;
    struct cn_chain *chain;
    while ((chain = map_next(&core->chains, &cursor, NULL)) != NULL) {
        if (cn_row_my_index(core, &chain->row) != 0)
            continue;
        if (chain->is_load_wanted)
            return true; /* its log is not loaded yet, and may hold a claim */
        enum err err = look_for_locks(core, chain, bucket);
        if (err != ERR_OK && err != ERR_BUCKET_NOT_EMPTY)
            cn_unreadable(core, chain, true, err);
        if (err != ERR_OK)
            return true;
    }
    return false;
}

static void report_locked(struct cn_core *core, struct wire_heartbeat *beat)
{
    struct wire_vacancy *locked = cn_arena_alloc(core, core->buckets_deleting * sizeof *locked);
    size_t cursor = 0;
    const struct cn_bucket *bucket;
    while (beat->locked_count < BOUND_VACANCIES &&
           (bucket = map_next(&core->buckets, &cursor, NULL)) != NULL)
        if (bucket->state == WIRE_BUCKET_DELETING && is_locked(core, bucket->bucket))
            locked[beat->locked_count++].bucket = bucket->bucket;
    beat->locked = locked;
}

/* In all chains that name this node first, whether it has entered them or not. */
static bool is_vacant(struct cn_core *core, uint64_t bucket)
{
    size_t cursor = 0;
    struct cn_chain *chain;
    while ((chain = map_next(&core->chains, &cursor, NULL)) != NULL) {
        if (cn_row_my_index(core, &chain->row) != 0)
            continue;
        enum err err = look_for_versions(core, chain, bucket);
        if (err != ERR_OK && err != ERR_BUCKET_NOT_EMPTY)
            cn_unreadable(core, chain, true, err);
        if (err != ERR_OK)
            return PLANTED(R54_VACANT_UNSEEN);
    }
    return true;
}

void cn_map_acknowledge(struct cn_core *core, struct wire_heartbeat *beat)
{
    if (core->map_version_reported != core->map_version && !is_held_back(core))
        core->map_version_reported = core->map_version;
    beat->map_version = core->map_version_reported;
    if (core->buckets_deleting == 0)
        return;
    struct wire_vacancy *vacancies =
        cn_arena_alloc(core, core->buckets_deleting * sizeof *vacancies);
    size_t cursor = 0;
    const struct cn_bucket *bucket;
    while (beat->vacancies_count < BOUND_VACANCIES &&
           (bucket = map_next(&core->buckets, &cursor, NULL)) != NULL)
        if (bucket->state == WIRE_BUCKET_DELETING && bucket->has_object_lock &&
            is_vacant(core, bucket->bucket))
            vacancies[beat->vacancies_count++].bucket = bucket->bucket;
    beat->vacancies = vacancies;
    report_locked(core, beat);
}
