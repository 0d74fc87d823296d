/* Variables in bucket policies: ${KEY}, ${KEY, 'default'}, and ${*}, ${?} and ${$} for those
 * characters themselves. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_S3_POLICY_VARIABLES_H
#define CATENA_TOOLS_GATEWAY_S3_POLICY_VARIABLES_H

#include "tools/gateway/s3/error.h"
#include "tools/gateway/s3/policy/policy_question.h"

bool gw_policy_has_variables(const char *value);
/* S3_MalformedPolicy: bad syntax, or no such key. S3_NotImplemented: the key cannot be used as a
 * variable. */
enum s3_error gw_policy_variables_check(const char *value);
/* value: one that passed the check. Returns it with its variables replaced, in scratch (which must
 * be empty) if it has any. In a pattern, what replaces a variable holds no wildcards. NULL: a
 * variable has no value, so the whole matches nothing. */
const char *gw_policy_expand(const char *value, const struct gw_policy_question *question,
                             bool is_pattern, struct text *scratch);

#endif
