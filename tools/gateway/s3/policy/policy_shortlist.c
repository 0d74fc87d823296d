#include "tools/gateway/s3/policy/policy_shortlist.h"

#include <stdlib.h>

#include "tools/gateway/s3/policy/policy_statement.h"
#include "tools/gateway/s3/policy/policy_terms.h"
#include "tools/gateway/s3/tag_rules.h"
#include "tools/gateway/text/encode.h"

enum { CANDIDATE_STEPS = 4, PREFIX_STEPS = 5, PREFIX_BYTES_PER_STEP = 16 };

struct resource {
    char *pattern; /* with its variables replaced */
    size_t fixed_length;
};

/* A statement about the caller and the action. */
struct candidate {
    struct candidate *next;
    const cJSON *statement;
    bool is_denial;
    bool is_negated; /* NotResource */
    enum { CONDITIONS_UNASKED, CONDITIONS_HOLD, CONDITIONS_FAIL, CONDITIONS_VARY } conditions;
    size_t resource_count;
    struct resource resources[];
};

struct shortlist {
    struct shortlist *next;
    uint64_t policy_serial; /* not its address: a bucket's policy may be replaced meanwhile */
    const char *action;
    bool reads_tags;
    struct candidate *candidates; /* in the order of the policy */
};

struct gw_policy_shortlists {
    struct shortlist *first;
};

static struct candidate *candidate_new(const cJSON *statement,
                                       const struct gw_policy_question *question)
{
    struct gw_policy_element resources = gw_policy_element(statement, "NotResource");
    size_t count =
        cJSON_IsArray(resources.values) ? (size_t)cJSON_GetArraySize(resources.values) : 1;
    struct candidate *candidate = gw_zalloc(sizeof *candidate + count * sizeof(struct resource));
    const cJSON *item = NULL;
    candidate->statement = statement;
    candidate->is_denial = gw_policy_denies(statement);
    candidate->is_negated = resources.is_negated;
    candidate->conditions =
        gw_statement_has_tag_condition(statement) ? CONDITIONS_VARY : CONDITIONS_UNASKED;
    while ((item = gw_policy_next(resources.values, item)) != NULL) {
        struct text scratch;
        text_init(&scratch);
        const char *pattern = gw_statement_resource(item, question, &scratch);
        if (pattern != NULL)
            candidate->resources[candidate->resource_count++] =
                (struct resource){gw_copy(pattern), gw_policy_fixed_length(pattern)};
        text_release(&scratch);
    }
    return candidate;
}

static struct shortlist *shortlist_of(const struct gw_policy *policy,
                                      const struct gw_policy_question *question)
{
    struct gw_policy_shortlists *all = question->shortlists;
    for (struct shortlist *list = all->first; list != NULL; list = list->next) {
        if (list->policy_serial == policy->serial && strcmp(list->action, question->action) == 0)
            return list;
    }
    struct shortlist *list = gw_zalloc(sizeof *list);
    *list = (struct shortlist){
        .next = all->first,
        .policy_serial = policy->serial,
        .action = question->action,
        .reads_tags = gw_policy_reads_object_tags(policy, question->action),
    };
    all->first = list;
    struct candidate **tail = &list->candidates;
    const cJSON *statement = NULL;
    while ((statement = gw_policy_next(policy->statements, statement)) != NULL) {
        if (gw_statement_concerns(policy, statement, question)) {
            *tail = candidate_new(statement, question);
            tail = &(*tail)->next;
        }
    }
    return list;
}

static bool covers(const struct candidate *candidate, struct gw_policy_subject *name)
{
    uint64_t steps = CANDIDATE_STEPS;
    bool is_named = false;
    for (size_t i = 0; i < candidate->resource_count && !is_named; i++) {
        const struct resource *resource = &candidate->resources[i];
        steps += PREFIX_STEPS + resource->fixed_length / PREFIX_BYTES_PER_STEP;
        is_named = resource->fixed_length <= name->text.length &&
                   memcmp(resource->pattern, name->text.data, resource->fixed_length) == 0 &&
                   gw_policy_subject_matches(name, resource->pattern);
    }
    return gw_policy_spend(name->budget, steps) && is_named != candidate->is_negated;
}

static bool conditions_hold(struct candidate *candidate, const struct gw_policy_question *question)
{
    if (candidate->conditions == CONDITIONS_HOLD)
        return true;
    bool holds = gw_policy_conditions_hold(candidate->statement, question);
    if (candidate->conditions == CONDITIONS_UNASKED)
        candidate->conditions = holds ? CONDITIONS_HOLD : CONDITIONS_FAIL;
    return holds;
}

const cJSON *gw_policy_shortlist_find(const struct gw_policy *policy,
                                      const struct gw_policy_question *question,
                                      struct gw_policy_subject *name, bool may_allow)
{
    const cJSON *allowing = NULL;
    for (struct candidate *one = shortlist_of(policy, question)->candidates; one != NULL;
         one = one->next) {
        if ((!one->is_denial && (allowing != NULL || !may_allow)) ||
            one->conditions == CONDITIONS_FAIL || !covers(one, name) ||
            !conditions_hold(one, question))
            continue;
        if (one->is_denial)
            return one->statement;
        allowing = one->statement;
    }
    return allowing;
}

bool gw_policy_shortlist_reads_tags(const struct gw_policy *policy,
                                    const struct gw_policy_question *question)
{
    return shortlist_of(policy, question)->reads_tags;
}

struct gw_policy_shortlists *gw_policy_shortlists_new(void)
{
    return gw_zalloc(sizeof(struct gw_policy_shortlists));
}

static void shortlist_free(struct shortlist *list)
{
    while (list->candidates != NULL) {
        struct candidate *candidate = list->candidates;
        list->candidates = candidate->next;
        for (size_t i = 0; i < candidate->resource_count; i++)
            free(candidate->resources[i].pattern);
        free(candidate);
    }
    free(list);
}

void gw_policy_shortlists_free(struct gw_policy_shortlists *shortlists)
{
    while (shortlists != NULL && shortlists->first != NULL) {
        struct shortlist *list = shortlists->first;
        shortlists->first = list->next;
        shortlist_free(list);
    }
    free(shortlists);
}
