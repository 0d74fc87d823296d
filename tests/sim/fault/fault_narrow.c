/* Narrow links: now and then among the other faults, or all the time and alone. */
#include "config_master/core/state/cm_state.h"
#include "tests/sim/fault/faults.h"

enum { LOOK_US = 20000, MBIT_BYTES = 125000 };

static void narrow(struct world *world)
{
    uint64_t mbit =
        world_once_in(world, 2) ? world_draw(world, 10, 30) : world_draw(world, 30, 300);
    world->link_bytes_per_s = mbit * MBIT_BYTES;
    world_trace(world, "fault: links carry %llu Mbit/s", (unsigned long long)mbit);
}

static void toggle(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    if (faults.world != world || faults.is_over)
        return;
    if (world->link_bytes_per_s == 0) {
        narrow(world);
    } else {
        world->link_bytes_per_s = 0;
        world_trace(world, "heal: links have no limit");
    }
    world_plan(world, world_draw(world, 500000, 4000000), toggle, NULL, 0);
}

/* Promise 11. A decided row is what removes a replica. */
static void check_replicas_stay(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    const struct cm_state *state = verify_leader_state(world);
    for (uint32_t i = 0; state != NULL && i < state->chain_count; i++)
        if (state->chains[i].has_decided ||
            state->chains[i].active.members_count < world->options.replicas)
            world_fail(world, "chain %u loses a replica, although links are only full", i);
    if (!faults.is_over)
        world_plan(world, LOOK_US, check_replicas_stay, NULL, 0);
}

void fault_narrow_begin(struct world *world)
{
    if (world->options.overload) {
        narrow(world);
        check_replicas_stay(world, NULL, 0);
    } else if (world->options.narrow) {
        world_plan(world, world_draw(world, 0, 3000000), toggle, NULL, 0);
    }
}
