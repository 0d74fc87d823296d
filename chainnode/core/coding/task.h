/* Works off the queue of a chain (R97). A task brings the chunks of one QUEUED record in line with
 * the bucket's policy, run by run. It keeps no progress of its own: the CODED records show it. */
#ifndef CATENA_CHAINNODE_CORE_CODING_TASK_H
#define CATENA_CHAINNODE_CORE_CODING_TASK_H

#include "chainnode/core/coding/coder.h"

/* Begins a task for the next record that is due, if the chain and the node have room for one. */
void cn_task_find(struct cn_core *core, struct cn_coding_head *head);
/* May free the task. */
void cn_task_step(struct cn_core *core, struct cn_coding_task *task);
/* Leaves its record in the queue. NULL is allowed. */
void cn_task_free(struct cn_core *core, struct cn_coding_task *task);
void cn_queue_turns_reset(struct cn_queue_turns *turns);

#endif
