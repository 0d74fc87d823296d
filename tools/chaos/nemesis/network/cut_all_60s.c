#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    for (uint32_t i = 0; i < rig->host_count; i++)
        rig_isolate(rig, &rig->hosts[i]);
    rig_say(rig, "everybody from everybody");
    rig_hold_cut(rig, 60000000);
}

const struct nemesis nemesis_cut_all_60s = {
    .name = "cut-all-60s",
    .harm = "every host is alone for 60 seconds",
    .survival = "everything stops, nothing is forgotten, and all goes on a second after the "
                "network is back",
    .read_ms = 61000,
    .write_ms = 61000,
    .whole_ms = 20000,
    .lasts_ms = 60000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
