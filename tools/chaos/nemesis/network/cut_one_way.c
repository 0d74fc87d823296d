#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "from %s", node->name);
    for (uint32_t i = 0; i < rig->host_count; i++)
        rig_link(rig, node, &rig->hosts[i], LINK_CUT);
    rig_apply_links(rig);
    (void)rig_wait(rig, 5000000);
    rig_expect_told(rig, node);
    rig_reconnect(rig);
}

const struct nemesis nemesis_cut_one_way = {
    .name = "cut-one-way",
    .harm = "nothing that a node sends arrives anywhere, and it hears everybody, for five seconds",
    .survival = "a node that is silent is put out, whatever it hears",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
