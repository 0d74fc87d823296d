/* What evaluating policies costs, in steps, and what happens when the budget runs out. */
#include "tests/unit/base/suite.h"
#include "tools/gateway/s3/policy/decision.h"
#include "tools/gateway/s3/policy/policy_shortlist.h"
#include "tools/gateway/text/encode.h"

#define STATEMENT(effect) "{'Effect':'" effect "','Action':'s3:*',"
#define ALLOW_ALL STATEMENT("Allow") "'Resource':'*'}"
#define DENY_RESOURCES ALLOW_ALL "," STATEMENT("Deny") "'Resource':["
#define DENY_REFERERS                                                                              \
    ALLOW_ALL "," STATEMENT("Deny") "'Resource':'*','Condition':{'StringLike':{'aws:Referer':["

enum { OBJECTS = 1000, LONG_KEY = 1000, LONG_HEADER = 60000 };

static uint32_t seed = 1;
static char referer[LONG_HEADER + 1];
static const struct gw_header header = {"referer", referer};
static const struct gw_request request = {.headers = &header, .header_count = 1};

static uint32_t pick(uint32_t count)
{
    seed = seed * 1664525 + 1013904223;
    return (seed >> 8) % count;
}

/* statements: with ' for ". */
static struct gw_policy *read_statements(const char *statements)
{
    struct gw_policy *policy = NULL;
    struct gw_policy_problem problem;
    struct text text;
    text_init(&text);
    text_append(&text, "{'Version':'2012-10-17','Statement':[%s]}", statements);
    for (char *quote = strchr(text.data, '\''); quote != NULL; quote = strchr(quote, '\''))
        *quote = '"';
    if (gw_policy_read_identity(slice_of(text.data, text.length), GW_ACCOUNT, &policy, &problem) !=
        S3_OK)
        ck_abort_msg("%s", problem.text);
    text_release(&text);
    return policy;
}

/* As large as a policy can be. In each copy of the item, a number replaces the #. */
static struct gw_policy *largest(const char *begin, const char *item, const char *end)
{
    struct text text;
    int before = (int)strcspn(item, "#");
    text_init(&text);
    text_append(&text, "%s", begin);
    for (unsigned i = 0; text.length + strlen(item) + 100 < GW_BUCKET_POLICY_BYTES_MAX; i++) {
        text_append(&text, "%s%.*s", i == 0 ? "" : ",", before, item);
        if (item[before] != '\0')
            text_append(&text, "%u%s", i, item + before + 1);
    }
    text_append(&text, "%s", end);
    struct gw_policy *policy = read_statements(text_cstr(&text));
    text_release(&text);
    return policy;
}

static struct gw_policy_question question_of(const char *key, struct gw_policy_budget *budget)
{
    return (struct gw_policy_question){.who = "app",
                                       .action = "DeleteObject",
                                       .account = GW_ACCOUNT,
                                       .bucket = "data",
                                       .key = slice_of_text(key),
                                       .address = "192.0.2.7",
                                       .request = &request,
                                       .sent = &request,
                                       .budget = budget};
}

static void set_referer(size_t length)
{
    memset(referer, 'a', length);
    referer[length] = '\0';
}

/* DeleteObjects of versions with long keys, under the policy of a key and of a bucket. */
static uint64_t steps_to_delete(const struct gw_policy *policy, unsigned count)
{
    const struct gw_rules rules = {.policies = {policy, policy}};
    struct gw_policy_budget budget = {.extra = (uint64_t)count * GW_POLICY_OBJECT_STEPS};
    struct gw_policy_shortlists *shortlists = gw_policy_shortlists_new();
    char key[LONG_KEY + 1] = "home/app/";
    for (unsigned i = 0; i < count; i++) {
        for (size_t at = strlen("home/app/"); at < LONG_KEY; at++)
            key[at] = (char)('a' + pick(26));
        struct gw_policy_question question = question_of(key, &budget);
        question.shortlists = shortlists;
        if (gw_decide(&rules, &question, GW_RIGHT_WRITE, true).verdict != GW_VERDICT_ALLOW)
            ck_abort_msg("object %u of %u is refused", i, count);
    }
    gw_policy_shortlists_free(shortlists);
    return budget.spent;
}

START_TEST(the_largest_ordinary_policies_fit_the_largest_request)
{
    static const char *const shapes[][3] = {
        {DENY_RESOURCES, "'arn:aws:s3:::data/projects/team-#/*'", "]}"},
        {DENY_RESOURCES, "'arn:aws:s3:::data/home/${aws:username}/private-#/*'", "]}"},
        {DENY_RESOURCES, "'arn:aws:s3:::data/*/secret-#/*'", "]}"},
        {DENY_RESOURCES, "'arn:aws:s3:::data/*.type#'", "]}"},
        {DENY_REFERERS, "'https://*.site-#.example/*'", "]}}}"},
        {ALLOW_ALL ",",
         STATEMENT(
             "Deny") "'Resource':'*','Condition':{'IpAddress':{'aws:SourceIp':'10.0.#.0/24'}}}",
         ""},
        {ALLOW_ALL ",",
         STATEMENT("Deny") "'Resource':'*','Condition':{'StringEquals':{'s3:ExistingObjectTag/"
                           "team':'t#'}}}",
         ""},
    };
    set_referer(100);
    for (size_t i = 0; i < sizeof shapes / sizeof shapes[0]; i++) {
        struct gw_policy *policy = largest(shapes[i][0], shapes[i][1], shapes[i][2]);
        /* What fits without the request's own steps, fits for any number of objects. */
        ck_assert_uint_le(steps_to_delete(policy, OBJECTS / 10),
                          (uint64_t)OBJECTS / 10 * GW_POLICY_OBJECT_STEPS);
        gw_policy_free(policy);
    }
}
END_TEST

START_TEST(conditions_on_the_request_are_evaluated_once_for_all_objects)
{
    struct gw_policy *policy = largest(DENY_REFERERS, "'*b*'", "]}}}");
    set_referer(500);
    uint64_t one = steps_to_delete(policy, 1);
    ck_assert_uint_gt(one, 1000000);
    ck_assert_uint_lt(steps_to_delete(policy, OBJECTS), 2 * one);
    gw_policy_free(policy);
}
END_TEST

START_TEST(the_worst_patterns_stop_at_the_budget)
{
    char variables[8000] = "'*";
    for (size_t at = 2; at < sizeof variables - 100; at += strlen("${aws:userid}?"))
        (void)text_format(variables + at, sizeof variables - at, "${aws:userid}?*'");
    const char *const patterns[] = {"'*b*'", "'*a?a?a?b*'", variables};
    char name[129] = "";
    memset(name, 'a', sizeof name - 1);
    set_referer(LONG_HEADER);
    for (size_t i = 0; i < sizeof patterns / sizeof patterns[0]; i++) {
        struct gw_policy *policy = largest(DENY_REFERERS, patterns[i], "]}}}");
        struct gw_policy_budget budget = {0};
        struct gw_policy_question question = question_of("k", &budget);
        question.who = name + sizeof name / 2;
        ck_assert_int_eq(gw_policy_judge(policy, &question), GW_VERDICT_DENY);
        ck_assert(budget.is_exhausted);
        ck_assert_uint_lt(budget.spent, GW_POLICY_REQUEST_STEPS + GW_POLICY_REQUEST_STEPS / 20);
        gw_policy_free(policy);
    }
}
END_TEST

/* Negations turn a match that was cut short into its opposite. */
START_TEST(a_budget_that_ends_at_any_step_grants_nothing)
{
    static const char *const denying[] = {
        DENY_RESOURCES "'arn:aws:s3:::*x*','arn:aws:s3:::*${aws:username}*']}",
        DENY_REFERERS "'*b*','*a*']}}}",
        STATEMENT("Allow") "'NotResource':'arn:aws:s3:::*${aws:username}*'}",
        STATEMENT("Allow") "'Resource':'*','Condition':{'StringNotLike':{'aws:Referer':'*a*'}}}",
    };
    set_referer(10);
    for (unsigned i = 0; i < 2 * sizeof denying / sizeof denying[0]; i++) {
        struct gw_policy *policy = read_statements(denying[i / 2]);
        const struct gw_rules rules = {.policies = {policy}};
        bool is_exhausted = true;
        for (uint64_t left = 0; is_exhausted; left++) {
            struct gw_policy_budget budget = {.spent = GW_POLICY_REQUEST_STEPS - left};
            struct gw_policy_question question = question_of("app/k", &budget);
            question.shortlists = i % 2 == 0 ? NULL : gw_policy_shortlists_new();
            enum gw_verdict verdict = gw_decide(&rules, &question, GW_RIGHT_WRITE, true).verdict;
            is_exhausted = budget.is_exhausted;
            if (verdict == GW_VERDICT_ALLOW || (is_exhausted && verdict != GW_VERDICT_DENY))
                ck_abort_msg("policy %u with %llu steps", i / 2, (unsigned long long)left);
            gw_policy_shortlists_free(question.shortlists);
        }
        gw_policy_free(policy);
    }
}
END_TEST

static void append_some(struct text *out, const char *const *parts, uint32_t kinds, uint32_t most)
{
    for (uint32_t count = 1 + pick(most); count > 0; count--)
        text_append(out, "%s", parts[pick(kinds)]);
}

static const char *const of_patterns[] = {
    "a", "b", "ab", "*", "*", "?", "\u00e4", "${*}", "${aws:username}"};
static const char *const of_keys[] = {"a", "b", "ab", "*", "\u00e4", "app"};

START_TEST(the_sieve_drops_no_match)
{
    unsigned matches = 0;
    for (unsigned i = 0; i < 300; i++) {
        struct gw_policy_subject subject;
        struct text key;
        text_init(&key);
        append_some(&key, of_keys, 5, 12);
        gw_policy_subject_init(&subject, slice_of(key.data, key.length), NULL);
        for (unsigned k = 0; k < 100; k++) {
            struct text pattern;
            text_init(&pattern);
            append_some(&pattern, of_patterns, 7, 4);
            gw_policy_append_literal(&pattern, slice_of_text(of_keys[pick(5)]));
            append_some(&pattern, of_patterns, 7, 2);
            bool is_match = gw_policy_matches(pattern.data, subject.text, false);
            if (gw_policy_subject_matches(&subject, pattern.data) != is_match)
                ck_abort_msg("%s against %s", pattern.data, key.data);
            matches += is_match;
            text_release(&pattern);
        }
        text_release(&key);
    }
    ck_assert_uint_gt(matches, 300);
}
END_TEST

static struct gw_policy *random_policy(void)
{
    static const char *const actions[] = {"'Action':'s3:*'", "'Action':'s3:Get*'",
                                          "'NotAction':'s3:GetObject'"};
    static const char *const conditions[] = {
        "", ",'Condition':{'StringLike':{'aws:Referer':'a*'}}",
        ",'Condition':{'StringLike':{'aws:Referer':'b*'}}",
        ",'Condition':{'StringEquals':{'s3:ExistingObjectTag/team':'red'}}"};
    struct text text;
    text_init(&text);
    for (unsigned i = 0; i < 6; i++) {
        text_append(&text, "%s{'Effect':'%s',", i == 0 ? "" : ",", pick(3) == 0 ? "Deny" : "Allow");
        text_append(&text, "%s,", actions[pick(3)]);
        text_append(&text, "'%sResource':['arn:aws:s3:::data/", pick(5) == 0 ? "Not" : "");
        append_some(&text, of_patterns, 9, 3);
        text_append(&text, "','arn:aws:s3:::data/");
        append_some(&text, of_patterns, 9, 3);
        text_append(&text, "']%s}", conditions[pick(4)]);
    }
    struct gw_policy *policy = read_statements(text_cstr(&text));
    text_release(&text);
    return policy;
}

/* The policies replace each other, probably at the same address. */
START_TEST(a_shortlist_finds_the_same_statement)
{
    struct gw_policy_shortlists *shortlists = gw_policy_shortlists_new();
    struct gw_tags tags = {0};
    const char *detail = NULL;
    unsigned found = 0;
    ck_assert_int_eq(gw_tags_from_header("team=red", 1, &tags, &detail), S3_OK);
    set_referer(3);
    for (unsigned i = 0; i < 100; i++) {
        struct gw_policy *policy = random_policy();
        const struct gw_rules rules = {.policies = {policy}};
        for (unsigned k = 0; k < 50; k++) {
            struct text key;
            text_init(&key);
            append_some(&key, of_keys, 6, 3);
            struct gw_policy_question question = question_of(key.data, NULL);
            question.action = pick(2) == 0 ? "GetObject" : "DeleteObject";
            question.object_tags = pick(2) == 0 ? &tags : NULL;
            const cJSON *statement = gw_policy_find_statement(policy, &question);
            bool reads_tags = gw_rules_read_object_tags(&rules, &question, true);
            question.shortlists = shortlists;
            if (gw_policy_find_statement(policy, &question) != statement ||
                gw_rules_read_object_tags(&rules, &question, true) != reads_tags)
                ck_abort_msg("policy %u, key %s", i, key.data);
            found += statement != NULL;
            text_release(&key);
        }
        gw_policy_free(policy);
    }
    ck_assert_uint_gt(found, 1000);
    gw_tags_release(&tags);
    gw_policy_shortlists_free(shortlists);
}
END_TEST

START_TEST(a_short_policy_with_many_searches_is_left_to_a_worker)
{
    struct gw_policy *few = read_statements(DENY_RESOURCES "'arn:aws:s3:::*/a/*/b/*']}");
    struct gw_policy *many =
        read_statements(DENY_RESOURCES "'arn:aws:s3:::*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*']}");
    ck_assert(!few->is_slow && many->is_slow);
    gw_policy_free(few);
    gw_policy_free(many);
}
END_TEST

SUITE_MAIN("gw_policy_budget", the_largest_ordinary_policies_fit_the_largest_request,
           conditions_on_the_request_are_evaluated_once_for_all_objects,
           the_worst_patterns_stop_at_the_budget, a_budget_that_ends_at_any_step_grants_nothing,
           the_sieve_drops_no_match, a_shortlist_finds_the_same_statement,
           a_short_policy_with_many_searches_is_left_to_a_worker)
