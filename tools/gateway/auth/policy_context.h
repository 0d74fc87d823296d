/* What a policy's conditions can know about a request, whatever action is asked about. */
#ifndef CATENA_TOOLS_GATEWAY_POLICY_CONTEXT_H
#define CATENA_TOOLS_GATEWAY_POLICY_CONTEXT_H

#include "tools/gateway/s3/policy/policy_question.h"
#include "tools/gateway/state/gateway.h"

/* For an authenticated request: who sent it, how and when. The caller adds the action, the
 * resource, tags and object lock. The question borrows from the request. Does not block. */
struct gw_policy_question s3_policy_context(struct s3 *s3);

#endif
