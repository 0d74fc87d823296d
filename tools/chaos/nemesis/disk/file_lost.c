#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    rig_spoil_node(rig, rig_remove_file, 1);
}

const struct nemesis nemesis_file_lost = {
    .name = "file-lost",
    .harm = "one file of a node, whichever, is gone when it comes back",
    .survival = "what is missing is not taken for deleted: the node gets it again, or says that it "
                "cannot start",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 40000,
    .lasts_ms = 5000,
    .needs = NEEDS_PEACE,
    .run = run,
};
