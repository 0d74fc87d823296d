#include "tools/chaos/host/disk.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { SCRUB_RATE = 200 << 20 };

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    node->has_bad_disk = true;
    atomic_store(&node->disk->is_unreadable, 1);
    /* Clients are mostly answered from memory. */
    (void)catena_admin_scrub_start(rig->client, node->id, SCRUB_RATE);
    (void)rig_wait(rig, 3000000);
    rig_say(rig, "%s%s", node->name, node->pid > 0 ? "" : ", which ended");
    atomic_store(&node->disk->is_unreadable, 0);
    if (node->pid == 0) {
        rig_expect_no_crash(rig, node);
        rig_start(rig, node);
    }
    rig_scrub(rig, node);
}

const struct nemesis nemesis_disk_read_error = {
    .name = "disk-read-error",
    .harm = "each read of a node's store fails with EIO, for three seconds, while it scrubs",
    .survival = "what cannot be read is an error, never an absent key or a shorter list",
    .read_ms = 3500,
    .write_ms = 3500,
    .whole_ms = 40000,
    .lasts_ms = 4500,
    .needs = NEEDS_LAYER | NEEDS_PEACE,
    .run = run,
};
