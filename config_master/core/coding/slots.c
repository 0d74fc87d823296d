#include "config_master/core/coding/slots.h"

#include "base/planted.h"
#include "config_master/core/coding/survey.h"
#include "config_master/core/leader/absences.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/state/node_profile.h"

/* For a replaced disk in a cluster that is nearly full: it only gets what it had before. */
enum { OWN_SLOT_FILL_PERCENT = 97 };

/* One slot that is being planned. */
struct plan {
    struct cm_core *core;
    struct cm_group_book *book;
    struct cm_group *next;
    uint32_t index;
    struct wire_group_slot *slot; /* in `next` */
    struct cm_slot_facts *facts;
};

static struct plan plan_of(struct cm_core *core, struct cm_group_book *book, struct cm_group *next,
                           uint32_t index)
{
    return (struct plan){core, book, next, index, &next->slots[index], &book->facts.slots[index]};
}

/* ---- transitions ---- */

static void set_complete(const struct plan *plan)
{
    *plan->slot = (struct wire_group_slot){.node = plan->slot->node,
                                           .disk = plan->slot->disk,
                                           .since = plan->slot->since,
                                           .is_complete = true};
    plan->next->moving &= ~(1U << plan->index);
}

/* `node` is NULL if that disk is not in the cluster. */
static void set_disk(const struct plan *plan, uint32_t id, struct uuid disk,
                     struct cm_coding_node *node)
{
    const struct cm_group_facts *group = &plan->book->facts;
    plan->next->epoch = group->group->epoch + 1;
    plan->next->is_whole = false;
    plan->next->moving &= ~(1U << plan->index);
    plan->slot->node = id;
    plan->slot->disk = disk;
    plan->slot->since = plan->next->epoch;
    plan->slot->is_complete = false;
    if (plan->facts->holder != NULL)
        plan->facts->holder->holder->load -= group->load;
    if (node != NULL)
        node->holder->load += group->load;
    plan->facts->holder = node;
}

static void set_holder(const struct plan *plan, struct cm_coding_node *node)
{
    set_disk(plan, node->node->id, node->node->disk, node);
}

/* A new holder keeps what it has of the slot. */
static uint64_t bytes_kept(const struct plan *plan, const struct cm_coding_node *node)
{
    return node == plan->facts->former ? cm_disk_bytes(plan->facts->former_bytes) : 0;
}

static uint64_t bytes_needed(const struct plan *plan, const struct cm_coding_node *node)
{
    uint64_t kept = bytes_kept(plan, node);
    return kept < plan->book->slot_bytes ? plan->book->slot_bytes - kept : 0;
}

static void assign(const struct plan *plan, struct cm_coding_node *node)
{
    struct wire_group_slot *slot = plan->slot;
    if (slot->is_complete) {
        slot->outgoing = slot->node;
        slot->outgoing_disk = slot->disk;
        slot->is_outgoing_complete = true;
        plan->facts->outgoing = plan->facts->holder;
    }
    set_holder(plan, node);
    node->rebuilds++;
    node->live->space.fragments_incoming += bytes_needed(plan, node);
    node->stale_bytes -= bytes_kept(plan, node);
}

static void move(const struct plan *plan, struct cm_coding_node *node)
{
    plan->facts->holder->stale_bytes += plan->book->slot_bytes;
    assign(plan, node);
    plan->next->moving |= 1U << plan->index;
}

/* ---- candidates ---- */

/* A node with a new disk may take only the slot that its old disk had. */
static bool has_role(const struct plan *plan, const struct cm_coding_node *node)
{
    for (uint32_t i = 0; i < cm_shape_width(plan->next->shape); i++) {
        const struct cm_slot_facts *slot = &plan->book->facts.slots[i];
        if (node == slot->holder || node == slot->outgoing ||
            (i != plan->index && plan->next->slots[i].node == node->node->id))
            return true;
    }
    return false;
}

/* With this slot, the node could not bring back another one that it still stores. */
static bool is_reserved(const struct plan *plan, const struct cm_coding_node *node)
{
    const struct cm_group_facts *group = &plan->book->facts;
    if (group->margin > 0 || node == plan->facts->former)
        return false;
    for (uint32_t i = 0; i < cm_shape_width(plan->next->shape); i++)
        if (node == group->slots[i].former && group->slots[i].source != NULL &&
            !group->slots[i].is_available)
            return true;
    return false;
}

static bool may_take(const struct plan *plan, const struct cm_coding_node *node)
{
    return cm_holder_is_fit(plan->core, node) && !has_role(plan, node) && !is_reserved(plan, node);
}

/* How full a rebuild of this slot may make the node (R157). */
static uint32_t repair_percent(const struct plan *plan, const struct cm_coding_node *node)
{
    uint32_t owner = plan->slot->is_complete ? plan->slot->node : plan->slot->outgoing;
    return node->node->id == owner && plan->core->coding->used_percent >= CM_SPACE_WARN_PERCENT
               ? OWN_SLOT_FILL_PERCENT
               : CM_SPACE_REPAIR_PERCENT;
}

static bool has_space(const struct plan *plan, const struct cm_coding_node *node, uint32_t percent)
{
    return bytes_needed(plan, node) < cm_space_spare_bytes(plan->core, node->live, percent);
}

/* Moves leave half of a node's turns to rebuilds. */
static bool is_busy(const struct plan *plan, const struct cm_coding_node *node, bool is_move)
{
    uint32_t turns = plan->core->options.joins_per_node_max;
    if (is_move)
        turns = (turns + 1) / 2;
    else if (plan->book->facts.margin <= 0)
        turns *= 2;
    return node->rebuilds >= turns || node->report == NULL ||
           plan->core->now_us < node->live->readmit_us;
}

struct choice {
    struct cm_coding_node *node; /* NULL if no node can take the slot */
    uint32_t conflict;
    uint32_t conflict_now; /* of the present holder */
    bool lacks_space;      /* with more space, some other node could */
};

static struct choice choice_of(const struct plan *plan, struct cm_coding_node *node)
{
    const struct pl_holders *holders = &plan->core->coding->holders;
    const struct pl_group others = cm_group_members(&plan->book->facts, plan->index);
    const struct cm_coding_node *now = plan->facts->holder;
    return (struct choice){
        .node = node,
        .conflict = pl_group_conflict(holders, &others, node->holder),
        .conflict_now = now == NULL ? 0 : pl_group_conflict(holders, &others, now->holder),
    };
}

static struct choice choose(const struct plan *plan, bool is_move)
{
    struct cm_coding *coding = plan->core->coding;
    struct pl_holders *holders = &coding->holders;
    bool lacks_space = false;
    for (uint32_t i = 0; i < holders->count; i++) {
        const struct cm_coding_node *node = coding->by_position[i];
        struct pl_holder *holder = node->holder;
        bool fits =
            has_space(plan, node, is_move ? CM_SPACE_FILL_PERCENT : repair_percent(plan, node));
        lacks_space = lacks_space ||
                      (!fits && node->is_running && holder->weight > 0 && !has_role(plan, node));
        holder->is_eligible = fits && may_take(plan, node);
        if (!holder->is_eligible)
            continue;
        holder->lacks_space = !has_space(plan, node, CM_SPACE_FILL_PERCENT);
        holder->is_busy = is_busy(plan, node, is_move);
    }
    const struct pl_group others = cm_group_members(&plan->book->facts, plan->index);
    const struct pl_holder *best =
        pl_group_choose(holders, &others, plan->book->facts.load, plan->next->id);
    return best == NULL ? (struct choice){.lacks_space = lacks_space}
                        : choice_of(plan, coding->by_position[best - holders->items]);
}

/* A move never exposes a group to the loss of a host. */
static struct choice as_move(const struct plan *plan, struct choice choice)
{
    if (choice.conflict >= PL_CONFLICT_HOST_LIMIT && !plan->book->facts.is_exposed)
        choice.node = NULL;
    /* A node in maintenance is about to go down, and its groups were checked without this one. */
    if (choice.node != NULL)
        choice.node->holder->is_busy =
            is_busy(plan, choice.node, true) || choice.node->node->maintenance_s > 0;
    return choice;
}

static struct choice choose_for_move(const struct plan *plan)
{
    return as_move(plan, choose(plan, true));
}

static bool is_ready(struct choice choice)
{
    return choice.node != NULL && !choice.node->holder->is_busy;
}

/* ---- repair ---- */

static bool complete(const struct plan *plan)
{
    const struct wire_slot_report *report = cm_slot_report(&plan->book->facts, plan->index);
    if (plan->slot->is_complete || report == NULL || !report->is_complete)
        return false;
    /* The outgoing holder may have just the fragments that the new one could not get. One that is
     * down is awaited only until other rebuilds need this slot; merge() covers a later return. */
    const struct cm_coding_node *outgoing = plan->facts->outgoing;
    bool is_needed = plan->book->facts.sources < plan->next->shape.k;
    if (report->lacking > 0 && outgoing != NULL && (outgoing->is_running || !is_needed))
        return false;
    set_complete(plan);
    return true;
}

/* Whether the node may go on filling the slot. Without a margin, a drain has to wait: the node may
 * have the fragments that a stripe cannot do without (see merge()). */
static bool may_fill(const struct plan *plan, const struct cm_coding_node *node)
{
    return cm_holder_is_fit(plan->core, node) ||
           (plan->book->facts.margin <= 0 && cm_holder_runs(node) && node->node->is_draining &&
            !node->live->is_full);
}

/* Calls a rebuild off when the failed holder is back, and a move when its target has failed. */
static bool reinstate(const struct plan *plan)
{
    struct cm_coding_node *outgoing = plan->facts->outgoing;
    if (!cm_holder_runs(outgoing))
        return false;
    /* A holder that keeps failing must not keep its replacement from finishing. */
    bool is_leaving = (plan->next->moving >> plan->index & 1) != 0 || outgoing->node->is_draining ||
                      plan->core->now_us < outgoing->live->readmit_us;
    if (is_leaving && may_fill(plan, plan->facts->holder))
        return false;
    set_holder(plan, outgoing);
    set_complete(plan);
    return true;
}

/* When fewer than k slots are left, even an outdated copy of another one brings stripes back. It
 * learns what it lacks by comparing itself with the others, so one of those must be running. A slot
 * of an adopted group is vacant until its holder reports it (R114). */
static bool recall(const struct plan *plan)
{
    const struct cm_slot_facts *facts = plan->facts;
    uint32_t sources = plan->book->facts.sources;
    bool is_needed = plan->slot->node == 0 || (sources > 0 && sources < plan->next->shape.k);
    if (!is_needed || facts->source != NULL || facts->former == NULL ||
        has_role(plan, facts->former))
        return false;
    /* After a power cut, the node with the complete slot may just be slower to start. */
    const struct cm_coding_node *absent = plan->slot->is_complete ? facts->holder : facts->outgoing;
    if (absent != NULL &&
        plan->core->now_us < absent->away_since_us + plan->core->options.last_copies_us)
        return false;
    set_holder(plan, facts->former);
    set_complete(plan);
    return true;
}

/* A former holder may have what the holder lacks and cannot decode. A move to it joins both copies,
 * because a new holder keeps what it has. */
static bool merge(const struct plan *plan)
{
    const struct cm_slot_facts *facts = plan->facts;
    bool is_fit = plan->book->facts.has_lost ? may_fill(plan, facts->former)
                                             : cm_holder_is_fit(plan->core, facts->former);
    if (!plan->slot->is_complete || facts->source == NULL || facts->is_available ||
        plan->book->facts.margin > 0 || !is_fit || has_role(plan, facts->former))
        return false;
    move(plan, facts->former);
    return true;
}

static bool needs_new_holder(const struct plan *plan)
{
    const struct cm_core *core = plan->core;
    const struct cm_coding_node *holder = plan->facts->holder;
    if (holder == NULL)
        return true;
    if (holder->is_running)
        return !plan->slot->is_complete && !may_fill(plan, holder);
    bool lacks_margin = plan->book->facts.margin <= 0 && plan->book->facts.has_data &&
                        cm_stop_state(core->state) == WIRE_STOP_NONE;
    return core->now_us >= cm_awaited_until_us(core, holder->node, holder->away_since_us,
                                               lacks_margin || holder->node->is_draining);
}

/* A slot on a host that has m already is better than none; balancing spreads the group later. */
static bool replace(const struct plan *plan)
{
    if (!needs_new_holder(plan))
        return false;
    struct choice choice = choose(plan, false);
    plan->core->coding->slots_homeless += choice.node == NULL;
    plan->core->coding->slots_without_space += choice.lacks_space;
    if (!is_ready(choice))
        return false;
    assign(plan, choice.node);
    return true;
}

static bool lacks_fragments(const struct cm_group_facts *group)
{
    for (uint32_t i = 0; i < cm_shape_width(group->group->shape); i++)
        if (group->slots[i].source != NULL && !group->slots[i].is_available)
            return true;
    return group->has_lost;
}

/* R157: clients have filled the new holder meanwhile. The outgoing one is still complete, whether
 * it runs or not. If others lack fragments, the new holder may have what a stripe needs. */
static bool call_off(const struct plan *plan)
{
    const struct cm_coding_node *holder = plan->facts->holder;
    if (plan->slot->outgoing == 0 || !cm_holder_runs(holder) ||
        !cm_space_is_overfilled(plan->core, holder->live, repair_percent(plan, holder)) ||
        cm_slot_bytes_left(plan->book, plan->index) == 0 || lacks_fragments(&plan->book->facts))
        return false;
    set_disk(plan, plan->slot->outgoing, plan->slot->outgoing_disk, plan->facts->outgoing);
    set_complete(plan);
    return true;
}

/* Also for a holder that lacks fragments and has no space to rebuild them. */
static bool drain(const struct plan *plan)
{
    const struct cm_coding_node *holder = plan->facts->holder;
    if (!plan->slot->is_complete || !cm_holder_runs(holder))
        return false;
    if (!holder->node->is_draining && (plan->facts->is_available || !holder->live->is_full))
        return false;
    struct choice choice = choose_for_move(plan);
    /* The outgoing holder of another slot can take this one as soon as that slot is complete. */
    plan->core->coding->slots_undrained +=
        choice.node == NULL && holder->node->is_draining && cm_group_is_complete(plan->next);
    if (!is_ready(choice))
        return false;
    move(plan, choice.node);
    return true;
}

bool cm_slots_repair(struct cm_core *core, struct cm_group_book *book, struct cm_group *next)
{
    /* With fewer than k sources nothing can be rebuilt, and only the absent holders can help. */
    bool can_rebuild = book->facts.sources >= next->shape.k || PLANTED(R111_HOLDER_GIVEN_UP);
    bool is_changed = false;
    for (uint32_t i = 0; i < cm_shape_width(next->shape); i++) {
        const struct plan plan = plan_of(core, book, next, i);
        if (complete(&plan) || reinstate(&plan) || recall(&plan) ||
            (can_rebuild && (replace(&plan) || call_off(&plan) || merge(&plan) || drain(&plan))))
            is_changed = true;
    }
    return is_changed;
}

/* ---- balance ---- */

static bool is_too_full(const struct cm_core *core, const struct cm_coding_node *node)
{
    const struct cm_space *space = &node->live->space;
    return cm_space_is_limited(core, node->live) && core->now_us >= space->reclaiming_until_us &&
           space->used >= space->usable * CM_SPACE_LEAVE_PERCENT / 100 + node->stale_bytes;
}

static bool is_worth_moving(const struct plan *plan, struct choice choice)
{
    const struct cm_coding_node *from = plan->facts->holder;
    if (plan->book->slot_bytes > 0 && is_too_full(plan->core, from))
        return true;
    if (choice.conflict != choice.conflict_now)
        return choice.conflict < choice.conflict_now;
    return pl_move_evens_load(from->holder, choice.node->holder, plan->book->facts.load);
}

/* What it stores of other slots that it has lost is either deleted or taken back in its turn. */
static bool has_space_to_return(const struct plan *plan, const struct cm_coding_node *node)
{
    const struct cm_space *space = &node->live->space;
    if (!cm_space_is_limited(plan->core, node->live))
        return true;
    return (bytes_needed(plan, node) == 0 || has_space(plan, node, CM_SPACE_REPAIR_PERCENT)) &&
           space->used + space->incoming + space->fragments_incoming + plan->book->slot_bytes <
               space->usable * CM_SPACE_LEAVE_PERCENT / 100 + node->stale_bytes;
}

/* The former holder, if it has most of the slot. It passes the same test as any other target, so
 * the slots that balancing has moved away stay away. */
static struct choice choose_former(const struct plan *plan)
{
    struct cm_coding_node *former = plan->facts->former;
    if (former == NULL || !plan->slot->is_complete || !plan->facts->is_available ||
        plan->book->facts.margin < 0 || plan->facts->holder->holder->weight == 0 ||
        2 * bytes_needed(plan, former) >= plan->book->slot_bytes || !may_take(plan, former) ||
        !has_space_to_return(plan, former))
        return (struct choice){0};
    struct choice choice = as_move(plan, choice_of(plan, former));
    return choice.node != NULL && is_worth_moving(plan, choice) ? choice : (struct choice){0};
}

bool cm_slots_find_returns(struct cm_core *core, struct cm_group_book *book)
{
    struct cm_group next = *book->facts.group;
    bool is_wanted = false;
    for (uint32_t i = 0; i < cm_shape_width(next.shape); i++) {
        const struct plan plan = plan_of(core, book, &next, i);
        plan.facts->is_wanted_back = choose_former(&plan).node != NULL;
        is_wanted = is_wanted || plan.facts->is_wanted_back;
    }
    return is_wanted;
}

bool cm_slots_give_back(struct cm_core *core, struct cm_group_book *book, struct cm_group *next)
{
    bool is_changed = false;
    for (uint32_t i = 0; i < cm_shape_width(next->shape); i++) {
        const struct plan plan = plan_of(core, book, next, i);
        struct choice choice = choose_former(&plan);
        if (!is_ready(choice))
            continue;
        move(&plan, choice.node);
        is_changed = true;
    }
    return is_changed;
}

bool cm_slots_balance(struct cm_core *core, struct cm_group_book *book, struct cm_group *next)
{
    if (book->unsound_us == core->now_us || book->facts.load == 0)
        return false;
    struct plan best = {0};
    struct cm_coding_node *target = NULL;
    uint64_t highest = 0;
    for (uint32_t i = 0; i < cm_shape_width(next->shape); i++) {
        const struct plan plan = plan_of(core, book, next, i);
        const struct pl_holder *from = plan.facts->holder->holder;
        if (from->weight == 0 || from->load / from->weight < highest)
            continue;
        struct choice choice = choose_for_move(&plan);
        if (is_ready(choice) && is_worth_moving(&plan, choice)) {
            best = plan;
            target = choice.node;
            highest = from->load / from->weight;
        }
    }
    if (target != NULL)
        move(&best, target);
    return target != NULL;
}
