#include <signal.h>

#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    host_signal(node, SIGSTOP);
    (void)rig_wait(rig, 300000);
    host_signal(node, SIGCONT);
}

const struct nemesis nemesis_pause_short = {
    .name = "pause-short",
    .harm = "a node is stopped for 300 ms, shorter than any limit, and goes on",
    .survival = "whoever waits for it waits as long as the pause; nobody is put out",
    .read_ms = 800,
    .write_ms = 800,
    .whole_ms = 20000,
    .lasts_ms = 300,
    .needs = NEEDS_NOTHING,
    .run = run,
};
