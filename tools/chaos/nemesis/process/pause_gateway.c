#include <signal.h>

#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *gateway = rig_gateway(rig, 1 + (uint32_t)prng_below(&rig->prng, RIG_GATEWAYS));
    rig_say(rig, "%s", gateway->name);
    host_signal(gateway, SIGSTOP);
    (void)rig_wait(rig, 5000000);
    host_signal(gateway, SIGCONT);
}

const struct nemesis nemesis_pause_gateway = {
    .name = "pause-gateway",
    .harm = "a gateway is stopped for five seconds, and goes on as if nothing had been",
    .survival = "it answers nothing from what it knew before: no object, and no access key",
    .read_ms = 500,
    .write_ms = 500,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_GATEWAYS,
    .run = run,
};
