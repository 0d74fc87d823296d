#include "client/core/send/split.h"

#include "base/contract.h"
#include "client/core/send/session.h"
#include "placement/placement.h"

static bool goes_to(const struct cl_core *core, const struct op *op, uint32_t chain)
{
    return op_is_keyed(op) && op->is_routed && op->internal != OP_INTERNAL_FENCE &&
           pl_chain(op->bucket_id, op->in.key, core->map.chains_founded, chain + 1) == chain;
}

static void move_lane(struct cl_core *core, struct lane *lane, uint32_t chain)
{
    struct lane *half = session_split(core, lane, chain);
    LIST_FOREACH_SAFE (node, &lane->ops) {
        struct op *op = CONTAINER_OF(node, struct op, lane_node);
        if (!goes_to(core, op, chain))
            continue;
        list_remove(&op->lane_node);
        list_append(&half->ops, &op->lane_node); /* in the order of their numbers, as before */
        op->lane = half;
    }
    session_lane_left(core, lane);
}

void split_follow(struct cl_core *core, uint32_t chain)
{
    uint32_t parent = pl_split_parent(core->map.chains_founded, chain);
    struct lane *current = map_get(&core->lanes, (uint64_t)parent + 1);
    if (current != NULL)
        move_lane(core, current, chain);
    LIST_FOREACH (node, &core->ops) {
        struct op *op = CONTAINER_OF(node, struct op, node);
        if (!goes_to(core, op, chain))
            continue;
        if (op->seq != 0 && op->lane->chain != chain) /* of a session that has expired */
            move_lane(core, op->lane, chain);
        op->chain = chain;
        op->failures = 0;
        op->is_unpaid = false;
        if (op->state != OP_WAIT_ORDER)
            op_wake(core, op);
    }
}

uint32_t split_next_half(const struct cl_core *core, uint32_t chain, uint32_t after)
{
    uint32_t founded = core->map.chains_founded;
    uint32_t splits = 0;
    if (founded == 0 || core->map.chain_count == founded)
        return 0;
    while (chain >= (uint64_t)founded << splits)
        splits++;
    for (uint32_t half = after + 1; half < core->map.chain_count; half++)
        if (half > chain && pl_split_ancestor(founded, half, splits) == chain)
            return half;
    return 0;
}
