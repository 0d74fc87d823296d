#include "chainnode/core/holder/holder.h"

#include "base/features.h"
#include "chainnode/core/holder/audit.h"
#include "chainnode/core/holder/hand_back.h"
#include "chainnode/core/holder/lost_history.h"
#include "chainnode/core/holder/serve.h"
#include "chainnode/core/holder/tasks.h"
#include "chainnode/core/integrity/donor.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/state/effects.h"

enum { POLL_US = 500000 }; /* for free space, a new `repair-rate`, and a map that has been synced */

static void stop(struct cn_core *core, struct cn_slot *slot)
{
    cn_audit_cancel(slot);
    cn_hand_back_cancel(slot);
    cn_tasks_cancel(core, slot);
    slot->is_listed = slot->is_checked = slot->is_behind = slot->is_gone = false;
    slot->dropped.length = 0;
}

void cn_holder_free(struct cn_core *core)
{
    struct cn_holder *holder = core->holder;
    if (holder == NULL)
        return;
    LIST_FOREACH_SAFE (link, &holder->writing)
        cn_slot_change_free(holder, CONTAINER_OF(link, struct cn_slot_change, link));
    LIST_FOREACH_SAFE (link, &holder->queued)
        cn_slot_change_free(holder, CONTAINER_OF(link, struct cn_slot_change, link));
    LIST_FOREACH_SAFE (link, &holder->slots) {
        stop(core, CN_SLOT_OF(link));
        cn_slot_free(core, CN_SLOT_OF(link));
    }
    for (unsigned i = 0; i < BOUND_FRAGMENTS; i++)
        map_release(&holder->by_group[i]);
    map_release(&holder->reads);
    mem_free(holder);
}

/* ---- following the map ---- */

static void follow_held(struct cn_core *core, struct cn_slot *slot, const struct wire_group *group)
{
    const struct wire_group_slot *own = &group->slots[slot->name.slot];
    bool is_new =
        !slot->is_held || slot->since != own->since || (slot->is_complete && !own->is_complete);
    int margin = cn_group_margin(core, group);
    /* A sibling that returns may be the only one to know of a stripe, or to have a fragment. */
    bool has_news = is_new || slot->epoch != group->epoch || margin > slot->margin;
    if (is_new)
        stop(core, slot);
    slot->is_held = true;
    slot->is_complete = own->is_complete;
    slot->since = own->since;
    slot->margin = margin;
    cn_audit_ask_again(slot);
    if (!has_news)
        return;
    slot->wanted.due_us = slot->wanted.rounds = 0;
    for (uint32_t i = 0; i < group->slots_count; i++)
        cn_donor_connect(core, group->slots[i].node);
    if (slot->is_complete && !PLANTED(R109_ROLLBACK_UNNOTICED)) {
        slot->is_checked = slot->is_checked && slot->epoch == group->epoch;
        cn_audit_begin(core, slot);
    } else if (!slot->is_complete && is_new) {
        cn_audit_begin(core, slot);
        cn_slot_log(core, slot, "rebuilding");
    }
}

static void follow(struct cn_core *core, struct cn_slot *slot)
{
    const struct wire_group *group = cn_group(core, slot->name.stripe.group);
    if (group != NULL && cn_slot_is_held(core, group, slot->name.slot)) {
        follow_held(core, slot, group);
    } else if (slot->is_held) {
        stop(core, slot);
        slot->is_held = slot->is_complete = false;
    }
    if (!slot->is_held && (group == NULL || slot->epoch != group->epoch))
        slot->is_checked = false;
    slot->epoch = group == NULL ? 0 : group->epoch;
    if (group != NULL)
        slot->shape = (struct erasure_shape){group->k, group->m};
}

static void follow_map(struct cn_core *core)
{
    struct cn_holder *holder = cn_holder(core);
    if (holder->map_version == core->map_version)
        return;
    holder->map_version = core->map_version;
    size_t cursor = 0;
    for (const struct wire_group *group; (group = cn_group_next(core, &cursor)) != NULL;)
        for (uint32_t i = 0; i < group->slots_count; i++)
            if (cn_slot_is_held(core, group, i))
                (void)cn_slot_make(core, group->id, (uint8_t)i);
    LIST_FOREACH (link, &holder->slots)
        follow(core, CN_SLOT_OF(link));
    cn_lost_history_follow_map(core);
    cn_holder_wake(core, core->now_us);
}

/* ---- the job ---- */

static uint64_t count_lost(const struct cn_slot *slot)
{
    uint64_t lost = slot->lost[0] > slot->lost[1] ? slot->lost[0] : slot->lost[1];
    return lost < slot->wanted.count ? lost : slot->wanted.count;
}

static void step_held(struct cn_core *core, struct cn_slot *slot)
{
    cn_audit_step(core, slot);
    if (slot->audit != NULL || (slot->rebuilds > 0 && !PLANTED(R105_COMPLETE_TOO_EARLY)) ||
        slot->changes > 0)
        return;
    slot->is_behind = false;
    bool has_all = slot->is_listed &&
                   (slot->wanted.count == count_lost(slot) || PLANTED(R105_COMPLETE_TOO_EARLY));
    if (slot->is_checked || (!slot->is_complete && !has_all))
        return;
    slot->is_checked = true;
    if (!slot->is_complete)
        cn_slot_log(core, slot, "rebuilt");
    cn_coding_report_soon(core);
}

static bool has_successor(const struct cn_core *core, const struct cn_slot *slot)
{
    const struct wire_group *group = cn_group(core, slot->name.stripe.group);
    return core->features >= FEATURES_RETIRED && group != NULL &&
           slot->name.slot < group->slots_count && group->slots[slot->name.slot].is_complete;
}

/* R108: it hands back as soon as the slot has a successor, because a drain waits for that, and once
 * more before the deletion. */
static void step_former(struct cn_core *core, struct cn_slot *slot)
{
    if (!slot->is_gone)
        cn_audit_recount_former(core, slot);
    if (slot->changes > 0)
        return;
    if (slot->is_gone) {
        cn_slot_log(core, slot, "deleted");
        stop(core, slot);
        cn_slot_free(core, slot);
    } else if (cn_slot_may_drop(core, slot)) {
        if (cn_hand_back_step(core, slot))
            (void)cn_slot_change(core, slot, CN_SLOT_DROP, &slot->name.stripe);
    } else if (!slot->is_checked && has_successor(core, slot) && cn_hand_back_step(core, slot)) {
        cn_hand_back_cancel(slot);
        slot->is_checked = true;
        cn_coding_report_soon(core);
    }
}

void cn_holder_run(struct cn_core *core)
{
    struct cn_holder *holder = cn_holder(core);
    follow_map(core);
    for (struct cn_slot_change *change; (change = cn_slot_change_done(core)) != NULL;) {
        cn_slot_change_answer(core, change);
        cn_slot_change_free(holder, change);
        cn_holder_wake(core, core->now_us);
    }
    if (core->now_us < holder->due_us && !cn_tasks_have_news(holder))
        return;
    holder->due_us = core->now_us + POLL_US;
    if (core->map_version == 0)
        return;
    cn_tasks_step(core);
    LIST_FOREACH_SAFE (link, &holder->slots) {
        struct cn_slot *slot = CN_SLOT_OF(link);
        if (slot->is_held)
            step_held(core, slot);
        else
            step_former(core, slot);
    }
    cn_lost_history_search(core);
    cn_tasks_start(core);
}

bool cn_holder_receive(struct cn_core *core, const struct cn_event *event)
{
    unsigned type = event->message->type;
    if (cn_hand_back_receive(core, event->message))
        return true;
    if (type == WIRE_FRAGMENT_PUT)
        cn_recv_fragment_put(core, event);
    else if (type == WIRE_FRAGMENT_DELETE)
        cn_recv_fragment_delete(core, event);
    else if (type == WIRE_FRAGMENT_GET)
        cn_recv_fragment_get(core, event);
    else if (type == WIRE_FRAGMENT_LIST)
        cn_recv_fragment_list(core, event);
    else if (type == WIRE_FRAGMENT_LISTED)
        cn_recv_fragment_listed(core, event);
    else if (type == WIRE_FATE)
        cn_recv_fate(core, event->node, &event->message->u.fate);
    else if (type == WIRE_FRAGMENT_DONE)
        cn_recv_hint_done(core, &event->message->u.fragment_done);
    else
        return false;
    return true;
}

void cn_holder_scrubbed(struct cn_core *core)
{
    if (!cn_holder_is_needed(core))
        return;
    follow_map(core);
    LIST_FOREACH (link, &cn_holder(core)->slots)
        cn_audit_doubt_sum(core, CN_SLOT_OF(link));
}

/* ---- reports ---- */

static uint64_t lacking(const struct cn_slot *slot)
{
    return slot->wanted.count + slot->is_behind;
}

static struct wire_slot_report report_of(const struct cn_core *core, const struct cn_slot *slot)
{
    bool is_empty = slot->sum.count == 0 && slot->puts == 0;
    return (struct wire_slot_report){
        .group = slot->name.stripe.group,
        .slot = slot->name.slot,
        .k = slot->shape.data,
        .m = slot->shape.parity,
        .epoch = slot->epoch,
        .is_complete = slot->is_checked,
        .lacking = lacking(slot),
        .lost = count_lost(slot),
        .bytes = is_empty || slot->sum.bytes > 0 ? slot->sum.bytes : 1,
        .position = slot->position,
        .is_waiting = cn_audit_has_missing(slot) && slot->rebuilds == 0 && !core->is_full,
    };
}

void cn_holder_report(struct cn_core *core)
{
    struct wire_coding_report *report = cn_holder_is_needed(core) ? cn_coding_report(core) : NULL;
    if (report == NULL)
        return;
    follow_map(core);
    const struct cn_holder *holder = cn_holder(core);
    size_t count = 0;
    for (unsigned i = 0; i < BOUND_FRAGMENTS; i++)
        count += holder->by_group[i].count;
    struct wire_slot_report *slots = cn_arena_alloc(core, count * sizeof *slots);
    report->slots = slots;
    LIST_FOREACH (link, &holder->slots) {
        if (report->slots_count < WIRE_SLOT_REPORTS_MAX)
            slots[report->slots_count++] = report_of(core, CN_SLOT_OF(link));
    }
    cn_lost_history_report(core, report);
}

uint64_t cn_core_fragment_index_failures(const struct cn_core *core)
{
    return core->holder == NULL ? 0 : core->holder->index_failures;
}

void cn_core_fragments(const struct cn_core *core, struct cn_fragment_counts *ret_counts)
{
    const struct cn_holder *holder = core->holder;
    *ret_counts = holder == NULL ? (struct cn_fragment_counts){0} : holder->counts;
    if (holder == NULL)
        return;
    LIST_FOREACH (link, &holder->slots) {
        const struct cn_slot *slot = CN_SLOT_OF(link);
        ret_counts->stored += slot->sum.count;
        ret_counts->stored_bytes += slot->sum.bytes;
        ret_counts->lacking += slot->is_held ? lacking(slot) : 0;
        ret_counts->unconfirmed += slot->unconfirmed.count;
        ret_counts->audits += slot->audit != NULL || slot->rebuilds > 0;
    }
}
