#include "tools/chaos/host/disk.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { TICK_US = 50000, TICKS_MAX = 200 };

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    node->is_expected_to_end = true;
    atomic_store(&node->disk->syncs_to_fail, 1);
    for (uint32_t i = 0; i < TICKS_MAX && node->pid > 0; i++) {
        if (!rig_wait(rig, TICK_US))
            break;
    }
    rig_say(rig, "%s%s", node->name, node->pid > 0 ? ", which went on" : "");
    atomic_store(&node->disk->syncs_to_fail, 0);
    rig_cut_power(rig, node);
    (void)rig_wait(rig, 2000000);
    rig_expect_told(rig, node);
    rig_start(rig, node);
}

const struct nemesis nemesis_disk_sync_error = {
    .name = "disk-sync-error",
    .harm = "one sync of a node fails, and what it was for is lost; the node is started again "
            "after two seconds",
    .survival = "the node believes its disk no more and ends; nothing that it had not synced was "
                "acknowledged",
    .read_ms = 1000,
    .write_ms = 1000,
    .whole_ms = 20000,
    .lasts_ms = 3000,
    .needs = NEEDS_LAYER,
    .run = run,
};
