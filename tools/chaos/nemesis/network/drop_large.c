#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *head;
    struct host *next;
    rig_any_link(rig, &head, &next);
    rig_say(rig, "from %s to %s", head->name, next->name);
    rig_link(rig, head, next, LINK_SMALL);
    rig_hold_cut(rig, 8000000);
}

const struct nemesis nemesis_drop_large = {
    .name = "drop-large",
    .harm = "one member of a chain reaches the next with small packets only, for eight seconds",
    .survival = "heartbeats that arrive do not hide updates that do not",
    .read_ms = 4000,
    .write_ms = 4000,
    .whole_ms = 40000,
    .lasts_ms = 8000,
    .needs = NEEDS_NAMESPACES,
    .run = run,
};
