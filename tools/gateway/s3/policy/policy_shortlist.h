/* For a request that asks about many objects or buckets: what a policy says about its caller and
 * one action, worked out once. Principals, actions, variables and conditions then cost nothing per
 * object; only resources and conditions on the object's tags remain (D147).
 *
 * Questions that share shortlists may differ only in action, bucket, key, the object's tags and
 * is_restricted. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_S3_POLICY_SHORTLIST_H
#define CATENA_TOOLS_GATEWAY_S3_POLICY_SHORTLIST_H

#include "tools/gateway/s3/policy/policy_document.h"
#include "tools/gateway/s3/policy/policy_pattern.h"
#include "tools/gateway/s3/policy/policy_question.h"

struct gw_policy_shortlists *gw_policy_shortlists_new(void);
/* NULL is fine. The policies may have been freed before. */
void gw_policy_shortlists_free(struct gw_policy_shortlists *shortlists);

/* These need a question with shortlists, whose action is a string constant. */

/* As gw_policy_find_statement(). name: of the resource. may_allow false: only a Deny counts. */
const cJSON *gw_policy_shortlist_find(const struct gw_policy *policy,
                                      const struct gw_policy_question *question,
                                      struct gw_policy_subject *name, bool may_allow);
/* As gw_policy_reads_object_tags(). */
bool gw_policy_shortlist_reads_tags(const struct gw_policy *policy,
                                    const struct gw_policy_question *question);

#endif
