#include "chainnode/core/replica/group_map.h"

#include "base/features.h"
#include "base/generic/owning_map.h"
#include "base/hash.h"
#include "chainnode/core/format/stored_group.h"
#include "chainnode/core/replica/deletions.h"
#include "chainnode/core/replica/orders.h"
#include "chainnode/core/replica/stored_map.h"
#include "chainnode/core/replica/structs.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/map.h"
#include "wire/generation.h"

enum { REPORT_PERIOD_US = 1000000 };

struct group {
    struct wire_group info; /* first, so that both have one address; it points to `slots` */
    struct wire_group_slot slots[];
};

/* ---- a new map ---- */

void cn_groups_free(struct cn_core *core)
{
    map_free_values(&core->groups.by_id);
}

static bool is_sound(const struct wire_group *info)
{
    return info->k >= 2 && info->k <= BOUND_DATA_FRAGMENTS && info->m >= 1 &&
           info->m <= BOUND_PARITY_FRAGMENTS && info->slots_count == (uint32_t)info->k + info->m;
}

/* R114: the absence of an adopted group says nothing, so its retirement is remembered. It does not
 * count if the holders that the masters never heard from could have a whole stripe. */
static bool keeps_retirement(const struct cn_core *core, const struct wire_group *info,
                             uint64_t map_version)
{
    uint32_t vacant = 0;
    for (uint32_t i = 0; i < info->slots_count; i++)
        vacant += info->slots[i].node == 0;
    return vacant < info->k && wire_is_in_gap(CN_CATALOG(core)->gaps, CN_CATALOG(core)->gaps_count,
                                              map_version, info->id);
}

static void install_group(struct cn_core *core, const struct wire_group *info, uint64_t map_version)
{
    mem_free(map_remove(&core->groups.by_id, info->id));
    cn_stored_group_put(cn_stored_map_batch(core), info);
    core->is_map_wanted = true;
    if (info->state == WIRE_GROUP_RETIRED && !keeps_retirement(core, info, map_version))
        return;
    size_t bytes = info->slots_count * sizeof *info->slots;
    struct group *group = mem_alloc(sizeof *group + bytes);
    group->info = *info;
    group->info.slots = memcpy(group->slots, info->slots, bytes);
    (void)map_put(&core->groups.by_id, info->id, group);
}

static void install_page(struct cn_core *core, const struct wire_config *page)
{
    for (uint32_t i = 0; i < page->groups_count; i++)
        if (is_sound(&page->groups[i]))
            install_group(core, &page->groups[i], page->version);
    if (page->groups_count > 0)
        core->groups.changed_version = page->version;
    if (page->groups_count > 0 || page->nodes_count > 0 || page->buckets_count > 0) {
        core->groups.changes++;
        cn_coding_report_soon(core);
    }
}

void cn_groups_install(struct cn_core *core, const struct wire_config *last)
{
    if (last->from_version == 0) {
        cn_groups_free(core);
        cn_stored_groups_delete(cn_stored_map_batch(core));
    }
    for (uint32_t i = 0; i < core->pages_count; i++)
        install_page(core, &core->pages[i].u.config);
    install_page(core, last);
}

/* ---- questions ---- */

struct wire_coding_policy cn_coding_policy(const struct cn_core *core, uint64_t bucket)
{
    const struct cn_bucket *known = cn_bucket(core, bucket);
    return known != NULL ? known->coding : (struct wire_coding_policy){0};
}

const struct wire_group *cn_group(const struct cn_core *core, uint64_t id)
{
    const struct wire_group *group = map_get(&core->groups.by_id, id);
    return group != NULL && group->state != WIRE_GROUP_RETIRED ? group : NULL;
}

const struct wire_group *cn_group_next(const struct cn_core *core, size_t *cursor)
{
    const struct wire_group *group;
    do {
        group = map_next(&core->groups.by_id, cursor, NULL);
    } while (group != NULL && group->state == WIRE_GROUP_RETIRED);
    return group;
}

bool cn_group_is_gone(const struct cn_core *core, uint64_t id)
{
    const struct wire_group *group = map_get(&core->groups.by_id, id);
    if (group != NULL)
        return group->state == WIRE_GROUP_RETIRED;
    return cn_map_covers(core, id) || cn_is_deleted(core, WIRE_DELETED_GROUP, id);
}

bool cn_holder_is_alive(const struct cn_core *core, uint32_t node, const struct uuid *disk)
{
    if (node == core->options.node)
        return uuid_equal(disk, &core->options.disk);
    const struct cn_peer *peer = map_get(&core->peers, node);
    return peer != NULL && peer->is_alive && uuid_equal(disk, &peer->disk);
}

static bool has_live_holder(const struct cn_core *core, const struct wire_group_slot *slot)
{
    return slot->is_complete && cn_holder_is_alive(core, slot->node, &slot->disk);
}

bool cn_group_is_writable(const struct cn_core *core, const struct wire_group *group)
{
    bool is_writable = group->state == WIRE_GROUP_OPEN;
    for (uint32_t i = 0; is_writable && i < group->slots_count; i++)
        is_writable = has_live_holder(core, &group->slots[i]);
    return is_writable;
}

const struct wire_group *cn_group_pick(const struct cn_core *core, uint32_t k, uint32_t m,
                                       uint64_t random)
{
    /* Rendezvous hashing: only a group that beats the best one so far is examined. */
    const struct wire_group *best = NULL;
    uint64_t best_score = 0;
    size_t cursor = 0;
    const struct wire_group *group;
    while ((group = cn_group_next(core, &cursor)) != NULL) {
        uint64_t score = hash_bytes(slice_of(&group->id, sizeof group->id), random);
        if (group->k == k && group->m == m && score >= best_score &&
            cn_group_is_writable(core, group)) {
            best = group;
            best_score = score;
        }
    }
    return best;
}

int cn_group_margin(const struct cn_core *core, const struct wire_group *group)
{
    int margin = -group->k;
    for (uint32_t i = 0; i < group->slots_count; i++) {
        const struct wire_group_slot *slot = &group->slots[i];
        if (has_live_holder(core, slot) ||
            (slot->is_outgoing_complete &&
             cn_holder_is_alive(core, slot->outgoing, &slot->outgoing_disk)))
            margin++;
    }
    return margin;
}

bool cn_slot_is_held(const struct cn_core *core, const struct wire_group *group, uint32_t slot)
{
    return slot < group->slots_count && group->slots[slot].node == core->options.node &&
           uuid_equal(&group->slots[slot].disk, &core->options.disk);
}

bool cn_slot_is_released(const struct cn_core *core, uint64_t group, uint32_t slot)
{
    /* R114: a restore must not find a map on this disk that counts on deleted fragments. */
    if (core->synced_map < core->groups.changed_version)
        return false;
    /* A deposed leader can send a new process a map from before it was given the slot. */
    if (core->map_version < core->map_at_start)
        return false;
    const struct wire_group *known = cn_group(core, group);
    if (known == NULL)
        return map_get(&core->groups.by_id, group) != NULL || /* see keeps_retirement */
               cn_is_deleted(core, WIRE_DELETED_GROUP, group);
    if (cn_slot_is_held(core, known, slot))
        return false;
    /* R112. A node that returns may find the group in need of what it has. */
    if (core->features < FEATURES_RETIRED)
        return known->is_whole && cn_group_margin(core, known) == known->m;
    /* A slot completes within an epoch, so the order may arrive before the map that says so. */
    return slot < known->slots_count && known->slots[slot].is_complete &&
           cn_is_ordered(core,
                         &(struct wire_retired){WIRE_RETIRED_SLOT, group, slot, known->epoch});
}

/* ---- reports ---- */

struct wire_coding_report *cn_coding_report(struct cn_core *core)
{
    struct cn_groups *groups = &core->groups;
    if (groups->report == NULL && core->now_us >= groups->report_due_us && core->map_version != 0) {
        groups->report = cn_arena_alloc(core, sizeof *groups->report);
        *groups->report = (struct wire_coding_report){.map_version = core->map_version};
    }
    return groups->report;
}

void cn_coding_report_soon(struct cn_core *core)
{
    core->groups.report_due_us = 0;
    core->is_beat_wanted = true;
}

void cn_coding_report_finish(struct cn_core *core, struct wire_heartbeat *beat)
{
    struct cn_groups *groups = &core->groups;
    beat->coding = groups->by_id.count > 0 ? cn_coding_report(core) : groups->report;
    if (beat->coding == NULL)
        return;
    beat->coding_count = 1;
    groups->report = NULL;
    groups->report_due_us = core->now_us + REPORT_PERIOD_US;
}
