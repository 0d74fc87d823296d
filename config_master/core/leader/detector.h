/* Failure detector: leader-local, never replicated. It turns evidence into one verdict per node.
 *
 * Evidence against a node: its supervisor's obituary (proof, D6), silence, a refused connection
 * while it has none to us, and the complaints of two or more chain neighbours. For it: heartbeats.
 * A verdict is not a proof of death: what waits for proof asks cm_dead_through() and
 * cm_lease_end_us(). */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_DETECTOR_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_DETECTOR_H

#include "config_master/core/cm_core.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/state/cm_state.h"

/* Judges every node; changed verdicts queue chains. is_tick: silence is judged too. */
void cm_detector_judge(struct cm_core *core, bool is_tick);
void cm_detector_judge_node(struct cm_core *core, const struct cm_node *node, bool is_tick);
/* Its registration is applied: the heartbeat that asked for it was its first. */
void cm_detector_registered(struct cm_core *core, const struct cm_node *node);
/* A node was removed; called on every master. */
void cm_detector_removed(struct cm_core *core, uint32_t node);
void cm_detector_refused(struct cm_core *core, uint32_t node);
/* It leaves a chain because its rows are damaged (R39), its disk has stalled (R43) or it cannot
 * take its resync (R199): a failure, though it lives. */
void cm_detector_damaged(struct cm_core *core, uint32_t node, bool is_stall);
/* Takes the count from a heartbeat. A failed read explains the stalls before it, which then no
 * longer delay the node's re-admission (R43). */
void cm_detector_reads_told(struct cm_core *core, struct cm_live *live, uint64_t failed_reads);
void cm_detector_disconnected(struct cm_core *core, uint32_t node, uint64_t conn);
void cm_detector_obituary(struct cm_core *core, uint64_t conn,
                          const struct wire_obituary *obituary);
uint64_t cm_detector_deadline_us(const struct cm_core *core);
/* Forgets what belongs to a term. */
void cm_detector_reset(struct cm_core *core);

#endif
