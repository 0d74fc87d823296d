#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    uint32_t first = (uint32_t)prng_below(&rig->prng, rig->nodes);
    rig_say(rig, "node-%u first", first + 1);
    for (uint32_t i = 0; i < 2 * rig->nodes; i++) {
        struct host *node = rig_node(rig, 1 + (first + i) % rig->nodes);
        rig_kill(rig, node);
        rig_start(rig, node);
        if (!rig_wait(rig, prng_between(&rig->prng, 200000, 1200000)))
            break;
    }
}

const struct nemesis nemesis_kill_cascade = {
    .name = "kill-cascade",
    .harm = "one node after the other is killed and started at once, twice around, faster than "
            "copies are made",
    .survival = "half a copy never counts, whichever end of it dies",
    .read_ms = 6000,
    .write_ms = 6000,
    .whole_ms = 30000,
    .lasts_ms = 6000,
    .run = run,
};
