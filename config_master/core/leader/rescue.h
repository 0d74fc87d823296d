/* What the leader knows of the nodes' stale and set-aside copies (R62). All of it comes from
 * heartbeats, so a new leader learns it again. */
#ifndef CATENA_CONFIG_MASTER_CORE_RESCUE_H
#define CATENA_CONFIG_MASTER_CORE_RESCUE_H

#include "base/text.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/plan/join_plan.h"

/* Returns whether cm_rescue_blocks() may now answer differently for this node. */
bool cm_rescue_told(struct cm_core *core, struct cm_live *live, const struct wire_heartbeat *beat);
/* The node may delete its stale copy (R44), which can be gone before the next report. */
void cm_rescue_give_up(struct cm_core *core, uint32_t node, uint32_t chain, uint64_t epoch);
/* No registered node has objects left that the chain restarts up to this map have lost (R100). */
uint64_t cm_rescued_version(const struct cm_core *core);
/* The node's copy of the chain has every update up to this one. None: the copy is missing,
 * incomplete, corrupt or given up, or the node has not said. */
struct origin cm_rescue_position(const struct cm_core *core, const struct cm_node *node,
                                 uint32_t chain);
/* The node cannot join the chain: corruption or a full disk stops the work on its stale copy. */
bool cm_rescue_blocks(const struct cm_core *core, uint32_t node, uint32_t chain);
/* What the node reports to have of the chain, unless it has been told to delete that. */
enum join_copy cm_rescue_copy(const struct cm_core *core, uint32_t node, uint32_t chain);
/* The node has a stale copy of the chain that its head has not called spare (R144). */
bool cm_rescue_may_donate(const struct cm_core *core, uint32_t node, uint32_t chain);
/* The node's stale copy of the chain also has keys of chains that were split off it. */
bool cm_rescue_is_unsplit(const struct cm_core *core, uint32_t node, uint32_t chain);
/* Alarms: a few sentences, however many nodes and chains are concerned. */
void cm_rescue_print(const struct cm_core *core, struct text *text);
/* The space that preserved copies keep from being freed. */
void cm_rescue_print_notice(const struct cm_core *core, struct text *text);
/* The node has a preserved copy, so deleting objects may free nothing on its disk. */
bool cm_rescue_keeps_space(const struct cm_live *live);

#endif
