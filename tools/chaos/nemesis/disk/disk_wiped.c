#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    rig_kill(rig, node);
    rig_wipe_disk(rig, node);
    rig_start(rig, node);
}

const struct nemesis nemesis_disk_wiped = {
    .name = "disk-wiped",
    .harm = "a node is killed, and comes back at once with an empty disk",
    .survival = "an empty disk is not taken for a full one: it gets copies of everything",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 30000,
    .lasts_ms = 500,
    .needs = NEEDS_NOTHING,
    .run = run,
};
