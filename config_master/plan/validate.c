#include "config_master/plan/validate.h"

#include <string.h>

#include "base/contract.h"

/* What changed from the row that a step must start from to the row that it proposes. */
struct change {
    uint32_t kept;        /* members of both */
    uint32_t added;       /* members of the new row only */
    uint32_t removed;     /* members of the old row only */
    bool order_is_kept;   /* the kept ones are in the old order */
    bool joiner_appended; /* the only added one is the old joiner, and it is last */
    bool joiner_kept;
    bool joiner_dropped;
    bool joiner_added;
    bool settings_kept;
};

static int32_t position(const struct wire_member *list, uint32_t count, struct wire_member member)
{
    for (uint32_t i = 0; i < count; i++) {
        if (list[i].node == member.node && list[i].incarnation == member.incarnation)
            return (int32_t)i;
    }
    return -1;
}

static bool lists_equal(const struct wire_member *a, uint32_t a_count, const struct wire_member *b,
                        uint32_t b_count)
{
    if (a_count != b_count)
        return false;
    for (uint32_t i = 0; i < a_count; i++) {
        if (position(&b[i], 1, a[i]) != 0)
            return false;
    }
    return true;
}

static struct change compare(const struct plan_row *old, const struct plan_row *new)
{
    struct change change = {.order_is_kept = true};
    int32_t last = -1;
    for (uint32_t i = 0; i < new->members_count; i++) {
        int32_t at = position(old->members, old->members_count, new->members[i]);
        if (at < 0) {
            change.added++;
            continue;
        }
        change.kept++;
        change.order_is_kept = change.order_is_kept && at > last;
        last = at;
    }
    change.removed = old->members_count - change.kept;
    bool had = old->joiner.node != 0;
    bool has = new->joiner.node != 0;
    change.joiner_kept = position(&old->joiner, 1, new->joiner) == 0;
    change.joiner_dropped = had && !has;
    change.joiner_added = !had && has;
    change.joiner_appended = had && !has && change.added == 1 &&
                             new->members_count == old->members_count + 1 &&
                             position(&new->members[new->members_count - 1], 1, old->joiner) == 0;
    change.settings_kept = old->any_replica == new->any_replica &&
                           old->write_floor == new->write_floor && old->replicas == new->replicas;
    return change;
}

static const struct plan_node *knowledge(const struct plan_input *input, uint32_t node)
{
    const struct plan_node *found = NULL;
    for (uint32_t i = 0; i < input->nodes_count && found == NULL; i++)
        found = input->nodes[i].node == node ? &input->nodes[i] : NULL;
    return found;
}

static bool lives(const struct plan_input *input, struct wire_member member)
{
    const struct plan_node *node = knowledge(input, member.node);
    return node != NULL && node->is_alive && node->incarnation == member.incarnation;
}

static bool any_lives(const struct plan_input *input, const struct plan_row *row)
{
    bool any = false;
    for (uint32_t i = 0; i < row->members_count; i++)
        any = any || lives(input, row->members[i]);
    return any;
}

/* S7, R1: true of every row whatever the step. */
static const char *judge_row(const struct plan_row *row)
{
    if (row->members_count == 0 || row->members_count > BOUND_CHAIN_MEMBERS)
        return "a row has 1 to 8 members";
    for (uint32_t i = 0; i < row->members_count; i++) {
        if (row->members[i].node == 0 || row->members[i].incarnation == 0)
            return "a member names a node and its incarnation (R4)";
        if (row->members[i].node == row->joiner.node)
            return "a joiner is no member (S8)";
        for (uint32_t j = i + 1; j < row->members_count; j++) {
            if (row->members[i].node == row->members[j].node)
                return "a node is at most once in a row (S7)";
        }
    }
    return NULL;
}

static const char *judge_fences(const struct plan_input *input, const struct plan_step *step)
{
    for (uint32_t i = 0; i < input->active->members_count; i++) {
        struct wire_member member = input->active->members[i];
        const struct plan_node *node = knowledge(input, member.node);
        bool leaves = position(step->row.members, step->row.members_count, member) < 0;
        bool proven = node != NULL && node->dead_through >= member.incarnation;
        bool fenced = position(step->fences, step->fences_count, member) >= 0;
        if (leaves && !proven && !fenced)
            return "the lease of a member that leaves is waited for (R29)";
        if (fenced && !leaves)
            return "a member that stays is not fenced";
    }
    return NULL;
}

static bool is_cut_off(const struct plan_input *input, uint32_t node)
{
    bool is_cut = false;
    for (uint32_t i = 0; i < input->links_count; i++) {
        const struct plan_link *link = &input->links[i];
        is_cut = is_cut || (link->is_cut && (link->a == node || link->b == node));
    }
    return is_cut;
}

/* R39: a member that lives leaves for a reason, and never the last whole copy. */
static const char *judge_leavers(const struct plan_input *input, const struct plan_step *step)
{
    const struct plan_row *active = input->active;
    bool sound_stays = false;
    bool proven_stays = false;
    for (uint32_t i = 0; i < step->row.members_count; i++) {
        const struct plan_node *node = knowledge(input, step->row.members[i].node);
        bool is_sound = lives(input, step->row.members[i]) && !node->is_rotten;
        sound_stays = sound_stays || is_sound;
        proven_stays = proven_stays || (is_sound && node->is_proven);
    }
    for (uint32_t i = 0; i < active->members_count; i++) {
        struct wire_member member = active->members[i];
        if (!lives(input, member) ||
            position(step->row.members, step->row.members_count, member) >= 0)
            continue;
        bool is_rotten = knowledge(input, member.node)->is_rotten;
        if (!is_rotten && !sound_stays)
            return "the last copy that is not known to be damaged stays (R39)";
        if (!is_cut_off(input, member.node) && active->members_count <= input->replicas &&
            !(is_rotten && proven_stays))
            return "a damaged member leaves only when another has proven its rows (R39)";
    }
    return NULL;
}

static const char *judge_remove(const struct plan_input *input, const struct plan_step *step)
{
    /* As long as somebody of a decided row lives, who was to go stays out. */
    bool stands = input->decided != NULL && any_lives(input, input->decided);
    if (input->decided == NULL && input->has_ended && input->active->frozen &&
        !input->is_wanted_again && !input->grace_is_over)
        return "nobody is taken out of a chain that has ended (R49)";
    const struct plan_row *from = stands ? input->decided : input->active;
    struct change change = compare(from, &step->row);
    struct change of_active = compare(input->active, &step->row);
    bool is_restart = stands && compare(input->active, input->decided).added > 0;
    if (change.added > 0 || (of_active.added > 0 && !is_restart))
        return "a removal adds nobody (S8)";
    /* A decided row that nobody can enter is replaced by the live members. If an operator's restart
     * named a node outside the chain, that can be all of them. */
    bool withdraws = input->decided != NULL && !stands;
    if (change.removed == 0 && !withdraws)
        return "a removal removes somebody";
    if (!change.order_is_kept)
        return "a removal keeps the order (S8)";
    if (!change.joiner_kept && !change.joiner_dropped)
        return "a removal adds no joiner (S8)";
    if (!any_lives(input, &step->row))
        return "the last live member that holds all acknowledged writes stays (S8)";
    if (!change.settings_kept || step->row.frozen)
        return "a removal unfreezes and changes no setting";
    return input->decided == NULL ? judge_leavers(input, step) : NULL;
}

/* R33: one that may start the chain. */
static const char *judge_starter(const struct plan_input *input, struct wire_member starter)
{
    const struct plan_row *serving = input->active;
    const struct plan_node *node = knowledge(input, starter.node);
    if (!lives(input, starter) || !node->holds || node->is_syncing)
        return "a starter is alive and has the chain complete on its disk (R33)";
    for (uint32_t i = 0; i < serving->serving_count; i++) {
        if (serving->serving[i].node == starter.node &&
            serving->serving[i].incarnation < starter.incarnation)
            return NULL;
    }
    return "a starter was of the last serving set and came back (R33)";
}

static const char *judge_restart(const struct plan_input *input, const struct plan_step *step)
{
    const struct plan_row *serving = input->active;
    if (step->row.joiner.node != 0 || step->row.frozen)
        return "a chain restarts without a joiner, and not frozen (R33)";
    if (any_lives(input, input->active) ||
        (input->decided != NULL && any_lives(input, input->decided)))
        return "a chain restarts only when no member can go on (R33)";
    const struct plan_node *node = knowledge(input, step->row.members[0].node);
    for (uint32_t i = 0; i < step->row.members_count; i++) {
        const char *why = judge_starter(input, step->row.members[i]);
        const struct plan_node *other = knowledge(input, step->row.members[i].node);
        if (why != NULL)
            return why;
        if (i > 0 && (node->history == 0 || other->history != node->history || other->is_rotten ||
                      node->is_rotten))
            return "who starts a chain together has one history and no damage (R33)";
    }
    bool may_come = false;
    for (uint32_t i = 0; i < serving->serving_count; i++) {
        const struct plan_node *one = knowledge(input, serving->serving[i].node);
        bool is_known = one != NULL && one->is_alive && one->has_told &&
                        one->incarnation > serving->serving[i].incarnation;
        bool is_useless = is_known && (!one->holds || one->is_syncing || one->is_rotten);
        may_come = may_come || !is_useless;
    }
    if (node->is_rotten && may_come)
        return "a damaged disk starts a chain only when no better one can come (R39)";
    if (!compare(input->active, &step->row).settings_kept)
        return "a restart changes no setting";
    return NULL;
}

/* R49 */
static const char *judge_resume(const struct plan_input *input, const struct plan_step *step)
{
    const struct plan_row *active = input->active;
    const struct plan_node *living = NULL;
    uint32_t living_count = 0;
    uint32_t back_count = 0;
    if (!active->frozen || !input->has_ended || input->decided != NULL)
        return "only a chain that has ended is resumed (R49)";
    for (uint32_t i = 0; i < active->members_count; i++) {
        if (!lives(input, active->members[i]))
            continue;
        living = knowledge(input, active->members[i].node);
        if (position(step->row.members, step->row.members_count, active->members[i]) < 0)
            return "who lives stays when a chain is resumed (R49)";
        living_count++;
    }
    for (uint32_t i = 0; i < step->row.members_count; i++) {
        struct wire_member one = step->row.members[i];
        if (position(active->members, active->members_count, one) >= 0)
            continue;
        const struct plan_node *back = knowledge(input, one.node);
        const char *why = judge_starter(input, one);
        if (why != NULL)
            return why;
        if (living == NULL || back->history == 0 || back->history != living->history ||
            back->is_rotten)
            return "who comes back to a chain has the history at which it ended (R49)";
        back_count++;
    }
    if (living_count == 0 || back_count == 0 ||
        living_count + back_count != step->row.members_count)
        return "a chain is resumed by members that lived on and some that came back (R49)";
    if (step->row.joiner.node != 0 || step->row.frozen ||
        !compare(active, &step->row).settings_kept)
        return "a resumption unfreezes and changes nothing else (R49)";
    return NULL;
}

static const char *judge_activate(const struct plan_input *input, const struct plan_step *step)
{
    const struct plan_row *decided = input->decided;
    if (decided == NULL)
        return "only a decided row is activated (R28)";
    struct change change = compare(decided, &step->row);
    bool same = change.added == 0 && change.removed == 0 && change.order_is_kept &&
                change.joiner_kept && change.settings_kept && decided->frozen == step->row.frozen &&
                decided->epoch == step->row.epoch;
    if (!same)
        return "the row that is activated is the one that was decided (R28)";
    if (!any_lives(input, decided))
        return "a row that nobody can enter would shrink the last serving set";
    return NULL;
}

static const char *judge_append(const struct plan_input *input, const struct plan_step *step)
{
    const struct plan_row *active = input->active;
    struct change change = compare(active, &step->row);
    if (!change.joiner_appended || change.removed > 0 || !change.order_is_kept)
        return "an append adds the joiner as last member and nothing else (S8)";
    struct wire_member tail = active->members[active->members_count - 1];
    if (input->synced.epoch != active->epoch || position(&tail, 1, input->synced.sender) != 0)
        return "the tail has declared the joiner synced in exactly this epoch (R22)";
    if (knowledge(input, tail.node)->is_rotten)
        return "a copy from damaged rows is not complete (R39)";
    if (active->frozen || step->row.frozen || !change.settings_kept)
        return "an append changes nothing else";
    return NULL;
}

/* R50: both halves go on at once, with what every member has shown to have of them. */
static const char *judge_split(const struct plan_input *input)
{
    const struct plan_row *active = input->active;
    uint32_t halves = 0;
    if (!input->is_splitting || active->joiner.node != 0)
        return "a chain is split when it is wanted, and without a joiner (R50)";
    for (uint32_t i = 0; i < active->members_count; i++) {
        const struct plan_node *node = knowledge(input, active->members[i].node);
        if (!lives(input, active->members[i]) || node->is_rotten)
            return "a chain is split when all members live and none is damaged (R50)";
        if (node->halves == 0 || (i > 0 && node->halves != halves))
            return "all members have shown the same two halves (R50)";
        halves = node->halves;
    }
    return NULL;
}

/* Steps that leave the set of members alone. */
static const char *judge_same_members(const struct plan_input *input, const struct plan_step *step)
{
    const struct plan_row *active = input->active;
    const struct plan_row *row = &step->row;
    struct change change = compare(active, row);
    if (change.added > 0 || change.removed > 0)
        return "this step changes no membership (S8)";
    bool is_drained = active->frozen && input->drained.epoch == active->epoch &&
                      position(&active->members[0], 1, input->drained.sender) == 0;
    if (!change.order_is_kept && !(step->kind == PLAN_PERMUTE && is_drained))
        return "only drained members are permuted (S8, R36)";
    uint32_t changes = (change.order_is_kept ? 0u : 1u) + (change.joiner_kept ? 0u : 1u) +
                       (change.settings_kept ? 0u : 1u);
    bool froze = !active->frozen && row->frozen;
    bool unfroze = active->frozen && !row->frozen;
    switch (step->kind) {
    case PLAN_CANCEL_JOINER:
        return change.joiner_dropped && changes == 1 && !froze && !unfroze ? NULL
                                                                           : "cancels the joiner";
    case PLAN_ADD_JOINER:
        if (!change.joiner_added || changes != 1 || froze || active->frozen)
            return "registers one joiner and nothing else";
        if (knowledge(input, active->members[active->members_count - 1].node)->is_rotten)
            return "damaged rows are no source (R39)";
        return lives(input, row->joiner) ? NULL : "a joiner is alive";
    case PLAN_FREEZE:
        return froze && changes == 0 ? NULL : "freezes and nothing else";
    case PLAN_UNFREEZE:
        return unfroze && changes == 0 ? NULL : "unfreezes and nothing else";
    case PLAN_PERMUTE:
        return unfroze && !change.order_is_kept && changes == 1 ? NULL : "permutes and unfreezes";
    case PLAN_SPLIT:
        return unfroze && changes == 0 && is_drained ? judge_split(input)
                                                     : "only a drained chain is split (R50)";
    case PLAN_SETTINGS:
        return !change.settings_kept && changes == 1 && !froze && !unfroze ? NULL
                                                                           : "changes settings";
    case PLAN_NONE:
    case PLAN_REMOVE:
    case PLAN_RESTART:
    case PLAN_ACTIVATE:
    case PLAN_APPEND:
    case PLAN_RESUME:
        break;
    }
    return "no such step";
}

static const char *judge_serving(const struct plan_input *input, const struct plan_step *step)
{
    const struct plan_row *row = &step->row;
    bool is_decided =
        step->kind == PLAN_REMOVE || step->kind == PLAN_RESTART || step->kind == PLAN_RESUME;
    bool right = is_decided ? lists_equal(row->serving, row->serving_count, input->active->serving,
                                          input->active->serving_count)
                            : lists_equal(row->serving, row->serving_count, row->members,
                                          row->members_count);
    return right ? NULL : "the last serving set is that of the newest active row";
}

static const char *judge(const struct plan_input *input, const struct plan_step *step)
{
    const char *why = judge_row(&step->row);
    if (why != NULL)
        return why;
    if (step->row.chain != input->active->chain)
        return "a step is about one chain";
    uint64_t newest = input->decided != NULL ? input->decided->epoch : input->active->epoch;
    if (step->kind != PLAN_ACTIVATE && step->row.epoch != newest + 1)
        return "every change is a new epoch, one above the newest (R1)";
    why = judge_serving(input, step);
    if (why != NULL)
        return why;
    switch (step->kind) {
    case PLAN_REMOVE:
        why = judge_remove(input, step);
        return why != NULL ? why : judge_fences(input, step);
    case PLAN_RESTART:
        why = judge_restart(input, step);
        return why != NULL ? why : judge_fences(input, step);
    case PLAN_RESUME:
        why = judge_resume(input, step);
        return why != NULL ? why : judge_fences(input, step);
    case PLAN_ACTIVATE:
        why = judge_activate(input, step);
        return why != NULL ? why : judge_fences(input, step);
    case PLAN_APPEND:
    case PLAN_CANCEL_JOINER:
    case PLAN_ADD_JOINER:
    case PLAN_FREEZE:
    case PLAN_PERMUTE:
    case PLAN_UNFREEZE:
    case PLAN_SPLIT:
    case PLAN_SETTINGS:
        if (input->decided != NULL)
            return "while a removal is decided nothing else changes (R28)";
        return step->kind == PLAN_APPEND ? judge_append(input, step)
                                         : judge_same_members(input, step);
    case PLAN_NONE:
        break;
    }
    return "no such step";
}

bool plan_validate(const struct plan_input *input, const struct plan_step *step,
                   const char **ret_why)
{
    if (step->kind == PLAN_NONE)
        return true;
    const char *why = judge(input, step);
    if (why != NULL)
        *ret_why = why;
    return why == NULL;
}
