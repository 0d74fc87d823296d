#include "client/core/events/reroute.h"

#include "base/contract.h"
#include "client/core/ops/op_changes.h"
#include "client/core/ops/op_list.h"
#include "client/core/outcome/chunk_search.h"
#include "client/core/routing/route.h"

static bool must_move(const struct cl_core *core, const struct op *op)
{
    if (op->state == OP_WAIT_MAP || op->state == OP_WAIT_PEER || op->state == OP_WAIT_WINDOW)
        return true;
    if (op->in.kind == CL_OP_CHUNK)
        return chunk_lost_its_server(core, op);
    if (op->in.kind == CL_OP_CHANGES)
        return changes_are_scattered(core, op) || op->target != route_target(core, op);
    if (!op_is_keyed(op) || !op->is_routed)
        return false;
    return (op->state == OP_WAIT_ANSWER || op->state == OP_WAIT_BACKOFF) &&
           op->target != route_target(core, op);
}

void reroute_all(struct cl_core *core)
{
    LIST_FOREACH (node, &core->ops) {
        struct op *op = CONTAINER_OF(node, struct op, node);
        bool moves = op_asks_list(op) ? list_map_changed(core, op) : must_move(core, op);
        if (!moves)
            continue;
        op->failures = 0;
        op->is_unpaid = false;
        op_wake(core, op);
    }
}
