#include "config_master/core/restore/restore_groups.h"

#include "base/features.h"
#include "base/planted.h"
#include "config_master/core/state/group_table.h"

void cm_restore_groups(struct cm_state *state, const struct wire_message *pages, uint32_t count,
                       uint64_t index)
{
    if (PLANTED(R114_GROUPS_FROM_BACKUP))
        return;
    state->groups.count = state->groups.live_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct wire_config *page = &pages[i].u.config;
        for (uint32_t j = 0; j < page->groups_count; j++) {
            struct cm_group group;
            if (cm_group_from_wire(&page->groups[j], &group) && group.id < index &&
                group.epoch < index && group.state != WIRE_GROUP_RETIRED)
                (void)cm_groups_add(state, &group);
        }
    }
}

void cm_restore_group_epochs(struct cm_state *state, uint64_t index)
{
    struct cm_groups *all = &state->groups;
    for (uint32_t i = 0; i < all->count; i++) {
        all->items[i].version = all->items[i].epoch = all->version = index;
        all->items[i].is_whole = false;
    }
    for (uint32_t i = 0; i < state->bucket_count; i++)
        if (state->buckets[i]->coding.version != 0)
            all->policy_version = index;
    if (cm_state_has_coding(state) && state->features < FEATURES_CODING)
        state->features = FEATURES_CODING;
}
