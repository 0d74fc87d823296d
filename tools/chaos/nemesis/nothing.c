#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    rig_say(rig, "nobody");
    (void)rig_wait(rig, 5000000);
}

const struct nemesis nemesis_nothing = {
    .name = "nothing",
    .harm = "no harm at all, for five seconds",
    .survival = "these are the waits to compare the others with",
    .read_ms = 500,
    .write_ms = 500,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NAMING,
    .run = run,
};
