/* Leases end by the clocks of two hosts: the node's must not last longer than its master thinks. */
#include "base/system/clock.h"
#include "tools/chaos/host/disk.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { DRIFT_PPM = 900 }; /* within --drift-ppm, for which leases allow */

static void set_rate(struct rig *rig, uint32_t from, uint32_t to, long long ppm)
{
    long long now_us = (long long)clock_monotonic_us();
    for (uint32_t i = from; i < to; i++)
        clock_control_set_rate(&rig->hosts[i].disk->clock, now_us, ppm);
}

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    set_rate(rig, 0, RIG_MASTERS, DRIFT_PPM / 2);
    set_rate(rig, RIG_MASTERS, rig->servers, -DRIFT_PPM / 2);
    (void)rig_wait(rig, 3000000);
    rig_leave_alone(rig, node, rig_client(rig, RIG_CLIENTS));
    (void)rig_wait(rig, 3000000);
    rig_reconnect(rig);
    set_rate(rig, 0, rig->servers, 0);
}

const struct nemesis nemesis_clocks_drift = {
    .name = "clocks-drift",
    .harm = "the nodes' clocks run slower than the masters', by 0.09 %; then a node "
            "and a client reach each other and nobody else for three seconds",
    .survival = "its lease has ended when others write without it",
    .read_ms = 4500,
    .write_ms = 4500,
    .whole_ms = 20000,
    .lasts_ms = 6000,
    .needs = NEEDS_LAYER,
    .run = run,
};
