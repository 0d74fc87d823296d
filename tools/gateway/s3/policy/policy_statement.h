/* The parts of one statement, each against a question and at the cost of its budget. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_S3_POLICY_STATEMENT_H
#define CATENA_TOOLS_GATEWAY_S3_POLICY_STATEMENT_H

#include "tools/gateway/s3/policy/policy_document.h"
#include "tools/gateway/s3/policy/policy_question.h"

/* Whether the statement is about the caller and the action. */
bool gw_statement_concerns(const struct gw_policy *policy, const cJSON *statement,
                           const struct gw_policy_question *question);
bool gw_statement_has_action(const cJSON *statement, const char *action);
/* Whether its Principal has the caller otherwise than by "*". */
bool gw_statement_names_asker(const struct gw_policy *policy, const cJSON *statement,
                              const struct gw_policy_question *question);
/* The pattern of one value of Resource, with its variables replaced; it may be in scratch, which
 * must be empty. NULL: it matches nothing. */
const char *gw_statement_resource(const cJSON *item, const struct gw_policy_question *question,
                                  struct text *scratch);

#endif
