#include "tools/chaos/layer/disk_control.h"
#include "tools/chaos/nemesis/nemesis.h"

enum { TICK_US = 50000, TICKS_MAX = 200 };

static void take_threads(struct rig *rig, bool are_gone)
{
    for (uint32_t i = 0; i < rig->servers; i++)
        atomic_store(&rig->hosts[i].disk->has_no_threads, are_gone);
}

static void wait_for_end(struct rig *rig, struct host *node)
{
    node->is_expected_to_end = true;
    for (uint32_t i = 0; i < TICKS_MAX && node->pid > 0; i++) {
        if (!rig_wait(rig, TICK_US))
            return;
    }
    (void)rig_expect(rig, PROMISE_ALIVE, node->pid == 0, "%s hangs without threads, see %s.log",
                     node->name, node->dir);
}

static void run(struct rig *rig)
{
    /* Another harm could not start again whom it has killed. */
    if (!rig_strike_beside_first(rig))
        return;
    struct host *node = rig_any_node(rig);
    rig_say(rig, "%s", node->name);
    take_threads(rig, true);
    (void)rig_wait(rig, 1000000);
    rig_kill_worker(rig, node);
    wait_for_end(rig, node);
    if (rig->older[0] == '\0') { /* older releases abort */
        rig_start(rig, node);
        wait_for_end(rig, node);
        rig_expect_no_crash(rig, node);
    }
    (void)rig_wait(rig, 2000000);
    rig_expect_told(rig, node);
    take_threads(rig, false);
    rig_start(rig, node);
}

const struct nemesis nemesis_threads_gone = {
    .name = "threads-gone",
    .harm = "no server may start a thread for some seconds; meanwhile a node is killed and started",
    .survival = "who runs goes on; the node says why it cannot start, and its chains go on without "
                "it",
    .read_ms = 1500,
    .write_ms = 1500,
    .whole_ms = 20000,
    .lasts_ms = 4000,
    .needs = NEEDS_LAYER | NEEDS_PEACE,
    .run = run,
};
