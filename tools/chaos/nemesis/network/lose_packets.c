#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    rig_link_all(rig, rig->servers, LINK_LOSSY);
    rig_say(rig, "between all servers");
    rig_apply_links(rig);
    (void)rig_wait(rig, 8000000);
    rig_reconnect(rig);
}

const struct nemesis nemesis_lose_packets = {
    .name = "lose-packets",
    .harm = "each fifth packet between servers is lost for eight seconds",
    .survival = "TCP repairs it, slowly; nobody loses or doubles an update",
    .read_ms = 7000,
    .write_ms = 7000,
    .whole_ms = 20000,
    .lasts_ms = 8000,
    .needs = NEEDS_NAMESPACES,
    .run = run,
};
