/* A retired replica has the last intact copy of a chunk, and cannot hand it over for a while.
 * Meanwhile its grace period ends, and the masters change their leader (R146). */
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/state/retired_table.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/faults.h"

enum {
    STEP_US = 200000,
    AWAY_US = 1500000,
    SCRUB_US = 600000,
    GRACE_ENDS_STEP = 22, /* the damage has been known for longer than an order may overlook it */
    TRANSFER_STEPS = 4,
    LAST_STEP = 42,
};

static void cut_off(struct world *world, const struct sim_process *keeper, bool is_blocked)
{
    for (uint32_t id = 1; id <= world->options.nodes; id++) {
        uint32_t host = process_find(world, SIM_NODE, id)->host;
        if (host != keeper->host)
            world->blocked[keeper->host][host] = world->blocked[host][keeper->host] = is_blocked;
    }
}

static void answered(void *context, const struct cl_effect *done)
{
    world_trace(context, "operator: the grace period ends: %s", err_name(done->result.err));
}

static bool is_damage_reported(struct world *world)
{
    const struct cm_core *core = verify_leader_core(world);
    for (uint32_t chain = 0; core != NULL && chain < core->book_count; chain++)
        for (uint32_t i = 0; i < CM_SEEN; i++)
            if ((core->books[chain].seen[i].flags & WIRE_REPORT_LOST) != 0)
                return true;
    return false;
}

/* The cut is renewed in each step, because the end of any other cut heals all links. */
static void hinder(struct world *world, void *subject, uint64_t step)
{
    bool is_over = faults.is_over || step == LAST_STEP;
    faults.is_held = !is_over;
    cut_off(world, subject, !is_over);
    if (is_over)
        return;
    if (step == 0 && !is_damage_reported(world)) {
        corruption_scrub_all(world);
        world_plan(world, SCRUB_US, hinder, subject, 0);
        return;
    }
    if (step == GRACE_ENDS_STEP)
        events_submit((struct cl_submit){.kind = CL_OP_ADMIN,
                                         .admin_op = WIRE_ADMIN_SETTING_SET,
                                         .bucket = slice_of_text("delete-after")},
                      answered, world);
    else if (step > GRACE_ENDS_STEP && step % TRANSFER_STEPS == 0)
        fault_transfer(world);
    world_plan(world, STEP_US, hinder, subject, step + 1);
}

static bool leave_last_copy(const struct cm_state *state, const struct sim_process *keeper)
{
    const struct cm_node *node = cm_state_node(state, keeper->id);
    if (node == NULL || node->is_draining || !keeper->is_up || keeper->is_retired)
        return false;
    for (uint32_t chain = 0; chain < state->chain_count; chain++) {
        const struct wire_retired copy = {WIRE_RETIRED_REPLICA, chain, 0, 0};
        if (cm_retired_find(cm_retired_disk(state, node), &copy) != NULL &&
            !cm_retired_is_ordered(state, node, &copy) && corruption_spare_only(keeper, chain))
            return true;
    }
    return false;
}

static void look_for_old_copy(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    if (faults.is_over)
        return;
    const struct cm_state *state = verify_is_whole(world) ? verify_leader_state(world) : NULL;
    for (uint32_t id = 1; state != NULL && id <= world->options.nodes; id++) {
        struct sim_process *keeper = process_find(world, SIM_NODE, id);
        if (leave_last_copy(state, keeper)) {
            hinder(world, keeper, 0);
            return;
        }
    }
    world_plan(world, STEP_US, look_for_old_copy, NULL, 0);
}

static void bring_back(struct world *world, void *subject, uint64_t number)
{
    (void)number;
    fault_start_later(subject, STEP_US);
    look_for_old_copy(world, NULL, 0);
}

/* Others take the node's chains, and it may get some of them back. Either leaves retired copies. */
static void take_node_away(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    struct sim_process *node = fault_pick(world, SIM_NODE);
    if (node->is_up)
        fault_kill_node_for_now(node, false);
    world_plan(world, AWAY_US, bring_back, node, 0);
}

/* Random faults wait until the end, or the chains would seldom be complete meanwhile. */
void fault_old_copies_begin(struct world *world)
{
    faults.is_held = world->options.old_copies;
    if (world->options.old_copies)
        world_plan(world, AWAY_US, take_node_away, NULL, 0);
}
