#include "tools/gateway/s3/tag_rules.h"

#include "tools/gateway/s3/policy/policy_keys.h"
#include "tools/gateway/s3/policy/policy_terms.h"

/* A statement without a list of actions may be about any. */
static bool may_concern(const cJSON *statement, const char *action)
{
    const cJSON *actions = cJSON_GetObjectItemCaseSensitive(statement, "Action");
    const cJSON *item = NULL;
    if (actions == NULL)
        return true;
    while ((item = gw_policy_next(actions, item)) != NULL) {
        if (gw_policy_action_matches(item->valuestring, action))
            return true;
    }
    return false;
}

bool gw_statement_has_tag_condition(const cJSON *statement)
{
    const cJSON *conditions = cJSON_GetObjectItemCaseSensitive(statement, "Condition");
    const cJSON *group = NULL;
    const cJSON *condition = NULL;
    cJSON_ArrayForEach(group, conditions)
    {
        cJSON_ArrayForEach(condition, group)
        {
            unsigned traits = 0;
            if (gw_policy_key_traits(condition->string, &traits) &&
                (traits & GW_KEY_OBJECT_TAG) != 0)
                return true;
        }
    }
    return false;
}

bool gw_policy_reads_object_tags(const struct gw_policy *policy, const char *action)
{
    const cJSON *statement = NULL;
    if (!policy->has_object_tags)
        return false;
    while ((statement = gw_policy_next(policy->statements, statement)) != NULL) {
        if (gw_statement_has_tag_condition(statement) && may_concern(statement, action))
            return true;
    }
    return false;
}
