#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *one;
    struct host *other;
    rig_any_link(rig, &one, &other);
    one->has_bad_disk = true; /* also when the other fault of a pair starts them */
    other->has_bad_disk = true;
    rig_kill(rig, one);
    rig_kill(rig, other);
    rig_swap_disks(rig, one, other);
    rig_start(rig, one);
    rig_start(rig, other);
    one->is_expected_to_end = true;
    other->is_expected_to_end = true;
    (void)rig_wait(rig, 3000000);
    rig_say(rig, "%s%s and %s%s", one->name, one->pid == 0 ? "" : " (which took it)", other->name,
            other->pid == 0 ? "" : " (which took it)");
    rig_kill(rig, one);
    rig_kill(rig, other);
    rig_swap_disks(rig, one, other);
    rig_start(rig, one);
    rig_start(rig, other);
}

const struct nemesis nemesis_disks_swapped = {
    .name = "disks-swapped",
    .harm = "two nodes of one chain are killed and get each other's disk; three seconds later each "
            "has its own again",
    .survival = "a node refuses a disk that belongs to another one, and changes nothing on it",
    .read_ms = 6000,
    .write_ms = 6000,
    .whole_ms = 30000,
    .lasts_ms = 4500,
    .run = run,
};
