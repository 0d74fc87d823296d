/* Calls to the leading master: administration, buckets, sessions.
 *
 * The leader is learnt from hints; without one the masters are asked in turn. Every retry carries
 * the same nonce, so a repeated create or delete finds its own first success. */
#ifndef CATENA_CLIENT_CORE_OPS_OP_ADMIN_H
#define CATENA_CLIENT_CORE_OPS_OP_ADMIN_H

#include "client/core/state/op.h"

void admin_fill(const struct op *op, struct wire_message *message);
void admin_receive(struct cl_core *core, struct request *request,
                   const struct wire_message *message);

#endif
