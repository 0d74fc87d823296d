#include "config_master/plan/chain_plan.h"

#include <string.h>

#include "base/contract.h"
#include "base/planted.h"

/* More than a chain has members: see restart(). */
enum { RANK_STEP = BOUND_CHAIN_MEMBERS + 1 };

static bool member_equal(struct wire_member a, struct wire_member b)
{
    return a.node == b.node && a.incarnation == b.incarnation;
}

static int32_t row_index_of_node(const struct plan_row *row, uint32_t node)
{
    for (uint32_t i = 0; i < row->members_count; i++) {
        if (row->members[i].node == node)
            return (int32_t)i;
    }
    return -1;
}

static bool row_has_member(const struct plan_row *row, struct wire_member member)
{
    int32_t index = row_index_of_node(row, member.node);
    return index >= 0 && member_equal(row->members[index], member);
}

static const struct plan_node *find_node(const struct plan_input *input, uint32_t node)
{
    for (uint32_t i = 0; i < input->nodes_count; i++) {
        if (input->nodes[i].node == node)
            return &input->nodes[i];
    }
    return NULL;
}

/* R4: a member is alive only under the incarnation that the row names. */
static bool is_alive(const struct plan_input *input, struct wire_member member)
{
    const struct plan_node *known = find_node(input, member.node);
    return known != NULL && known->is_alive && known->incarnation == member.incarnation;
}

static uint32_t alive_count(const struct plan_input *input, const struct plan_row *row)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < row->members_count; i++) {
        if (is_alive(input, row->members[i]))
            count++;
    }
    return count;
}

static bool link_is_bad(const struct plan_input *input, uint32_t a, uint32_t b, bool only_cut)
{
    for (uint32_t i = 0; i < input->links_count; i++) {
        const struct plan_link *link = &input->links[i];
        bool same = (link->a == a && link->b == b) || (link->a == b && link->b == a);
        if (same && (link->is_cut || !only_cut))
            return true;
    }
    return false;
}

/* The active row as the next epoch: every step starts from it and changes one thing. */
static struct plan_row next_row(const struct plan_input *input)
{
    struct plan_row row = *input->active;
    uint64_t newest = row.epoch;
    if (input->decided != NULL && input->decided->epoch > newest)
        newest = input->decided->epoch;
    row.epoch = newest + 1;
    row.version = 0;
    return row;
}

static void serve_by_members(struct plan_row *row)
{
    memcpy(row->serving, row->members, sizeof(row->members));
    row->serving_count = row->members_count;
}

static void set_fences(const struct plan_input *input, struct plan_step *step)
{
    step->fences_count = 0;
    for (uint32_t i = 0; i < input->active->members_count; i++) {
        struct wire_member member = input->active->members[i];
        if (row_has_member(&step->row, member))
            continue;
        const struct plan_node *known = find_node(input, member.node);
        if (known != NULL && known->dead_through >= member.incarnation)
            continue;
        step->fences[step->fences_count++] = member;
    }
}

/* A decided row: `keep` of the members; the joiner stays if it is alive. Nobody enters it before it
 * is active, so the serving set stays. */
static void decide_removal(const struct plan_input *input, const struct wire_member *keep,
                           uint32_t keep_count, struct plan_step *step)
{
    PRE(keep_count > 0);
    step->kind = PLAN_REMOVE;
    step->row = next_row(input);
    memset(step->row.members, 0, sizeof(step->row.members));
    memcpy(step->row.members, keep, keep_count * sizeof(keep[0]));
    step->row.members_count = keep_count;
    step->row.frozen = false;
    if (input->decided != NULL)
        step->row.joiner = input->decided->joiner; /* what it left out stays out */
    if (step->row.joiner.node != 0 && !is_alive(input, step->row.joiner))
        step->row.joiner = (struct wire_member){0, 0};
    set_fences(input, step);
}

static void remove_dead(const struct plan_input *input, const struct plan_row *from,
                        struct plan_step *step)
{
    struct wire_member keep[BOUND_CHAIN_MEMBERS];
    uint32_t keep_count = 0;
    for (uint32_t i = 0; i < from->members_count; i++) {
        if (is_alive(input, from->members[i]))
            keep[keep_count++] = from->members[i];
    }
    decide_removal(input, keep, keep_count, step);
}

static void remove_one(const struct plan_input *input, uint32_t index, struct plan_step *step)
{
    struct wire_member keep[BOUND_CHAIN_MEMBERS];
    uint32_t keep_count = 0;
    for (uint32_t i = 0; i < input->active->members_count; i++) {
        if (i != index)
            keep[keep_count++] = input->active->members[i];
    }
    decide_removal(input, keep, keep_count, step);
}

static bool is_rotten(const struct plan_input *input, uint32_t node)
{
    const struct plan_node *known = find_node(input, node);
    return known != NULL && known->is_rotten;
}

/* R39: whoever found damage in its own rows leaves as soon as another member has proven that its
 * own are whole. Without such proof everybody stays: the damaged copy may be the best there is. */
static bool remove_rotten(const struct plan_input *input, struct plan_step *step)
{
    const struct plan_row *active = input->active;
    struct wire_member keep[BOUND_CHAIN_MEMBERS];
    uint32_t keep_count = 0;
    bool is_proven = PLANTED(R39_NOBODY_PROVEN);
    for (uint32_t i = 0; i < active->members_count; i++) {
        const struct plan_node *known = find_node(input, active->members[i].node);
        if (known->is_rotten)
            continue;
        is_proven = is_proven || known->is_proven;
        keep[keep_count++] = active->members[i];
    }
    if (!is_proven || keep_count == 0 || keep_count == active->members_count)
        return false;
    decide_removal(input, keep, keep_count, step);
    return true;
}

/* Who goes when one has to: `wanted`, or a damaged one, if all would be damaged that stay. */
static uint32_t spare_the_sound(const struct plan_input *input, uint32_t wanted)
{
    const struct plan_row *active = input->active;
    uint32_t damaged = wanted;
    for (uint32_t i = 0; i < active->members_count; i++) {
        if (i != wanted && !is_rotten(input, active->members[i].node))
            return wanted;
        damaged = is_rotten(input, active->members[i].node) ? i : damaged;
    }
    return damaged;
}

/* The node of a serving member that came back under a higher incarnation with its disk intact;
 * incarnation 0 if it did not. */
static struct wire_member returned(const struct plan_input *input, struct wire_member serving)
{
    const struct plan_node *known = find_node(input, serving.node);
    bool may_start = known != NULL && known->is_alive && known->holds && !known->is_syncing &&
                     known->incarnation > serving.incarnation;
    return (struct wire_member){serving.node, may_start ? known->incarnation : 0};
}

/* A serving member is back, and what it can offer is known. */
static bool has_told(const struct plan_input *input, struct wire_member serving)
{
    const struct plan_node *known = find_node(input, serving.node);
    return known != NULL && known->is_alive && known->has_told &&
           known->incarnation > serving.incarnation;
}

/* Whether that returner can go on beside the starter without a copy: nothing is missing on either
 * side, and as far as they know both are whole. */
static bool is_equal(const struct plan_input *input, struct wire_member starter,
                     struct wire_member other)
{
    if (other.incarnation == 0 || starter.node == other.node)
        return other.incarnation != 0;
    const struct plan_node *one = find_node(input, starter.node);
    const struct plan_node *two = find_node(input, other.node);
    return one->history != 0 && one->history == two->history && !one->is_rotten && !two->is_rotten;
}

static uint32_t equals_count(const struct plan_input *input, struct wire_member starter)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < input->active->serving_count; i++)
        count += is_equal(input, starter, returned(input, input->active->serving[i])) ? 1u : 0u;
    return count;
}

/* R33. After a planned power-off all members are equal and nothing has to be copied. */
static void set_starters(const struct plan_input *input, struct wire_member starter,
                         struct plan_row *row)
{
    memset(row->members, 0, sizeof(row->members));
    row->members_count = 0;
    for (uint32_t i = 0; i < input->active->serving_count; i++) {
        struct wire_member one = returned(input, input->active->serving[i]);
        if (is_equal(input, starter, one))
            row->members[row->members_count++] = one;
    }
}

/* R33. No member that could go on is alive. */
static void restart(const struct plan_input *input, struct plan_step *step)
{
    const struct plan_row *active = input->active;
    struct wire_member starter = {0, 0};
    uint32_t starter_rank = 0;
    uint32_t returned_count = 0;
    uint32_t told_count = 0;
    for (uint32_t i = 0; i < active->serving_count; i++) {
        struct wire_member one = returned(input, active->serving[i]);
        told_count += has_told(input, active->serving[i]) ? 1u : 0u;
        if (one.incarnation == 0)
            continue;
        returned_count++;
        bool remains = input->decided == NULL || row_has_member(input->decided, active->serving[i]);
        bool is_whole = !is_rotten(input, one.node) || PLANTED(R39_ROTTEN_STARTS);
        /* The most copies, among those that are as good. */
        uint32_t rank = (1u + (remains ? 1u : 0u) + (is_whole ? 2u : 0u)) * RANK_STEP +
                        equals_count(input, one);
        if (rank > starter_rank) {
            starter = one;
            starter_rank = rank;
        }
    }
    /* R39: a damaged one only when nobody better can come any more. */
    bool all_returned = returned_count == active->serving_count;
    bool is_sound = starter_rank >= 3 * RANK_STEP;
    if (starter.node == 0 ||
        !(is_sound ? all_returned || input->grace_is_over : told_count == active->serving_count))
        return;
    step->kind = PLAN_RESTART;
    step->row = next_row(input);
    set_starters(input, starter, &step->row);
    step->row.joiner = (struct wire_member){0, 0};
    step->row.frozen = false;
    if (!PLANTED(R33_NOT_FENCED))
        set_fences(input, step);
}

/* R49. A chain that has ended stands still while its nodes are switched off, and goes on when
 * somebody has come back: with those that never left, and those that are equal to them. False: it
 * is to go on like any other chain. */
static bool resume(const struct plan_input *input, struct plan_step *step)
{
    const struct plan_row *active = input->active;
    struct wire_member keep[BOUND_CHAIN_MEMBERS];
    uint32_t keep_count = 0;
    uint32_t returned_count = 0;
    bool is_anybody_back = false;
    struct wire_member living = {0, 0};
    for (uint32_t i = 0; i < active->members_count; i++)
        living = is_alive(input, active->members[i]) ? active->members[i] : living;
    for (uint32_t i = 0; i < active->members_count; i++) {
        struct wire_member back = returned(input, active->members[i]);
        is_anybody_back = is_anybody_back || has_told(input, active->members[i]);
        if (is_alive(input, active->members[i])) {
            keep[keep_count++] = active->members[i];
        } else if (back.incarnation != 0 && is_equal(input, living, back)) {
            keep[keep_count++] = back;
            returned_count++;
        }
    }
    if (!is_anybody_back)
        return !input->is_wanted_again;
    if (keep_count < active->members_count && !input->grace_is_over)
        return true;
    if (returned_count == 0)
        return false; /* who is back needs a copy */
    decide_removal(input, keep, keep_count, step);
    step->kind = PLAN_RESUME;
    step->row.joiner = (struct wire_member){0, 0};
    return true;
}

static void plan_with_decided(const struct plan_input *input, struct plan_step *step)
{
    const struct plan_row *decided = input->decided;
    uint32_t alive = alive_count(input, decided);
    if (alive == 0 && alive_count(input, input->active) > 0) {
        /* Those that were to stay are dead, one that was to go is alive: nobody has entered the
         * decided row, so it is decided anew. */
        remove_dead(input, input->active, step);
    } else if (alive == 0) {
        restart(input, step);
    } else if (alive < decided->members_count) {
        remove_dead(input, decided, step); /* the union of both removals */
    } else {
        step->kind = PLAN_ACTIVATE;
        step->row = *decided;
        serve_by_members(&step->row);
        set_fences(input, step);
    }
}

/* Two neighbours that cannot talk: one has to go, never both, always the same one (case 14).
 * The damaged one (R39), else not the tail where there is a choice: taking away one that was never
 * a reader costs no lease. */
static bool remove_at_cut_link(const struct plan_input *input, struct plan_step *step)
{
    const struct plan_row *active = input->active;
    for (uint32_t i = 0; i + 1 < active->members_count; i++) {
        if (!link_is_bad(input, active->members[i].node, active->members[i + 1].node, true))
            continue;
        uint32_t leaves = i + 2 == active->members_count ? i : i + 1;
        uint32_t stays = 2 * i + 1 - leaves;
        bool is_better = is_rotten(input, active->members[leaves].node) ||
                         !is_rotten(input, active->members[stays].node);
        remove_one(input, is_better ? leaves : stays, step);
        return true;
    }
    return false;
}

/* How many members the chain should have now: one more while a member is being replaced. */
static uint32_t wanted_count(const struct plan_input *input)
{
    bool replacing = input->evict != 0 && row_index_of_node(input->active, input->evict) >= 0 &&
                     input->active->members_count <= input->replicas;
    return input->replicas + (replacing ? 1 : 0);
}

static bool joiner_is_hopeless(const struct plan_input *input)
{
    const struct plan_row *active = input->active;
    uint32_t tail = active->members[active->members_count - 1].node;
    if (PLANTED(R23_JOINER_NOT_CANCELLED))
        return false;
    return !is_alive(input, active->joiner) || input->cancel_joiner ||
           link_is_bad(input, tail, active->joiner.node, true) ||
           active->joiner.node == input->evict || active->members_count >= wanted_count(input);
}

static bool joiner_is_synced(const struct plan_input *input)
{
    const struct plan_row *active = input->active;
    struct wire_member tail = active->members[active->members_count - 1];
    return (input->synced.epoch == active->epoch || PLANTED(R22_SYNCED_IN_ANY_EPOCH)) &&
           member_equal(input->synced.sender, tail) && !is_rotten(input, tail.node);
}

static void cancel_or_append_joiner(const struct plan_input *input, struct plan_step *step)
{
    bool is_synced = joiner_is_synced(input) && !input->active->frozen;
    if (joiner_is_hopeless(input) || (input->is_stopping && !is_synced)) {
        step->kind = PLAN_CANCEL_JOINER;
        step->row = next_row(input);
        step->row.joiner = (struct wire_member){0, 0};
    } else if (is_synced) {
        step->kind = PLAN_APPEND;
        step->row = next_row(input);
        step->row.members[step->row.members_count++] = step->row.joiner;
        step->row.joiner = (struct wire_member){0, 0};
    }
}

/* True if `order` names exactly the members, in another order than the row. */
static bool order_is_wanted(const struct plan_input *input)
{
    const struct plan_row *active = input->active;
    if (input->order == NULL || input->order_count != active->members_count)
        return false;
    bool differs = false;
    for (uint32_t i = 0; i < input->order_count; i++) {
        if (row_index_of_node(active, input->order[i]) < 0)
            return false;
        for (uint32_t j = 0; j < i; j++) {
            if (input->order[j] == input->order[i])
                return false;
        }
        differs = differs || active->members[i].node != input->order[i];
    }
    return differs;
}

static bool is_drained(const struct plan_input *input)
{
    return input->drained.epoch == input->active->epoch &&
           member_equal(input->drained.sender, input->active->members[0]);
}

/* R50: every member has prepared the new chain's half, and none is known to be damaged. */
static bool split_is_prepared(const struct plan_input *input)
{
    const struct plan_row *active = input->active;
    for (uint32_t i = 0; i < active->members_count && input->is_splitting; i++) {
        const struct plan_node *known = find_node(input, active->members[i].node);
        if (!known->has_twin || known->is_rotten)
            return false;
    }
    return input->is_splitting;
}

/* The frozen chain is split as soon as all members have shown the same halves: one that shows
 * others may be about to apply what the rest has. False: it is not to be, and goes on as it was. */
static bool split(const struct plan_input *input, struct plan_step *step)
{
    const struct plan_row *active = input->active;
    uint32_t halves = find_node(input, active->members[0].node)->halves;
    bool are_equal = halves != 0;
    if (!input->is_splitting || active->joiner.node != 0)
        return false;
    for (uint32_t i = 0; i < active->members_count; i++) {
        const struct plan_node *known = find_node(input, active->members[i].node);
        if (known->is_rotten)
            return false;
        are_equal = are_equal && known->halves == halves;
    }
    if (!is_drained(input) || !(are_equal || PLANTED(R50_HALVES_NOT_AWAITED)))
        return true;
    step->kind = PLAN_SPLIT;
    step->row = next_row(input);
    step->row.frozen = false;
    return true;
}

static void permute_or_unfreeze(const struct plan_input *input, struct plan_step *step)
{
    const struct plan_row *active = input->active;
    bool wanted = order_is_wanted(input);
    if (wanted ? !is_drained(input) : split(input, step))
        return;
    step->kind = wanted ? PLAN_PERMUTE : PLAN_UNFREEZE;
    step->row = next_row(input);
    step->row.frozen = false;
    if (!wanted)
        return;
    for (uint32_t i = 0; i < active->members_count; i++)
        step->row.members[i] = active->members[row_index_of_node(active, input->order[i])];
}

static bool add_joiner(const struct plan_input *input, struct plan_step *step)
{
    const struct plan_row *active = input->active;
    uint32_t tail = active->members[active->members_count - 1].node;
    if (is_rotten(input, tail))
        return false; /* it would be the source (R39) */
    for (uint32_t i = 0; i < input->candidates_count; i++) {
        const struct plan_node *known = find_node(input, input->candidates[i]);
        if (known == NULL || !known->is_alive || known->node == input->evict ||
            row_index_of_node(active, known->node) >= 0 ||
            link_is_bad(input, tail, known->node, false))
            continue;
        step->kind = PLAN_ADD_JOINER;
        step->row = next_row(input);
        if (PLANTED(R1_JOINER_IN_SAME_EPOCH))
            step->row.epoch = active->epoch;
        step->row.joiner = (struct wire_member){known->node, known->incarnation};
        return true;
    }
    return false;
}

static void remove_surplus(const struct plan_input *input, struct plan_step *step)
{
    const struct plan_row *active = input->active;
    int32_t evicted = input->evict == 0 ? -1 : row_index_of_node(active, input->evict);
    /* Not the tail: see remove_at_cut_link. */
    uint32_t wanted = evicted >= 0 ? (uint32_t)evicted : active->members_count - 2;
    remove_one(input, spare_the_sound(input, wanted), step);
}

static bool settings_differ(const struct plan_input *input)
{
    const struct plan_row *active = input->active;
    return active->any_replica != input->any_replica || active->write_floor != input->write_floor ||
           active->replicas != input->replicas;
}

/* The chain refuses writes, and would accept them with the floor that is wanted now. */
static bool floor_gives_way(const struct plan_input *input)
{
    uint32_t members = input->active->members_count;
    return members < input->active->write_floor && members >= input->write_floor;
}

/* Every member is alive and reaches its neighbours. */
static void plan_healthy(const struct plan_input *input, struct plan_step *step)
{
    const struct plan_row *active = input->active;
    if (active->joiner.node != 0) {
        cancel_or_append_joiner(input, step);
        if (step->kind != PLAN_NONE)
            return;
    }
    if (active->frozen) {
        if (!input->is_stopping)
            permute_or_unfreeze(input, step);
        return;
    }
    if (active->joiner.node != 0 && !floor_gives_way(input))
        return; /* any other change would be a new epoch and begin the copy again */
    if (active->joiner.node == 0 && active->members_count > input->replicas) {
        remove_surplus(input, step);
    } else if (settings_differ(input)) {
        step->kind = PLAN_SETTINGS;
        step->row = next_row(input);
        step->row.any_replica = input->any_replica;
        step->row.write_floor = input->write_floor;
        step->row.replicas = input->replicas;
    } else if (!input->is_stopping && active->members_count < wanted_count(input) &&
               add_joiner(input, step)) {
        return;
    } else if (input->is_stopping || order_is_wanted(input) || split_is_prepared(input)) {
        step->kind = PLAN_FREEZE;
        step->row = next_row(input);
        step->row.frozen = true;
    }
}

void plan_next(const struct plan_input *input, struct plan_step *ret_step)
{
    const struct plan_row *active = input->active;
    PRE(active->epoch > 0 && active->members_count > 0 && active->serving_count > 0);
    PRE(active->members_count <= BOUND_CHAIN_MEMBERS);
    PRE(input->replicas >= 1 && input->replicas < BOUND_CHAIN_MEMBERS);
    PRE(input->decided == NULL ||
        (input->decided->epoch > active->epoch && input->decided->members_count > 0));

    memset(ret_step, 0, sizeof(*ret_step));
    if (input->decided != NULL) {
        plan_with_decided(input, ret_step);
        return;
    }
    uint32_t alive = alive_count(input, active);
    bool has_ended = input->has_ended && active->frozen && !PLANTED(R49_ENDED_LOSES_MEMBERS);
    if (alive == 0) {
        restart(input, ret_step);
    } else if (has_ended && resume(input, ret_step)) {
        return;
    } else if (alive < active->members_count) {
        remove_dead(input, active, ret_step);
    } else if (!remove_rotten(input, ret_step) && !remove_at_cut_link(input, ret_step)) {
        plan_healthy(input, ret_step);
        if (ret_step->kind != PLAN_NONE && ret_step->kind != PLAN_REMOVE)
            serve_by_members(&ret_step->row);
    }
}

const char *plan_kind_name(enum plan_kind kind)
{
    static const char *const names[] = {
        "NONE",       "REMOVE", "RESTART", "RESUME",   "ACTIVATE", "CANCEL_JOINER", "APPEND",
        "ADD_JOINER", "FREEZE", "PERMUTE", "UNFREEZE", "SPLIT",    "SETTINGS"};
    return (unsigned)kind < ARRAY_COUNT(names) ? names[kind] : "UNKNOWN";
}
