#include "chainnode/core/objects/replaced.h"

#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/objects/kept.h"
#include "chainnode/core/types/spaces.h"
#include "wire/version_id.h"

/* Whether a walk over the keys [first, last] ends at a corrupt block. */
static bool meets_block(const struct kv *kv, unsigned family, struct cn_key first,
                        struct cn_key last)
{
    uint8_t end[sizeof last.bytes + 1];
    memcpy(end, last.bytes, last.length);
    end[last.length] = 0;
    struct kv_iterator *keys =
        kv_iterate_keys(kv, family, cn_key_slice(&first), slice_of(end, last.length + 1));
    struct slice key;
    struct slice value;
    while (kv_iterator_next(kv, keys, &key, &value) || kv_iterator_pass_damaged(kv, keys, &key))
        continue;
    bool is_corrupt = kv_iterator_err(kv, keys) == ERR_CORRUPT;
    kv->ops->iterator_free(keys);
    return is_corrupt;
}

/* A get is cheaper than a walk, and does not come to a block whose record a newer one hides. */
static bool is_in_block(const struct kv *kv, struct cn_key key)
{
    struct buf *record;
    enum err err = cn_object_head_get(kv, cn_key_slice(&key), &record);
    buf_unref(record);
    return err == ERR_CORRUPT && meets_block(kv, CN_FAMILY_OBJECTS, key, key);
}

/* The record, or the kept record that the update makes of it. */
static bool ends_in_block(const struct kv *kv, const struct cn_update *update, struct cn_key key)
{
    return is_in_block(kv, key) ||
           (!origin_is_none(update->cut) &&
            is_in_block(kv, cn_key_kept(cn_key_slice(&key), update->origin)));
}

static bool has_feed_in_block(const struct kv *kv, uint32_t chain, const struct cn_update *update)
{
    const struct cn_feed_step *feed = &update->feed;
    uint64_t changes = cn_in_space(CN_SPACE_CHANGES, update->bucket);
    bool is_found =
        is_in_block(kv, cn_key_numbered(chain, cn_in_space(CN_SPACE_LEDGERS, 0), update->bucket)) ||
        is_in_block(kv, cn_key_numbered(chain, changes, feed->next - 1));
    for (uint64_t number = feed->first - feed->dropped; number < feed->first && !is_found; number++)
        is_found = is_in_block(kv, cn_key_numbered(chain, changes, number));
    return is_found;
}

bool cn_replaces_in_corrupt_block(const struct cn_core *core, const struct cn_chain *chain,
                                  const struct cn_update *update)
{
    const struct kv *kv = &core->kv;
    const struct cn_multi_name name = cn_update_multi_name(update);
    uint32_t id = chain->id;
    if (cn_update_has(update, CN_CHANGES_KEY) &&
        ends_in_block(kv, update, cn_key_object(id, name.bucket, name.key)))
        return true;
    if (cn_update_has_version(update) &&
        ends_in_block(kv, update,
                      cn_key_version(id, name.bucket, name.key, wire_id_of(update->version_id))))
        return true;
    if ((update->kind == WIRE_ENTRY_DROP_KEPT || cn_update_takes_over(update)) &&
        is_in_block(kv, cn_kept_key_in(chain, update)))
        return true;
    if (!id128_is_none(name.id) &&
        meets_block(kv, CN_FAMILY_MULTI, cn_key_multi(id, name.bucket, name.key, name.id),
                    cn_key_part(id, name.bucket, name.key, name.id, UINT32_MAX)))
        return true;
    return update->feed.first != 0 && has_feed_in_block(kv, id, update);
}
