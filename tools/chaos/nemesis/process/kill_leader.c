#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *master = rig_leader(rig);
    rig_say(rig, "%s", master->name);
    rig_kill(rig, master);
    (void)rig_wait(rig, 3000000);
    rig_expect_told(rig, master);
    rig_start(rig, master);
}

const struct nemesis nemesis_kill_leader = {
    .name = "kill-leader",
    .harm = "the leading master is killed and started again after three seconds",
    .survival = "another one leads within an election, shorter than any lease: nobody notices",
    .read_ms = 1000,
    .write_ms = 1000,
    .whole_ms = 20000,
    .lasts_ms = 3500,
    .needs = NEEDS_NOTHING,
    .run = run,
};
