#include "tools/gateway/s3/policy_document.h"

#include <stdlib.h>

#include "tools/gateway/s3/actions.h"
#include "tools/gateway/s3/policy_pattern.h"
#include "tools/gateway/s3/policy_terms.h"
#include "tools/gateway/text/encode.h"

struct reading {
    struct gw_policy *policy;
    const char *bucket;
    struct gw_policy_problem *problem;
};

/* ---- parts of a statement, once they are known to be good ---- */

bool gw_policy_denies(const cJSON *statement)
{
    const cJSON *effect = cJSON_GetObjectItemCaseSensitive(statement, "Effect");
    return strcmp(effect->valuestring, "Deny") == 0;
}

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

const char *gw_policy_action(const char *value)
{
    static const char prefix[] = "s3:";
    if (strcmp(value, "*") == 0)
        return value;
    return gw_starts_with_ignoring_case(value, prefix) ? value + sizeof prefix - 1 : NULL;
}

const char *gw_policy_resource(const char *value)
{
    static const char prefix[] = "arn:aws:s3:::";
    if (strcmp(value, "*") == 0)
        return value;
    return gw_starts_with(value, prefix) ? value + sizeof prefix - 1 : NULL;
}

/* ---- refusals ---- */

static enum s3_error refuse(struct reading *reading, enum s3_error error, const char *element,
                            const char *value, const char *why)
{
    struct gw_policy_problem *problem = reading->problem;
    problem->element = element;
    if (value == NULL)
        (void)text_format(problem->text, sizeof problem->text, "%s%s: %s",
                          strcmp(element, "Policy") == 0 ? "" : "Policy: ", element, why);
    else
        (void)text_format(problem->text, sizeof problem->text, "Policy: %s \"%.100s\": %s", element,
                          value, why);
    return error;
}

static enum s3_error malformed(struct reading *reading, const char *element, const char *value,
                               const char *why)
{
    return refuse(reading, S3_MalformedPolicy, element, value, why);
}

static enum s3_error unsupported(struct reading *reading, const char *element, const char *value,
                                 const char *why)
{
    return refuse(reading, S3_NotImplemented, element, value, why);
}

/* One string, or a list of at least one. */
static enum s3_error check_strings(struct reading *reading, const char *element,
                                   const cJSON *values)
{
    const cJSON *item = gw_policy_next(values, NULL);
    if (item == NULL)
        return malformed(reading, element, NULL, "it is missing or empty.");
    for (; item != NULL; item = gw_policy_next(values, item)) {
        if (!cJSON_IsString(item))
            return malformed(reading, element, NULL, "it has to be a string or a list of strings.");
        if (strstr(item->valuestring, "${") != NULL)
            return unsupported(reading, element, item->valuestring, "variables are not supported.");
    }
    return S3_OK;
}

/* ---- elements ---- */

static enum s3_error check_principal(struct reading *reading, const cJSON *statement)
{
    static const char element[] = "Principal";
    const cJSON *principal = cJSON_GetObjectItemCaseSensitive(statement, element);
    const cJSON *values = principal;
    const cJSON *item = NULL;
    if (cJSON_IsObject(principal)) {
        values = principal->child;
        if (values == NULL || values->next != NULL || strcmp(values->string, "AWS") != 0)
            return unsupported(reading, element, values == NULL ? NULL : values->string,
                               "a principal is \"*\" or {\"AWS\": ...}.");
    }
    enum s3_error error = check_strings(reading, element, values);
    while (error == S3_OK && (item = gw_policy_next(values, item)) != NULL) {
        const char *name;
        if (gw_policy_principal(item->valuestring, reading->policy->account, &name) ==
            GW_PRINCIPAL_NONE)
            error = malformed(reading, element, item->valuestring,
                              "there is no such principal; an access key is "
                              "arn:aws:iam:::user/NAME, all of them are arn:aws:iam:::root.");
    }
    return error;
}

/* Resources that an action of that kind can be about. */
static bool has_resource_for(const cJSON *resources, bool is_object)
{
    const cJSON *item = NULL;
    while ((item = gw_policy_next(resources, item)) != NULL) {
        const char *resource = gw_policy_resource(item->valuestring);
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

static enum s3_error check_action(struct reading *reading, const cJSON *statement,
                                  const char *value)
{
    const cJSON *resources = cJSON_GetObjectItemCaseSensitive(statement, "Resource");
    bool is_grant = !gw_policy_denies(statement);
    bool is_known = false;
    bool is_applied = false;
    const char *pattern = gw_policy_action(value);
    for (const struct gw_action *action = gw_actions; pattern != NULL && action->name != NULL;
         action++) {
        if (!gw_policy_matches(pattern, slice_of_text(action->name), true))
            continue;
        is_known = true;
        is_applied =
            is_applied || has_resource_for(resources, (action->traits & GW_ACTION_OBJECT) != 0);
        if (is_grant && is_for_keys_only(action, pattern) &&
            gw_policy_is_for_everybody(reading->policy, statement))
            return unsupported(reading, "Action", value,
                               "everybody may be allowed to read, list and write objects only; "
                               "name access keys, or arn:aws:iam:::root for all of them.");
    }
    if (!is_known)
        return malformed(reading, "Action", value, "there is no such action.");
    if (!is_applied)
        return malformed(reading, "Action", value,
                         "it applies to none of the resources; those of objects are "
                         "arn:aws:s3:::BUCKET/KEY, where KEY may have *.");
    return S3_OK;
}

static enum s3_error check_actions(struct reading *reading, const cJSON *statement)
{
    const cJSON *actions = cJSON_GetObjectItemCaseSensitive(statement, "Action");
    const cJSON *item = NULL;
    enum s3_error error = check_strings(reading, "Action", actions);
    while (error == S3_OK && (item = gw_policy_next(actions, item)) != NULL)
        error = check_action(reading, statement, item->valuestring);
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

static enum s3_error check_resources(struct reading *reading, const cJSON *statement)
{
    static const char element[] = "Resource";
    const cJSON *resources = cJSON_GetObjectItemCaseSensitive(statement, element);
    const cJSON *item = NULL;
    enum s3_error error = check_strings(reading, element, resources);
    while (error == S3_OK && (item = gw_policy_next(resources, item)) != NULL) {
        const char *resource = gw_policy_resource(item->valuestring);
        if (resource == NULL || !is_in_bucket(resource, reading->bucket))
            error = malformed(reading, element, item->valuestring, "it is not in this bucket.");
    }
    return error;
}

static enum s3_error check_numbers(struct reading *reading, const cJSON *condition)
{
    const cJSON *item = gw_policy_next(condition, NULL);
    uint64_t number;
    do {
        if (!gw_policy_number(item, &number))
            return malformed(reading, "Condition", condition->string,
                             "it is compared with whole numbers from 0 on.");
    } while ((item = gw_policy_next(condition, item)) != NULL);
    return S3_OK;
}

static enum s3_error check_condition(struct reading *reading, const char *operator_name,
                                     const cJSON *condition)
{
    bool is_flag = cJSON_IsBool(condition);
    struct gw_policy *policy = reading->policy;
    const cJSON *item = NULL;
    unsigned bits;
    if (!gw_policy_has_condition_key(condition->string))
        return unsupported(reading, "Condition", condition->string, "this key is not supported.");
    policy->has_object_tags |= gw_policy_is_about_tags(condition->string, GW_TAGS_OF_OBJECT);
    policy->has_request_tags |= gw_policy_is_about_tags(condition->string, GW_TAGS_OF_REQUEST);
    policy->is_slow |= gw_policy_compares_patterns(operator_name);
    policy->has_lock_terms |= gw_starts_with_ignoring_case(condition->string, "s3:object-lock-");
    if (gw_policy_compares_numbers(operator_name))
        return check_numbers(reading, condition);
    enum s3_error error = is_flag ? S3_OK : check_strings(reading, "Condition", condition);
    bool is_address = gw_policy_compares_addresses(operator_name);
    if (error == S3_OK &&
        is_address != gw_is_equal_ignoring_case(condition->string, "aws:SourceIp"))
        return malformed(reading, "Condition", condition->string,
                         "IpAddress and aws:SourceIp belong together.");
    while (error == S3_OK && is_address && (item = gw_policy_next(condition, item)) != NULL) {
        if (is_flag || !gw_policy_range_is_good(item->valuestring, &bits))
            error = malformed(reading, "Condition", item->valuestring,
                              "this is no address, and no range such as 192.0.2.0/24.");
    }
    while (error == S3_OK && !is_flag && gw_policy_wants_flag(operator_name) &&
           (item = gw_policy_next(condition, item)) != NULL) {
        if (!gw_policy_is_flag(item->valuestring))
            error = malformed(reading, "Condition", item->valuestring,
                              "it has to be \"true\" or \"false\".");
    }
    return error;
}

static enum s3_error check_conditions(struct reading *reading, const cJSON *statement)
{
    static const char element[] = "Condition";
    const cJSON *conditions = cJSON_GetObjectItemCaseSensitive(statement, element);
    const cJSON *group = NULL;
    const cJSON *condition = NULL;
    if (conditions == NULL)
        return S3_OK;
    if (!cJSON_IsObject(conditions))
        return malformed(reading, element, NULL, "it has to be an object.");
    cJSON_ArrayForEach(group, conditions)
    {
        if (!gw_policy_has_operator(group->string))
            return unsupported(reading, element, group->string, "this operator is not supported.");
        if (!cJSON_IsObject(group))
            return malformed(reading, element, group->string, "it has to be an object.");
        cJSON_ArrayForEach(condition, group)
        {
            enum s3_error error = check_condition(reading, group->string, condition);
            if (error != S3_OK)
                return error;
        }
    }
    return S3_OK;
}

/* ---- statements ---- */

/* The first member that is not among the names, or is there twice. */
static const char *find_stranger(const cJSON *object, const char *const *names, size_t count)
{
    const cJSON *member = NULL;
    cJSON_ArrayForEach(member, object)
    {
        bool is_known = false;
        for (size_t i = 0; i < count; i++)
            is_known = is_known || strcmp(member->string, names[i]) == 0;
        if (!is_known || cJSON_GetObjectItemCaseSensitive(object, member->string) != member)
            return member->string;
    }
    return NULL;
}

static enum s3_error check_statement(struct reading *reading, const cJSON *statement)
{
    static const char *const names[] = {"Sid",    "Effect",   "Principal",
                                        "Action", "Resource", "Condition"};
    if (!cJSON_IsObject(statement))
        return malformed(reading, "Statement", NULL, "it has to be an object, or a list of them.");
    const char *stranger = find_stranger(statement, names, sizeof names / sizeof names[0]);
    if (stranger != NULL)
        return unsupported(reading, "Statement", stranger, "this element is not supported.");
    const cJSON *effect = cJSON_GetObjectItemCaseSensitive(statement, "Effect");
    if (!cJSON_IsString(effect) ||
        (strcmp(effect->valuestring, "Allow") != 0 && strcmp(effect->valuestring, "Deny") != 0))
        return malformed(reading, "Effect", NULL, "it has to be \"Allow\" or \"Deny\".");
    enum s3_error error = check_principal(reading, statement);
    if (error == S3_OK)
        error = check_resources(reading, statement);
    if (error == S3_OK)
        error = check_actions(reading, statement);
    return error == S3_OK ? check_conditions(reading, statement) : error;
}

static enum s3_error check(struct reading *reading, const cJSON *root)
{
    static const char *const names[] = {"Version", "Id", "Statement"};
    const cJSON *version = cJSON_GetObjectItemCaseSensitive(root, "Version");
    const cJSON *statement = gw_policy_next(reading->policy->statements, NULL);
    const char *stranger = find_stranger(root, names, sizeof names / sizeof names[0]);
    if (stranger != NULL)
        return unsupported(reading, "Policy", stranger, "this element is not supported.");
    if (version != NULL &&
        (!cJSON_IsString(version) || (strcmp(version->valuestring, "2012-10-17") != 0 &&
                                      strcmp(version->valuestring, "2008-10-17") != 0)))
        return malformed(reading, "Version", NULL, "it has to be \"2012-10-17\".");
    if (statement == NULL)
        return malformed(reading, "Statement", NULL, "it is missing or empty.");
    enum s3_error error = S3_OK;
    while (error == S3_OK && statement != NULL) {
        error = check_statement(reading, statement);
        statement = gw_policy_next(reading->policy->statements, statement);
    }
    return error;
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

enum s3_error gw_policy_read(struct slice document, const char *bucket, const char *account,
                             struct gw_policy **ret_policy, struct gw_policy_problem *problem)
{
    struct gw_policy *policy = gw_zalloc(sizeof *policy);
    struct reading reading = {.policy = policy, .bucket = bucket, .problem = problem};
    enum s3_error error = S3_OK;
    policy->account = gw_copy(account);
    policy->bytes = sizeof *policy + memory_of(document);
    policy->is_slow = document.length > GW_POLICY_QUICK_BYTES_MAX;
    if (document.length > GW_BUCKET_POLICY_BYTES_MAX) {
        error = malformed(&reading, "Policy", NULL, "it has more than 20 KiB.");
    } else if (document.length > 0 && utf8_is_valid(document) &&
               memchr(document.data, '\0', document.length) == NULL &&
               memmem(document.data, document.length, "\\u0000", 6) == NULL) {
        char *json = gw_copy_bytes(document.data, document.length);
        policy->root = cJSON_ParseWithOpts(json, NULL, true);
        free(json);
    }
    if (error == S3_OK && !cJSON_IsObject(policy->root))
        error = malformed(&reading, "Policy", NULL, "it has to be an object of JSON.");
    if (error == S3_OK) {
        policy->statements = cJSON_GetObjectItemCaseSensitive(policy->root, "Statement");
        error = check(&reading, policy->root);
    }
    if (error == S3_OK)
        *ret_policy = policy;
    else
        gw_policy_free(policy);
    return error;
}

void gw_policy_free(struct gw_policy *policy)
{
    if (policy == NULL)
        return;
    cJSON_Delete(policy->root);
    free(policy->account);
    free(policy);
}
