#include "tests/scenario/chain/lib/world_orders.h"

#include "base/features.h"

uint32_t world_order_slots(const struct world *world, uint32_t node, struct wire_retired *orders)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < world->groups_count && world->features >= FEATURES_RETIRED; i++) {
        const struct wire_group *group = &world->groups[i];
        bool is_sound = group->is_whole && !world->are_orders_off;
        for (uint32_t slot = 0; slot < group->slots_count && is_sound; slot++)
            is_sound = world->nodes[group->slots[slot].node].core != NULL;
        for (uint32_t slot = 0; slot < group->slots_count && is_sound; slot++)
            if (group->slots[slot].node != node)
                orders[count++] =
                    (struct wire_retired){WIRE_RETIRED_SLOT, group->id, slot, group->epoch};
    }
    return count;
}
