#include "chainnode/core/read/snapshot_read.h"

#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/objects/cuts.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/read/read_version.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/replica/snapshot_catalog.h"
#include "chainnode/core/state/state.h"
#include "wire/version_id.h"

uint64_t cn_snapshot_broken_epoch(const struct cn_chain *chain, struct origin cut)
{
    for (uint32_t i = 0; i < chain->row.restarts_count; i++) {
        const struct wire_restart *restart = &chain->row.restarts[i];
        if (restart->epoch > cut.epoch && origin_is_none(restart->position) &&
            !PLANTED(R90_RESTART_IGNORED))
            return restart->epoch;
    }
    return 0;
}

enum err cn_snapshot_find(struct cn_core *core, struct cn_chain *chain, uint64_t bucket,
                          uint64_t snapshot, uint64_t map_version,
                          struct cn_snapshot_place *ret_place)
{
    enum err err = cn_snapshot_state(core, bucket, snapshot, map_version);
    if (err != ERR_OK)
        return err;
    struct cn_cut_list list;
    err = cn_cuts_read(core, chain, bucket, &list);
    struct origin cut = cn_cut_list_find(&list, snapshot);
    cn_cut_list_release(&list);
    if (err != ERR_OK) {
        if (!chain->proof.is_lossy)
            cn_unreadable(core, chain, true, err);
        return cn_is_replaced(chain) ? ERR_NOT_READY : err;
    }
    if (origin_is_none(cut)) /* lost by a restart, or the head knows of the deletion already */
        return chain->row.restarts_count > 0 ? ERR_CORRUPT : ERR_NO_BUCKET;
    *ret_place = (struct cn_snapshot_place){cut, cn_snapshot_broken_epoch(chain, cut)};
    bool is_stored = origin_compare(cut, chain->settled) <= 0 || PLANTED(R90_READ_BEFORE_STORED);
    return is_stored || ret_place->broken_epoch != 0 ? ERR_OK : ERR_NOT_READY;
}

const char *cn_snapshot_error_text(enum err err)
{
    if (err == ERR_NO_BUCKET)
        return "the snapshot was deleted; `catena snapshot ls` lists those that exist";
    if (err == ERR_CORRUPT)
        return "part of the snapshot is corrupt, or was lost when its chain was restarted; see "
               "`catena admin damaged` and `catena admin set-aside`";
    return NULL;
}

/* The record under `key`, if it was written before the cut. */
static enum err read_record(struct cn_core *core, const struct cn_key *key, struct origin cut,
                            bool want_value, struct cn_object_state *ret_state)
{
    struct buf *record = NULL;
    enum err err = ERR_OK;
    if (want_value)
        err = kv_get(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(key), &record);
    if (!want_value || err == ERR_CORRUPT)
        err = cn_object_head_get(&core->kv, cn_key_slice(key), &record);
    if (record == NULL)
        return err;
    if (!cn_object_state_of_row(record, ret_state))
        return ERR_CORRUPT;
    if (origin_compare(ret_state->version, cut) > 0)
        cn_object_state_release(ret_state);
    return ERR_OK;
}

/* Replaces the key of a current record by that of its first kept record which ended after the cut,
 * or by an empty one. A broken chain vouches only for what it had kept before its restart. */
static enum err find_kept(struct cn_core *core, const struct cn_snapshot_place *place,
                          struct cn_key *key)
{
    struct origin first = PLANTED(R90_ENDED_RECORD_SHOWN) ? (struct origin){0} : place->cut;
    struct origin end =
        place->broken_epoch == 0 ? CN_ENDED_LAST : (struct origin){place->broken_epoch, 0};
    struct cn_key from = cn_key_kept(cn_key_slice(key), first);
    struct cn_key to = cn_key_kept(cn_key_slice(key), end);
    struct kv_scan records =
        kv_scan_heads(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    key->length = 0;
    if (kv_scan_next(&records)) {
        if (records.key.length == from.length) {
            memcpy(key->bytes, records.key.data, from.length);
            key->length = from.length;
        } else {
            records.err = ERR_CORRUPT;
        }
    }
    return kv_scan_end(&records);
}

/* The current record comes first, so that one which a batch moves in between is not missed. */
static enum err look_up(struct cn_core *core, const struct cn_snapshot_place *place,
                        bool want_value, struct cn_key *key, struct cn_object_state *ret_state)
{
    enum err err = ERR_OK;
    if (place->broken_epoch == 0)
        err = read_record(core, key, place->cut, want_value, ret_state);
    if (ret_state->exists)
        return ERR_OK;
    enum err kept_err = find_kept(core, place, key);
    if (kept_err == ERR_OK && key->length > 0)
        kept_err = read_record(core, key, place->cut, want_value, ret_state);
    return ret_state->exists || err == ERR_OK ? kept_err : err;
}

enum err cn_snapshot_get(struct cn_core *core, const struct cn_chain *chain,
                         const struct wire_get *get, const struct cn_snapshot_place *place,
                         struct cn_object_state *ret_state, struct cn_key *ret_key)
{
    bool is_by_id = cn_read_wants_version(get);
    enum err err = ERR_OK;
    *ret_state = (struct cn_object_state){0};
    if (is_by_id) {
        *ret_key = cn_key_version(chain->id, get->bucket, get->key, get->id);
        err = look_up(core, place, get->want_value, ret_key, ret_state);
    }
    /* An object from before versioning is the null version, and has only the key's record. */
    if (err == ERR_OK && !ret_state->exists && (!is_by_id || wire_id_is_null(get->id))) {
        *ret_key = cn_key_object(chain->id, get->bucket, get->key);
        err = look_up(core, place, get->want_value, ret_key, ret_state);
        if (is_by_id && (ret_state->kind & CN_VERSION_HAS) != 0)
            cn_object_state_release(ret_state);
    }
    return err == ERR_OK && !ret_state->exists && place->broken_epoch != 0 ? ERR_NOT_FOUND : err;
}
