#include "tools/chaos/host/disk.h"
#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    atomic_store(&node->disk->is_hanging, 1);
    (void)rig_wait(rig, 6000000);
    rig_expect_told(rig, node);
    atomic_store(&node->disk->is_hanging, 0);
}

const struct nemesis nemesis_disk_hang = {
    .name = "disk-hang",
    .harm = "the disk of a node answers nothing for six seconds: reads, writes and syncs wait",
    .survival = "a node that still sends heartbeats and does no work is put out like a silent one",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 20000,
    .lasts_ms = 6000,
    .needs = NEEDS_LAYER,
    .run = run,
};
