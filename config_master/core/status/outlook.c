#include "config_master/core/status/outlook.h"

#include "base/contract.h"
#include "base/text.h"
#include "config_master/core/leader/absences.h"
#include "config_master/core/leader/books.h"
#include "config_master/core/leader/conn.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/joiners.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/leader/marks.h"
#include "config_master/core/leader/moves.h"
#include "config_master/core/leader/node_start.h"
#include "config_master/core/leader/reach.h"
#include "config_master/core/leader/space.h"
#include "config_master/core/retired/need.h"
#include "config_master/core/state/group_table.h"
#include "config_master/core/state/node_history.h"
#include "config_master/core/status/certificates.h"
#include "config_master/core/status/notices.h"

enum { EXPECTED_NAMED_MAX = 8 };

/* ---- moves ---- */

/* Of a chain on that node, or on all nodes that tell (NULL). */
static uint64_t chain_bytes(struct cm_core *core, const struct cm_node *only)
{
    cm_resyncs_count(core); /* counts what each has in one pass over the chains */
    uint64_t bytes = 0;
    uint64_t chains = 0;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *node = core->state->nodes[i];
        const struct cm_live *live = map_get(&core->lives, node->id);
        if ((only != NULL && node != only) || live == NULL || live->data_bytes == 0)
            continue;
        bytes += live->load == 0 ? 0 : cm_space_replica_bytes(live);
        chains += live->load;
    }
    return chains == 0 ? 0 : bytes / chains;
}

static void fill_moves(struct cm_core *core, struct wire_moves *moves)
{
    const struct cm_moves *book = &core->moves;
    moves->is_on = cm_moves_are_on(core);
    moves->under_way = book->under_way;
    moves->done = book->done;
    moves->elapsed_ms = book->begun_us == 0 ? 0 : (core->now_us - book->begun_us) / 1000;
    moves->chain_bytes = chain_bytes(core, NULL);
    uint32_t expected = book->plan_count > 0 || book->under_way > 0 ? 0 : cm_moves_expected(core);
    moves->left = book->left > expected ? book->left : expected;
    moves->bytes_left = moves->chain_bytes * (book->under_way + moves->left);
    moves->waits_for = slice_of_text(book->waits_for != NULL ? book->waits_for
                                     : expected > 0          ? "nodes have just joined or left"
                                                             : "");
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_live *live = map_get(&core->lives, core->state->nodes[i]->id);
        moves->old_copies += live == NULL ? 0 : live->old_copies;
    }
}

void cm_outlook_drain(struct cm_core *core, const struct cm_node *node,
                      struct wire_message *message)
{
    struct wire_admin_reply *reply = &message->u.admin_reply;
    uint32_t chains = cm_state_memberships(core->state, node->id, NULL);
    fill_moves(core, &reply->moves);
    reply->err = ERR_OK;
    reply->value = chains;
    reply->moves.chain_bytes = chain_bytes(core, node);
    reply->moves.bytes_left = reply->moves.chain_bytes * chains;
    const struct cm_live *live = cm_live(core, node->id);
    reply->moves.bytes_left += live == NULL ? 0 : live->space.fragments;
    struct wire_drain *drain = cm_message_alloc(message, sizeof *drain);
    *drain = (struct wire_drain){node->id, chains, cm_state_slots(core->state, node)};
    reply->drains = drain;
    reply->drains_count = 1;
}

/* Once the node has no role left, what still needs its retired copies keeps the drain open. */
static struct wire_drain drain_of(const struct cm_core *core, const struct cm_node *node)
{
    struct wire_drain drain = {node->id, cm_state_memberships(core->state, node->id, NULL),
                               cm_state_slots(core->state, node)};
    if (drain.chains > 0 || drain.slots > 0)
        return drain;
    const struct cm_blocker blocker = cm_retired_blocker(core, node);
    drain.chains = blocker.counts[WIRE_RETIRED_REPLICA] + blocker.counts[WIRE_RETIRED_SET_ASIDE];
    drain.slots = blocker.counts[WIRE_RETIRED_SLOT];
    return drain;
}

static void fill_drains(const struct cm_core *core, struct wire_message *message)
{
    struct wire_drain *drains =
        cm_message_alloc(message, (core->state->node_count + 1) * sizeof *drains);
    uint32_t count = 0;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *node = core->state->nodes[i];
        if (node->is_draining)
            drains[count++] = drain_of(core, node);
    }
    message->u.admin_reply.drains = drains;
    message->u.admin_reply.drains_count = count;
}

/* ---- chains that are not whole ---- */

/* Nodes that could take a copy, or could if they were told to (draining) or started (down); with
 * the first one of each. */
struct reserves {
    uint32_t ready;
    uint32_t draining;
    uint32_t down;
    uint32_t too_small;
};

static struct reserves find_reserves(struct cm_core *core, const struct plan_row *row,
                                     bool has_candidate)
{
    struct reserves found = {0};
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *node = core->state->nodes[i];
        uint32_t *kind = node->is_draining             ? &found.draining
                         : cm_is_alive(core, node->id) ? &found.ready
                                                       : &found.down;
        if (kind == &found.ready && !has_candidate &&
            cm_space_spare_bytes(core, cm_live(core, node->id), CM_SPACE_REPAIR_PERCENT) <
                cm_space_chain_bytes(core, row->chain))
            kind = &found.too_small;
        if (*kind == 0 && !cm_row_has_node(row, node->id))
            *kind = node->id;
    }
    return found;
}

/* Telling an operator to start a node that was started and refused would not help. */
static bool is_refused(const struct cm_core *core, uint32_t node)
{
    return cm_start_is_refused(core, node) || cm_certificates_lock_out(core, node) ||
           cm_unreached_by(core, node) != 0;
}

static struct slice advise_refused(const struct cm_core *core, struct wire_message *message,
                                   uint32_t node)
{
    if (cm_certificates_lock_out(core, node))
        return cm_message_format(message, "node %u is running but locked out: the alarm says why",
                                 node);
    if (cm_unreached_by(core, node) != 0)
        return cm_message_format(
            message, "node %u is running but cannot be connected to: see the alarm", node);
    return cm_message_format(message, "node %u is refused when it starts: the alarm says why",
                             node);
}

/* The members of a chain's last serving set, by what an operator can do about them. */
struct starters {
    struct text down; /* "3", "1 or 3" */
    uint32_t down_count;
    uint32_t refused;    /* one that was refused, or 0 */
    uint32_t other_disk; /* one that runs on another disk than the one that served, or 0 */
    bool has_intact;     /* one is back with a replica that can restart the chain */
};

/* By ascending id, so that chains with the same members get the same advice. */
static void find_starters(const struct cm_core *core, const struct plan_row *row,
                          struct starters *found)
{
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *node = core->state->nodes[i];
        for (uint32_t k = 0; k < row->serving_count; k++) {
            if (row->serving[k].node != node->id)
                continue;
            const struct cm_seen *seen = cm_seen_find(core, row->chain, node->id);
            if (is_refused(core, node->id))
                found->refused = node->id;
            else if (!cm_is_alive(core, node->id))
                text_append(&found->down, "%s%u", found->down_count++ == 0 ? "" : " or ", node->id);
            else if (!cm_history_is_same_disk(node, row->serving[k].incarnation))
                found->other_disk = node->id;
            else if (seen != NULL && cm_member_is_alive(core, seen->member) &&
                     (seen->flags & (WIRE_REPORT_SYNCING | WIRE_REPORT_DAMAGED)) == 0)
                found->has_intact |= !cm_marks_is_rolled_back(core, row->chain, seen);
        }
    }
}

/* Of a last serving set that is all incomplete, the node whose replica has come farthest. */
static uint32_t best_incomplete(const struct cm_core *core, const struct plan_row *row)
{
    const struct cm_seen *best = cm_seen_find(core, row->chain, row->serving[0].node);
    for (uint32_t i = 1; i < row->serving_count; i++) {
        const struct cm_seen *seen = cm_seen_find(core, row->chain, row->serving[i].node);
        if (seen->applied > best->applied ||
            (seen->applied == best->applied && seen->member.node < best->member.node))
            best = seen;
    }
    return best->member.node;
}

static bool is_all_incomplete(const struct cm_core *core, const struct plan_row *row)
{
    for (uint32_t i = 0; i < row->serving_count; i++) {
        const struct cm_seen *seen = cm_seen_find(core, row->chain, row->serving[i].node);
        if (seen == NULL || (seen->flags & WIRE_REPORT_SYNCING) == 0 ||
            !cm_member_is_alive(core, seen->member))
            return false;
    }
    return row->serving_count > 0;
}

/* Whether every chain without a live replica has no other choice than that node. */
static bool is_choice_of_all(const struct cm_core *core, uint32_t node)
{
    for (uint32_t i = 0; i < core->state->chain_count; i++) {
        const struct plan_row *row = &core->state->chains[i].active;
        if (!cm_has_live_member(core, row) &&
            (!is_all_incomplete(core, row) || best_incomplete(core, row) != node))
            return false;
    }
    return true;
}

/* R136. */
static void explain_incomplete(const struct cm_core *core, const struct plan_row *row,
                               struct wire_message *message, struct wire_trouble *trouble)
{
    char chains[16] = "all";
    uint32_t node = best_incomplete(core, row);
    if (!is_choice_of_all(core, node))
        text_format(chains, sizeof chains, "%u", row->chain);
    trouble->why = slice_of_text("its replicas were recovered from damaged disks");
    trouble->next = slice_of_text("they may lack acknowledged writes, so it waits for you: objects "
                                  "may be missing or outdated, and snapshots lost");
    trouble->advice = cm_message_format(
        message,
        "see what is at stake: catena admin damaged. Waiting and catena salvage lose nothing. To "
        "accept a loss: catena admin chain-restart-from %s %u --yes",
        chains, node);
}

/* R34. */
static bool has_rolled_back(const struct cm_core *core, const struct plan_row *row)
{
    for (uint32_t i = 0; i < row->serving_count; i++) {
        const struct cm_seen *seen = cm_seen_find(core, row->chain, row->serving[i].node);
        if (seen != NULL && cm_marks_is_rolled_back(core, row->chain, seen))
            return true;
    }
    return false;
}

static void explain_rolled_back(struct wire_trouble *trouble)
{
    trouble->why = slice_of_text("its nodes run on disks that were rolled back");
    trouble->next = slice_of_text("they lack acknowledged writes, so it waits for you");
    trouble->advice = slice_of_text(
        "start a node on its current disk; if all are lost, choose a copy with catena admin "
        "chain-restart-from all --dry-run, then run it with NODE --yes instead");
}

static void explain_resuming(struct wire_message *message, const char *rescue,
                             struct wire_trouble *trouble)
{
    trouble->why = slice_of_text("an in-sync replica is running, but it has not resumed yet");
    trouble->next = slice_of_text("it normally resumes by itself within seconds");
    trouble->advice = cm_message_format(
        message, "if it does not, see the logs of its nodes; as a last resort: %s", rescue);
}

static void explain_dead(const struct cm_core *core, const struct plan_row *row,
                         struct wire_message *message, struct wire_trouble *trouble)
{
    struct starters found = {0};
    const char *rescue = "catena admin chain-restart-from all best";
    text_init(&found.down);
    find_starters(core, row, &found);
    trouble->why = slice_of_text("none of its replicas is alive");
    trouble->next = slice_of_text("it serves again when an in-sync replica is back");
    if (found.has_intact)
        explain_resuming(message, rescue, trouble);
    else if (found.down_count > 0)
        trouble->advice = cm_message_format(
            message, "start node %.64s%s; if %s lost permanently: %s", text_cstr(&found.down),
            row->serving_count == 1 ? ", the only in-sync replica" : "",
            found.down_count == 1 ? "its disk is" : "their disks are", rescue);
    else if (found.refused != 0)
        trouble->advice = advise_refused(core, message, found.refused);
    else if (found.other_disk != 0)
        trouble->advice = cm_message_format(message,
                                            "node %u runs on another disk: stop it, mount its own "
                                            "and start it; if that is lost permanently: %s",
                                            found.other_disk, rescue);
    else if (is_all_incomplete(core, row))
        explain_incomplete(core, row, message, trouble);
    else if (has_rolled_back(core, row))
        explain_rolled_back(trouble);
    else
        explain_resuming(message, rescue, trouble);
    text_release(&found.down);
}

/* "node 3", "nodes 3 and 5". */
static void print_nodes(const struct join_decision *wait, struct text *text)
{
    text_append(text, wait->awaited_count == 1 ? "node" : "nodes");
    for (uint32_t i = 0; i < wait->awaited_count; i++)
        text_append(text, "%s%u",
                    i == 0                         ? " "
                    : i + 1 == wait->awaited_count ? " and "
                                                   : ", ",
                    wait->awaited[i]);
}

static void explain_full(const struct cm_live *live, struct wire_message *message,
                         struct wire_trouble *trouble)
{
    trouble->next =
        cm_message_format(message, "the resync to node %u needs disk space", live->node);
    trouble->advice = cm_message_format(message, "free space on the disk of node %u", live->node);
}

/* D35: who is away, until when the chain waits for it, and who gets the copy then. */
static void explain_wait(struct cm_core *core, const struct plan_row *row,
                         const struct join_decision *wait, struct wire_message *message,
                         struct wire_trouble *trouble)
{
    struct text nodes;
    text_init(&nodes);
    print_nodes(wait, &nodes);
    const char *who = text_cstr(&nodes);
    const char *are = wait->awaited_count == 1 ? "is" : "are";
    uint32_t next = wait->best.node;
    bool is_back = cm_is_alive(core, wait->awaited[0]);
    trouble->why =
        cm_message_format(message, "it has %u of %u copies: %s %s %s", row->members_count,
                          row->replicas, who, are, is_back ? "back" : "away");
    const struct cm_live *first = cm_live(core, wait->awaited[0]);
    if (first != NULL && first->was_alive && first->is_full) {
        explain_full(first, message, trouble);
    } else if (is_back) {
        trouble->next = cm_message_format(message, "the resync to %s is queued", who);
    } else if (next == 0) {
        trouble->next =
            cm_message_format(message, "it is fully replicated again when %s %s back", who, are);
        trouble->advice = cm_message_format(message, "start %s, or add a node", who);
    } else {
        trouble->until_ms = (wait->until_us - core->now_us) / 1000 + 1;
        trouble->next = cm_message_format(
            message, "%s %s awaited; then the chain re-replicates to node %u", who, are, next);
        if (next == wait->awaited[0]) /* it may be starting, so nobody else is chosen yet */
            trouble->next = cm_message_format(message, "%s is awaited, as it may be starting", who);
        trouble->advice = cm_message_format(
            message, "start %s; if it is gone permanently: catena admin node-remove %u", who,
            wait->awaited[0]);
    }
    for (uint32_t i = 0; i < wait->awaited_count; i++)
        if (is_refused(core, wait->awaited[i]))
            trouble->advice = advise_refused(core, message, wait->awaited[i]);
    text_release(&nodes);
}

/* The replica that cannot read a record which the joining replica needs, or 0. */
static uint32_t find_blocked_source(const struct cm_core *core, uint32_t chain)
{
    for (uint32_t i = 0; i < CM_SEEN; i++) {
        const struct cm_seen *seen = &core->books[chain].seen[i];
        if ((seen->flags & WIRE_REPORT_DAMAGED) != 0 && cm_seen_is_member(core, chain, seen))
            return seen->member.node;
    }
    return 0;
}

static void explain_resync(const struct cm_core *core, uint32_t chain, const struct cm_live *joiner,
                           struct wire_message *message, struct wire_trouble *trouble)
{
    uint32_t source = find_blocked_source(core, chain);
    uint64_t rate = cm_state_setting(core->state, "repair-rate", 0);
    if (source != 0) {
        trouble->next = cm_message_format(
            message, "the resync to node %u is blocked: node %u cannot read a record", joiner->node,
            source);
        trouble->advice = cm_message_format(message, "see the log of node %u", source);
    } else if (joiner->is_full) {
        explain_full(joiner, message, trouble);
    } else if (rate != 0) {
        trouble->next = cm_message_format(
            message, "a resync to node %u is in progress (repair-rate %llu MiB/s)", joiner->node,
            (unsigned long long)(rate >> 20));
    } else {
        trouble->next =
            cm_message_format(message, "a resync to node %u is in progress", joiner->node);
    }
}

static struct slice describe_shortage(const struct plan_row *row, struct wire_message *message)
{
    if (row->members_count < row->write_floor)
        return cm_message_format(message,
                                 "it has %u of %u copies and refuses writes (write-floor %u)",
                                 row->members_count, row->replicas, row->write_floor);
    if (row->members_count == 1)
        return cm_message_format(message, "it has 1 of %u copies: only node %u has all its data",
                                 row->replicas, row->members[0].node);
    return cm_message_format(message, "it has %u of %u copies", row->members_count, row->replicas);
}

/* R168: a node that would take part in the chain's resync, but cannot be connected to; or 0. */
static uint32_t find_unreached(const struct cm_core *core, const struct plan_row *row,
                               uint32_t candidate)
{
    if (cm_unreached_by(core, candidate) != 0)
        return candidate;
    for (uint32_t i = 0; candidate != 0 && i < row->members_count; i++)
        if (cm_unreached_by(core, row->members[i].node) != 0)
            return row->members[i].node;
    return 0;
}

static void explain_short(struct cm_core *core, uint32_t chain, bool has_candidate,
                          struct wire_message *message, struct wire_trouble *trouble)
{
    const struct plan_row *row = &core->state->chains[chain].active;
    struct reserves reserves = find_reserves(core, row, has_candidate);
    const struct cm_live *joiner = map_get(&core->lives, row->joiner.node);
    trouble->why = describe_shortage(row, message);
    uint32_t unreached = find_unreached(core, row, joiner != NULL ? joiner->node : reserves.ready);
    if (unreached != 0) {
        trouble->next =
            cm_message_format(message, "its resync is blocked: node %u cannot connect to node %u",
                              cm_unreached_by(core, unreached), unreached);
        trouble->advice =
            cm_message_format(message, "check the network and the firewall for node %u at %.80s",
                              unreached, cm_state_node(core->state, unreached)->address);
    } else if (joiner != NULL) {
        explain_resync(core, chain, joiner, message, trouble);
    } else if (reserves.ready != 0) {
        trouble->next = slice_of_text("a resync starts as soon as a node has capacity for it");
    } else {
        trouble->next =
            slice_of_text(reserves.too_small != 0
                              ? "it stays under-replicated: no other node has space for a replica"
                              : "it stays under-replicated: no other node can take a replica");
        trouble->advice =
            is_refused(core, reserves.down) ? advise_refused(core, message, reserves.down)
            : reserves.down != 0
                ? cm_message_format(message, "start node %u, or add a node", reserves.down)
            : reserves.draining != 0
                ? cm_message_format(message, "add a node, or catena admin node-undrain %u",
                                    reserves.draining)
                : slice_of_text(reserves.too_small != 0 ? "add a node, or free space"
                                                        : "add a node");
    }
}

/* False: there is nothing to say. */
static bool explain(struct cm_core *core, uint32_t number, struct wire_message *message,
                    struct wire_trouble *trouble)
{
    const struct plan_row *row = &core->state->chains[number].active;
    uint64_t since_us = core->books[number].short_since_us;
    uint32_t alive = 0;
    uint32_t silent = 0;
    for (uint32_t i = 0; i < row->members_count; i++) {
        bool lives = cm_member_is_alive(core, row->members[i]);
        alive += lives ? 1 : 0;
        silent = lives ? silent : row->members[i].node;
    }
    *trouble =
        (struct wire_trouble){.chain = number, .why = slice_of_text(""), .next = slice_of_text("")};
    trouble->advice = slice_of_text("");
    if (alive == 0) {
        explain_dead(core, row, message, trouble);
    } else if (silent != 0) {
        trouble->why = cm_message_format(message, "node %u %s", silent,
                                         cm_is_alive(core, silent) ? "has restarted" : "is down");
        trouble->next = slice_of_text("the chain fails over when that node's lease has expired");
    } else if (row->members_count < row->replicas) {
        struct join_decision plan = cm_joiners_plan(core, row);
        if (plan.awaited_count > 0)
            explain_wait(core, row, &plan, message, trouble);
        else
            explain_short(core, number, plan.best.node != 0, message, trouble);
    } else {
        return false;
    }
    trouble->since_ms = since_us == 0 ? 0 : (core->now_us - since_us) / 1000;
    return true;
}

static void fill_maintenances(const struct cm_core *core, struct wire_message *message)
{
    struct wire_maintenance *items =
        cm_message_alloc(message, (core->state->node_count + 1) * sizeof *items);
    uint32_t count = 0;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *node = core->state->nodes[i];
        uint64_t end_us = node->expected == CM_RETURN_AFTER_STOP
                              ? cm_expected_until_us(core, node)
                              : cm_maintenance_end_us(core, node);
        if (end_us > core->now_us)
            items[count++] = (struct wire_maintenance){.node = node->id,
                                                       .left_ms = (end_us - core->now_us) / 1000};
    }
    message->u.admin_reply.maintenances = items;
    message->u.admin_reply.maintenances_count = count;
}

/* R156: the nodes that are expected back for one reason, and the earliest end of their waits. */
static void note_expected(const struct cm_core *core, enum cm_return reason, const char *why,
                          struct wire_message *message)
{
    struct text text = {0};
    uint64_t until_us = UINT64_MAX;
    uint32_t count = 0;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *node = core->state->nodes[i];
        uint64_t end_us = cm_expected_until_us(core, node);
        if (node->expected != reason || cm_return_end_us(core, node) <= core->now_us)
            continue;
        until_us = end_us < until_us ? end_us : until_us;
        if (count++ < EXPECTED_NAMED_MAX)
            text_append(&text, "%s%u", count == 1 ? "Waiting for node(s) " : ", ", node->id);
    }
    if (count > EXPECTED_NAMED_MAX)
        text_append(&text, " and %u more", count - EXPECTED_NAMED_MAX);
    if (count > 0) {
        text_append(&text,
                    ", which %s: rebuilds on other nodes wait at least %llu s more. To end the "
                    "wait for a node that is gone, run catena admin node-remove ID.",
                    why, (unsigned long long)((until_us - core->now_us) / 1000000));
        cm_notice_add(message, text_cstr(&text));
    }
    text_release(&text);
}

/* Nodes first: what is left of the bound is for gateways. */
static void fill_certificates(const struct cm_core *core, struct wire_message *message)
{
    struct wire_certificate *items = cm_message_alloc(message, BOUND_NODES * sizeof *items);
    uint32_t count = 0;
    size_t cursor = 0;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_live *live = map_get(&core->lives, core->state->nodes[i]->id);
        if (live != NULL && live->certificate_end_s != 0)
            items[count++] = (struct wire_certificate){.node = core->state->nodes[i]->id,
                                                       .end_s = live->certificate_end_s};
    }
    for (const struct cm_conn *conn;
         count < BOUND_NODES && (conn = map_next(&core->conns, &cursor, NULL)) != NULL;)
        if (conn->gateway_end_s != 0)
            items[count++] =
                (struct wire_certificate){.gateway = conn->gateway, .end_s = conn->gateway_end_s};
    message->u.admin_reply.certificates = items;
    message->u.admin_reply.certificates_count = count;
}

void cm_outlook_status(struct cm_core *core, struct wire_message *message)
{
    struct wire_trouble *troubles = cm_message_alloc(message, BOUND_TROUBLES * sizeof *troubles);
    uint32_t count = 0;
    for (uint32_t i = 0; i < core->book_count && count < BOUND_TROUBLES; i++)
        count += explain(core, i, message, &troubles[count]) ? 1 : 0;
    message->u.admin_reply.troubles = troubles;
    message->u.admin_reply.troubles_count = count;
    fill_moves(core, &message->u.admin_reply.moves);
    fill_drains(core, message);
    fill_maintenances(core, message);
    note_expected(core, CM_RETURN_AFTER_STOP, "stopped cleanly", message);
    note_expected(core, CM_RETURN_WITH_HOST, "left with a whole host", message);
    fill_certificates(core, message);
}
