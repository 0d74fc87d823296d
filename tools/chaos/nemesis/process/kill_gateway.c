#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *gateway = rig_gateway(rig, 1 + (uint32_t)prng_below(&rig->prng, RIG_GATEWAYS));
    rig_say(rig, "%s", gateway->name);
    rig_kill(rig, gateway);
    (void)rig_wait(rig, 1000000);
    rig_start(rig, gateway);
    gateway->is_expected_to_end = rig->is_pair; /* if it finds no master */
}

const struct nemesis nemesis_kill_gateway = {
    .name = "kill-gateway",
    .harm = "a gateway is killed in the midst of its requests, and started again after a second",
    .survival =
        "a gateway keeps nothing: what it acknowledged is there, and nothing is there by half",
    .read_ms = 500,
    .write_ms = 500,
    .whole_ms = 20000,
    .lasts_ms = 1000,
    .needs = NEEDS_GATEWAYS,
    .run = run,
};
