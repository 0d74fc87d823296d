#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *head;
    struct host *next;
    rig_any_link(rig, &head, &next);
    rig_say(rig, "from %s to %s", head->name, next->name);
    rig_link(rig, head, next, LINK_CUT);
    rig_hold_cut(rig, 5000000);
}

const struct nemesis nemesis_cut_link_one_way = {
    .name = "cut-link-one-way",
    .harm = "updates from one member of a chain do not reach the next, and its answers come back, "
            "for five seconds",
    .survival = "a missing answer is reported like a missing connection",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
