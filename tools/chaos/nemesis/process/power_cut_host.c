#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    rig_cut_power(rig, node);
    (void)rig_wait(rig, 3000000);
    rig_expect_told(rig, node);
    rig_start(rig, node);
}

const struct nemesis nemesis_power_cut_host = {
    .name = "power-cut-host",
    .harm = "a node loses power, with everything that it had not synced, and is back after three "
            "seconds",
    .survival = "its chains go on without it; it gets a copy of what it missed",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 20000,
    .lasts_ms = 3500,
    .needs = NEEDS_LAYER,
    .run = run,
};
