/* Chains are split while the cluster works (R50). That it is done is a condition of healing. */
#include "base/contract.h"
#include "config_master/core/state/cm_state.h"
#include "tests/sim/fault/faults.h"
#include "wire/admin.h"

enum { ANSWER_US = 1500000 };

/* The orders that have doubled the chains or still may. A leader's state cannot tell: it lacks the
 * orders in flight, and a new leader may not have applied its log yet. */
static uint32_t orders;

void fault_split_note_order(void)
{
    orders++;
}

void fault_split_note_answer(enum err err)
{
    if (err != ERR_OK && err != ERR_OUTCOME_UNKNOWN)
        orders--;
}

void fault_split_check(struct world *world, const struct cm_state *state)
{
    uint32_t chains = state->chains_wanted != 0 ? state->chains_wanted : state->chain_count;
    if (chains > world->options.chains << orders)
        world_fail(world, "%u chains become %u, but only %u orders to split were not refused",
                   world->options.chains, chains, orders);
}

static void answered(void *context, const struct cl_effect *done)
{
    struct world *world = context;
    fault_split_note_answer(done->result.err);
    world_trace(world, "operator: split: %s %s", err_name(done->result.err), done->result.text);
}

bool fault_split_has_room(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    return state != NULL && state->chains_wanted == 0 &&
           world->options.chains << orders <= SIM_CHAINS_MAX / 2;
}

static void order(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    if (faults.world != world || faults.is_over)
        return;
    if (fault_split_has_room(world)) {
        struct cl_submit submit = {
            .kind = CL_OP_ADMIN, .admin_op = WIRE_ADMIN_CHAINS_SPLIT, .deadline_us = ANSWER_US};
        fault_split_note_order();
        sim_client_submit(fault_pick(world, SIM_CLIENT), &submit, answered, world);
    }
    world_plan(world, world_draw(world, 100000, 4000000), order, NULL, 0);
}

/* In some worlds, and in none of those that seeds.c names as regressions. */
void fault_splits_begin(struct world *world)
{
    static const bool splits[17] = {[0] = true, [7] = true, [11] = true, [12] = true, [13] = true};
    orders = 0;
    if (!world->options.splits && !splits[world->options.seed % ARRAY_COUNT(splits)])
        return;
    world->may_split = true;
    world_plan(world, world_draw(world, 100000, 2000000), order, NULL, 0);
}
