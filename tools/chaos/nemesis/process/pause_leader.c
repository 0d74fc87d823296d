#include <signal.h>

#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *master = rig_leader(rig);
    rig_say(rig, "%s", master->name);
    host_signal(master, SIGSTOP);
    (void)rig_wait(rig, 3000000);
    rig_expect_told(rig, master);
    host_signal(master, SIGCONT);
}

const struct nemesis nemesis_pause_leader = {
    .name = "pause-leader",
    .harm = "the leading master is stopped for three seconds and goes on believing that it leads",
    .survival = "another one leads, and what the old one says is not believed",
    .read_ms = 1000,
    .write_ms = 1000,
    .whole_ms = 20000,
    .lasts_ms = 3000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
