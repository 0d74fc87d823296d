/* The classic of stale reads: a client that cannot learn of the new tail asks the old one, which
 * cannot learn either. */
#include "tools/chaos/nemesis/nemesis.h"

static void run(struct rig *rig)
{
    const struct host *node = rig_any_node(rig);
    const struct host *client = rig_client(rig, RIG_CLIENTS);
    rig_say(rig, "%s and %s", node->name, client->name);
    rig_leave_alone(rig, node, client);
    (void)rig_wait(rig, 5000000);
    rig_expect_told(rig, node);
    rig_reconnect(rig);
}

const struct nemesis nemesis_split_client = {
    .name = "split-client",
    .harm = "a node and a client reach each other and nobody else, for five seconds",
    .survival = "the node answers no reads when its lease has ended: others may have written since",
    .read_ms = 6500,
    .write_ms = 6500,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
