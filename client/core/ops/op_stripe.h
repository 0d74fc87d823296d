/* A CHUNK operation that has met a stub: which fragments it fetches, and when it gives up (R116).
 *
 * It works in *rounds*. A round fetches the wanted fragments, or any k if one of those is
 * unavailable or late. It ends when too few fragments are left, or when it stalls. The chunk may
 * have been moved, decoded, coded again or deleted by then, so the next round starts at the chain.
 */
#ifndef CATENA_CLIENT_CORE_OPS_OP_STRIPE_H
#define CATENA_CLIENT_CORE_OPS_OP_STRIPE_H

#include "client/core/state/stripe.h"

/* Starts from the stub in op->in.coded, or ends the operation if that is unusable. */
void stripe_submit(struct cl_core *core, struct op *op);
/* A replica has answered CHUNK_GET with a stub. */
void stripe_receive(struct cl_core *core, struct request *request,
                    const struct wire_coded_chunk *coded);
/* True: the operation waits or has ended. False: the caller has to ask the chain again. */
bool stripe_advance(struct cl_core *core, struct op *op);
/* At the operation's deadline. True: one of its fetches is queued at a holder that makes progress
 * (send/window.h), and the deadline was moved. */
bool stripe_extend_deadline(struct cl_core *core, struct op *op);

#endif
