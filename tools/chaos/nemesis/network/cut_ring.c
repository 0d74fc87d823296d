#include "tools/chaos/nemesis/nemesis.h"

enum { REACH = 2 };

static void run(struct rig *rig)
{
    uint32_t order[RIG_SERVERS_MAX];
    rig_shuffle_servers(rig, order);
    rig_say(rig, "all servers");
    for (uint32_t from = 0; from < rig->servers; from++) {
        for (uint32_t to = 0; to < rig->servers; to++) {
            uint32_t ahead = (to + rig->servers - from) % rig->servers;
            if (ahead > REACH && ahead < rig->servers - REACH)
                rig_link(rig, &rig->hosts[order[from]], &rig->hosts[order[to]], LINK_CUT);
        }
    }
    rig_hold_cut(rig, 5000000);
}

const struct nemesis nemesis_cut_ring = {
    .name = "cut-ring",
    .harm =
        "the servers stand in a ring for five seconds, and each reaches only two to either side",
    .survival = "everybody sees a majority, each another one: there is one history all the same",
    .read_ms = 7000,
    .write_ms = 7000,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
