/* What coding and decoding a run have in common: its stripes in flight, and the throttle (D123). */
#ifndef CATENA_CHAINNODE_CORE_CODING_RUN_H
#define CATENA_CHAINNODE_CORE_CODING_RUN_H

#include "chainnode/core/coding/coder.h"

/* The run is task->attempt. Takes `stubs`. It starts when all entries so far are settled. */
void cn_run_begin(struct cn_coding_task *task, enum cn_task_phase phase, struct buf *stubs);
/* Cancels what is in flight. */
void cn_run_end(struct cn_core *core, struct cn_coding_task *task);

/* The run's next chunk; NULL if there is none, or it has to wait. */
struct cn_task_stripe *cn_run_next_stripe(struct cn_core *core, struct cn_coding_task *task);
void cn_run_stripe_done(struct cn_core *core, struct cn_coding_task *task,
                        struct cn_task_stripe *stripe);

#endif
