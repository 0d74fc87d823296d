#include "chainnode/core/objects/apply.h"

#include "base/planted.h"
#include "chainnode/core/chunks/chunk_form.h"
#include "chainnode/core/chunks/purge.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/chunks/release.h"
#include "chainnode/core/chunks/structs.h"
#include "chainnode/core/format/object_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/objects/apply_loss.h"
#include "chainnode/core/objects/apply_version.h"
#include "chainnode/core/objects/history.h"
#include "chainnode/core/objects/kept.h"
#include "chainnode/core/objects/multipart.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/session_table.h"
#include "chainnode/core/objects/token.h"
#include "chainnode/core/objects/versions.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/rows_log.h"
#include "chainnode/core/state/state.h"
#include "wire/version_id.h"

/* R25: at a joiner a row may have been copied that is newer than the entry. Such a row stays. */
static bool may_be_newer(const struct cn_chain *chain, const struct cn_update *update)
{
    return update->origin.lsn <= chain->content.copied_lsn && !PLANTED(D18_NEWER_PURGED);
}

/* The staged upload that the entry publishes, if any, is not open any more. Its chunks stay. */
static void delete_upload_record(const struct cn_entry *entry, struct kv_batch *batch)
{
    if (id128_is_none(entry->refs.upload))
        return;
    struct cn_key key = cn_key_upload(entry->update.chain, entry->refs.upload);
    kv_batch_delete(batch, CN_FAMILY_UPLOADS, cn_key_slice(&key));
}

/* ---- multipart uploads ---- */

static void delete_part(struct cn_core *core, struct cn_chain *chain,
                        const struct cn_update *update, const struct cn_part *part,
                        struct kv_batch *batch)
{
    const struct cn_multi_name name = cn_update_multi_name(update);
    uint32_t number = part->part.number;
    struct cn_part row;
    if (may_be_newer(chain, update) &&
        cn_part_state(core, chain, &name, number, 0, &row) == ERR_OK &&
        origin_compare(row.version, update->origin) > 0)
        return;
    struct cn_key key = cn_key_part(chain->id, name.bucket, name.key, name.id, number);
    kv_batch_delete(batch, CN_FAMILY_MULTI, cn_key_slice(&key));
    cn_content_row(core, chain, CN_FAMILY_MULTI, &key,
                   &(struct cn_row_facts){part->version, part->part.checksum, part->part.size},
                   false);
}

static void delete_upload(struct cn_core *core, struct cn_chain *chain,
                          const struct cn_update *update, struct kv_batch *batch)
{
    const struct cn_multi_name name = cn_update_multi_name(update);
    struct origin version;
    if (may_be_newer(chain, update) && cn_multi_opened(core, chain, &name, 0, &version) == ERR_OK &&
        origin_compare(version, update->origin) > 0)
        return;
    enum err err = cn_multi_opened(core, chain, &name, update->origin.lsn - 1, &version);
    if (err != ERR_OK && err != ERR_NOT_FOUND) {
        cn_disk_failed(core, err);
        return;
    }
    /* Also if it was not found: a record that was taken for absent can become readable (R60). */
    struct cn_key key = cn_key_multi(chain->id, name.bucket, name.key, name.id);
    kv_batch_delete(batch, CN_FAMILY_MULTI, cn_key_slice(&key));
    if (err == ERR_OK)
        cn_content_row(core, chain, CN_FAMILY_MULTI, &key, &(struct cn_row_facts){version, 0, 0},
                       false);
}

static void apply_open(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                       struct kv_batch *batch)
{
    const struct cn_update *update = &entry->update;
    const struct cn_multi_name name = cn_update_multi_name(update);
    struct origin version;
    enum err err = ERR_NOT_FOUND;
    if (may_be_newer(chain, update))
        err = cn_multi_opened(core, chain, &name, 0, &version);
    if (err != ERR_OK && err != ERR_NOT_FOUND)
        cn_disk_failed(core, err);
    if (err == ERR_OK && origin_compare(version, update->origin) >= 0)
        return;
    cn_multi_row_put(batch, entry);
    struct cn_key key = cn_key_multi(chain->id, name.bucket, name.key, name.id);
    cn_content_row(core, chain, CN_FAMILY_MULTI, &key, &(struct cn_row_facts){update->origin, 0, 0},
                   true);
}

/* The upload ends: its rows go, and the chunks of every part that the value does not name. */
static void end_multi(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                      struct kv_batch *batch)
{
    const struct cn_update *update = &entry->update;
    const struct cn_multi_name name = cn_update_multi_name(update);
    struct cn_parts *parts;
    enum err err = cn_parts_collect(core, chain, &name, update->origin.lsn - 1, &parts);
    if (!cn_check_read(core, err))
        return;
    struct wire_manifest manifest = wire_manifest_of(buf_slice(entry->payload));
    struct wire_part chosen = {0};
    for (uint32_t number = 1; number <= parts->highest; number++) {
        const struct cn_part *part = parts->items[number];
        while (err == ERR_OK && chosen.number < number)
            err = wire_manifest_next(&manifest, &chosen);
        if (part == NULL || origin_compare(part->version, update->origin) > 0)
            continue;
        bool is_chosen = err == ERR_OK && chosen.number == number &&
                         id128_equal(chosen.upload, part->part.upload);
        if (!is_chosen && !PLANTED(D18_UNCHOSEN_KEPT))
            cn_release_upload(core, update, part->part.upload, batch);
        delete_part(core, chain, update, part, batch);
    }
    delete_upload(core, chain, update, batch);
}

/* The part is there from now on, instead of the one before, if there was one. */
static void put_part(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                     const struct cn_part *before, struct kv_batch *batch)
{
    const struct cn_update *update = &entry->update;
    const struct wire_part *item = &update->part.item;
    struct cn_key key =
        cn_key_part(chain->id, update->bucket, update->key, update->part.multi, item->number);
    cn_part_row_put(batch, entry);
    if (before != NULL)
        cn_content_row(
            core, chain, CN_FAMILY_MULTI, &key,
            &(struct cn_row_facts){before->version, before->part.checksum, before->part.size},
            false);
    cn_content_row(core, chain, CN_FAMILY_MULTI, &key,
                   &(struct cn_row_facts){update->origin, item->checksum, item->size}, true);
}

static void apply_part(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                       struct kv_batch *batch)
{
    const struct cn_update *update = &entry->update;
    const struct cn_multi_name name = cn_update_multi_name(update);
    const struct wire_part *item = &update->part.item;
    delete_upload_record(entry, batch);
    struct cn_part before;
    enum err err = ERR_NOT_FOUND;
    if (may_be_newer(chain, update))
        err = cn_part_state(core, chain, &name, item->number, 0, &before);
    bool is_newer = err == ERR_OK && origin_compare(before.version, update->origin) >= 0;
    if (!is_newer && (err == ERR_OK || err == ERR_NOT_FOUND))
        err = cn_part_state(core, chain, &name, item->number, update->origin.lsn - 1, &before);
    if (err == ERR_NOT_FOUND) {
        put_part(core, chain, entry, NULL, batch);
        return;
    }
    if (!cn_check_read(core, err))
        return;
    bool is_same = id128_equal(before.part.upload, item->upload);
    if (!is_newer)
        put_part(core, chain, entry, &before, batch);
    if (is_same)
        return;
    if (is_newer)
        cn_release_upload(core, update, item->upload, batch);
    else if (!PLANTED(D18_REPLACED_PART_KEPT))
        cn_release_upload(core, update, before.part.upload, batch);
}

/* ---- objects ---- */

/* What the entry replaces, or the row that is newer than it and stays (R25). */
static enum err state_before(struct cn_core *core, const struct cn_chain *chain,
                             const struct cn_update *update, struct cn_object_state *ret_before,
                             bool *ret_newer)
{
    *ret_newer = false;
    if (update->origin.lsn <= chain->content.copied_lsn && !PLANTED(R25_OLDER_WINS)) {
        enum err err = cn_object_state(core, chain, update->bucket, update->key, 0, ret_before);
        *ret_newer = err == ERR_OK && ret_before->exists &&
                     origin_compare(ret_before->version, update->origin) >= 0;
        if (err != ERR_OK || *ret_newer)
            return err;
        cn_object_state_release(ret_before);
    }
    return cn_object_state(core, chain, update->bucket, update->key, update->origin.lsn - 1,
                           ret_before);
}

/* The newer row shows another version, and this value may be the key's null version since (D47). */
static bool lives_on(struct cn_core *core, const struct cn_chain *chain,
                     const struct cn_update *update, const struct cn_object_state *newer,
                     const struct cn_object_state *value)
{
    if ((newer->kind & CN_VERSION_SHOWN) == 0 || PLANTED(D47_NULL_VERSION_PURGED))
        return false;
    struct cn_key key = cn_key_version(chain->id, update->bucket, update->key, WIRE_ID_NULL);
    if (!cn_content_has(chain, CN_FAMILY_OBJECTS, cn_key_slice(&key)))
        return true; /* its row comes later, and with it what is to be purged */
    struct cn_object_state version;
    enum err err =
        cn_version_state(core, chain, update->bucket, update->key, WIRE_ID_NULL, 0, &version);
    bool is_same = cn_check_read(core, err) && cn_values_share_chunks(&version, value);
    cn_object_state_release(&version);
    return is_same;
}

/* PUT and DELETE. A row that is newer than the entry was copied to a joiner: it stays (R25), and so
 * do the chunks that both name; those of this value belong to nobody when it names others. */
static void apply_object(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                         struct kv_batch *batch)
{
    const struct cn_update *update = &entry->update;
    struct cn_object_state before;
    bool is_newer;
    if (!cn_check_read(core, state_before(core, chain, update, &before, &is_newer)))
        return;
    struct cn_object_state after;
    cn_object_state_of(entry, &after);
    bool is_same = cn_values_share_chunks(&before, &after);
    if (is_newer) {
        if (!is_same && after.exists && !lives_on(core, chain, update, &before, &after) &&
            !cn_kept_may_own(core, chain, update, &after))
            cn_release_value(core, update, &after, batch);
    } else {
        struct cn_key key;
        cn_key_set_object(&key, chain->id, update->bucket, update->key);
        struct cn_row_facts facts = cn_facts_of(&before);
        if (before.exists && !PLANTED(R38_SUM_NOT_ADJUSTED))
            cn_content_row(core, chain, CN_FAMILY_OBJECTS, &key, &facts, false);
        if (after.exists) {
            cn_object_row_put(batch, entry);
            cn_content_row(core, chain, CN_FAMILY_OBJECTS, &key,
                           &(struct cn_row_facts){update->origin, after.checksum, after.size},
                           true);
        } else {
            kv_batch_delete(batch, CN_FAMILY_OBJECTS, cn_key_slice(&key));
        }
        bool is_owner = before.exists && (before.kind & CN_VERSION_SHOWN) == 0;
        bool is_kept = !origin_is_none(update->cut) &&
                       cn_keep(core, chain, update, &key, &before,
                               is_owner && !(is_same && cn_value_has_chunks(&before)), batch);
        if (is_owner && !is_same && !is_kept)
            cn_release_value(core, update, &before, batch);
    }
    cn_object_state_release(&before);
    cn_object_state_release(&after);
    if (cn_space_of(update->bucket) == CN_SPACE_CODING)
        cn_apply_coding_record(core, chain, entry, batch);
}

static void apply_put(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                      struct kv_batch *batch)
{
    delete_upload_record(entry, batch);
    if (cn_update_takes_over(&entry->update))
        cn_apply_takeover(core, chain, entry, batch);
    if (cn_update_has_version(&entry->update))
        cn_apply_version(core, chain, entry, batch);
    else
        apply_object(core, chain, entry, batch);
    if (!id128_is_none(entry->refs.multi))
        end_multi(core, chain, entry, batch);
}

static void apply_delete(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                         struct kv_batch *batch)
{
    if (cn_update_has_version(&entry->update))
        cn_apply_version(core, chain, entry, batch);
    else if (!PLANTED(R25_DELETE_NOT_JOINED) || chain->role != CN_ROLE_JOINER)
        apply_object(core, chain, entry, batch);
}

/* ---- uploads ---- */

static void apply_stage(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                        struct kv_batch *batch)
{
    const struct cn_update *update = &entry->update;
    if (PLANTED(R12_CHUNK_NOT_DURABLE) && entry->payload != NULL)
        cn_chunk_write(entry, batch);
    struct cn_key key = cn_key_upload(chain->id, update->stage.upload);
    struct buf *value = NULL;
    struct cn_upload_row row = {0};
    enum err err = kv_get(&core->kv, CN_FAMILY_UPLOADS, cn_key_slice(&key), &value);
    if (err == ERR_OK && value != NULL && !cn_upload_row_decode(buf_slice(value), &row))
        err = ERR_CORRUPT;
    if (cn_check_read(core, err) && row.lsn <= update->origin.lsn)
        cn_upload_row_put(batch, entry);
    buf_unref(value);
}

static void apply_abort(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                        struct kv_batch *batch)
{
    (void)core;
    struct cn_key key = cn_key_upload(chain->id, entry->update.abort.upload);
    kv_batch_delete(batch, CN_FAMILY_UPLOADS, cn_key_slice(&key));
    cn_purge_now(chain->id, entry->update.abort.upload, batch);
}

/* ---- the chain itself ---- */

static void apply_expire(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                         struct kv_batch *batch)
{
    cn_session_expire(core, chain, entry->update.expire.session, batch);
}

/* R50: a note speaks for the replicas that serve in its epoch. Any other may lack the deletions
 * before it, such as a joiner from which the chain restarts. Each epoch gets a note of its own. */
static void apply_note(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                       struct kv_batch *batch)
{
    (void)core;
    (void)batch;
    uint32_t splits = entry->update.note.pruned_splits;
    if (cn_is_serving(chain) && entry->update.origin.epoch == chain->epoch &&
        splits > chain->pruned && splits <= chain->row.splits)
        chain->pruned = splits;
}

/* One entry moves from the pending rows to the state. The batch is atomic, so object, session
 * outcome and pending row never disagree. */
void cn_apply(struct cn_core *core, struct cn_chain *chain, struct cn_entry *entry,
              struct kv_batch *batch)
{
    /* First, so that the object's record can inherit the payload (kv_batch_name_heir). */
    struct cn_key key = cn_key_pending(chain->id, entry->update.origin.lsn);
    kv_batch_single_delete(batch, CN_FAMILY_PENDING, cn_key_slice(&key));
    switch (entry->update.kind) { /* -Wswitch-enum names a kind that the table lacks */
#define X(kind, check, refs, apply, traits)                                                        \
    case WIRE_ENTRY_##kind:                                                                        \
        apply(core, chain, entry, batch);                                                          \
        break;
        CN_UPDATE_KINDS(X)
#undef X
    }
    if (entry->update.feed.first != 0)
        cn_history_apply(core, chain, &entry->update, batch);
    cn_session_apply(core, chain, entry, batch);
    cn_token_apply(core, chain, entry, batch);
}
