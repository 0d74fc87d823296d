#include "tools/chaos/nemesis/nemesis.h"

enum { BYTES = 5 };

static void run(struct rig *rig)
{
    rig_spoil_node(rig, rig_rot_disk, BYTES);
}

const struct nemesis nemesis_disk_rots = {
    .name = "disk-rots",
    .harm = "five bytes of a node's disk, in whatever files, are others when it comes back",
    .survival =
        "nobody reads them: the node finds them, and repairs its copy or says that it cannot "
        "start",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 40000,
    .lasts_ms = 5000,
    .needs = NEEDS_PEACE,
    .run = run,
};
