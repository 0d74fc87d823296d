/* The events that random faults cause too: failover, power cut, full disk, drain and split. */
#include "config_master/core/state/cm_state.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/faults.h"
#include "wire/admin.h"

enum { DOWN_MAX_US = 3000000, AGAIN_US = 100000, SPLIT_TRIES = 60 };

/* ---- failover and power cut ---- */

static bool kill_a_node(struct world *world)
{
    struct sim_process *node = events_pick_node();
    if (!node->is_up)
        return false;
    world_trace(world, "event: failover of %s", node->name);
    events_note(COVERAGE_FAILOVER);
    fault_kill_node(node, events_once_in(2), DOWN_MAX_US);
    return true;
}

const struct event_kind event_failover = {.begin = kill_a_node, .is_over = verify_is_serving};

static bool cut_the_power(struct world *world)
{
    fault_cut_power_now(world);
    return true;
}

const struct event_kind event_power_cut = {.begin = cut_the_power, .is_over = verify_is_serving};

/* ---- full disks ---- */

/* One disk, several or all. */
static bool fill_disks(struct world *world)
{
    const struct sim_process *surely = events_pick_node();
    uint64_t one_in = events_draw(1, 4);
    events_note(COVERAGE_FULL_DISK);
    for (uint32_t id = 1; id <= world->options.nodes; id++) {
        struct sim_process *node = process_find(world, SIM_NODE, id);
        if (node == surely || events_once_in(one_in))
            fault_fill_disk(node, events_draw(300000, 3000000));
    }
    return true;
}

static bool all_have_space(struct world *world)
{
    for (uint32_t id = 1; id <= world->options.nodes; id++)
        if (sim_node_is_full(process_find(world, SIM_NODE, id)))
            return false;
    return true;
}

const struct event_kind event_full_disk = {.begin = fill_disks, .is_over = all_have_space};

/* ---- drains ---- */

static void add_spare_node(struct world *world)
{
    if (world->options.nodes <= world->options.replicas)
        world->options.nodes = world->options.replicas + 1;
    if (world->options.nodes == world->options.coding_width)
        world->options.nodes++;
}

static bool is_drain_over(struct world *world)
{
    (void)world;
    return faults.nodes.stage == CHORE_IDLE;
}

const struct event_kind event_drain = {
    .begin = fault_drain, .is_over = is_drain_over, .init = add_spare_node};

/* ---- splits ---- */

static uint64_t split_tries; /* left for the order in progress; 0: there is none */

static void order_split(struct world *world, void *subject, uint64_t number);

static void split_answered(void *context, const struct cl_effect *done)
{
    struct world *world = context;
    world_trace(world, "event: split: %s %s", err_name(done->result.err), done->result.text);
    fault_split_note_answer(done->result.err);
    split_tries = done->result.err == ERR_OK ? 0 : split_tries - 1;
    if (split_tries > 0)
        world_plan(world, AGAIN_US, order_split, NULL, 0);
}

static void order_split(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    if (faults.is_over || !fault_split_has_room(world)) {
        split_tries = 0;
        return;
    }
    fault_split_note_order();
    events_submit((struct cl_submit){.kind = CL_OP_ADMIN, .admin_op = WIRE_ADMIN_CHAINS_SPLIT},
                  split_answered, world);
}

static bool begin_split(struct world *world)
{
    if (split_tries > 0 || !fault_split_has_room(world))
        return false;
    split_tries = SPLIT_TRIES;
    order_split(world, NULL, 0);
    return true;
}

static bool is_split_over(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    return state != NULL && state->chains_wanted == 0;
}

/* Two chains leave room for two splits. */
static void prepare_splits(struct world *world)
{
    split_tries = 0;
    world->may_split = true;
    if (!events_once_in(3))
        world->options.chains = 2;
}

const struct event_kind event_split = {
    .begin = begin_split, .is_over = is_split_over, .init = prepare_splits};
