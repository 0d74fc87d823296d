#include "tools/gateway/s3/policy/policy_terms.h"

#include "tools/gateway/s3/policy/policy_elements.h"
#include "tools/gateway/s3/policy/policy_keys.h"
#include "tools/gateway/s3/policy/policy_pattern.h"
#include "tools/gateway/s3/policy/policy_variables.h"
#include "tools/gateway/text/address.h"
#include "tools/gateway/text/dates.h"
#include "tools/gateway/text/encode.h"

const cJSON *gw_policy_next(const cJSON *values, const cJSON *item)
{
    if (item == NULL)
        return cJSON_IsArray(values) ? values->child : values;
    return cJSON_IsArray(values) ? item->next : NULL;
}

enum gw_principal gw_policy_principal(const char *value, const char *account, const char **ret_name)
{
    static const char arn[] = "arn:aws:iam::";
    static const char user[] = ":user/";
    *ret_name = NULL;
    if (strcmp(value, "*") == 0)
        return GW_PRINCIPAL_EVERYBODY;
    if (strcmp(value, account) == 0)
        return GW_PRINCIPAL_KEYS;
    if (!gw_starts_with(value, arn))
        return GW_PRINCIPAL_NONE;
    value += sizeof arn - 1;
    if (gw_starts_with(value, account))
        value += strlen(account);
    if (strcmp(value, ":root") == 0)
        return GW_PRINCIPAL_KEYS;
    if (!gw_starts_with(value, user) || value[sizeof user - 1] == '\0')
        return GW_PRINCIPAL_NONE;
    *ret_name = value + sizeof user - 1;
    return GW_PRINCIPAL_KEY;
}

/* ---- operators ---- */

enum { LESS = 1 << 0, EQUAL = 1 << 1, GREATER = 1 << 2 };

bool gw_policy_operator(const char *name, struct gw_policy_operator *ret_operator)
{
    static const struct {
        const char *name;
        enum gw_comparison comparison;
        unsigned orders;
        bool is_negated;
    } rows[] = {
        {"StringEquals", GW_BY_TEXT, 0, false},
        {"StringNotEquals", GW_BY_TEXT, 0, true},
        {"StringEqualsIgnoreCase", GW_BY_TEXT_WITHOUT_CASE, 0, false},
        {"StringNotEqualsIgnoreCase", GW_BY_TEXT_WITHOUT_CASE, 0, true},
        {"StringLike", GW_BY_PATTERN, 0, false},
        {"StringNotLike", GW_BY_PATTERN, 0, true},
        {"Bool", GW_BY_FLAG, 0, false},
        {"IpAddress", GW_BY_ADDRESS, 0, false},
        {"NotIpAddress", GW_BY_ADDRESS, 0, true},
        {"Null", GW_BY_ABSENCE, 0, false},
        {"NumericEquals", GW_BY_NUMBER, EQUAL, false},
        {"NumericNotEquals", GW_BY_NUMBER, EQUAL, true},
        {"NumericLessThan", GW_BY_NUMBER, LESS, false},
        {"NumericLessThanEquals", GW_BY_NUMBER, LESS | EQUAL, false},
        {"NumericGreaterThan", GW_BY_NUMBER, GREATER, false},
        {"NumericGreaterThanEquals", GW_BY_NUMBER, GREATER | EQUAL, false},
        {"DateEquals", GW_BY_DATE, EQUAL, false},
        {"DateNotEquals", GW_BY_DATE, EQUAL, true},
        {"DateLessThan", GW_BY_DATE, LESS, false},
        {"DateLessThanEquals", GW_BY_DATE, LESS | EQUAL, false},
        {"DateGreaterThan", GW_BY_DATE, GREATER, false},
        {"DateGreaterThanEquals", GW_BY_DATE, GREATER | EQUAL, false},
        {"ArnEquals", GW_BY_ARN, 0, false},
        {"ArnNotEquals", GW_BY_ARN, 0, true},
        {"ArnLike", GW_BY_ARN, 0, false},
        {"ArnNotLike", GW_BY_ARN, 0, true},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (*name != *rows[i].name || !gw_starts_with(name, rows[i].name))
            continue;
        const char *rest = name + strlen(rows[i].name);
        bool if_exists = strcmp(rest, "IfExists") == 0 && rows[i].comparison != GW_BY_ABSENCE;
        if (*rest != '\0' && !if_exists)
            continue;
        *ret_operator = (struct gw_policy_operator){.comparison = rows[i].comparison,
                                                    .orders = rows[i].orders,
                                                    .is_negated = rows[i].is_negated,
                                                    .if_exists = if_exists};
        return true;
    }
    return false;
}

bool gw_policy_operator_is_of_aws(const char *name)
{
    struct gw_policy_operator op;
    if (gw_starts_with(name, "ForAllValues:") || gw_starts_with(name, "ForAnyValue:"))
        name = strchr(name, ':') + 1;
    return gw_policy_operator(name, &op) || strcmp(name, "BinaryEquals") == 0 ||
           strcmp(name, "BinaryEqualsIfExists") == 0;
}

/* ---- numbers and dates ---- */

static bool parse_decimal(const char *text, struct gw_policy_number *ret_number)
{
    enum { FRACTION_DIGITS = 6 };
    const char *point = strchr(text, '.');
    char whole[24];
    uint64_t fraction = 0;
    *ret_number = (struct gw_policy_number){.has_point = point != NULL};
    if (point == NULL)
        return gw_parse_u64(text, &ret_number->whole);
    if ((size_t)(point - text) >= sizeof whole || strlen(point + 1) > FRACTION_DIGITS ||
        !gw_parse_u64(point + 1, &fraction))
        return false;
    for (size_t digits = strlen(point + 1); digits < FRACTION_DIGITS; digits++)
        fraction *= 10;
    ret_number->millionths = (uint32_t)fraction;
    return gw_parse_u64(text_format(whole, sizeof whole, "%.*s", (int)(point - text), text),
                        &ret_number->whole);
}

static bool parse_number(const char *text, enum gw_comparison comparison,
                         struct gw_policy_number *ret_number)
{
    uint64_t ms = 0;
    if (comparison != GW_BY_DATE || !gw_iso_time_parse(text, &ms))
        return parse_decimal(text, ret_number);
    *ret_number =
        (struct gw_policy_number){.whole = ms / 1000, .millionths = (uint32_t)(ms % 1000) * 1000};
    return true;
}

bool gw_policy_number(const cJSON *value, enum gw_comparison comparison,
                      struct gw_policy_number *ret_number)
{
    char text[32];
    if (cJSON_IsString(value))
        return parse_number(value->valuestring, comparison, ret_number);
    /* A double holds 15 digits exactly. The sum turns -0 into 0. */
    return cJSON_IsNumber(value) &&
           parse_decimal(text_format(text, sizeof text, "%.15g", value->valuedouble + 0.0),
                         ret_number);
}

/* ---- evaluation ---- */

enum { OPERATOR_STEPS = 80, CONDITION_STEPS = 170, TEXT_STEPS = 40, PARSED_STEPS = 400 };

/* One key of one operator, with the request's value. */
struct test {
    const struct gw_policy_question *question;
    struct gw_policy_operator op;
    unsigned traits; /* of the key */
    bool is_denial;
    const char *value;
    struct gw_policy_subject *subject; /* the same value, for patterns */
};

static const char *text_of(const cJSON *value)
{
    return cJSON_IsBool(value) ? (cJSON_IsTrue(value) ? "true" : "false") : value->valuestring;
}

static bool is_number_match(const struct test *test, const cJSON *item)
{
    struct gw_policy_number have;
    struct gw_policy_number wanted;
    if (!parse_number(test->value, test->op.comparison, &have) ||
        (have.has_point && (test->traits & GW_KEY_DECIMAL) == 0) ||
        !gw_policy_number(item, test->op.comparison, &wanted))
        return false;
    unsigned order = have.whole < wanted.whole ? LESS : GREATER;
    if (have.whole == wanted.whole)
        order = have.millionths < wanted.millionths   ? LESS
                : have.millionths > wanted.millionths ? GREATER
                                                      : EQUAL;
    return (test->op.orders & order) != 0;
}

static bool is_address_match(const struct test *test, const cJSON *item)
{
    struct gw_address address;
    struct gw_address_range range;
    return gw_address_parse(slice_of_text(test->value), &address) &&
           gw_address_range_parse(slice_of_text(item->valuestring), &range) &&
           gw_address_range_contains(&range, address);
}

/* A source may be written with a leading slash, and an ARN without the account. */
static const char *normalize(const struct test *test, const char *wanted, struct text *scratch)
{
    static const char no_account[] = "arn:aws:iam:::";
    if (gw_policy_key_input(test->traits) == GW_INPUT_COPY_SOURCE && *wanted == '/')
        return wanted + 1;
    if ((test->traits & GW_KEY_ARN) == 0 || !gw_starts_with(wanted, no_account))
        return wanted;
    text_append(scratch, "arn:aws:iam::%s:%s", test->question->account,
                wanted + sizeof no_account - 1);
    return text_cstr(scratch);
}

static bool takes_patterns(enum gw_comparison comparison)
{
    return comparison == GW_BY_PATTERN || comparison == GW_BY_ARN;
}

/* value: its text ends with a NUL. */
static bool compare(const struct test *test, struct gw_policy_subject *value, const char *wanted)
{
    const char *text = (const char *)value->text.data;
    if (takes_patterns(test->op.comparison))
        return gw_policy_subject_matches(value, wanted);
    return test->op.comparison == GW_BY_TEXT ? strcmp(text, wanted) == 0
                                             : gw_is_equal_ignoring_case(text, wanted);
}

static bool is_second_value_match(const struct test *test, const char *wanted)
{
    struct gw_policy_subject subject;
    struct text scratch;
    text_init(&scratch);
    const char *value = gw_policy_key_second_value(
        test->traits, test->question, wanted, test->is_denial != test->op.is_negated, &scratch);
    bool is_match = false;
    if (value != NULL && gw_policy_spend(test->question->budget, PARSED_STEPS + scratch.length)) {
        gw_policy_subject_init(&subject, slice_of_text(value), test->question->budget);
        is_match = compare(test, &subject, wanted);
    }
    text_release(&scratch);
    return is_match;
}

static bool is_text_match(const struct test *test, const cJSON *item)
{
    bool is_match = false;
    struct text expanded;
    struct text normalized;
    text_init(&expanded);
    text_init(&normalized);
    const char *wanted = gw_policy_expand(text_of(item), test->question,
                                          takes_patterns(test->op.comparison), &expanded);
    if (wanted != NULL) {
        wanted = normalize(test, wanted, &normalized);
        is_match = compare(test, test->subject, wanted) || is_second_value_match(test, wanted);
    }
    text_release(&expanded);
    text_release(&normalized);
    return is_match;
}

static bool is_match(const struct test *test, const cJSON *item)
{
    struct gw_policy_budget *budget = test->question->budget;
    enum gw_comparison comparison = test->op.comparison;
    if (comparison != GW_BY_NUMBER && comparison != GW_BY_DATE && comparison != GW_BY_ADDRESS)
        return gw_policy_spend(budget, TEXT_STEPS + strlen(text_of(item))) &&
               is_text_match(test, item);
    if (!gw_policy_spend(budget, PARSED_STEPS + 2 * test->subject->text.length))
        return false;
    return comparison == GW_BY_ADDRESS ? is_address_match(test, item) : is_number_match(test, item);
}

static void look_up(struct test *test, const char *key, struct gw_policy_subject *subject,
                    struct text *scratch)
{
    test->value = gw_policy_key_value(key, test->question, scratch);
    /* As in AWS, a Deny for all but "User" applies to sessions. */
    if ((test->traits & GW_KEY_TYPE) != 0 && test->question->session != NULL && test->is_denial &&
        test->op.is_negated)
        test->value = GW_POLICY_SESSION_TYPE;
    test->subject = subject;
    gw_policy_subject_init(subject, slice_of_text(test->value == NULL ? "" : test->value),
                           test->question->budget);
}

static bool matches_asker(const char *key, enum gw_comparison comparison, const cJSON *item,
                          const struct gw_policy_question *question)
{
    struct test test = {.question = question, .op.comparison = comparison};
    struct gw_policy_subject subject;
    struct text scratch;
    text_init(&scratch);
    (void)gw_policy_key_traits(key, &test.traits);
    look_up(&test, key, &subject, &scratch);
    bool does = test.value != NULL && is_match(&test, item);
    text_release(&scratch);
    return does;
}

/* If any access key matches, so does one whose name is an end of the value, with a letter for each
 * wildcard. */
bool gw_policy_can_match(const char *key, enum gw_comparison comparison, const cJSON *item,
                         const char *account)
{
    enum { NAME_BYTES_MAX = 128 };
    struct gw_policy_question question = {.account = account};
    if (comparison == GW_BY_ABSENCE)
        return true;
    if (!cJSON_IsString(item))
        return false;
    const char *value = item->valuestring;
    if (gw_policy_has_variables(value) || matches_asker(key, comparison, item, &question))
        return true;
    char name[NAME_BYTES_MAX + 1] = "";
    char *begin = name + NAME_BYTES_MAX;
    for (size_t left = strlen(value); left > 0 && value[left - 1] != ':' && begin > name; left--) {
        *--begin = value[left - 1] == '*' || value[left - 1] == '?' ? 'x' : value[left - 1];
        question.who = begin;
        if (matches_asker(key, comparison, item, &question))
            return true;
    }
    return false;
}

static bool does_hold(const struct test *test, const cJSON *wanted)
{
    const cJSON *item = NULL;
    if (test->op.comparison == GW_BY_ABSENCE)
        return (test->value == NULL) ==
               gw_is_equal_ignoring_case(text_of(gw_policy_next(wanted, NULL)), "true");
    if (test->value == NULL)
        return test->op.if_exists || test->op.is_negated;
    while ((item = gw_policy_next(wanted, item)) != NULL) {
        if (is_match(test, item))
            return !test->op.is_negated;
    }
    return test->op.is_negated;
}

bool gw_policy_condition_holds(const struct gw_policy_condition *condition,
                               const struct gw_policy_question *question, bool is_denial)
{
    struct test test = {.question = question, .op = condition->op, .is_denial = is_denial};
    const char *key = condition->values->string;
    struct gw_policy_subject subject;
    struct text scratch;
    (void)gw_policy_key_traits(key, &test.traits);
    if ((gw_input_places_for(gw_policy_key_input(test.traits), question->operation,
                             question->action) &
         GW_IN_UPLOAD) != 0)
        return !is_denial;
    text_init(&scratch);
    look_up(&test, key, &subject, &scratch);
    bool does = does_hold(&test, condition->values);
    text_release(&scratch);
    return does;
}

bool gw_policy_next_condition(const cJSON *statement, struct gw_policy_condition *condition)
{
    const cJSON *values = condition->values == NULL ? NULL : condition->values->next;
    while (values == NULL) {
        const cJSON *groups = cJSON_GetObjectItemCaseSensitive(statement, "Condition");
        if (groups == NULL)
            return false;
        condition->group = condition->group == NULL ? groups->child : condition->group->next;
        if (condition->group == NULL)
            return false;
        values = condition->group->child;
    }
    condition->values = values;
    (void)gw_policy_operator(condition->group->string, &condition->op);
    (void)gw_policy_key_traits(values->string, &condition->traits);
    return true;
}

bool gw_policy_condition_has_variables(const struct gw_policy_condition *condition)
{
    const cJSON *item = NULL;
    while ((item = gw_policy_next(condition->values, item)) != NULL) {
        if (cJSON_IsString(item) && gw_policy_has_variables(item->valuestring))
            return true;
    }
    return false;
}

bool gw_policy_conditions_hold(const cJSON *statement, const struct gw_policy_question *question)
{
    const cJSON *groups = cJSON_GetObjectItemCaseSensitive(statement, "Condition");
    bool is_denial = groups != NULL && gw_policy_denies(statement);
    struct gw_policy_condition condition = {0};
    cJSON_ArrayForEach(condition.group, groups)
    {
        (void)gw_policy_operator(condition.group->string, &condition.op);
        (void)gw_policy_spend(question->budget, OPERATOR_STEPS);
        cJSON_ArrayForEach(condition.values, condition.group)
        {
            if (!gw_policy_spend(question->budget, CONDITION_STEPS) ||
                !gw_policy_condition_holds(&condition, question, is_denial))
                return false;
        }
    }
    return true;
}
