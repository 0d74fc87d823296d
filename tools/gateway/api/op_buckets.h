/* Quotas, and the settings of buckets that S3 has no operation for. */
#ifndef CATENA_TOOLS_GATEWAY_API_OP_BUCKETS_H
#define CATENA_TOOLS_GATEWAY_API_OP_BUCKETS_H

#include "tools/gateway/api/call.h"

extern const struct api_route api_bucket_routes[];

#endif
