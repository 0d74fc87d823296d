#include "chainnode/core/holder/tasks.h"

#include "base/features.h"
#include "chainnode/core/fragment/fate_ask.h"
#include "chainnode/core/fragment/fetch.h"
#include "chainnode/core/fragment/send.h"
#include "chainnode/core/holder/audit.h"
#include "chainnode/core/holder/changes.h"
#include "chainnode/core/holder/lost_history.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/resync/structs.h"
#include "chainnode/core/state/link.h"

enum {
    REBUILT_STRIPES_MAX = 16,
    SLOW_FETCH_US = 200000,
    CAUTIOUS_STRIPES = 4,
    PACE_KNOWN_US = 30000000,
    QUESTIONS_MAX = 64,
    ASKS_MAX = 3,
    ANSWER_US = 200000, /* doubles with each ask */
    FETCHES_MAX = 5,    /* while the attempt is pending */
    PENDING_PAUSE_US = 500000,
    ROUND_PAUSE_US = 500000,
    ROUND_DOUBLINGS_MAX = 3,
    MARK_PAUSE_US = 10000,     /* more for each mark that a round leaves */
    RESTING_PAUSE_US = 200000, /* and more for each that waits for an operator */
    BURST_US = 100000,
};

#define TASK_OF(node) CONTAINER_OF(node, struct cn_task, link)

static struct cn_task *task_new(struct cn_holder *holder, struct cn_task fields)
{
    struct cn_task *task = mem_alloc(sizeof *task);
    *task = fields;
    list_append(&holder->tasks, &task->link);
    holder->rebuilds += task->is_rebuild;
    holder->questions += !task->is_rebuild;
    task->slot->rebuilds += task->is_rebuild;
    return task;
}

static void task_free(struct cn_holder *holder, struct cn_task *task)
{
    holder->rebuilds -= task->is_rebuild;
    holder->questions -= !task->is_rebuild;
    task->slot->rebuilds -= task->is_rebuild;
    cn_stripe_fetch_free(task->fetch);
    list_remove(&task->link);
    mem_free(task);
}

static void end_with(struct cn_core *core, struct cn_task *task, enum cn_slot_change_kind kind)
{
    (void)cn_slot_change(core, task->slot, kind, &task->stripe);
    task_free(cn_holder(core), task);
}

/* The next round of the marks tries again. */
static void postpone(struct cn_core *core, struct cn_task *task)
{
    if (task->awaited != 0 && core->features >= FEATURES_DELETION_RECORDS)
        end_with(core, task, CN_SLOT_DOUBT);
    else if (task->is_marked || task->awaited != 0)
        task_free(cn_holder(core), task);
    else
        end_with(core, task, CN_SLOT_MISSING);
}

void cn_tasks_cancel(struct cn_core *core, const struct cn_slot *slot)
{
    LIST_FOREACH_SAFE (link, &cn_holder(core)->tasks) {
        if (TASK_OF(link)->slot == slot)
            task_free(cn_holder(core), TASK_OF(link));
    }
}

/* ---- the fate of an attempt ---- */

/* Not at the first failure, which may have raced with the stripe's coding. */
static bool is_unreadable(const struct cn_task *task)
{
    return task->is_rebuild && task->is_marked && task->fetch->err != ERR_OK;
}

static bool is_lost(const struct cn_task *task)
{
    return is_unreadable(task) && task->fetch->err != ERR_UNREACHABLE;
}

/* R206: the question also tells the head whether to list the stripe's object. */
static void ask_head(struct cn_core *core, const struct cn_task *task)
{
    cn_fate_ask(core,
                (struct wire_fate_ask){.request = task->request,
                                       .stripe = task->stripe,
                                       .is_lost = is_unreadable(task),
                                       .awaited = is_unreadable(task) ? task->fetch->awaited : 0});
}

static void tell_siblings(struct cn_core *core, const struct cn_task *task)
{
    const struct wire_group *group = cn_group(core, task->stripe.group);
    const struct wire_message hint = {.type = WIRE_FATE,
                                      .u.fate = {.stripe = task->stripe, .fate = WIRE_FATE_DEAD}};
    for (uint32_t i = 0; group != NULL && i < group->slots_count; i++)
        if ((task->awaited & 1U << i) != 0)
            cn_send_any(core, group->slots[i].node, &hint);
}

static void ask(struct cn_core *core, struct cn_task *task)
{
    if (task->asks == 0)
        task->asked_us = core->now_us;
    if (task->asks == ASKS_MAX && cn_link_may_hold(core, 0, task->asked_us)) {
        task->due_us = core->now_us + CN_LINK_LOOK_US;
        cn_holder_wake(core, task->due_us);
        return;
    }
    if (task->asks == ASKS_MAX) {
        postpone(core, task);
        return;
    }
    if (task->request == 0)
        task->request = cn_request_new(core);
    task->due_us = core->now_us + ((uint64_t)ANSWER_US << task->asks++);
    cn_holder_wake(core, task->due_us);
    if (task->awaited != 0)
        tell_siblings(core, task);
    else
        ask_head(core, task);
}

/* R105: a restarted chain never says that a half-sent stripe is dead. But the stripe may only look
 * half-sent, and belong to a set-aside copy: completing the slot would release its last holders. */
static bool may_skip(const struct cn_core *core, const struct cn_task *task)
{
    const struct cn_stripe_fetch *fetch = task->fetch;
    const struct cn_chain *chain = cn_chain_of_stripe(core, &task->stripe);
    bool is_rescued =
        chain != NULL && CN_FRAGMENT_STATE(core)->rescued_version >= chain->row.version;
    return fetch->err == ERR_NOT_FOUND && fetch->is_partial && (!fetch->may_return || is_rescued);
}

/* The fragment could not be rebuilt, and its attempt is not dead. */
static void judge_failure(struct cn_core *core, struct cn_task *task, uint8_t fate)
{
    if (fate == WIRE_FATE_PENDING && task->fetches < FETCHES_MAX) {
        cn_stripe_fetch_free(task->fetch);
        task->fetch = NULL;
        task->request = task->asks = 0;
        task->due_us = core->now_us + PENDING_PAUSE_US;
    } else if (fate == WIRE_FATE_UNKNOWN && may_skip(core, task)) {
        end_with(core, task, CN_SLOT_UNWANT);
    } else {
        task->slot->lost[0] += fate == WIRE_FATE_LIVE && is_lost(task);
        postpone(core, task);
    }
}

/* R107: a sibling that compared its names while this slot had the attempt has no doubt about it.
 * One that is away compares again when it returns, as this node does after a crash. */
static void delete_and_tell(struct cn_core *core, struct cn_task *task)
{
    const struct wire_group *group = cn_group(core, task->stripe.group);
    struct cn_task hint = {.slot = task->slot, .stripe = task->stripe};
    for (uint32_t i = 0; group != NULL && hint.slot->is_held && i < group->slots_count; i++)
        if (i != hint.slot->name.slot &&
            cn_holder_is_alive(core, group->slots[i].node, &group->slots[i].disk))
            hint.awaited |= 1U << i;
    end_with(core, task, CN_SLOT_DELETE);
    if (hint.awaited != 0)
        ask(core, task_new(cn_holder(core), hint));
}

static bool has_attempt(const struct cn_core *core, const struct cn_slot *slot,
                        const struct wire_stripe *stripe)
{
    const struct cn_fragment_name name = {*stripe, slot->name.slot};
    struct kv_scan scan = cn_slot_scan(core, &name, CN_SCOPE_ATTEMPT, (struct cn_fragment_key){0});
    bool is_there = cn_slot_scan_next(&scan);
    kv_scan_abandon(&scan);
    return is_there;
}

/* A hint deletes nothing. It is confirmed when the attempt has a durable mark, or no fragment. */
static void take_hint(struct cn_core *core, uint32_t node, const struct wire_stripe *stripe)
{
    for (uint8_t number = 0; number < BOUND_FRAGMENTS; number++) {
        struct cn_slot *slot = cn_slot_find(core, stripe->group, number);
        if (slot == NULL || !slot->is_held || cn_slot_changes_are_full(cn_holder(core)))
            continue;
        const struct wire_message done = {.type = WIRE_FRAGMENT_DONE,
                                          .u.fragment_done = {.stripe = *stripe, .slot = number}};
        if (has_attempt(core, slot, stripe))
            cn_slot_change(core, slot, CN_SLOT_DOUBT, stripe)->node = node;
        else
            cn_send_any(core, node, &done);
        cn_questions_outdate(cn_holder(core), stripe);
    }
}

void cn_recv_hint_done(struct cn_core *core, const struct wire_fragment_done *done)
{
    struct cn_holder *holder = cn_holder(core);
    LIST_FOREACH_SAFE (link, &holder->tasks) {
        struct cn_task *task = TASK_OF(link);
        if (task->awaited == 0 || done->slot >= BOUND_FRAGMENTS ||
            !wire_stripe_same_attempt(&task->stripe, &done->stripe))
            continue;
        task->awaited &= ~(1U << done->slot);
        if (task->awaited == 0) {
            task_free(holder, task);
            cn_holder_wake(core, core->now_us);
        }
    }
}

/* The mark stays, unless it stands for nothing. */
static void keep_for_operator(struct cn_core *core, struct cn_task *task)
{
    if (!cn_lost_history_count(core, task->slot, &task->stripe) && task->slot->puts == 0)
        end_with(core, task, CN_SLOT_CONFIRM);
    else
        postpone(core, task);
}

static void obey(struct cn_core *core, struct cn_task *task, uint8_t fate)
{
    if (fate == WIRE_FATE_DEAD || (PLANTED(R107_GARBAGE_GUESSED) && fate != WIRE_FATE_LIVE)) {
        TRACE(&core->options.trace, "group %llu slot %u: attempt %llu.%llu is dead",
              (unsigned long long)task->stripe.group, task->slot->name.slot,
              (unsigned long long)task->stripe.attempt.epoch,
              (unsigned long long)task->stripe.attempt.lsn);
        delete_and_tell(core, task);
    } else if (task->is_rebuild) {
        judge_failure(core, task, fate);
    } else if (fate == WIRE_FATE_LIVE && !task->is_outdated) {
        end_with(core, task, CN_SLOT_CONFIRM);
    } else if (fate == WIRE_FATE_UNKNOWN) {
        keep_for_operator(core, task);
    } else {
        postpone(core, task);
    }
}

void cn_recv_fate(struct cn_core *core, uint32_t node, const struct wire_fate *answer)
{
    if (answer->request == 0)
        take_hint(core, node, &answer->stripe);
    LIST_FOREACH (link, &cn_holder(core)->tasks) {
        struct cn_task *task = TASK_OF(link);
        if (task->request != 0 && task->request == answer->request &&
            wire_stripe_same_attempt(&task->stripe, &answer->stripe)) {
            obey(core, task, answer->fate);
            cn_holder_wake(core, core->now_us);
            return;
        }
    }
}

/* ---- running ---- */

/* R118. A holder receives, so no queue of its own shows that links or disks are full: the time
 * that a fetch takes does. */
static void adapt_to_clients(struct cn_core *core, const struct cn_task *task)
{
    struct cn_holder *holder = cn_holder(core);
    holder->fetched_us = core->now_us;
    if (task->fetch->err == ERR_OK)
        cn_link_note_transfer(core, core->now_us - task->fetch_us);
    if (core->now_us - task->fetch_us > SLOW_FETCH_US)
        holder->extra_rebuilds /= 2;
    else if (holder->extra_rebuilds < REBUILT_STRIPES_MAX)
        holder->extra_rebuilds++;
}

static void fetched(struct cn_core *core, struct cn_task *task)
{
    struct cn_holder *holder = cn_holder(core);
    const struct cn_stripe_fetch *fetch = task->fetch;
    adapt_to_clients(core, task);
    if (CN_PACE(core)->rate != 0) {
        if (holder->paced_us + BURST_US < core->now_us)
            holder->paced_us = core->now_us - BURST_US;
        holder->paced_us += fetch->read_bytes * 1000000 / CN_PACE(core)->rate;
    }
    if (fetch->err != ERR_OK) {
        TRACE(&core->options.trace, "group %llu slot %u: fragment not rebuilt: %s",
              (unsigned long long)task->stripe.group, task->slot->name.slot, err_name(fetch->err));
        ask(core, task);
        return;
    }
    (void)cn_slot_put(core, task->slot, &fetch->stub, fetch->bytes);
    if (task->is_marked) { /* an earlier round may have had it listed; the answer is ignored */
        task->request = cn_request_new(core);
        ask_head(core, task);
    }
    task->slot->position++;
    holder->counts.rebuilt++;
    holder->counts.rebuilt_bytes += fetch->bytes->length;
    task_free(holder, task);
}

static bool has_fetched(const struct cn_task *task)
{
    return task->fetch != NULL && task->fetch->is_done && task->request == 0;
}

static void run(struct cn_core *core, struct cn_task *task)
{
    if (!cn_holder_is_due(core, task->due_us))
        return;
    if (task->is_rebuild && task->fetch == NULL) {
        uint8_t slot = task->slot->name.slot;
        task->fetch = task->is_marked ? cn_stripe_search_new(core, &task->stripe, slot)
                                      : cn_stripe_fetch_new(core, &task->stripe, slot);
        task->fetches++;
        task->fetch_us = core->now_us;
    }
    if (has_fetched(task))
        fetched(core, task);
    else if (!task->is_rebuild || task->request != 0)
        ask(core, task);
}

bool cn_tasks_have_news(const struct cn_holder *holder)
{
    LIST_FOREACH (link, &holder->tasks) {
        if (has_fetched(TASK_OF(link)))
            return true;
    }
    return false;
}

void cn_tasks_step(struct cn_core *core)
{
    LIST_FOREACH_SAFE (link, &cn_holder(core)->tasks)
        run(core, TASK_OF(link));
}

/* ---- starting ---- */

static void start(struct cn_core *core, struct cn_task wanted)
{
    struct cn_holder *holder = cn_holder(core);
    LIST_FOREACH (link, &holder->tasks) {
        const struct cn_task *other = TASK_OF(link);
        if (other->slot == wanted.slot && other->is_rebuild == wanted.is_rebuild &&
            wire_stripe_equal(&other->stripe, &wanted.stripe))
            return;
    }
    run(core, task_new(holder, wanted));
}

/* An audit that follows another one also lists the stripes that were in flight. */
static void start_missing(struct cn_core *core, struct cn_slot *slot)
{
    const struct wire_stripe stripe = cn_audit_take_missing(slot);
    if (cn_slot_has_fragment(core, slot, &stripe))
        cn_holder_wake(core, core->now_us);
    else
        start(core, (struct cn_task){.slot = slot, .stripe = stripe, .is_rebuild = true});
}

/* Marks are read only while no batch is in flight, so that they agree with their count. */
static bool are_due(struct cn_core *core, const struct cn_marks *marks)
{
    return marks->count > 0 && list_is_empty(&cn_holder(core)->writing) &&
           cn_holder_is_due(core, marks->due_us);
}

static void end_round(struct cn_core *core, struct cn_slot *slot, struct cn_marks *marks)
{
    if (marks->next.length == 0) { /* the marks are lost or cannot be read */
        marks->count = 0;
        cn_audit_doubt_sum(core, slot);
    }
    marks->next.length = 0;
    marks->due_us = core->now_us + ((uint64_t)ROUND_PAUSE_US << marks->rounds) +
                    (marks->count * MARK_PAUSE_US) + (marks->resting * RESTING_PAUSE_US);
    marks->rounds += marks->rounds < ROUND_DOUBLINGS_MAX;
}

static void start_marked(struct cn_core *core, struct cn_slot *slot, struct cn_marks *marks)
{
    bool is_rebuild = marks == &slot->wanted;
    struct cn_fragment_key from = marks->next;
    if (from.length == 0)
        from = cn_fragment_key(marks->space, &slot->name, CN_SCOPE_SLOT);
    if (marks->next.length == 0 && is_rebuild) {
        slot->lost[1] = slot->lost[0];
        slot->lost[0] = 0;
    } else if (marks->next.length == 0) {
        cn_lost_history_begin_round(slot);
    }
    struct cn_fragment_key to = cn_fragment_key_end(marks->space, &slot->name, CN_SCOPE_SLOT);
    struct kv_scan scan = kv_scan_begin(&core->kv, CN_FAMILY_META, cn_fragment_key_slice(&from),
                                        cn_fragment_key_slice(&to));
    if (kv_scan_next(&scan) && scan.key.length == marks->scope &&
        scan.value.length == sizeof(uint32_t)) {
        struct cn_fragment_name name = cn_fragment_name_of(scan.key);
        if (!is_rebuild)
            name.stripe.index = bytes_get_u32(scan.value.data);
        marks->next = cn_fragment_key_end(marks->space, &name, marks->scope);
        start(core, (struct cn_task){.slot = slot,
                                     .stripe = name.stripe,
                                     .is_rebuild = is_rebuild,
                                     .is_marked = true});
    } else {
        end_round(core, slot, marks);
    }
    kv_scan_abandon(&scan);
}

/* Slots of equal margin share the window, so that their siblings share the reads. */
static struct cn_slot *most_urgent(struct cn_core *core)
{
    struct cn_slot *best = NULL;
    int best_margin = 0;
    LIST_FOREACH (link, &cn_holder(core)->slots) {
        struct cn_slot *slot = CN_SLOT_OF(link);
        int margin = slot->margin - slot->is_complete; /* of a stripe that it lacks */
        if (!slot->is_held || (!cn_audit_has_missing(slot) && !are_due(core, &slot->wanted)))
            continue;
        if (margin < 0)
            margin = BOUND_FRAGMENTS; /* hardly anything can be rebuilt until a holder returns */
        if (best == NULL || margin < best_margin ||
            (margin == best_margin && slot->rebuilds < best->rebuilds)) {
            best = slot;
            best_margin = margin;
        }
    }
    return best;
}

/* Without clients too, a full window on a slow link would make the first one wait many seconds. */
static uint32_t fetches_max(struct cn_core *core)
{
    const struct cn_holder *holder = cn_holder(core);
    uint32_t window = holder->extra_rebuilds + 1;
    if (cn_has_had_clients(core))
        return window;
    bool is_known = holder->fetched_us != 0 && core->now_us < holder->fetched_us + PACE_KNOWN_US;
    if (is_known && !cn_link_may_hold(core, 0, core->now_us))
        return REBUILT_STRIPES_MAX;
    return is_known && window > CAUTIOUS_STRIPES ? window : CAUTIOUS_STRIPES;
}

/* Rebuilds that wait to try again use no link, and must not hold up the others. */
static bool yields_to_clients(struct cn_core *core)
{
    const struct cn_holder *holder = cn_holder(core);
    if (!cn_holder_is_due(core, core->rest_until_us))
        return true;
    uint32_t most = fetches_max(core);
    if (holder->rebuilds < most)
        return false;
    uint32_t fetching = 0;
    LIST_FOREACH (link, &holder->tasks) {
        const struct cn_task *task = CONTAINER_OF(link, struct cn_task, link);
        fetching += task->is_rebuild && task->fetch != NULL && !task->fetch->is_done;
    }
    return fetching >= most;
}

/* A throttled node keeps about a second's worth in flight, so that it shows steady progress. */
static bool may_rebuild(struct cn_core *core)
{
    const struct cn_holder *holder = cn_holder(core);
    uint64_t rate = CN_PACE(core)->rate;
    if (core->is_full || holder->rebuilds == REBUILT_STRIPES_MAX ||
        cn_slot_changes_are_many(holder) || yields_to_clients(core))
        return false;
    return rate == 0 || (holder->rebuilds <= rate / BOUND_CHUNK_BYTES &&
                         cn_holder_is_due(core, holder->paced_us));
}

void cn_tasks_start(struct cn_core *core)
{
    const struct cn_holder *holder = cn_holder(core);
    for (struct cn_slot *slot; may_rebuild(core) && (slot = most_urgent(core)) != NULL;) {
        if (cn_audit_has_missing(slot))
            start_missing(core, slot);
        else
            start_marked(core, slot, &slot->wanted);
    }
    LIST_FOREACH (link, &holder->slots) {
        struct cn_slot *slot = CN_SLOT_OF(link);
        while (holder->questions < QUESTIONS_MAX && are_due(core, &slot->unconfirmed))
            start_marked(core, slot, &slot->unconfirmed);
    }
}
