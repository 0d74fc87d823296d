#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    rig_say(rig, "between all servers");
    rig_link_all(rig, rig->servers, LINK_NARROW);
    rig_hold_links(rig, 6000000);
}

const struct nemesis nemesis_narrow_links = {
    .name = "narrow-links",
    .harm = "no link between servers carries more than 500 kB a second, for six seconds",
    .survival = "the overload ends when the links are back",
    .read_ms = 7000,
    .write_ms = 7000,
    .whole_ms = 20000,
    .lasts_ms = 6000,
    .needs = NEEDS_NAMESPACES,
    .run = run,
};
