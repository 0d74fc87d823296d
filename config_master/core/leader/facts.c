#include "config_master/core/leader/facts.h"

#include "base/contract.h"
#include "base/planted.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/corruption.h"
#include "config_master/core/leader/disks.h"
#include "config_master/core/leader/joiners.h"
#include "config_master/core/leader/lease.h"
#include "config_master/core/leader/links.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/marks.h"
#include "config_master/core/leader/moves.h"
#include "config_master/core/leader/replan.h"
#include "config_master/core/leader/rescue.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/leader/split.h"
#include "config_master/core/leader/stop.h"
#include "config_master/core/leader/swap.h"
#include "config_master/core/leader/topology.h"
#include "config_master/core/state/membership.h"
#include "config_master/core/state/node_history.h"
#include "config_master/core/state/write_floor.h"

static const struct plan_node *facts_find(const struct cm_facts *facts, uint32_t node)
{
    for (uint32_t i = 0; i < facts->input.nodes_count; i++) {
        if (facts->nodes[i].node == node)
            return &facts->nodes[i];
    }
    return NULL;
}

/* The incarnation of the node that the serving set names, 0 if none. */
static uint64_t serving_incarnation(const struct plan_row *row, uint32_t node)
{
    for (uint32_t i = 0; i < row->serving_count; i++) {
        if (row->serving[i].node == node)
            return row->serving[i].incarnation;
    }
    return 0;
}

static void add_node(struct cm_core *core, const struct cm_chain *chain, struct cm_facts *facts,
                     struct wire_member member)
{
    if (member.node == 0 || facts_find(facts, member.node) != NULL)
        return;
    INVARIANT(facts->input.nodes_count < CM_FACT_NODES);
    struct plan_node *fact = &facts->nodes[facts->input.nodes_count++];
    *fact = (struct plan_node){.node = member.node, .dead_through = cm_dead_through(core, member)};
    const struct cm_node *node = cm_state_node(core->state, member.node);
    if (node == NULL)
        return;
    fact->incarnation = node->incarnation;
    fact->is_alive = cm_is_alive(core, member.node);
    const struct cm_seen *seen = cm_seen_find(core, chain->active.chain, member.node);
    const struct cm_live *live = cm_live(core, member.node);
    fact->has_told = live != NULL && live->is_reported && live->incarnation == node->incarnation;
    /* Only what this incarnation itself has said in this term. */
    if (seen == NULL || seen->member.incarnation != node->incarnation || live == NULL ||
        live->incarnation != node->incarnation)
        return;
    fact->is_syncing = (seen->flags & WIRE_REPORT_SYNCING) != 0;
    /* R39: what a member said in another epoch is no proof now, and after a repair no damage. */
    bool is_about_now = seen->epoch == chain->active.epoch;
    bool has_role = cm_row_names_process(&chain->active, seen->member);
    fact->is_proven = (seen->flags & WIRE_REPORT_PROVEN) != 0 && has_role &&
                      (is_about_now || PLANTED(R39_OLD_PROOF));
    fact->is_rotten = (seen->flags & WIRE_REPORT_ROTTEN) != 0 && (!has_role || is_about_now);
    bool is_halted = (seen->flags & WIRE_REPORT_HALTED) != 0;
    /* Another disk than the one that served holds nothing of it (S13). */
    uint64_t served = serving_incarnation(&chain->active, member.node);
    bool same_disk = cm_history_is_same_disk(node, served) || PLANTED(R34_OTHER_DISK_BELIEVED);
    fact->holds = (seen->flags & WIRE_REPORT_HOLDS) != 0 && !is_halted && same_disk &&
                  !cm_marks_is_rolled_back(core, chain->active.chain, seen);
}

static void add_row_nodes(struct cm_core *core, const struct cm_chain *chain,
                          struct cm_facts *facts, const struct plan_row *row)
{
    for (uint32_t i = 0; i < row->members_count; i++)
        add_node(core, chain, facts, row->members[i]);
    add_node(core, chain, facts, row->joiner);
    for (uint32_t i = 0; i < row->serving_count; i++)
        add_node(core, chain, facts, row->serving[i]);
}

/* A busy moment makes many silent at once, and whoever is left alone has the only copy: its death
 * would stop the chain. So mere silence takes the last copy but one only after a longer while;
 * until then the silent ones count as alive here, and what they have to answer waits. */
static void spare_last_copies(struct cm_core *core, struct cm_facts *facts,
                              const struct plan_row *row)
{
    uint32_t alive = 0;
    for (uint32_t i = 0; i < row->members_count; i++)
        alive += cm_is_alive(core, row->members[i].node) ? 1 : 0;
    for (uint32_t i = 0; i < row->members_count && alive == 1; i++) {
        uint64_t since_us = cm_silent_since_us(core, row->members[i]);
        uint64_t until_us = since_us + core->options.last_copies_us;
        if (since_us == 0 || core->now_us >= until_us)
            continue;
        for (uint32_t k = 0; k < facts->input.nodes_count; k++)
            if (facts->nodes[k].node == row->members[i].node)
                facts->nodes[k].is_alive = true;
        core->books[row->chain].spares_silent = true;
        cm_replan_at(core, until_us);
    }
}

/* R43: who holds the others up counts as dead here, though it lives: it is told, and says at once
 * that it has left. */
static void give_up_disks(const struct cm_core *core, struct cm_facts *facts,
                          const struct plan_row *row)
{
    for (uint32_t i = 0; i < facts->input.nodes_count; i++) {
        struct plan_node *fact = &facts->nodes[i];
        struct wire_member process = {.node = fact->node, .incarnation = fact->incarnation};
        if (cm_row_names_process(row, process) && cm_disk_gives_way(core, row, process) &&
            !PLANTED(R43_STALL_IGNORED))
            fact->is_alive = false;
    }
}

static void add_link(struct cm_core *core, struct cm_facts *facts, uint32_t a, uint32_t b,
                     uint64_t least_us)
{
    /* Who halted says nothing any more: that is no cut link, and nobody is taken out for it (R27).
     */
    bool is_cut = cm_link_is_cut_for(core, a, b, least_us) &&
                  !cm_chain_is_halted(core, facts->input.active->chain);
    if (!is_cut && !cm_link_is_remembered(core, a, b))
        return;
    if (facts->input.links_count < CM_FACT_LINKS)
        facts->links[facts->input.links_count++] =
            (struct plan_link){.a = a, .b = b, .is_cut = is_cut};
}

static void add_report(const struct cm_core *core, uint32_t chain, struct wire_member sender,
                       uint32_t flag, struct plan_report *ret_report)
{
    const struct cm_seen *seen = cm_seen_find(core, chain, sender.node);
    if (seen != NULL && cm_member_equal(seen->member, sender) && (seen->flags & flag) != 0)
        *ret_report = (struct plan_report){.sender = sender, .epoch = seen->epoch};
}

static void offer(struct cm_core *core, const struct cm_chain *chain, struct cm_facts *facts,
                  uint32_t node)
{
    facts->candidate = node;
    facts->input.candidates_count = 1;
    add_node(core, chain, facts, (struct wire_member){.node = node});
}

/* D31: who is to be replaced, and by whom. */
static void add_move(struct cm_core *core, const struct cm_chain *chain, struct cm_facts *facts)
{
    uint32_t to = 0;
    facts->input.evict = cm_moves_leaver(core, chain->active.chain, &to);
    facts->input.cancel_joiner = cm_space_cancels_move(core, chain->active.chain);
    if (to == 0 || cm_chain_is_short(chain))
        return;
    offer(core, chain, facts, to);
}

/* A resync that is about to end is left alone. So is a chain that lacks records, because a new
 * epoch would bar the stale replicas again (R144). */
static void add_repair(struct cm_core *core, const struct cm_chain *chain, struct cm_facts *facts)
{
    const struct plan_row *row = &chain->active;
    if (!chain->has_decided)
        facts->join = cm_joiners_plan(core, row);
    if (facts->join.kind == JOIN_START)
        offer(core, chain, facts, facts->join.best.node);
    bool is_left_alone = facts->input.synced.epoch == row->epoch ||
                         (facts->join.best.copy >= JOIN_COPY_COMPLETE &&
                          cm_corruption_lacks_records(core, row->chain, row->members[0]));
    if (row->joiner.node != 0 && ((facts->join.kind == JOIN_CANCEL && !is_left_alone) ||
                                  cm_rescue_blocks(core, row->joiner.node, row->chain) ||
                                  cm_corruption_cancels_joiner(core, row->chain)))
        facts->input.cancel_joiner = true;
}

/* From a chain that has ended nobody is taken out: so whoever is back has to be waited for, or
 * given up, also when its disk has nothing (R49). */
static bool is_back(const struct plan_input *input, const struct plan_node *fact)
{
    uint64_t served = serving_incarnation(input->active, fact->node);
    return fact->is_alive && (fact->holds || (input->has_ended && fact->has_told && served != 0 &&
                                              served < fact->incarnation));
}

/* R33: some member of the last serving set has returned; the others get a short time to. */
static bool grace_is_over(struct cm_core *core, uint32_t number, const struct cm_facts *facts)
{
    struct cm_chain_book *book = &core->books[number];
    bool any_returned = false;
    for (uint32_t i = 0; i < facts->input.nodes_count; i++)
        any_returned = any_returned || is_back(&facts->input, &facts->nodes[i]);
    if (!any_returned) {
        book->gather_since_us = 0;
        return false;
    }
    if (book->gather_since_us == 0)
        book->gather_since_us = core->now_us;
    uint64_t end_us = book->gather_since_us + cm_stop_grace_us(core, number);
    if (core->now_us >= end_us)
        return true;
    cm_replan_at(core, end_us);
    return false;
}

void cm_facts_gather(struct cm_core *core, uint32_t number, struct cm_facts *facts)
{
    struct cm_chain *chain = &core->state->chains[number];
    const struct plan_row *row = &chain->active;
    memset(facts, 0, sizeof *facts);
    struct plan_input *input = &facts->input;
    input->active = row;
    input->decided = chain->has_decided ? &chain->decided : NULL;
    input->nodes = facts->nodes;
    input->links = facts->links;
    input->candidates = &facts->candidate;
    add_row_nodes(core, chain, facts, row);
    cm_stop_facts(core, number, input, facts->nodes);
    cm_split_facts(core, number, input, facts->nodes);
    if (!chain->has_decided)
        spare_last_copies(core, facts, row);
    else
        add_row_nodes(core, chain, facts, &chain->decided);
    give_up_disks(core, facts, row);
    /* A cut link, like silence, takes the last copy but one only after a longer while. */
    uint64_t least_us = row->members_count == 2 ? core->options.last_copies_us : 0;
    for (uint32_t i = 0; i + 1 < row->members_count; i++)
        add_link(core, facts, row->members[i].node, row->members[i + 1].node, least_us);
    uint32_t tail = row->members[row->members_count - 1].node;
    if (row->joiner.node != 0)
        add_link(core, facts, tail, row->joiner.node, 0);
    add_report(core, number, row->members[row->members_count - 1], WIRE_REPORT_SYNCED,
               &input->synced);
    add_report(core, number, row->members[0], WIRE_REPORT_DRAINED, &input->drained);
    input->order = cm_swap_order(core, number, &input->order_count);
    add_move(core, chain, facts);
    add_repair(core, chain, facts);
    input->any_replica = cm_state_setting(core->state, "any-replica", 0) != 0;
    input->write_floor = cm_write_floor_of_chain(core->state, row);
    input->replicas = (uint32_t)cm_state_setting(core->state, "replicas", core->state->replicas);
    if (input->evict == 0 && row->members_count > input->replicas)
        input->evict = cm_topology_surplus(core, row);
    input->grace_is_over = grace_is_over(core, number, facts);
}
