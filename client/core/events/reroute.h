/* After the map has changed: wakes the operations whose server has changed, or that waited for one.
 */
#ifndef CATENA_CLIENT_CORE_EVENTS_REROUTE_H
#define CATENA_CLIENT_CORE_EVENTS_REROUTE_H

#include "client/core/state/op.h"

void reroute_all(struct cl_core *core);

#endif
