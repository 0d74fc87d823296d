#include <signal.h>

#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    host_signal(node, SIGSTOP);
    (void)rig_wait(rig, 4000000);
    rig_expect_told(rig, node);
    host_signal(node, SIGCONT);
}

const struct nemesis nemesis_pause_long = {
    .name = "pause-long",
    .harm = "a node is stopped for four seconds, longer than its lease, and goes on as if nothing "
            "had been",
    .survival = "its chains go on without it, and it answers nothing from what it knew before",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 20000,
    .lasts_ms = 4000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
