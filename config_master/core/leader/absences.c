#include "config_master/core/leader/absences.h"

#include "base/buf.h"
#include "base/contract.h"
#include "base/features.h"
#include "base/generic/u64.h"
#include "base/planted.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/rescue.h"
#include "config_master/core/leader/topology.h"
#include "config_master/core/state/node_history.h"
#include "config_master/core/state/retired_table.h"
#include "placement/placement.h"

/* The nodes of a host that go down within this time have left together. */
enum { TOGETHER_US = 60000000 };

/* A member of a chain, and when this master saw it leave; 0: it is there. */
struct place {
    struct wire_member member;
    uint64_t left_us;
};

struct cm_absences {
    struct place places[BOUND_CHAIN_MEMBERS];
    uint32_t count;
    bool is_guessed; /* the chain has been under-replicated since this master started */
};

uint64_t cm_replace_after_us(const struct cm_core *core)
{
    uint64_t usual_s = core->options.replace_after_us / 1000000;
    return cm_state_setting(core->state, "replace-after", usual_s) * 1000000;
}

/* An operator who has set `replace-after` has said how long any absence may last. */
static uint64_t return_wait_us(const struct cm_core *core)
{
    uint64_t most_s = cm_state_setting(core->state, "replace-after", UINT32_MAX);
    return u64_min(core->options.return_wait_us, most_s * 1000000);
}

/* ---- who left, and when ---- */

static void add_place(struct cm_absences *absences, struct place place)
{
    if (absences->count < ARRAY_COUNT(absences->places))
        absences->places[absences->count++] = place;
}

/* The places of members that are there, and of those that are missed. */
static void note_row(struct cm_core *core, const struct plan_row *row)
{
    struct cm_absences *absences = &core->absences[row->chain];
    const struct cm_absences before = *absences;
    bool is_whole = row->members_count >= row->replicas;
    absences->count = 0;
    absences->is_guessed = before.is_guessed && !is_whole;
    for (uint32_t i = 0; i < row->members_count; i++)
        add_place(absences, (struct place){.member = row->members[i]});
    for (uint32_t i = 0; i < before.count; i++) {
        struct place place = before.places[i];
        if (place.left_us == 0)
            place.left_us = core->now_us;
        if (!is_whole && !cm_row_has_node(row, place.member.node))
            add_place(absences, place);
    }
}

void cm_absences_node_changed(struct cm_core *core, const struct cm_node *node)
{
    struct cm_live *live = node->state == WIRE_NODE_ALIVE ? NULL : cm_live_add(core, node->id);
    if (live != NULL)
        live->down_us = core->now_us;
}

/* Who left before this master started is not written down. It may be any node for which the chain
 * is listed as retired (R146), on its present disk or a replaced one. Below that feature level, it
 * may be any node that is down and has left some chain. The joiner is on no list. */
static void guess_places(struct cm_core *core, const struct plan_row *row)
{
    const struct cm_state *state = core->state;
    const struct wire_retired name = {.kind = WIRE_RETIRED_REPLICA, .subject = row->chain};
    core->absences[row->chain].is_guessed = true;
    for (uint32_t i = 0; i < state->node_count; i++) {
        const struct cm_node *node = state->nodes[i];
        bool has_copy = state->features >= FEATURES_RETIRED
                            ? cm_retired_find(cm_retired_disk(state, node), &name) != NULL
                            : node->fence_version != 0 && node->state != WIRE_NODE_ALIVE;
        bool is_former = has_copy || node->id == row->joiner.node;
        for (uint32_t k = 0; k < state->retired_copies.count && !is_former; k++) {
            const struct cm_retired_disk *disk = &state->retired_copies.disks[k];
            is_former = disk->node == node->id && cm_retired_find(disk, &name) != NULL;
        }
        if (is_former && !cm_row_has_node(row, node->id))
            add_place(&core->absences[row->chain],
                      (struct place){{node->id, has_copy ? node->incarnation : 0}, core->now_us});
    }
}

void cm_absences_reset(struct cm_core *core, bool is_founding)
{
    for (uint32_t i = 0; i < core->state->node_count && !is_founding; i++)
        cm_absences_node_changed(core, core->state->nodes[i]);
    mem_free(core->absences);
    core->absence_count = core->state->chain_count;
    core->absences = mem_calloc(core->state->chain_capacity + 1u, sizeof *core->absences);
    for (uint32_t i = 0; i < core->absence_count; i++) {
        const struct plan_row *row = &core->state->chains[i].active;
        note_row(core, row);
        if (row->members_count < row->replicas && !is_founding)
            guess_places(core, row);
    }
}

void cm_absences_grow(struct cm_core *core)
{
    const struct cm_state *state = core->state;
    core->absences =
        mem_realloc(core->absences, (state->chain_capacity + 1u) * sizeof *core->absences);
    /* A new chain misses whom its parent misses. */
    for (uint32_t i = core->absence_count; i < state->chain_count; i++)
        core->absences[i] = core->absences[pl_split_parent(state->chains_founded, i)];
    core->absence_count = state->chain_count;
}

void cm_absences_row_changed(struct cm_core *core, uint32_t chain)
{
    PRE(core->absence_count == core->state->chain_count);
    note_row(core, &core->state->chains[chain].active);
}

/* ---- maintenance ---- */

void cm_absences_maintained(struct cm_core *core, uint32_t id)
{
    const struct cm_node *node = cm_state_node(core->state, id);
    struct cm_live *live = cm_live_add(core, id);
    if (live != NULL && node != NULL)
        live->maintenance_end_us =
            node->maintenance_s == 0 ? 0 : core->now_us + node->maintenance_s * 1000000ull;
}

void cm_absences_maintenance_proposed(struct cm_core *core, uint32_t id)
{
    struct cm_live *live = cm_live(core, id);
    if (live != NULL)
        live->maintenance_due_us = core->now_us + core->options.lease_us; /* or it got lost */
}

uint64_t cm_maintenance_end_us(const struct cm_core *core, const struct cm_node *node)
{
    const struct cm_live *live = map_get(&core->lives, node->id);
    if (node->maintenance_s == 0)
        return 0;
    return live != NULL && live->maintenance_end_us != 0
               ? live->maintenance_end_us
               : core->now_us + node->maintenance_s * 1000000ull;
}

/* What is left is written down now and then: a master that starts later counts from there. */
static void count_down(struct cm_core *core, const struct cm_node *node)
{
    struct cm_live *live = node->maintenance_s == 0 ? NULL : cm_live_add(core, node->id);
    if (live == NULL)
        return;
    if (live->maintenance_end_us == 0)
        cm_absences_maintained(core, node->id);
    uint64_t end_us = live->maintenance_end_us;
    uint64_t left_s = core->now_us >= end_us ? 0 : (end_us - core->now_us) / 1000000;
    if ((left_s > 0 && (left_s < 60 || left_s > node->maintenance_s / 4 * 3)) ||
        core->now_us < live->maintenance_due_us)
        return;
    cm_absences_maintenance_proposed(core, node->id);
    struct cm_item item = {.kind = CM_ITEM_NODE_MAINTENANCE};
    item.u.node_maintenance.node = node->id;
    item.u.node_maintenance.seconds = (uint32_t)left_s;
    cm_propose_item(core, &item);
}

/* ---- nodes that are expected back (R156) ---- */

uint64_t cm_return_end_us(const struct cm_core *core, const struct cm_node *node)
{
    const struct cm_live *live = map_get(&core->lives, node->id);
    bool is_expected = node->state != WIRE_NODE_ALIVE && (node->expected == CM_RETURN_WITH_HOST ||
                                                          node->expected == CM_RETURN_AFTER_STOP);
    return is_expected && live != NULL && !node->is_draining && !PLANTED(R156_NOBODY_EXPECTED)
               ? live->down_us + return_wait_us(core)
               : 0;
}

/* One node alone says nothing about its host: its disk may have failed. And if the only host has
 * left, nothing is there to rebuild on, so a node that it returns without has failed. */
static bool has_left_with_host(const struct cm_core *core, const struct cm_node *node,
                               uint64_t down_us)
{
    struct slice host = cm_topology_host(core, node);
    bool has_company = false;
    bool has_other_host = false;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *other = core->state->nodes[i];
        const struct cm_live *live = map_get(&core->lives, other->id);
        if (!slice_equal(cm_topology_host(core, other), host))
            has_other_host = true;
        else if (other->state == WIRE_NODE_ALIVE)
            return false;
        else if (other != node && live != NULL &&
                 u64_max(live->down_us, down_us) - u64_min(live->down_us, down_us) <= TOGETHER_US)
            has_company = true;
    }
    return has_company && has_other_host;
}

static enum cm_return judge_return(const struct cm_core *core, const struct cm_node *node,
                                   const struct cm_live *live)
{
    /* The end is recorded, because a master that starts later would wait again. */
    if (core->now_us >= live->down_us + return_wait_us(core))
        return node->expected == CM_RETURN_UNKNOWN ? CM_RETURN_UNKNOWN : CM_RETURN_GIVEN_UP;
    if (live->stopped == node->incarnation)
        return CM_RETURN_AFTER_STOP;
    return node->expected == CM_RETURN_UNKNOWN && has_left_with_host(core, node, live->down_us)
               ? CM_RETURN_WITH_HOST
               : node->expected;
}

/* During a planned stop, absence is no failure anyway (R49). */
static void record_return(struct cm_core *core, const struct cm_node *node)
{
    struct cm_live *live = node->state == WIRE_NODE_ALIVE ? NULL : cm_live(core, node->id);
    if (live == NULL || core->now_us < live->return_due_us ||
        core->state->features < FEATURES_EXPECTED_NODES ||
        cm_stop_state(core->state) != WIRE_STOP_NONE)
        return;
    struct cm_item item = {.kind = CM_ITEM_NODE_RETURN};
    item.u.node_return.node = node->id;
    item.u.node_return.incarnation = node->incarnation;
    item.u.node_return.expected = judge_return(core, node, live);
    if (item.u.node_return.expected <= node->expected)
        return;
    live->return_due_us = core->now_us + core->options.lease_us; /* or it got lost */
    cm_propose_item(core, &item);
}

void cm_absences_tick(struct cm_core *core)
{
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        count_down(core, core->state->nodes[i]);
        record_return(core, core->state->nodes[i]);
    }
}

/* ---- how long a node is waited for ---- */

uint64_t cm_expected_until_us(const struct cm_core *core, const struct cm_node *node)
{
    return u64_max(cm_maintenance_end_us(core, node), cm_return_end_us(core, node));
}

uint64_t cm_awaited_until_us(const struct cm_core *core, const struct cm_node *node,
                             uint64_t since_us, bool is_urgent)
{
    uint64_t patience_us = cm_replace_after_us(core);
    if (is_urgent)
        patience_us = u64_min(patience_us, core->options.last_copies_us);
    return u64_max(since_us + patience_us, cm_expected_until_us(core, node));
}

struct cm_absence cm_absence_of(const struct cm_core *core, const struct plan_row *row,
                                const struct cm_node *node)
{
    const struct cm_absences *absences = &core->absences[row->chain];
    /* A node that registered later, after it was removed, is a stranger. */
    bool is_new = node->history.registered_index > core->state->chains[row->chain].shrunk_index;
    for (uint32_t i = 0; i < absences->count && !is_new; i++) {
        const struct place *place = &absences->places[i];
        if (place->member.node != node->id)
            continue;
        bool has_served = cm_history_is_same_disk(node, place->member.incarnation);
        bool is_awaited = has_served && core->state->features >= FEATURES_PATIENCE &&
                          !PLANTED(R198_NOBODY_AWAITED);
        return (struct cm_absence){
            .is_former = true,
            .has_served = has_served,
            .until_us = is_awaited ? cm_awaited_until_us(core, node, place->left_us, false) : 0};
    }
    /* Masters that were restored have an outdated list, or none. */
    enum join_copy copy = node->id == row->joiner.node ? core->books[row->chain].joiner_copy
                                                       : cm_rescue_copy(core, node->id, row->chain);
    return (struct cm_absence){.is_former = absences->is_guessed && copy >= JOIN_COPY_COMPLETE};
}
