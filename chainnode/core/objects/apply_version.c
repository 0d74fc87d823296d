#include "chainnode/core/objects/apply_version.h"

#include "base/planted.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/chunks/release.h"
#include "chainnode/core/chunks/structs.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/objects/kept.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/versions.h"
#include "chainnode/core/state/effects.h"
#include "wire/version_id.h"

/* An entry changes one row of its version, and perhaps the one that shows what is newest. Both
 * follow from the entry alone, so at a joiner either of them may be newer already (R25): then it
 * stays, and so do the chunks that it names. */
struct place {
    struct cn_key key;
    bool is_shown; /* the bucket's own row of the key: it names no chunks */
};

static enum err state_at(struct cn_core *core, const struct cn_chain *chain,
                         const struct cn_update *update, const struct place *place, uint64_t limit,
                         struct cn_object_state *ret_state)
{
    if (place->is_shown)
        return cn_object_state(core, chain, update->bucket, update->key, limit, ret_state);
    return cn_version_state(core, chain, update->bucket, update->key,
                            wire_id_of(update->version_id), limit, ret_state);
}

static enum err state_before(struct cn_core *core, const struct cn_chain *chain,
                             const struct cn_update *update, const struct place *place,
                             struct cn_object_state *ret_before, bool *ret_newer)
{
    *ret_newer = false;
    if (update->origin.lsn <= chain->content.copied_lsn && !PLANTED(D47_COPIED_VERSION_REPLACED)) {
        enum err err = state_at(core, chain, update, place, 0, ret_before);
        *ret_newer = err == ERR_OK && ret_before->exists &&
                     origin_compare(ret_before->version, update->origin) >= 0;
        if (err != ERR_OK || *ret_newer)
            return err;
        cn_object_state_release(ret_before);
    }
    return state_at(core, chain, update, place, update->origin.lsn - 1, ret_before);
}

/* The row is `after` from now on, or gone. */
static void change(struct cn_core *core, struct cn_chain *chain, const struct cn_update *update,
                   const struct place *place, const struct cn_object_state *after,
                   struct kv_batch *batch)
{
    struct cn_object_state before;
    bool is_newer;
    if (!cn_check_read(core, state_before(core, chain, update, place, &before, &is_newer)))
        return;
    bool is_kept = place->is_shown || cn_values_share_chunks(&before, after);
    if (is_newer) {
        if (!is_kept && after->exists && !cn_kept_may_own(core, chain, update, after))
            cn_release_value(core, update, after, batch);
        cn_object_state_release(&before);
        return;
    }
    struct cn_row_facts facts = cn_facts_of(&before);
    if (before.exists)
        cn_content_row(core, chain, CN_FAMILY_OBJECTS, &place->key, &facts, false);
    if (after->exists) {
        cn_object_state_put(batch, &place->key, after);
        facts = cn_facts_of(after);
        cn_content_row(core, chain, CN_FAMILY_OBJECTS, &place->key, &facts, true);
    } else {
        kv_batch_delete(batch, CN_FAMILY_OBJECTS, cn_key_slice(&place->key));
    }
    bool is_last =
        !place->is_shown && !(after->exists && origin_compare(after->made, before.made) == 0);
    if (!origin_is_none(update->cut) &&
        cn_keep(core, chain, update, &place->key, &before, is_last, batch))
        is_kept = true;
    if (place->is_shown && PLANTED(R53_CHUNKS_SHARED))
        is_kept = cn_values_share_chunks(&before, after);
    if (!is_kept && before.exists && !PLANTED(D47_REMOVED_CHUNKS_KEPT))
        cn_release_value(core, update, &before, batch);
    cn_object_state_release(&before);
}

void cn_apply_version(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                      struct kv_batch *batch)
{
    const struct cn_update *update = &entry->update;
    struct place version = {.key = cn_key_version(chain->id, update->bucket, update->key,
                                                  wire_id_of(update->version_id))};
    struct cn_object_state after;
    cn_version_state_of(entry, &after);
    change(core, chain, update, &version, &after, batch);
    cn_object_state_release(&after);
    if (!cn_update_has(update, CN_CHANGES_KEY))
        return;
    struct place shown = {.key = cn_key_object(chain->id, update->bucket, update->key),
                          .is_shown = true};
    cn_object_state_of(entry, &after);
    change(core, chain, update, &shown, &after, batch);
    cn_object_state_release(&after);
}
