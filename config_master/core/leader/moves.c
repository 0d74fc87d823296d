#include "config_master/core/leader/moves.h"

#include "base/buf.h"
#include "base/features.h"
#include "config_master/core/leader/absences.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/joiners.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/replan.h"
#include "config_master/core/leader/rescue.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/leader/split.h"
#include "config_master/core/leader/topology.h"
#include "config_master/core/state/retired_table.h"
#include "placement/placement.h"
#include "placement/returns.h"

enum { CM_MOVES_AWAY_US = 300000000 }; /* how long rebalancing waits for a node that is away */

void cm_moves_reset(struct cm_core *core)
{
    core->moves = (struct cm_moves){.is_due = true, .calm_since_us = core->now_us};
}

void cm_moves_changed(struct cm_core *core)
{
    core->moves.is_due = true;
    core->moves.look_us = 0;
    core->moves.plan_count = 0;
}

void cm_moves_disturbed(struct cm_core *core)
{
    core->moves.is_due = true;
    core->moves.look_us = 0;
    core->moves.calm_since_us = core->now_us;
    core->moves.plan_count = 0;
}

bool cm_moves_are_on(const struct cm_core *core)
{
    return core->state->features >= FEATURES_MOVES &&
           cm_state_setting(core->state, "rebalance", 1) != 0;
}

bool cm_moves_are_pending(const struct cm_core *core)
{
    return core->moves.plan_count > 0 || core->moves.under_way > 0 || core->moves.ordered_count > 0;
}

/* ---- what the planner asks ---- */

uint32_t cm_moves_leaver(const struct cm_core *core, uint32_t chain, uint32_t *ret_to)
{
    *ret_to = 0;
    if (core->state->chains[chain].leaver != 0)
        return core->state->chains[chain].leaver;
    for (uint32_t i = 0; i < core->moves.ordered_count; i++) {
        if (core->moves.ordered[i].chain != chain)
            continue;
        *ret_to = core->moves.ordered[i].to;
        return core->moves.ordered[i].from;
    }
    return 0;
}

/* An order is for one configuration. Later it would restart a cancelled move, or block a repair. */
static void forget_order(struct cm_moves *moves, uint32_t chain)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < moves->ordered_count; i++)
        if (moves->ordered[i].chain != chain)
            moves->ordered[kept++] = moves->ordered[i];
    moves->ordered_count = kept;
}

void cm_moves_row_changed(struct cm_core *core, uint32_t number)
{
    struct cm_moves *moves = &core->moves;
    struct cm_chain_book *book = &core->books[number];
    const struct cm_chain *chain = &core->state->chains[number];
    moves->is_due = true;
    forget_order(moves, number);
    if (book->leaver == 0 && chain->leaver != 0) {
        moves->under_way++;
        moves->left -= moves->left > 0 ? 1 : 0;
    } else if (book->leaver != 0 && chain->leaver == 0) {
        moves->under_way -= moves->under_way > 0 ? 1 : 0;
        moves->done += !cm_row_has_node(&chain->active, book->leaver) &&
                               chain->active.members_count >= chain->active.replicas
                           ? 1
                           : 0;
    }
    book->leaver = chain->leaver;
}

/* ---- whether it is time ---- */

/* What keeps moves from being begun, for people; NULL: nothing. */
static const char *speaks_against(struct cm_core *core)
{
    if (cm_stop_state(core->state) != WIRE_STOP_NONE)
        return "the cluster is stopped";
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *node = core->state->nodes[i];
        const struct cm_live *live = cm_live(core, node->id);
        bool is_heard = live != NULL && live->was_alive && live->is_reported &&
                        live->incarnation == node->incarnation;
        /* One that is known to be down and holds nothing is nobody's concern. */
        if (!is_heard && (node->state == WIRE_NODE_ALIVE ||
                          cm_state_memberships(core->state, node->id, NULL) > 0))
            return "a node is missing heartbeats";
    }
    for (uint32_t i = 0; i < core->state->chain_count; i++) {
        const struct cm_chain *chain = &core->state->chains[i];
        const struct plan_row *row = chain->has_decided ? &chain->decided : &chain->active;
        if (row->members_count < core->state->replicas || row->replicas != core->state->replicas)
            return "chains are being repaired";
        if (row->frozen && !cm_split_is_of(core, i))
            return "chains are quiesced for role balancing";
        if (chain->leaver == 0 && (chain->has_decided || row->joiner.node != 0 ||
                                   row->members_count > core->state->replicas))
            return "chains are being changed";
    }
    return NULL;
}

/* ---- the plan ---- */

/* The members as they will be when what is under way has come to its end. */
static void row_to_be(const struct cm_core *core, uint32_t number, uint32_t *row)
{
    uint32_t replicas = core->state->replicas;
    const struct cm_chain *chain = &core->state->chains[number];
    uint32_t count = 0;
    if (cm_chain_is_halted(core, number))
        return; /* nobody can be taken in or out */
    for (uint32_t i = 0; i < chain->active.members_count && count < replicas; i++) {
        if (chain->active.members[i].node != chain->leaver)
            row[count++] = chain->active.members[i].node;
    }
    if (chain->active.joiner.node != 0 && count < replicas)
        row[count] = chain->active.joiner.node;
}

static uint32_t nodes_that_hold(const struct cm_core *core, struct pl_node *ret_nodes,
                                bool *ret_is_drain)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *node = core->state->nodes[i];
        if (!cm_is_alive(core, node->id))
            continue;
        ret_nodes[count++] = cm_topology_node(core, node);
        *ret_is_drain = *ret_is_drain || (node->is_draining &&
                                          cm_state_memberships(core->state, node->id, NULL) > 0);
    }
    return count;
}

static bool is_in_scope(struct cm_core *core, const struct pl_step *step, enum pl_scope scope)
{
    const struct cm_node *node = cm_state_node(core->state, step->from);
    if (scope == PL_SCOPE_ALL || (node != NULL && node->is_draining))
        return true;
    const struct cm_live *live = cm_live(core, step->from);
    return scope == PL_SCOPE_URGENT && live != NULL &&
           live->space.members_planned > cm_space_members_max(core, live);
}

/* A node that is away and expected back. */
static bool is_anybody_away(const struct cm_core *core, uint64_t calm_us)
{
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *node = core->state->nodes[i];
        if (node->weight > 0 && !node->is_draining && !cm_is_alive(core, node->id) &&
            (calm_us < CM_MOVES_AWAY_US || cm_expected_until_us(core, node) > core->now_us))
            return true;
    }
    return false;
}

/* R62: this may last until an operator acts, and a plan that waited would hold up all others. */
static bool refuses(void *context, uint32_t id, uint32_t chain)
{
    return cm_rescue_blocks(context, id, chain);
}

static bool refuses_any(struct cm_core *core, uint32_t id)
{
    for (uint32_t i = 0; i < core->state->chain_count; i++) {
        if (refuses(core, id, i))
            return true;
    }
    return false;
}

/* The node has a stale replica of the chain, and so needs space only for what has changed. After a
 * cancelled move it may have just a part of it. */
static bool may_take_back(void *context, uint32_t id, uint32_t chain)
{
    struct cm_core *core = context;
    const struct cm_node *node = cm_state_node(core->state, id);
    const struct wire_retired name = {.kind = WIRE_RETIRED_REPLICA, .subject = chain};
    const struct cm_retired_copy *copy =
        node == NULL ? NULL : cm_retired_find(cm_retired_disk(core->state, node), &name);
    return copy != NULL && !copy->is_ordered && core->state->chains[chain].leaver == 0 &&
           core->now_us >= core->books[chain].bytes_least_until_us && !refuses(core, id, chain) &&
           cm_space_spare_bytes(core, cm_live(core, id), CM_SPACE_FILL_PERCENT) > 0;
}

static void plan_anew(struct cm_core *core, const struct pl_node *nodes, uint32_t nodes_count,
                      enum pl_scope scope)
{
    struct cm_moves *moves = &core->moves;
    uint32_t replicas = core->state->replicas;
    uint32_t chains = core->state->chain_count;
    uint32_t *members = mem_calloc((size_t)chains * replicas, sizeof *members);
    for (uint32_t i = 0; i < chains; i++)
        row_to_be(core, i, members + (size_t)i * replicas);
    uint32_t members_max[BOUND_NODES];
    uint64_t spare_bytes[BOUND_NODES];
    uint64_t *chain_bytes = mem_calloc(chains, sizeof *chain_bytes);
    bool is_limited = false;
    bool has_refusals = false;
    for (uint32_t i = 0; i < nodes_count; i++) {
        const struct cm_live *live = cm_live(core, nodes[i].id);
        members_max[i] = cm_space_members_max(core, live);
        spare_bytes[i] = cm_space_spare_bytes(core, live, CM_SPACE_FILL_PERCENT);
        has_refusals = has_refusals || refuses_any(core, nodes[i].id);
        is_limited = is_limited || has_refusals || cm_space_is_limited(core, live);
    }
    for (uint32_t i = 0; i < chains; i++)
        chain_bytes[i] = cm_space_chain_bytes(core, i);
    const struct pl_space space = {.members_max = members_max,
                                   .spare_bytes = spare_bytes,
                                   .chain_bytes = chain_bytes,
                                   .scope = scope,
                                   .refuses = has_refusals ? refuses : NULL,
                                   .context = core};
    uint32_t count =
        pl_moves(nodes, nodes_count, replicas, chains, members, is_limited ? &space : NULL,
                 moves->plan, CM_MOVES_PLANNED, &moves->left);
    /* R157: moves that reuse stale replicas replace that plan. The rest is planned after them. */
    uint32_t returns =
        scope != PL_SCOPE_ALL || core->state->retired_copies.count == 0
            ? 0
            : pl_returns(nodes, nodes_count, replicas, chains, members,
                         (struct pl_stale){may_take_back, core}, moves->plan, CM_MOVES_PLANNED);
    count = returns > 0 ? returns : count;
    moves->left = moves->left > returns ? moves->left : returns;
    core->space_digest = cm_space_digest(core);
    mem_free(chain_bytes);
    mem_free(members);
    for (uint32_t i = 0; i < count; i++) {
        if (is_in_scope(core, &moves->plan[i], scope))
            moves->plan[moves->plan_count++] = moves->plan[i];
    }
    if (moves->plan_count > 0)
        TRACE(&core->options.trace, "moves-planned chains=%u", moves->left);
}

/* For a balance alone the cluster has to be calm for a while, and for longer when a node is away:
 * it would get its share back as soon as it returns, and all would have been copied for nothing. An
 * operator who drains a node has decided, and a full disk cannot wait for that node (R72). */
static void make_plan(struct cm_core *core)
{
    struct cm_moves *moves = &core->moves;
    bool is_drain = false;
    struct pl_node nodes[BOUND_NODES];
    uint32_t nodes_count = nodes_that_hold(core, nodes, &is_drain);
    uint64_t settle_us = core->options.settle_us;
    uint64_t calm_us = core->now_us - moves->calm_since_us;
    bool is_away = is_anybody_away(core, calm_us);
    bool is_wanted = settle_us != 0 && cm_moves_are_on(core);
    /* While chains are split, who has more of the first ones has more of all: that passes. */
    bool has_settled = is_wanted && calm_us >= settle_us && !cm_split_is_running(core);
    moves->plan_count = 0;
    if (!is_drain && !has_settled) {
        moves->is_due = is_wanted;
        return;
    }
    enum pl_scope settled_scope = is_away ? PL_SCOPE_URGENT : PL_SCOPE_ALL;
    plan_anew(core, nodes, nodes_count, has_settled ? settled_scope : PL_SCOPE_DRAINS);
    if (is_drain && !is_away && moves->plan_count == 0 && moves->under_way == 0) {
        moves->is_drain_blocked = true;
        moves->waits_for = "no node can take the replicas of a drained node";
        moves->look_us = core->now_us + core->options.lease_us;
    }
    if (moves->plan_count > 0 || !is_away)
        return;
    moves->waits_for = "a node is away; start it, or remove it if it is gone permanently";
    uint64_t look_us = moves->calm_since_us + (has_settled ? CM_MOVES_AWAY_US : settle_us);
    moves->look_us = look_us > core->now_us ? look_us : core->now_us + core->options.lease_us;
}

uint32_t cm_moves_expected(const struct cm_core *core)
{
    if (cm_split_is_running(core) || !core->moves.is_due || core->options.settle_us == 0 ||
        !cm_moves_are_on(core) || core->state->chain_count == 0)
        return 0;
    for (uint32_t i = 0; i < core->state->chain_count; i++) {
        if (core->state->chains[i].active.members_count < core->state->replicas)
            return 0; /* what is missing is no move */
    }
    bool is_drain = false;
    struct pl_node nodes[BOUND_NODES];
    uint32_t loads[BOUND_NODES];
    uint32_t shares[BOUND_NODES];
    uint32_t count = nodes_that_hold(core, nodes, &is_drain);
    for (uint32_t i = 0; i < count; i++) {
        const struct cm_live *live = map_get(&core->lives, nodes[i].id);
        if (live == NULL)
            return 0; /* this leader has only just begun */
        loads[i] = live->load;
    }
    pl_shares(nodes, count, core->state->replicas, core->state->chain_count, loads, shares);
    uint32_t missing = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t limit = cm_space_members_max(core, map_get(&core->lives, nodes[i].id));
        uint32_t share = shares[i] < limit ? shares[i] : limit;
        missing += share > loads[i] ? share - loads[i] : 0;
    }
    return missing;
}

static uint32_t under_way(const struct cm_core *core)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < core->state->chain_count; i++)
        count += core->state->chains[i].leaver != 0 ? 1 : 0;
    return count;
}

static bool may_begin(struct cm_core *core, const struct plan_row *row, uint32_t to)
{
    uint32_t most = core->options.joins_per_node_max > 1 ? core->options.joins_per_node_max / 2 : 1;
    const struct cm_live *tail = cm_live(core, row->members[row->members_count - 1].node);
    const struct cm_live *live = cm_live(core, to);
    return tail != NULL && cm_joiners_admits(core, row, to) && !live->is_full &&
           tail->resyncs[CM_RESYNC_MOVE].count < most && live->resyncs[CM_RESYNC_MOVE].count < most;
}

/* Steps that cannot be begun now stay in the plan, in order. */
static void order_some(struct cm_core *core)
{
    struct cm_moves *moves = &core->moves;
    uint32_t room = CM_MOVES - (moves->under_way < CM_MOVES ? moves->under_way : CM_MOVES);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < moves->plan_count; i++) {
        const struct pl_step step = moves->plan[i];
        const struct cm_chain *chain = &core->state->chains[step.chain];
        bool is_free = chain->leaver == 0 && core->books[step.chain].proposal == 0 &&
                       !cm_split_is_of(core, step.chain);
        if (is_free && (!cm_row_has_node(&chain->active, step.from) ||
                        cm_row_has_node(&chain->active, step.to)))
            continue; /* done, or overtaken */
        if (is_free && !may_take_back(core, step.to, step.chain) &&
            cm_space_chain_bytes(core, step.chain) >
                cm_space_spare_bytes(core, cm_live(core, step.to), CM_SPACE_FILL_PERCENT))
            continue; /* the target has filled up meanwhile */
        if (is_free && moves->ordered_count < room && may_begin(core, &chain->active, step.to)) {
            cm_resyncs_add(core, &chain->active, step.to, CM_RESYNC_MOVE);
            moves->ordered[moves->ordered_count++] =
                (struct cm_move){.chain = step.chain, .from = step.from, .to = step.to};
            cm_replan_chain(core, step.chain);
        }
        moves->plan[kept++] = step;
    }
    moves->plan_count = kept;
}

static void note_end(struct cm_core *core)
{
    struct cm_moves *moves = &core->moves;
    bool is_calm = core->now_us >= moves->calm_since_us + core->options.settle_us;
    if (cm_moves_are_pending(core) || moves->waits_for != NULL || (moves->is_due && !is_calm))
        return;
    moves->is_due = false;
    moves->left = 0;
    if (moves->begun_us != 0)
        TRACE(&core->options.trace, "moves-done chains=%u", moves->done);
    moves->begun_us = 0;
}

void cm_moves_tick(struct cm_core *core)
{
    struct cm_moves *moves = &core->moves;
    if (!moves->is_due || core->now_us < moves->look_us || core->state->chain_count == 0)
        return;
    moves->look_us = core->now_us + core->options.heartbeat_us;
    moves->ordered_count = 0; /* what the planner has not taken by now, it cannot take */
    moves->under_way = under_way(core);
    moves->waits_for = NULL;
    moves->is_drain_blocked = false;
    if (core->state->features < FEATURES_MOVES) {
        moves->is_due = false;
        moves->plan_count = 0;
        return;
    }
    moves->waits_for = speaks_against(core);
    if (moves->waits_for != NULL) {
        moves->plan_count = 0;
        moves->look_us = core->now_us + core->options.silence_us;
        return;
    }
    cm_resyncs_count(core);
    if (moves->plan_count == 0)
        make_plan(core);
    /* A plan may cover only part of the work, so only an empty new one ends rebalancing. */
    if (moves->plan_count == 0)
        note_end(core);
    order_some(core);
    if (moves->begun_us == 0 && moves->ordered_count > 0) {
        moves->begun_us = core->now_us;
        moves->done = 0;
    }
}
