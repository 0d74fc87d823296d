/* A planned stop (R49), driven by the leader: every chain is frozen and drained, and where each one
 * ended is written down. Then processes may be switched off in any order, and nobody is taken out
 * of a chain for that. When they come back, who stands at that end goes on, and nothing is copied.
 *
 * How far it is follows from a setting in the log (enum wire_stop). Until everything has ended, an
 * ordinary failure is treated like any other, and the stop is called off when the leader changes or
 * when it takes too long: whoever asked for it sees that, or is gone himself. */
#include "config_master/core/leader/stop.h"

#include "base/contract.h"
#include "base/features.h"
#include "base/planted.h"
#include "base/text.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/timeline.h"
#include "config_master/core/state/rollback.h"

enum { DRAIN_MAX_US = 30000000 };
/* The host that has ordered a stop needs a moment to stop its master. A quorum that lasts longer
 * is one that has come back (R166). */
enum { HOST_STOP_US = 3000000 };
/* A node that is switched on later than the others is waited for, for so many times the grace of an
 * unplanned restart: less when two members are there. */
enum { GRACES_FOR_ONE = 20, GRACES_FOR_MORE = 6 };

void cm_stop_reset(struct cm_core *core)
{
    core->stop = (struct cm_stop_book){0};
}

bool cm_stop_is_draining(const struct cm_core *core)
{
    return core->stop.since_us != 0 && cm_stop_state(core->state) == WIRE_STOP_DRAINING;
}

void cm_stop_changed(struct cm_core *core)
{
    bool is_draining = cm_stop_state(core->state) == WIRE_STOP_DRAINING;
    core->stop.ends_us = 0;
    if (!is_draining)
        core->stop.since_us = 0;
    else if (core->stop.since_us == 0 && core->stop.is_ordered)
        core->stop.since_us = core->stop.look_us = core->marks_due_us = core->now_us;
}

uint64_t cm_stop_grace_us(const struct cm_core *core, uint32_t chain)
{
    const struct plan_row *row = &core->state->chains[chain].active;
    uint32_t present = 0;
    if (cm_stop_state(core->state) != WIRE_STOP_DONE || !row->frozen)
        return core->options.restart_grace_us;
    for (uint32_t i = 0; i < row->members_count; i++)
        present += cm_is_alive(core, row->members[i].node) ? 1 : 0;
    return core->options.restart_grace_us * (present > 1 ? GRACES_FOR_MORE : GRACES_FOR_ONE);
}

/* ---- whether a chain has ended ---- */

/* What it has committed is the mark: nothing is committed after it, so a member that comes back
 * with less, or with something else, is recognised (R34). */
static bool is_at_mark(const struct cm_core *core, uint32_t number, struct wire_member member)
{
    const struct cm_chain *chain = &core->state->chains[number];
    const struct cm_seen *seen = cm_seen_find(core, number, member.node);
    return seen != NULL && cm_member_equal(seen->member, member) &&
           (seen->flags & WIRE_REPORT_HALTED) == 0 && seen->applied == seen->committed &&
           seen->committed == chain->mark &&
           (chain->mark == 0 || seen->digest == chain->mark_digest);
}

/* Nobody can serve it, and no restart is on its way. */
static bool is_down(const struct cm_core *core, uint32_t number)
{
    const struct cm_chain *chain = &core->state->chains[number];
    return !cm_has_live_member(core, &chain->active) &&
           !(chain->has_decided && cm_has_live_member(core, &chain->decided));
}

/* The node that keeps the chain from its end; 0: it has ended, or stands still anyway, because it
 * is halted or nobody of it lives. */
static uint32_t who_is_awaited(const struct cm_core *core, uint32_t number)
{
    const struct cm_chain *chain = &core->state->chains[number];
    const struct plan_row *row = &chain->active;
    const struct cm_chain_book *book = &core->books[number];
    if (is_down(core, number) || (!chain->has_decided && cm_chain_is_halted(core, number)))
        return 0;
    if (chain->has_decided || !row->frozen || row->joiner.node != 0 || book->proposal != 0)
        return row->members[0].node;
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct cm_seen *seen = cm_seen_find(core, number, row->members[i].node);
        bool is_drained = i > 0 || (seen != NULL && (seen->flags & WIRE_REPORT_DRAINED) != 0);
        if (!is_at_mark(core, number, row->members[i]) || seen->epoch != row->epoch ||
            !is_drained || !cm_member_is_alive(core, row->members[i]))
            return row->members[i].node;
    }
    return 0;
}

/* How many chains have not ended; the first of them, and who it waits for. */
static uint32_t count_awaited(const struct cm_core *core, uint32_t *ret_chain, uint32_t *ret_node)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < core->state->chain_count; i++) {
        uint32_t node = who_is_awaited(core, i);
        if (node != 0 && count++ == 0) {
            *ret_chain = i;
            *ret_node = node;
        }
    }
    return count;
}

/* ---- what chain_plan is told ---- */

struct end {
    uint64_t committed;
    uint64_t digest;
};

/* A chain of which nobody was seen when the others had ended may have members that were only cut
 * off, and stand elsewhere. */
static bool are_members_at_mark(const struct cm_core *core, uint32_t number)
{
    const struct plan_row *row = &core->state->chains[number].active;
    for (uint32_t i = 0; i < row->members_count; i++)
        if (cm_member_is_alive(core, row->members[i]) && !is_at_mark(core, number, row->members[i]))
            return false;
    return true;
}

/* R33, R49: who has the same committed history and nothing undecided. Members that never left a
 * chain that has ended stand at its mark. False: not known, or more than that. */
static bool find_end(const struct cm_core *core, uint32_t number, const struct plan_input *input,
                     const struct plan_node *fact, struct end *ret_end)
{
    const struct cm_chain *chain = &core->state->chains[number];
    const struct cm_seen *seen = cm_seen_find(core, number, fact->node);
    struct wire_member process = {.node = fact->node, .incarnation = fact->incarnation};
    if (input->has_ended && fact->is_alive && cm_row_has_member(&chain->active, process)) {
        *ret_end = (struct end){chain->mark, chain->mark_digest};
        return are_members_at_mark(core, number);
    }
    if (!fact->holds || seen->applied != seen->committed)
        return false;
    *ret_end = (struct end){seen->committed, seen->digest};
    return true;
}

static bool are_equal(struct end a, struct end b)
{
    return (a.committed == b.committed && (a.digest == b.digest || a.committed == 0)) ||
           PLANTED(R33_HISTORY_NOT_COMPARED);
}

void cm_stop_facts(const struct cm_core *core, uint32_t number, struct plan_input *input,
                   struct plan_node *nodes)
{
    enum wire_stop stop = cm_stop_state(core->state);
    struct end ends[BOUND_CHAIN_MEMBERS * 2 + 2];
    input->is_stopping = cm_stop_is_draining(core);
    input->has_ended =
        (stop == WIRE_STOP_DONE || stop == WIRE_STOP_LEAVING) && input->active->frozen;
    input->is_wanted_again = input->has_ended && stop == WIRE_STOP_LEAVING;
    /* Masters of the first release do not know a row that several start together. */
    if (core->state->features < FEATURES_MOVES)
        return;
    for (uint32_t i = 0; i < input->nodes_count && i < ARRAY_COUNT(ends); i++) {
        if (!find_end(core, number, input, &nodes[i], &ends[i]))
            continue;
        nodes[i].history = i + 1;
        for (uint32_t k = 0; k < i; k++)
            if (nodes[k].history == k + 1 && are_equal(ends[k], ends[i]))
                nodes[i].history = k + 1;
    }
}

/* ---- from one state to the next ---- */

static void set_state(struct cm_core *core, uint64_t stop)
{
    struct cm_item item = {.kind = CM_ITEM_SETTING_SET};
    item.u.setting_set.name = slice_of_text(CM_STOP_SETTING);
    item.u.setting_set.value = stop;
    core->stop.proposal = cm_propose_item(core, &item);
}

void cm_stop_proposed(struct cm_core *core, uint64_t id)
{
    if (core->stop.proposal == id)
        core->stop.proposal = 0;
}

static void look_at_drain(struct cm_core *core)
{
    uint32_t chain = 0;
    uint32_t node = 0;
    bool is_ours = core->stop.since_us != 0;
    if (is_ours && core->inflight == 0 && core->dirty_count == 0 &&
        count_awaited(core, &chain, &node) == 0) {
        TRACE(&core->options.trace, "stopped");
        set_state(core, WIRE_STOP_DONE);
    } else if (!is_ours || core->now_us >= core->stop.since_us + DRAIN_MAX_US) {
        TRACE(&core->options.trace, "stop-abandoned chain=%u node=%u", chain, node);
        set_state(core, WIRE_STOP_NONE);
    }
}

/* Over when every chain has gone on. Those of which no member has lived on go on by the same rules
 * without it (R33), or never. So they are not waited for after an order to start, nor once a node
 * of theirs is back and the others have had their time: repairs and snapshots pause meanwhile. */
static bool is_over(const struct cm_core *core, enum wire_stop stop)
{
    for (uint32_t i = 0; i < core->state->chain_count; i++) {
        const struct plan_row *row = &core->state->chains[i].active;
        uint64_t back_us = core->books[i].gather_since_us;
        if (!row->frozen)
            continue;
        bool is_given_up = stop == WIRE_STOP_LEAVING ||
                           (back_us != 0 && core->now_us > back_us + cm_stop_grace_us(core, i));
        if (!is_given_up || cm_has_live_member(core, row))
            return false;
    }
    return true;
}

static void look_at_host_stop(struct cm_core *core)
{
    if (core->stop.ends_us == 0)
        core->stop.ends_us = core->now_us + HOST_STOP_US;
    if (core->now_us < core->stop.ends_us || PLANTED(R166_STOP_NEVER_ENDS))
        return;
    TRACE(&core->options.trace, "quorum-back");
    set_state(core, WIRE_STOP_LEAVING + CM_STOP_BY_HOST);
}

void cm_stop_tick(struct cm_core *core)
{
    enum wire_stop stop = cm_stop_state(core->state);
    if (stop == WIRE_STOP_NONE || core->stop.proposal != 0 || core->now_us < core->stop.look_us)
        return;
    core->stop.look_us =
        core->now_us + core->options.heartbeat_us / (stop == WIRE_STOP_DRAINING ? 4 : 1);
    if (stop == WIRE_STOP_DRAINING) {
        look_at_drain(core);
    } else if (core->now_us >= core->grace_until_us && is_over(core, stop)) {
        TRACE(&core->options.trace, "started");
        set_state(core, WIRE_STOP_NONE);
    } else if (cm_stop_is_by_host(core->state)) {
        look_at_host_stop(core);
    }
}

uint64_t cm_stop_deadline_us(const struct cm_core *core)
{
    bool is_idle = cm_stop_state(core->state) == WIRE_STOP_NONE || core->stop.proposal != 0;
    return is_idle ? UINT64_MAX : core->stop.look_us;
}

/* ---- a new stop after a former one ---- */

/* Those that stood still anyway were never frozen. */
static bool has_a_chain_gone_on(const struct cm_core *core)
{
    for (uint32_t i = 0; i < core->state->chain_count; i++)
        if (!core->state->chains[i].active.frozen && who_is_awaited(core, i) != 0)
            return true;
    return false;
}

/* A member that was switched off and on lets its chain go on by itself, sooner or later. */
static bool has_a_member_come_back(const struct cm_core *core)
{
    for (uint32_t i = 0; i < core->state->chain_count; i++) {
        const struct plan_row *row = &core->state->chains[i].active;
        for (uint32_t k = 0; row->frozen && k < row->members_count; k++)
            if (cm_is_alive(core, row->members[k].node) &&
                !cm_member_is_alive(core, row->members[k]))
                return true;
    }
    return false;
}

/* The setting is behind the chains, and a stop that is DONE would be taken for the one that is
 * ordered now: the operator would switch off a cluster that takes writes. So the former one is
 * ended first. False: that cannot be done yet. */
bool cm_stop_end_former(struct cm_core *core)
{
    enum wire_stop stop = cm_stop_state(core->state);
    if (stop != WIRE_STOP_DONE && stop != WIRE_STOP_LEAVING)
        return true;
    if (stop == WIRE_STOP_DONE && !has_a_chain_gone_on(core))
        return !has_a_member_come_back(core);
    if (stop == WIRE_STOP_LEAVING && !is_over(core, stop))
        return false;
    if (core->stop.proposal == 0)
        set_state(core, WIRE_STOP_NONE);
    return true;
}

/* ---- status ---- */

static void print_frozen(const struct cm_core *core, struct text *text)
{
    uint32_t frozen = 0;
    struct text nodes;
    text_init(&nodes);
    for (uint32_t i = 0; i < core->state->chain_count; i++)
        frozen += core->state->chains[i].active.frozen ? 1 : 0;
    for (uint32_t i = 0; i < core->state->node_count; i++)
        if (!cm_is_alive(core, core->state->nodes[i]->id))
            text_append(&nodes, " %u", core->state->nodes[i]->id);
    text_append(text, "%u of %u chains are quiesced and accept no writes. ", frozen,
                core->state->chain_count);
    if (cm_stop_is_by_host(core->state))
        text_append(text, "A host did that when it shut down. They resume by themselves once a "
                          "majority of the masters runs");
    else if (cm_timeline_is_unchecked(core)) /* R153: the stop may be one of an old copy */
        text_append(text, "No node has reported to the leader yet. The chains resume when the "
                          "nodes are back");
    else if (nodes.length > 0)
        text_append(text,
                    "Missing: node%.120s. The chains resume when those nodes are back. To resume "
                    "now without them: catena admin start",
                    text_cstr(&nodes));
    else
        text_append(text, "All nodes are up. A chain none of whose nodes was restarted resumes "
                          "only with: catena admin start");
    text_release(&nodes);
}

void cm_stop_status(struct cm_core *core, struct wire_message *message)
{
    struct wire_admin_reply *reply = &message->u.admin_reply;
    enum wire_stop stop = cm_stop_state(core->state);
    struct text text;
    text_init(&text);
    reply->stop = (uint8_t)stop;
    if (stop == WIRE_STOP_DRAINING && core->is_leader) {
        uint32_t chain = 0;
        uint32_t node = 0;
        uint32_t count = count_awaited(core, &chain, &node);
        if (count > 0)
            text_append(&text, "%u chains are not quiesced yet; chain %u waits for node %u", count,
                        chain, node);
    } else if (stop != WIRE_STOP_NONE && cm_rollback_witness(core->state) != 0) {
        text_append(&text, "according to masters that were rolled back: see the alarm");
    } else if (stop != WIRE_STOP_NONE) {
        print_frozen(core, &text);
    }
    reply->stop_text = cm_message_format(message, "%s", text_cstr(&text));
    text_release(&text);
}
