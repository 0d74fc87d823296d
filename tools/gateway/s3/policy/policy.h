/* What one policy says to a request; decision.h combines policies and grants. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_S3_POLICY_H
#define CATENA_TOOLS_GATEWAY_S3_POLICY_H

#include "tools/gateway/s3/policy/policy_document.h"
#include "tools/gateway/s3/policy/policy_question.h"

enum gw_verdict { GW_VERDICT_NONE, GW_VERDICT_ALLOW, GW_VERDICT_DENY };

/* The first Deny that applies, or else the first Allow. NULL: no statement applies, or the
 * budget is exhausted. */
const cJSON *gw_policy_find_statement(const struct gw_policy *policy,
                                      const struct gw_policy_question *question);
/* The effect of that statement; GW_VERDICT_DENY if the budget is exhausted. */
enum gw_verdict gw_policy_judge(const struct gw_policy *policy,
                                const struct gw_policy_question *question);
/* True if it grants something to everybody, without a condition that limits the grant to fixed
 * identities or to ranges of at most /8 (IPv4) or /32 (IPv6). */
bool gw_policy_is_public(const struct gw_policy *policy);

#endif
