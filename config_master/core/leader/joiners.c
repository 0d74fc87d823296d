#include "config_master/core/leader/joiners.h"

#include <string.h>

#include "base/contract.h"
#include "base/generic/u64.h"
#include "base/planted.h"
#include "config_master/core/leader/absences.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/corruption.h"
#include "config_master/core/leader/disks.h"
#include "config_master/core/leader/links.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/rescue.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/leader/topology.h"
#include "config_master/core/state/membership.h"

/* Nodes that start together report within this many grace periods of a chain's restart. */
enum { SOON_GRACES = 10 };

static uint64_t soon_us(const struct cm_core *core)
{
    return SOON_GRACES * core->options.restart_grace_us;
}

static uint32_t tail_of(const struct plan_row *row)
{
    return row->members[row->members_count - 1].node;
}

/* ---- the resyncs of each node, with one limit for each kind ---- */

static enum cm_resync_kind kind_for(enum join_copy copy)
{
    return copy >= JOIN_COPY_COMPLETE ? CM_RESYNC_RETURN : CM_RESYNC_FULL;
}

/* What the row's joiner had when this leader chose it; at least a part. */
static enum join_copy began_with(const struct cm_core *core, const struct plan_row *row)
{
    enum join_copy copy = core->books[row->chain].joiner_copy;
    return copy == JOIN_COPY_NONE ? JOIN_COPY_PART : copy;
}

static void count_at_both_ends(struct cm_core *core, const struct plan_row *row, uint32_t node,
                               enum cm_resync_kind kind, uint64_t advanced_us)
{
    struct cm_live *tail = cm_live(core, tail_of(row));
    struct cm_live *joiner = cm_live(core, node);
    struct cm_live *const ends[] = {tail, joiner};
    for (size_t i = 0; i < ARRAY_COUNT(ends); i++) {
        if (ends[i] == NULL)
            continue;
        struct cm_resyncs *resyncs = &ends[i]->resyncs[kind];
        resyncs->count++;
        resyncs->advanced_us = u64_max(resyncs->advanced_us, advanced_us);
    }
    if (joiner != NULL)
        joiner->load++;
}

void cm_resyncs_count(struct cm_core *core)
{
    size_t cursor = 0;
    struct cm_live *live;
    while ((live = map_next(&core->lives, &cursor, NULL)) != NULL) {
        live->load = 0;
        memset(live->resyncs, 0, sizeof live->resyncs);
    }
    for (uint32_t i = 0; i < core->state->chain_count; i++) {
        const struct cm_chain *chain = &core->state->chains[i];
        const struct cm_chain_book *book = &core->books[i];
        const struct plan_row *row = &chain->active;
        for (uint32_t k = 0; k < row->members_count; k++) {
            live = cm_live(core, row->members[k].node);
            if (live != NULL)
                live->load++;
        }
        uint32_t joiner = cm_planned_joiner(core, i);
        if (joiner == 0)
            continue;
        bool is_proposed = row->joiner.node == 0;
        bool is_move = is_proposed ? !cm_chain_is_short(chain) : chain->leaver != 0;
        count_at_both_ends(
            core, row, joiner, is_move ? CM_RESYNC_MOVE : kind_for(began_with(core, row)),
            is_proposed ? core->now_us : u64_max(book->changed_us, book->jobs.copy.advanced_us));
    }
    cm_topology_weigh(core);
    cm_space_count(core);
}

void cm_resyncs_add(struct cm_core *core, const struct plan_row *row, uint32_t node,
                    enum cm_resync_kind kind)
{
    count_at_both_ends(core, row, node, kind, core->now_us);
    cm_space_claim(core, cm_live(core, node), row->chain);
}

static bool has_room(struct cm_core *core, uint32_t node, enum cm_resync_kind kind)
{
    const struct cm_live *live = cm_live(core, node);
    return live != NULL && live->resyncs[kind].count < core->options.joins_per_node_max;
}

bool cm_resyncs_have_room(struct cm_core *core, const struct plan_row *row)
{
    uint32_t tail = tail_of(row);
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        uint32_t node = core->state->nodes[i]->id;
        enum cm_resync_kind kind = kind_for(cm_rescue_copy(core, node, row->chain));
        if (!cm_row_has_node(row, node) && has_room(core, tail, kind) && has_room(core, node, kind))
            return true;
    }
    return false;
}

/* ---- whether a node can join, and when ---- */

static bool is_heard(const struct cm_live *live, const struct cm_node *node)
{
    return live != NULL && live->was_alive && live->is_reported &&
           live->incarnation == node->incarnation;
}

/* Nobody knows when these end, so the chain does not wait for the node at all (R35, D31). */
static bool is_ruled_out(const struct cm_core *core, const struct plan_row *row,
                         const struct cm_node *node)
{
    uint32_t tail = tail_of(row);
    return node->is_draining ||
           (cm_is_alive(core, node->id) &&
            (cm_link_is_cut(core, tail, node->id) || cm_link_is_remembered(core, tail, node->id)));
}

/* R212: to join a chain that was split without it, a node first copies the child's keys out of its
 * stale replica. A full node cannot, and says so only once it is the joiner. */
static bool cannot_split(const struct cm_core *core, uint32_t chain, const struct cm_live *live)
{
    uint32_t founded = core->state->chains_founded;
    if (!live->is_full || founded == 0 || PLANTED(R212_FULL_NODE_CHOSEN))
        return false;
    for (uint32_t other = chain % founded; other < core->book_count; other += founded) {
        const struct plan_row *child = &core->state->chains[u64_max(chain, other)].active;
        if (other != chain && child->members_count < child->replicas &&
            cm_rescue_is_unsplit(core, live->node, other < chain ? other : chain) &&
            cm_rescue_copy(core, live->node, child->chain) == JOIN_COPY_NONE)
            return true;
    }
    return false;
}

/* R43, R62, R144 */
static bool is_barred(const struct cm_core *core, const struct plan_row *row, uint32_t node)
{
    const struct cm_live *live = map_get(&core->lives, node);
    return (live != NULL && (cm_disk_is_bad(core, live) || cannot_split(core, row->chain, live))) ||
           cm_rescue_blocks(core, node, row->chain) || cm_corruption_spares(core, row->chain, node);
}

bool cm_joiners_admits(const struct cm_core *core, const struct plan_row *row, uint32_t node)
{
    const struct cm_node *known = cm_state_node(core->state, node);
    const struct cm_live *live = map_get(&core->lives, node);
    return known != NULL && is_heard(live, known) && !is_ruled_out(core, row, known) &&
           !is_barred(core, row, node) && core->now_us >= live->readmit_us;
}

/* A node may be about to report if this leader is new, or if a node of its host has just started.
 */
static uint64_t starting_until_us(const struct cm_core *core, const struct cm_node *node)
{
    const struct cm_live *own = map_get(&core->lives, node->id);
    uint64_t since_us = own == NULL || own->was_alive || own->beat_us == 0 ? core->since_us : 0;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *other = core->state->nodes[i];
        const struct cm_live *live = map_get(&core->lives, other->id);
        if (live != NULL && live->was_alive && live->alive_since_us > since_us &&
            slice_equal(cm_topology_host(core, other), cm_topology_host(core, node)))
            since_us = live->alive_since_us;
    }
    return since_us == 0 ? 0 : since_us + soon_us(core);
}

/* 0 if this end has room for the resync. Otherwise it is waited for while its resyncs advance. */
static uint64_t busy_until_us(const struct cm_core *core, const struct plan_row *row, uint32_t end,
                              enum cm_resync_kind kind)
{
    const struct cm_live *live = map_get(&core->lives, end);
    bool has_own =
        end == tail_of(row) && row->joiner.node != 0 && kind_for(began_with(core, row)) == kind;
    if (live == NULL || live->resyncs[kind].count < core->options.joins_per_node_max + has_own)
        return 0;
    return live->resyncs[kind].advanced_us + u64_max(cm_replace_after_us(core), soon_us(core));
}

/* Leaves `entry` away unless the node is ready or busy. */
static void find_state(const struct cm_core *core, const struct plan_row *row,
                       const struct cm_node *node, struct join_node *entry)
{
    const struct cm_live *live = map_get(&core->lives, node->id);
    if (is_barred(core, row, node->id))
        return;
    uint64_t until_us = is_heard(live, node) ? live->readmit_us : starting_until_us(core, node);
    if (until_us > core->now_us + soon_us(core))
        return;
    if (until_us <= core->now_us) {
        if (!is_heard(live, node))
            return;
        enum cm_resync_kind kind = kind_for(entry->copy);
        until_us = u64_max(busy_until_us(core, row, tail_of(row), kind),
                           busy_until_us(core, row, node->id, kind));
        entry->is_queued = until_us != 0;
    }
    entry->state = until_us == 0 ? JOIN_READY : JOIN_BUSY;
    entry->until_us = until_us;
}

/* ---- what it has, and what it has space for ---- */

/* A former member is believed to have its replica until it reports. What it reports after a split,
 * or after an interrupted resync, is a part that lacks little. */
static enum join_copy find_copy(const struct cm_core *core, const struct plan_row *row,
                                const struct cm_node *node, bool has_served)
{
    if (!is_heard(map_get(&core->lives, node->id), node))
        return has_served ? JOIN_COPY_CURRENT : JOIN_COPY_NONE;
    enum join_copy copy = cm_rescue_copy(core, node->id, row->chain);
    if (!has_served || copy >= JOIN_COPY_COMPLETE)
        return copy;
    return copy == JOIN_COPY_PART && row->members_count < row->write_floor ? JOIN_COPY_COMPLETE
                                                                           : JOIN_COPY_PART;
}

/* A chain below its write floor refuses puts until it is repaired, so clients gain from giving it
 * half of their space. A node that has a copy needs space only for the difference. */
static enum join_space find_space(const struct cm_core *core, const struct plan_row *row,
                                  uint32_t node)
{
    const struct cm_live *live = map_get(&core->lives, node);
    uint32_t percent = row->members_count < row->write_floor ? (CM_SPACE_REPAIR_PERCENT + 100) / 2
                                                             : CM_SPACE_REPAIR_PERCENT;
    if (cm_space_is_limited(core, live) && live->is_full)
        return JOIN_SPACE_FULL;
    if (node == row->joiner.node)
        return cm_space_is_overfilled(core, live, percent) ? JOIN_SPACE_OVER : JOIN_SPACE_FITS;
    bool has_copy = live != NULL && live->old_copies > 0 &&
                    cm_rescue_copy(core, node, row->chain) != JOIN_COPY_NONE;
    uint64_t bytes = has_copy ? 1 : cm_space_chain_bytes(core, row->chain);
    return cm_space_spare_bytes(core, live, percent) < bytes ? JOIN_SPACE_OVER : JOIN_SPACE_FITS;
}

static bool is_crowded(const struct cm_core *core, const struct plan_row *row)
{
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct cm_live *live = map_get(&core->lives, row->members[i].node);
        if (live != NULL && cm_space_used_percent(live) >= CM_SPACE_WARN_PERCENT)
            return true;
    }
    return false;
}

/* ---- the table ---- */

static struct join_node entry_of(const struct cm_core *core, const struct plan_row *row,
                                 const struct cm_node *node)
{
    const struct cm_live *live = map_get(&core->lives, node->id);
    struct cm_absence absence = cm_absence_of(core, row, node);
    struct join_node entry = {
        .node = node->id,
        .state = JOIN_AWAY,
        .until_us = absence.until_us,
        .is_former = absence.is_former,
        .copy = find_copy(core, row, node, absence.has_served),
        .position = cm_rescue_position(core, node, row->chain),
        .space = find_space(core, row, node->id),
        /* A node that has restarted is in no chain yet, but will take its stale replicas back. */
        .load = live == NULL ? 0 : live->load + live->old_copies,
    };
    if (node->id == row->joiner.node) {
        entry.state = JOIN_READY;
        entry.copy = began_with(core, row);
    } else {
        find_state(core, row, node, &entry);
    }
    return entry;
}

struct join_decision cm_joiners_plan(const struct cm_core *core, const struct plan_row *row)
{
    const struct cm_state *state = core->state;
    if (row->members_count >= row->replicas)
        return (struct join_decision){.kind = JOIN_NOBODY};
    struct pl_node members[BOUND_CHAIN_MEMBERS];
    uint32_t members_count = cm_topology_members(core, row, members);
    struct join_node nodes[BOUND_NODES];
    struct join_input input = {.now_us = core->now_us,
                               .members = row->members_count,
                               .replicas = row->replicas,
                               .write_floor = row->write_floor,
                               .is_crowded = is_crowded(core, row),
                               .nodes = nodes};
    for (uint32_t i = 0; i < state->node_count; i++) {
        /* Each chain begins with another node, so that ties are spread. */
        const struct cm_node *node = state->nodes[(i + row->chain) % state->node_count];
        struct pl_node placed = cm_topology_node(core, node);
        bool is_joiner = node->id == row->joiner.node;
        if (!is_joiner &&
            (placed.weight == 0 || cm_row_has_node(row, node->id) || is_ruled_out(core, row, node)))
            continue;
        struct join_node *entry = &nodes[input.nodes_count++];
        *entry = entry_of(core, row, node);
        entry->shared = pl_shared_rank(&placed, members, members_count);
        entry->weight = placed.weight > 0 ? placed.weight : 1;
        input.joiner = is_joiner ? entry : input.joiner;
    }
    return join_plan(&input);
}

/* ---- what follows ---- */

void cm_joiners_started(struct cm_core *core, const struct plan_row *row, enum join_copy copy)
{
    core->books[row->chain].joiner_copy = copy;
    cm_resyncs_add(core, row, row->joiner.node, kind_for(copy));
}

/* A chain that has filled its joiner is larger than assumed, and must not fill one disk after the
 * other. If its own disks are nearly full too, the growth was more likely the work of clients. */
bool cm_joiners_cancelled(struct cm_core *core, const struct plan_row *row)
{
    uint64_t copied = cm_space_copied_bytes(core, row);
    bool lacks_space = find_space(core, row, row->joiner.node) != JOIN_SPACE_FITS;
    if (copied > 0 && lacks_space)
        cm_space_assume_bytes(core, row->chain, is_crowded(core, row) ? copied : 2 * copied);
    return lacks_space || cm_rescue_blocks(core, row->joiner.node, row->chain);
}
