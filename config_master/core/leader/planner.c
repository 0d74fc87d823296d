#include "config_master/core/leader/planner.h"

#include <string.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/generic/u64.h"
#include "base/planted.h"
#include "config_master/core/leader/activation.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/detector.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/facts.h"
#include "config_master/core/leader/joiners.h"
#include "config_master/core/leader/links.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/publish.h"
#include "config_master/core/leader/replan.h"
#include "config_master/core/leader/stop.h"
#include "config_master/core/state/membership.h"
#include "config_master/plan/validate.h"

enum { INFLIGHT_MAX = 256 };

/* One command has to fit into one delta of the map, or every node gets the whole map for it. A
 * split adds one more row. */
enum { BATCH_ROWS = CM_PAGE_ROWS - 1 };
_Static_assert((int)BATCH_ROWS <= (int)CM_ROWS_PER_COMMAND, "a batch is one command");

/* One command being filled. */
struct batch {
    struct cm_change *changes;
    uint32_t count;
    struct cm_bad_link links[BOUND_CHAIN_MEMBERS]; /* newly cut; low and high only */
    uint32_t links_count;
};

static void batch_send_nodes(struct cm_core *core, struct codec *writer)
{
    /* The id is known only after cm_propose: all of this command share the next one. */
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *node = core->state->nodes[i];
        struct cm_live *live = cm_live(core, node->id);
        if (live == NULL || live->state_proposal != 0)
            continue;
        enum wire_node_state wanted = live->was_alive ? WIRE_NODE_ALIVE : WIRE_NODE_DOWN;
        if (node->state == wanted)
            continue;
        struct cm_item item = {.kind = CM_ITEM_NODE_STATE};
        item.u.node_state.node = node->id;
        item.u.node_state.incarnation = node->incarnation;
        item.u.node_state.state = wanted;
        cm_command_append(writer, &item);
        live->state_proposal = core->next_id;
    }
    core->nodes_dirty = false;
}

static void batch_flush(struct cm_core *core, struct batch *batch)
{
    if (batch->count == 0 && !core->nodes_dirty)
        return;
    struct codec writer = {0};
    cm_command_begin(&writer);
    if (core->nodes_dirty)
        batch_send_nodes(core, &writer);
    for (uint32_t i = 0; i < batch->links_count; i++) {
        struct cm_item item = {.kind = CM_ITEM_BAD_LINK};
        item.u.bad_link.a = batch->links[i].low;
        item.u.bad_link.b = batch->links[i].high;
        cm_command_append(&writer, &item);
    }
    if (batch->count > 0) {
        struct cm_item item = {.kind = CM_ITEM_ROWS};
        item.u.rows.changes = batch->changes;
        item.u.rows.count = batch->count;
        cm_command_append(&writer, &item);
    }
    if (writer.length == 1) {
        codec_release(&writer);
        return;
    }
    for (uint32_t i = 0; i < batch->count; i++)
        core->books[batch->changes[i].chain].proposal = core->next_id;
    cm_propose(core, &writer);
    core->inflight++;
    batch->count = 0;
    batch->links_count = 0;
}

/* R35: a removal or cancellation because of a cut link is remembered with it, once per pair. */
static void remember_cut_links(const struct cm_core *core, struct batch *batch,
                               const struct cm_facts *facts)
{
    for (uint32_t i = 0; i < facts->input.links_count; i++) {
        const struct plan_link *link = &facts->links[i];
        if (!link->is_cut || cm_link_is_remembered(core, link->a, link->b))
            continue;
        uint32_t low = link->a < link->b ? link->a : link->b;
        uint32_t high = link->a < link->b ? link->b : link->a;
        bool known = batch->links_count == ARRAY_COUNT(batch->links);
        for (uint32_t j = 0; j < batch->links_count; j++)
            known = known || (batch->links[j].low == low && batch->links[j].high == high);
        if (!known)
            batch->links[batch->links_count++] = (struct cm_bad_link){.low = low, .high = high};
    }
}

/* R39, R43: a member, or joiner, that is alive and leaves because of its disk comes back to it; if
 * that happens again and again it waits longer each time. */
static void note_damaged_leavers(struct cm_core *core, const struct cm_facts *facts,
                                 const struct plan_row *after)
{
    for (uint32_t i = 0; i < facts->input.nodes_count; i++) {
        const struct plan_node *fact = &facts->nodes[i];
        struct wire_member process = {.node = fact->node, .incarnation = fact->incarnation};
        bool is_given_up = !fact->is_alive && cm_is_alive(core, fact->node);
        if (cm_row_names_process(facts->input.active, process) &&
            !cm_row_names_process(after, process) &&
            (is_given_up || (fact->is_alive && fact->is_rotten)))
            cm_detector_damaged(core, fact->node, is_given_up);
    }
}

/* leaver: whose place a joiner takes, 0: the chain is short. */
static void batch_add(struct cm_core *core, struct batch *batch, uint32_t number,
                      const struct plan_step *step, uint32_t leaver)
{
    const struct cm_chain *chain = &core->state->chains[number];
    struct cm_change *change = &batch->changes[batch->count++];
    *change = (struct cm_change){
        .chain = number,
        .expected_epoch = chain->active.epoch,
        .expected_decided = chain->has_decided ? chain->decided.epoch : 0,
        .row = step->row,
    };
    switch (step->kind) {
    case PLAN_ADD_JOINER:
        change->kind = leaver == 0 ? CM_CHANGE_SET : CM_CHANGE_MOVE;
        change->leaver = leaver;
        break;
    case PLAN_REMOVE:
    case PLAN_RESTART:
    case PLAN_RESUME:
        change->kind = CM_CHANGE_DECIDE;
        break;
    case PLAN_ACTIVATE:
        change->kind = CM_CHANGE_ACTIVATE;
        break;
    case PLAN_SPLIT:
        change->kind = CM_CHANGE_SPLIT;
        change->twin = core->state->chain_count;
        break;
    case PLAN_CANCEL_JOINER:
    case PLAN_APPEND:
    case PLAN_FREEZE:
    case PLAN_PERMUTE:
    case PLAN_UNFREEZE:
    case PLAN_SETTINGS:
        change->kind = CM_CHANGE_SET;
        break;
    case PLAN_NONE:
        IMPOSSIBLE("nothing to propose");
    }
    TRACE(&core->options.trace, "chain-plan chain=%u step=%s epoch=%llu", number,
          plan_kind_name(step->kind), (unsigned long long)step->row.epoch);
    if (batch->count == BATCH_ROWS)
        batch_flush(core, batch);
}

/* A leader that hands its leadership over takes no proposals and says so at once: planning again in
 * the same step would go on for ever. */
static void plan_later(struct cm_core *core, uint32_t chain)
{
    core->books[chain].was_refused = true;
    cm_replan_at(core, core->now_us + core->options.heartbeat_us / 10);
}

/* R49: a member of a chain that has ended lives by the log, but this leader has not heard it. It
 * may have been switched off while no master looked on, and be about to come back: a row with its
 * old process would cost it a copy. Silence answers that soon. */
static bool awaits_word(const struct plan_input *input)
{
    const struct plan_row *row = input->active;
    for (uint32_t i = 0; i < input->nodes_count && input->has_ended; i++) {
        const struct plan_node *fact = &input->nodes[i];
        struct wire_member process = {.node = fact->node, .incarnation = fact->incarnation};
        if (fact->is_alive && !fact->has_told && cm_row_has_member(row, process))
            return true;
    }
    return false;
}

/* Some of what a chain waits for (a pause, a remembered link, a hung disk) ends without an event.
 */
static void plan_short_again(struct cm_core *core, uint32_t number, uint64_t until_us)
{
    const struct plan_row *row = &core->state->chains[number].active;
    uint64_t again_us = core->now_us + core->options.silence_us;
    if (row->members_count < row->replicas)
        cm_replan_at(core, until_us == 0 ? again_us : u64_min(until_us, again_us));
}

static void plan_chain(struct cm_core *core, uint32_t number, struct cm_facts *facts,
                       struct batch *batch)
{
    struct cm_chain_book *book = &core->books[number];
    if (book->proposal != 0)
        return; /* planned again when its outcome is known */
    /* When a node returns, thousands of chains wait for it, and each copy that begins or ends lets
     * all of them ask again. Nothing else about them has changed: the answer is the same. */
    if (book->wants_room_only && !cm_resyncs_have_room(core, &core->state->chains[number].active)) {
        plan_short_again(core, number, 0);
        return;
    }
    cm_facts_gather(core, number, facts);
    if (awaits_word(&facts->input)) {
        plan_later(core, number);
        return;
    }
    struct plan_step step;
    plan_next(&facts->input, &step);
    const char *why = NULL;
    INVARIANT(step.kind == PLAN_NONE || plan_validate(&facts->input, &step, &why));
    if (step.kind == PLAN_NONE) {
        plan_short_again(core, number, facts->join.until_us);
        return;
    }
    if (step.kind == PLAN_ACTIVATE) {
        if (!cm_activation_is_due(core, number, &step))
            return;
        book->proposal = cm_activation_correct_restart(core, number);
        if (book->proposal == 0)
            book->proposal = cm_activation_end_feeds(core, number);
        if (book->proposal != 0) {
            core->inflight++;
            return;
        }
    }
    uint32_t leaver = cm_chain_is_short(&core->state->chains[number]) ? 0 : facts->input.evict;
    if (step.kind == PLAN_ADD_JOINER && leaver == 0)
        cm_joiners_started(core, &step.row, facts->join.best.copy);
    const struct plan_row *active = facts->input.active;
    if (step.kind == PLAN_CANCEL_JOINER && active->members_count < active->replicas &&
        facts->input.cancel_joiner && cm_joiners_cancelled(core, active) && !PLANTED(R199_NO_PAUSE))
        cm_detector_damaged(core, active->joiner.node, false);
    if (step.kind == PLAN_REMOVE || step.kind == PLAN_CANCEL_JOINER) {
        remember_cut_links(core, batch, facts);
        note_damaged_leavers(core, facts, &step.row);
    }
    batch_add(core, batch, number, &step, leaver);
}

/* A stop changes every chain. If the masters applied all of that in one step, they could miss Raft
 * heartbeats, and a new leader cancels the stop. So it proceeds one command at a time. */
static bool must_wait(const struct cm_core *core)
{
    return core->inflight > 0 && core->dirty_count > BATCH_ROWS && cm_stop_is_draining(core);
}

void cm_planner_run(struct cm_core *core)
{
    if (!core->is_leader || core->stop.proposal != 0 ||
        (core->dirty_count == 0 && !core->nodes_dirty) || core->inflight >= INFLIGHT_MAX ||
        must_wait(core))
        return;
    struct cm_facts *facts = mem_alloc(sizeof *facts);
    struct batch batch = {0};
    batch.changes = mem_alloc(BATCH_ROWS * sizeof *batch.changes);
    cm_resyncs_count(core);
    uint32_t done = 0;
    for (; done < core->dirty_count && !must_wait(core); done++) {
        core->books[core->dirty[done]].is_dirty = false;
        plan_chain(core, core->dirty[done], facts, &batch);
    }
    core->dirty_count -= done;
    if (core->dirty_count > 0)
        memmove(core->dirty, core->dirty + done, core->dirty_count * sizeof *core->dirty);
    batch_flush(core, &batch);
    mem_free(batch.changes);
    mem_free(facts);
}

void cm_planner_proposed(struct cm_core *core, uint64_t id, enum err err)
{
    bool ours = false;
    for (uint32_t i = 0; i < core->book_count; i++) {
        if (core->books[i].proposal != id)
            continue;
        core->books[i].proposal = 0;
        if (err == ERR_OK)
            cm_replan_chain(core, i);
        else
            plan_later(core, i);
        ours = true;
    }
    size_t cursor = 0;
    struct cm_live *live;
    while ((live = map_next(&core->lives, &cursor, NULL)) != NULL) {
        if (live->registering == id)
            live->registering = 0;
        if (live->state_proposal == id) {
            live->state_proposal = 0;
            ours = true;
        }
    }
    if (ours && core->inflight > 0)
        core->inflight--;
}

void cm_planner_reset(struct cm_core *core)
{
    core->inflight = 0;
}
