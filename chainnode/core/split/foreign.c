#include "chainnode/core/split/foreign.h"

#include "base/bytes.h"
#include "base/kv_gap.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/objects/kept.h"
#include "chainnode/core/replica/heirs.h"
#include "chainnode/core/replica/lineage.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/rescue/preserve.h"
#include "chainnode/core/split/structs.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/write/admission.h"

/* At most 25,600 rows a second are looked at, and 6,400 deleted. */
enum { ROWS_AT_ONCE = 256, DELETED_AT_ONCE = 64, PAUSE_US = 10000, REST_US = 1000000, TRIES = 5 };

static const unsigned families[] = {CN_FAMILY_OBJECTS, CN_FAMILY_MULTI, CN_FAMILY_UPLOADS};

/* A commit in an epoch proves that every member has entered it (R7). Of a chain without this
 * process, only the map tells: it has had another epoch, and one of its members must be alive. */
static bool has_committed(const struct cn_core *core, const struct cn_chain *chain)
{
    if (chain->row.epoch == 0 || chain->is_halted)
        return false;
    if (cn_row_my_index(core, &chain->row) < 0)
        return cn_row_has_live_member(core, &chain->row);
    return cn_is_serving(chain) && chain->committed > chain->inherited;
}

/* Until the chains work that have these keys now, somebody may need the rows here again. */
static bool do_halves_serve(const struct cn_core *core, const struct cn_chain *chain)
{
    for (const struct cn_chain *heir = chain; (heir = cn_heir_next(core, chain, heir)) != NULL;)
        if (!has_committed(core, heir) || core->map_version < heir->row.version)
            return false;
    return core->map_version >= chain->row.version;
}

static bool may_have_foreign(const struct cn_core *core, const struct cn_chain *chain)
{
    return cn_is_head(chain) && !chain->is_halted && chain->row.splits > chain->pruned &&
           do_halves_serve(core, chain);
}

/* Who has applied this has applied the deletions before it. Once in each epoch: somebody may have
 * joined, and another chain may wait for a commit. True: there was something to tell. */
static bool tell_others(struct cn_core *core)
{
    bool has_told = false;
    LIST_FOREACH (node, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        if (!cn_is_head(chain) || chain->is_halted || chain->row.splits == 0 ||
            chain->row.splits != chain->pruned || chain->pruned_epoch == chain->epoch ||
            !cn_may_admit_own(chain))
            continue;
        struct cn_admission note = {
            .update = {.kind = WIRE_ENTRY_NOTE, .note.pruned_splits = chain->pruned},
        };
        chain->pruned_epoch = chain->epoch;
        cn_admit(core, chain, &note);
        has_told = true;
    }
    return has_told;
}

/* The next chain by number, round and round. */
static struct cn_chain *next_chain(const struct cn_core *core)
{
    struct cn_chain *first = NULL;
    struct cn_chain *next = NULL;
    LIST_FOREACH (node, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        if (!may_have_foreign(core, chain))
            continue;
        if (first == NULL || chain->id < first->id)
            first = chain;
        if (chain->id > CN_PRUNE(core)->chain && (next == NULL || chain->id < next->id))
            next = chain;
    }
    return next != NULL ? next : first;
}

/* Where the names lie that an order points at. */
struct names {
    struct cn_object_key object;
    struct cn_multi_key multi;
};

static void begin(struct cn_core *core, const struct cn_chain *chain)
{
    *CN_PRUNE(core) = (struct cn_prune){
        .chain = chain->id,
        .epoch = chain->epoch,
        .cursor = cn_key_chain(chain->id),
        .begun_lsn = chain->settled.lsn,
    };
}

/* Versions go one by one, and the row that shows the newest by itself. */
static bool order_for_object(struct slice key, struct cn_object_key *object,
                             struct cn_update *ret_update)
{
    if (!cn_object_key_decode(key, object))
        return false;
    if (!origin_is_none(object->ended)) {
        *ret_update = cn_drop_kept_of(object);
        return true;
    }
    ret_update->kind = object->is_version ? WIRE_ENTRY_REMOVE : WIRE_ENTRY_DELETE;
    ret_update->bucket = object->bucket;
    ret_update->key = object->name;
    ret_update->version_id = object->id;
    return true;
}

/* What deletes the row; false: it cannot be decoded. Parts go with their upload. */
static bool order_for(const struct cn_chain *chain, unsigned family, struct slice key,
                      struct slice value, struct names *names, struct cn_update *ret_update)
{
    *ret_update = (struct cn_update){.chain = chain->id, .kind = WIRE_ENTRY_NOTE};
    struct cn_multi_key *multi = &names->multi;
    if (family == CN_FAMILY_OBJECTS)
        return order_for_object(key, &names->object, ret_update);
    if (family == CN_FAMILY_MULTI) {
        if (!cn_multi_key_decode(key, multi))
            return false;
        ret_update->kind = multi->number == 0 ? WIRE_ENTRY_CLOSE : WIRE_ENTRY_NOTE;
        ret_update->bucket = multi->bucket;
        ret_update->key = multi->name;
        if (multi->number == 0)
            ret_update->close.multi = multi->id;
        return true;
    }
    struct cn_upload_row row;
    if (key.length != 20 || !cn_upload_row_decode(value, &row))
        return false;
    ret_update->kind = WIRE_ENTRY_ABORT;
    ret_update->bucket = row.bucket;
    ret_update->key = row.key;
    ret_update->abort.upload = id128_get(key.data + 4);
    return true;
}

/* Such entries have no index. A second one would take the record from the content sum again. */
static bool is_being_dropped(const struct cn_chain *chain, const struct cn_update *drop)
{
    for (uint64_t lsn = chain->settled.lsn + 1; lsn <= chain->applied.lsn; lsn++) {
        const struct cn_update *other = &cn_entry_at(chain, lsn)->update;
        if (other->kind == WIRE_ENTRY_DROP_KEPT && slice_equal(other->key, drop->key) &&
            origin_compare(other->drop_kept.ended, drop->drop_kept.ended) == 0 &&
            origin_compare(other->drop_kept.id, drop->drop_kept.id) == 0)
            return true;
    }
    return false;
}

static bool is_under_way(const struct cn_core *core, const struct cn_chain *chain,
                         const struct cn_update *update)
{
    if (update->kind == WIRE_ENTRY_DROP_KEPT)
        return is_being_dropped(chain, update);
    if (update->kind == WIRE_ENTRY_ABORT)
        return cn_index_upload(core, chain, update->abort.upload, UINT64_MAX) != NULL;
    if (update->kind == WIRE_ENTRY_CLOSE) {
        const struct cn_multi_name name = cn_update_multi_name(update);
        return cn_index_multi(core, chain, &name, UINT64_MAX) != NULL;
    }
    if (update->kind == WIRE_ENTRY_REMOVE)
        return cn_index_version(core, chain, update->bucket, update->key, update->version_id,
                                UINT64_MAX) != NULL;
    return cn_index_key(core, chain, update->bucket, update->key, UINT64_MAX) != NULL;
}

/* False at the end of the family. */
static bool look(struct cn_core *core, struct cn_chain *chain, enum err *err)
{
    struct cn_prune *prune = CN_PRUNE(core);
    unsigned family = families[prune->step];
    struct cn_key end = cn_key_chain(chain->id + 1);
    struct kv_scan rows =
        kv_scan_heads(&core->kv, family, cn_key_slice(&prune->cursor), cn_key_slice(&end));
    unsigned deleted = 0;
    unsigned seen = 0;
    while (seen < ROWS_AT_ONCE && deleted < DELETED_AT_ONCE && cn_may_admit_own(chain) &&
           kv_scan_next(&rows)) {
        struct names names;
        struct cn_admission admission = {0};
        if (rows.key.length > sizeof prune->cursor.bytes ||
            !order_for(chain, family, rows.key, rows.value, &names, &admission.update)) {
            rows.err = ERR_CORRUPT;
            break;
        }
        cn_key_set(&prune->cursor, rows.key);
        seen++;
        prune->seen += cn_is_summed(family) ? 1 : 0;
        if (admission.update.kind == WIRE_ENTRY_NOTE ||
            cn_has_key(core, chain, admission.update.bucket, admission.update.key))
            continue;
        prune->has_found = true;
        if (!cn_preserve(core, chain)) /* R62: a restart of its heir may have lost the record */
            break;
        if (is_under_way(core, chain, &admission.update))
            continue;
        cn_admit(core, chain, &admission);
        deleted++;
    }
    bool is_end = seen < ROWS_AT_ONCE && deleted < DELETED_AT_ONCE && cn_may_admit_own(chain);
    *err = kv_scan_end(&rows);
    if (is_end && *err == ERR_OK && chain->content.is_relative) {
        struct kv_gap_key next;
        kv_gap_key_after(cn_key_slice(&prune->cursor), &next);
        if (kv_gap_is_hidden(&core->kv, family, kv_gap_key_slice(&next), cn_key_slice(&end)))
            prune->has_skipped = true;
    }
    return !is_end;
}

/* A store may take damage for the end of its rows, and the walk has found nothing in what it saw.
 * How many rows there are is known for sure only while no entry is applied; a chain that never
 * rests has to do with about that many. */
static bool has_seen_all(const struct cn_prune *prune, struct cn_chain *chain)
{
    uint64_t changes = chain->applied.lsn - prune->begun_lsn;
    if (prune->has_skipped || chain->content.is_relative)
        return !prune->has_skipped;
    return prune->seen + changes >= chain->content.sum.rows &&
           (changes == 0 || ++chain->prune_tries >= TRIES);
}

void cn_foreign_tick(struct cn_core *core)
{
    struct cn_prune *prune = CN_PRUNE(core);
    if (cn_foreign_due_us(core) > core->now_us)
        return;
    prune->due_us = core->now_us + PAUSE_US;
    struct cn_chain *chain = prune->epoch == 0 ? NULL : cn_chain_get(core, prune->chain);
    if (chain == NULL || !may_have_foreign(core, chain) || chain->epoch != prune->epoch) {
        chain = next_chain(core);
        prune->epoch = 0;
        if (!tell_others(core))
            prune->due_us = core->now_us + REST_US;
        if (chain == NULL)
            return;
        begin(core, chain);
    }
    enum err err;
    if (look(core, chain, &err))
        return;
    if (err != ERR_OK) {
        cn_unreadable(core, chain, true, err);
        prune->epoch = 0;
        prune->due_us = core->now_us + REST_US;
        return;
    }
    prune->cursor = cn_key_chain(chain->id);
    if (++prune->step < ARRAY_COUNT(families))
        return;
    /* Deletions may fail with this head: only a walk that finds nothing is the last. */
    bool is_last = !prune->has_found && has_seen_all(prune, chain);
    if (is_last) {
        CN_RESCUE(core)->is_look_due = true;
        chain->pruned = chain->row.splits;
        chain->prune_tries = 0;
        TRACE(&core->options.trace,
              "chain %u epoch %llu: no row is left of the keys that it gave "
              "away",
              chain->id, (unsigned long long)chain->epoch);
    }
    prune->epoch = 0;
    prune->due_us = core->now_us + (is_last ? PAUSE_US : REST_US);
}

/* A cluster that was never split has none. */
uint64_t cn_foreign_due_us(const struct cn_core *core)
{
    return core->chains_founded == 0 ? UINT64_MAX : CN_PRUNE(core)->due_us;
}
