#include "base/text.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { WHOLE_LIMIT_US = 60000000, AGE_US = 5000000, ALONE_US = 3000000 };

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
    if (rig_wait_whole(rig, 0, WHOLE_LIMIT_US, &why) != 0 && rig_wait(rig, AGE_US)) {
        rig_kill_servers(rig);
        rig_copy_disk(rig, copy, node->dir);
        node->has_bad_disk = true; /* its masters may refuse any number of its first starts */
        for (uint32_t id = 1; id <= RIG_MASTERS; id++)
            rig_start(rig, rig_master(rig, id));
        for (int i = 0; i < 3; i++) {
            if (node->pid == 0)
                rig_start(rig, node);
            (void)rig_wait(rig, ALONE_US / 3);
        }
        rig_start_missing(rig);
    }
    text_release(&why);
}

const struct nemesis nemesis_older_disk_first = {
    .name = "older-disk-first",
    .harm = "every server is killed; the first node to come back, three seconds before the others, "
            "has a copy of its disk that is five seconds old",
    .survival = "it is recognised, and its chains wait for members that have everything",
    .read_ms = 9000,
    .write_ms = 9000,
    .whole_ms = 30000,
    .lasts_ms = 14000,
    .needs = NEEDS_PEACE,
    .run = run,
};
