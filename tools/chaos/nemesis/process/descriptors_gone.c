#include <sys/resource.h>

#include "tools/chaos/nemesis/nemesis.h"

/* The limit is on their numbers, so one of as many as it has would leave it every gap. */
enum { NUMBERS = 8 };

static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    uint64_t former = 0;
    node->is_expected_to_end = true;
    bool is_limited = host_limit(node, RLIMIT_NOFILE, NUMBERS, &former);
    (void)rig_wait(rig, 5000000);
    rig_say(rig, "%s%s", node->name, node->pid > 0 ? "" : ", which ended");
    if (is_limited)
        (void)host_limit(node, RLIMIT_NOFILE, former, NULL);
}

const struct nemesis nemesis_descriptors_gone = {
    .name = "descriptors-gone",
    .harm = "a node may open no more files and connections than it has, for five seconds",
    .survival = "who is connected is served; or the node ends with a message and its chains go on "
                "without it",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
