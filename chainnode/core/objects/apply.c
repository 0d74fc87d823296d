#include "chainnode/core/objects/apply.h"

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/objects/apply_version.h"
#include "chainnode/core/objects/give_away.h"
#include "chainnode/core/objects/history.h"
#include "chainnode/core/objects/multipart.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/session_table.h"
#include "chainnode/core/objects/token.h"
#include "chainnode/core/objects/versions.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/rows_log.h"
#include "wire/version_id.h"

/* ---- multipart uploads ---- */

static void delete_part(struct cn_core *core, struct cn_chain *chain, const struct wire_forward *f,
                        const struct cn_part *part, struct kv_batch *batch)
{
    struct wire_forward at = *f;
    at.part = part->part.number;
    struct cn_part row;
    if (cn_may_be_newer(chain, f) && cn_part_state(core, chain, &at, 0, &row) == ERR_OK &&
        origin_compare(row.version, f->origin) > 0)
        return;
    struct cn_key key = cn_key_part(f->chain, f->bucket, f->key, f->multi, part->part.number);
    kv_batch_delete(batch, CN_FAMILY_MULTI, cn_key_slice(&key));
    cn_content_row(core, chain, CN_FAMILY_MULTI, &key,
                   &(struct cn_row_facts){part->version, part->part.checksum, part->part.size},
                   false);
}

static void delete_upload(struct cn_core *core, struct cn_chain *chain,
                          const struct wire_forward *f, struct kv_batch *batch)
{
    struct origin version;
    if (cn_may_be_newer(chain, f) && cn_multi_opened(core, chain, f, 0, &version) == ERR_OK &&
        origin_compare(version, f->origin) > 0)
        return;
    enum err err = cn_multi_opened(core, chain, f, f->origin.lsn - 1, &version);
    if (err != ERR_OK && err != ERR_NOT_FOUND)
        cn_disk_failed(core, err);
    if (err != ERR_OK)
        return;
    struct cn_key key = cn_key_multi(f->chain, f->bucket, f->key, f->multi);
    kv_batch_delete(batch, CN_FAMILY_MULTI, cn_key_slice(&key));
    cn_content_row(core, chain, CN_FAMILY_MULTI, &key, &(struct cn_row_facts){version, 0, 0},
                   false);
}

static void apply_open(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                       struct kv_batch *batch)
{
    const struct wire_forward *f = &entry->f;
    struct origin version;
    enum err err = ERR_NOT_FOUND;
    if (cn_may_be_newer(chain, f))
        err = cn_multi_opened(core, chain, f, 0, &version);
    if (err != ERR_OK && err != ERR_NOT_FOUND)
        cn_disk_failed(core, err);
    if (err == ERR_OK && origin_compare(version, f->origin) >= 0)
        return;
    cn_multi_row_put(batch, entry);
    struct cn_key key = cn_key_multi(f->chain, f->bucket, f->key, f->multi);
    cn_content_row(core, chain, CN_FAMILY_MULTI, &key, &(struct cn_row_facts){f->origin, 0, 0},
                   true);
}

/* The upload ends: its rows go, and the chunks of every part that the value does not name. */
static void end_multi(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                      struct kv_batch *batch)
{
    const struct wire_forward *f = &entry->f;
    struct cn_parts *parts;
    enum err err = cn_parts_collect(core, chain, f, f->origin.lsn - 1, &parts);
    if (err != ERR_OK) {
        cn_disk_failed(core, err);
        return;
    }
    struct wire_manifest manifest = wire_manifest_of(buf_slice(entry->payload));
    struct wire_part chosen = {0};
    for (uint32_t number = 1; number <= parts->highest; number++) {
        const struct cn_part *part = parts->items[number];
        while (err == ERR_OK && chosen.number < number)
            err = wire_manifest_next(&manifest, &chosen);
        if (part == NULL || part->version.lsn > f->origin.lsn)
            continue;
        bool is_chosen = err == ERR_OK && chosen.number == number &&
                         id128_equal(chosen.upload, part->part.upload);
        if (!is_chosen && !PLANTED(D18_UNCHOSEN_KEPT))
            cn_give_away_upload(core, f, part->part.upload, batch);
        delete_part(core, chain, f, part, batch);
    }
    delete_upload(core, chain, f, batch);
}

/* The part is there from now on, instead of the one before, if there was one. */
static void put_part(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                     const struct cn_part *before, struct kv_batch *batch)
{
    const struct wire_forward *f = &entry->f;
    struct cn_key key = cn_key_part(f->chain, f->bucket, f->key, f->multi, f->part);
    cn_part_row_put(batch, entry);
    if (before != NULL)
        cn_content_row(
            core, chain, CN_FAMILY_MULTI, &key,
            &(struct cn_row_facts){before->version, before->part.checksum, before->part.size},
            false);
    cn_content_row(core, chain, CN_FAMILY_MULTI, &key,
                   &(struct cn_row_facts){f->origin, f->checksum, f->size}, true);
}

static void apply_part(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                       struct kv_batch *batch)
{
    const struct wire_forward *f = &entry->f;
    struct cn_key upload = cn_key_upload(f->chain, f->upload);
    if (!id128_is_none(f->upload))
        kv_batch_delete(batch, CN_FAMILY_UPLOADS, cn_key_slice(&upload));
    struct cn_part before;
    enum err err = ERR_NOT_FOUND;
    if (cn_may_be_newer(chain, f))
        err = cn_part_state(core, chain, f, 0, &before);
    bool is_newer = err == ERR_OK && origin_compare(before.version, f->origin) >= 0;
    if (!is_newer && (err == ERR_OK || err == ERR_NOT_FOUND))
        err = cn_part_state(core, chain, f, f->origin.lsn - 1, &before);
    if (err == ERR_NOT_FOUND) {
        put_part(core, chain, entry, NULL, batch);
        return;
    }
    if (err != ERR_OK) {
        cn_disk_failed(core, err);
        return;
    }
    bool is_same = id128_equal(before.part.upload, f->upload);
    if (!is_newer)
        put_part(core, chain, entry, &before, batch);
    if (is_same)
        return;
    if (is_newer)
        cn_give_away_upload(core, f, f->upload, batch);
    else if (!PLANTED(D18_REPLACED_PART_KEPT))
        cn_give_away_upload(core, f, before.part.upload, batch);
}

/* ---- objects ---- */

/* What the entry replaces, or the row that is newer than it and stays (R25). */
static enum err state_before(struct cn_core *core, const struct cn_chain *chain,
                             const struct wire_forward *f, struct cn_object_state *ret_before,
                             bool *ret_newer)
{
    *ret_newer = false;
    if (f->origin.lsn <= chain->content.copied_lsn && !PLANTED(R25_OLDER_WINS)) {
        enum err err = cn_object_state(core, chain, f->bucket, f->key, 0, ret_before);
        *ret_newer = err == ERR_OK && ret_before->exists &&
                     origin_compare(ret_before->version, f->origin) >= 0;
        if (err != ERR_OK || *ret_newer)
            return err;
        cn_object_state_release(ret_before);
    }
    return cn_object_state(core, chain, f->bucket, f->key, f->origin.lsn - 1, ret_before);
}

/* The newer row shows another version, and this value may be the key's null version since (D47). */
static bool lives_on(struct cn_core *core, const struct cn_chain *chain,
                     const struct wire_forward *f, const struct cn_object_state *newer,
                     const struct cn_object_state *value)
{
    if ((newer->kind & CN_VERSION_SHOWN) == 0 || PLANTED(D47_NULL_VERSION_PURGED))
        return false;
    struct cn_key key = cn_key_version(chain->id, f->bucket, f->key, WIRE_ID_NULL);
    if (!cn_content_has(chain, CN_FAMILY_OBJECTS, cn_key_slice(&key)))
        return true; /* its row comes later, and with it what is to be purged */
    struct cn_object_state version;
    enum err err = cn_version_state(core, chain, f->bucket, f->key, WIRE_ID_NULL, 0, &version);
    if (err != ERR_OK)
        cn_disk_failed(core, err);
    bool is_same = err == ERR_OK && cn_is_same_value(&version, value);
    cn_object_state_release(&version);
    return is_same;
}

/* PUT and DELETE. A row that is newer than the entry was copied to a joiner: it stays (R25), and so
 * do the chunks that both name; those of this value belong to nobody when it names others. */
static void apply_object(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                         struct kv_batch *batch)
{
    const struct wire_forward *f = &entry->f;
    if (f->kind == WIRE_ENTRY_PUT && !id128_is_none(cn_staged_upload(f))) {
        struct cn_key upload = cn_key_upload(chain->id, cn_staged_upload(f));
        kv_batch_delete(batch, CN_FAMILY_UPLOADS, cn_key_slice(&upload));
    }
    struct cn_object_state before;
    bool is_newer;
    enum err err = state_before(core, chain, f, &before, &is_newer);
    if (err != ERR_OK) {
        cn_disk_failed(core, err);
        return;
    }
    struct cn_object_state after;
    cn_object_state_of(entry, &after);
    bool is_same = cn_is_same_value(&before, &after);
    if (is_newer) {
        if (!is_same && after.exists && !lives_on(core, chain, f, &before, &after))
            cn_give_away_value(core, f, &after, batch);
    } else {
        struct cn_key key = cn_key_object(chain->id, f->bucket, f->key);
        struct cn_row_facts facts = cn_facts_of(&before);
        if (before.exists)
            cn_content_row(core, chain, CN_FAMILY_OBJECTS, &key, &facts, false);
        if (f->kind == WIRE_ENTRY_PUT) {
            cn_object_row_put(batch, entry);
            cn_content_row(core, chain, CN_FAMILY_OBJECTS, &key,
                           &(struct cn_row_facts){f->origin, f->checksum, after.size}, true);
        } else {
            kv_batch_delete(batch, CN_FAMILY_OBJECTS, cn_key_slice(&key));
        }
        if (!is_same && before.exists && (before.kind & CN_VERSION_SHOWN) == 0)
            cn_give_away_value(core, f, &before, batch);
    }
    cn_object_state_release(&before);
    cn_object_state_release(&after);
}

/* ---- uploads ---- */

static void apply_stage(struct cn_core *core, const struct cn_entry *entry, struct kv_batch *batch)
{
    const struct wire_forward *f = &entry->f;
    struct cn_key key = cn_key_upload(f->chain, f->upload);
    struct buf *value = NULL;
    struct cn_upload_row row = {0};
    enum err err = kv_get(&core->kv, CN_FAMILY_UPLOADS, cn_key_slice(&key), &value);
    if (err == ERR_OK && value != NULL && !cn_upload_row_decode(buf_slice(value), &row))
        err = ERR_CORRUPT;
    if (err != ERR_OK)
        cn_disk_failed(core, err);
    else if (row.lsn <= f->origin.lsn)
        cn_upload_row_put(batch, entry);
    buf_unref(value);
}

static void apply_abort(const struct cn_entry *entry, struct kv_batch *batch)
{
    const struct wire_forward *f = &entry->f;
    struct cn_key key = cn_key_upload(f->chain, f->upload);
    struct cn_key end = cn_key_chunk(f->chain, f->upload, UINT32_MAX);
    kv_batch_delete(batch, CN_FAMILY_UPLOADS, cn_key_slice(&key));
    kv_batch_delete_range(batch, CN_FAMILY_CHUNKS, cn_key_slice(&key), cn_key_slice(&end));
}

/* One entry moves from the pending rows to the state. The batch is atomic, so object, session
 * outcome and pending row never disagree. */
void cn_apply(struct cn_core *core, struct cn_chain *chain, struct cn_entry *entry,
              struct kv_batch *batch)
{
    bool has_version = wire_entry_has_version(&entry->f);
    if (has_version)
        cn_apply_version(core, chain, entry, batch);
    switch ((enum wire_entry_kind)entry->f.kind) {
    case WIRE_ENTRY_PUT:
        if (!has_version)
            apply_object(core, chain, entry, batch);
        if (cn_completes_multi(&entry->f))
            end_multi(core, chain, entry, batch);
        break;
    case WIRE_ENTRY_DELETE:
        if (!has_version && (!PLANTED(R25_DELETE_NOT_JOINED) || chain->role != CN_ROLE_JOINER))
            apply_object(core, chain, entry, batch);
        break;
    case WIRE_ENTRY_STAGE:
        if (PLANTED(R12_CHUNK_NOT_DURABLE) && entry->payload != NULL)
            cn_chunk_write(entry, batch);
        apply_stage(core, entry, batch);
        break;
    case WIRE_ENTRY_ABORT:
        apply_abort(entry, batch);
        break;
    case WIRE_ENTRY_OPEN:
        apply_open(core, chain, entry, batch);
        break;
    case WIRE_ENTRY_PART:
        apply_part(core, chain, entry, batch);
        break;
    case WIRE_ENTRY_CLOSE:
        end_multi(core, chain, entry, batch);
        break;
    case WIRE_ENTRY_REMOVE:
    case WIRE_ENTRY_UNCOVER:
    case WIRE_ENTRY_AMEND:
    case WIRE_ENTRY_EXPIRE_SESSION:
    case WIRE_ENTRY_NOTE:
        break;
    }
    if (entry->f.history_first != 0)
        cn_history_apply(core, chain, &entry->f, batch);
    cn_session_apply(core, chain, entry, batch);
    cn_token_apply(core, chain, entry, batch);
    struct cn_key key = cn_key_pending(chain->id, entry->f.origin.lsn);
    kv_batch_single_delete(batch, CN_FAMILY_PENDING, cn_key_slice(&key));
}
