/* Access keys and their policies. */
#ifndef CATENA_TOOLS_GATEWAY_API_OP_KEYS_H
#define CATENA_TOOLS_GATEWAY_API_OP_KEYS_H

#include "tools/gateway/api/call.h"

extern const struct api_route api_key_routes[];

/* False: the masters have no such key, or do not answer; the call has failed. */
bool api_key_exists(struct api_call *call, const char *id);

#endif
