#include "tools/gateway/s3/policy/policy_statement.h"

#include "tools/gateway/s3/policy/policy_terms.h"
#include "tools/gateway/s3/policy/policy_variables.h"

enum { STATEMENT_STEPS = 150, VALUE_STEPS = 40, STAR_STEPS = 150 };

/* In NotPrincipal the account exempts no key. AWS's guide tells people to list it beside the
 * exempted users, and there too the account's other users stay denied. */
static bool covers_asker(struct gw_policy_element principal, const char *account,
                         const struct gw_policy_question *question, bool counts_everybody)
{
    const cJSON *values =
        cJSON_IsObject(principal.values) ? principal.values->child : principal.values;
    const cJSON *item = NULL;
    bool is_named = false;
    while (!is_named && (item = gw_policy_next(values, item)) != NULL) {
        const char *name;
        (void)gw_policy_spend(question->budget, VALUE_STEPS);
        switch (gw_policy_principal(item->valuestring, account, &name)) {
        case GW_PRINCIPAL_EVERYBODY:
            is_named = counts_everybody;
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

/* The names of actions are short, so the pattern alone bounds the work. */
static uint64_t action_steps(const char *pattern)
{
    uint64_t steps = VALUE_STEPS;
    for (const char *star = strchr(pattern, '*'); star != NULL; star = strchr(star + 1, '*'))
        steps += star[1] == '\0' ? 0 : STAR_STEPS;
    return steps + strlen(pattern);
}

static bool covers_action(struct gw_policy_element actions,
                          const struct gw_policy_question *question)
{
    const cJSON *item = NULL;
    while ((item = gw_policy_next(actions.values, item)) != NULL) {
        (void)gw_policy_spend(question->budget, action_steps(item->valuestring));
        if (gw_policy_action_matches(item->valuestring, question->action))
            return !actions.is_negated;
    }
    return actions.is_negated;
}

bool gw_statement_concerns(const struct gw_policy *policy, const cJSON *statement,
                           const struct gw_policy_question *question)
{
    return gw_policy_spend(question->budget, STATEMENT_STEPS) &&
           (policy->is_identity || covers_asker(gw_policy_element(statement, "NotPrincipal"),
                                                policy->account, question, true)) &&
           covers_action(gw_policy_element(statement, "NotAction"), question);
}

bool gw_statement_has_action(const cJSON *statement, const char *action)
{
    const struct gw_policy_question question = {.action = action};
    return covers_action(gw_policy_element(statement, "NotAction"), &question);
}

bool gw_statement_names_asker(const struct gw_policy *policy, const cJSON *statement,
                              const struct gw_policy_question *question)
{
    return covers_asker(gw_policy_element(statement, "NotPrincipal"), policy->account, question,
                        false);
}

const char *gw_statement_resource(const cJSON *item, const struct gw_policy_question *question,
                                  struct text *scratch)
{
    bool is_of_s3 = strchr(question->action, ':') == NULL;
    const char *pattern = is_of_s3 ? gw_policy_resource(item->valuestring) : item->valuestring;
    if (!gw_policy_spend(question->budget, VALUE_STEPS + strlen(item->valuestring) / 8) ||
        pattern == NULL)
        return NULL;
    return gw_policy_expand(pattern, question, true, scratch);
}
