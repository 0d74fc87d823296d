#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    rig_black_out(rig, false);
}

const struct nemesis nemesis_power_cut_all = {
    .name = "power-cut-all",
    .harm = "everything loses power while some disks are slower than others, with all that was not "
            "synced, and is started again",
    .survival = "what was acknowledged was synced on every member: nothing is missing",
    .read_ms = 6000,
    .write_ms = 6000,
    .whole_ms = 30000,
    .lasts_ms = 2700,
    .needs = NEEDS_LAYER,
    .run = run,
};
