#include "chainnode/core/write/restore.h"

#include "chainnode/core/chunks/references.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/objects/cuts.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/value_owner.h"
#include "chainnode/core/read/snapshot_read.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/write/admission.h"
#include "chainnode/core/write/rewrap.h"

enum { RECORD_BYTES = 256 }; /* roughly, without its key, metadata and payload */

/* A value that has grown needs its further chunks for later snapshots, and its next append would
 * write over them. */
static bool have_same_chunks(const struct cn_object_state *a, const struct cn_object_state *b)
{
    struct cn_references of_a = cn_references_of_value(a);
    struct cn_references of_b = cn_references_of_value(b);
    struct cn_reference in_a;
    struct cn_reference in_b;
    while (cn_references_next(&of_a, &in_a))
        if (!cn_references_next(&of_b, &in_b) || !id128_equal(in_a.upload, in_b.upload) ||
            in_a.count != in_b.count)
            return false;
    return !cn_references_next(&of_b, &in_b) && !of_a.is_corrupt && !of_b.is_corrupt;
}

/* A copy reads another replica, or fails before it has replaced anything. */
static bool is_damaged(const struct cn_chain *chain, const struct cn_object_state *value)
{
    struct cn_references references = cn_references_of_value(value);
    struct cn_reference reference;
    while (CN_BAD_CHUNKS(chain)->count > 0 && cn_references_next(&references, &reference))
        if (cn_bad_place(chain, reference.upload, 0) !=
            cn_bad_place(chain, reference.upload, reference.count))
            return true;
    return cn_object_state_is_corrupt(value);
}

static enum err read_shown(struct cn_core *core, const struct cn_chain *chain,
                           const struct cn_update *update, struct origin cut,
                           struct cn_object_state *ret_shown)
{
    const struct wire_get get = {.bucket = update->bucket, .key = update->key, .want_value = true};
    struct cn_key record;
    if (cn_snapshot_get(core, chain, &get, cut, ret_shown, &record) != ERR_OK)
        return ERR_UNSUPPORTED;
    bool has_outlived_lock = (ret_shown->marks & CN_KEPT_EPHEMERAL) != 0 &&
                             !cn_is_ephemeral_since(core, chain, update->bucket, update->key, cut);
    if (!ret_shown->exists || (has_outlived_lock && !PLANTED(R179_EPHEMERAL_RESTORED)))
        return ERR_NO_KEY;
    return ERR_OK;
}

static void take(const struct cn_chain *chain, struct cn_admission *admission,
                 const struct cn_object_state *shown, const struct cn_value_owner *owner)
{
    struct cn_value value = cn_value_of(shown, shown->meta);
    value.protection = 0;
    value.retain_ms = 0;
    value.born =
        PLANTED(R177_BIRTH_FORGOTTEN) ? (struct origin){0} : cn_needed_from(&owner->state, true);
    if (wire_is_appended(value.multi)) /* for its followers, the object was replaced */
        value.multi.low = chain->applied.lsn + 1;
    admission->update.put = (struct cn_put_body){.value = value, .taken = owner->name};
    admission->payload = shown->payload;
    admission->taken_bytes = owner->state.size;
}

/* No DROP_KEPT of the owner is under way, because the newest list of cuts still needs it. */
enum err cn_decide_restore(struct cn_core *core, struct cn_chain *chain,
                           struct cn_admission *admission, uint64_t snapshot,
                           struct cn_object_state *ret_shown)
{
    const struct cn_update *update = &admission->update;
    /* Kept records are read from the store, so it must show all that happened to the key. */
    const struct cn_entry *last =
        cn_index_key(core, chain, update->bucket, update->key, UINT64_MAX);
    if (last != NULL && last->update.origin.lsn > chain->settled.lsn && !PLANTED(R177_TAKEN_TWICE))
        return ERR_BUSY;
    struct origin cut;
    enum err err =
        cn_snapshot_find(core, chain, update->bucket, snapshot, admission->map_version, &cut);
    if (err != ERR_OK)
        return err == ERR_NOT_READY ? ERR_BUSY : ERR_UNSUPPORTED;
    err = read_shown(core, chain, update, cut, ret_shown);
    if (err != ERR_OK)
        return err;
    struct cn_value_owner owner;
    err = cn_value_owner_find(core, chain, update->bucket, update->key, ret_shown, cut, &owner);
    bool may_take = err == ERR_OK && !origin_is_none(owner.name.ended) &&
                    !is_damaged(chain, ret_shown) &&
                    (have_same_chunks(ret_shown, &owner.state) || PLANTED(R177_GROWN_TAKEN));
    if (may_take)
        take(chain, admission, ret_shown, &owner);
    cn_object_state_release(&owner.state);
    if (may_take)
        return ERR_OK;
    /* The lock could end while a copy is under way. */
    return (ret_shown->marks & CN_KEPT_EPHEMERAL) != 0 ? ERR_NO_KEY : ERR_UNSUPPORTED;
}

/* The entry writes the new record, and the kept one again. */
bool cn_restore_admits(struct cn_core *core, const struct cn_chain *chain,
                       const struct cn_admission *admission)
{
    struct slice meta = admission->update.put.value.meta;
    uint64_t bytes = RECORD_BYTES + admission->update.key.length + meta.length +
                     buf_slice(admission->payload).length;
    return cn_wraps_admit(core, admission, meta) &&
           cn_admit_spare(core, chain, admission, 2 * bytes,
                          "a disk is so full that not even the object's record fits: delete "
                          "objects that no snapshot keeps, or other snapshots");
}
