#include "config_master/core/leader/candidates.h"

#include "base/contract.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/corruption.h"
#include "config_master/core/leader/disks.h"
#include "config_master/core/leader/links.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/marks.h"
#include "config_master/core/leader/patience.h"
#include "config_master/core/leader/rescue.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/leader/topology.h"
#include "placement/placement.h"

/* Copies of moves are counted apart: repairs do not wait for them. */
static void count(struct cm_core *core, struct wire_member member, bool is_copy, bool is_move)
{
    struct cm_live *live = member.node == 0 ? NULL : cm_live(core, member.node);
    if (live == NULL)
        return;
    live->load++;
    live->joins += is_copy && !is_move ? 1 : 0;
    live->moves += is_copy && is_move ? 1 : 0;
}

void cm_candidates_begin(struct cm_core *core)
{
    size_t cursor = 0;
    struct cm_live *live;
    while ((live = map_next(&core->lives, &cursor, NULL)) != NULL) {
        live->load = 0;
        live->joins = 0;
        live->moves = 0;
    }
    for (uint32_t i = 0; i < core->state->chain_count; i++) {
        const struct plan_row *row = &core->state->chains[i].active;
        bool has_joiner = row->joiner.node != 0;
        bool is_move = core->state->chains[i].leaver != 0;
        for (uint32_t j = 0; j < row->members_count; j++)
            count(core, row->members[j], has_joiner && j + 1 == row->members_count, is_move);
        count(core, row->joiner, has_joiner, is_move);
    }
    cm_topology_weigh(core);
    cm_space_count(core);
}

void cm_candidates_count_join(struct cm_core *core, const struct plan_row *row)
{
    PRE(row->joiner.node != 0);
    struct cm_live *tail = cm_live(core, row->members[row->members_count - 1].node);
    if (tail != NULL)
        tail->joins++;
    count(core, row->joiner, true, false);
    struct cm_live *joiner = cm_live(core, row->joiner.node);
    if (joiner != NULL)
        cm_space_claim(core, joiner, row->chain);
}

/* Alive as far as we heard ourselves, past its re-admission delay, not told to leave, and reachable
 * from the tail. */
static bool may_join(const struct cm_core *core, const struct cm_node *node,
                     const struct cm_live *live, const struct plan_row *row)
{
    uint32_t tail = row->members[row->members_count - 1].node;
    return live != NULL && live->was_alive && live->beat_us != 0 && live->is_reported &&
           live->incarnation == node->incarnation && core->now_us >= live->readmit_us &&
           !node->is_draining && !cm_disk_is_bad(core, live) &&
           !cm_rescue_blocks(core, node->id, row->chain) &&
           !cm_corruption_spares(core, row->chain, node->id) &&
           !cm_link_is_cut(core, tail, node->id) && !cm_link_is_remembered(core, tail, node->id);
}

bool cm_candidates_may_move(struct cm_core *core, const struct plan_row *row, uint32_t to,
                            uint32_t moves_max)
{
    uint32_t tail_id = row->members[row->members_count - 1].node;
    struct cm_live *tail = cm_live(core, tail_id);
    struct cm_live *live = cm_live(core, to);
    const struct cm_node *node = cm_state_node(core->state, to);
    if (node == NULL || tail == NULL || !may_join(core, node, live, row) || live->is_full ||
        tail->moves >= moves_max || live->moves >= moves_max)
        return false;
    tail->moves++;
    live->moves++;
    cm_space_claim(core, live, row->chain);
    return true;
}

static bool has_room(struct cm_core *core, uint32_t node)
{
    const struct cm_live *live = cm_live(core, node);
    return live != NULL && live->joins < core->options.joins_per_node_max;
}

bool cm_candidates_have_room(struct cm_core *core, const struct plan_row *row)
{
    if (!has_room(core, row->members[row->members_count - 1].node))
        return false;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        uint32_t node = core->state->nodes[i]->id;
        uint32_t member = 0;
        while (member < row->members_count && row->members[member].node != node)
            member++;
        if (member == row->members_count && has_room(core, node))
            return true;
    }
    return false;
}

static bool reports_data(const struct cm_core *core, uint32_t chain, const struct cm_node *node)
{
    for (uint32_t i = 0; i < CM_SEEN; i++) {
        const struct cm_seen *seen = &core->books[chain].seen[i];
        if (seen->member.node == node->id && seen->member.incarnation == node->incarnation)
            return (seen->flags & WIRE_REPORT_HOLDS) != 0 &&
                   !cm_marks_is_rolled_back(core, chain, seen);
    }
    return false;
}

/* A node that has a stale or partial replica needs space only for the difference. */
static bool has_replica(struct cm_core *core, uint32_t chain, const struct cm_live *live)
{
    const struct cm_seen *seen = cm_seen_find(core, chain, live->node);
    return live->old_copies > 0 && seen != NULL && seen->member.incarnation == live->incarnation &&
           (seen->flags & (WIRE_REPORT_HOLDS | WIRE_REPORT_SYNCING)) != 0;
}

static bool lacks_space(struct cm_core *core, uint32_t chain, const struct cm_live *live)
{
    return !has_replica(core, chain, live) &&
           cm_space_chain_bytes(core, chain) >
               cm_space_spare_bytes(core, live, CM_SPACE_REPAIR_PERCENT);
}

/* A chain below its write floor refuses puts until it is repaired, so clients gain from giving it
 * half of their space. */
static uint32_t repair_percent(const struct plan_row *row)
{
    return row->members_count < row->write_floor ? (CM_SPACE_REPAIR_PERCENT + 100) / 2
                                                 : CM_SPACE_REPAIR_PERCENT;
}

/* The chain already spans several hosts, and the node is on one of them. */
static bool adds_no_host(const struct cm_core *core, const struct plan_row *row, uint32_t id)
{
    struct slice host = cm_topology_host(core, cm_state_node(core->state, id));
    uint32_t shared = 0;
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct cm_node *member = cm_state_node(core->state, row->members[i].node);
        shared += member != NULL && slice_equal(cm_topology_host(core, member), host) ? 1 : 0;
    }
    return shared > 0 && shared < row->members_count;
}

static bool is_on_nearly_full_disk(struct cm_core *core, const struct plan_row *row)
{
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct cm_live *member = cm_live(core, row->members[i].node);
        if (member != NULL && cm_space_used_percent(member) >= CM_SPACE_WARN_PERCENT)
            return true;
    }
    return false;
}

/* A full disk blocks the puts of all its chains, so a substitute stays within the limit (R157). A
 * node that takes back its own place only gets what it had before. It may pass the limit for a
 * chain that is in danger, or whose other disks are about as full. */
bool cm_candidates_is_too_small(struct cm_core *core, const struct plan_row *row, uint32_t node)
{
    const struct cm_live *live = cm_live(core, node);
    if (!cm_space_is_limited(core, live))
        return false;
    if (!cm_patience_misses(core, row->chain, live)) {
        uint64_t spare = cm_space_spare_bytes(core, live, repair_percent(row));
        return has_replica(core, row->chain, live) ? spare == 0
                                                   : spare < cm_space_chain_bytes(core, row->chain);
    }
    if (row->members_count < 2 || row->members_count < row->write_floor ||
        !lacks_space(core, row->chain, live))
        return false;
    return adds_no_host(core, row, node) || !is_on_nearly_full_disk(core, row);
}

/* The chain may be larger than assumed, and must not fill one disk after the other. If its own
 * disks are nearly full too, the growth of the target was more likely the work of clients. */
static bool cancels_substitute(struct cm_core *core, const struct plan_row *row,
                               const struct cm_live *joiner)
{
    if (!cm_space_is_overfilled(core, joiner, repair_percent(row)))
        return false;
    uint64_t copied = cm_space_copied_bytes(core, row);
    if (copied > 0)
        cm_space_assume_bytes(core, row->chain,
                              is_on_nearly_full_disk(core, row) ? copied : 2 * copied);
    return true;
}

/* The chain may be larger than assumed. Its next target needs twice the space that this one has
 * used up, so that it does not fill one disk after the other. */
bool cm_candidates_replace_joiner(struct cm_core *core, const struct plan_row *row)
{
    const struct cm_live *joiner = cm_live(core, row->joiner.node);
    if (joiner == NULL || row->members_count >= row->replicas ||
        cm_patience(core, row->chain).count > 0)
        return false;
    if (!cm_patience_misses(core, row->chain, joiner))
        return cancels_substitute(core, row, joiner);
    if (!cm_space_is_full(core, joiner->node))
        return false;
    uint64_t bytes = 2 * cm_space_copied_bytes(core, row);
    if (bytes < cm_space_chain_bytes(core, row->chain))
        bytes = cm_space_chain_bytes(core, row->chain) - 1;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *node = core->state->nodes[i];
        const struct cm_live *live = cm_live(core, node->id);
        if (may_join(core, node, live, row) && !cm_row_has_node(row, node->id) &&
            cm_topology_node(core, node).weight > 0 &&
            cm_space_spare_bytes(core, live, CM_SPACE_REPAIR_PERCENT) > bytes) {
            cm_space_assume_bytes(core, row->chain, bytes);
            return true;
        }
    }
    return false;
}

uint32_t cm_candidates(struct cm_core *core, const struct plan_row *row, uint32_t *ret_nodes,
                       uint32_t most)
{
    struct cm_wait wait = cm_patience(core, row->chain);
    bool waits = wait.count > 0;
    return waits && !wait.is_anybody_back
               ? 0
               : cm_candidates_among(core, row, waits ? &wait : NULL, ret_nodes, most);
}

uint32_t cm_candidates_among(struct cm_core *core, const struct plan_row *row,
                             const struct cm_wait *only, uint32_t *ret_nodes, uint32_t most)
{
    struct cm_state *state = core->state;
    uint32_t tail_id = row->members[row->members_count - 1].node;
    const struct cm_live *tail = cm_live(core, tail_id);
    if (tail == NULL || tail->joins >= core->options.joins_per_node_max)
        return 0;
    struct pl_node members[BOUND_CHAIN_MEMBERS];
    uint32_t members_count = 0;
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct cm_node *node = cm_state_node(state, row->members[i].node);
        if (node != NULL)
            members[members_count++] = cm_topology_node(core, node);
    }
    _Static_assert(sizeof(struct pl_candidate) < 128, "candidates of all nodes fit the stack");
    struct pl_candidate candidates[BOUND_NODES];
    uint32_t ids[BOUND_NODES];
    uint32_t candidates_count = 0;
    for (uint32_t i = 0; i < state->node_count; i++) {
        const struct cm_node *node = state->nodes[i];
        const struct cm_live *live = cm_live(core, node->id);
        if ((only != NULL && !cm_patience_is_for(only, node->id)) ||
            !may_join(core, node, live, row))
            continue;
        if (only == NULL && cm_candidates_is_too_small(core, row, node->id))
            continue;
        candidates[candidates_count++] = (struct pl_candidate){
            .node = cm_topology_node(core, node),
            .load = live->load,
            .has_data = reports_data(core, row->chain, node),
            .lacks_space = lacks_space(core, row->chain, live) || cm_space_is_full(core, node->id),
            .is_busy = live->joins >= core->options.joins_per_node_max,
        };
    }
    uint32_t ranked =
        pl_rank_candidates(row->chain, candidates, candidates_count, members, members_count, ids);
    uint32_t taken = ranked < most ? ranked : most;
    memcpy(ret_nodes, ids, taken * sizeof ids[0]);
    return taken;
}
