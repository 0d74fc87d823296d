#include "chainnode/core/read/read_version.h"

#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/objects/versions.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/map.h"
#include "wire/version_id.h"

static bool is_told(const struct wire_get *get)
{
    return origin_compare(get->id, WIRE_ID_NEWEST) == 0;
}

bool cn_read_wants_version(const struct wire_get *get)
{
    return !origin_is_none(get->id) && !is_told(get);
}

enum err cn_read_version(struct cn_core *core, const struct cn_chain *chain,
                         const struct wire_get *get, uint64_t limit,
                         struct cn_object_state *ret_version)
{
    enum err err =
        cn_version_state(core, chain, get->bucket, get->key, get->id, limit, ret_version);
    if (err != ERR_OK || ret_version->exists || !wire_id_is_null(get->id))
        return err;
    /* An object of before versioning has one row, and no entry has moved it. */
    err = cn_object_state(core, chain, get->bucket, get->key, limit, ret_version);
    if (err == ERR_OK && ret_version->kind != 0)
        cn_object_state_release(ret_version);
    return err;
}

struct origin cn_read_shown_id(const struct cn_entry *entry)
{
    struct cn_object_state shown;
    cn_object_state_of(entry, &shown);
    struct origin id = cn_version_id(&shown);
    cn_object_state_release(&shown);
    return id;
}

static bool is_marker(const struct cn_object_state *version)
{
    return version->exists && (version->kind & CN_VERSION_MARKER) != 0;
}

bool cn_read_marker_of(const struct wire_get *get, const struct cn_entry *entry,
                       struct cn_object_state *ret_marker)
{
    const struct cn_update *update = &entry->update;
    bool is_next =
        update->kind == WIRE_ENTRY_UNCOVER && (update->uncover.next & WIRE_VERSION_MARKER) != 0;
    if (!is_told(get) || (!cn_update_makes_marker(update) && !is_next))
        return false;
    bool is_null = is_next ? (update->uncover.next & WIRE_VERSION_NULL) != 0
                           : wire_id_is_null(update->version_id);
    *ret_marker = (struct cn_object_state){
        .exists = true,
        .version = update->origin,
        .made = is_next ? update->uncover.value.made : update->origin,
        .mtime_ms = update->mtime_ms,
        .kind = (uint8_t)(CN_VERSION_HAS | CN_VERSION_MARKER | (is_null ? CN_VERSION_NULL : 0)),
    };
    return true;
}

/* No entry of the key is in memory: the rows have its newest version. */
bool cn_read_marker_below(struct cn_core *core, const struct cn_chain *chain,
                          const struct wire_get *get, uint64_t limit,
                          struct cn_object_state *ret_marker)
{
    *ret_marker = (struct cn_object_state){0};
    if (!is_told(get) || cn_losses_meet_name(chain, get->bucket, get->key) ||
        cn_bucket_versioning(core, get->bucket) == WIRE_VERSIONING_OFF)
        return false;
    static const struct origin above_all = {UINT64_MAX, UINT64_MAX};
    enum err err =
        cn_version_before(core, chain, get->bucket, get->key, above_all, limit, ret_marker);
    /* That the key shows nothing is known without these rows: damage in them is a scrub's to find.
     */
    if (err != ERR_OK && err != ERR_BUSY && err != ERR_CORRUPT)
        cn_disk_failed(core, err);
    if (err == ERR_OK && is_marker(ret_marker))
        return true;
    cn_object_state_release(ret_marker);
    return false;
}
