#include "tools/chaos/host/disk.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { SLOW_US = 50000 };

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    atomic_store(&node->disk->slow_us, SLOW_US);
    (void)rig_wait(rig, 8000000);
    atomic_store(&node->disk->slow_us, 0);
}

const struct nemesis nemesis_disk_slow = {
    .name = "disk-slow",
    .harm = "each access to the disk of a node takes 50 ms longer, for eight seconds",
    .survival = "updates of its chains take as long as that disk, and no longer",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 20000,
    .lasts_ms = 8000,
    .needs = NEEDS_LAYER,
    .run = run,
};
