/* What operators do, badly timed: masters and nodes come and go, disks are mixed up and put right.
 * Each chore asks the cluster again and again until it is told that it is so. */
#include <string.h>

#include "base/contract.h"
#include "config_master/core/retired/need.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/core/state/group_table.h"
#include "config_master/raft/internal.h"
#include "config_master/server/server.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/deletion/losses.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/faults.h"

enum { ASK_AGAIN_US = 200000, ANSWER_US = 1500000, FELT_US = 2000000, MASTERS_LEAST = 3 };

static void chore_step(struct world *world, void *subject, uint64_t number);

static void chore_later(struct chore *chore, uint64_t us)
{
    world_plan(chore->world, us, chore_step, chore, 0);
}

static void give_up_drain(struct chore *chore)
{
    faults.was_drain_given_up[chore->node] = true;
    chore->stage = CHORE_IDLE;
}

static void answered(void *context, const struct cl_effect *done)
{
    struct chore *chore = context;
    chore->is_asking = false;
    enum err err = done->result.err;
    bool is_so = err == ERR_OK || err == ERR_NOT_FOUND || err == ERR_EXISTS;
    world_trace(chore->world, "operator: %s %s", err_name(err), done->result.text);
    if (err == ERR_OK && chore->stage == CHORE_NODE_DRAIN)
        events_note(COVERAGE_DRAIN);
    if (chore->stage == CHORE_NODE_REMOVE)
        faults.was_removal_sent[chore->node] = true;
    if (is_so && chore->stage == CHORE_MASTER_REMOVE)
        chore->stage = CHORE_MASTER_WAIT;
    else if (is_so && chore->stage == CHORE_MASTER_ADD)
        chore->stage = CHORE_IDLE;
    else if (is_so && chore->stage == CHORE_NODE_REMOVE)
        chore->stage = CHORE_NODE_RETURN;
    else if (chore->stage == CHORE_NODE_REMOVE && strstr(done->result.text, "only copy") != NULL)
        chore->stage = CHORE_NODE_UNDRAIN; /* the corruption came after it was switched off */
    else if (is_so && chore->stage == CHORE_NODE_UNDRAIN && chore->is_drained)
        chore->stage = CHORE_NODE_REMOVE;
    else if (is_so && chore->stage == CHORE_NODE_DRAIN)
        chore->stage = world_once_in(chore->world, 4) ? CHORE_NODE_UNDRAIN : CHORE_NODE_EMPTY;
    else if ((is_so && chore->stage == CHORE_NODE_UNDRAIN) ||
             (err == ERR_INVALID && chore->stage == CHORE_NODE_DRAIN))
        give_up_drain(chore); /* cancelled, or the others are too few at the moment */
    if (chore->stage != CHORE_IDLE)
        chore_later(chore, ASK_AGAIN_US);
}

static void ask(struct chore *chore, enum wire_admin_op op, uint32_t a, uint64_t b,
                const char *text)
{
    struct cl_submit submit = {.kind = CL_OP_ADMIN,
                               .admin_op = op,
                               .deadline_us = ANSWER_US,
                               .a = a,
                               .b = b,
                               .text = slice_of_text(text)};
    chore->is_asking = true;
    sim_client_submit(fault_pick(chore->world, SIM_CLIENT), &submit, answered, chore);
}

static const struct server *leader_of_masters(struct world *world)
{
    const struct server *leader = NULL;
    for (uint32_t id = 1; id <= world->options.masters; id++) {
        const struct sim_process *process = process_find(world, SIM_MASTER, id);
        const struct server *server = sim_master_server(process);
        if (server == NULL)
            continue;
        if (raft_role(server_raft(server)) == RAFT_LEADER &&
            (leader == NULL || raft_term(server_raft(server)) > raft_term(server_raft(leader))))
            leader = server;
    }
    return leader;
}

/* As libcatena does it: the order names the disk that the leader's status shows. */
static void remove_master(struct chore *chore)
{
    const struct server *leader = leader_of_masters(chore->world);
    struct uuid disk = {0};
    if (leader == NULL) {
        chore_later(chore, ASK_AGAIN_US);
        return;
    }
    (void)server_disk(leader, chore->master, &disk);
    ask(chore, WIRE_ADMIN_MASTER_REMOVE, chore->master, uuid_tag(&disk), "");
}

static void node_returns(struct chore *chore)
{
    struct sim_process *node = process_find(chore->world, SIM_NODE, chore->node);
    chore->stage = CHORE_IDLE;
    if (chore->for_ever || (chore->is_drained && fault_donor_returns(node)))
        return;
    node->is_retired = false;
    if (chore->is_drained || world_once_in(chore->world, 2))
        sim_node_lose_disk(node);
    fault_start_later(process_find(chore->world, SIM_SUPERVISOR, node->id), 500000);
    fault_start_later(node, 500000);
}

/* They may have the last intact copy of a piece whose corruption no scrub has found yet, and
 * nothing could save that. */
static bool can_lose_stale_copies(const struct sim_process *node)
{
    if (node->world->options.second_faults)
        return corruption_can_spare(node);
    return !corruption_is_present(node->world) && !corruption_has_missing_chunks(node->world);
}

/* D31: in no chain, so it can be switched off. Its disk is refused from the removal on, so nobody
 * may mistake another one for it meanwhile. */
static void wait_until_empty(struct chore *chore)
{
    const struct cm_core *leader = verify_leader_core(chore->world);
    const struct cm_state *state = leader == NULL ? NULL : cm_core_state(leader);
    const struct cm_node *known = state == NULL ? NULL : cm_state_node(state, chore->node);
    struct sim_process *node = process_find(chore->world, SIM_NODE, chore->node);
    if (known != NULL && known->is_draining && faults.swap.stage == CHORE_IDLE &&
        cm_state_memberships(state, chore->node, NULL) == 0 && cm_state_slots(state, known) == 0 &&
        cm_retired_blocker(leader, known).need == CM_NEED_NONE && can_lose_stale_copies(node)) {
        world_trace(chore->world, "operator: %s is empty", node->name);
        chore->stage = CHORE_NODE_REMOVE;
        chore->is_drained = true;
        node->is_retired = true;
        losses_note_disk(node);
        fault_kill_node_for_now(node, world_once_in(chore->world, 2));
    }
    chore_later(chore, ASK_AGAIN_US);
}

static void swap_back(struct chore *chore)
{
    struct sim_process *a = process_find(chore->world, SIM_NODE, chore->node);
    struct sim_process *b = process_find(chore->world, SIM_NODE, chore->second);
    chore->stage = CHORE_IDLE;
    process_kill(a, false); /* it may be about to find out by itself */
    process_kill(b, false);
    sim_node_swap_disks(a, b);
    world_trace(chore->world, "operator: %s and %s have their disks again", a->name, b->name);
    fault_start_later(a, 500000);
    fault_start_later(b, 500000);
}

/* Chains would wait for a node that is gone for good (D35), so its removal is brought to an end. So
 * would the feature level, and the moves of replicas. */
static bool outlasts_faults(const struct chore *chore)
{
    bool is_removing = chore->stage == CHORE_NODE_REMOVE || chore->stage == CHORE_NODE_UNDRAIN;
    return is_removing && (chore->for_ever || chore->is_drained);
}

static void chore_step(struct world *world, void *subject, uint64_t number)
{
    (void)number;
    struct chore *chore = subject;
    bool is_wanted = !faults.is_over || outlasts_faults(chore);
    if (faults.world != world || !is_wanted || chore->is_asking)
        return;
    switch (chore->stage) {
    case CHORE_IDLE:
        return;
    case CHORE_MASTER_REMOVE:
        remove_master(chore);
        return;
    case CHORE_MASTER_WAIT:
        chore->stage = CHORE_MASTER_ADD;
        chore_later(chore, world_draw(world, 1000, 1000000));
        return;
    case CHORE_MASTER_ADD:
        text_format(chore->address, sizeof chore->address, "%s",
                    process_find(chore->world, SIM_MASTER, chore->other)->address);
        ask(chore, WIRE_ADMIN_MASTER_ADD, chore->other, 0, chore->address);
        return;
    case CHORE_NODE_DRAIN:
    case CHORE_NODE_UNDRAIN:
        ask(chore, WIRE_ADMIN_NODE_DRAIN, chore->node,
            chore->stage == CHORE_NODE_DRAIN ? WIRE_DRAIN_BEGIN : WIRE_DRAIN_END, "");
        return;
    case CHORE_NODE_EMPTY:
        wait_until_empty(chore);
        return;
    case CHORE_NODE_REMOVE:
        ask(chore, WIRE_ADMIN_NODE_REMOVE, chore->node, 0, "");
        return;
    case CHORE_NODE_RETURN:
        node_returns(chore);
        return;
    case CHORE_SWAP_BACK:
        swap_back(chore);
        return;
    }
    IMPOSSIBLE("unknown stage of a chore");
}

static void begin(struct world *world, struct chore *chore, enum chore_stage stage, uint64_t us)
{
    chore->world = world;
    chore->stage = stage;
    chore_later(chore, us);
}

/* ---- masters ---- */

/* NULL unless every member follows: an operator looks at that before taking one away. */
static const struct raft_configuration *whole_configuration(struct world *world)
{
    const struct server *server = leader_of_masters(world);
    if (server == NULL)
        return NULL;
    const struct raft *leader = server_raft(server);
    const struct raft_configuration *masters = raft_configuration(leader);
    if (masters->count < MASTERS_LEAST)
        return NULL;
    for (uint32_t i = 0; i < masters->count; i++) {
        uint32_t id = masters->servers[i].id;
        if (!process_find(world, SIM_MASTER, id)->is_up ||
            raft_match_index(leader, id) < raft_commit_index(leader))
            return NULL;
    }
    return masters;
}

static bool is_member(const struct raft_configuration *masters, uint32_t id)
{
    for (uint32_t i = 0; i < masters->count; i++) {
        if (masters->servers[i].id == id)
            return true;
    }
    return false;
}

/* A member leaves; it or another one comes instead. */
void fault_masters(struct world *world)
{
    const struct raft_configuration *masters = whole_configuration(world);
    struct chore *chore = &faults.masters;
    if (chore->stage != CHORE_IDLE || masters == NULL)
        return;
    *chore = (struct chore){.master = fault_pick(world, SIM_MASTER)->id};
    chore->other = chore->master;
    for (uint32_t id = 1; id <= world->options.masters; id++) {
        if (!is_member(masters, id) && world_once_in(world, 2))
            chore->other = id;
    }
    if (!is_member(masters, chore->master))
        return;
    world_trace(world, "fault: master %u leaves, master %u comes", chore->master, chore->other);
    ledger_fault(world, LEDGER_FAULT_MASTERS, process_find(world, SIM_MASTER, chore->master),
                 FELT_US);
    begin(world, chore, CHORE_MASTER_REMOVE, 1);
}

void fault_add_master_again(struct sim_process *master)
{
    PRE(faults.masters.stage == CHORE_IDLE);
    faults.masters = (struct chore){.master = master->id, .other = master->id};
    begin(master->world, &faults.masters, CHORE_MASTER_REMOVE, 500000);
}

bool fault_can_spare_master(const struct raft *leader)
{
    return raft_configuration(leader)->count >= MASTERS_LEAST &&
           leader->configuration_index <= raft_commit_index(leader);
}

/* D11: a master without its disk is out until it was removed and added again. */
void fault_lose_master(struct world *world)
{
    const struct raft_configuration *masters = whole_configuration(world);
    struct chore *chore = &faults.masters;
    struct sim_process *master = fault_pick(world, SIM_MASTER);
    if (chore->stage != CHORE_IDLE || masters == NULL || !is_member(masters, master->id) ||
        !fault_can_spare_master(server_raft(leader_of_masters(world))))
        return;
    world_trace(world, "fault: %s loses its disk", master->name);
    ledger_fault(world, LEDGER_FAULT_LOSE_MASTER, master, FELT_US);
    process_kill(master, true);
    sim_master_lose_disk(master);
    fault_start_later(master, 1000000);
    fault_add_master_again(master);
}

static void ignored(void *context, const struct cl_effect *done)
{
    (void)context;
    (void)done;
}

void fault_transfer(struct world *world)
{
    struct cl_submit submit = {.kind = CL_OP_ADMIN,
                               .admin_op = WIRE_ADMIN_TRANSFER_LEADER,
                               .deadline_us = 1000000,
                               .a = world_draw(world, 0, world->options.masters)};
    world_trace(world, "fault: leadership goes to master %llu", (unsigned long long)submit.a);
    const struct sim_process *target =
        process_find(world, SIM_MASTER, submit.a == 0 ? 1 : (uint32_t)submit.a);
    ledger_fault(world, LEDGER_FAULT_TRANSFER, target, 500000);
    sim_client_submit(fault_pick(world, SIM_CLIENT), &submit, ignored, NULL);
}

/* R36: heads and tails change places while the cluster works. */
void fault_roles(struct world *world)
{
    struct cl_submit submit = {.kind = CL_OP_ADMIN,
                               .admin_op = WIRE_ADMIN_SETTING_SET,
                               .bucket = slice_of_text("rebalance-roles"),
                               .deadline_us = 1000000,
                               .a = world_draw(world, 0, 3) > 0};
    world_trace(world, "fault: role balance %s", submit.a > 0 ? "on" : "off");
    ledger_fault(world, LEDGER_FAULT_ROLES, NULL, 500000);
    sim_client_submit(fault_pick(world, SIM_CLIENT), &submit, ignored, NULL);
}

/* ---- nodes ---- */

static bool has_spare_node(struct world *world)
{
    uint32_t left = 0;
    for (uint32_t id = 1; id <= world->options.nodes; id++)
        left += process_find(world, SIM_NODE, id)->is_retired ? 0 : 1;
    return left > world->options.replicas && left > world->options.coding_width;
}

/* For good, or until it was forgotten by the cluster: then it comes again as a stranger. */
void fault_replace_node(struct world *world)
{
    struct chore *chore = &faults.nodes;
    struct sim_process *node = fault_pick(world, SIM_NODE);
    if (chore->stage != CHORE_IDLE || !has_spare_node(world) || !node->is_up || node->is_donor ||
        node->doomed || !fault_can_spare_disk(node))
        return;
    *chore = (struct chore){.node = node->id, .for_ever = world_once_in(world, 2)};
    world_trace(world, "fault: %s is taken away%s", node->name, chore->for_ever ? " for ever" : "");
    ledger_fault(world, LEDGER_FAULT_REPLACE_NODE, node, FELT_US);
    node->is_retired = true;
    losses_note_disk(node);
    fault_kill_node_for_now(node, world_once_in(world, 2));
    begin(world, chore, CHORE_NODE_REMOVE, 500000);
}

static void restart_empty(struct world *world, void *subject, uint64_t number)
{
    (void)world;
    (void)number;
    fault_kill_node(subject, false, ASK_AGAIN_US);
    sim_node_lose_disk(subject);
}

bool fault_accept_late_removal(struct sim_process *node, const char *why)
{
    const struct chore *chore = &faults.nodes;
    bool is_draining = chore->node == node->id &&
                       (chore->stage == CHORE_NODE_DRAIN || chore->stage == CHORE_NODE_UNDRAIN ||
                        chore->stage == CHORE_NODE_EMPTY);
    if (!is_draining || !faults.was_removal_sent[node->id] || why == NULL ||
        strstr(why, "drained and removed") == NULL)
        return false;
    excuse_use(EXCUSE_LATE_REMOVAL);
    world_plan(node->world, 1, restart_empty, node, 0);
    return true;
}

/* R44: what nodes have of chains that they left goes at once, soon or not at all. */
static void set_delete_after(struct world *world)
{
    struct cl_submit submit = {.kind = CL_OP_ADMIN,
                               .admin_op = WIRE_ADMIN_SETTING_SET,
                               .bucket = slice_of_text("delete-after"),
                               .deadline_us = 1000000,
                               .a = world_draw(world, 0, 3)};
    sim_client_submit(fault_pick(world, SIM_CLIENT), &submit, ignored, NULL);
}

bool fault_drain(struct world *world)
{
    struct chore *chore = &faults.nodes;
    if (chore->stage != CHORE_IDLE || !has_spare_node(world))
        return false;
    *chore = (struct chore){.node = fault_pick(world, SIM_NODE)->id};
    if (process_find(world, SIM_NODE, chore->node)->is_retired)
        return false;
    world_trace(world, "operator: node %u is to be drained", chore->node);
    faults.was_drain_given_up[chore->node] = false;
    begin(world, chore, CHORE_NODE_DRAIN, 1);
    return true;
}

static void drain_next(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    if (faults.world != world || faults.is_over)
        return;
    (void)fault_drain(world);
    set_delete_after(world);
    world_plan(world, world_draw(world, 100000, 2000000), drain_next, NULL, 0);
}

/* A node that drains against the operator's will, if the chains cannot be full without it; or 0. */
static uint32_t find_needed_node(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    uint32_t left = 0;
    uint32_t found = 0;
    for (uint32_t id = 1; state != NULL && id <= world->options.nodes; id++) {
        const struct sim_process *process = process_find(world, SIM_NODE, id);
        const struct cm_node *known = cm_state_node(state, id);
        if (process->is_retired || process->is_donor)
            continue;
        if (known == NULL || !known->is_draining)
            left++;
        else if (faults.was_drain_given_up[id])
            found = id;
    }
    return left < world->options.replicas ? found : 0;
}

/* A delayed order can begin a drain after a later one was refused, or after the drain was
 * cancelled. The operator takes that node for a spare, and may take another one away. Chains then
 * stay under-replicated until the operator cancels the drain, as `catena status` advises. */
static void cancel_late_drains(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    struct cl_submit submit = {.kind = CL_OP_ADMIN,
                               .admin_op = WIRE_ADMIN_NODE_DRAIN,
                               .deadline_us = ANSWER_US,
                               .a = find_needed_node(world),
                               .b = WIRE_DRAIN_END};
    if (submit.a != 0) {
        excuse_use(EXCUSE_LATE_DRAIN);
        world_trace(world, "operator: node %u is needed, its drain is cancelled",
                    (unsigned)submit.a);
        sim_client_submit(fault_pick(world, SIM_CLIENT), &submit, ignored, NULL);
    }
    world_plan(world, ANSWER_US + ASK_AGAIN_US, cancel_late_drains, NULL, 0);
}

/* D31: the cluster shrinks and grows all the time. Only in some worlds, and in none of those that
 * seeds.c named as regressions before there were drains: these keep their stories. */
void fault_drains_begin(struct world *world)
{
    static const bool drains[11] = {[0] = true, [4] = true, [7] = true, [9] = true};
    if (world->options.drains ||
        (drains[world->options.seed % ARRAY_COUNT(drains)] && !world->options.old_copies))
        drain_next(world, NULL, 0);
    world_plan(world, world->options.duration_us, cancel_late_drains, NULL, 0);
}

/* Cases 36-39: each finds the identity of the other on its disk and does not start. */
void fault_swap_disks(struct world *world)
{
    struct chore *chore = &faults.swap;
    struct sim_process *a = fault_pick(world, SIM_NODE);
    struct sim_process *b = fault_pick(world, SIM_NODE);
    bool is_removing = faults.nodes.stage != CHORE_IDLE && faults.nodes.is_drained;
    if (chore->stage != CHORE_IDLE || is_removing || a == b || !a->is_up || !b->is_up ||
        a->doomed || b->doomed || a->is_donor || b->is_donor || !verify_is_whole(world))
        return;
    world_trace(world, "fault: the disks of %s and %s are swapped", a->name, b->name);
    ledger_fault(world, LEDGER_FAULT_SWAP_DISKS, a, FELT_US);
    fault_kill_node(a, true, 500000);
    fault_kill_node(b, true, 500000);
    sim_node_swap_disks(a, b);
    *chore = (struct chore){.node = a->id, .second = b->id};
    begin(world, chore, CHORE_SWAP_BACK, world_draw(world, 100000, 2000000));
}

void fault_chores_end(struct world *world)
{
    if (faults.swap.stage == CHORE_SWAP_BACK) {
        faults.swap.world = world;
        swap_back(&faults.swap);
    }
    struct chore *chore = &faults.nodes;
    /* A node whose removal goes on stays away: there are enough others. */
    if (chore->stage == CHORE_IDLE || chore->for_ever || outlasts_faults(chore))
        return;
    struct sim_process *node = process_find(world, SIM_NODE, chore->node);
    node->is_retired = false;
    if (chore->is_drained)
        sim_node_lose_disk(node);
}
