#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    rig_say(rig, "all masters");
    for (uint32_t i = 0; i < 10 && rig_wait(rig, prng_below(&rig->prng, 600000)); i++) {
        rig_start_missing(rig);
        (void)catena_admin_transfer_leader(rig->client, rig_leader(rig)->id % RIG_MASTERS + 1);
    }
}

const struct nemesis nemesis_leader_flaps = {
    .name = "leader-flaps",
    .harm = "the masters hand the lead to each other ten times within three seconds",
    .survival = "leases go on, and no two masters grant them at once",
    .read_ms = 1000,
    .write_ms = 1000,
    .whole_ms = 20000,
    .lasts_ms = 4000,
    .needs = NEEDS_PEACE,
    .run = run,
};
