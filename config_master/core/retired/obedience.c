#include "config_master/core/retired/obedience.h"

#include "base/contract.h"
#include "base/planted.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/live.h"

enum { PERIOD_US = 10000000 };

/* A report from before the last change of a chain may omit that the node has become a head, or that
 * its replica has become stale. */
static uint64_t obeyed_by_all(const struct cm_core *core)
{
    const struct cm_state *state = core->state;
    const struct list_node *last = list_last(&state->chain_changes);
    uint64_t changed =
        last == NULL ? 0 : CONTAINER_OF(last, struct cm_chain, change)->active.version;
    uint64_t lowest = UINT64_MAX;
    for (uint32_t i = 0; i < state->node_count && !PLANTED(R150_FORGOTTEN_EARLY); i++) {
        const struct cm_live *live = map_get(&core->lives, state->nodes[i]->id);
        if (live == NULL || live->obeyed_map < changed)
            return 0;
        lowest = live->obeyed_version < lowest ? live->obeyed_version : lowest;
    }
    return lowest;
}

void cm_obedience_heard(struct cm_core *core, const struct wire_heartbeat *beat)
{
    const struct cm_deletions *all = &core->state->deletions;
    if (beat->obeyed_version == 0)
        return;
    struct cm_live *live = cm_live(core, beat->node);
    live->obeyed_version = beat->obeyed_version;
    live->obeyed_map = beat->map_version;
    if (all->count <= WIRE_DELETIONS_KEPT || core->now_us < core->forget_due_us)
        return;
    const struct cm_item item = {.kind = CM_ITEM_DELETIONS_FORGET,
                                 .u.obeyed_version = obeyed_by_all(core)};
    if (item.u.obeyed_version < all->items[0].version)
        return;
    core->forget_due_us = core->now_us + PERIOD_US;
    (void)cm_propose_item(core, &item);
}
