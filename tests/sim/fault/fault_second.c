/* A second fault during a repair: while a chain lacks a replica or a stripe has no margin, pieces
 * turn corrupt, sectors unreadable and disks fail, and in half of these worlds a read takes seconds
 * to fail.
 *
 * The budget is per piece, not per cluster: whatever else is broken, any copy may be damaged while
 * one stays intact on a disk that will return (event_corruption.c). Everything then has to heal
 * without an operator. A world without a budget is judged only by what it answers and reports. */
#include <string.h>

#include "base/features.h"
#include "config_master/core/state/cm_state.h"
#include "tests/sim/coding/coding.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/fault_reads.h"
#include "tests/sim/fault/faults.h"

enum { PAUSE_MAX_US = 900000, AWAY_MAX_US = 6000000, SCRUB_MAX_US = 1500000 };
/* The driver lets a bad sector stall the disk three times at most (R200). */
enum { STALLS_MAX = 3, STALL_MIN_US = 1500000, STALL_MAX_US = 7000000 };

struct slow_disk {
    uint32_t stalls_left;
    uint64_t stalls;
    uint64_t until_us; /* when the last one ends */
};

static struct {
    bool are_failures_slow;
    struct slow_disk disks[SIM_NODES_MAX + 1];
} second;

uint64_t fault_second_sectors_met(const struct sim_process *node, const struct kv_memory *store)
{
    return kv_memory_damage_met(store) + fault_reads_sector_count(node);
}

void fault_second_stall(const struct sim_process *node, const struct kv_memory *store,
                        uint64_t met_before)
{
    struct world *world = node->world;
    struct slow_disk *disk = &second.disks[node->id];
    if (disk->stalls_left == 0 || faults.is_over || world->now_us < disk->until_us ||
        fault_second_sectors_met(node, store) == met_before)
        return;
    uint64_t us = events_draw(STALL_MIN_US, events_once_in(4) ? STALL_MAX_US : 2 * STALL_MIN_US);
    world_trace(world, "fault: a read of %s takes %llu ms to fail", node->name,
                (unsigned long long)(us / 1000));
    disk_stall(sim_node_disk(node), us);
    disk->stalls_left--;
    disk->stalls++;
    disk->until_us = world->now_us + us;
}

uint64_t fault_second_slow_failures(const struct sim_process *node)
{
    const struct slow_disk *disk = &second.disks[node->id];
    return disk->stalls - (node->world->now_us < disk->until_us ? 1 : 0);
}

void fault_second_note_sector(const struct sim_process *node)
{
    if (second.are_failures_slow)
        second.disks[node->id].stalls_left = (uint32_t)events_draw(1, STALLS_MAX);
}

static bool lacks_replica(struct world *world, const struct plan_row *row)
{
    bool is_short = row->members_count < world->options.replicas;
    for (uint32_t i = 0; i < row->members_count; i++)
        is_short = is_short || !process_find(world, SIM_NODE, row->members[i].node)->is_up;
    return is_short;
}

/* Another replica serves the chain, and so has every acknowledged write. */
static bool is_served_without(const struct sim_process *node, const struct cm_chain *chain)
{
    const struct plan_row *row = &chain->active;
    for (uint32_t i = 0; i < row->members_count && !chain->has_decided; i++) {
        const struct sim_process *other = process_find(node->world, SIM_NODE, row->members[i].node);
        struct cn_chain_view view;
        if (other != node && other->is_up && sim_node_core(other) != NULL &&
            !disk_has_failed(sim_node_disk(other)) &&
            cn_core_view(sim_node_core(other), row->chain, &view) && view.epoch == row->epoch &&
            view.role != CN_ROLE_NONE && view.role != CN_ROLE_JOINER && !view.is_syncing &&
            !view.is_halted)
            return true;
    }
    return false;
}

bool fault_can_spare_disk(const struct sim_process *node)
{
    if (!node->world->options.second_faults)
        return verify_is_whole(node->world);
    const struct cm_state *state = verify_leader_state(node->world);
    if (state == NULL || state->chain_count < node->world->options.chains)
        return false;
    for (uint32_t c = 0; c < state->chain_count; c++)
        if (!is_served_without(node, &state->chains[c]) ||
            corruption_is_superseded(node->world, &state->chains[c].active))
            return false;
    return corruption_can_spare(node) && coding_can_spare(node);
}

static void scrub(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    corruption_scrub_all(world);
}

static void strike_first(struct world *world)
{
    if (events_once_in(2))
        fault_lose_disk(world);
    else
        fault_kill_node(events_pick_node(), true, AWAY_MAX_US);
}

static void strike(struct world *world, const struct cm_state *state)
{
    bool is_repairing = !coding_has_margin(world);
    bool has_harmed = is_repairing && coding_corrupt_fragments(world);
    for (uint32_t c = 0; c < state->chain_count; c++) {
        if (!lacks_replica(world, &state->chains[c].active))
            continue;
        is_repairing = true;
        has_harmed |= events_once_in(2) && corruption_strike_again(world, c);
    }
    if (!is_repairing && events_once_in(2))
        strike_first(world);
    else if (is_repairing && events_once_in(6))
        fault_reads_spoil_sector(events_pick_node());
    else if (is_repairing && events_once_in(3))
        fault_lose_disk(world);
    else if (is_repairing && events_once_in(6) && world->founding_level >= FEATURES_COUNTS)
        fault_short_walks(world);
    if (has_harmed && events_once_in(2))
        world_plan(world, events_draw(1, SCRUB_MAX_US), scrub, NULL, 0);
}

static void next_fault(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    if (faults.is_over)
        return;
    const struct cm_state *state = verify_leader_state(world);
    if (state != NULL && !faults.is_held && !events_hold_faults())
        strike(world, state);
    world_plan(world, events_draw(1, PAUSE_MAX_US), next_fault, NULL, 0);
}

void fault_second_init(void)
{
    memset(&second, 0, sizeof second);
}

void fault_second_begin(struct world *world)
{
    if (!world->options.second_faults)
        return;
    second.are_failures_slow = events_once_in(2);
    world_plan(world, events_draw(PAUSE_MAX_US, 3 * PAUSE_MAX_US), next_fault, NULL, 0);
}
