#include "tools/chaos/nemesis/filling.h"
#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    filling_run(rig, 1);
}

const struct nemesis nemesis_disks_fill = {
    .name = "disks-fill",
    .harm = "objects fill the disks of all nodes, and are then deleted",
    .survival =
        "puts are refused with the name of a full node; reads and deletions work; the space "
        "comes back without a restart, and puts resume",
    .read_ms = 1500,
    .write_ms = 60000,
    .whole_ms = 15000,
    .lasts_ms = 30000,
    .needs = NEEDS_SMALL_DISKS | NEEDS_NAMING | NEEDS_CURRENT | NEEDS_EVENT,
    .run = run,
};
