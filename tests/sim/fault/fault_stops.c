/* Planned stops (R49): an operator has the cluster drained, switches some or all of it off in any
 * order, and on again; or forgets to do so and lets it go on. All of that beside the other faults.
 */
#include "base/contract.h"
#include "config_master/core/state/cm_state.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/faults.h"
#include "wire/admin.h"

enum { LOOK_US = 50000, PATIENCE_LOOKS = 60, ANSWER_US = 1500000 };

static void look(struct world *world, void *subject, uint64_t number);

static void ask(struct world *world, uint64_t on, sim_done *done)
{
    struct cl_submit submit = {.kind = CL_OP_ADMIN,
                               .admin_op = WIRE_ADMIN_SETTING_SET,
                               .bucket = slice_of_text("stop"),
                               .deadline_us = ANSWER_US,
                               .a = on};
    sim_client_submit(fault_pick(world, SIM_CLIENT), &submit, done, world);
}

static void answered(void *context, const struct cl_effect *done)
{
    struct world *world = context;
    world_trace(world, "operator: stop: %s %s", err_name(done->result.err), done->result.text);
}

static uint64_t state_of_stop(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    return state == NULL ? WIRE_STOP_NONE : cm_state_setting(state, "stop", WIRE_STOP_NONE);
}

static void stop_later(struct world *world)
{
    world_plan(world, world_draw(world, 500000, 5000000), look, NULL, 0);
}

static void kill_later(struct world *world, void *subject, uint64_t number)
{
    (void)number;
    struct sim_process *process = subject;
    if (faults.world != world || faults.is_over || !process->is_up || process->doomed)
        return;
    if (process->kind == SIM_NODE) {
        fault_kill_node(process, world_once_in(world, 2), 3000000);
        return;
    }
    process_kill(process, true);
    fault_start_later(process, 3000000);
}

static void switch_off(struct world *world)
{
    bool is_all = world_once_in(world, 2);
    bool masters_too = world_once_in(world, 2);
    world_trace(world, "operator: switches %s off%s", is_all ? "all nodes" : "some nodes",
                masters_too ? ", masters too" : "");
    for (uint32_t id = 1; id <= world->options.nodes; id++)
        if (is_all || world_once_in(world, 2))
            world_plan(world, world_draw(world, 1, 500000), kill_later,
                       process_find(world, SIM_NODE, id), 0);
    for (uint32_t id = 1; masters_too && id <= world->options.masters; id++)
        world_plan(world, world_draw(world, 1, 500000), kill_later,
                   process_find(world, SIM_MASTER, id), 0);
}

/* number: how often it has looked, 0: the stop is still to be ordered. */
static void look(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    if (faults.world != world || faults.is_over)
        return;
    if (number == 0 && events_hold_faults()) { /* no lock expires between stops that never end */
        if (state_of_stop(world) != WIRE_STOP_NONE)
            ask(world, 0, answered);
        stop_later(world);
        return;
    }
    if (number == 0)
        ask(world, 1, answered);
    if (state_of_stop(world) == WIRE_STOP_DONE) {
        world_trace(world, "operator: the cluster is stopped");
        if (world_once_in(world, 4))
            ask(world, 0, answered);
        else
            switch_off(world);
        stop_later(world);
    } else if (number < PATIENCE_LOOKS) {
        world_plan(world, LOOK_US, look, NULL, number + 1);
    } else {
        stop_later(world);
    }
}

/* In some worlds, and in none of those that seeds.c names as regressions. */
void fault_stops_begin(struct world *world)
{
    static const bool stops[13] = {[3] = true, [6] = true, [9] = true};
    if (world->options.stops || stops[world->options.seed % ARRAY_COUNT(stops)])
        stop_later(world);
}

static void start(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    if (faults.world != world || state_of_stop(world) == WIRE_STOP_NONE)
        return;
    ask(world, 0, answered);
    world_plan(world, 2 * ANSWER_US, start, NULL, 0);
}

/* Perhaps no process was stopped, or one of them is back since before the end: then nothing but an
 * order lets the cluster go on. Who has come back since gets time to do it alone. */
void fault_stops_end(struct world *world)
{
    static const uint64_t alone_us = 15000000;
    world_plan(world, alone_us, start, NULL, 0);
}
