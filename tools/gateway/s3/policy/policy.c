/* What a policy says to a request. */
#include "tools/gateway/s3/policy/policy.h"

#include "tools/gateway/s3/policy/policy_keys.h"
#include "tools/gateway/s3/policy/policy_pattern.h"
#include "tools/gateway/s3/policy/policy_terms.h"
#include "tools/gateway/s3/policy/policy_variables.h"
#include "tools/gateway/text/address.h"
#include "tools/gateway/text/encode.h"

/* In NotPrincipal the account exempts no key. AWS's guide tells people to list it beside the
 * exempted users, and there too the account's other users stay denied. */
static bool covers_asker(struct gw_policy_element principal, const char *account,
                         const struct gw_policy_question *question)
{
    const cJSON *values =
        cJSON_IsObject(principal.values) ? principal.values->child : principal.values;
    const cJSON *item = NULL;
    bool is_named = false;
    while (!is_named && (item = gw_policy_next(values, item)) != NULL) {
        const char *name;
        switch (gw_policy_principal(item->valuestring, account, &name)) {
        case GW_PRINCIPAL_EVERYBODY:
            is_named = true;
            break;
        case GW_PRINCIPAL_KEYS:
            is_named = question->who != NULL && !principal.is_negated;
            break;
        case GW_PRINCIPAL_KEY:
            is_named = question->who != NULL && strcmp(question->who, name) == 0;
            break;
        case GW_PRINCIPAL_NONE:
            break;
        }
    }
    return is_named != principal.is_negated;
}

static bool covers_action(struct gw_policy_element actions, const char *action)
{
    const cJSON *item = NULL;
    while ((item = gw_policy_next(actions.values, item)) != NULL) {
        if (gw_policy_action_matches(item->valuestring, action))
            return !actions.is_negated;
    }
    return actions.is_negated;
}

static bool covers_resource(struct gw_policy_element resources,
                            const struct gw_policy_question *question)
{
    struct text name;
    const cJSON *item = NULL;
    bool is_named = false;
    bool is_of_s3 = strchr(question->action, ':') == NULL;
    text_init(&name);
    text_append(&name, "%s", question->bucket);
    if (question->key.length > 0) {
        text_append(&name, "/");
        text_append_bytes(&name, question->key);
    }
    while (!is_named && (item = gw_policy_next(resources.values, item)) != NULL) {
        struct text scratch;
        text_init(&scratch);
        const char *pattern = is_of_s3 ? gw_policy_resource(item->valuestring) : item->valuestring;
        if (pattern != NULL)
            pattern = gw_policy_expand(pattern, question, true, &scratch);
        is_named =
            pattern != NULL && gw_policy_matches(pattern, slice_of(name.data, name.length), false);
        text_release(&scratch);
    }
    text_release(&name);
    return is_named != resources.is_negated;
}

const cJSON *gw_policy_find_statement(const struct gw_policy *policy,
                                      const struct gw_policy_question *question)
{
    const cJSON *allowing = NULL;
    const cJSON *statement = NULL;
    while ((statement = gw_policy_next(policy->statements, statement)) != NULL) {
        bool is_denial = gw_policy_denies(statement);
        if ((!is_denial && allowing != NULL) ||
            (!is_denial && question->is_restricted && question->who == NULL) ||
            (!policy->is_identity && !covers_asker(gw_policy_element(statement, "NotPrincipal"),
                                                   policy->account, question)) ||
            !covers_action(gw_policy_element(statement, "NotAction"), question->action) ||
            !covers_resource(gw_policy_element(statement, "NotResource"), question) ||
            !gw_policy_conditions_hold(cJSON_GetObjectItemCaseSensitive(statement, "Condition"),
                                       question, is_denial))
            continue;
        if (is_denial)
            return statement;
        allowing = statement;
    }
    return allowing;
}

enum gw_verdict gw_policy_judge(const struct gw_policy *policy,
                                const struct gw_policy_question *question)
{
    const cJSON *statement = gw_policy_find_statement(policy, question);
    if (statement == NULL)
        return GW_VERDICT_NONE;
    return gw_policy_denies(statement) ? GW_VERDICT_DENY : GW_VERDICT_ALLOW;
}

/* ---- what is public ---- */

/* AWS's bounds. On a dual-stack socket an IPv6 range can also hold IPv4 clients. */
static bool is_narrow_range(const char *text)
{
    enum { V4_BITS_MIN = 8, V6_BITS_MIN = 32, MAPPED_BITS = 96 };
    struct gw_address_range range;
    if (!gw_address_range_parse(slice_of_text(text), &range))
        return false;
    if (range.base.length == 4)
        return range.bits >= V4_BITS_MIN;
    struct gw_address mapped = {.bytes = {[10] = 0xff, 0xff, range.base.bytes[12]}, .length = 16};
    return range.bits >=
           (gw_address_range_contains(&range, mapped) ? MAPPED_BITS + V4_BITS_MIN : V6_BITS_MIN);
}

static bool is_fixed_identity(const char *text)
{
    return strpbrk(text, "*?") == NULL && !gw_policy_has_variables(text) &&
           !gw_is_equal_ignoring_case(text, GW_POLICY_ANONYMOUS);
}

/* True if only a few addresses, or only access keys, can meet the condition. */
static bool excludes_the_public(struct gw_policy_operator op, const cJSON *condition)
{
    const cJSON *item = NULL;
    unsigned traits = 0;
    bool is_address = op.comparison == GW_BY_ADDRESS;
    (void)gw_policy_key_traits(condition->string, &traits);
    if (op.is_negated || op.if_exists || op.comparison == GW_BY_ABSENCE ||
        (!is_address && (traits & GW_KEY_IDENTITY) == 0))
        return false;
    while ((item = gw_policy_next(condition, item)) != NULL) {
        if (!cJSON_IsString(item) ||
            !(is_address ? is_narrow_range : is_fixed_identity)(item->valuestring))
            return false;
    }
    return true;
}

static bool is_for_few(const cJSON *conditions)
{
    const cJSON *group = NULL;
    const cJSON *condition = NULL;
    cJSON_ArrayForEach(group, conditions)
    {
        struct gw_policy_operator op = {0};
        (void)gw_policy_operator(group->string, &op);
        cJSON_ArrayForEach(condition, group)
        {
            if (excludes_the_public(op, condition))
                return true;
        }
    }
    return false;
}

bool gw_policy_is_public(const struct gw_policy *policy)
{
    const cJSON *statement = NULL;
    while ((statement = gw_policy_next(policy->statements, statement)) != NULL) {
        if (!gw_policy_denies(statement) && gw_policy_is_for_everybody(policy, statement) &&
            !is_for_few(cJSON_GetObjectItemCaseSensitive(statement, "Condition")))
            return true;
    }
    return false;
}
