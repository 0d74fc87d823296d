#include "config_master/core/retired/need.h"

#include "base/features.h"
#include "base/generic/u64.h"
#include "base/planted.h"
#include "config_master/core/coding/context.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/moves.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/state/membership.h"
#include "config_master/core/state/retired_table.h"

enum {
    FULL_DISK_GRACE_US = 60000000,
    WANTED_BACK_US = 3000000, /* longer than the time between two passes over the groups */
};

/* The state of a chain or group. `since_us` is when it last gave a reason to wait. */
struct successors {
    enum cm_need need;
    uint64_t since_us;
};

static void weigh(struct successors *state, bool applies, enum cm_need need)
{
    if (applies && need > state->need)
        state->need = need;
}

/* ---- chains ---- */

/* It became a member with verified data (R40), and its neighbours compare checksums (R41). */
static bool has_confirmed(const struct cm_core *core, const struct plan_row *row,
                          struct wire_member member)
{
    const struct cm_live *live = map_get(&core->lives, member.node);
    const struct cm_seen *seen = cm_seen_find(core, row->chain, member.node);
    return live != NULL && live->is_reported && seen != NULL &&
           cm_member_equal(seen->member, member) && seen->epoch == row->epoch &&
           (seen->flags & (WIRE_REPORT_SYNCING | WIRE_REPORT_HOLDS)) == 0;
}

static struct successors of_chain(const struct cm_core *core, uint32_t number)
{
    const struct cm_chain *chain = &core->state->chains[number];
    const struct plan_row *row = &chain->active;
    const struct cm_chain_book *book = &core->books[number];
    struct successors state = {.since_us = book->unsound_us};
    uint32_t alive = 0;
    for (uint32_t i = 0; i < row->members_count; i++) {
        if (!cm_member_is_alive(core, row->members[i]))
            continue;
        const struct cm_live *live = map_get(&core->lives, row->members[i].node);
        alive++;
        state.since_us = u64_max(state.since_us, live == NULL ? 0 : live->alive_since_us);
        weigh(&state, !has_confirmed(core, row, row->members[i]) && !PLANTED(R146_SILENCE_IS_PROOF),
              CM_NEED_REPORTS);
    }
    for (uint32_t i = 0; i < CM_SEEN; i++)
        weigh(&state,
              (book->seen[i].flags & CM_REPORT_DAMAGE) != 0 &&
                  cm_row_names_process(row, book->seen[i].member) && !PLANTED(R146_DAMAGE_IGNORED),
              CM_NEED_REPAIR);
    weigh(&state, alive == 0, CM_NEED_REPAIR);
    weigh(&state,
          (alive < row->members_count || alive < row->replicas || alive < core->state->replicas) &&
              !PLANTED(R146_SHORT_CHAIN_IGNORED),
          CM_NEED_SUCCESSORS);
    /* Its next epoch is near. */
    uint32_t target = 0;
    weigh(&state,
          chain->has_decided || row->frozen || row->joiner.node != 0 ||
              cm_moves_leaver(core, number, &target) != 0 || book->proposal != 0,
          CM_NEED_GRACE);
    return state;
}

/* A stale replica may be from before any split of its chain, and then has the children's keys. */
static struct successors of_family(const struct cm_core *core, uint32_t number)
{
    struct successors state = of_chain(core, number);
    uint32_t step = core->state->chains_founded;
    while (step != 0 && step <= number)
        step *= 2;
    for (uint32_t child = number + step; step != 0 && child < core->book_count; child += step) {
        enum cm_need need = of_chain(core, child).need;
        weigh(&state, need > CM_NEED_GRACE, need);
    }
    return state;
}

/* ---- coding groups ---- */

static struct successors of_group(const struct cm_core *core, uint64_t id)
{
    const struct cm_group *group = cm_state_group(core->state, id);
    const struct cm_group_book *book = map_get(&core->coding->books, id);
    if (book == NULL || book->surveyed_version != group->version)
        return (struct successors){.need = CM_NEED_REPORTS};
    struct successors state = {.since_us = book->unsound_us};
    weigh(&state, book->facts.is_short && !PLANTED(R146_DAMAGE_IGNORED), CM_NEED_REPAIR);
    weigh(&state, !book->facts.is_confirmed && !PLANTED(R146_SILENCE_IS_PROOF), CM_NEED_REPORTS);
    weigh(&state, book->facts.margin < group->shape.m, CM_NEED_SUCCESSORS);
    weigh(&state,
          !cm_group_is_complete(group) ||
              (book->wanted_back_us != 0 && core->now_us < book->wanted_back_us + WANTED_BACK_US),
          CM_NEED_GRACE);
    if (PLANTED(R112_RELEASED_EARLY) && cm_group_is_complete(group))
        return (struct successors){0};
    return state;
}

/* A stale replica may have the bytes of chunks that were coded since, in any group. A full margin
 * is not asked for, because a rebuild may be waiting for the space of that replica. */
static enum cm_need need_of_coded_chunks(const struct cm_core *core, uint64_t *ret_group)
{
    enum cm_need worst = CM_NEED_NONE;
    for (uint32_t i = 0; i < core->state->groups.count; i++) {
        const struct cm_group *group = &core->state->groups.items[i];
        const struct cm_group_book *book = map_get(&core->coding->books, group->id);
        bool is_safe = book != NULL && book->surveyed_version == group->version &&
                       (!book->facts.has_data || book->facts.is_readable);
        if (is_safe || group->state == WIRE_GROUP_RETIRED)
            continue;
        enum cm_need need = of_group(core, group->id).need;
        if (need > worst) {
            worst = need;
            *ret_group = group->id;
        }
    }
    return worst;
}

/* ---- the predicate ---- */

enum cm_need cm_retired_need(const struct cm_core *core, enum wire_retired_kind kind,
                             uint64_t subject, const struct cm_live *owner)
{
    struct successors state =
        kind == WIRE_RETIRED_SLOT ? of_group(core, subject) : of_family(core, (uint32_t)subject);
    uint64_t grace_us =
        cm_state_setting(core->state, "delete-after", CM_DELETE_AFTER_SECONDS) * 1000000;
    bool is_full =
        owner != NULL && (owner->is_full || cm_space_used_percent(owner) >= CM_SPACE_FILL_PERCENT);
    /* While the disk refuses puts, so do all chains that it still has (D247). */
    if (is_full)
        grace_us = u64_min(grace_us, owner->is_full ? 0 : FULL_DISK_GRACE_US);
    if (is_full && PLANTED(R146_FULL_DISK_SKIPS_ALL))
        return CM_NEED_NONE;
    /* A node that has just returned may get its role back. */
    uint64_t since_us =
        u64_max(u64_max(state.since_us, core->since_us), owner == NULL ? 0 : owner->alive_since_us);
    weigh(&state, core->now_us < since_us + grace_us, CM_NEED_GRACE);
    uint64_t group = 0;
    if (kind == WIRE_RETIRED_REPLICA && state.need == CM_NEED_NONE)
        return need_of_coded_chunks(core, &group);
    return state.need;
}

/* ---- all copies of a node ---- */

static void count(struct cm_blocker *blocker, enum wire_retired_kind kind, uint64_t subject,
                  enum cm_need need)
{
    if (need <= CM_NEED_GRACE)
        return;
    blocker->counts[kind]++;
    if (need > blocker->need) {
        blocker->need = need;
        blocker->kind = kind;
        blocker->subject = subject;
    }
}

/* After a recall or a restore, the holders may not know of a stripe that they lack. Only a former
 * holder can tell, by handing back its slot (R108), and only while it runs. */
static bool is_handing_back(const struct cm_core *core, const struct cm_node *node, uint64_t id)
{
    if (node == NULL || core->state->features < FEATURES_RETIRED || !cm_is_alive(core, node->id))
        return false;
    const struct cm_coding_node *known = map_get(&core->coding->nodes, node->id);
    if (known == NULL || known->message.type == WIRE_NONE ||
        known->message.u.heartbeat.incarnation != node->incarnation)
        return true;
    const struct wire_coding_report *report = known->message.u.heartbeat.coding;
    uint64_t epoch = cm_state_group(core->state, id)->epoch;
    for (uint32_t i = 0; i < report->slots_count; i++) {
        const struct wire_slot_report *slot = &report->slots[i];
        if (slot->group == id && slot->bytes > 0 && (!slot->is_complete || slot->epoch != epoch))
            return true;
    }
    return false;
}

/* No copy is needed of a group that its holders and all heads call empty. */
static void count_group(const struct cm_core *core, const struct cm_node *node, uint64_t id,
                        struct cm_blocker *blocker)
{
    const struct cm_group_book *book = map_get(&core->coding->books, id);
    if (book != NULL && !book->facts.has_data && core->coding->is_usage_known)
        return;
    struct successors state = of_group(core, id);
    weigh(&state, state.need <= CM_NEED_GRACE && is_handing_back(core, node, id), CM_NEED_REPORTS);
    count(blocker, WIRE_RETIRED_SLOT, id, state.need);
}

/* Only the node can tell whether it has objects that a restart lost, and only under a map with that
 * restart. */
static enum cm_need need_of_lost_objects(const struct cm_state *state, const struct cm_live *live)
{
    if (live != NULL && (live->set_aside.waiting > 0 || live->set_aside.undecided > 0))
        return CM_NEED_SUCCESSORS;
    uint64_t version = live == NULL ? 0 : live->set_aside_version;
    return version < state->restart_version ? CM_NEED_REPORTS : CM_NEED_NONE;
}

struct cm_blocker cm_retired_blocker(const struct cm_core *core, const struct cm_node *node)
{
    static const struct cm_inventory unknown;
    const struct cm_state *state = core->state;
    const struct cm_live *live = node == NULL ? NULL : map_get(&core->lives, node->id);
    const bool *is_listed = (live == NULL ? &unknown : &live->inventory)->is_listed;
    const struct cm_retired_disk *disk = node == NULL ? NULL : cm_retired_disk(state, node);
    struct cm_blocker blocker = {0};
    if (node != NULL)
        count(&blocker, WIRE_RETIRED_SET_ASIDE, 0, need_of_lost_objects(state, live));
    bool may_have_replica = !is_listed[WIRE_RETIRED_REPLICA];
    for (uint32_t i = 0; disk != NULL && i < disk->count; i++) {
        const struct wire_retired *name = &disk->copies[i].name;
        if (!is_listed[name->kind] || cm_retired_epoch(state, node, name) == 0)
            continue;
        may_have_replica = may_have_replica || name->kind == WIRE_RETIRED_REPLICA;
        if (name->kind == WIRE_RETIRED_REPLICA)
            count(&blocker, WIRE_RETIRED_REPLICA, name->subject,
                  of_family(core, (uint32_t)name->subject).need);
        else if (name->kind == WIRE_RETIRED_SLOT)
            count_group(core, node, name->subject, &blocker);
    }
    for (uint32_t i = 0; !is_listed[WIRE_RETIRED_REPLICA] && i < core->book_count; i++)
        count(&blocker, WIRE_RETIRED_REPLICA, i, of_chain(core, i).need);
    for (uint32_t i = 0; !is_listed[WIRE_RETIRED_SLOT] && i < state->groups.count; i++)
        if (state->groups.items[i].state != WIRE_GROUP_RETIRED)
            count_group(core, node, state->groups.items[i].id, &blocker);
    uint64_t group = 0;
    enum cm_need need = may_have_replica ? need_of_coded_chunks(core, &group) : CM_NEED_NONE;
    if (need > blocker.need)
        count(&blocker, WIRE_RETIRED_SLOT, group, need);
    return blocker;
}

void cm_blocker_print(const struct cm_blocker *blocker, struct text *text)
{
    if (blocker->kind == WIRE_RETIRED_SET_ASIDE) {
        bool is_known = blocker->need != CM_NEED_REPORTS;
        text_append(text, "it has %sobjects that a restore or chain restart lost%s",
                    is_known ? "" : "not told this leader whether it has ",
                    is_known ? " (`catena admin set-aside`)" : "");
        return;
    }
    bool is_group = blocker->kind == WIRE_RETIRED_SLOT;
    const char *what = is_group ? "holder" : "replica";
    text_append(text, "%s %llu ", is_group ? "coding group" : "chain",
                (unsigned long long)blocker->subject);
    if (blocker->need == CM_NEED_REPAIR)
        text_append(text, "has missing or corrupt data");
    else if (blocker->need == CM_NEED_REPORTS)
        text_append(text, "has a %s that has not confirmed its data to the leader yet", what);
    else
        text_append(text, "lacks a %s", what);
}
