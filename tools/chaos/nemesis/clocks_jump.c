#include "tools/chaos/disk.h"
#include "tools/chaos/nemesis.h"

enum { JUMPS = 20, EACH_US = 250000 };
static const uint64_t day_us = 86400000000;

static void run(struct rig *rig)
{
    for (uint32_t i = 0; i < JUMPS; i++) {
        for (uint32_t h = 0; h < RIG_MASTERS + RIG_NODES; h++) {
            long long ahead_us = (long long)prng_below(&rig->prng, 2 * day_us) - (long long)day_us;
            if (!rig->hosts[h].is_new)
                atomic_store(&rig->hosts[h].disk->clock.wall_ahead_us, ahead_us);
        }
        if (!rig_wait(rig, EACH_US))
            break;
    }
    /* By chance their median may be right. Ahead, so that certificates are valid. */
    for (uint32_t h = 0; h < RIG_MASTERS; h++)
        atomic_store(&rig->hosts[h].disk->clock.wall_ahead_us, (long long)day_us);
    rig_expect_clocks_told(rig);
    for (uint32_t h = 0; h < RIG_MASTERS + RIG_NODES; h++)
        atomic_store(&rig->hosts[h].disk->clock.wall_ahead_us, 0);
    rig_say(rig, "all servers");
}

const struct nemesis nemesis_clocks_jump = {
    .name = "clocks-jump",
    .harm = "the time of day of every server jumps by up to a day, to and fro, for five seconds",
    .survival = "nothing that is promised depends on the time of day",
    .read_ms = 500,
    .write_ms = 500,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_LAYER,
    .run = run,
};
