/* What the ends of its steps mean for a transaction or multi-get, and what its own end means for
 * the steps. Nothing here ends an operation, because the caller may be walking over all of them. */
#ifndef CATENA_CLIENT_CORE_OUTCOME_GROUP_OUTCOME_H
#define CATENA_CLIENT_CORE_OUTCOME_GROUP_OUTCOME_H

#include "client/core/state/group.h"

/* The failure concerns one attempt of a transaction; the next may succeed. */
bool group_failure_is_transient(enum err err);
/* Records the step's result and wakes its operation. */
void group_step_ended(struct cl_core *core, const struct op *step, const struct cl_result *result,
                      struct buf *payload);
/* A TXN step was refused for good. True: it was the COMMIT, and goes on as an ABORT. */
bool group_abort_refused(struct cl_core *core, struct op *step, enum err err);
/* A COMMIT was sent, and may have run or still run. */
bool group_is_in_doubt(const struct group *group);
/* The error of an operation that has reached its deadline. Records what it was waiting for. */
enum err group_overdue(struct op *op);

/* The operation has ended: its keys are freed, and its other steps are woken to end themselves. */
void group_abandon(struct cl_core *core, struct group *group);
bool group_step_is_abandoned(const struct op *step);
/* Completes the results of the members for the DONE of an operation that ends with `result`. */
const struct cl_member_result *group_report(const struct op *op, const struct cl_result *result);

#endif
