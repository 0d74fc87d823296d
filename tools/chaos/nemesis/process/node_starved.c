#include <signal.h>

#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    for (uint32_t i = 0; i < 12; i++) {
        host_signal(node, SIGSTOP);
        (void)rig_wait(rig, prng_between(&rig->prng, 100000, 900000));
        host_signal(node, SIGCONT);
        (void)rig_wait(rig, 20000);
    }
}

const struct nemesis nemesis_node_starved = {
    .name = "node-starved",
    .harm = "a node gets a processor for 20 ms at a time, with pauses of up to 0.9 seconds, for "
            "six seconds",
    .survival = "wherever it is stopped, it answers nothing after its lease has ended",
    .read_ms = 2500,
    .write_ms = 2500,
    .whole_ms = 20000,
    .lasts_ms = 6500,
    .run = run,
};
