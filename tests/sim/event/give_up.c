/* After the last reads, an operator gives up what chain restarts have lost: the set-aside copies,
 * as recovered or discarded, and the fragments of the lost histories (R100, R151). A copy with
 * unreadable data is discarded earlier if a wait runs out (wait.h). */
#include "chainnode/core/format/set_aside_stored.h"
#include "chainnode/core/replica/set_aside_table.h"
#include "chainnode/core/replica/structs.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/core/state/deletions.h"
#include "tests/sim/coding/coding.h"
#include "tests/sim/deletion/orders.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/faults.h"
#include "wire/admin.h"

enum { RESTART_US = 1000000 };

static void send_order(struct sim_process *node, const struct wire_copy *copy,
                       enum wire_rescue_step step, uint64_t locked)
{
    const struct wire_message order = {.type = WIRE_RESCUE,
                                       .u.rescue = {.step = (uint8_t)step,
                                                    .number = copy->number,
                                                    .chain = copy->chain,
                                                    .restart_epoch = copy->restart.epoch,
                                                    .locked = locked}};
    sim_node_request(node, &order);
}

static void give_up_copy(struct sim_process *node, const struct wire_copy *copy, bool is_discarded)
{
    if (is_discarded)
        orders_note_discard(node, copy->number);
    send_order(node, copy, is_discarded ? WIRE_RESCUE_DISCARD : WIRE_RESCUE_RECOVERED,
               copy->locked);
}

static bool give_up_copies(struct sim_process *node)
{
    struct kv kv = kv_memory_interface(disk_store(sim_node_disk(node)));
    struct wire_copy copy = {0};
    bool is_done = true;
    while (cn_set_aside_stored_next(&kv, copy.number + 1, &copy) == ERR_OK) {
        if (copy.state != WIRE_COPY_SET_ASIDE)
            continue;
        give_up_copy(node, &copy, (node->world->options.seed + node->id) % 2 == 0);
        is_done = false;
    }
    return is_done;
}

/* The disk is checked too: a copy that stays stuck on a readable one has to fail the world. */
static bool find_unreadable_copy(const struct sim_process *node, struct wire_copy *ret_copy)
{
    const struct cn_core *core = sim_node_core(node);
    size_t cursor = 0;
    const struct cn_set_aside *aside;
    while (core != NULL && (aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL) {
        *ret_copy = aside->copy;
        if (ret_copy->state != WIRE_COPY_DISCARDING &&
            (ret_copy->flags & WIRE_COPY_UNREADABLE) != 0 &&
            corruption_has_unreadable_chunk(node, ret_copy->chain))
            return true;
    }
    return false;
}

static bool has_object_lock(const struct cm_state *state)
{
    for (uint32_t i = 0; i < state->bucket_count; i++)
        if (state->buckets[i]->has_object_lock)
            return true;
    return false;
}

/* A chain that was restarted from a blocked copy has not served since. No other node can get a
 * replica from it, so waiting does not help: the chain has to be restarted again. */
static bool is_last_replica(const struct sim_process *node, const struct plan_row *row)
{
    struct cn_chain_view view;
    if (row->members_count != 1 || row->members[0].node != node->id)
        return false;
    return !cn_core_view(sim_node_core(node), row->chain, &view) || view.role != CN_ROLE_NONE ||
           !view.is_blocked;
}

/* The operator waits until the other nodes have everything that the chains need. A corrupt chunk or
 * fragment that nobody reads is repaired only after a scrub. */
static void start_empty(struct sim_process *node, const struct cm_state *state)
{
    struct world *world = node->world;
    if (!corruption_is_repaired(world, NULL) || !coding_has_margin(world)) {
        corruption_scrub_all(world);
        return;
    }
    for (uint32_t c = 0; c < state->chain_count; c++)
        if (is_last_replica(node, &state->chains[c].active))
            return;
    world_trace(world, "operator: start %s empty, because object lock keeps its unreadable copy",
                node->name);
    fault_kill_node(node, false, RESTART_US);
    sim_node_lose_disk(node);
}

/* The operator has recovered nothing, so it reports no locked version as found. The node deletes
 * only in a later step, and the oracles learn only of a discard that it has accepted. */
static bool try_discard(struct sim_process *node, const struct wire_copy *copy)
{
    send_order(node, copy, WIRE_RESCUE_DISCARD, 0);
    const struct cn_set_aside *aside =
        map_get(&CN_RESCUE(sim_node_core(node))->set_aside, copy->number);
    if (aside->discard.until_us == 0 && aside->copy.state != WIRE_COPY_DISCARDING)
        return false;
    world_trace(node->world, "operator: discard --force the unreadable copy of chain %u on %s",
                copy->chain, node->name);
    archive_note_discard(copy);
    orders_note_discard(node, copy->number);
    return true;
}

static bool give_up_unreadable_copies(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    if (state == NULL)
        return false;
    bool is_done = true;
    for (uint32_t id = 1; id <= world->options.nodes; id++) {
        struct sim_process *node = process_find(world, SIM_NODE, id);
        struct wire_copy copy;
        if (!find_unreadable_copy(node, &copy))
            continue;
        is_done = false;
        if (try_discard(node, &copy) || node->doomed)
            continue;
        if (has_object_lock(state) || copy.locked > 0)
            start_empty(node, state);
        else
            world_fail(world, "%s refuses a discard without object lock", node->name);
        return false;
    }
    return is_done;
}

/* The nodes whose heartbeats report a copy with unreadable data, as a bit set. */
static uint32_t alarmed_nodes(struct world *world)
{
    uint32_t nodes = 0;
    for (uint32_t id = 1; id <= world->options.nodes; id++) {
        const struct cn_core *core = sim_node_core(process_find(world, SIM_NODE, id));
        if (core != NULL && (cn_set_aside_summary(core).flags & WIRE_COPY_UNREADABLE) != 0)
            nodes |= 1U << id;
    }
    return nodes;
}

static bool restart_nodes(struct world *world, uint32_t nodes)
{
    for (uint32_t id = 1; id <= world->options.nodes; id++) {
        if ((nodes & 1U << id) == 0)
            continue;
        struct sim_process *node = process_find(world, SIM_NODE, id);
        world_trace(world, "operator: restart %s, to try its reads again", node->name);
        fault_kill_node(node, false, RESTART_US);
    }
    return nodes != 0;
}

bool give_up_restart_alarmed(struct world *world)
{
    return restart_nodes(world, alarmed_nodes(world));
}

bool give_up_on_alarm(struct world *world, uint32_t *restarted)
{
    uint32_t alarmed = alarmed_nodes(world);
    uint32_t untried = alarmed & ~*restarted;
    *restarted |= untried;
    return restart_nodes(world, untried) || (alarmed != 0 && !give_up_unreadable_copies(world));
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
    bool is_done = give_up_unreadable_copies(world);
    for (uint32_t id = 1; id <= world->options.nodes; id++)
        if (sim_node_core(process_find(world, SIM_NODE, id)) != NULL)
            is_done &= give_up_copies(process_find(world, SIM_NODE, id));
    for (uint32_t chain = 0; world->options.coding_width > 0 && chain < state->chain_count; chain++)
        is_done &= give_up_history(world, state, chain);
    return is_done;
}
