/* Chains are split one after the other (R50), driven by the leader.
 *
 * How many there are to be is in the log, and which one is next follows from that (placement.h), so
 * a new leader goes on where the last one was. The members of that chain prepare by themselves:
 * they read in the map that it is its turn. When all have said that they are ready, chain_plan
 * freezes it, and splits it as soon as they have shown the same two halves. A chain that does not
 * get there in time is unfrozen (R36) and tried again later. If it keeps failing, the cluster's
 * writes are probably that slow, so it and the following chains get more time. */
#include "config_master/core/leader/split.h"

#include "base/text.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/corruption.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/joiners.h"
#include "config_master/core/leader/replan.h"
#include "placement/placement.h"

enum { FAILURES_MAX = 6 };   /* doublings of the time until the next attempt */
enum { EXTENSIONS_MAX = 3 }; /* doublings of the time for which a chain may be frozen */

bool cm_split_is_running(const struct cm_core *core)
{
    return core->state->chains_wanted != 0;
}

bool cm_split_is_of(const struct cm_core *core, uint32_t chain)
{
    return cm_split_is_running(core) &&
           chain == pl_split_parent(core->state->chains_founded, core->state->chain_count);
}

static uint32_t parent_of(const struct cm_core *core)
{
    return pl_split_parent(core->state->chains_founded, core->state->chain_count);
}

/* The chain whose turn it is may be frozen already: for a stop, or by the last leader. Its members
 * begin with no halves then, so it has to be unfrozen in time. */
static void note_turn(struct cm_core *core)
{
    if (cm_split_is_running(core) && core->state->chains[parent_of(core)].active.frozen)
        core->split.frozen_us = core->now_us;
}

void cm_split_reset(struct cm_core *core)
{
    core->split = (struct cm_split_book){.begun_us = core->now_us};
    if (core->is_leader)
        note_turn(core);
}

void cm_split_ordered(struct cm_core *core)
{
    if (!cm_split_is_running(core) || core->split.done != 0)
        return;
    core->split.begun_us = core->now_us;
    note_turn(core);
}

/* ---- what it waits for ---- */

static uint64_t unfreeze_at_us(const struct cm_core *core)
{
    return core->split.frozen_us + (core->options.silence_us << core->split.extensions);
}

static bool is_overdue(const struct cm_core *core)
{
    return core->split.frozen_us != 0 && core->now_us >= unfreeze_at_us(core);
}

/* Something that has to end first, with a word about it for people (may be NULL). A chain that
 * waits for a member would be split without it, and that member would need a copy of both. */
static bool is_held(const struct cm_core *core, struct text *text)
{
    uint32_t number = parent_of(core);
    const struct cm_chain *chain = &core->state->chains[number];
    struct join_decision wait = cm_joiners_plan(core, &chain->active);
    const char *why = NULL;
    if (cm_stop_state(core->state) != WIRE_STOP_NONE)
        why = "the cluster is stopped";
    else if (cm_chain_is_halted(core, number))
        why = "it is halted";
    else if (chain->has_decided)
        why = "a replica is being removed";
    else if (chain->active.joiner.node != 0 || chain->leaver != 0)
        why = "a resync is in progress";
    else if (cm_corruption_holds_split(core, number))
        why = "it has corrupt chunks; start or remove any node that is down, or delete what "
              "`catena admin damaged` lists";
    else if (core->now_us < core->split.again_us)
        why = "its replicas were not ready in time; it will be retried soon";
    if (text != NULL && why != NULL)
        text_append(text, "chain %u waits: %s", number, why);
    else if (text != NULL && wait.awaited_count > 0)
        text_append(text, "chain %u waits for node %u, which is %s", number, wait.awaited[0],
                    cm_is_alive(core, wait.awaited[0]) ? "back and awaits its resync" : "away");
    return why != NULL || wait.awaited_count > 0;
}

bool cm_split_is_queued(const struct cm_core *core)
{
    const struct cm_chain *chain = &core->state->chains[parent_of(core)];
    return cm_stop_state(core->state) != WIRE_STOP_NONE || chain->active.joiner.node != 0 ||
           chain->leaver != 0 || cm_joiners_plan(core, &chain->active).awaited_count > 0;
}

/* What the member has said in the present epoch, or NULL. */
static const struct cm_seen *word_of(const struct cm_core *core, const struct plan_row *row,
                                     struct wire_member member)
{
    const struct cm_seen *seen = cm_seen_find(core, row->chain, member.node);
    bool is_word = seen != NULL && cm_member_equal(seen->member, member) &&
                   seen->epoch == row->epoch && (seen->flags & WIRE_REPORT_TWIN) != 0;
    return is_word ? seen : NULL;
}

/* ---- what chain_plan is told ---- */

static bool are_equal(const struct cm_seen *a, const struct cm_seen *b)
{
    return a->committed == b->committed && a->digest == b->digest && a->twin == b->twin;
}

void cm_split_facts(const struct cm_core *core, uint32_t number, struct plan_input *input,
                    struct plan_node *nodes)
{
    const struct plan_row *row = input->active;
    const struct cm_seen *words[BOUND_CHAIN_MEMBERS];
    if (!cm_split_is_of(core, number))
        return;
    input->is_splitting = !is_held(core, NULL) && !is_overdue(core);
    for (uint32_t i = 0; i < row->members_count; i++) {
        struct plan_node *fact = nodes;
        while (fact->node != row->members[i].node)
            fact++;
        words[i] = word_of(core, row, row->members[i]);
        fact->has_twin = words[i] != NULL;
        bool has_halves = row->frozen && words[i] != NULL && words[i]->twin != 0 &&
                          words[i]->applied == words[i]->committed;
        fact->halves = has_halves ? i + 1 : 0;
        for (uint32_t k = 0; k < i && has_halves; k++) {
            if (words[k] != NULL && words[k]->twin != 0 && are_equal(words[k], words[i])) {
                fact->halves = k + 1;
                break;
            }
        }
    }
}

/* Positions alone mark no chain; here the last of them may be what is waited for. */
void cm_split_told(struct cm_core *core, uint32_t chain)
{
    if (core->state->chains[chain].active.frozen && cm_split_is_of(core, chain))
        cm_replan_chain(core, chain);
}

/* ---- the chain changes ---- */

static void note_failure(struct cm_core *core, uint32_t chain)
{
    struct cm_split_book *book = &core->split;
    TRACE(&core->options.trace, "split-delayed chain=%u failures=%u", chain, book->failures + 1);
    /* Writes get at least as much time between two attempts as an attempt may take from them. */
    uint32_t doublings = book->failures > book->extensions ? book->failures : book->extensions;
    book->again_us = core->now_us + (core->options.silence_us << doublings);
    book->failures += book->failures < FAILURES_MAX ? 1 : 0;
    if (book->failures == FAILURES_MAX && book->extensions < EXTENSIONS_MAX)
        book->extensions++;
}

void cm_split_row_changed(struct cm_core *core, uint32_t chain, unsigned change_kind)
{
    struct cm_split_book *book = &core->split;
    const struct plan_row *row = &core->state->chains[chain].active;
    if (change_kind == CM_CHANGE_SPLIT) {
        if (chain + 1 != core->state->chain_count)
            return; /* told once, with the new one */
        TRACE(&core->options.trace, "chain-split chain=%u chains=%u wanted=%u", chain,
              core->state->chain_count, core->state->chains_wanted);
        /* The next order is told from this one by nothing being done yet. */
        uint32_t done = cm_split_is_running(core) ? book->done + 1 : 0;
        *book = (struct cm_split_book){.begun_us = book->begun_us,
                                       .done = done,
                                       .extensions = done == 0 ? 0 : book->extensions};
        note_turn(core);
        if (cm_split_is_running(core))
            cm_replan_chain(core, parent_of(core));
        return;
    }
    if (change_kind == CM_CHANGE_DECIDE || !cm_split_is_of(core, chain))
        return;
    if (row->frozen) {
        book->frozen_us = book->frozen_us == 0 ? core->now_us : book->frozen_us;
        return;
    }
    if (book->frozen_us != 0)
        note_failure(core, chain);
    book->frozen_us = 0;
    book->is_ended = false;
}

uint64_t cm_split_deadline_us(const struct cm_core *core)
{
    const struct cm_split_book *book = &core->split;
    if (!cm_split_is_running(core))
        return UINT64_MAX;
    if (book->frozen_us != 0)
        return book->is_ended ? UINT64_MAX : unfreeze_at_us(core);
    return book->again_us != 0 ? book->again_us : UINT64_MAX;
}

void cm_split_tick(struct cm_core *core)
{
    struct cm_split_book *book = &core->split;
    bool awaited_repair = book->awaits_repair;
    book->awaits_repair =
        cm_split_is_running(core) && cm_corruption_holds_split(core, parent_of(core));
    if (awaited_repair && !book->awaits_repair && cm_split_is_running(core))
        cm_replan_chain(core, parent_of(core));
    if (core->now_us < cm_split_deadline_us(core))
        return;
    if (book->frozen_us != 0)
        book->is_ended = true;
    else
        book->again_us = 0;
    cm_replan_chain(core, parent_of(core));
}

/* ---- status ---- */

static void print_members(const struct cm_core *core, struct text *text)
{
    uint32_t number = parent_of(core);
    const struct plan_row *row = &core->state->chains[number].active;
    uint32_t named = 0;
    for (uint32_t i = 0; i < row->members_count; i++) {
        if (word_of(core, row, row->members[i]) != NULL)
            continue;
        if (named++ == 0)
            text_append(text, "chain %u: its upper half is being prepared on node", number);
        text_append(text, "%s%u", named == 1 ? " " : ", ", row->members[i].node);
    }
    if (named == 0)
        text_append(text, "chain %u is ready", number);
}

void cm_split_print(const struct cm_core *core, struct text *text)
{
    if (!is_held(core, text))
        print_members(core, text);
}

void cm_split_status(const struct cm_core *core, struct wire_message *message)
{
    struct wire_split *split = &message->u.admin_reply.split;
    split->chains = core->state->chain_count;
    split->wanted = core->state->chains_wanted;
    split->text = slice_of_text("");
    if (!cm_split_is_running(core))
        return;
    split->chain = parent_of(core);
    if (!core->is_leader)
        return;
    split->done = core->split.done;
    split->elapsed_ms = (core->now_us - core->split.begun_us) / 1000;
    struct text text;
    text_init(&text);
    cm_split_print(core, &text);
    split->text = cm_message_format(message, "%.255s", text_cstr(&text));
    text_release(&text);
}
