/* The core's two ends of a listing's scan: what it needs of the chains' state, and what the chains
 * learn from it. Planning reads only memory. */
#ifndef CATENA_CHAINNODE_CORE_READ_LIST_PLAN_H
#define CATENA_CHAINNODE_CORE_READ_LIST_PLAN_H

#include "chainnode/core/read/list_task.h"

/* The node may read all the chains now. The task is done already if it needs nothing of the store.
 */
struct cn_list_task *cn_list_plan(struct cn_core *core, const struct wire_message *message,
                                  const struct wire_chain_at *chains, uint32_t chains_count);
/* Whether the store has not changed since the plan, in any of its chains. */
bool cn_list_plan_is_current(const struct cn_core *core, const struct cn_list_task *task);
/* For a task that is done: reports damage, keeps counts, and settles the task's error. */
void cn_list_plan_conclude(struct cn_core *core, struct cn_list_task *task);
/* After each slice. If it has opened a chain on counts that have changed since the plan, the scan
 * begins again, even if it was done. That happens once at most (R46). */
void cn_list_plan_confirm_counts(const struct cn_core *core, struct cn_list_task *task);

#endif
