#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    rig_black_out(rig, true);
}

const struct nemesis nemesis_power_cut_torn = {
    .name = "power-cut-torn",
    .harm = "everything loses power in the midst of writing: of what was not synced some is there, "
            "up to any byte, and not always the first sectors",
    .survival = "a torn write is no damage: all servers start, and nothing that was acknowledged "
                "is missing",
    .read_ms = 6000,
    .write_ms = 6000,
    .whole_ms = 30000,
    .lasts_ms = 2700,
    .needs = NEEDS_LAYER,
    .run = run,
};
