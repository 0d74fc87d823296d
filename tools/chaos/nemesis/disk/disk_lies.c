/* Shows that the judges notice: a store whose disks lie loses what it acknowledged. */
#include "tools/chaos/host/disk.h"
#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    rig_say(rig, "all servers");
    for (uint32_t i = RIG_MASTERS; i < rig->servers; i++)
        atomic_store(&rig->hosts[i].disk->is_lying, 1);
    (void)rig_wait(rig, 2000000);
    rig_cut_power_everywhere(rig);
    for (uint32_t i = 0; i < rig->servers; i++) {
        atomic_store(&rig->hosts[i].disk->is_lying, 0);
        rig_start(rig, &rig->hosts[i]);
    }
}

const struct nemesis nemesis_disk_lies = {
    .name = "disk-lies",
    .harm = "the nodes' disks say that they have synced, and have not; then everything loses power",
    .survival = "nothing can: it shows that a broken promise is noticed",
    .read_ms = 10000,
    .write_ms = 10000,
    .whole_ms = 5000,
    .lasts_ms = 4000,
    .needs = NEEDS_LAYER | NEEDS_NAMING,
    .run = run,
};
