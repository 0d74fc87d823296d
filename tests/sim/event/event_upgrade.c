/* Upgrades under load. The cluster is founded at a lower feature level, which the masters hold it
 * at (--features-max). An upgrade restarts one process after the other, the masters with a higher
 * limit, and the level rises by itself. All processes run this build: what an older release makes
 * of its data is tested with real programs (tests/releases.txt). */
#include <string.h>

#include "base/features.h"
#include "config_master/core/state/cm_state.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/faults.h"

static struct {
    bool is_staged;
    bool is_rolling;
    uint32_t level; /* of the latest upgrade */
} upgrade;

static void init(struct world *world)
{
    /* Nodes store the map, which a restore needs, from FEATURES_RESTORE on. */
    bool may_be_first = !events_include_restore() && events_once_in(3);
    upgrade.is_staged = true;
    upgrade.level =
        (uint32_t)events_draw(may_be_first ? FEATURES_NONE : FEATURES_RESTORE, FEATURES_KNOWN - 1);
    world->founding_level = upgrade.level;
    for (uint32_t id = 1; id <= SIM_MASTERS_MAX; id++)
        world->features_max[id] = upgrade.level;
    world_trace(world, "event: the cluster is founded at level %u", upgrade.level);
}

static void upgrade_master(struct sim_process *master)
{
    struct world *world = master->world;
    if (world->features_max[master->id] == upgrade.level)
        return;
    world->features_max[master->id] = upgrade.level;
    if (!master->is_up)
        return;
    process_kill(master, false);
    process_start(master);
}

/* `step` counts through the nodes, then the masters. */
static void roll(struct world *world, void *subject, uint64_t step)
{
    (void)subject;
    uint32_t nodes = world->options.nodes;
    if (!upgrade.is_rolling || step == nodes + world->options.masters) {
        upgrade.is_rolling = false;
        return;
    }
    if (step < nodes)
        fault_kill_node(process_find(world, SIM_NODE, (uint32_t)step + 1), false, 100000);
    else
        upgrade_master(process_find(world, SIM_MASTER, (uint32_t)step - nodes + 1));
    world_plan(world, events_draw(50000, 500000), roll, NULL, step + 1);
}

static bool begin(struct world *world)
{
    if (upgrade.is_rolling || upgrade.level == FEATURES_KNOWN)
        return false;
    upgrade.level = (uint32_t)events_draw(upgrade.level + 1, FEATURES_KNOWN);
    upgrade.is_rolling = true;
    world_trace(world, "event: upgrade to level %u", upgrade.level);
    events_note(COVERAGE_UPGRADE);
    roll(world, NULL, events_once_in(2) ? 0 : world->options.nodes);
    return true;
}

static bool is_over(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    return state != NULL && state->features >= upgrade.level;
}

void upgrade_finish(struct world *world)
{
    if (!upgrade.is_staged)
        return;
    upgrade.level = FEATURES_KNOWN;
    upgrade.is_rolling = false;
    for (uint32_t id = 1; id <= world->options.masters; id++)
        upgrade_master(process_find(world, SIM_MASTER, id));
}

static void release(void)
{
    memset(&upgrade, 0, sizeof upgrade);
}

const struct event_kind event_upgrade = {
    .begin = begin, .is_over = is_over, .init = init, .release = release};
