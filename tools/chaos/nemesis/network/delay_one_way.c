#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    bool is_outward = prng_once_in(&rig->prng, 2);
    for (uint32_t i = 0; i < rig->host_count; i++)
        rig_link(rig, is_outward ? node : &rig->hosts[i], is_outward ? &rig->hosts[i] : node,
                 LINK_LATE);
    rig_hold_cut(rig, 5000000);
}

const struct nemesis nemesis_delay_one_way = {
    .name = "delay-one-way",
    .harm = "all that a node sends, or all that it gets, is two seconds late, for five seconds",
    .survival = "updates, acks and leases that arrive in a later epoch count for nothing",
    .read_ms = 3500,
    .write_ms = 3500,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NAMESPACES,
    .run = run,
};
