#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    rig_say(rig, "everywhere");
    rig_link_all(rig, rig->host_count, LINK_JUMBLED);
    rig_hold_links(rig, 6000000);
}

const struct nemesis nemesis_jumble_packets = {
    .name = "jumble-packets",
    .harm = "packets overtake each other, and each tenth comes twice, for six seconds",
    .survival = "TCP repairs it; nobody loses or doubles an update",
    .read_ms = 1500,
    .write_ms = 3000,
    .whole_ms = 20000,
    .lasts_ms = 6000,
    .needs = NEEDS_NAMESPACES,
    .run = run,
};
