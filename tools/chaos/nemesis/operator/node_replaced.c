#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    rig_replace_node(rig, node);
}

const struct nemesis nemesis_node_replaced = {
    .name = "node-replaced",
    .harm = "a node is lost with its disk and removed, and a new one is added",
    .survival = "its chains get their third copies back, and the new node takes part",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 40000,
    .lasts_ms = 8000,
    .needs = NEEDS_PEACE,
    .run = run,
};
