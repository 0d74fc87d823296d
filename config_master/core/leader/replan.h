/* The queue of chains whose facts may have changed. No part of the leader calls the planner: it
 * records its fact and queues the chains concerned, and the planner reads both at the end of the
 * step. The order of the queue is the order of the changes in the log. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_REPLAN_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_REPLAN_H

#include "config_master/core/cm_core.h"

/* Each of these queues chains, if this master leads. They are planned at the end of the step. */
void cm_replan_chain(struct cm_core *core, uint32_t chain);
/* The chains that name this node. */
void cm_replan_node(struct cm_core *core, uint32_t node);
void cm_replan_all(struct cm_core *core);
/* Chains that lack members: something may have become possible. */
void cm_replan_short(struct cm_core *core);
/* The same when nothing has changed for them but how many copies each node makes. */
void cm_replan_room(struct cm_core *core);
/* Asks for a tick at that time, which queues all chains that wait for a time. */
void cm_replan_at(struct cm_core *core, uint64_t when_us);
void cm_replan_tick(struct cm_core *core);
/* Empties the queue. */
void cm_replan_reset(struct cm_core *core);

#endif
