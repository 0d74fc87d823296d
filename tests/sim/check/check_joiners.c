#include "tests/sim/check/check_joiners.h"

#include <string.h>

#include "chainnode/core/reports/chain_report.h"
#include "chainnode/core/resync/catch_up_target.h"
#include "chainnode/core/state/state.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/server/server.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/hosts.h"
#include "tests/sim/ledger.h"

enum {
    LOOK_US = 50000,
    /* Below the heartbeat timeout: a node whose heartbeats have no longer gaps is alive. */
    GAP_US = 350000,
    /* The leader has noticed within this time that a disk is well again. */
    NOTICED_US = 150000,
    /* A node that returns during a long resync has replaced it within this time. */
    REPLACED_US = 3000000,
    /* A failed link is avoided for at most the longest re-admission delay. */
    AVOIDED_US = 2500000,
    STARTS_PER_SECOND_MAX = 8,
};

/* What one node's heartbeats have said to the leader. */
struct heard {
    uint64_t incarnation;
    uint64_t beat_us;
    bool has_reported; /* this incarnation has sent a full report */
    uint64_t unfit_us; /* the latest heartbeat that told of a bad or nearly full disk */
    uint64_t cut_us;   /* the latest report of a failed link, by this node or about it */
};

/* A node's complete stale replica. */
struct replica {
    bool is_complete;
    bool can_catch_up;
    struct origin position;
    uint64_t fit_us; /* since when the node could join with it; 0: it cannot */
};

/* The repair of one chain under one leader. */
struct repair {
    uint64_t looked_us;
    struct replica replicas[SIM_NODES_MAX + 1];
    uint64_t proposal;
    struct replica at_choice[SIM_NODES_MAX + 1]; /* when the latest change was proposed */
    struct wire_member joiner;
    uint64_t joined_us;
    bool is_full;         /* the joiner's resync is no catch-up */
    bool is_from_scratch; /* the joiner had nothing on its disk, or only a part */
    uint32_t passed_over; /* a node that should have been the joiner; 0: none */
    uint64_t second_us;   /* when the second began in which `starts` are counted */
    uint32_t starts[SIM_NODES_MAX + 1];
};

static struct {
    uint64_t term;
    struct heard heard[SIM_NODES_MAX + 1];
    struct repair repairs[SIM_CHAINS_MAX];
} all;

void joiners_init(void)
{
    memset(&all, 0, sizeof all);
}

/* NULL unless this master is the newest leader. A new one has heard nothing yet. */
static const struct cm_state *state_of_leader(struct sim_process *master)
{
    const struct server *server = sim_master_server(master);
    const struct cm_state *state = cm_core_state(server_core(server));
    if (raft_role(server_raft(server)) != RAFT_LEADER ||
        verify_leader_state(master->world) != state)
        return NULL;
    if (all.term != raft_term(server_raft(server)))
        joiners_init();
    all.term = raft_term(server_raft(server));
    return state;
}

static bool is_disk_in_trouble(const struct wire_heartbeat *beat)
{
    bool is_tight = beat->profile.free < beat->profile.reserve + (beat->profile.capacity / 5);
    return beat->is_full || is_tight || beat->disk_wait_ms >= 1000 || beat->disk_us >= 50000;
}

void joiners_note_beat(struct sim_process *master, const struct wire_heartbeat *beat)
{
    if (beat->node > SIM_NODES_MAX || state_of_leader(master) == NULL)
        return;
    uint64_t now_us = master->world->now_us;
    struct heard *heard = &all.heard[beat->node];
    heard->has_reported =
        beat->full_report || (heard->has_reported && heard->incarnation == beat->incarnation);
    if (is_disk_in_trouble(beat))
        heard->unfit_us = now_us;
    heard->incarnation = beat->incarnation;
    heard->beat_us = now_us;
    for (uint32_t i = 0; i < beat->links_count; i++) {
        heard->cut_us = now_us;
        if (beat->links[i].peer <= SIM_NODES_MAX)
            all.heard[beat->links[i].peer].cut_us = now_us;
    }
}

void joiners_note_resync(void *context, uint32_t chain, uint32_t source,
                         enum wire_resync_reason reason)
{
    struct sim_process *process = context;
    ledger_resync(process->world, chain, source, reason);
    if (all.repairs[chain].joiner.node == process->id && reason != WIRE_RESYNC_RETURNED)
        all.repairs[chain].is_full = true;
}

/* What a running node would report of the chain; NULL if it has nothing to report. */
static const struct cn_chain *report_of(struct world *world, uint32_t node, uint32_t number,
                                        struct wire_chain_report *ret_report)
{
    const struct sim_process *process = process_find(world, SIM_NODE, node);
    const struct cn_core *core = process->is_up ? sim_node_core(process) : NULL;
    const struct cn_chain *chain = core == NULL ? NULL : cn_chain_get(core, number);
    if (chain == NULL || !cn_chain_has_report(chain))
        return NULL;
    cn_chain_report(core, chain, ret_report);
    return chain;
}

/* It counts once the masters have acknowledged the report. A node that has not heard of the split
 * that made the chain, or of its latest restart, cannot tell whether it can catch up. */
static struct replica replica_on(struct world *world, const struct plan_row *row, uint32_t node)
{
    struct wire_chain_report report;
    const struct cn_chain *chain = report_of(world, node, row->chain, &report);
    if (chain == NULL ||
        (report.flags & (WIRE_REPORT_HOLDS | WIRE_REPORT_BLOCKED)) != WIRE_REPORT_HOLDS)
        return (struct replica){0};
    uint64_t restart = row->restarts_count == 0 ? 0 : row->restarts[row->restarts_count - 1].epoch;
    bool is_told = chain->report_version == chain->report_acked;
    return (struct replica){.is_complete = true,
                            .can_catch_up =
                                chain->row.epoch != 0 && cn_restart_epoch(chain) == restart &&
                                report.applied.lsn != 0 &&
                                (report.flags & (WIRE_REPORT_NEEDS_FULL | WIRE_REPORT_ROTTEN)) == 0,
                            .position = report.applied,
                            .fit_us = is_told ? world->now_us : 0};
}

static bool is_steady(const struct world *world, const struct cm_state *state, uint32_t id)
{
    const struct cm_node *node = cm_state_node(state, id);
    const struct heard *heard = &all.heard[id];
    return node != NULL && node->state == WIRE_NODE_ALIVE && heard->has_reported &&
           node->incarnation == heard->incarnation && world->now_us <= heard->beat_us + GAP_US;
}

/* The chain has a source, and its head serves and lacks no records (R39, R144). */
static bool can_be_repaired(struct world *world, const struct cm_state *state,
                            const struct plan_row *row)
{
    const uint32_t unfit = WIRE_REPORT_HOLDS | WIRE_REPORT_ROTTEN | WIRE_REPORT_SEEKS;
    for (uint32_t i = 0; i < row->members_count; i++) {
        struct wire_chain_report report;
        uint32_t id = row->members[i].node;
        if (!is_steady(world, state, id) || report_of(world, id, row->chain, &report) == NULL ||
            (report.flags & unfit) != 0)
            return false;
    }
    return true;
}

/* Every reason to pass over a live node with a complete replica. */
static bool is_excused(const struct world *world, const struct cm_state *state,
                       const struct plan_row *row, uint32_t id)
{
    const struct heard *heard = &all.heard[id];
    for (uint32_t i = 0; i < row->members_count && row->members_count >= row->write_floor; i++)
        if (hosts_are_shared(world, id, row->members[i].node))
            return true;                                                       /* R71 */
    return cm_state_node(state, id)->is_draining ||                            /* D31 */
           world->now_us < heard->unfit_us + NOTICED_US ||                     /* R43, R157 */
           (heard->cut_us != 0 && world->now_us < heard->cut_us + AVOIDED_US); /* R35 */
}

static void judge_replica(struct world *world, const struct plan_row *row, uint32_t id)
{
    struct repair *repair = &all.repairs[row->chain];
    const struct replica *replica = &repair->replicas[id];
    if (replica->fit_us == 0 || repair->joiner.node == 0 || !repair->is_from_scratch ||
        world->now_us <= replica->fit_us + REPLACED_US ||
        world->now_us <= repair->joined_us + REPLACED_US)
        return;
    if (replica->can_catch_up)
        repair->passed_over = id;
    if (row->members_count < row->write_floor)
        world_cost(world,
                   "chain %u refuses writes while it is copied to node %u, but node %u has it",
                   row->chain, repair->joiner.node, id);
}

static void look(struct world *world, const struct cm_state *state, const struct plan_row *row)
{
    struct repair *repair = &all.repairs[row->chain];
    bool has_source = can_be_repaired(world, state, row);
    for (uint32_t id = 1; id <= world->options.nodes; id++) {
        struct replica replica = replica_on(world, row, id);
        struct replica *before = &repair->replicas[id];
        if (!has_source || !is_steady(world, state, id) ||
            excused(EXCUSE_JOINER_UNFIT, replica.fit_us != 0 && is_excused(world, state, row, id)))
            replica.fit_us = 0;
        if (replica.fit_us != 0 && before->fit_us != 0 &&
            before->can_catch_up == replica.can_catch_up)
            replica.fit_us = before->fit_us;
        *before = replica;
        judge_replica(world, row, id);
    }
}

static void count_start(struct world *world, const struct plan_row *row)
{
    struct repair *repair = &all.repairs[row->chain];
    if (world->now_us >= repair->second_us + 1000000) {
        repair->second_us = world->now_us;
        memset(repair->starts, 0, sizeof repair->starts);
    }
    if (++repair->starts[row->joiner.node] > STARTS_PER_SECOND_MAX)
        world_fail(world, "R199: node %u joins chain %u and is cancelled in a loop",
                   row->joiner.node, row->chain);
}

static void note_joiner(struct world *world, const struct plan_row *row)
{
    struct repair *repair = &all.repairs[row->chain];
    if (repair->is_full && repair->passed_over != 0 && cm_row_has_node(row, repair->joiner.node))
        world_cost(world,
                   "chain %u was copied in full to node %u, but node %u could have caught up",
                   row->chain, repair->joiner.node, repair->passed_over);
    repair->joiner = row->joiner;
    repair->joined_us = world->now_us;
    repair->is_full = false;
    repair->passed_over = 0;
    if (row->joiner.node == 0)
        return;
    count_start(world, row);
    struct replica chosen = repair->at_choice[row->joiner.node];
    repair->is_from_scratch = !chosen.is_complete;
    for (uint32_t id = 1; id <= world->options.nodes; id++) {
        const struct replica *replica = &repair->at_choice[id];
        if (replica->can_catch_up && replica->fit_us != 0 &&
            origin_compare(replica->position, chosen.position) > 0)
            repair->passed_over = id;
    }
}

void joiners_observe(struct sim_process *master)
{
    struct world *world = master->world;
    const struct cm_state *state = state_of_leader(master);
    for (uint32_t i = 0; state != NULL && i < state->chain_count; i++) {
        const struct plan_row *row = &state->chains[i].active;
        struct repair *repair = &all.repairs[i];
        if (repair->looked_us == 0)
            repair->joiner = row->joiner; /* a former leader chose it */
        if (!cm_member_equal(repair->joiner, row->joiner))
            note_joiner(world, row);
        uint64_t proposal = server_core(sim_master_server(master))->books[i].proposal;
        bool is_choice = proposal != repair->proposal && proposal != 0;
        if (is_choice || world->now_us >= repair->looked_us + LOOK_US) {
            repair->looked_us = world->now_us;
            if (row->members_count < row->replicas)
                look(world, state, row);
            else
                memset(repair->replicas, 0, sizeof repair->replicas);
        }
        if (is_choice)
            memcpy(repair->at_choice, repair->replicas, sizeof repair->at_choice);
        repair->proposal = proposal;
    }
}
