#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    for (uint32_t node = 1; node <= rig->nodes; node++) {
        for (uint32_t id = 1; id <= RIG_MASTERS; id++) {
            rig_link(rig, rig_node(rig, node), rig_master(rig, id), LINK_CUT);
            rig_link(rig, rig_master(rig, id), rig_node(rig, node), LINK_CUT);
        }
    }
    rig_say(rig, "nodes from masters");
    rig_hold_cut(rig, 5000000);
}

const struct nemesis nemesis_cut_nodes_5s = {
    .name = "cut-nodes-5s",
    .harm = "no node reaches any master for five seconds, longer than a lease",
    .survival =
        "reads and writes stop when the leases end, and go on a second after the masters are back",
    .read_ms = 6000,
    .write_ms = 6000,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
