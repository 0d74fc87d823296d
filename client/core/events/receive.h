/* Passes a message from a server to the map, or to the operation that it answers. */
#ifndef CATENA_CLIENT_CORE_EVENTS_RECEIVE_H
#define CATENA_CLIENT_CORE_EVENTS_RECEIVE_H

#include "client/core/state/op.h"

/* Ignores messages from servers that are not up, and answers to requests that were freed. */
void receive_message(struct cl_core *core, uint32_t peer_id, const struct wire_message *message);
/* Another server has answered at the peer's address. */
void receive_other_hello(struct cl_core *core, uint32_t peer_id, const struct wire_hello *hello);

#endif
