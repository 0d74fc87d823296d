/* The host and the weight of each node, as placement gets them (R71, D90).
 *
 * Heartbeats take precedence over the replicated profile. So they are also known when the chains
 * are created, which is before the feature level allows recording them. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_TOPOLOGY_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_TOPOLOGY_H

#include "config_master/core/leader/live.h"
#include "placement/placement.h"

/* Takes the profile from a heartbeat, and proposes it if the replicated one differs. */
void cm_topology_heard(struct cm_core *core, struct cm_live *live, const struct cm_node *node,
                       const struct wire_node_profile *reported);
/* False while an upgraded cluster is below feature level 8: a leader of the previous release would
 * undo moves for hosts and capacities. */
bool cm_topology_is_on(const struct cm_core *core);
/* Valid until the next step. */
struct slice cm_topology_host(const struct cm_core *core, const struct cm_node *node);
/* Without enclosing quotes, which nodes before 0.4.0 take over from their configuration files. */
struct slice cm_topology_zone(const struct cm_node *node);

/* The nodes on one file system. */
struct cm_volume {
    uint32_t nodes;      /* that are not drained; at least 1 */
    uint64_t data_bytes; /* of all of them */
};
/* The volume of each node, in the order of the state's nodes. */
void cm_topology_volumes(const struct cm_core *core, struct cm_volume ret_volumes[BOUND_NODES]);

/* Computes the automatic weights; once before any number of cm_topology_node(). */
void cm_topology_weigh(struct cm_core *core);
/* The weight is 0 if the node is being drained. */
struct pl_node cm_topology_node(const struct cm_core *core, const struct cm_node *node);
/* The same of the chain's members that are registered; returns how many. */
uint32_t cm_topology_members(const struct cm_core *core, const struct plan_row *row,
                             struct pl_node ret_members[BOUND_CHAIN_MEMBERS]);
/* A member that the chain can lose without losing one of its several hosts (R71); 0: none. */
uint32_t cm_topology_surplus(const struct cm_core *core, const struct plan_row *row);

#endif
