/* Shows that the judges notice, and that the layer's clocks are believed: leases allow for less. */
#include "base/system/clock.h"
#include "tools/chaos/host/disk.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { CRAWL_PPM = -900000 };

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    clock_control_set_rate(&node->disk->clock, (long long)clock_monotonic_us(), CRAWL_PPM);
    rig_leave_alone(rig, node, rig_client(rig, RIG_CLIENTS));
    (void)rig_wait(rig, 5000000);
    rig_reconnect(rig);
    clock_control_set_rate(&node->disk->clock, (long long)clock_monotonic_us(), 0);
}

const struct nemesis nemesis_clocks_crawl = {
    .name = "clocks-crawl",
    .harm = "a node's clock runs at a tenth of its rate while it and a client reach each other "
            "and nobody else, for five seconds",
    .survival = "nothing can: its lease lasts ten times as long as its master thinks",
    .read_ms = 10000,
    .write_ms = 10000,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_LAYER | NEEDS_NAMING,
    .run = run,
};
