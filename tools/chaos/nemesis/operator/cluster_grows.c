#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    (void)rig_drain(rig, node);
    rig_replace_node(rig, node);
}

const struct nemesis nemesis_cluster_grows = {
    .name = "cluster-grows",
    .harm = "a node is drained and removed; then the cluster gets a new one",
    .survival = "whole chains move to the new node, and who writes does not notice",
    .read_ms = 800,
    .write_ms = 800,
    .whole_ms = 40000,
    .lasts_ms = 15000,
    .needs = NEEDS_PEACE,
    .run = run,
};
