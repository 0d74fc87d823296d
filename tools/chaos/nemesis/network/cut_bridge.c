#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    uint32_t order[RIG_SERVERS_MAX];
    uint32_t middle = rig->servers / 2;
    rig_shuffle_servers(rig, order);
    rig_say(rig, "%s between them", rig->hosts[order[middle]].name);
    for (uint32_t from = 0; from < rig->servers; from++) {
        for (uint32_t to = 0; to < rig->servers; to++) {
            if (from != middle && to != middle && (from < middle) != (to < middle))
                rig_link(rig, &rig->hosts[order[from]], &rig->hosts[order[to]], LINK_CUT);
        }
    }
    rig_hold_cut(rig, 5000000);
}

const struct nemesis nemesis_cut_bridge = {
    .name = "cut-bridge",
    .harm = "the servers are in two halves for five seconds, and one of them reaches both",
    .survival = "no chain is served on both sides",
    .read_ms = 7000,
    .write_ms = 7000,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
