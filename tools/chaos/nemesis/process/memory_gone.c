#include <sys/resource.h>

#include "tools/chaos/nemesis/nemesis.h"

/* Not RLIMIT_AS: malloc has reserved its addresses long before it uses them. */
static void run(struct rig *rig)
{
    struct host *node = rig_any_node(rig);
    uint64_t former = 0;
    node->is_expected_to_end = true;
    bool is_limited = host_limit(node, RLIMIT_DATA, 1, &former);
    (void)rig_wait(rig, 5000000);
    rig_say(rig, "%s%s", node->name, node->pid > 0 ? "" : ", which ended");
    if (is_limited)
        (void)host_limit(node, RLIMIT_DATA, former, NULL);
}

const struct nemesis nemesis_memory_gone = {
    .name = "memory-gone",
    .harm = "a node gets no more memory than it has, for five seconds",
    .survival = "it goes on with what it has, or it ends and its chains go on without it; it never "
                "does half of something",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 20000,
    .lasts_ms = 5000,
    .needs = NEEDS_NOTHING,
    .run = run,
};
