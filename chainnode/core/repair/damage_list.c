#include "chainnode/core/repair/damage_list.h"

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/bad_chunks.h"
#include "chainnode/core/integrity/structs.h"
#include "chainnode/core/objects/snapshot_losses.h"
#include "chainnode/core/repair/damaged_snapshots.h"
#include "chainnode/core/repair/logged_names.h"
#include "chainnode/core/repair/lost_stripes.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/types/spaces.h"

enum { CHAIN_WORK = 4096 }; /* records that one page reads for the corrupt chunks of a chain */

static struct slice bucket_name(struct cn_core *core, uint64_t id)
{
    return cn_arena_keep(core, cn_core_bucket_name(core, id));
}

/* Leaves both empty unless the record is an object or a version. True: only snapshots keep it. */
static bool name_record(struct cn_core *core, struct slice record_key, struct slice *ret_bucket,
                        struct slice *ret_key, struct origin *ret_id)
{
    struct cn_object_key key;
    if (!cn_object_key_decode(record_key, &key) || cn_space_of(key.bucket) != CN_SPACE_OBJECTS ||
        key.name.length > BOUND_KEY_BYTES)
        return false;
    *ret_bucket = bucket_name(core, key.bucket);
    *ret_key = cn_arena_keep(core, key.name);
    *ret_id = key.id;
    return !origin_is_none(key.ended);
}

/* The key of a corrupt record is known. Those in a corrupt block are not: the item has the last key
 * that was read before it, and the key at which reading goes on. */
static void describe_gap(struct cn_core *core, const struct cn_chain *chain,
                         const struct cn_lost_range *gap, struct wire_damaged *item)
{
    struct slice from = gap->from;
    struct origin id = {0};
    if (gap->family != CN_FAMILY_OBJECTS)
        return;
    if (!gap->is_key) {
        from.length -= from.length > 0 ? 1 : 0;
        name_record(core, from, &item->bucket, &item->key, &id);
        name_record(core, gap->to, &item->end_bucket, &item->end_key, &id);
        return;
    }
    item->is_kept = name_record(core, from, &item->bucket, &item->key, &item->id);
    item->kind = item->key.length > 0 ? WIRE_DAMAGED_OBJECT : WIRE_DAMAGED_RECORDS;
    item->pieces = 1;
    struct buf *record = NULL;
    struct cn_object_row row;
    if (cn_object_head_get(&core->kv, from, &record) == ERR_OK && record != NULL &&
        cn_object_row_decode(buf_slice(record), &row))
        item->version = row.version;
    buf_unref(record);
    cn_damaged_record_snapshots(core, chain, from, item);
}

/* Whether it only names a record of another range. */
static bool is_name(const struct cn_chain *chain, const struct cn_lost_range *key)
{
    uint32_t cursor = 0;
    for (struct cn_lost_range range; key->is_key && cn_losses_next(chain, &cursor, &range);)
        if (!range.is_key && origin_is_none(range.given_up) && range.family == key->family &&
            slice_compare(range.from, key->from) <= 0 && slice_compare(key->from, range.to) < 0)
            return true;
    return false;
}

static bool next_gap(const struct cn_chain *chain, uint32_t *cursor, struct cn_lost_range *ret_gap)
{
    while (cn_losses_next(chain, cursor, ret_gap))
        if (origin_is_none(ret_gap->given_up) && !is_name(chain, ret_gap))
            return true;
    return false;
}

/* A replica that does not know where its records are missing has one item too. */
static uint32_t gap_items_count(const struct cn_chain *chain)
{
    uint32_t count = 0;
    uint32_t cursor = 0;
    for (struct cn_lost_range gap; count < BOUND_DAMAGED_RANGES && next_gap(chain, &cursor, &gap);)
        count++;
    return count == 0 && chain->proof.is_rotten ? 1 : count;
}

static void list_gaps(struct cn_core *core, const struct cn_chain *chain,
                      struct wire_damaged *items, struct wire_damage_listed *listed)
{
    const struct cn_lost_records *lost = &chain->lost;
    bool is_counted = lost->has_deficit && lost->deficit.rows <= INT64_MAX;
    uint32_t cursor = 0;
    struct cn_lost_range gap;
    for (uint32_t left = gap_items_count(chain); left > 0; left--) {
        struct wire_damaged *item = &items[listed->items_count++];
        bool has_gap = next_gap(chain, &cursor, &gap);
        *item = (struct wire_damaged){.chain = chain->id,
                                      .kind = WIRE_DAMAGED_RECORDS,
                                      .pieces = is_counted ? lost->deficit.rows : 0,
                                      .lost = has_gap ? gap.is_lost : lost->is_lost};
        if (has_gap) {
            item->pieces = gap.records;
            describe_gap(core, chain, &gap, item);
        }
    }
    listed->incomplete = listed->incomplete || next_gap(chain, &cursor, &gap);
}

/* The entries of one upload, from *place on. False: since a split its key is another chain's. */
static bool upload_item(struct cn_core *core, const struct cn_chain *chain, uint32_t *place,
                        unsigned *work, struct wire_damaged *ret_item)
{
    const struct cn_bad_chunks *bad = CN_BAD_CHUNKS(chain);
    struct id128 upload = bad->items[*place]->upload;
    uint32_t first = bad->items[*place]->index; /* of the lost chunks, if there are any */
    const struct buf *known = NULL;
    *ret_item = (struct wire_damaged){.chain = chain->id, .kind = WIRE_DAMAGED_UNNAMED};
    for (; *place < bad->count && id128_equal(bad->items[*place]->upload, upload); ++*place) {
        const struct cn_bad_chunk *chunk = bad->items[*place];
        ret_item->pieces++;
        if (chunk->was_lost && !ret_item->lost)
            first = chunk->index;
        ret_item->lost = ret_item->lost || chunk->was_lost;
        known = chunk->owner != NULL ? chunk->owner : known;
    }
    if (known == NULL)
        return true;
    struct cn_owner owner;
    memcpy(&owner, known->data, sizeof owner);
    ret_item->kind = owner.kind;
    ret_item->bucket = bucket_name(core, owner.bucket);
    ret_item->key =
        cn_arena_keep(core, slice_of(known->data + sizeof owner, known->length - sizeof owner));
    ret_item->version = owner.version;
    ret_item->id = owner.id;
    ret_item->is_kept = owner.is_kept;
    if (owner.kind == WIRE_DAMAGED_OBJECT)
        *work += cn_damaged_find_snapshots(core, chain, owner.bucket,
                                           (struct cn_reference){upload, first + 1}, ret_item);
    return cn_has_key(core, chain, owner.bucket, ret_item->key);
}

/* Lists the corrupt chunks and lost stripes from listed->upload on, merged by upload. */
static bool list_uploads(struct cn_core *core, const struct cn_chain *chain,
                         struct cn_lost_search *search, struct wire_damaged *items,
                         struct wire_damage_listed *listed)
{
    enum err coded = ERR_NOT_FOUND;
    unsigned work = 0;
    if (search != NULL && cn_is_head(chain)) {
        *search = (struct cn_lost_search){.upload = listed->upload, .work = search->work};
        coded = cn_lost_stripes_next(core, chain, search);
    }
    for (uint32_t place = cn_bad_place(chain, listed->upload, 0);;) {
        bool has_coded = coded == ERR_OK || coded == ERR_BUSY;
        bool has_bad = place < CN_BAD_CHUNKS(chain)->count;
        listed->incomplete = listed->incomplete || (!has_coded && coded != ERR_NOT_FOUND);
        if (!has_coded && !has_bad)
            return true;
        bool is_bad =
            has_bad && (!has_coded || id128_compare(CN_BAD_CHUNKS(chain)->items[place]->upload,
                                                    search->upload) < 0);
        listed->upload = is_bad ? CN_BAD_CHUNKS(chain)->items[place]->upload : search->upload;
        if (listed->items_count == BOUND_DAMAGED_ITEMS || work > CHAIN_WORK ||
            (!is_bad && coded == ERR_BUSY))
            return false;
        if (is_bad) {
            listed->items_count +=
                upload_item(core, chain, &place, &work, &items[listed->items_count]);
        } else {
            items[listed->items_count++] = search->item;
            coded = cn_lost_stripes_next(core, chain, search);
        }
    }
}

/* Counts the chain's names from `*number` on, and lists those that earlier pages have not. False:
 * the page is full. */
static bool list_name(struct cn_core *core, struct slice record_key, bool may_be_deleted,
                      uint32_t *number, struct wire_damaged *items,
                      struct wire_damage_listed *listed)
{
    if ((*number)++ < listed->name)
        return true;
    if (listed->items_count == BOUND_DAMAGED_ITEMS)
        return false;
    struct wire_damaged item = {.chain = listed->chain,
                                .kind = WIRE_DAMAGED_OBJECT,
                                .lost = true,
                                .is_named = true,
                                .may_be_deleted = may_be_deleted};
    struct origin id;
    item.is_kept = name_record(core, record_key, &item.bucket, &item.key, &id);
    if (item.bucket.length > 0)
        items[listed->items_count++] = item;
    listed->name++;
    return true;
}

static bool list_names(struct cn_core *core, const struct cn_chain *chain,
                       struct wire_damaged *items, struct wire_damage_listed *listed)
{
    struct cn_snapshot_losses losses = cn_snapshot_losses_of(chain);
    struct slice logged = {0};
    if (losses.count > 0)
        logged = cn_logged_names(core, &listed->is_searching, &listed->has_more_names);
    uint32_t number = 0;
    bool has_room = true;
    uint32_t cursor = 0;
    for (struct cn_lost_range range; has_room && cn_losses_next(chain, &cursor, &range);)
        if (range.is_lost && origin_is_none(range.given_up) && range.family == CN_FAMILY_OBJECTS &&
            is_name(chain, &range))
            has_room = list_name(core, range.from, false, &number, items, listed);
    for (struct slice key; has_room && cn_logged_names_next(&logged, &key);)
        if (!cn_snapshot_losses_spare(&losses, CN_CUT_TO_COME, key, CN_ENDED_LAST))
            has_room = list_name(core, key, true, &number, items, listed);
    cn_snapshot_losses_release(&losses);
    return has_room;
}

/* Lists gaps, names and uploads, in this order. False: the page is full. `search` is NULL if no
 * stripe is lost. */
static bool list_chain(struct cn_core *core, const struct cn_chain *chain,
                       struct wire_damage_list from, struct cn_lost_search *search,
                       struct wire_damaged *items, struct wire_damage_listed *listed)
{
    listed->chain = chain->id;
    listed->upload = from.upload;
    listed->name = from.name;
    listed->incomplete = listed->incomplete || CN_BAD_CHUNKS(chain)->is_overflowed;
    if (listed->items_count + gap_items_count(chain) >= BOUND_DAMAGED_ITEMS)
        return false;
    if (id128_is_none(from.upload) && from.name == 0)
        list_gaps(core, chain, items, listed);
    if (id128_is_none(from.upload) && from.wants_names && !list_names(core, chain, items, listed))
        return false;
    return list_uploads(core, chain, search, items, listed);
}

struct wire_damage_listed cn_damage_page(struct cn_core *core, const struct wire_damage_list *list)
{
    struct wire_damaged *items = cn_arena_alloc(core, BOUND_DAMAGED_ITEMS * sizeof *items);
    struct wire_damage_listed listed = {.request = list->request, .items = items};
    const struct wire_damage_list start = {.wants_names = list->wants_names};
    struct cn_lost_search search = {0};
    bool has_lost = cn_lost_stripes_may_exist(core, &listed.incomplete);
    for (uint32_t id = list->chain; id < core->chain_count && !listed.truncated; id++) {
        const struct cn_chain *chain = cn_chain_get(core, id);
        if (chain != NULL && cn_is_serving(chain))
            listed.truncated = !list_chain(core, chain, id == list->chain ? *list : start,
                                           has_lost ? &search : NULL, items, &listed);
    }
    return listed;
}

void cn_recv_damage_list(struct cn_core *core, const struct cn_event *event)
{
    struct wire_damage_listed listed = cn_damage_page(core, &event->message->u.damage_list);
    cn_reply(core, event->conn, WIRE_DAMAGE_LISTED)->u.damage_listed = listed;
}
