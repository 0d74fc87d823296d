#include "tests/sim/check/check_joiners.h"

#include <string.h>

#include "chainnode/core/reports/chain_report.h"
#include "chainnode/core/resync/catch_up_target.h"
#include "chainnode/core/state/state.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/corruption.h"
#include "config_master/core/leader/disks.h"
#include "config_master/core/leader/links.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/patience.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/leader/topology.h"
#include "config_master/server/server.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/ledger.h"

/* A node that returns during a full resync has replaced it within this time, if the tail runs. */
enum { REPLACED_US = 3000000, LOOK_US = 100000 };

/* The repair of one chain under one leader. */
struct repair {
    uint64_t term;
    uint64_t proposal;
    uint64_t looked_us;
    /* Each node's stale replica when the latest change was proposed, and whether it could catch up.
     */
    struct origin at_choice[SIM_NODES_MAX + 1];
    bool was_usable[SIM_NODES_MAX + 1];
    uint64_t usable_us[SIM_NODES_MAX + 1]; /* since when the node could catch up; 0: it cannot */
    struct wire_member joiner;
    bool is_full;         /* the joiner's resync is no catch-up */
    bool is_from_scratch; /* the joiner had no complete replica */
    uint32_t passed_over; /* a node that should have been the joiner; 0: none */
    uint64_t joined_us;
};

static struct repair repairs[SIM_CHAINS_MAX];

void joiners_init(void)
{
    memset(repairs, 0, sizeof repairs);
}

void joiners_note_resync(void *context, uint32_t chain, uint32_t source,
                         enum wire_resync_reason reason)
{
    struct sim_process *process = context;
    ledger_resync(process->world, chain, source, reason);
    if (repairs[chain].joiner.node == process->id && reason != WIRE_RESYNC_RETURNED)
        repairs[chain].is_full = true;
}

/* The position of the node's complete stale replica; none if it has no such replica. It can catch
 * up if the node would ask for that, and the masters have acknowledged its report. A node that has
 * not heard of the split that made the chain, or of its latest restart, cannot tell. */
static struct origin replica_on(struct world *world, const struct cm_node *node,
                                const struct plan_row *row, bool *ret_can_catch_up)
{
    const struct sim_process *process = process_find(world, SIM_NODE, node->id);
    const struct cn_core *core = process->is_up ? sim_node_core(process) : NULL;
    const struct cn_chain *chain = core == NULL ? NULL : cn_chain_get(core, row->chain);
    if (chain == NULL || !cn_chain_has_report(chain) ||
        process->hello.incarnation != node->incarnation)
        return (struct origin){0};
    struct wire_chain_report report;
    cn_chain_report(core, chain, &report);
    if ((report.flags & (WIRE_REPORT_HOLDS | WIRE_REPORT_BLOCKED)) != WIRE_REPORT_HOLDS)
        return (struct origin){0};
    uint64_t restart = row->restarts_count == 0 ? 0 : row->restarts[row->restarts_count - 1].epoch;
    *ret_can_catch_up = chain->row.epoch != 0 && cn_restart_epoch(chain) == restart &&
                        chain->report_version == chain->report_acked &&
                        cn_catch_up_judge(core, chain) == WIRE_RESYNC_RETURNED;
    return report.applied;
}

static bool shares_a_host(struct cm_core *core, const struct plan_row *row,
                          const struct cm_node *node)
{
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct cm_node *member = cm_state_node(core->state, row->members[i].node);
        if (member != NULL &&
            slice_equal(cm_topology_host(core, member), cm_topology_host(core, node)))
            return true;
    }
    return false;
}

/* Every excuse for passing over a live node with a usable replica. */
static bool is_excused(struct cm_core *core, const struct plan_row *row, const struct cm_node *node,
                       const struct cm_live *live)
{
    uint32_t tail = row->members[row->members_count - 1].node;
    struct cm_wait wait = cm_patience(core, row->chain);
    return node->is_draining ||                                              /* D31 */
           cm_disk_is_bad(core, live) ||                                     /* R43 */
           cm_link_is_cut(core, tail, node->id) ||                           /* R35 */
           cm_link_is_remembered(core, tail, node->id) ||                    /* R35 */
           cm_corruption_lacks_records(core, row->chain, row->members[0]) || /* R144 */
           shares_a_host(core, row, node) ||                                 /* R71 */
           cm_space_is_full(core, node->id) ||                               /* R72 */
           (cm_space_is_limited(core, live) &&
            cm_space_spare_bytes(core, live, CM_SPACE_REPAIR_PERCENT) == 0) || /* R157 */
           (wait.is_anybody_back && !cm_patience_is_for(&wait, node->id));     /* D35 */
}

static void look(struct world *world, struct cm_core *core, const struct plan_row *row,
                 bool is_choice)
{
    struct repair *repair = &repairs[row->chain];
    repair->looked_us = world->now_us;
    bool has_source =
        process_find(world, SIM_NODE, row->members[row->members_count - 1].node)->is_up;
    for (uint32_t id = 1; id <= world->options.nodes; id++) {
        const struct cm_node *node = cm_state_node(core->state, id);
        const struct cm_live *live = cm_live(core, id);
        bool is_live = node != NULL && live != NULL && live->was_alive && live->is_reported &&
                       live->incarnation == node->incarnation;
        bool is_usable = false;
        struct origin position =
            is_live ? replica_on(world, node, row, &is_usable) : (struct origin){0};
        is_usable = is_usable && position.lsn != 0 &&
                    !excused(EXCUSE_JOINER_UNFIT, is_excused(core, row, node, live));
        if (is_choice) {
            repair->at_choice[id] = position;
            repair->was_usable[id] = is_usable;
        }
        if (!is_usable || !has_source)
            repair->usable_us[id] = 0;
        else if (repair->usable_us[id] == 0)
            repair->usable_us[id] = world->now_us;
        else if (repair->is_from_scratch && row->joiner.node != 0 &&
                 world->now_us > repair->usable_us[id] + REPLACED_US &&
                 world->now_us > repair->joined_us + REPLACED_US &&
                 core->books[row->chain].returner.node == 0)
            repair->passed_over = id;
    }
}

static void note_joiner(struct world *world, const struct plan_row *row)
{
    struct repair *repair = &repairs[row->chain];
    if (repair->is_full && repair->passed_over != 0 && cm_row_has_node(row, repair->joiner.node))
        world_fail(world,
                   "chain %u was copied in full to node %u, but node %u could have caught up",
                   row->chain, repair->joiner.node, repair->passed_over);
    repair->joiner = row->joiner;
    repair->joined_us = world->now_us;
    repair->is_full = false;
    repair->passed_over = 0;
    repair->is_from_scratch = repair->at_choice[row->joiner.node].lsn == 0;
    for (uint32_t id = 1; id <= SIM_NODES_MAX && row->joiner.node != 0; id++)
        if (repair->was_usable[id] &&
            origin_compare(repair->at_choice[id], repair->at_choice[row->joiner.node]) > 0)
            repair->passed_over = id;
}

void joiners_observe(struct sim_process *master)
{
    struct world *world = master->world;
    const struct cm_core *own = server_core(sim_master_server(master));
    struct cm_core *core = own->is_leader ? verify_leader_core(world) : NULL;
    for (uint32_t i = 0; core == own && i < core->state->chain_count; i++) {
        const struct plan_row *row = &core->state->chains[i].active;
        struct repair *repair = &repairs[i];
        if (repair->term != core->term)
            *repair = (struct repair){.term = core->term, .joiner = row->joiner};
        if (!cm_member_equal(repair->joiner, row->joiner))
            note_joiner(world, row);
        bool is_choice = core->books[i].proposal != repair->proposal;
        repair->proposal = core->books[i].proposal;
        if (row->members_count >= row->replicas) {
            *repair = (struct repair){.term = core->term, .joiner = row->joiner};
        } else if (is_choice || world->now_us >= repair->looked_us + LOOK_US) {
            look(world, core, row, is_choice);
        }
    }
}
