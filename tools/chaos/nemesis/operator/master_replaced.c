#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *master = rig_leader(rig);
    rig_say(rig, "%s", master->name);
    rig_replace_master(rig, master);
}

const struct nemesis nemesis_master_replaced = {
    .name = "master-replaced",
    .harm = "the leading master loses its disk, is removed, and added again with an empty one",
    .survival = "the others go on, and it learns everything from them",
    .read_ms = 1000,
    .write_ms = 1000,
    .whole_ms = 20000,
    .lasts_ms = 1500,
    .needs = NEEDS_PEACE,
    .run = run,
};
