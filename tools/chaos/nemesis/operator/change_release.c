#include "base/text.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { WHOLE_LIMIT_US = 60000000 };

static void run(struct rig *rig)
{
    struct text why;
    text_init(&why);
    rig_say(rig, "masters, then nodes");
    for (uint32_t i = 0; i < rig->servers; i++) {
        rig_stop(rig, &rig->hosts[i]);
        rig_change_release(rig, &rig->hosts[i]);
        rig_start(rig, &rig->hosts[i]);
        if (rig_wait_whole(rig, 0, WHOLE_LIMIT_US, &why) == 0)
            break;
    }
    text_release(&why);
}

const struct nemesis nemesis_change_release = {
    .name = "change-release",
    .harm =
        "all servers are replaced by those of the other release (--older), one after the other: "
        "an upgrade, and the next time the way back",
    .survival = "releases work together, and each reads what the other one has stored",
    .read_ms = 1000,
    .write_ms = 1000,
    .whole_ms = 20000,
    .lasts_ms = 15000,
    .needs = NEEDS_PEACE | NEEDS_OLDER,
    .run = run,
};
