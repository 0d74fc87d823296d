/* After the last reads, an operator gives up what chain restarts have lost: the set-aside copies,
 * as recovered or discarded, and the fragments of the lost histories (R100, R151). */
#include "chainnode/core/format/set_aside_stored.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/core/state/deletions.h"
#include "tests/sim/deletion/orders.h"
#include "tests/sim/event/events.h"
#include "wire/admin.h"

static bool give_up_copies(struct sim_process *node)
{
    struct kv kv = kv_memory_interface(disk_store(sim_node_disk(node)));
    struct wire_copy copy = {0};
    bool is_done = true;
    while (cn_set_aside_stored_next(&kv, copy.number + 1, &copy) == ERR_OK) {
        if (copy.state != WIRE_COPY_SET_ASIDE)
            continue;
        bool is_discarded = (node->world->options.seed + node->id) % 2 == 0;
        const struct wire_message order = {
            .type = WIRE_RESCUE,
            .u.rescue = {.step = is_discarded ? WIRE_RESCUE_DISCARD : WIRE_RESCUE_RECOVERED,
                         .number = copy.number,
                         .chain = copy.chain,
                         .restart_epoch = copy.restart.epoch,
                         .locked = copy.locked}};
        if (is_discarded)
            orders_note_discard(node, copy.number);
        sim_node_request(node, &order);
        is_done = false;
    }
    return is_done;
}

static void answered(void *context, const struct cl_effect *done)
{
    world_trace(context, "operator: a lost history is discarded: %s", err_name(done->result.err));
}

static bool give_up_history(struct world *world, const struct cm_state *state, uint32_t chain)
{
    const struct plan_row *row = &state->chains[chain].active;
    uint64_t epoch = row->restarts_count == 0 ? 0 : row->restarts[row->restarts_count - 1].epoch;
    const struct wire_deletion *record = cm_deletion_find(state, WIRE_DELETED_HISTORY, chain);
    if (epoch == 0 || (record != NULL && record->epoch >= epoch))
        return true;
    events_submit(
        (struct cl_submit){
            .kind = CL_OP_ADMIN, .admin_op = WIRE_ADMIN_HISTORY_DISCARD, .a = chain, .b = epoch},
        answered, world);
    return false;
}

bool give_up_lost_data(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    if (state == NULL)
        return false;
    bool is_done = true;
    for (uint32_t id = 1; id <= world->options.nodes; id++)
        if (sim_node_core(process_find(world, SIM_NODE, id)) != NULL)
            is_done &= give_up_copies(process_find(world, SIM_NODE, id));
    for (uint32_t chain = 0; world->options.coding_width > 0 && chain < state->chain_count; chain++)
        is_done &= give_up_history(world, state, chain);
    return is_done;
}
