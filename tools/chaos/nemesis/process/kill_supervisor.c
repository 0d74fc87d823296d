#include <signal.h>

#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    node->is_expected_to_end = true;
    if (node->pid > 0)
        (void)kill(node->pid, SIGKILL);
    (void)rig_wait(rig, 2000000);
    rig_expect_told(rig, node);
    rig_start(rig, node);
}

const struct nemesis nemesis_kill_supervisor = {
    .name = "kill-supervisor",
    .harm = "the supervisor of a node is killed, which ends the worker too, and started again "
            "after two seconds",
    .survival = "nobody tells of the death: silence is believed after its limit and the lease",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 20000,
    .lasts_ms = 2500,
    .needs = NEEDS_NOTHING,
    .run = run,
};
