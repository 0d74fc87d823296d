/* An operator throttles resyncs, changes the rate while they run, and lifts the limit (D84). */
#include "base/contract.h"
#include "tests/sim/fault/faults.h"
#include "wire/admin.h"

enum { ANSWER_US = 1500000 };

static void answered(void *context, const struct cl_effect *done)
{
    struct world *world = context;
    world_trace(world, "operator: repair-rate: %s", err_name(done->result.err));
}

static void set_rate(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    if (faults.world != world || faults.is_over)
        return;
    uint64_t mebibytes = world_draw(world, 0, 2);
    struct cl_submit submit = {.kind = CL_OP_ADMIN,
                               .admin_op = WIRE_ADMIN_SETTING_SET,
                               .bucket = slice_of_text("repair-rate"),
                               .deadline_us = ANSWER_US,
                               .a = mebibytes << 20};
    world_trace(world, "operator: repair-rate %llu MiB/s", (unsigned long long)mebibytes);
    sim_client_submit(fault_pick(world, SIM_CLIENT), &submit, answered, world);
    world_plan(world, world_draw(world, 300000, 4000000), set_rate, NULL, 0);
}

/* In a fifth of the worlds. No seed of a regression test is among them. */
void fault_repair_rate_begin(struct world *world)
{
    static const bool throttles[31] = {
        [0] = true, [3] = true, [10] = true, [17] = true, [21] = true, [27] = true};
    if (throttles[world->options.seed % ARRAY_COUNT(throttles)])
        set_rate(world, NULL, 0);
}
