#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *leader = rig_leader(rig);
    rig_say(rig, "%s alone", leader->name);
    for (uint32_t id = 1; id <= RIG_MASTERS; id++) {
        rig_link(rig, leader, rig_master(rig, id), LINK_CUT);
        rig_link(rig, rig_master(rig, id), leader, LINK_CUT);
    }
    rig_hold_cut(rig, 5000000);
}

const struct nemesis nemesis_split_masters = {
    .name = "split-masters",
    .harm = "the leading master is alone for five seconds: it reaches the nodes, and not the other "
            "masters",
    .survival = "a leader without a majority grants no leases, and the others elect one",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
