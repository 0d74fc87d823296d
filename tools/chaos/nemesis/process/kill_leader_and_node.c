#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *master = rig_leader(rig);
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s and %s", master->name, node->name);
    rig_isolate(rig, master);
    rig_isolate(rig, node);
    rig_apply_links(rig);
    rig_kill(rig, master);
    rig_kill(rig, node);
    (void)rig_wait(rig, 3000000);
    rig_expect_told(rig, master);
    rig_expect_told(rig, node);
    rig_start(rig, master);
    rig_start(rig, node);
}

const struct nemesis nemesis_kill_leader_and_node = {
    .name = "kill-leader-and-node",
    .harm =
        "the hosts of the leading master and of a node vanish together, and come back after three "
        "seconds",
    .survival =
        "a new leader waits for leases that it did not grant, and then goes on without the node",
    .read_ms = 2500,
    .write_ms = 2500,
    .whole_ms = 20000,
    .lasts_ms = 3500,
    .run = run,
};
