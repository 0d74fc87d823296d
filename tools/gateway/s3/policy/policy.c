/* What a policy says to a request. */
#include "tools/gateway/s3/policy/policy.h"

#include "tools/gateway/s3/policy/policy_keys.h"
#include "tools/gateway/s3/policy/policy_pattern.h"
#include "tools/gateway/s3/policy/policy_shortlist.h"
#include "tools/gateway/s3/policy/policy_snapshots.h"
#include "tools/gateway/s3/policy/policy_statement.h"
#include "tools/gateway/s3/policy/policy_terms.h"
#include "tools/gateway/s3/policy/policy_variables.h"
#include "tools/gateway/text/address.h"
#include "tools/gateway/text/encode.h"

enum { QUESTION_STEPS = 100, EFFECT_STEPS = 30, SNAPSHOT_STEPS = 100 };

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
static bool excludes_the_public(const struct gw_policy_condition *condition)
{
    const struct gw_policy_operator op = condition->op;
    const cJSON *item = NULL;
    bool is_address = op.comparison == GW_BY_ADDRESS;
    if (op.is_negated || op.if_exists || op.comparison == GW_BY_ABSENCE ||
        (!is_address && (condition->traits & GW_KEY_IDENTITY) == 0))
        return false;
    while ((item = gw_policy_next(condition->values, item)) != NULL) {
        if (!cJSON_IsString(item) ||
            !(is_address ? is_narrow_range : is_fixed_identity)(item->valuestring))
            return false;
    }
    return true;
}

static bool is_public(const struct gw_policy *policy, const cJSON *statement)
{
    struct gw_policy_condition condition = {0};
    bool is_open = !gw_policy_denies(statement) && gw_policy_is_for_everybody(policy, statement);
    while (is_open && gw_policy_next_condition(statement, &condition))
        is_open = !excludes_the_public(&condition);
    return is_open;
}

bool gw_policy_is_public(const struct gw_policy *policy)
{
    const cJSON *statement = NULL;
    while ((statement = gw_policy_next(policy->statements, statement)) != NULL) {
        if (is_public(policy, statement))
            return true;
    }
    return false;
}

/* ---- the statement that applies ---- */

/* Appends the key to the name of a bucket or snapshot. */
static void init_subject(struct gw_policy_subject *subject, struct text *name,
                         const struct gw_policy_question *question)
{
    if (question->key.length > 0) {
        text_append_bytes(name, slice_of_text("/"));
        text_append_bytes(name, question->key);
    }
    gw_policy_subject_init(subject, slice_of(name->data, name->length), question->budget);
}

static bool matches_snapshot(const char *pattern, const struct gw_policy_question *question,
                             bool narrows)
{
    struct gw_policy_subject subject;
    struct text name;
    bool is_match = false;
    text_init(&name);
    if (gw_policy_spend(question->budget, SNAPSHOT_STEPS + strlen(pattern)) &&
        gw_snapshot_name_for(question->snapshot, pattern, narrows, &name)) {
        init_subject(&subject, &name, question);
        is_match = gw_policy_subject_matches(&subject, pattern);
    }
    text_release(&name);
    return is_match;
}

/* name: in the bucket. NULL: only the names of the snapshot count. */
static bool covers_resource(const cJSON *statement, const struct gw_policy_question *question,
                            struct gw_policy_subject *name)
{
    struct gw_policy_element resources = gw_policy_element(statement, "NotResource");
    const cJSON *item = NULL;
    bool is_named = false;
    struct text scratch;
    text_init(&scratch);
    while (!is_named && (item = gw_policy_next(resources.values, item)) != NULL) {
        const char *pattern = gw_statement_resource(item, question, &scratch);
        is_named = pattern != NULL &&
                   ((name != NULL && gw_policy_subject_matches(name, pattern)) ||
                    (question->snapshot != NULL &&
                     matches_snapshot(pattern, question,
                                      gw_policy_denies(statement) != resources.is_negated)));
        if (scratch.length > 0)
            text_clear(&scratch);
    }
    text_release(&scratch);
    return is_named != resources.is_negated;
}

/* Listing, creating and deleting them are actions on their bucket, and show no objects. */
static bool reads_snapshot(const struct gw_policy_question *question)
{
    return question->snapshot != NULL && question->snapshot->name[0] != '\0' &&
           question->operation != GW_OPERATION_CREATE_SNAPSHOT &&
           question->operation != GW_OPERATION_DELETE_SNAPSHOT;
}

/* statement: an Allow that applies to a snapshot. True if it does so only because it publishes the
 * bucket. That must not open what has been deleted since, not even to access keys. */
static bool only_publishes_bucket(const struct gw_policy *policy, const cJSON *statement,
                                  const struct gw_policy_question *question,
                                  struct gw_policy_subject *name)
{
    struct gw_policy_question anonymous = *question;
    anonymous.who = NULL;
    anonymous.session = NULL;
    return is_public(policy, statement) && !gw_statement_names_asker(policy, statement, question) &&
           (gw_policy_element(statement, "NotResource").is_negated ||
            !covers_resource(statement, question, NULL)) &&
           covers_resource(statement, &anonymous, name) &&
           gw_policy_conditions_hold(statement, &anonymous);
}

static const cJSON *find_among_all(const struct gw_policy *policy,
                                   const struct gw_policy_question *question,
                                   struct gw_policy_subject *name, bool may_allow)
{
    const cJSON *allowing = NULL;
    const cJSON *statement = NULL;
    while ((statement = gw_policy_next(policy->statements, statement)) != NULL) {
        bool is_denial = gw_policy_denies(statement);
        if (!gw_policy_spend(question->budget, EFFECT_STEPS))
            return NULL;
        if ((!is_denial && (allowing != NULL || !may_allow)) ||
            !gw_statement_concerns(policy, statement, question) ||
            !covers_resource(statement, question, name) ||
            !gw_policy_conditions_hold(statement, question))
            continue;
        if (is_denial)
            return statement;
        if (!reads_snapshot(question) || !only_publishes_bucket(policy, statement, question, name))
            allowing = statement;
    }
    return allowing;
}

/* The list is about a snapshot without a name, which only a pattern for all of them matches. */
static const cJSON *find_for_snapshot_list(const struct gw_policy *policy,
                                           const struct gw_policy_question *question,
                                           struct gw_policy_subject *name, bool may_allow)
{
    struct gw_snapshot nameless;
    struct gw_policy_question of_all = *question;
    gw_snapshot_init(question->bucket, "", &nameless);
    of_all.snapshot = &nameless;
    return find_among_all(policy, &of_all, name, may_allow);
}

const cJSON *gw_policy_find_statement(const struct gw_policy *policy,
                                      const struct gw_policy_question *question)
{
    struct gw_policy_subject subject;
    struct text name;
    bool may_allow = !question->is_restricted || question->who != NULL;
    if (!gw_policy_spend(question->budget, QUESTION_STEPS))
        return NULL;
    text_init(&name);
    text_reserve(&name, strlen(question->bucket) + 1 + question->key.length);
    text_append_bytes(&name, slice_of_text(question->bucket));
    init_subject(&subject, &name, question);
    const cJSON *statement;
    if (question->operation == GW_OPERATION_LIST_SNAPSHOTS && question->snapshot == NULL)
        statement = find_for_snapshot_list(policy, question, &subject, may_allow);
    else if (question->shortlists == NULL || question->snapshot != NULL)
        statement = find_among_all(policy, question, &subject, may_allow);
    else
        statement = gw_policy_shortlist_find(policy, question, &subject, may_allow);
    text_release(&name);
    return gw_policy_budget_is_exhausted(question->budget) ? NULL : statement;
}

enum gw_verdict gw_policy_judge(const struct gw_policy *policy,
                                const struct gw_policy_question *question)
{
    const cJSON *statement = gw_policy_find_statement(policy, question);
    if (statement == NULL)
        return gw_policy_budget_is_exhausted(question->budget) ? GW_VERDICT_DENY : GW_VERDICT_NONE;
    return gw_policy_denies(statement) ? GW_VERDICT_DENY : GW_VERDICT_ALLOW;
}
