#include "config_master/core/coding/lifecycle.h"

#include "base/features.h"
#include "base/planted.h"
#include "config_master/core/coding/survey.h"
#include "config_master/core/leader/disks.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/retired/need.h"
#include "config_master/core/state/bucket_snapshots.h"

enum {
    SLOTS_PER_NODE = 16, /* of each shape: that many nodes can share the rebuild of one (D128) */
    GROUPS_PER_SHAPE_MAX = BOUND_CODING_GROUPS / 4,
    CLOSE_ABOVE_MEAN_PERCENT = 5,
    REOPEN_BELOW_PERCENT = 2,
};

/* Coding frees more space than it takes, so it goes on in a cluster that is evenly full. */
static bool takes_stripes(const struct cm_core *core, const struct cm_coding_node *node,
                          bool is_taking)
{
    uint32_t percent = cm_space_used_percent(node->live) + (is_taking ? 0 : REOPEN_BELOW_PERCENT);
    return !node->live->is_full &&
           (percent < CM_SPACE_LEAVE_PERCENT ||
            percent < core->coding->used_percent + CLOSE_ABOVE_MEAN_PERCENT);
}

/* More than m slots are on disks that were replaced or removed. */
static bool is_beyond_repair(const struct cm_group_facts *facts)
{
    uint32_t left = 0;
    for (uint32_t i = 0; i < cm_shape_width(facts->group->shape); i++) {
        const struct cm_slot_facts *slot = &facts->slots[i];
        left += (facts->group->slots[i].is_complete ? slot->holder : slot->outgoing) != NULL;
    }
    return left < facts->group->shape.k;
}

static bool is_wanted(const struct cm_core *core, const struct cm_group_facts *facts)
{
    return cm_shapes_have(&core->coding->shapes, facts->group->shape) && !is_beyond_repair(facts);
}

static bool should_be_open(const struct cm_core *core, const struct cm_group_facts *facts)
{
    bool is_open = facts->group->state == WIRE_GROUP_OPEN;
    if (!is_wanted(core, facts) || facts->is_exposed)
        return false;
    /* It takes no stripes anyway, and a new epoch would interrupt its rebuild. */
    if (!cm_group_is_complete(facts->group))
        return is_open;
    for (uint32_t i = 0; i < cm_shape_width(facts->group->shape); i++) {
        const struct cm_coding_node *holder = facts->slots[i].holder;
        bool is_heard = holder != NULL && holder->report != NULL;
        if (is_heard ? !takes_stripes(core, holder, is_open) : !is_open)
            return false;
    }
    return true;
}

/* R113: both the chains and the holders have to say so. A holder that is empty in the closed epoch
 * also ends every attempt in progress, because an attempt needs all holders. */
static bool is_unused(const struct cm_core *core, const struct cm_group_facts *facts)
{
    if (!core->coding->is_usage_known || facts->is_used)
        return false;
    uint32_t unknown = 0;
    for (uint32_t i = 0; i < cm_shape_width(facts->group->shape); i++) {
        const struct cm_slot_facts *slot = &facts->slots[i];
        const struct wire_slot_report *report = cm_slot_report(facts, i);
        if (!cm_holder_runs(slot->holder))
            unknown += slot->holder != NULL || slot->outgoing != NULL;
        else if (report == NULL || (report->bytes > 0 && !PLANTED(R113_RETIRED_IN_USE)))
            return false;
        else
            unknown += slot->outgoing != NULL;
    }
    return unknown < facts->group->shape.k;
}

/* R112: below FEATURES_RETIRED, a mark in the map stands for the orders to all former holders. */
static bool should_be_whole(const struct cm_core *core, const struct cm_group *group)
{
    if (core->state->features >= FEATURES_RETIRED)
        return false;
    enum cm_need need = cm_retired_need(core, WIRE_RETIRED_SLOT, group->id, NULL);
    return group->is_whole ? need != CM_NEED_REPAIR : need == CM_NEED_NONE;
}

bool cm_group_advance(struct cm_core *core, struct cm_group_book *book, struct cm_group *next)
{
    const struct cm_group_facts *facts = &book->facts;
    for (uint32_t i = 0; i < cm_shape_width(next->shape); i++)
        if (facts->slots[i].is_wanted_back)
            book->wanted_back_us = core->now_us;
    enum wire_group_state state = should_be_open(core, facts) ? WIRE_GROUP_OPEN : WIRE_GROUP_CLOSED;
    if (next->state == WIRE_GROUP_CLOSED && !is_wanted(core, facts) && is_unused(core, facts))
        state = WIRE_GROUP_RETIRED;
    if (state != next->state) {
        next->state = state;
        next->epoch++;
        return true;
    }
    next->is_whole = should_be_whole(core, facts->group);
    return next->is_whole != facts->group->is_whole;
}

/* A rebuild or move that a lost stripe holds up may never end (R105), and until it does the group
 * takes no stripes. */
static bool is_stuck(const struct cm_group_facts *facts)
{
    return facts->margin < 0 && !cm_group_is_complete(facts->group);
}

uint32_t cm_groups_missing(const struct cm_core *core, struct cm_shape shape, bool is_balanced)
{
    const struct cm_coding *coding = core->coding;
    uint32_t nodes = 0;
    for (uint32_t i = 0; i < coding->holders.count; i++)
        nodes += cm_holder_is_fit(core, coding->by_position[i]);
    uint32_t each =
        core->options.slots_per_node != 0 ? core->options.slots_per_node : SLOTS_PER_NODE;
    uint32_t wanted = (nodes * each + cm_shape_width(shape) - 1) / cm_shape_width(shape);
    wanted = wanted < GROUPS_PER_SHAPE_MAX ? wanted : GROUPS_PER_SHAPE_MAX;
    uint32_t count = 0;
    uint32_t stuck = 0;
    bool has_open = false;
    for (uint32_t i = 0; i < coding->group_count; i++) {
        const struct cm_group_facts *facts = &coding->by_margin[i]->facts;
        if (!cm_shape_equal(facts->group->shape, shape) || is_beyond_repair(facts))
            continue;
        count++;
        if (is_stuck(facts))
            stuck++;
        else if (facts->group->state == WIRE_GROUP_OPEN || facts->is_changed)
            has_open = true;
    }
    if (count < wanted && (count == 0 || is_balanced))
        return wanted - count;
    return !has_open && count - stuck < 2 * wanted ? 1 : 0;
}

bool cm_group_create(struct cm_core *core, struct cm_shape shape, struct cm_group *ret_group)
{
    struct cm_coding *coding = core->coding;
    for (uint32_t i = 0; i < coding->holders.count; i++) {
        const struct cm_coding_node *node = coding->by_position[i];
        node->holder->is_eligible =
            cm_holder_is_fit(core, node) && takes_stripes(core, node, false);
        node->holder->lacks_space = node->holder->is_busy = false;
    }
    struct pl_group members = {.m = shape.m};
    if (!pl_group_fill(&coding->holders, &members, cm_shape_width(shape), coding->growth,
                       core->state->applied + coding->proposals))
        return false;
    *ret_group = (struct cm_group){.epoch = 1,
                                   .shape = shape,
                                   .state = WIRE_GROUP_OPEN,
                                   .is_whole = core->state->features < FEATURES_RETIRED};
    for (uint32_t i = 0; i < members.count; i++) {
        const struct cm_coding_node *node =
            coding->by_position[members.members[i] - coding->holders.items];
        node->holder->load += coding->growth;
        ret_group->slots[i] = (struct wire_group_slot){
            .node = node->node->id, .disk = node->node->disk, .since = 1, .is_complete = true};
    }
    return true;
}

/* The other slots stay vacant until their holders report them. */
bool cm_group_adopt(const struct cm_core *core, struct cm_group *ret_group)
{
    const struct cm_state *state = core->state;
    for (uint32_t i = 0; state->founding != 0 && i < state->node_count; i++) {
        const struct cm_coding_node *node = core->coding->by_position[i];
        for (uint32_t j = 0; node->report != NULL && j < node->report->slots_count; j++) {
            const struct wire_slot_report *report = &node->report->slots[j];
            const struct cm_shape shape = {report->k, report->m};
            if (report->bytes == 0 || !cm_snapshot_is_in_gap(state, report->group) ||
                cm_state_group(state, report->group) != NULL || !cm_shape_is_valid(shape) ||
                report->slot >= cm_shape_width(shape))
                continue;
            *ret_group = (struct cm_group){.id = report->group,
                                           .epoch = state->applied,
                                           .shape = shape,
                                           .state = WIRE_GROUP_CLOSED};
            ret_group->slots[report->slot] = (struct wire_group_slot){
                .node = node->node->id, .disk = node->node->disk, .is_complete = true};
            return true;
        }
    }
    return false;
}
