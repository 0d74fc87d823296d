#include "chainnode/core/read/snapshot_read.h"

#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/objects/cuts.h"
#include "chainnode/core/objects/lossy_scan.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/read/read_version.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/replica/snapshot_catalog.h"
#include "chainnode/core/state/state.h"
#include "wire/version_id.h"

enum err cn_snapshot_find(struct cn_core *core, struct cn_chain *chain, uint64_t bucket,
                          uint64_t snapshot, uint64_t map_version, struct origin *ret_cut)
{
    enum err err = cn_snapshot_state(core, bucket, snapshot, map_version);
    if (err != ERR_OK)
        return err;
    struct cn_cut_list list;
    err = cn_cuts_read(core, chain, bucket, &list);
    struct origin cut = cn_cut_list_find(&list, snapshot);
    cn_cut_list_release(&list);
    if (err != ERR_OK) {
        if (!cn_cuts_are_lost(chain, bucket))
            cn_unreadable(core, chain, true, err);
        return cn_is_replaced(chain) ? ERR_NOT_READY : err;
    }
    if (origin_is_none(cut)) /* it is lost, or the head knows of the deletion already */
        return cn_cuts_may_lack(chain, bucket) ? ERR_CORRUPT : ERR_NO_BUCKET;
    *ret_cut = cut;
    bool is_stored = origin_compare(cut, chain->settled) <= 0 || PLANTED(R90_READ_BEFORE_STORED);
    return is_stored ? ERR_OK : ERR_NOT_READY;
}

const char *cn_snapshot_error_text(enum err err)
{
    if (err == ERR_NO_BUCKET)
        return "the snapshot was deleted; `catena snapshot ls` lists those that exist";
    if (err == ERR_CORRUPT)
        return "part of the snapshot is corrupt or lost (what a chain restart lost is not in "
               "`catena "
               "admin damaged`); `catena snapshot restore --partial` restores the rest";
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

struct look {
    struct cn_core *core;
    struct origin cut;
    struct cn_snapshot_losses losses;
    bool want_value;
};

/* Replaces the key of a current record by that of its first kept record which ended after the cut,
 * or by an empty one. ERR_NOT_FOUND: a lost record could be that one, or the current one. */
static enum err find_kept(const struct look *look, struct cn_key *key)
{
    const struct cn_key current = *key;
    struct origin first = PLANTED(R90_ENDED_RECORD_SHOWN) ? (struct origin){0} : look->cut;
    struct cn_key from = cn_key_kept(cn_key_slice(key), first);
    struct cn_key to = cn_key_kept(cn_key_slice(key), CN_ENDED_LAST);
    struct cn_lossy_scan records = cn_lossy_scan_begin(&look->core->kv, &look->losses, look->cut,
                                                       cn_key_slice(&from), cn_key_slice(&to));
    struct origin ended = CN_ENDED_LAST;
    key->length = 0;
    if (cn_lossy_scan_next(&records)) {
        if (records.key.length == from.length && cn_kept_key_decode(records.key, key, &ended))
            cn_key_set(key, records.key);
        else
            records.err = ERR_CORRUPT;
    }
    enum err err = cn_lossy_scan_end(&records);
    bool is_spared =
        cn_snapshot_losses_spare(&look->losses, look->cut, cn_key_slice(&current), ended);
    return err == ERR_OK && !is_spared ? ERR_NOT_FOUND : err;
}

/* The current record comes first, so that one which a batch moves in between is not missed. */
static enum err look_up(const struct look *look, struct cn_key *key,
                        struct cn_object_state *ret_state)
{
    enum err err = ERR_OK;
    if (cn_snapshot_losses_spare(&look->losses, look->cut, cn_key_slice(key), CN_ENDED_LAST))
        err = read_record(look->core, key, look->cut, look->want_value, ret_state);
    if (ret_state->exists)
        return ERR_OK;
    bool lacks_kept =
        look->losses.count > 0 &&
        cn_snapshot_losses_meet(&look->losses, look->cut, cn_key_kept(cn_key_slice(key), look->cut),
                                cn_key_kept(cn_key_slice(key), CN_ENDED_LAST)) &&
        !PLANTED(R140_KEPT_LOSS_IGNORED);
    enum err kept_err = find_kept(look, key);
    if (kept_err == ERR_OK && key->length > 0)
        kept_err = read_record(look->core, key, look->cut, look->want_value, ret_state);
    if (kept_err == ERR_OK && lacks_kept && !ret_state->exists)
        kept_err = ERR_NOT_FOUND;
    return ret_state->exists || err == ERR_OK ? kept_err : err;
}

enum err cn_snapshot_get(struct cn_core *core, const struct cn_chain *chain,
                         const struct wire_get *get, struct origin cut,
                         struct cn_object_state *ret_state, struct cn_key *ret_key)
{
    struct look look = {core, cut, cn_snapshot_losses_of(chain), get->want_value};
    bool is_by_id = cn_read_wants_version(get);
    enum err err = ERR_OK;
    *ret_state = (struct cn_object_state){0};
    if (is_by_id) {
        *ret_key = cn_key_version(chain->id, get->bucket, get->key, get->id);
        err = look_up(&look, ret_key, ret_state);
    }
    /* An object from before versioning is the null version, and has only the key's record. */
    if ((err == ERR_OK || err == ERR_NOT_FOUND) && !ret_state->exists &&
        (!is_by_id || wire_id_is_null(get->id))) {
        *ret_key = cn_key_object(chain->id, get->bucket, get->key);
        enum err key_err = look_up(&look, ret_key, ret_state);
        if (is_by_id && (ret_state->kind & CN_VERSION_HAS) != 0)
            cn_object_state_release(ret_state);
        if (key_err != ERR_OK || ret_state->exists)
            err = key_err;
    }
    cn_snapshot_losses_release(&look.losses);
    return err;
}
