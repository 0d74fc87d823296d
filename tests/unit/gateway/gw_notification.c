#include "tools/gateway/s3/notification.h"

#include "tests/unit/base/suite.h"

#define RULE(target, rest)                                                                         \
    "<QueueConfiguration><Queue>arn:aws:sqs:::" target "</Queue>" rest "</QueueConfiguration>"
#define EVENT(name) "<Event>s3:Object" name "</Event>"
#define CREATED EVENT("Created:*")
#define TERM(name, value) "<FilterRule><Name>" name "</Name><Value>" value "</Value></FilterRule>"
#define FILTER(terms) "<Filter><S3Key>" terms "</S3Key></Filter>"

static struct gw_notification rules;

static enum s3_error read_rules(const char *inner)
{
    struct text document = {0};
    struct text problem = {0};
    text_append(&document, "<NotificationConfiguration>%s</NotificationConfiguration>", inner);
    gw_notification_release(&rules);
    enum s3_error error =
        gw_notification_from_xml(slice_of_text(text_cstr(&document)), &rules, &problem);
    ck_assert((problem.length == 0) == (error == S3_OK || error == S3_MalformedXML));
    text_release(&document);
    text_release(&problem);
    return error;
}

static bool is_told(const char *target, enum catena_change_kind kind, const char *key)
{
    const struct catena_change change = {.kind = kind, .key = key, .key_length = strlen(key)};
    return gw_notification_match(&rules, target, &change) != NULL;
}

START_TEST(target_event_prefix_and_suffix_all_have_to_fit)
{
    ck_assert_int_eq(
        read_rules(RULE("a", CREATED FILTER(TERM("Prefix", "in/") TERM("suffix", ".jpg")))), S3_OK);
    ck_assert(is_told("a", CATENA_CHANGE_PUT, "in/x.jpg"));
    ck_assert(is_told("a", CATENA_CHANGE_APPENDED, "in/.jpg"));
    ck_assert(!is_told("b", CATENA_CHANGE_PUT, "in/x.jpg"));
    ck_assert(!is_told("a", CATENA_CHANGE_RESTAMPED, "in/x.jpg"));
    ck_assert(!is_told("a", CATENA_CHANGE_DELETED, "in/x.jpg"));
    ck_assert(!is_told("a", CATENA_CHANGE_PUT, "bin/x.jpg"));
    ck_assert(!is_told("a", CATENA_CHANGE_PUT, "in/x.jpg~"));
    ck_assert(!is_told("a", CATENA_CHANGE_PUT, "in/"));
}
END_TEST

START_TEST(what_would_never_be_told_or_twice_is_refused)
{
    static const struct {
        const char *rules;
        enum s3_error error;
    } cases[] = {
        {"", S3_OK},
        {"<EventBridgeConfiguration/>", S3_NotImplemented},
        {"<Other/>", S3_MalformedXML},
        {"<QueueConfiguration/>", S3_MalformedXML},
        {"<TopicConfiguration><Topic>hook</Topic>" CREATED "</TopicConfiguration>",
         S3_InvalidArgument},
        {RULE("a", ""), S3_MalformedXML},
        {RULE("a", CREATED "<Url/>"), S3_MalformedXML},
        {RULE("a", EVENT("Tagging:*")), S3_InvalidArgument},
        {RULE("a", EVENT("Created:Copy")), S3_InvalidArgument},
        {RULE("a", EVENT("Created:Copy") EVENT("Created:Put")), S3_OK},
        {RULE("a", CREATED FILTER(TERM("regex", "x"))), S3_InvalidArgument},
        {RULE("a", CREATED FILTER(TERM("prefix", "x") TERM("prefix", "y"))), S3_InvalidArgument},
        {RULE("a", CREATED FILTER(TERM("prefix", "x"))) RULE("a", CREATED), S3_InvalidArgument},
        {RULE("a", CREATED FILTER(TERM("suffix", "x")))
             RULE("a", CREATED FILTER(TERM("suffix", "y"))),
         S3_OK},
        {RULE("a", CREATED) RULE("a", EVENT("Removed:*")) RULE("b", CREATED), S3_OK},
        {RULE("a", CREATED "<Id>x</Id>") RULE("b", CREATED "<Id>x</Id>"), S3_InvalidArgument},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        ck_assert_msg(read_rules(cases[i].rules) == cases[i].error, "%s", cases[i].rules);
}
END_TEST

START_TEST(rules_without_an_id_get_one_that_no_other_has)
{
    ck_assert_int_eq(read_rules(RULE("a", CREATED "<Id/>") RULE("b", CREATED "<Id>rule-1</Id>")),
                     S3_OK);
    ck_assert_str_eq(rules.rules[0].id, "rule-2");
}
END_TEST

START_TEST(the_number_of_rules_is_bounded)
{
    struct text many = {0};
    for (int i = 0; i < GW_NOTIFICATION_RULES_MAX; i++)
        text_append(&many, RULE("t%d", CREATED), i);
    ck_assert_int_eq(read_rules(text_cstr(&many)), S3_OK);
    text_append(&many, RULE("more", CREATED));
    ck_assert_int_eq(read_rules(text_cstr(&many)), S3_InvalidArgument);
    text_release(&many);
}
END_TEST

SUITE_MAIN("notification", target_event_prefix_and_suffix_all_have_to_fit,
           what_would_never_be_told_or_twice_is_refused,
           rules_without_an_id_get_one_that_no_other_has, the_number_of_rules_is_bounded)
