#include "tests/sim/wait.h"

#include "tests/sim/event/events.h"

enum { STEP_US = 20000, POLL_US = 500000, RETURN_US = 5000000, ROUNDS_MAX = 1 + SIM_CHAINS_MAX };

static bool run(struct world *world, wait_condition *holds, uint64_t max_us, uint64_t step_us)
{
    world->waiting_since_us = world->now_us;
    while (!world->failed && !holds(world)) {
        if (world->now_us >= world->waiting_since_us + max_us)
            return false;
        world_run_until(world, world->now_us + step_us);
    }
    return !world->failed;
}

static bool run_with_operator(struct world *world, wait_condition *holds, uint64_t max_us,
                              uint64_t step_us)
{
    uint32_t restarted = 0;
    for (unsigned round = 0; !run(world, holds, max_us, step_us); round++) {
        if (world->failed || round == ROUNDS_MAX || !give_up_on_alarm(world, &restarted))
            return false;
        /* A condition may hold only because the node is down: its host does not count then. */
        world_run_until(world, world->now_us + RETURN_US);
    }
    return true;
}

bool wait_until(struct world *world, wait_condition *holds, uint64_t max_us)
{
    return run_with_operator(world, holds, max_us, STEP_US);
}

bool wait_polling(struct world *world, wait_condition *holds, uint64_t max_us)
{
    return run_with_operator(world, holds, max_us, POLL_US);
}
