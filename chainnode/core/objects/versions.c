#include "chainnode/core/objects/versions.h"

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/skip_corrupt.h"
#include "wire/version_id.h"

enum { PASSED_MAX = 4096 }; /* what is looked at for one answer */

void cn_version_state_of(const struct cn_entry *entry, struct cn_object_state *ret_state)
{
    const struct cn_update *update = &entry->update;
    *ret_state = (struct cn_object_state){0};
    if (cn_update_has(update, CN_REMOVES_VERSION))
        return;
    cn_object_state_of(entry, ret_state);
    ret_state->exists = true;
    ret_state->kind &= (uint8_t)~CN_VERSION_SHOWN;
    if (cn_update_makes_marker(update))
        ret_state->kind |= CN_VERSION_MARKER;
}

enum err cn_version_state(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                          struct slice key, struct origin id, uint64_t limit,
                          struct cn_object_state *ret_state)
{
    *ret_state = (struct cn_object_state){0};
    const struct cn_entry *entry = cn_index_version(core, chain, bucket, key, id, limit);
    if (entry != NULL) {
        cn_version_state_of(entry, ret_state);
        return ERR_OK;
    }
    struct cn_key row_key = cn_key_version(chain->id, bucket, key, id);
    struct buf *value = NULL;
    enum err err =
        cn_skip_corrupt(core, cn_object_head_get(&core->kv, cn_key_slice(&row_key), &value));
    if (err != ERR_OK || value == NULL)
        return err;
    return cn_object_state_of_row(value, ret_state) ? ERR_OK : ERR_CORRUPT;
}

struct origin cn_version_id(const struct cn_object_state *state)
{
    if ((state->kind & CN_VERSION_HAS) == 0 || (state->kind & CN_VERSION_NULL) != 0)
        return WIRE_ID_NULL;
    return state->made;
}

struct cn_key cn_state_key(const struct cn_chain *chain, uint64_t bucket, struct slice key,
                           const struct cn_object_state *state)
{
    bool is_version = state->kind != 0 && (state->kind & CN_VERSION_SHOWN) == 0;
    return is_version ? cn_key_version(chain->id, bucket, key, cn_version_id(state))
                      : cn_key_object(chain->id, bucket, key);
}

void cn_state_load_value(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                         struct slice key, struct cn_object_state *state)
{
    if (state->row == NULL || !cn_object_state_lacks_value(state))
        return;
    struct cn_key row_key = cn_state_key(chain, bucket, key, state);
    struct buf *record;
    enum err err = kv_get(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&row_key), &record);
    if (err != ERR_OK && err != ERR_CORRUPT)
        cn_disk_failed(core, err);
    size_t head_bytes = state->row->length;
    if (record != NULL && slice_starts_with(buf_slice(record), buf_slice(state->row))) {
        buf_unref(state->payload);
        state->payload = buf_view(record, head_bytes, record->length - head_bytes);
    }
    buf_unref(record);
}

/* ---- the one before ---- */

struct search {
    struct cn_core *core;
    const struct cn_chain *chain;
    uint64_t bucket;
    struct slice key;
    struct origin below;
    uint64_t limit;
    struct cn_object_state *best;
    unsigned passed;
};

/* Takes the state if it is a better answer. True: it would be one for what comes after it too. */
static bool offer(struct search *search, struct cn_object_state *state)
{
    bool is_there = state->exists && origin_compare(state->made, search->below) < 0;
    if (is_there &&
        (!search->best->exists || origin_compare(state->made, search->best->made) > 0)) {
        cn_object_state_release(search->best);
        *search->best = *state;
        return true;
    }
    cn_object_state_release(state);
    return is_there;
}

/* Versions that entries in memory have made. What an entry makes is never newer than itself, so
 * none before the best one can be better. */
static void search_memory(struct search *search)
{
    const struct cn_entry *at =
        cn_index_key(search->core, search->chain, search->bucket, search->key, search->limit);
    for (; at != NULL && search->passed < PASSED_MAX; at = cn_index_key_before(at)) {
        search->passed++;
        if (search->best->exists && origin_compare(at->update.origin, search->best->made) < 0)
            return;
        if (!cn_update_has_version(&at->update) || cn_update_has(&at->update, CN_REMOVES_VERSION))
            continue;
        struct cn_object_state state;
        cn_version_state_of(cn_index_version(search->core, search->chain, search->bucket,
                                             search->key, wire_id_of(at->update.version_id),
                                             search->limit),
                            &state);
        (void)offer(search, &state);
    }
}

/* Entries in memory know better what has become of a row. */
static enum err look_at_row(struct search *search, struct origin id, bool *ret_found)
{
    struct cn_object_state state;
    enum err err = cn_version_state(search->core, search->chain, search->bucket, search->key, id,
                                    search->limit, &state);
    *ret_found = err == ERR_OK && offer(search, &state);
    return err;
}

static enum err search_rows(struct search *search)
{
    struct cn_key from =
        cn_key_version(search->chain->id, search->bucket, search->key, search->below);
    struct cn_key to = cn_key_versions_end(search->chain->id, search->bucket, search->key);
    struct kv_scan rows =
        kv_scan_heads(&search->core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    bool is_found = false;
    while (!is_found && search->passed < PASSED_MAX && kv_scan_next(&rows)) {
        struct cn_object_key key;
        search->passed++;
        rows.err = cn_object_key_decode(rows.key, &key) && key.is_version
                       ? look_at_row(search, key.id, &is_found)
                       : ERR_CORRUPT;
        if (rows.err != ERR_OK)
            break;
    }
    return kv_scan_end(&rows);
}

enum err cn_version_before(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                           struct slice key, struct origin below, uint64_t limit,
                           struct cn_object_state *ret_state)
{
    *ret_state = (struct cn_object_state){0};
    struct search search = {.core = core,
                            .chain = chain,
                            .bucket = bucket,
                            .key = key,
                            .below = below,
                            .limit = limit,
                            .best = ret_state};
    bool is_found;
    enum err err = look_at_row(&search, WIRE_ID_NULL, &is_found);
    if (err == ERR_OK) {
        search_memory(&search);
        err = search_rows(&search);
    }
    if (err == ERR_OK && search.passed >= PASSED_MAX)
        err = ERR_BUSY;
    if (err != ERR_OK)
        cn_object_state_release(ret_state);
    return err;
}
