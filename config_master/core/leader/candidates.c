#include "config_master/core/leader/candidates.h"

#include <string.h>

#include "base/contract.h"
#include "base/generic/u64.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/corruption.h"
#include "config_master/core/leader/disks.h"
#include "config_master/core/leader/links.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/patience.h"
#include "config_master/core/leader/rescue.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/leader/topology.h"
#include "placement/placement.h"

/* Nodes that start together register within so many times the grace period of a chain's restart. */
enum { ARRIVAL_GRACES = 10 };

/* Counts the resync to the row's joiner at both of its ends. */
static void count_resync(struct cm_core *core, const struct plan_row *row, enum cm_resync_kind kind)
{
    struct cm_live *tail = cm_live(core, row->members[row->members_count - 1].node);
    struct cm_live *joiner = cm_live(core, row->joiner.node);
    if (tail != NULL)
        tail->resyncs[kind]++;
    if (joiner != NULL) {
        joiner->resyncs[kind]++;
        joiner->load++;
    }
}

void cm_candidates_begin(struct cm_core *core)
{
    size_t cursor = 0;
    struct cm_live *live;
    while ((live = map_next(&core->lives, &cursor, NULL)) != NULL) {
        live->load = 0;
        memset(live->resyncs, 0, sizeof live->resyncs);
    }
    for (uint32_t i = 0; i < core->state->chain_count; i++) {
        const struct plan_row *row = &core->state->chains[i].active;
        for (uint32_t j = 0; j < row->members_count; j++)
            if ((live = cm_live(core, row->members[j].node)) != NULL)
                live->load++;
        if (row->joiner.node == 0)
            continue;
        bool has_returned = cm_member_equal(row->joiner, core->books[i].returner);
        count_resync(core, row,
                     core->state->chains[i].leaver != 0 ? CM_RESYNC_MOVE
                     : has_returned                     ? CM_RESYNC_RETURN
                                                        : CM_RESYNC_FULL);
    }
    cm_topology_weigh(core);
    cm_space_count(core);
}

static enum cm_resync_kind kind_of_repair(const struct cm_core *core, uint32_t chain, uint32_t node)
{
    return cm_rescue_is_intact(core, node, chain) ? CM_RESYNC_RETURN : CM_RESYNC_FULL;
}

void cm_candidates_count_join(struct cm_core *core, const struct plan_row *row)
{
    PRE(row->joiner.node != 0);
    enum cm_resync_kind kind = kind_of_repair(core, row->chain, row->joiner.node);
    if (kind == CM_RESYNC_RETURN)
        core->books[row->chain].returner = row->joiner;
    count_resync(core, row, kind);
    struct cm_live *joiner = cm_live(core, row->joiner.node);
    if (joiner != NULL)
        cm_space_claim(core, joiner, row->chain);
}

/* Alive as far as we heard ourselves, past its re-admission delay within `wait_us`, not told to
 * leave, and reachable from the tail. */
static bool may_join(const struct cm_core *core, const struct cm_node *node,
                     const struct cm_live *live, const struct plan_row *row, uint64_t wait_us)
{
    uint32_t tail = row->members[row->members_count - 1].node;
    return live != NULL && live->was_alive && live->beat_us != 0 && live->is_reported &&
           live->incarnation == node->incarnation && core->now_us + wait_us >= live->readmit_us &&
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
    if (node == NULL || tail == NULL || !may_join(core, node, live, row, 0) || live->is_full ||
        tail->resyncs[CM_RESYNC_MOVE] >= moves_max || live->resyncs[CM_RESYNC_MOVE] >= moves_max)
        return false;
    tail->resyncs[CM_RESYNC_MOVE]++;
    live->resyncs[CM_RESYNC_MOVE]++;
    cm_space_claim(core, live, row->chain);
    return true;
}

/* Whether the tail and that node can both take the resync that the node would need. */
static bool have_room(struct cm_core *core, const struct plan_row *row, uint32_t node)
{
    const struct cm_live *tail = cm_live(core, row->members[row->members_count - 1].node);
    const struct cm_live *live = cm_live(core, node);
    enum cm_resync_kind kind = kind_of_repair(core, row->chain, node);
    return tail != NULL && tail->resyncs[kind] < core->options.joins_per_node_max && live != NULL &&
           live->resyncs[kind] < core->options.joins_per_node_max;
}

bool cm_candidates_have_room(struct cm_core *core, const struct plan_row *row)
{
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        uint32_t node = core->state->nodes[i]->id;
        if (!cm_row_has_node(row, node) && have_room(core, row, node))
            return true;
    }
    return false;
}

/* A node that has a stale or partial replica needs space only for the difference. */
static bool has_replica(struct cm_core *core, uint32_t chain, const struct cm_live *live)
{
    return live->old_copies > 0 && cm_rescue_has_data(core, live->node, chain);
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

static uint32_t members_on_host_of(const struct cm_core *core, const struct plan_row *row,
                                   uint32_t id)
{
    struct slice host = cm_topology_host(core, cm_state_node(core->state, id));
    uint32_t shared = 0;
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct cm_node *member = cm_state_node(core->state, row->members[i].node);
        shared += member != NULL && slice_equal(cm_topology_host(core, member), host) ? 1 : 0;
    }
    return shared;
}

/* The chain already spans several hosts, and the node is on one of them. */
static bool adds_no_host(const struct cm_core *core, const struct plan_row *row, uint32_t id)
{
    uint32_t shared = members_on_host_of(core, row, id);
    return shared > 0 && shared < row->members_count;
}

uint32_t cm_candidates_surplus(const struct cm_core *core, const struct plan_row *row)
{
    for (uint32_t i = 0; i < row->members_count; i++) {
        uint32_t id = row->members[i].node;
        uint32_t shared =
            cm_state_node(core->state, id) == NULL ? 0 : members_on_host_of(core, row, id);
        if (shared > 1 && shared < row->members_count)
            return id;
    }
    return 0;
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

/* R71: an unfinished full resync gives way to a node that has returned with its replica, but only
 * once to the same process. A chain that lacks records is left alone, because the new epoch would
 * bar that node again (R144). */
static bool has_returner(struct cm_core *core, const struct plan_row *row)
{
    struct wire_member tried = core->books[row->chain].returner;
    const struct cm_seen *tail =
        cm_seen_find(core, row->chain, row->members[row->members_count - 1].node);
    if (cm_member_equal(row->joiner, tried) ||
        (tail != NULL && tail->epoch == row->epoch && (tail->flags & WIRE_REPORT_SYNCED) != 0) ||
        cm_corruption_lacks_records(core, row->chain, row->members[0]))
        return false;
    uint32_t best = 0;
    return cm_candidates(core, row, &best, 1) == 1 && best != row->joiner.node &&
           cm_rescue_is_intact(core, best, row->chain) &&
           !cm_member_equal(tried, (struct wire_member){best, cm_live(core, best)->incarnation});
}

/* The chain may be larger than assumed. Its next target needs twice the space that this one has
 * used up, so that it does not fill one disk after the other. */
bool cm_candidates_replace_joiner(struct cm_core *core, const struct plan_row *row)
{
    const struct cm_live *joiner = cm_live(core, row->joiner.node);
    if (joiner == NULL || row->members_count >= row->replicas)
        return false;
    if (has_returner(core, row))
        return true;
    if (cm_patience(core, row->chain).count > 0)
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
        if (may_join(core, node, live, row, 0) && !cm_row_has_node(row, node->id) &&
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

/* A node with the replica may be about to report: one of the same host if this node has just
 * started, or any that a new leader has not heard from yet. */
static bool may_be_early(struct cm_core *core, const struct cm_node *node, uint64_t arrival_us)
{
    bool has_started = core->now_us < cm_live(core, node->id)->alive_since_us + arrival_us;
    bool is_new_leader = core->now_us < core->since_us + arrival_us;
    for (uint32_t i = 0; (has_started || is_new_leader) && i < core->state->node_count; i++) {
        const struct cm_node *other = core->state->nodes[i];
        const struct cm_live *live = cm_live(core, other->id);
        if (live != NULL && live->was_alive && live->is_reported)
            continue;
        if ((is_new_leader && (live == NULL || live->was_alive || live->beat_us == 0)) ||
            (has_started &&
             slice_equal(cm_topology_host(core, other), cm_topology_host(core, node))))
            return true;
    }
    return false;
}

/* The node has taken back no chain for as long as an absent node is waited for (D35). Only the time
 * counts in which this chain could have been repaired. */
static bool has_stalled(struct cm_core *core, const struct plan_row *row,
                        const struct cm_node *node, uint64_t arrival_us)
{
    const struct cm_live *live = cm_live(core, node->id);
    const struct cm_live *tail = cm_live(core, row->members[row->members_count - 1].node);
    uint64_t ready_us = u64_max(u64_max(core->books[row->chain].changed_us, core->stopped_us),
                                tail == NULL ? 0 : tail->alive_since_us);
    uint64_t since_us = u64_max(u64_max(live->alive_since_us, live->rejoined_us), ready_us);
    return core->now_us >= since_us + arrival_us &&
           core->now_us >= cm_awaited_until_us(core, node, since_us, false);
}

uint32_t cm_candidates_among(struct cm_core *core, const struct plan_row *row,
                             const struct cm_wait *only, uint32_t *ret_nodes, uint32_t most)
{
    struct cm_state *state = core->state;
    uint64_t arrival_us = ARRIVAL_GRACES * core->options.restart_grace_us;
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
        bool is_intact = cm_rescue_is_intact(core, node->id, row->chain);
        if ((only != NULL && !cm_patience_is_for(only, node->id)) ||
            !may_join(core, node, live, row, is_intact ? arrival_us : 0))
            continue;
        if (only == NULL && cm_candidates_is_too_small(core, row, node->id))
            continue;
        bool is_busy = !have_room(core, row, node->id) || core->now_us < live->readmit_us ||
                       (!is_intact && may_be_early(core, node, arrival_us));
        bool is_complete = is_intact && !(is_busy && has_stalled(core, row, node, arrival_us));
        struct origin position =
            is_complete ? cm_rescue_position(core, node, row->chain) : (struct origin){0};
        candidates[candidates_count++] = (struct pl_candidate){
            .node = cm_topology_node(core, node),
            .load = live->load,
            .has_data = cm_rescue_has_data(core, node->id, row->chain),
            .is_complete = is_complete,
            .may_catch_up = is_complete && cm_rescue_may_catch_up(core, node->id, row->chain),
            .epoch = position.epoch,
            .lsn = position.lsn,
            .lacks_space = lacks_space(core, row->chain, live) || cm_space_is_full(core, node->id),
            .is_busy = is_busy,
        };
    }
    uint32_t ranked =
        pl_rank_candidates(row->chain, candidates, candidates_count, members, members_count, ids);
    uint32_t taken = ranked < most ? ranked : most;
    memcpy(ret_nodes, ids, taken * sizeof ids[0]);
    return taken;
}
