/* Status, capacity, drain, maintenance and scrub. */
#ifndef CATENA_TOOLS_GATEWAY_API_OP_CLUSTER_H
#define CATENA_TOOLS_GATEWAY_API_OP_CLUSTER_H

#include "tools/gateway/api/call.h"

extern const struct api_route api_cluster_routes[];

#endif
