#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    rig_link_all(rig, rig->host_count, LINK_LEAKY);
    rig_say(rig, "everywhere");
    rig_apply_links(rig);
    (void)rig_wait(rig, 8000000);
    rig_reconnect(rig);
}

const struct nemesis nemesis_lose_few_packets = {
    .name = "lose-few-packets",
    .harm = "each twentieth packet between any two hosts is lost for eight seconds",
    .survival = "TCP repairs it: everything goes on, a little slower",
    .read_ms = 2500,
    .write_ms = 2500,
    .whole_ms = 20000,
    .lasts_ms = 8000,
    .needs = NEEDS_NAMESPACES,
    .run = run,
};
