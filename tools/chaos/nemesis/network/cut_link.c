#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *head;
    struct host *next;
    rig_any_link(rig, &head, &next);
    rig_say(rig, "%s and %s", head->name, next->name);
    rig_link(rig, head, next, LINK_CUT);
    rig_link(rig, next, head, LINK_CUT);
    rig_hold_cut(rig, 5000000);
}

const struct nemesis nemesis_cut_link = {
    .name = "cut-link",
    .harm = "exactly one link between two neighbours of a chain is cut for five seconds; both "
            "reach everybody else",
    .survival = "the masters part the two, and never put out both",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
