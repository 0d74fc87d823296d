/* From facts to commands: asks chain_plan for each chain whose facts changed, and batches the
 * answers, so that a node's death costs two log entries however many chains it was in.
 *
 * Only core.c calls it. The other parts of the leader queue chains (replan.h), and the planner
 * reads what they have recorded (facts.h). */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_PLANNER_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_PLANNER_H

#include "config_master/core/cm_core.h"

/* Plans the queued chains and proposes what follows, with the detector's changed verdicts. */
void cm_planner_run(struct cm_core *core);
/* The outcome of a proposal is known: the chains that it concerned are planned again. */
void cm_planner_proposed(struct cm_core *core, uint64_t id, enum err err);
/* Forgets the proposals in flight. */
void cm_planner_reset(struct cm_core *core);

#endif
