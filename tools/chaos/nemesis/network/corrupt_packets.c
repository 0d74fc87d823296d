#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    rig_say(rig, "between all servers");
    rig_link_all(rig, rig->servers, LINK_CORRUPT);
    rig_hold_links(rig, 6000000);
}

const struct nemesis nemesis_corrupt_packets = {
    .name = "corrupt-packets",
    .harm = "one packet in 200 between servers has a wrong bit that TCP does not notice, for six "
            "seconds",
    .survival = "TLS notices and ends the connection; what was on it is sent again",
    .read_ms = 3000,
    .write_ms = 3000,
    .whole_ms = 20000,
    .lasts_ms = 6000,
    .needs = NEEDS_NAMESPACES | NEEDS_TLS,
    .run = run,
};
