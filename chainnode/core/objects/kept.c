#include "chainnode/core/objects/kept.h"

#include "chainnode/core/chunks/purge.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/chunks/release.h"
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/content.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/value_owner.h"
#include "chainnode/core/objects/versions.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/skip_corrupt.h"
#include "chainnode/core/state/state.h"
#include "wire/version_id.h"

static enum err read_kept(struct cn_core *core, const struct cn_key *key,
                          struct cn_object_state *ret_state)
{
    struct buf *record;
    *ret_state = (struct cn_object_state){0};
    enum err err = cn_object_head_get(&core->kv, cn_key_slice(key), &record);
    if (record != NULL && !cn_object_state_of_row(record, ret_state))
        err = ERR_CORRUPT;
    return cn_skip_corrupt(core, err);
}

/* A range that is still to come is read after this entry was applied at the source. */
static bool comes_by_resync(struct cn_core *core, const struct cn_chain *chain,
                            const struct cn_update *update, const struct cn_key *key)
{
    if (!cn_content_has(chain, CN_FAMILY_OBJECTS, cn_key_slice(key)))
        return true;
    if (update->origin.lsn > chain->content.copied_lsn || PLANTED(R89_KEPT_TWICE))
        return false;
    struct cn_object_state copied;
    enum err err = read_kept(core, key, &copied);
    bool exists = copied.exists;
    cn_object_state_release(&copied);
    (void)cn_check_read(core, err);
    return exists;
}

static bool is_needed(const struct cn_object_state *before, bool is_last, struct origin cut)
{
    return before->exists && origin_compare(cn_needed_from(before, is_last), cut) < 0;
}

/* Releases the state. */
static void want_value(const struct cn_chain *chain, const struct cn_update *update,
                       struct cn_object_state *before, struct kv_batch *batch)
{
    if (is_needed(before, true, update->cut) && cn_object_state_lacks_value(before)) {
        struct cn_key key = cn_state_key(chain, update->bucket, update->key, before);
        kv_batch_want_value(batch, CN_FAMILY_OBJECTS, cn_key_slice(&key));
    }
    cn_object_state_release(before);
}

void cn_keep_prepare(struct cn_core *core, const struct cn_chain *chain,
                     const struct cn_update *update, struct kv_batch *batch)
{
    struct cn_object_state before;
    uint64_t limit = update->origin.lsn - 1;
    if (cn_update_has(update, CN_CHANGES_KEY) &&
        cn_object_state(core, chain, update->bucket, update->key, limit, &before) == ERR_OK)
        want_value(chain, update, &before, batch);
    if (cn_update_has_version(update) &&
        cn_version_state(core, chain, update->bucket, update->key, wire_id_of(update->version_id),
                         limit, &before) == ERR_OK)
        want_value(chain, update, &before, batch);
}

bool cn_keep(struct cn_core *core, struct cn_chain *chain, const struct cn_update *update,
             const struct cn_key *key, struct cn_object_state *before, bool is_last,
             struct kv_batch *batch)
{
    if (!is_needed(before, is_last, update->cut))
        return false;
    struct cn_key kept_key = cn_key_kept(cn_key_slice(key), update->origin);
    if (comes_by_resync(core, chain, update, &kept_key))
        return true;
    /* A record whose value is corrupt is kept all the same, and then repaired (R60). */
    cn_state_load_value(core, chain, update->bucket, update->key, before);
    if (cn_object_state_lacks_value(before) && cn_is_serving(chain))
        cn_value_unreadable(core, chain);
    struct cn_object_state kept = *before;
    if (!is_last)
        kept.kind |= CN_VERSION_SHOWN;
    if (update->ends_ephemeral)
        kept.marks |= CN_KEPT_EPHEMERAL;
    struct cn_row_facts facts = cn_facts_of(&kept);
    cn_object_state_put(batch, &kept_key, &kept);
    cn_content_row(core, chain, CN_FAMILY_OBJECTS, &kept_key, &facts, true);
    return true;
}

static bool may_own(struct cn_core *core, const struct cn_chain *chain,
                    const struct cn_key *current, const struct cn_object_state *value)
{
    struct cn_key from = cn_key_kept(cn_key_slice(current), value->version);
    struct cn_key to = cn_key_kept(cn_key_slice(current), CN_ENDED_LAST);
    if (!cn_content_has(chain, CN_FAMILY_OBJECTS, cn_key_slice(&to)))
        return true; /* the orders to purge come later still, and decide */
    struct kv_scan records =
        kv_scan_heads(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    struct cn_value_owner owner = {0};
    enum err err = cn_value_owner_scan(records, value, (struct origin){0}, &owner);
    bool is_owned = owner.state.exists || err == ERR_TOO_LARGE;
    cn_object_state_release(&owner.state);
    if (err != ERR_OK && err != ERR_TOO_LARGE)
        cn_disk_failed(core, err);
    return is_owned;
}

bool cn_kept_may_own(struct cn_core *core, const struct cn_chain *chain,
                     const struct cn_update *update, const struct cn_object_state *value)
{
    if (!cn_value_has_chunks(value) || PLANTED(R89_JOINER_RELEASES_KEPT))
        return false;
    /* An object from before versioning may have become the null version in between (D47). */
    struct cn_key version =
        cn_key_version(chain->id, update->bucket, update->key, cn_version_id(value));
    struct cn_key object = cn_key_object(chain->id, update->bucket, update->key);
    return may_own(core, chain, &version, value) || may_own(core, chain, &object, value);
}

struct cn_update cn_drop_kept_of(const struct cn_object_key *key)
{
    return (struct cn_update){.kind = WIRE_ENTRY_DROP_KEPT,
                              .bucket = key->bucket,
                              .key = key->name,
                              .drop_kept = {.id = key->id, .ended = key->ended}};
}

static struct cn_kept_name name_in(const struct cn_update *update)
{
    if (update->kind == WIRE_ENTRY_PUT)
        return update->put.taken;
    return (struct cn_kept_name){update->drop_kept.id, update->drop_kept.ended};
}

struct cn_key cn_kept_key_in(const struct cn_chain *chain, const struct cn_update *update)
{
    struct cn_kept_name name = name_in(update);
    struct cn_key current = origin_is_none(name.id)
                                ? cn_key_object(chain->id, update->bucket, update->key)
                                : cn_key_version(chain->id, update->bucket, update->key, name.id);
    return cn_key_kept(cn_key_slice(&current), name.ended);
}

bool cn_kept_is_unstored(const struct cn_core *core, const struct cn_chain *chain,
                         const struct cn_update *update)
{
    if (chain->apply_emitted <= chain->settled.lsn)
        return false;
    return (name_in(update).ended.lsn > chain->settled.lsn &&
            !PLANTED(R92_DROPPED_BEFORE_STORED)) ||
           (cn_index_has_takeover(core, chain, update->bucket, update->key, chain->apply_emitted) &&
            !PLANTED(R177_APPLIED_BEFORE_STORED));
}

/* R177: the head has ordered the deletion without knowing that this replica would fail to read the
 * record during a restore (R60). */
static bool may_have_missed_takeover(struct cn_core *core, const struct cn_chain *chain,
                                     const struct cn_update *update,
                                     const struct cn_object_state *kept)
{
    if (!chain->lost.is_tainted || !cn_value_has_chunks(kept))
        return false;
    struct cn_value_owner owner;
    enum err err = cn_value_owner_find(core, chain, update->bucket, update->key, kept,
                                       update->drop_kept.ended, &owner);
    bool has_later_owner = origin_compare(owner.state.version, kept->version) > 0;
    cn_object_state_release(&owner.state);
    return has_later_owner || err != ERR_OK;
}

void cn_drop_kept_prepare(const struct cn_chain *chain, const struct cn_update *update,
                          struct kv_batch *batch)
{
    struct cn_key key = cn_kept_key_in(chain, update);
    kv_batch_want_head(batch, CN_FAMILY_OBJECTS, cn_key_slice(&key));
}

void cn_apply_drop_kept(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                        struct kv_batch *batch)
{
    const struct cn_update *update = &entry->update;
    struct cn_key key = cn_kept_key_in(chain, update);
    if (!cn_content_has(chain, CN_FAMILY_OBJECTS, cn_key_slice(&key)))
        return;
    struct cn_object_state kept;
    (void)cn_check_read(core, read_kept(core, &key, &kept));
    kv_batch_delete(batch, CN_FAMILY_OBJECTS, cn_key_slice(&key));
    if (!kept.exists) /* a joiner got the range without it (R25) */
        return;
    struct cn_row_facts facts = cn_facts_of(&kept);
    cn_content_row(core, chain, CN_FAMILY_OBJECTS, &key, &facts, false);
    bool is_owner = (kept.kind & CN_VERSION_SHOWN) == 0 && !update->drop_kept.spares_chunks &&
                    !may_have_missed_takeover(core, chain, update, &kept);
    if (is_owner || PLANTED(R92_SHARED_CHUNKS_RELEASED))
        cn_release_value(core, update, &kept, batch);
    cn_object_state_release(&kept);
}

/* An inline value is written again with its record. The entry has the same bytes, unless they were
 * corrupt at a start. */
static void give_away(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                      const struct cn_key *key, struct cn_object_state *kept,
                      struct kv_batch *batch)
{
    struct cn_row_facts facts = cn_facts_of(kept);
    cn_content_row(core, chain, CN_FAMILY_OBJECTS, key, &facts, false);
    if (origin_compare(kept->version, entry->update.cut) > 0) { /* no snapshot shows it */
        kv_batch_delete(batch, CN_FAMILY_OBJECTS, cn_key_slice(key));
        return;
    }
    struct cn_object_state given = *kept;
    struct buf *whole = NULL;
    if (cn_object_state_lacks_value(kept) && entry->refs.value->size == kept->size)
        given.payload = entry->payload;
    if (cn_object_state_lacks_value(&given) &&
        kv_get(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(key), &whole) == ERR_OK &&
        whole != NULL) {
        buf_unref(kept->payload);
        kept->payload = buf_view(whole, kept->row->length, whole->length - kept->row->length);
        given.payload = kept->payload;
    }
    given.kind |= CN_VERSION_SHOWN;
    given.marks |= CN_KEPT_GIVEN;
    cn_object_state_put(batch, key, &given);
    facts = cn_facts_of(&given);
    cn_content_row(core, chain, CN_FAMILY_OBJECTS, key, &facts, true);
    buf_unref(whole);
}

void cn_apply_takeover(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                       struct kv_batch *batch)
{
    chain->takeover_lsn = entry->update.origin.lsn;
    /* R178: a joiner's current records may be from before this entry, and its kept ones from after
     * it. It has then found no owner for the chunks of an earlier entry, and released them. If they
     * are really to go, this entry or a later one releases them again. */
    bool may_be_copied = /* also if its chain was restarted from it */
        chain->role == CN_ROLE_JOINER || entry->update.origin.lsn <= chain->content.copied_lsn;
    if (may_be_copied && !PLANTED(R178_RELEASE_STAYS)) {
        struct cn_object_state value;
        cn_object_state_of(entry, &value);
        cn_purges_revoke(core, chain->id, &value, batch);
        cn_object_state_release(&value);
    }
    struct cn_key key = cn_kept_key_in(chain, &entry->update);
    if (!cn_content_has(chain, CN_FAMILY_OBJECTS, cn_key_slice(&key)) || PLANTED(R177_OWNER_STAYS))
        return;
    struct cn_object_state kept;
    (void)cn_check_read(core, read_kept(core, &key, &kept));
    if (kept.exists && (kept.kind & CN_VERSION_SHOWN) == 0) /* else a range was newer (R25) */
        give_away(core, chain, entry, &key, &kept, batch);
    cn_object_state_release(&kept);
}
