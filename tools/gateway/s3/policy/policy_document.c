#include "tools/gateway/s3/policy/policy_document.h"

#include <limits.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "tools/gateway/s3/policy/actions.h"
#include "tools/gateway/s3/policy/policy_keys.h"
#include "tools/gateway/s3/policy/policy_pattern.h"
#include "tools/gateway/s3/policy/policy_position.h"
#include "tools/gateway/s3/policy/policy_snapshots.h"
#include "tools/gateway/s3/policy/policy_terms.h"
#include "tools/gateway/s3/policy/policy_variables.h"
#include "tools/gateway/text/address.h"
#include "tools/gateway/text/encode.h"

struct reading {
    struct gw_policy *policy;
    const char *bucket; /* NULL: an identity policy */
    struct slice document;
    unsigned statement_number; /* from 1; 0: outside the statements */
    size_t searches;           /* that its resources need so far */
    bool allows_variables;
    bool is_new; /* it is being put, not read from storage */
    struct gw_policy_problem *problem;
};

bool gw_policy_is_for_everybody(const struct gw_policy *policy, const cJSON *statement)
{
    const cJSON *principal = cJSON_GetObjectItemCaseSensitive(statement, "Principal");
    const cJSON *values = cJSON_IsObject(principal) ? principal->child : principal;
    const cJSON *item = NULL;
    while ((item = gw_policy_next(values, item)) != NULL) {
        const char *name;
        if (gw_policy_principal(item->valuestring, policy->account, &name) ==
            GW_PRINCIPAL_EVERYBODY)
            return true;
    }
    return false;
}

/* Policies written for AWS often have statements for these services too. A Deny with any other
 * prefix is refused, so that a misspelt one is not ignored. */
static bool is_of_other_service(const char *name)
{
    static const char *const services[] = {
        "athena:", "cloudwatch:",       "dynamodb:",  "glue:",     "iam:", "kms:", "lakeformation:",
        "logs:",   "s3-object-lambda:", "s3express:", "s3tables:", "sns:", "sqs:", "sts:"};
    for (size_t i = 0; i < sizeof services / sizeof services[0]; i++) {
        if (gw_starts_with_ignoring_case(name, services[i]))
            return true;
    }
    return false;
}

/* ---- refusals ---- */

/* What is refused. */
struct culprit {
    const char *element; /* a constant */
    const cJSON *node;   /* for the position */
    const char *value;   /* NULL: the element as a whole */
};

static struct culprit whole(const char *element, const cJSON *node)
{
    return (struct culprit){.element = element, .node = node};
}

static struct culprit name_of(const char *element, const cJSON *member)
{
    return (struct culprit){.element = element, .node = member, .value = member->string};
}

static struct culprit value_of(const char *element, const cJSON *item)
{
    return (struct culprit){.element = element, .node = item, .value = item->valuestring};
}

/* How much of a value a message quotes: no part of a character. */
static int quoted_length(const char *value)
{
    size_t length = strnlen(value, 100);
    while (length > 0 && (value[length] & 0xc0) == 0x80)
        length--;
    return (int)length;
}

static void describe(struct reading *reading, struct culprit culprit, const char *why,
                     struct gw_position position)
{
    struct gw_policy_problem *problem = reading->problem;
    struct text text;
    text_init(&text);
    if (culprit.value != NULL)
        text_append(&text, "Policy: %s \"%.*s\"", culprit.element, quoted_length(culprit.value),
                    culprit.value);
    else
        text_append(&text, "%s%s",
                    strcmp(culprit.element, "Policy") == 0 ? "" : "Policy: ", culprit.element);
    text_append(&text, ": %s (", why);
    if (reading->statement_number > 0)
        text_append(&text, "statement %u, ", reading->statement_number);
    text_append(&text, "line %u, column %u)", position.line, position.column);
    problem->element = culprit.element;
    (void)text_format(problem->text, sizeof problem->text, "%s", text_cstr(&text));
    text_release(&text);
}

static enum s3_error malformed(struct reading *reading, struct culprit culprit, const char *why)
{
    describe(reading, culprit, why,
             gw_position_of_node(reading->document, reading->policy->root, culprit.node));
    return S3_MalformedPolicy;
}

static enum s3_error unsupported(struct reading *reading, struct culprit culprit, const char *why)
{
    (void)malformed(reading, culprit, why);
    return S3_NotImplemented;
}

static enum s3_error unparsable(struct reading *reading, size_t offset, const char *why)
{
    describe(reading, whole("Policy", NULL), why, gw_position_of_offset(reading->document, offset));
    return S3_MalformedPolicy;
}

static enum s3_error check_variables(struct reading *reading, struct culprit value)
{
    reading->policy->needs_level_6 = true;
    if (!reading->allows_variables) /* AWS would take them for plain text, which nobody means */
        return malformed(reading, value, "variables need \"Version\": \"2012-10-17\".");
    enum s3_error error = gw_policy_variables_check(value.value);
    if (error == S3_NotImplemented)
        return unsupported(reading, value,
                           "this variable is not supported; those for the principal, the address "
                           "and the time are, such as ${aws:username}.");
    return error == S3_OK ? S3_OK
                          : malformed(reading, value,
                                      "a variable is ${KEY} or ${KEY, 'default'}, with a key that "
                                      "exists, such as aws:username.");
}

/* One string, or a list of at least one. */
static enum s3_error check_strings(struct reading *reading, const char *element,
                                   const cJSON *values, bool takes_variables)
{
    const cJSON *item = gw_policy_next(values, NULL);
    enum s3_error error = S3_OK;
    if (item == NULL)
        return malformed(reading, whole(element, values), "it is missing or empty.");
    for (; error == S3_OK && item != NULL; item = gw_policy_next(values, item)) {
        if (!cJSON_IsString(item))
            error = malformed(reading, whole(element, item),
                              "it has to be a string or a list of strings.");
        else if (gw_policy_has_variables(item->valuestring))
            error =
                takes_variables
                    ? check_variables(reading, value_of(element, item))
                    : malformed(reading, value_of(element, item),
                                "only resources, and conditions on strings, can have variables.");
    }
    return error;
}

/* ---- elements ---- */

/* A statement has exactly one form of the element. *ret_name: which. */
static enum s3_error find_element(struct reading *reading, const cJSON *statement,
                                  const char *negated_name, struct gw_policy_element *ret_element,
                                  const char **ret_name)
{
    const cJSON *negated = cJSON_GetObjectItemCaseSensitive(statement, negated_name);
    *ret_element = gw_policy_element(statement, negated_name);
    *ret_name = negated_name + (ret_element->is_negated ? 0 : strlen("Not"));
    reading->policy->needs_level_6 |= ret_element->is_negated;
    if (ret_element->values == NULL)
        return malformed(reading, whole(*ret_name, statement), "it is missing or empty.");
    if (negated != NULL && !ret_element->is_negated)
        return malformed(reading, whole(negated_name, negated),
                         "a statement cannot have both forms of an element.");
    return S3_OK;
}

/* The object has one member, "AWS". */
static enum s3_error check_principal_kinds(struct reading *reading, const char *element,
                                           const cJSON *kinds)
{
    static const char why[] = "a principal is \"*\" or {\"AWS\": ...}.";
    const cJSON *kind = NULL;
    cJSON_ArrayForEach(kind, kinds)
    {
        if (gw_is_one_of(kind->string, "Service|Federated|CanonicalUser"))
            return unsupported(reading, name_of(element, kind), why);
        if (kind != kinds->child || strcmp(kind->string, "AWS") != 0)
            return malformed(reading, name_of(element, kind), why);
    }
    return kinds->child == NULL ? malformed(reading, whole(element, kinds), why) : S3_OK;
}

static enum s3_error check_principal(struct reading *reading, const cJSON *statement)
{
    struct gw_policy_element principal;
    const char *element;
    enum s3_error error = find_element(reading, statement, "NotPrincipal", &principal, &element);
    if (error != S3_OK)
        return error;
    const cJSON *values = principal.values;
    const cJSON *item = NULL;
    if (principal.is_negated && !gw_policy_denies(statement))
        return malformed(reading, whole(element, values), "it needs \"Effect\": \"Deny\".");
    if (cJSON_IsObject(values)) {
        error = check_principal_kinds(reading, element, values);
        values = values->child;
    }
    if (error == S3_OK)
        error = check_strings(reading, element, values, false);
    while (error == S3_OK && (item = gw_policy_next(values, item)) != NULL) {
        const char *name;
        if (gw_policy_principal(item->valuestring, reading->policy->account, &name) ==
            GW_PRINCIPAL_NONE)
            error = malformed(reading, value_of(element, item),
                              "there is no such principal; an access key is "
                              "arn:aws:iam:::user/NAME, all of them are arn:aws:iam:::root.");
        else if (reading->is_new && name != NULL && strpbrk(name, "*?") != NULL)
            error = malformed(reading, value_of(element, item),
                              "a name cannot have wildcards; all access keys are "
                              "arn:aws:iam:::root, and ArnLike on aws:PrincipalArn selects some.");
    }
    return error;
}

static enum s3_error check_no_principal(struct reading *reading, const cJSON *statement)
{
    struct gw_policy_element principal = gw_policy_element(statement, "NotPrincipal");
    if (principal.values == NULL)
        return S3_OK;
    return malformed(reading,
                     whole(principal.is_negated ? "NotPrincipal" : "Principal", principal.values),
                     "the policy of a key or session applies to its holder; remove this element.");
}

/* Resources that an action of that kind can be about. */
static bool has_resource_for(const cJSON *resources, bool is_object)
{
    const cJSON *item = NULL;
    while ((item = gw_policy_next(resources, item)) != NULL) {
        const char *resource = gw_policy_resource(item->valuestring);
        if (resource == NULL)
            continue;
        const char *slash = strchr(resource, '/');
        if (strchr(resource, '*') != NULL && (slash == NULL || strchr(resource, '*') < slash))
            return true; /* the star may stand for a slash, or for nothing */
        if (is_object == (slash != NULL))
            return true;
    }
    return false;
}

/* Who has no key may read, list, and write objects. A pattern may cover more: for those with keys.
 */
static bool is_for_keys_only(const struct gw_action *action, const char *pattern)
{
    return (action->traits & (GW_ACTION_READ | GW_ACTION_OBJECT)) == 0 &&
           strpbrk(pattern, "*?") == NULL;
}

/* Whether a resource, up to its first wildcard or variable, fits the ARN of a role. */
static bool has_role_resource(const cJSON *resources)
{
    const cJSON *item = NULL;
    while ((item = gw_policy_next(resources, item)) != NULL) {
        const char *resource = item->valuestring;
        size_t fixed = strcspn(resource, "*?$");
        if (gw_starts_with(resource, GW_ROLE_ARN) ||
            (resource[fixed] != '\0' && strncmp(resource, GW_ROLE_ARN, fixed) == 0))
            return true;
    }
    return false;
}

static bool is_unchecked_sts_action(const char *value)
{
    return gw_starts_with_ignoring_case(value, "sts:") &&
           !gw_policy_action_matches(value, GW_ACTION_ASSUME_ROLE);
}

/* What a statement's resources can be; found once for all its actions. */
struct targets {
    bool has_bucket;
    bool has_object;
    bool has_role;
};

/* is_excluded: the action is one of NotAction, so it only has to exist. */
static enum s3_error check_action(struct reading *reading, const cJSON *statement,
                                  struct targets targets, struct culprit value, bool is_excluded)
{
    struct gw_policy_element resources = gw_policy_element(statement, "NotResource");
    bool is_grant = !gw_policy_denies(statement) && !is_excluded;
    bool is_known = false;
    bool is_of_objects = false;
    bool needs_level_9 = true;
    bool is_applied = is_excluded || resources.is_negated;
    const char *pattern = gw_policy_action(value.value);
    if (reading->policy->is_identity) {
        if (pattern == NULL && !is_applied && !is_grant &&
            gw_policy_action_matches(value.value, GW_ACTION_ASSUME_ROLE) && !targets.has_role)
            return malformed(reading, value,
                             "it applies to none of the resources; it needs * or " GW_ROLE_ARN
                             "NAME.");
        if (!is_grant && !is_excluded && is_unchecked_sts_action(value.value))
            return malformed(reading, value,
                             "the only STS action that a policy can deny is " GW_ACTION_ASSUME_ROLE
                             ".");
        if (is_of_other_service(value.value))
            return S3_OK;
        is_known = gw_policy_action_matches(value.value, GW_ACTION_LIST_BUCKETS);
        /* IAM takes an Allow that applies to nothing, and it does no harm. Such a Deny would. */
        is_applied = is_applied || is_grant || (is_known && targets.has_bucket);
    }
    for (const struct gw_action *action = gw_actions; pattern != NULL && action->name != NULL;
         action++) {
        if (!gw_policy_matches(pattern, slice_of_text(action->name), true))
            continue;
        is_known = true;
        is_of_objects = is_of_objects || (action->traits & GW_ACTION_OBJECT) != 0;
        if (is_excluded || resources.is_negated ||
            ((action->traits & GW_ACTION_OBJECT) != 0 ? targets.has_object : targets.has_bucket)) {
            is_applied = true;
            needs_level_9 = needs_level_9 && (action->traits & GW_ACTION_LEVEL_9) != 0;
        }
        if (is_grant && is_for_keys_only(action, pattern) &&
            gw_policy_is_for_everybody(reading->policy, statement))
            return unsupported(reading, value,
                               "everybody may be allowed to read, list and write objects only; "
                               "name access keys, or arn:aws:iam:::root for all of them.");
    }
    if (!is_known && is_grant && reading->policy->is_identity && strchr(value.value, ':') != NULL) {
        reading->policy->needs_level_10 = true;
        return S3_OK; /* it allows nothing here */
    }
    if (!is_known)
        return malformed(reading, value, "there is no such action.");
    if (!is_applied && !is_of_objects)
        return malformed(reading, value,
                         "it applies to none of the resources; it needs the bucket's own ARN, "
                         "arn:aws:s3:::BUCKET, without a slash.");
    if (!is_applied)
        return malformed(reading, value,
                         "it applies to none of the resources; those of objects are "
                         "arn:aws:s3:::BUCKET/KEY, where KEY may have *.");
    reading->policy->needs_level_9 |= needs_level_9;
    return S3_OK;
}

static enum s3_error check_actions(struct reading *reading, const cJSON *statement)
{
    struct gw_policy_element actions;
    const char *element;
    const cJSON *item = NULL;
    enum s3_error error = find_element(reading, statement, "NotAction", &actions, &element);
    if (error == S3_OK)
        error = check_strings(reading, element, actions.values, false);
    if (reading->policy->is_identity && !reading->is_new)
        return error;
    const cJSON *resources = gw_policy_element(statement, "NotResource").values;
    const struct targets targets = {has_resource_for(resources, false),
                                    has_resource_for(resources, true),
                                    has_role_resource(resources)};
    while (error == S3_OK && (item = gw_policy_next(actions.values, item)) != NULL)
        error =
            check_action(reading, statement, targets, value_of(element, item), actions.is_negated);
    return error;
}

/* Whether the part before the slash, with its stars, can be this bucket. */
static bool is_in_bucket(const char *resource, const char *bucket)
{
    size_t length = strcspn(resource, "/");
    char *pattern = gw_copy_bytes(resource, length);
    bool is_good = gw_policy_matches(pattern, slice_of_text(bucket), false);
    free(pattern);
    return is_good;
}

static enum s3_error check_bucket_resource(struct reading *reading, struct culprit value)
{
    const char *resource = gw_policy_resource(value.value);
    if (resource != NULL && is_in_bucket(resource, reading->bucket))
        return S3_OK;
    reading->policy->needs_level_10 = true;
    return resource != NULL && gw_pattern_is_for_snapshots_of(resource, reading->bucket)
               ? S3_OK
               : malformed(reading, value, "it is not in this bucket.");
}

/* is_allowed: the statement allows something on it, which does no harm if nothing has that ARN. */
static enum s3_error check_identity_resource(struct reading *reading, struct culprit value,
                                             bool is_allowed)
{
    static const char prefix[] = "arn:aws:";
    if (gw_policy_resource(value.value) != NULL ||
        (gw_starts_with(value.value, prefix) &&
         is_of_other_service(value.value + sizeof prefix - 1)))
        return S3_OK;
    reading->policy->needs_level_10 = true;
    if (is_allowed && gw_policy_matches("arn:*:*:*:*:*", slice_of_text(value.value), false))
        return S3_OK;
    return malformed(reading, value,
                     "a resource is *, arn:aws:s3:::BUCKET or arn:aws:s3:::BUCKET/KEY.");
}

static enum s3_error check_resources(struct reading *reading, const cJSON *statement)
{
    struct gw_policy_element resources;
    const char *element;
    const cJSON *item = NULL;
    enum s3_error error = find_element(reading, statement, "NotResource", &resources, &element);
    if (error == S3_OK)
        error = check_strings(reading, element, resources.values, true);
    while (error == S3_OK && (item = gw_policy_next(resources.values, item)) != NULL) {
        reading->searches += gw_policy_search_count(item->valuestring);
        if (reading->policy->is_identity)
            error = check_identity_resource(reading, value_of(element, item),
                                            !gw_policy_denies(statement) && !resources.is_negated);
        else
            error = check_bucket_resource(reading, value_of(element, item));
    }
    return error;
}

/* ---- conditions ---- */

static const char condition_element[] = "Condition";

static enum s3_error check_numbers(struct reading *reading, enum gw_comparison comparison,
                                   const cJSON *condition)
{
    const cJSON *item = gw_policy_next(condition, NULL);
    do {
        struct gw_policy_number number;
        struct culprit culprit = name_of(condition_element, condition);
        culprit.node = item == NULL ? condition : item;
        if (!gw_policy_number(item, comparison, &number))
            return malformed(reading, culprit,
                             comparison == GW_BY_DATE
                                 ? "it is compared with times such as 2030-01-31T12:00:00Z, or "
                                   "seconds since 1970."
                                 : "it is compared with numbers that are not negative and have at "
                                   "most 6 decimal places.");
        reading->policy->needs_level_6 |=
            number.has_point || (cJSON_IsNumber(item) && number.whole > INT_MAX);
    } while ((item = gw_policy_next(condition, item)) != NULL);
    return S3_OK;
}

static enum s3_error check_texts(struct reading *reading, enum gw_comparison comparison,
                                 const cJSON *condition)
{
    bool wants_flag = comparison == GW_BY_FLAG || comparison == GW_BY_ABSENCE;
    bool wants_range = comparison == GW_BY_ADDRESS;
    const cJSON *item = NULL;
    struct gw_address_range range;
    if (cJSON_IsBool(condition) && !wants_range)
        return S3_OK;
    enum s3_error error =
        check_strings(reading, condition_element, condition, !wants_flag && !wants_range);
    while (error == S3_OK && (item = gw_policy_next(condition, item)) != NULL) {
        const char *text = item->valuestring;
        if (wants_range && !gw_address_range_parse(slice_of_text(text), &range))
            error = malformed(reading, value_of(condition_element, item),
                              "this is no address, and no range such as 192.0.2.0/24.");
        if (wants_flag && !gw_is_equal_ignoring_case(text, "true") &&
            !gw_is_equal_ignoring_case(text, "false"))
            error = malformed(reading, value_of(condition_element, item),
                              "it has to be \"true\" or \"false\".");
    }
    return error;
}

/* Why the operator could never match the key. NULL: it can. */
static const char *find_mismatch(enum gw_comparison comparison, const char *key, unsigned traits)
{
    if (comparison != GW_BY_NUMBER &&
        (comparison == GW_BY_ADDRESS) != ((traits & GW_KEY_ADDRESS) != 0))
        return "IpAddress and aws:SourceIp belong together.";
    if (comparison == GW_BY_DATE && (traits & GW_KEY_DATE) == 0)
        return "date operators need aws:CurrentTime or aws:EpochTime.";
    if (comparison == GW_BY_NUMBER && gw_is_equal_ignoring_case(key, "aws:CurrentTime"))
        return "it is not a number; use a date operator, or aws:EpochTime.";
    if (comparison == GW_BY_ARN && (traits & GW_KEY_ARN) == 0)
        return "ARN operators need aws:PrincipalArn.";
    return NULL;
}

/* An account or ARN from AWS would make a denial hold for nobody, or if negated for everybody. */
static enum s3_error check_identities(struct reading *reading, enum gw_comparison comparison,
                                      const cJSON *condition, unsigned traits)
{
    const char *account = reading->policy->account;
    const cJSON *item = NULL;
    char why[160];
    while ((item = gw_policy_next(condition, item)) != NULL) {
        if (gw_policy_can_match(condition->string, comparison, item, account))
            continue;
        if ((traits & GW_KEY_ARN) != 0)
            (void)text_format(why, sizeof why,
                              "it can never match; an access key is arn:aws:iam::%s:user/NAME, and "
                              "wildcards need ArnLike or StringLike.",
                              account);
        else
            (void)text_format(why, sizeof why, "it can never match; the only account is \"%s\".",
                              account);
        return malformed(reading, value_of(condition_element, item), why);
    }
    return S3_OK;
}

static enum s3_error check_condition(struct reading *reading, enum gw_comparison comparison,
                                     const cJSON *condition)
{
    struct gw_policy *policy = reading->policy;
    unsigned traits = 0;
    if (!gw_policy_key_traits(condition->string, &traits))
        return gw_policy_key_may_be_of_aws(condition->string)
                   ? unsupported(reading, name_of(condition_element, condition),
                                 "this key is not supported.")
                   : malformed(reading, name_of(condition_element, condition),
                               "there is no such key.");
    policy->has_object_tags |= (traits & GW_KEY_OBJECT_TAG) != 0;
    policy->inputs |= GW_INPUT_BIT(gw_policy_key_input(traits));
    policy->needs_level_6 |= (traits & GW_KEY_LEVEL_6) != 0;
    policy->is_slow |= comparison == GW_BY_PATTERN;
    const char *mismatch = find_mismatch(comparison, condition->string, traits);
    if (mismatch != NULL)
        return malformed(reading, name_of(condition_element, condition), mismatch);
    enum s3_error error = comparison == GW_BY_NUMBER || comparison == GW_BY_DATE
                              ? check_numbers(reading, comparison, condition)
                              : check_texts(reading, comparison, condition);
    if (error == S3_OK && reading->is_new && (traits & (GW_KEY_ARN | GW_KEY_ACCOUNT)) != 0)
        error = check_identities(reading, comparison, condition, traits);
    return error;
}

static enum s3_error check_conditions(struct reading *reading, const cJSON *statement)
{
    const cJSON *conditions = cJSON_GetObjectItemCaseSensitive(statement, condition_element);
    const cJSON *group = NULL;
    const cJSON *condition = NULL;
    if (conditions == NULL)
        return S3_OK;
    if (!cJSON_IsObject(conditions))
        return malformed(reading, whole(condition_element, conditions), "it has to be an object.");
    cJSON_ArrayForEach(group, conditions)
    {
        struct gw_policy_operator op;
        if (!gw_policy_operator(group->string, &op))
            return gw_policy_operator_is_of_aws(group->string)
                       ? unsupported(reading, name_of(condition_element, group),
                                     "this operator is not supported.")
                       : malformed(reading, name_of(condition_element, group),
                                   "there is no such operator.");
        if (!cJSON_IsObject(group))
            return malformed(reading, name_of(condition_element, group), "it has to be an object.");
        reading->policy->needs_level_6 |= op.comparison == GW_BY_DATE || op.comparison == GW_BY_ARN;
        cJSON_ArrayForEach(condition, group)
        {
            enum s3_error error = check_condition(reading, op.comparison, condition);
            if (error != S3_OK)
                return error;
        }
    }
    return S3_OK;
}

/* ---- statements ---- */

/* Each member has one of the names (gw_is_one_of), and is there once. */
static enum s3_error check_members(struct reading *reading, const char *element,
                                   const cJSON *object, const char *names)
{
    const cJSON *member = NULL;
    cJSON_ArrayForEach(member, object)
    {
        if (!gw_is_one_of(member->string, names))
            return malformed(reading, name_of(element, member), "there is no such element.");
        if (cJSON_GetObjectItemCaseSensitive(object, member->string) != member)
            return malformed(reading, name_of(element, member), "this element is there twice.");
    }
    return S3_OK;
}

/* False: no request has any of its actions, so its conditions are never evaluated. */
static bool can_apply(const cJSON *statement)
{
    struct gw_policy_element actions = gw_policy_element(statement, "NotAction");
    const cJSON *item = NULL;
    while ((item = gw_policy_next(actions.values, item)) != NULL) {
        if (gw_policy_action(item->valuestring) != NULL ||
            gw_policy_action_matches(item->valuestring, GW_ACTION_ASSUME_ROLE))
            return true;
    }
    return actions.is_negated;
}

static enum s3_error check_statement(struct reading *reading, const cJSON *statement)
{
    static const char names[] =
        "Sid|Effect|Principal|NotPrincipal|Action|NotAction|Resource|NotResource|Condition";
    if (!cJSON_IsObject(statement))
        return malformed(reading, whole("Statement", statement),
                         "it has to be an object, or a list of them.");
    enum s3_error error = check_members(reading, "Statement", statement, names);
    if (error != S3_OK)
        return error;
    const cJSON *effect = cJSON_GetObjectItemCaseSensitive(statement, "Effect");
    if (!cJSON_IsString(effect) || !gw_is_one_of(effect->valuestring, "Allow|Deny"))
        return malformed(reading, whole("Effect", effect == NULL ? statement : effect),
                         "it has to be \"Allow\" or \"Deny\".");
    error = reading->policy->is_identity ? check_no_principal(reading, statement)
                                         : check_principal(reading, statement);
    if (error == S3_OK)
        error = check_resources(reading, statement);
    if (error == S3_OK)
        error = check_actions(reading, statement);
    return error == S3_OK && can_apply(statement) ? check_conditions(reading, statement) : error;
}

static enum s3_error check(struct reading *reading, const cJSON *root)
{
    const cJSON *version = cJSON_GetObjectItemCaseSensitive(root, "Version");
    const cJSON *statement = gw_policy_next(reading->policy->statements, NULL);
    enum s3_error error = check_members(reading, "Policy", root, "Version|Id|Statement");
    if (error != S3_OK)
        return error;
    reading->allows_variables =
        cJSON_IsString(version) && strcmp(version->valuestring, "2012-10-17") == 0;
    if (version != NULL && !reading->allows_variables &&
        (!cJSON_IsString(version) || strcmp(version->valuestring, "2008-10-17") != 0))
        return malformed(reading, whole("Version", version), "it has to be \"2012-10-17\".");
    if (statement == NULL)
        return malformed(reading, whole("Statement", root), "it is missing or empty.");
    while (error == S3_OK && statement != NULL) {
        reading->statement_number++;
        error = check_statement(reading, statement);
        statement = gw_policy_next(reading->policy->statements, statement);
    }
    return error;
}

/* The offset of the first character that is not UTF-8 or is a NUL, which would end cJSON's strings
 * early. The length of the document if there is none. */
static size_t find_bad_character(struct slice document)
{
    size_t at = 0;
    while (at < document.length && document.data[at] != '\0') {
        size_t left = document.length - at;
        size_t length = 1;
        while (document.data[at] >= 0x80 && length < left &&
               (document.data[at + length] & 0xc0) == 0x80)
            length++;
        if (!utf8_is_valid(slice_of(document.data + at, length)) ||
            (left >= 6 && memcmp(document.data + at, "\\u0000", 6) == 0))
            break;
        at += length;
    }
    return at;
}

static enum s3_error parse(struct reading *reading)
{
    struct slice document = reading->document;
    if (document.length > GW_BUCKET_POLICY_BYTES_MAX)
        return unparsable(reading, GW_BUCKET_POLICY_BYTES_MAX, "it has more than 20 KiB.");
    size_t offset = find_bad_character(document);
    if (offset < document.length)
        return unparsable(reading, offset, "it has to be JSON in UTF-8, without NUL characters.");
    if (document.length > 0) {
        char *json = gw_copy_bytes(document.data, document.length);
        const char *end = reading->is_new ? gw_json_find_bad_escape(json) : NULL;
        if (end == NULL)
            reading->policy->root = cJSON_ParseWithOpts(json, &end, true);
        offset = (size_t)(end - json);
        free(json);
    }
    if (reading->policy->root == NULL)
        return unparsable(reading, offset, "it is not valid JSON.");
    return cJSON_IsObject(reading->policy->root)
               ? S3_OK
               : unparsable(reading, 0, "it has to be a JSON object.");
}

/* Each value stands behind one of these, with two strings at most. */
static size_t memory_of(struct slice document)
{
    enum { OVERHEAD = 32 }; /* of an allocation */
    size_t values = 1;
    for (size_t i = 0; i < document.length; i++)
        values += document.data[i] == ',' || document.data[i] == '{' || document.data[i] == '[';
    return document.length + values * (sizeof(cJSON) + 3 * OVERHEAD);
}

static enum s3_error read_policy(struct slice document, const char *bucket, const char *account,
                                 bool is_new, struct gw_policy **ret_policy,
                                 struct gw_policy_problem *problem)
{
    static atomic_uint_fast64_t serials;
    struct gw_policy *policy = gw_zalloc(sizeof *policy);
    struct reading reading = {.policy = policy,
                              .bucket = bucket,
                              .document = document,
                              .is_new = is_new,
                              .problem = problem};
    policy->is_identity = bucket == NULL;
    policy->account = gw_copy(account);
    policy->bytes = sizeof *policy + memory_of(document);
    policy->length = document.length;
    policy->serial = atomic_fetch_add(&serials, 1);
    enum s3_error error = parse(&reading);
    if (error == S3_OK) {
        policy->statements = cJSON_GetObjectItemCaseSensitive(policy->root, "Statement");
        error = check(&reading, policy->root);
    }
    policy->is_slow |= document.length > GW_POLICY_QUICK_BYTES_MAX ||
                       reading.searches > GW_POLICY_QUICK_SEARCHES_MAX;
    if (error == S3_OK)
        *ret_policy = policy;
    else
        gw_policy_free(policy);
    return error;
}

enum s3_error gw_policy_read(struct slice document, const char *bucket, const char *account,
                             struct gw_policy **ret_policy, struct gw_policy_problem *problem)
{
    return read_policy(document, bucket, account, false, ret_policy, problem);
}

enum s3_error gw_policy_read_new(struct slice document, const char *bucket, const char *account,
                                 struct gw_policy **ret_policy, struct gw_policy_problem *problem)
{
    return read_policy(document, bucket, account, true, ret_policy, problem);
}

enum s3_error gw_policy_read_identity(struct slice document, const char *account,
                                      struct gw_policy **ret_policy,
                                      struct gw_policy_problem *problem)
{
    return read_policy(document, NULL, account, true, ret_policy, problem);
}

enum s3_error gw_policy_reread_identity(struct slice document, const char *account,
                                        struct gw_policy **ret_policy,
                                        struct gw_policy_problem *problem)
{
    return read_policy(document, NULL, account, false, ret_policy, problem);
}

void gw_policy_free(struct gw_policy *policy)
{
    if (policy == NULL)
        return;
    cJSON_Delete(policy->root);
    free(policy->account);
    free(policy);
}
