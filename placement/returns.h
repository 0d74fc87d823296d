/* Moves that reuse stale replicas. A pure function, like all of placement; maps, nodes and steps
 * are those of placement.h. */
#ifndef CATENA_PLACEMENT_RETURNS_H
#define CATENA_PLACEMENT_RETURNS_H

#include "placement/placement.h"

/* Whether the node, which is not a member of the chain, still has its data and may get it back. */
struct pl_stale {
    bool (*has_replica)(void *context, uint32_t node, uint32_t chain);
    void *context;
};

/* The moves towards balance that go to such a node, at most one per chain. Each takes a member from
 * a node above its share to one below it, and spreads the row no worse. Rows that are not full are
 * left alone. Writes and returns at most steps_max steps. */
uint32_t pl_returns(const struct pl_node *nodes, uint32_t count, uint32_t replicas, uint32_t chains,
                    const uint32_t *members, struct pl_stale stale, struct pl_step *ret_steps,
                    uint32_t steps_max);

#endif
