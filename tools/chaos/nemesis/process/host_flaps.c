#include "tools/chaos/nemesis/nemesis.h"

enum { TIMES = 12, MOST_US = 1200000 };

static void run(struct rig *rig)
{
    const struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    for (int i = 0; i < TIMES; i++) {
        rig_isolate(rig, node);
        rig_apply_links(rig);
        bool goes_on = rig_wait(rig, prng_below(&rig->prng, MOST_US));
        rig_reconnect(rig);
        if (!goes_on || !rig_wait(rig, prng_below(&rig->prng, MOST_US)))
            break;
    }
}

const struct nemesis nemesis_host_flaps = {
    .name = "host-flaps",
    .harm = "a node's host is cut off and reachable again twelve times, each for up to 1.2 seconds",
    .survival = "it is let in again ever later: its chains do not wait for it each time",
    .read_ms = 3000,
    .write_ms = 3000,
    .whole_ms = 40000,
    .lasts_ms = 14000,
    .run = run,
};
