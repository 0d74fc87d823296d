/* How full each disk is, and what that allows (R72, D91).
 *
 * A node's usable space is what its replicas take, plus the free space above its reserve. Other
 * files on the disk reduce it. Moves fill it up to CM_SPACE_FILL_PERCENT, and replicas leave above
 * CM_SPACE_LEAVE_PERCENT. The gap keeps them from moving back and forth.
 *
 * Repairs fill it up to CM_SPACE_REPAIR_PERCENT, counting what is in flight. The rest is for the
 * puts of clients, so a repair is cancelled if its target gets fuller nonetheless (R157).
 *
 * Nodes report only their total, so a chain is assumed to have the mean size. If it turns out too
 * large for its target, the move is cancelled and the leader remembers how much had arrived. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_SPACE_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_SPACE_H

#include "config_master/core/leader/live.h"
#include "config_master/plan/chain_plan.h"

enum { CM_SPACE_WARN_PERCENT = 80, CM_SPACE_FILL_PERCENT = 85, CM_SPACE_LEAVE_PERCENT = 90 };
enum { CM_SPACE_REPAIR_PERCENT = 90 };

void cm_space_heard(struct cm_core *core, struct cm_live *live, const struct wire_heartbeat *beat);
/* The node has deleted stale data, whose space returns slowly. */
void cm_space_reclaims(const struct cm_core *core, struct cm_live *live);
/* Notes the end of a resync, which the size that its target reports does not show yet. */
void cm_space_row_changed(struct cm_core *core, uint32_t chain);
/* The data of the node without its fragments. */
uint64_t cm_space_replica_bytes(const struct cm_live *live);
/* Returns whether the limits have changed enough to plan moves again. */
bool cm_space_tick(struct cm_core *core);

/* Updates each node's struct cm_space; once before any of the calls below. */
void cm_space_count(struct cm_core *core);
/* Differs between limits that are different enough to plan moves again. */
uint64_t cm_space_digest(struct cm_core *core);
/* 0 if unknown; at most 100. */
uint32_t cm_space_used_percent(const struct cm_live *live);
/* Whether the node's space is known and restricts placement. */
bool cm_space_is_limited(const struct cm_core *core, const struct cm_live *live);
/* The estimated size of one replica; at least 1. */
uint64_t cm_space_chain_bytes(const struct cm_core *core, uint32_t chain);
/* What the node can take before it is that full. */
uint64_t cm_space_spare_bytes(const struct cm_core *core, const struct cm_live *live,
                              uint32_t percent);
/* The node is so far above that limit that the repairs which fill it have to end. */
bool cm_space_is_overfilled(const struct cm_core *core, const struct cm_live *live,
                            uint32_t percent);
/* How many chains the node may be in after rebalancing. */
uint32_t cm_space_members_max(const struct cm_core *core, const struct cm_live *live);
/* A resync of the chain to the node is about to begin. */
void cm_space_claim(struct cm_core *core, struct cm_live *live, uint32_t chain);
/* Whether the chain's move has to be cancelled, because it is filling its target. */
bool cm_space_cancels_move(struct cm_core *core, uint32_t chain);
/* How much the joining node has grown since the resync began; 0 if this leader did not start it. */
uint64_t cm_space_copied_bytes(struct cm_core *core, const struct plan_row *row);
/* After a cancelled resync: for a day, the chain counts as at least this large. */
void cm_space_assume_bytes(struct cm_core *core, uint32_t chain, uint64_t bytes);

#endif
