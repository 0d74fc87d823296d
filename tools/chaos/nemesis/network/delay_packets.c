#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    rig_say(rig, "everywhere");
    rig_link_all(rig, rig->host_count, LINK_FAR);
    rig_hold_links(rig, 6000000);
}

const struct nemesis nemesis_delay_packets = {
    .name = "delay-packets",
    .harm = "every packet takes 20 to 60 ms, for six seconds",
    .survival = "everything is slower, and nothing else happens",
    .read_ms = 1500,
    .write_ms = 4000,
    .whole_ms = 20000,
    .lasts_ms = 6000,
    .needs = NEEDS_NAMESPACES,
    .run = run,
};
