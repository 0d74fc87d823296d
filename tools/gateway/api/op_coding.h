/* The erasure coding of buckets. */
#ifndef CATENA_TOOLS_GATEWAY_API_OP_CODING_H
#define CATENA_TOOLS_GATEWAY_API_OP_CODING_H

#include "tools/gateway/api/call.h"

extern const struct api_route api_coding_routes[];

#endif
