#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    uint32_t order[RIG_SERVERS_MAX];
    rig_kill_servers(rig);
    (void)rig_wait(rig, 500000);
    rig_shuffle_servers(rig, order);
    rig_say(rig, "%s first", rig->hosts[order[0]].name);
    for (uint32_t i = 0; i < rig->servers; i++) {
        rig_start(rig, &rig->hosts[order[i]]);
        (void)rig_wait(rig, prng_below(&rig->prng, 500000));
    }
}

const struct nemesis nemesis_kill_all = {
    .name = "kill-all",
    .harm = "every server is killed at once, and all are started again in random order over two "
            "seconds",
    .survival = "any member of the last serving set starts its chain again; nothing acknowledged "
                "is missing",
    .read_ms = 6000,
    .write_ms = 6000,
    .whole_ms = 30000,
    .lasts_ms = 3000,
    .run = run,
};
