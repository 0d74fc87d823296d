/* Fills the table of join_plan from what the leader knows, and records what follows from its
 * decisions (R197-R199). Every function needs a cm_resyncs_count() since the last change. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_JOINERS_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_JOINERS_H

#include "config_master/core/leader/live.h"
#include "config_master/plan/chain_plan.h"
#include "config_master/plan/join_plan.h"

/* Counts memberships, resyncs, weights and space; once before a planning run. */
void cm_resyncs_count(struct cm_core *core);
/* Counts a resync of the chain to that node, which is about to be proposed. */
void cm_resyncs_add(struct cm_core *core, const struct plan_row *row, uint32_t node,
                    enum cm_resync_kind kind);
/* False if no repair of the chain can begin now, because its tail or all other nodes are busy. */
bool cm_resyncs_have_room(struct cm_core *core, const struct plan_row *row);

/* JOIN_NOBODY if the chain has all its replicas. */
struct join_decision cm_joiners_plan(const struct cm_core *core, const struct plan_row *row);
/* Whether the node is alive and nothing bars or delays it, apart from its other resyncs. */
bool cm_joiners_admits(const struct cm_core *core, const struct plan_row *row, uint32_t node);

/* The planner proposes this row, whose joiner it has taken from JOIN_START. */
void cm_joiners_started(struct cm_core *core, const struct plan_row *row, enum join_copy copy);
/* The planner proposes to cancel this row's joiner, which is alive. True: the cause lies with that
 * node, which is short of space or cannot begin (R199). */
bool cm_joiners_cancelled(struct cm_core *core, const struct plan_row *row);

#endif
