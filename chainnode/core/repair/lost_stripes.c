#include "chainnode/core/repair/lost_stripes.h"

#include "base/hash.h"
#include "base/planted.h"
#include "chainnode/core/chunks/attempts.h"
#include "chainnode/core/chunks/release.h"
#include "chainnode/core/chunks/upload_owner.h"
#include "chainnode/core/repair/damaged_snapshots.h"
#include "chainnode/core/repair/structs.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/map.h"

enum { REPORTED_MAX = 16384, REPORT_VALID_US = 180000000, PAGE_WORK = 4096, OWNER_WORK = 16 };

struct reported {
    uint64_t chunks; /* a bit for each lost chunk of the run */
    uint64_t until_us;
    uint32_t awaited; /* of the last report */
};

static uint64_t hash_of(const struct wire_stripe *stripe)
{
    uint8_t name[WIRE_STRIPE_NAME_BYTES];
    wire_stripe_name_put(name, stripe);
    return hash_bytes(slice_of(name, WIRE_ATTEMPT_NAME_BYTES), 0);
}

void cn_lost_stripe_note(struct cn_core *core, const struct wire_stripe *stripe, bool is_lost,
                         uint32_t awaited)
{
    struct map *lost = &CN_REPAIR(core)->lost_stripes;
    struct reported *run = map_get(lost, hash_of(stripe));
    uint64_t chunk = (uint64_t)1 << (stripe->index % CN_RUN_CHUNKS_MAX);
    if (run == NULL && is_lost && lost->count < REPORTED_MAX) {
        run = mem_calloc(1, sizeof *run);
        (void)map_put(lost, hash_of(stripe), run);
    }
    if (run != NULL && is_lost)
        *run = (struct reported){run->chunks | chunk, core->now_us + REPORT_VALID_US, awaited};
    else if (run != NULL)
        run->chunks &= ~chunk;
}

static void expire(struct map *lost, uint64_t now_us)
{
    struct map left = {0};
    size_t cursor = 0;
    uint64_t hash;
    struct reported *run;
    while ((run = map_next(lost, &cursor, &hash)) != NULL) {
        if (run->chunks != 0 && run->until_us > now_us)
            (void)map_put(&left, hash, run);
        else
            mem_free(run);
    }
    map_release(lost);
    *lost = left;
}

void cn_lost_stripes_free(struct cn_core *core)
{
    expire(&CN_REPAIR(core)->lost_stripes, UINT64_MAX);
}

bool cn_lost_stripes_may_exist(struct cn_core *core, bool *is_incomplete)
{
    *is_incomplete = *is_incomplete || CN_REPAIR(core)->lost_stripes.count == REPORTED_MAX;
    expire(&CN_REPAIR(core)->lost_stripes, core->now_us);
    size_t cursor = 0;
    const struct wire_group *group;
    while ((group = cn_group_next(core, &cursor)) != NULL)
        if (cn_group_margin(core, group) < 0 && !PLANTED(R103_LOSS_NOT_LISTED))
            return true;
    return CN_REPAIR(core)->lost_stripes.count > 0;
}

/* A node that is down and had a complete slot; 0: there is none. */
static uint32_t absent_holder(const struct cn_core *core, const struct wire_group *group)
{
    for (uint32_t i = 0; group != NULL && i < group->slots_count; i++) {
        const struct wire_group_slot *slot = &group->slots[i];
        uint32_t node = slot->is_complete ? slot->node : slot->outgoing;
        if (node != 0 &&
            !cn_holder_is_alive(core, node, slot->is_complete ? &slot->disk : &slot->outgoing_disk))
            return node;
    }
    return 0;
}

/* If there is a lost chunk, *ret_first is the index of the first, and *ret_awaited a node that may
 * have a fragment of it, or 0. */
static unsigned count_lost(const struct cn_core *core, const struct cn_attempt *attempt,
                           uint32_t *ret_first, uint32_t *ret_awaited)
{
    const struct wire_group *group = cn_group(core, attempt->group);
    *ret_first = attempt->first;
    if (group == NULL || cn_group_margin(core, group) < 0) {
        *ret_awaited = absent_holder(core, group);
        return attempt->end - attempt->first;
    }
    struct wire_stripe stripe = cn_attempt_stripe(attempt, 0);
    const struct reported *run = map_get(&CN_REPAIR(core)->lost_stripes, hash_of(&stripe));
    if (run == NULL || run->chunks == 0)
        return 0;
    *ret_awaited = run->awaited;
    while ((run->chunks >> (*ret_first % CN_RUN_CHUNKS_MAX) & 1) == 0)
        ++*ret_first;
    return (unsigned)__builtin_popcountll(run->chunks);
}

/* Leaves the item empty if the object is deleted, or belongs to another chain since a split. */
static enum err begin_item(struct cn_core *core, const struct cn_chain *chain,
                           const struct cn_attempt *attempt, struct slice record,
                           uint32_t first_lost, struct cn_lost_search *search)
{
    const struct cn_bucket *bucket = cn_bucket(core, attempt->bucket);
    struct cn_coding_value value;
    struct cn_owner owner = {0};
    if (!cn_coding_record_decode(record, &value, NULL))
        return ERR_CORRUPT;
    if (bucket == NULL || !cn_has_key(core, chain, attempt->bucket, value.key) ||
        cn_is_released(core, chain->id, attempt->upload))
        return ERR_OK;
    (void)cn_upload_find_owner(core, chain, attempt->bucket, value.key,
                               (struct cn_reference){attempt->upload, 0}, &owner, &search->work);
    search->work += OWNER_WORK;
    search->item = (struct wire_damaged){
        .chain = chain->id,
        .kind = WIRE_DAMAGED_OBJECT,
        .bucket = cn_arena_keep(core, slice_of(bucket->name, bucket->name_length)),
        .key = cn_arena_keep(core, value.key),
        .version = owner.version,
        .id = owner.id,
        .is_kept = owner.is_kept,
        .lost = true,
        .is_coded = true,
    };
    search->work += cn_damaged_find_snapshots(
        core, chain, attempt->bucket, (struct cn_reference){attempt->upload, first_lost + 1},
        &search->item);
    return ERR_OK;
}

enum err cn_lost_stripes_next(struct cn_core *core, const struct cn_chain *chain,
                              struct cn_lost_search *search)
{
    struct cn_attempt attempt = {.upload = search->upload,
                                 .end = search->item.lost ? UINT32_MAX : 0};
    struct cn_key from = cn_key_attempt(chain->id, CN_CODING_CODED, &attempt);
    struct cn_key to = cn_key_coding(chain->id, CN_CODING_CODED + 1);
    struct kv_scan scan =
        kv_scan_begin(&core->kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    search->item = (struct wire_damaged){0};
    while (cn_attempts_next(&scan, &attempt)) {
        bool is_next_upload = !id128_equal(attempt.upload, search->upload);
        if (is_next_upload && search->item.lost)
            break;
        search->upload = attempt.upload;
        uint32_t first_lost;
        uint32_t awaited = 0;
        unsigned lost = count_lost(core, &attempt, &first_lost, &awaited);
        if (++search->work > PAGE_WORK && is_next_upload)
            scan.err = ERR_BUSY;
        else if (lost > 0 && !search->item.lost)
            scan.err = begin_item(core, chain, &attempt, scan.value, first_lost, search);
        search->item.pieces += lost;
        if (search->item.awaited == 0)
            search->item.awaited = awaited;
    }
    enum err err = kv_scan_end(&scan);
    return err == ERR_OK && !search->item.lost ? ERR_NOT_FOUND : err;
}
