#include "tools/chaos/nemesis/nemesis.h"

enum { FEW = 3 };

static void run(struct rig *rig)
{
    uint32_t order[RIG_SERVERS_MAX];
    rig_shuffle_servers(rig, order);
    rig_say(rig, "%s, %s and %s", rig->hosts[order[0]].name, rig->hosts[order[1]].name,
            rig->hosts[order[2]].name);
    for (uint32_t from = 0; from < rig->servers; from++) {
        for (uint32_t to = 0; to < rig->servers; to++) {
            if ((from < FEW) != (to < FEW))
                rig_link(rig, &rig->hosts[order[from]], &rig->hosts[order[to]], LINK_CUT);
        }
    }
    rig_hold_cut(rig, 5000000);
}

const struct nemesis nemesis_cut_halves = {
    .name = "cut-halves",
    .harm = "three servers are parted from the others for five seconds; clients reach all",
    .survival = "no chain is served on both sides",
    .read_ms = 7000,
    .write_ms = 7000,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
