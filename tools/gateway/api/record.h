/* What the admin API writes to the audit log and to the gateway's own log. Never a secret. */
#ifndef CATENA_TOOLS_GATEWAY_API_RECORD_H
#define CATENA_TOOLS_GATEWAY_API_RECORD_H

#include "tools/gateway/api/call.h"

/* Before a change, so that a crash cannot hide it. False: the audit log is required and cannot be
 * written, and the call has failed. */
bool api_record_intent(struct api_call *call);
/* Before the response is sent, for every call. */
void api_record_outcome(const struct api_call *call, size_t response_bytes);

#endif
