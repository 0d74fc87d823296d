/* Requests in flight. An operation may send several copies of one message; each is a struct request
 * until it is answered, lost or given up. */
#ifndef CATENA_CLIENT_CORE_SEND_REQUEST_H
#define CATENA_CLIENT_CORE_SEND_REQUEST_H

#include "client/core/state/op.h"

/* Gives the message an id and sends it to the peer, which must be up; the effect takes over its
 * payload. The operation then waits for the answer. epoch: of the configuration that chose the
 * peer. part: of a listing. */
void request_send(struct cl_core *core, struct op *op, struct peer *peer, uint64_t epoch,
                  uint32_t part, struct wire_message *message);
/* Forgets the request: an answer to it will be ignored. */
void request_free(struct cl_core *core, struct request *request);
void request_free_all(struct cl_core *core, struct op *op);

#endif
