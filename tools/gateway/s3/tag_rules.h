/* Which decisions of a policy depend on the tags that an object has. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_S3_TAG_RULES_H
#define CATENA_TOOLS_GATEWAY_S3_TAG_RULES_H

#include "tools/gateway/s3/policy/policy_document.h"

/* False: the policy says the same about this action ("GetObject") whatever tags the object has. The
 * object need not be read then, and a write need not be conditional on its version. */
bool gw_policy_reads_object_tags(const struct gw_policy *policy, const char *action);
/* Whether one of the statement's conditions is about the object's tags. */
bool gw_statement_has_tag_condition(const cJSON *statement);

#endif
