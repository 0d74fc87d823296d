#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    for (uint32_t client = rig->servers; client < rig->host_count; client++) {
        for (uint32_t id = 1; id <= RIG_MASTERS; id++) {
            rig_link(rig, &rig->hosts[client], rig_master(rig, id), LINK_CUT);
            rig_link(rig, rig_master(rig, id), &rig->hosts[client], LINK_CUT);
        }
    }
    rig_say(rig, "clients from masters");
    rig_apply_links(rig);
    (void)rig_wait(rig, 5000000);
    rig_reconnect(rig);
}

const struct nemesis nemesis_cut_clients = {
    .name = "cut-clients",
    .harm = "the clients reach the nodes and none of the masters, for five seconds",
    .survival = "masters are not on the way of data: nobody notices",
    .read_ms = 500,
    .write_ms = 500,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
