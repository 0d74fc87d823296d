/* All operations of the admin API, and those that describe the API itself. */
#ifndef CATENA_TOOLS_GATEWAY_API_ROUTES_H
#define CATENA_TOOLS_GATEWAY_API_ROUTES_H

#include "tools/gateway/api/call.h"

/* Sets the call's route and name, or fails the call. Does not block. */
void api_route_find(struct api_call *call);

#endif
