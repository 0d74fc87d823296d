#include <signal.h>

#include "tools/chaos/nemesis/nemesis.h"

enum { KILLS = 4 };

static void run(struct rig *rig)
{
    const struct host *host = rig_leader(rig);
    rig_say(rig, "%s", host->name);
    for (uint32_t i = 0; i < KILLS; i++) {
        pid_t pids[HOST_TREE_MAX];
        size_t count = host_tree(host, pids);
        if (count > 1)
            (void)kill(pids[1 + prng_below(&rig->prng, count - 1)], SIGKILL);
        if (!rig_wait(rig, prng_between(&rig->prng, 200000, 1200000)))
            break;
    }
}

const struct nemesis nemesis_kill_children = {
    .name = "kill-children",
    .harm = "four times, a random process below one catena server is killed",
    .survival = "the server keeps running and restarts each of them",
    .read_ms = 4000,
    .write_ms = 4000,
    .whole_ms = 30000,
    .lasts_ms = 3000,
    .needs = NEEDS_SERVER,
    .run = run,
};
