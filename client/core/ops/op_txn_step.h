/* One TXN message to one head, and its answer (wire/transaction.h). */
#ifndef CATENA_CLIENT_CORE_OPS_OP_TXN_STEP_H
#define CATENA_CLIENT_CORE_OPS_OP_TXN_STEP_H

#include "client/core/state/op.h"

/* Called once the step has its sequence number. False: it waits for its transaction. */
bool txn_step_may_send(struct cl_core *core, struct op *step);
void txn_step_fill(struct cl_core *core, struct op *step, const struct cl_row *row,
                   struct wire_message *message);
void txn_step_receive(struct cl_core *core, struct request *request,
                      const struct wire_updated *updated);

#endif
