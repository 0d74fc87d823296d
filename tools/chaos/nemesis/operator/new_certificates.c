#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    rig_say(rig, "all servers");
    for (uint32_t i = 0; i < rig->servers + RIG_GATEWAYS && rig_wait(rig, 500000); i++)
        rig_change_certificate(rig, &rig->hosts[i]);
    (void)rig_wait(rig, 2000000); /* until the last revocation counts */
}

const struct nemesis nemesis_new_certificates = {
    .name = "new-certificates",
    .harm = "one server and gateway after the other gets a new certificate, and its former one is "
            "revoked",
    .survival = "its connections end and are made again, without a restart",
    .read_ms = 2000,
    .write_ms = 2000,
    .whole_ms = 20000,
    .lasts_ms = 8000,
    .needs = NEEDS_TLS | NEEDS_PEACE,
    .run = run,
};
