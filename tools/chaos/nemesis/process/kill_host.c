#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    rig_crash(rig, node);
    (void)rig_wait(rig, 4000000);
    rig_expect_told(rig, node);
    rig_start(rig, node);
}

const struct nemesis nemesis_kill_host = {
    .name = "kill-host",
    .harm = "a node's host vanishes at once, without a word on any connection, and comes back "
            "after four seconds",
    .survival = "its chains go on after the silence limit and its lease",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 20000,
    .lasts_ms = 4500,
    .needs = NEEDS_NOTHING,
    .run = run,
};
