#include "chainnode/core/repair/damaged_snapshots.h"

#include "chainnode/core/chunks/structs.h"
#include "chainnode/core/format/cut_list.h"
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/objects/cuts.h"
#include "chainnode/core/objects/object.h"
#include "wire/version_id.h"

enum { PARTS_PER_WORK = 16 };

/* The positions between which some record had the chunk. */
struct lifetime {
    struct cn_reference wanted;
    struct origin from;
    struct origin to;
    unsigned work;
};

static enum err add_record(const struct kv_scan *record, struct lifetime *life)
{
    struct cn_object_key key;
    struct cn_object_state state;
    if (!cn_object_key_decode(record->key, &key) ||
        !cn_object_state_of_row(buf_copy(record->value), &state))
        return ERR_CORRUPT;
    struct cn_references references = cn_references_of_value(&state);
    if (cn_references_find(&references, life->wanted)) {
        struct origin ended = origin_is_none(key.ended) ? CN_ENDED_LAST : key.ended;
        if (origin_compare(state.version, life->from) < 0)
            life->from = state.version;
        if (origin_compare(ended, life->to) > 0)
            life->to = ended;
    }
    life->work += 1 + (state.part_count / PARTS_PER_WORK);
    cn_object_state_release(&state);
    return ERR_OK;
}

/* Both bounds are included. False: a record cannot be read. */
static bool add_range(struct cn_core *core, struct cn_key first, struct cn_key last,
                      struct lifetime *life)
{
    uint8_t end[sizeof last.bytes + 1] = {0};
    memcpy(end, last.bytes, last.length);
    struct kv_scan records = kv_scan_heads(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&first),
                                           slice_of(end, last.length + 1));
    while (kv_scan_next(&records))
        records.err = add_record(&records, life);
    return kv_scan_end(&records) == ERR_OK;
}

static bool add_current_and_kept(struct cn_core *core, struct cn_key key, struct lifetime *life)
{
    return add_range(core, key, key, life) &&
           add_range(core, cn_key_kept(cn_key_slice(&key), (struct origin){0}),
                     cn_key_kept(cn_key_slice(&key), CN_ENDED_LAST), life);
}

static void set_snapshots(const struct cn_cut_list *list, uint64_t bucket,
                          const struct lifetime *life, struct wire_damaged *item)
{
    item->bucket_id = bucket;
    for (uint32_t i = 0; i < list->count; i++) {
        const struct cn_cut *cut = &list->cuts[i];
        if (origin_compare(cut->position, life->from) < 0 ||
            origin_compare(cut->position, life->to) > 0)
            continue;
        if (item->snapshot_first == 0)
            item->snapshot_first = cut->snapshot;
        item->snapshot_last = cut->snapshot;
    }
}

unsigned cn_damaged_find_snapshots(struct cn_core *core, const struct cn_chain *chain,
                                   uint64_t bucket, struct cn_reference wanted,
                                   struct wire_damaged *item)
{
    struct origin id = origin_is_none(item->id) ? WIRE_ID_NULL : item->id;
    struct lifetime life = {.wanted = wanted, .from = CN_ENDED_LAST};
    struct cn_cut_list list;
    if (cn_cuts_read(core, chain, bucket, &list) == ERR_OK && list.count > 0 &&
        add_current_and_kept(core, cn_key_object(chain->id, bucket, item->key), &life) &&
        add_current_and_kept(core, cn_key_version(chain->id, bucket, item->key, id), &life))
        set_snapshots(&list, bucket, &life, item);
    cn_cut_list_release(&list);
    return life.work;
}

void cn_damaged_record_snapshots(struct cn_core *core, const struct cn_chain *chain,
                                 struct slice record_key, struct wire_damaged *item)
{
    struct cn_object_key key;
    if (!cn_object_key_decode(record_key, &key) || cn_space_of(key.bucket) != CN_SPACE_OBJECTS)
        return;
    const struct lifetime life = {.from = item->version,
                                  .to = origin_is_none(key.ended) ? CN_ENDED_LAST : key.ended};
    struct cn_cut_list list;
    if (cn_cuts_read(core, chain, key.bucket, &list) == ERR_OK)
        set_snapshots(&list, key.bucket, &life, item);
    cn_cut_list_release(&list);
}
