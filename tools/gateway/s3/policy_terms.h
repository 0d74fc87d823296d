/* The words of policies: principals and conditions, for policy.c and policy_document.c.
 */
#ifndef CATENA_TOOLS_GATEWAY_S3_POLICY_TERMS_H
#define CATENA_TOOLS_GATEWAY_S3_POLICY_TERMS_H

#include <cjson/cJSON.h>

#include "tools/gateway/s3/policy_question.h"

/* The values of an element, which is one string or a list of them: first with item NULL. */
const cJSON *gw_policy_next(const cJSON *values, const cJSON *item);

enum gw_principal {
    GW_PRINCIPAL_NONE,
    GW_PRINCIPAL_EVERYBODY,
    GW_PRINCIPAL_KEYS,
    GW_PRINCIPAL_KEY
};
/* Of one value: "*", "ACCOUNT", "arn:aws:iam::ACCOUNT:root" (all access keys), or
 * "arn:aws:iam::ACCOUNT:user/NAME" (the key of that name, *ret_name). NONE: something else. */
enum gw_principal gw_policy_principal(const char *value, const char *account,
                                      const char **ret_name);

/* False: there is no such operator. */
bool gw_policy_has_operator(const char *name);
/* Addresses are compared by ranges, and nothing else is. */
bool gw_policy_compares_addresses(const char *operator_name);
/* It compares with patterns. */
bool gw_policy_compares_patterns(const char *operator_name);
/* It compares whole numbers. */
bool gw_policy_compares_numbers(const char *operator_name);
/* Of a value that is one, with quotes or without. */
bool gw_policy_number(const cJSON *value, uint64_t *ret_number);
/* False: nothing is known here that could be compared with it. */
bool gw_policy_has_condition_key(const char *key);
#define GW_TAGS_OF_OBJECT "s3:ExistingObjectTag/"
#define GW_TAGS_OF_REQUEST "s3:RequestObjectTag/"
/* Whether a condition's key has that beginning, and a tag's key behind it. */
bool gw_policy_is_about_tags(const char *key, const char *whose);
/* range: "192.0.2.0/24", or an address alone. *ret_bits: how much of it is fixed. */
bool gw_policy_range_is_good(const char *range, unsigned *ret_bits);
/* Whether the operator compares with "true" and "false" alone. */
bool gw_policy_wants_flag(const char *operator_name);
bool gw_policy_is_flag(const char *value);
/* All conditions of a statement; NULL: there are none. Those about headers that only the creation
 * of an upload has were decided then: later a denial does not hold for them, and a grant does. */
bool gw_policy_conditions_hold(const cJSON *conditions, const struct gw_policy_question *question,
                               bool is_denial);

#endif
