/* A node that was drained and removed starts again on its old disk, and stands by (R148). Then a
 * chunk that it has is destroyed on all other disks, and has to be repaired from it. */
#include "config_master/core/state/cm_state.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/faults.h"

enum { TRY_US = 200000, TRIES = 20 };

static void destroy_other_copies(struct world *world, void *subject, uint64_t tries)
{
    struct sim_process *donor = subject;
    if (!donor->is_donor || tries == 0 || faults.is_over)
        return;
    bool is_ready = donor->is_standing_by && verify_is_whole(world);
    for (uint32_t chain = 0; is_ready && chain < verify_leader_state(world)->chain_count; chain++) {
        if (corruption_spare_only(donor, chain)) {
            corruption_scrub_all(world);
            return;
        }
    }
    world_plan(world, TRY_US, destroy_other_copies, donor, tries - 1);
}

/* Restored masters do not know the disks that were removed, and older levels admit none. */
static bool has_donors(const struct world *world)
{
    uint64_t rest = world->options.seed % 101; /* not that of a pinned world with a removal */
    return (world->options.donors || (rest > 40 && rest < 80)) && !events_include_restore() &&
           !events_include(COVERAGE_RESTART_FROM) && !events_include(COVERAGE_UPGRADE);
}

bool fault_donor_returns(struct sim_process *node)
{
    struct world *world = node->world;
    if (!has_donors(world))
        return false;
    world_trace(world, "operator: %s starts on its removed disk", node->name);
    node->is_donor = node->was_donor = true;
    fault_release(node);
    world_plan(world, TRY_US, destroy_other_copies, node, TRIES);
    return true;
}

void fault_donors_leave(struct world *world)
{
    for (uint32_t id = 1; id <= world->options.nodes; id++) {
        struct sim_process *node = process_find(world, SIM_NODE, id);
        const struct cm_node *known = cm_state_node(verify_leader_state(world), id);
        if (node->is_donor && known != NULL && !known->is_draining)
            node->is_retired = false; /* it had lost that disk, and has joined as a new node */
        else if (node->is_donor)
            fault_kill_node_for_now(node, false);
        node->is_donor = false;
    }
}
