/* The inputs of chain_plan for chains of 1 to 5 members, on a grid.
 *
 * Varied, all combinations: the length; the wanted length (3, and the largest); for each member one
 * of six states (alive, suspect, proven dead, returned empty, half copied, with the chain on its
 * disk); the joiner (none, copying, synced, synced in an older epoch, dead); the freeze (no,
 * pending, drained, abandoned, for a stop that is done, to be split, split); the decided row (none,
 * each proper subset that may remain, each restart); whether the grace of R33 is over, whether
 * there are candidates, whether a slow joiner is to be cancelled. For chains that are two shorter
 * than the longest also: who is to be evicted (nobody, each member, the joiner), and settings that
 * differ from the row (none, write floor, any-replica flag, replicas). For chains that are one
 * shorter also: whose rows are damaged.
 *
 * Not varied here: bad links. Every set of cut links among four members and a joiner is in
 * tests/unit/config_master/plan/plan_enumerate.c, remembered ones are single cases in plan_next.c.
 * Orders: one, the reverse. Candidates: nobody, or everybody in the order of their numbers.
 *
 * Left out by symmetry: members are numbered in chain order. The planner compares node numbers for
 * equality alone, so renaming the nodes renames the step. cancel_joiner is varied only where there
 * is a joiner: it is not read elsewhere. */
#include "tests/model/plan.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/contract.h"
#include "config_master/plan/chain_plan.h"
#include "config_master/plan/validate.h"

enum state { ALIVE, SUSPECT, DEAD, BACK_EMPTY, BACK_SYNCING, BACK_HOLDS, STATES };
enum joiner {
    JOINER_NONE,
    JOINER_COPYING,
    JOINER_SYNCED,
    JOINER_SYNCED_BEFORE,
    JOINER_DEAD,
    JOINERS
};
enum freeze {
    FREEZE_NO,
    FREEZE_PENDING,
    FREEZE_DRAINED,
    FREEZE_ABANDONED,
    FREEZE_ENDED,
    FREEZE_WANTED_FOR_SPLIT, /* not frozen yet: the members have prepared the new chain's half */
    FREEZE_FOR_SPLIT,        /* all that live have shown the same halves */
    FREEZES
};
enum settings {
    SETTINGS_SAME,
    SETTINGS_WRITE_FLOOR,
    SETTINGS_ANY_REPLICA,
    SETTINGS_REPLICAS,
    SETTINGS
};
/* R39: who has found damage in its rows, and who has proven its own. */
enum damage {
    DAMAGE_NONE,
    DAMAGE_HEAD,        /* nobody has proven anything */
    DAMAGE_HEAD_PROVEN, /* the head is damaged, the tail whole */
    DAMAGE_TAIL_PROVEN, /* the tail is damaged, the head whole */
    DAMAGE_ALL,
    DAMAGES
};
enum { NODES_MAX = PLAN_MEMBERS_MAX + 2, EPOCH = 7, FAIR_STEPS_MAX = 32 };

struct input {
    struct plan_row active;
    struct plan_row decided;
    struct plan_node nodes[NODES_MAX];
    uint32_t candidates[NODES_MAX];
    uint32_t order[BOUND_CHAIN_MEMBERS];
    struct plan_input input;
    struct plan_step step;
};

/* One point of the enumeration. */
struct point {
    uint32_t length;
    uint32_t replicas;
    uint32_t states;
    unsigned joiner;
    unsigned freeze;
    unsigned options; /* 1 grace over, 2 candidates, 4 cancel the joiner */
    uint32_t decide;
    uint32_t evict; /* 0: nobody */
    unsigned settings;
    unsigned damage;
};

static struct input f;
static struct point at;
static struct plan_result *result;
static uint32_t longest;
static bool is_point; /* set by decide(): there is such an input */

static void fail(const char *why)
{
    result->is_violated = true;
    (void)snprintf(result->why, sizeof result->why,
                   "%s (length %u replicas %u states %u joiner %u freeze %u options %u decide %u "
                   "evict %u settings %u damage %u, step %s)",
                   why, at.length, at.replicas, at.states, at.joiner, at.freeze, at.options,
                   at.decide, at.evict, at.settings, at.damage, plan_kind_name(f.step.kind));
}

static void expect(bool is_met, const char *what)
{
    if (!is_met && !result->is_violated)
        fail(what);
}

static struct wire_member first_life(uint32_t node)
{
    return (struct wire_member){node, 10u * node};
}

static struct wire_member second_life(uint32_t node)
{
    return (struct wire_member){node, 10u * node + 1};
}

static void set_node(uint32_t node, enum state state)
{
    bool is_back = state >= BACK_EMPTY;
    f.nodes[node - 1] = (struct plan_node){
        .node = node,
        .incarnation = is_back ? second_life(node).incarnation : first_life(node).incarnation,
        .is_alive = is_back || state == ALIVE,
        .holds = state == BACK_HOLDS,
        .is_syncing = state == BACK_SYNCING,
        .has_told = is_back,
        .dead_through = state == DEAD ? first_life(node).incarnation : 0,
    };
}

static void set_reports(uint64_t synced, uint64_t drained)
{
    f.input.synced = (struct plan_report){f.active.members[f.active.members_count - 1], synced};
    f.input.drained = (struct plan_report){f.active.members[0], drained};
    if (synced == 0)
        f.input.synced = (struct plan_report){{0}, 0};
    if (drained == 0)
        f.input.drained = (struct plan_report){{0}, 0};
}

static void add_candidates(void)
{
    f.input.candidates_count = 0;
    for (uint32_t node = 1; node <= NODES_MAX; node++)
        f.candidates[f.input.candidates_count++] = node;
}

static void begin_row(void)
{
    memset(&f, 0, sizeof f);
    f.active.chain = 3;
    f.active.epoch = EPOCH;
    f.active.members_count = at.length;
    f.active.write_floor = 1;
    f.active.replicas = at.replicas;
    for (uint32_t i = 0; i < at.length; i++)
        f.active.members[i] = first_life(i + 1);
    memcpy(f.active.serving, f.active.members, sizeof f.active.members);
    f.active.serving_count = at.length;
    f.input = (struct plan_input){
        .active = &f.active,
        .nodes = f.nodes,
        .nodes_count = NODES_MAX,
        .candidates = f.candidates,
        .write_floor = 1,
        .replicas = at.replicas,
        .grace_is_over = (at.options & 1u) != 0,
        .cancel_joiner = (at.options & 4u) != 0,
        .evict = at.evict,
    };
    if (at.settings == SETTINGS_WRITE_FLOOR)
        f.input.write_floor = 2;
    f.input.any_replica = at.settings == SETTINGS_ANY_REPLICA;
    if (at.settings == SETTINGS_REPLICAS)
        f.active.replicas = at.replicas + 1;
}

static void set_damage(void)
{
    struct plan_node *head = &f.nodes[0];
    struct plan_node *tail = &f.nodes[at.length - 1];
    for (uint32_t i = 0; i < at.length; i++)
        f.nodes[i].is_rotten = at.damage == DAMAGE_ALL;
    if (at.damage == DAMAGE_HEAD || at.damage == DAMAGE_HEAD_PROVEN)
        head->is_rotten = true;
    if (at.damage == DAMAGE_TAIL_PROVEN)
        tail->is_rotten = true;
    if (at.damage == DAMAGE_HEAD_PROVEN)
        tail->is_proven = !tail->is_rotten;
    if (at.damage == DAMAGE_TAIL_PROVEN)
        head->is_proven = !head->is_rotten;
}

/* R50: what living members of the row say when the chain is to be split. */
static void show_halves(void)
{
    for (uint32_t i = 0; i < f.active.members_count; i++) {
        struct plan_node *node = &f.nodes[f.active.members[i].node - 1];
        node->has_twin = f.input.is_splitting && node->is_alive &&
                         node->incarnation == f.active.members[i].incarnation;
        node->halves = node->has_twin && f.active.frozen ? 1 : 0;
    }
}

static void build(void)
{
    begin_row();
    uint32_t states = at.states;
    for (uint32_t node = 1; node <= NODES_MAX; node++) {
        set_node(node, node <= at.length ? (enum state)(states % STATES) : ALIVE);
        states = node <= at.length ? states / STATES : states;
    }
    uint32_t joiner = at.length + 1;
    if (at.joiner != JOINER_NONE)
        f.active.joiner = first_life(joiner);
    if (at.joiner == JOINER_DEAD)
        set_node(joiner, SUSPECT);
    uint64_t synced = at.joiner == JOINER_SYNCED          ? EPOCH
                      : at.joiner == JOINER_SYNCED_BEFORE ? EPOCH - 1
                                                          : 0;
    set_reports(synced, at.freeze == FREEZE_DRAINED || at.freeze == FREEZE_FOR_SPLIT ? EPOCH : 0);
    f.active.frozen = at.freeze != FREEZE_NO && at.freeze != FREEZE_WANTED_FOR_SPLIT;
    f.input.is_splitting = at.freeze >= FREEZE_WANTED_FOR_SPLIT;
    show_halves();
    f.input.has_ended = at.freeze == FREEZE_ENDED;
    for (uint32_t i = 0; i < at.length && f.input.has_ended; i++) /* whoever has it has the end */
        f.nodes[i].history = f.nodes[i].holds || f.nodes[i].is_alive ? 1 : 0;
    if (at.freeze == FREEZE_PENDING || at.freeze == FREEZE_DRAINED) {
        for (uint32_t i = 0; i < at.length; i++)
            f.order[i] = at.length - i;
        f.input.order = f.order;
        f.input.order_count = at.length;
    }
    if ((at.options & 2u) != 0)
        add_candidates();
    set_damage();
}

/* decide 0: none; then each proper subset that remains, as bits; then each restart. False: no more.
 */
static bool decide(void)
{
    uint32_t subsets = (1u << at.length) - 2;
    is_point = true;
    if (at.decide == 0)
        return true;
    uint32_t node = at.decide - subsets;
    bool is_restart = at.decide > subsets;
    if (is_restart && node > at.length)
        return false;
    is_point = !is_restart || f.nodes[node - 1].incarnation == second_life(node).incarnation;
    if (!is_point)
        return true; /* it has not returned: no such input */
    f.decided = f.active;
    f.decided.epoch = EPOCH + 1;
    f.decided.frozen = false;
    f.decided.members_count = 0;
    memset(f.decided.members, 0, sizeof f.decided.members);
    for (uint32_t i = 0; i < at.length && !is_restart; i++)
        if ((at.decide >> i & 1u) != 0)
            f.decided.members[f.decided.members_count++] = f.active.members[i];
    if (is_restart) {
        f.decided.joiner = (struct wire_member){0, 0};
        f.decided.members[f.decided.members_count++] = second_life(node);
    }
    f.input.decided = &f.decided;
    return true;
}

static uint32_t alive_in(const struct plan_row *row)
{
    uint32_t alive = 0;
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct plan_node *node = &f.nodes[row->members[i].node - 1];
        alive += node->is_alive && node->incarnation == row->members[i].incarnation ? 1u : 0u;
    }
    return alive;
}

static uint32_t returned(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < f.active.members_count; i++)
        count += f.nodes[f.active.members[i].node - 1].holds ? 1u : 0u;
    return count;
}

static uint32_t returned_sound(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < f.active.members_count; i++) {
        const struct plan_node *node = &f.nodes[f.active.members[i].node - 1];
        count += node->holds && !node->is_rotten ? 1u : 0u;
    }
    return count;
}

static bool all_are_back(void)
{
    for (uint32_t i = 0; i < f.active.members_count; i++)
        if (!f.nodes[f.active.members[i].node - 1].has_told)
            return false;
    return true;
}

/* Damaged members of a row whose members live, if one of them has proven its rows. */
static uint32_t provably_damaged(void)
{
    uint32_t rotten = 0;
    bool is_proven = false;
    for (uint32_t i = 0; i < f.active.members_count; i++) {
        const struct plan_node *node = &f.nodes[f.active.members[i].node - 1];
        rotten += node->is_rotten ? 1u : 0u;
        is_proven = is_proven || node->is_proven;
    }
    return is_proven ? rotten : 0;
}

static enum plan_kind plan(void)
{
    const char *why = "";
    plan_next(&f.input, &f.step);
    if (!plan_validate(&f.input, &f.step, &why) && !result->is_violated)
        fail(why);
    return f.step.kind;
}

/* R49, for a chain that has ended and of which somebody lives. */
static void expect_after_end(enum plan_kind kind)
{
    uint32_t back = 0;
    uint32_t there = alive_in(&f.active) + returned();
    for (uint32_t i = 0; i < f.active.members_count; i++)
        back += f.nodes[f.active.members[i].node - 1].has_told ? 1u : 0u;
    if (at.damage != DAMAGE_NONE)
        expect(kind == PLAN_NONE || kind == PLAN_REMOVE || kind == PLAN_RESUME,
               "a chain that has ended changes by returns alone");
    else if (back == 0 || (there < f.active.members_count && !f.input.grace_is_over))
        expect(kind == PLAN_NONE, "nobody is taken out of a chain that has ended");
    else
        expect(kind == (returned() > 0 ? PLAN_RESUME : PLAN_REMOVE) &&
                   f.step.row.members_count == there,
               "a chain that has ended goes on with all that are equal");
}

/* What must happen, from the words of the rules. */
static void expect_kind(enum plan_kind kind)
{
    const struct plan_row *newest = f.input.decided != NULL ? &f.decided : &f.active;
    uint32_t alive = alive_in(newest);
    if (f.input.has_ended && f.input.decided == NULL && alive > 0) {
        expect_after_end(kind);
    } else if (alive == 0 && f.input.decided != NULL && alive_in(&f.active) > 0) {
        expect(kind == PLAN_REMOVE, "a removal that nobody survives is decided anew");
    } else if (alive == 0) {
        bool may = returned_sound() > 0
                       ? f.input.grace_is_over || returned() == f.active.members_count
                       : returned() > 0 && all_are_back();
        expect(kind == (may ? PLAN_RESTART : PLAN_NONE), "any member of the serving set restarts");
    } else if (alive < newest->members_count) {
        expect(kind == PLAN_REMOVE && f.step.row.members_count == alive, "the dead are removed");
    } else if (f.input.decided != NULL) {
        expect(kind == PLAN_ACTIVATE, "what is decided is activated");
    } else if (provably_damaged() > 0) {
        expect(kind == PLAN_REMOVE &&
                   f.step.row.members_count == f.active.members_count - provably_damaged(),
               "the damaged leave when somebody has proven its rows");
    } else {
        expect(kind != PLAN_RESTART && kind != PLAN_ACTIVATE,
               "a chain that lives is not restarted");
        expect(kind != PLAN_REMOVE || f.active.members_count > f.input.replicas,
               "nobody leaves a chain that is not too long");
    }
}

static bool is_same_step(const struct plan_step *a, const struct plan_step *b)
{
    bool is_same = a->kind == b->kind && a->row.epoch == b->row.epoch &&
                   a->row.members_count == b->row.members_count &&
                   a->row.joiner.node == b->row.joiner.node && a->fences_count == b->fences_count;
    for (uint32_t i = 0; is_same && i < a->row.members_count; i++)
        is_same = a->row.members[i].node == b->row.members[i].node;
    for (uint32_t i = 0; is_same && i < a->fences_count; i++)
        is_same = a->fences[i].node == b->fences[i].node;
    return is_same;
}

/* ---- the fair end: all faults are over ---- */

static void heal_nodes(void)
{
    for (uint32_t node = 1; node <= NODES_MAX; node++) {
        struct plan_node *known = &f.nodes[node - 1];
        if (!known->is_alive && known->dead_through >= known->incarnation) {
            set_node(node, BACK_HOLDS);
            known->dead_through = first_life(node).incarnation;
        }
        known->is_alive = true;
    }
    f.input.grace_is_over = true;
    f.input.cancel_joiner = false;
    f.input.is_wanted_again = f.input.has_ended;
    add_candidates();
}

/* Whether the members know by now who of them is whole. */
static bool prove_members(void)
{
    bool any_sound = false;
    for (uint32_t i = 0; i < f.active.members_count; i++) {
        struct plan_node *node = &f.nodes[f.active.members[i].node - 1];
        node->is_proven = !node->is_rotten;
        any_sound = any_sound || node->is_proven;
    }
    return any_sound;
}

static void take_step(void)
{
    if (f.step.kind == PLAN_REMOVE || f.step.kind == PLAN_RESTART || f.step.kind == PLAN_RESUME) {
        f.decided = f.step.row;
        f.input.decided = &f.decided;
        return;
    }
    if (f.step.kind == PLAN_APPEND) /* the copy came from whole rows */
        f.nodes[f.active.joiner.node - 1].is_rotten = false;
    if (f.step.kind == PLAN_SPLIT)
        f.input.is_splitting = false;
    f.active = f.step.row;
    f.input.decided = NULL;
    for (uint32_t i = 0; i < f.active.members_count; i++) {
        struct plan_node *node = &f.nodes[f.active.members[i].node - 1];
        if (node->incarnation == f.active.members[i].incarnation)
            node->holds = false; /* it has a role now */
    }
    show_halves();
    set_reports(f.active.joiner.node != 0 ? f.active.epoch : 0,
                f.active.frozen ? f.active.epoch : 0);
}

static void heal(void)
{
    heal_nodes();
    show_halves();
    bool is_decided_alive = f.input.decided != NULL && alive_in(&f.decided) > 0;
    if (!is_decided_alive && alive_in(&f.active) == 0 && returned_sound() == 0 &&
        (returned() == 0 || !all_are_back()))
        return;
    if (f.input.decided == NULL)
        set_reports(f.active.joiner.node != 0 ? f.active.epoch : f.input.synced.epoch,
                    f.active.frozen ? f.active.epoch : f.input.drained.epoch);
    uint32_t steps = 0;
    bool any_sound = prove_members();
    while (!result->is_violated && plan() != PLAN_NONE) {
        expect(++steps < FAIR_STEPS_MAX, "a healed chain comes to rest");
        take_step();
        any_sound = prove_members();
    }
    result->steps += steps;
    if (!any_sound)
        return; /* nobody to copy from: it waits for an operator */
    result->healed++;
    expect(f.input.decided == NULL && f.active.members_count == f.input.replicas &&
               alive_in(&f.active) == f.active.members_count && f.active.joiner.node == 0 &&
               !f.active.frozen,
           "a healed chain reaches its full length");
    expect(!f.input.is_splitting, "a healed chain is split when it is to be");
    expect(f.active.write_floor == f.input.write_floor &&
               f.active.any_replica == f.input.any_replica && f.active.replicas == f.input.replicas,
           "a healed chain has the settings");
    for (uint32_t i = 0; i < f.active.members_count; i++)
        expect(f.active.members[i].node != at.evict, "who is evicted leaves a healed chain");
}

static void try_point(void)
{
    enum plan_kind kind = plan();
    struct plan_step again;
    result->inputs++;
    expect_kind(kind);
    plan_next(&f.input, &again);
    expect(is_same_step(&f.step, &again), "equal inputs give equal steps");
    if ((at.options & 3u) == 3u && !result->is_violated)
        heal();
}

static double now_seconds(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* All of one assignment of states to the members, under one wish of the operator. */
static void try_wish(void)
{
    for (at.joiner = JOINER_NONE; at.joiner < JOINERS; at.joiner++)
        for (at.freeze = FREEZE_NO; at.freeze < FREEZES; at.freeze++)
            for (at.options = 0; at.options < (at.joiner == JOINER_NONE ? 4u : 8u); at.options++)
                for (at.decide = 0;; at.decide++) {
                    build();
                    if (!decide())
                        break;
                    if (is_point)
                        try_point();
                    if (result->is_violated)
                        return;
                }
}

static void try_states(void)
{
    bool has_wishes = at.length + 2 <= longest;
    bool has_damage = at.length + 1 <= longest && at.replicas == 3;
    for (at.damage = DAMAGE_HEAD; has_damage && at.damage < DAMAGES; at.damage++) {
        at.evict = 0;
        at.settings = SETTINGS_SAME;
        try_wish();
        if (result->is_violated)
            return;
    }
    at.damage = DAMAGE_NONE;
    for (at.evict = 0; at.evict <= (has_wishes ? at.length + 1 : 0); at.evict++)
        for (at.settings = 0; at.settings < (has_wishes ? SETTINGS : 1u); at.settings++) {
            try_wish();
            if (result->is_violated)
                return;
        }
}

static bool try_length(uint32_t length_max, double until)
{
    uint32_t combinations = 1;
    for (uint32_t i = 0; i < at.length; i++)
        combinations *= STATES;
    for (unsigned wanted = 0; wanted < (length_max == 3 ? 1u : 2u); wanted++) {
        at.replicas = wanted == 0 ? 3 : length_max;
        for (at.states = 0; at.states < combinations; at.states++) {
            if (until > 0 && now_seconds() > until)
                return false;
            try_states();
            if (result->is_violated)
                return false;
        }
    }
    return true;
}

void plan_enumerate(uint32_t length_max, double budget_seconds, struct plan_result *ret_result)
{
    PRE(length_max >= 3 && length_max <= PLAN_MEMBERS_MAX);
    *ret_result = (struct plan_result){.is_complete = true};
    result = ret_result;
    longest = length_max;
    double begun = now_seconds();
    double until = budget_seconds > 0 ? begun + budget_seconds : 0;
    for (at.length = 1; at.length <= length_max && ret_result->is_complete; at.length++)
        ret_result->is_complete = try_length(length_max, until);
    ret_result->seconds = now_seconds() - begun;
}
