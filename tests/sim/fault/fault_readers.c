/* Members above the tails read too, for a while, and then only the tails again (R17). */
#include "base/contract.h"
#include "tests/sim/fault/faults.h"
#include "wire/admin.h"

enum { ANSWER_US = 1500000 };

static void answered(void *context, const struct cl_effect *done)
{
    struct world *world = context;
    world_trace(world, "operator: readers: %s %s", err_name(done->result.err), done->result.text);
}

static void order(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    if (faults.world != world || faults.is_over)
        return;
    bool is_on = number == 0 || world_draw(world, 0, 3) > 0;
    struct cl_submit submit = {.kind = CL_OP_ADMIN,
                               .admin_op = WIRE_ADMIN_SETTING_SET,
                               .bucket = slice_of_text("any-replica"),
                               .deadline_us = ANSWER_US,
                               .a = is_on};
    world_trace(world, "operator: %s read", is_on ? "all members" : "the tails");
    sim_client_submit(fault_pick(world, SIM_CLIENT), &submit, answered, world);
    world_plan(world, world_draw(world, 300000, 4000000), order, NULL, number + 1);
}

/* In half of the worlds, and in none of those that seeds.c names as regressions. */
void fault_readers_begin(struct world *world)
{
    static const bool reads[14] = {
        [0] = true, [1] = true, [2] = true, [3] = true, [4] = true, [7] = true, [12] = true};
    if (world->options.readers || reads[world->options.seed % ARRAY_COUNT(reads)])
        order(world, NULL, 0);
}
