#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    rig_isolate(rig, node);
    rig_apply_links(rig);
    (void)rig_wait(rig, 5000000);
    rig_expect_told(rig, node);
    rig_reconnect(rig);
}

const struct nemesis nemesis_cut_host = {
    .name = "cut-host",
    .harm = "a node can reach nobody, and nobody it, for five seconds",
    .survival = "its chains go on without it; it refuses reads when its lease ends",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
