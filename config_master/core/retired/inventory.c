#include "config_master/core/retired/inventory.h"

#include "base/buf.h"
#include "base/features.h"
#include "config_master/core/retired/orders.h"

enum { FULL_REPORT_PERIOD_US = 5000000 };

static uint32_t reported_count(const struct wire_heartbeat *beat, enum wire_retired_kind kind)
{
    if (kind == WIRE_RETIRED_REPLICA)
        return beat->chains_count;
    return kind == WIRE_RETIRED_SLOT ? beat->coding->slots_count : beat->given_up_count;
}

/* Its epoch is not the current one yet. */
static struct wire_retired reported(const struct wire_heartbeat *beat, enum wire_retired_kind kind,
                                    uint32_t index)
{
    if (kind == WIRE_RETIRED_REPLICA)
        return (struct wire_retired){WIRE_RETIRED_REPLICA, beat->chains[index].chain, 0, 0};
    if (kind == WIRE_RETIRED_SLOT)
        return (struct wire_retired){WIRE_RETIRED_SLOT, beat->coding->slots[index].group,
                                     beat->coding->slots[index].slot, 0};
    struct wire_retired name = beat->given_up[index];
    name.kind = WIRE_RETIRED_SET_ASIDE;
    return name;
}

static uint32_t first_of(const struct cm_retired_disk *disk, unsigned kind)
{
    const struct wire_retired name = {.kind = (uint8_t)kind};
    return disk == NULL ? 0 : cm_retired_position(disk, &name);
}

/* The heartbeat names all that the node has of that kind. Returns whether the list agrees. */
static bool compare(struct cm_core *core, struct cm_live *live, const struct wire_heartbeat *beat,
                    enum wire_retired_kind kind)
{
    const struct cm_node *node = cm_state_node(core->state, live->node);
    const struct cm_retired_disk *disk = cm_retired_disk(core->state, node);
    uint32_t first = first_of(disk, kind);
    uint32_t count = first_of(disk, kind + 1) - first;
    bool *is_there = mem_calloc(count, sizeof *is_there);
    bool is_listed = true;
    for (uint32_t i = 0; i < reported_count(beat, kind); i++) {
        struct wire_retired name = reported(beat, kind, i);
        name.epoch = cm_retired_epoch(core->state, node, &name);
        if (name.epoch == 0)
            continue;
        const struct cm_retired_copy *copy = cm_retired_find(disk, &name);
        if (copy == NULL) {
            cm_orders_change(core, CM_RETIRED_LIST, node, &name);
            is_listed = false;
        } else {
            is_there[copy - &disk->copies[first]] = true;
        }
    }
    live->inventory.is_listed[kind] = is_listed;
    bool agrees = is_listed;
    for (uint32_t i = 0; i < count; i++) {
        if (!is_there[i])
            cm_orders_change(core, CM_RETIRED_FORGET, node, &disk->copies[first + i].name);
        agrees = agrees && is_there[i];
    }
    mem_free(is_there);
    return agrees;
}

/* Other reports name only the chains that have changed, and none that has been deleted. So the
 * leader asks for a full one after a deletion, and until the list agrees with it. */
bool cm_inventory_heard(struct cm_core *core, struct cm_live *live,
                        const struct wire_heartbeat *beat)
{
    struct cm_inventory *inventory = &live->inventory;
    if (core->state->features < FEATURES_RETIRED || !live->is_reported) {
        *inventory = (struct cm_inventory){0};
        return false;
    }
    if (beat->old_copies < inventory->old_copies || inventory->compared_us == 0)
        inventory->is_outdated = true;
    inventory->old_copies = beat->old_copies;
    if (beat->full_report) {
        inventory->is_outdated = !compare(core, live, beat, WIRE_RETIRED_REPLICA);
        inventory->compared_us = core->now_us;
    }
    if (beat->coding_count > 0 && beat->coding->slots_count < WIRE_SLOT_REPORTS_MAX)
        (void)compare(core, live, beat, WIRE_RETIRED_SLOT);
    (void)compare(core, live, beat, WIRE_RETIRED_SET_ASIDE);
    return inventory->is_outdated && core->now_us >= inventory->compared_us + FULL_REPORT_PERIOD_US;
}
