/* Who may be given a copy of a chain, best first. Internal to the planner. */
#ifndef CATENA_CONFIG_MASTER_CORE_CANDIDATES_H
#define CATENA_CONFIG_MASTER_CORE_CANDIDATES_H

#include "config_master/core/cm_core.h"
#include "config_master/core/leader/patience.h"
#include "config_master/plan/chain_plan.h"

/* Counts memberships, copies under way, weights and space; once before a planning run. */
void cm_candidates_begin(struct cm_core *core);
/* A copy is about to begin between the row's tail and its joiner. */
void cm_candidates_count_join(struct cm_core *core, const struct plan_row *row);
/* Fills at most `most` nodes; returns how many. None but those that the chain waits for (D35). */
uint32_t cm_candidates(struct cm_core *core, const struct plan_row *row, uint32_t *ret_nodes,
                       uint32_t most);
/* The same of those in `only`; NULL: of all. */
uint32_t cm_candidates_among(struct cm_core *core, const struct plan_row *row,
                             const struct cm_wait *only, uint32_t *ret_nodes, uint32_t most);

/* Whether the chain stays under-replicated rather than fill that node's disk (R72). */
bool cm_candidates_is_too_small(struct cm_core *core, const struct plan_row *row, uint32_t node);

/* A member that the chain can lose without losing one of its several hosts (R71); 0: none. */
uint32_t cm_candidates_surplus(const struct cm_core *core, const struct plan_row *row);

/* False: a copy of the chain can surely not begin now, for its tail or everybody else has enough of
 * them. */
bool cm_candidates_have_room(struct cm_core *core, const struct plan_row *row);

/* Whether a move of the chain to that node may begin now; if so, it is counted. */
bool cm_candidates_may_move(struct cm_core *core, const struct plan_row *row, uint32_t to,
                            uint32_t moves_max);
/* Whether the chain's repair has to be cancelled: a node has returned with its replica, a
 * substitute is above its limit of space, or a former member is full and another node has space. */
bool cm_candidates_replace_joiner(struct cm_core *core, const struct plan_row *row);

#endif
