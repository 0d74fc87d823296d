#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    rig_kill_worker(rig, node);
    (void)rig_wait(rig, 2000000);
    rig_expect_told(rig, node);
    rig_start(rig, node);
}

const struct nemesis nemesis_kill_worker = {
    .name = "kill-worker",
    .harm =
        "the process that serves a node is killed, and the node is started again after two seconds",
    .survival = "its supervisor proves the death, so its chains go on without waiting for a lease",
    .read_ms = 1000,
    .write_ms = 1000,
    .whole_ms = 20000,
    .lasts_ms = 2500,
    .needs = NEEDS_NOTHING,
    .run = run,
};
