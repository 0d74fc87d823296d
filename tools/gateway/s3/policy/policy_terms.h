/* Principals and conditions of policies, for policy.c and policy_document.c. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_S3_POLICY_TERMS_H
#define CATENA_TOOLS_GATEWAY_S3_POLICY_TERMS_H

#include <cjson/cJSON.h>

#include "tools/gateway/s3/policy/policy_question.h"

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

enum gw_comparison {
    GW_BY_TEXT,
    GW_BY_TEXT_WITHOUT_CASE,
    GW_BY_PATTERN,
    GW_BY_ARN, /* a pattern, too */
    GW_BY_FLAG,
    GW_BY_ADDRESS,
    GW_BY_ABSENCE,
    GW_BY_NUMBER,
    GW_BY_DATE,
};

struct gw_policy_operator {
    enum gw_comparison comparison;
    unsigned orders; /* numbers and dates: which of less, equal and greater match */
    bool is_negated; /* holds if no value matches, or the request has none */
    bool if_exists;  /* holds if the request has no value */
};

/* False: there is no such operator. */
bool gw_policy_operator(const char *name, struct gw_policy_operator *ret_operator);

/* True if AWS has the operator, supported here or not. */
bool gw_policy_operator_is_of_aws(const char *name);

/* A number that is not negative, or a time in seconds since 1970. */
struct gw_policy_number {
    uint64_t whole;
    uint32_t millionths;
    bool has_point;
};
/* A value of GW_BY_NUMBER or GW_BY_DATE, with quotes or without. False: it is not one. */
bool gw_policy_number(const cJSON *value, enum gw_comparison comparison,
                      struct gw_policy_number *ret_number);

/* key: one whose value is an account or a principal's ARN. False: the value `item`, which has
 * passed the checks of its comparison, matches that of no request. */
bool gw_policy_can_match(const char *key, enum gw_comparison comparison, const cJSON *item,
                         const char *account);

/* One key of one operator. */
struct gw_policy_condition {
    const cJSON *group;
    const cJSON *values; /* its name is the key */
    struct gw_policy_operator op;
    unsigned traits; /* of the key */
};
/* Steps through the conditions of a statement about S3; start with all zeros. False: no more. */
bool gw_policy_next_condition(const cJSON *statement, struct gw_policy_condition *condition);
bool gw_policy_condition_has_variables(const struct gw_policy_condition *condition);
bool gw_policy_condition_holds(const struct gw_policy_condition *condition,
                               const struct gw_policy_question *question, bool is_denial);

/* All conditions of a statement, which may have none. Those about headers that only the creation
 * of an upload has were decided then: later a denial does not hold for them, and a grant does. */
bool gw_policy_conditions_hold(const cJSON *statement, const struct gw_policy_question *question);

#endif
