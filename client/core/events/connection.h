/* Connections that open and close, and what that means for operations. */
#ifndef CATENA_CLIENT_CORE_EVENTS_CONNECTION_H
#define CATENA_CLIENT_CORE_EVENTS_CONNECTION_H

#include "client/core/state/op.h"

/* Wakes the operations that wait for this server. features: its feature level. */
void connection_up(struct cl_core *core, uint32_t id, uint32_t features, bool is_local);
/* All requests to this server are lost. text: the reason; may be NULL. */
void connection_down(struct cl_core *core, uint32_t id, enum err err, const char *text);
/* After the map has changed: redials the nodes that have a new address. */
void connection_follow_addresses(struct cl_core *core);

#endif
