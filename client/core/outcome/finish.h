/* The end of an operation. It leaves its lane, upload and queues at once, but its memory stays
 * until the next step, because effects point into it. */
#ifndef CATENA_CLIENT_CORE_OUTCOME_FINISH_H
#define CATENA_CLIENT_CORE_OUTCOME_FINISH_H

#include "client/core/state/op.h"

/* Emits DONE with a copy of the result and a reference to the payload (which may be NULL). An
 * internal operation passes its result to those that wait for it instead. */
void op_end(struct cl_core *core, struct op *op, const struct cl_result *result,
            struct buf *payload);
/* op_end() with a result that has only `err`, which may be ERR_OK. */
void op_fail(struct cl_core *core, struct op *op, enum err err);
/* Frees the operations that ended in earlier steps. */
void op_bury(struct cl_core *core);
/* Frees all operations, without effects. */
void op_release_all(struct cl_core *core);

#endif
