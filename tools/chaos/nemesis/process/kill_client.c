#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *client = rig_client(rig, 1 + (uint32_t)prng_below(&rig->prng, RIG_CLIENTS));
    rig_say(rig, "%s", client->name);
    /* SIGKILL alone can cut a line of the history short, between two pages of the file. */
    rig_pause_client(rig, client);
    rig_kill(rig, client);
    (void)rig_wait(rig, 1000000);
    rig_start(rig, client);
}

const struct nemesis nemesis_kill_client = {
    .name = "kill-client",
    .harm = "a client is killed in the midst of its operations, and started again after a second",
    .survival =
        "each of its updates has happened whole or not at all, and the other client goes on",
    .read_ms = 2000,
    .write_ms = 2000,
    .whole_ms = 20000,
    .lasts_ms = 1000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
