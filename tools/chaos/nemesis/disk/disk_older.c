#include "base/text.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { WHOLE_LIMIT_US = 60000000 };

/* The copy is made while the host is off for a moment, as of a virtual machine that is cloned. */
static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    char copy[HOST_PATH_BYTES + 8];
    struct text why;
    text_init(&why);
    rig_say(rig, "%s", node->name);
    (void)text_format(copy, sizeof copy, "%s/older", rig->dir);
    rig_kill(rig, node);
    rig_copy_disk(rig, node->dir, copy);
    rig_start(rig, node);
    if (rig_wait_whole(rig, 0, WHOLE_LIMIT_US, &why) != 0 &&
        rig_wait(rig, prng_below(&rig->prng, 4000000))) {
        rig_kill(rig, node);
        node->has_bad_disk = true;
        rig_copy_disk(rig, copy, node->dir);
        rig_start(rig, node);
        node->is_expected_to_end = true; /* its masters may refuse its first starts */
    }
    text_release(&why);
}

const struct nemesis nemesis_disk_older = {
    .name = "disk-older",
    .harm = "a node is killed, and comes back with a copy of its disk that is some seconds old",
    .survival = "what it once acknowledged and has no more is not read from it: it gets a copy",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 20000,
    .lasts_ms = 6000,
    .needs = NEEDS_PEACE,
    .run = run,
};
