/* The resyncs that each node takes part in, and their limits: one for each cm_resync_kind. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_RESYNCS_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_RESYNCS_H

#include "config_master/core/leader/live.h"
#include "config_master/plan/chain_plan.h"
#include "config_master/plan/join_plan.h"

/* Counts memberships, resyncs, weights and space; once before a planning run. */
void cm_resyncs_count(struct cm_core *core);
/* Counts a resync of the chain to that node, which is about to be proposed. */
void cm_resyncs_add(struct cm_core *core, const struct plan_row *row, uint32_t node,
                    enum cm_resync_kind kind);
/* The kind of a repair to a node that has this copy. */
enum cm_resync_kind cm_resync_kind_for(enum join_copy copy);
/* What the row's joiner had when this leader chose it; at least a part. */
enum join_copy cm_resync_began_with(const struct cm_core *core, const struct plan_row *row);
/* False if no repair of the chain can begin now, because its tail or all other nodes are busy. */
bool cm_resyncs_have_room(struct cm_core *core, const struct plan_row *row);

#endif
