/* Collects the input of chain_plan for one chain: its rows, and what the other parts of the
 * leader have recorded or want. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_FACTS_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_FACTS_H

#include "config_master/core/cm_core.h"
#include "config_master/plan/chain_plan.h"
#include "config_master/plan/join_plan.h"

enum {
    CM_FACT_NODES = 6 * BOUND_CHAIN_MEMBERS + 1,
    CM_FACT_LINKS = BOUND_CHAIN_MEMBERS + 1,
};

/* Everything chain_plan is told about one chain, with room of its own. */
struct cm_facts {
    struct plan_input input;
    struct plan_node nodes[CM_FACT_NODES];
    struct plan_link links[CM_FACT_LINKS];
    uint32_t candidate;
    struct join_decision join; /* JOIN_NOBODY unless the chain is under-replicated */
};

/* Fills `facts`, whose input points into itself and into the state. Needs cm_resyncs_count().
 * Where a fact will change with time alone, it asks for a tick then. */
void cm_facts_gather(struct cm_core *core, uint32_t number, struct cm_facts *facts);

#endif
