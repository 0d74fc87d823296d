#include <signal.h>

#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *client = rig_client(rig, 1 + (uint32_t)prng_below(&rig->prng, RIG_CLIENTS));
    rig_say(rig, "%s", client->name);
    rig_pause_client(rig, client);
    (void)rig_wait(rig, 5000000);
    host_signal(client, SIGCONT);
}

const struct nemesis nemesis_pause_client = {
    .name = "pause-client",
    .harm = "a client is stopped for five seconds, and goes on as if nothing had been",
    .survival = "what it sends late happens once or not at all, and the other client goes on",
    .read_ms = 6000,
    .write_ms = 6000,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
