/* The LOSS entries that a head orders (R144). It declares the ranges lost for which every node was
 * asked in vain, fills them with what a donor brings later, and gives them up on an operator's
 * order. One such entry is in flight at a time, because each carries the whole loss record. */
#ifndef CATENA_CHAINNODE_CORE_WRITE_LOST_RANGES_H
#define CATENA_CHAINNODE_CORE_WRITE_LOST_RANGES_H

#include "chainnode/core/types/cn_internal.h"

void cn_lost_ranges_step(struct cn_core *core);
uint64_t cn_lost_ranges_due_us(const struct cn_core *core);
void cn_lost_ranges_end_epoch(struct cn_chain *chain);
/* Asks the masters to record an open loss of a chain that this node heads. */
void cn_lost_ranges_report(const struct cn_core *core, struct wire_heartbeat *beat);

/* Answers when the chain has no open loss. Until then it refuses as BUSY, and is asked again. */
void cn_recv_give_up(struct cn_core *core, const struct cn_event *event);
/* The chain restarts from this replica, which gives up what it lacks (R64). The loss record says
 * which ranges these are, so that snapshots outside of them stay whole (R90). `knows_its_gaps`:
 * the replica lacks nothing else up to its position, because it was in the chain until now, or
 * because a recovery has confirmed that (R136). The entry also moves a replica that has lost its
 * position past the cuts of its snapshots. */
void cn_lost_ranges_restart(struct cn_core *core, struct cn_chain *chain, bool knows_its_gaps);

#endif
