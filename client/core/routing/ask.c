#include "client/core/routing/ask.h"

#include "base/contract.h"
#include "base/planted.h"
#include "client/core/state/effects.h"
#include "client/core/state/peer.h"
#include "client/core/state/scan.h"
#include "placement/placement.h"

enum {
    CL_ASK_GAP_US = 1000000,
    CL_ASK_US = 250000, /* an operation without a server: nodes are asked for the chain's row */
};

/* A node is asked once about a chain in a round, whatever the number of operations. */
static void ask_node(struct cl_core *core, uint32_t chain, uint32_t node)
{
    struct peer *peer = node == 0 ? NULL : peer_node(core, node);
    if (peer == NULL || !peer_want(core, peer))
        return;
    const struct cl_row *row = &core->map.rows[chain];
    struct cl_effect *effect = effect_push(core, CL_EFFECT_SEND);
    effect->peer = peer->id;
    effect->message.type = WIRE_GET;
    effect->message.u.get = (struct wire_get){
        .request = core->next_request++,
        .chain = chain,
        .epoch = row->epoch,
        .key = slice_of_text("?"), /* of no bucket */
    };
}

static void ask_members(struct cl_core *core, uint32_t chain, const struct cl_row *row)
{
    for (uint32_t i = 0; i < row->members_count; i++)
        ask_node(core, chain, row->members[i].node);
    ask_node(core, chain, row->joiner.node);
}

void ask_about(struct cl_core *core, uint32_t chain)
{
    if (chain >= core->map.chain_count) /* a chunk's: that chain was split off since the map */
        return;
    struct cl_row *row = &core->map.rows[chain];
    if (row->asked_us == core->now_us)
        return;
    row->asked_us = core->now_us;
    if (row->epoch != 0)
        ask_members(core, chain, row);
    else if (chain >= core->map.chains_founded) /* split off since the map: its parent's members */
        ask_members(core, chain, &core->map.rows[pl_split_parent(core->map.chains_founded, chain)]);
    ask_node(core, chain, core->ask_other);
}

static bool has_no_server(const struct op *op)
{
    bool is_repeated = op->failures > 1 && op->last_err != ERR_BUSY; /* once may be chance */
    if (op_asks_leader(op) || op->in.kind == CL_OP_MAP)
        return false;
    if (op_asks_list(op))
        return op->scan != NULL && scan_has_open(op);
    return op->is_routed &&
           (op->state == OP_WAIT_PEER || op->state == OP_WAIT_MAP ||
            ((op->state == OP_WAIT_BACKOFF || op->state == OP_WAIT_ANSWER) && is_repeated));
}

static void ask_for(struct cl_core *core, const struct op *op)
{
    if (!op_asks_list(op)) {
        ask_about(core, op->chain);
        return;
    }
    for (uint32_t chain = 0; chain < op->scan->chain_count; chain++)
        if (scan_is_open(op, chain))
            ask_about(core, chain);
}

/* One node after the other, whoever is a member of what. */
static void choose_other(struct cl_core *core)
{
    uint64_t node = 0;
    if (map_next(&core->map.nodes, &core->ask_cursor, &node) == NULL) {
        core->ask_cursor = 0;
        (void)map_next(&core->map.nodes, &core->ask_cursor, &node);
    }
    core->ask_other = (uint32_t)node;
}

void ask_now_and_then(struct cl_core *core, uint32_t chain)
{
    if (chain >= core->map.chain_count || PLANTED(R52_NOBODY_ASKED) ||
        core->now_us < core->map.rows[chain].asked_us + CL_ASK_GAP_US)
        return;
    choose_other(core);
    ask_about(core, chain);
}

void ask_if_alone(struct cl_core *core, const struct op *op)
{
    if (core->map.chain_count == 0 || !has_no_server(op))
        return;
    if (core->ask_us == 0)
        core->ask_us = core->now_us + CL_ASK_US;
    timer_note(core, core->ask_us);
}

void ask_tick(struct cl_core *core)
{
    if (core->ask_us == 0)
        return;
    if (core->now_us < core->ask_us) {
        timer_note(core, core->ask_us);
        return;
    }
    core->ask_us = 0;
    if (core->map.chain_count == 0 || PLANTED(R52_NOBODY_ASKED))
        return;
    choose_other(core);
    LIST_FOREACH (node, &core->ops) {
        const struct op *op = CONTAINER_OF(node, struct op, node);
        if (has_no_server(op) && core->now_us >= op->submitted_us + CL_ASK_US)
            ask_for(core, op);
        ask_if_alone(core, op);
    }
}
