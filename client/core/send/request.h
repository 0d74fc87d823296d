/* Requests in flight. An operation may send several copies of one message; each is a struct request
 * until it is answered, lost or given up. A server gets no second copy while it has one (R120). */
#ifndef CATENA_CLIENT_CORE_SEND_REQUEST_H
#define CATENA_CLIENT_CORE_SEND_REQUEST_H

#include "client/core/state/op.h"

/* Gives the message an id and sends it to the peer, which must be up; the effect takes over its
 * payload. The operation then waits for the answer. epoch: of the configuration that chose the
 * peer. part: equal for copies of one message; of a listing, the number of its part. */
void request_send(struct cl_core *core, struct op *op, struct peer *peer, uint64_t epoch,
                  uint32_t part, struct wire_message *message);
/* True: the peer has a copy of this message already, and the operation waits for that answer. */
bool request_await(struct cl_core *core, struct op *op, const struct peer *peer, uint32_t part);
/* A reply or a refusal has come for the request. */
void request_answered(const struct cl_core *core, struct request *request);
/* Forgets the request: an answer to it will be ignored. */
void request_free(struct cl_core *core, struct request *request);
void request_free_all(struct cl_core *core, struct op *op);
void request_free_part(struct cl_core *core, struct op *op, uint32_t part);

#endif
