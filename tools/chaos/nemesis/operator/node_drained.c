#include "tools/chaos/nemesis/nemesis.h"

static bool undrain(struct rig *rig, const struct host *node)
{
    return catena_admin_node_undrain(rig->client, node->id) == CATENA_OK;
}

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    (void)rig_drain(rig, node);
    (void)rig_insist(rig, undrain, node, "taken back");
}

const struct nemesis nemesis_node_drained = {
    .name = "node-drained",
    .harm = "all data of a node moves to others, and then some of it back",
    .survival = "who writes does not notice that a chain has other members",
    .read_ms = 800,
    .write_ms = 800,
    .whole_ms = 30000,
    .lasts_ms = 6000,
    .needs = NEEDS_PEACE,
    .run = run,
};
