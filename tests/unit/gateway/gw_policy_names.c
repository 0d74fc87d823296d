/* How policies address sessions and snapshots, which tags open an object, who may learn that a key
 * is missing, and which statements are idle. In the documents, ` stands for a double quote. */
#include "tests/unit/base/suite.h"
#include "tools/gateway/s3/policy/listing.h"
#include "tools/gateway/s3/policy/policy_idle.h"
#include "tools/gateway/s3/tag_rules.h"
#include "tools/shared/snapshot/alias.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define ALLOW "`Effect`: `Allow`, "
#define DENY "`Effect`: `Deny`, "
#define ALL "`Principal`: `*`, "
#define DO(action) "`Action`: `" action "`, "
#define GET DO("s3:GetObject")
#define ON(name) "`Resource`: `arn:aws:s3:::" name "`"
#define NOT_ON(name) "`NotResource`: `arn:aws:s3:::" name "`"
#define IF(op, key, value) ", `Condition`: {`" op "`: {`" key "`: `" value "`}}"

/* A policy of the bucket "docs" if the statement has a principal. NULL: it is refused. */
static struct gw_policy *try_read(const char *statement)
{
    char text[1024];
    struct gw_policy *policy = NULL;
    struct gw_policy_problem problem;
    (void)text_format(text, sizeof text, "{`Version`: `2012-10-17`, `Statement`: {%s}}", statement);
    for (char *quote = strchr(text, '`'); quote != NULL; quote = strchr(quote, '`'))
        *quote = '"';
    if (strstr(text, "Principal\"") != NULL)
        (void)gw_policy_read_new(slice_of_text(text), "docs", GW_ACCOUNT, &policy, &problem);
    else
        (void)gw_policy_read_identity(slice_of_text(text), GW_ACCOUNT, &policy, &problem);
    return policy;
}

static struct gw_policy *policy_of(const char *statement)
{
    struct gw_policy *policy = try_read(statement);
    ck_assert_msg(policy != NULL, "refused: %s", statement);
    return policy;
}

static bool applies(const char *statement, struct gw_policy_question question)
{
    struct gw_policy *policy = policy_of(statement);
    question.who = "app";
    question.account = GW_ACCOUNT;
    question.action = "GetObject";
    question.bucket = question.snapshot == NULL ? "docs" : question.snapshot->bucket;
    question.key = slice_of_text("app/k");
    bool does = gw_policy_judge(policy, &question) != GW_VERDICT_NONE;
    gw_policy_free(policy);
    return does;
}

struct pair {
    const char *statement;
    bool plain;   /* it applies to the key itself, or to the bucket itself */
    bool derived; /* to the session or the snapshot */
};

static void check_pairs(const struct pair *pairs, size_t count, struct gw_policy_question derived)
{
    for (size_t i = 0; i < count; i++) {
        const char *statement = pairs[i].statement;
        ck_assert_msg(applies(statement, (struct gw_policy_question){0}) == pairs[i].plain,
                      "plain: %s", statement);
        ck_assert_msg(applies(statement, derived) == pairs[i].derived, "derived: %s", statement);
    }
}

START_TEST(a_session_has_its_own_identity_and_that_of_its_parent)
{
    static const struct pair pairs[] = {
        {DENY GET ON("*") IF("StringEquals", "aws:userid", "app:x-admin"), false, true},
        {DENY GET ON("*") IF("StringLike", "aws:userid", "*admin"), false, true},
        {DENY GET ON("*") IF("StringEquals", "aws:userid", "app"), true, true},
        {DENY GET ON("*") IF("StringNotEquals", "aws:userid", "app"), false, false},
        {DENY GET ON("*") IF("StringNotLike", "aws:userid", "app:*"), true, false},
        {DENY GET ON("*") IF("StringNotLike", "aws:userid", "*-admin"), true, true},
        {ALLOW GET ON("*") IF("StringLike", "aws:userid", "*-admin"), false, false},
        {ALLOW GET ON("*") IF("StringLike", "aws:userid", "app:*"), false, true},
        {ALLOW GET ON("docs/${aws:userid}/*"), true, true},
        {DENY GET ON("*") IF("StringEquals", "aws:PrincipalType", "AssumedRole"), false, true},
        {DENY GET ON("*") IF("StringNotEquals", "aws:PrincipalType", "AssumedRole"), true, false},
        {DENY GET ON("*") IF("StringNotEquals", "aws:PrincipalType", "User"), false, true},
        {DENY GET ON("*") IF("StringEquals", "aws:PrincipalType", "User"), true, true},
        {ALLOW GET ON("*") IF("StringEquals", "aws:PrincipalType", "User"), true, true},
        {DENY GET ON("*") IF("Bool", "aws:PrincipalIsAWSService", "false"), true, true},
        {ALLOW GET ON("*") IF("Bool", "aws:PrincipalIsAWSService", "true"), false, false},
    };
    check_pairs(pairs, COUNT(pairs), (struct gw_policy_question){.session = "x-admin"});
}
END_TEST

START_TEST(a_snapshot_has_its_own_names_and_that_of_its_bucket)
{
    static const struct pair pairs[] = {
        {ALLOW GET ON("docs/*"), true, true},
        {ALLOW GET ON("docs--monday--snap/*"), false, true},
        {ALLOW GET ON("docs--friday--snap/*"), false, false},
        {ALLOW GET ON("docs--*--snap*"), false, true},
        {ALLOW GET ON("*--snap/app/*"), false, true},
        {ALLOW GET ON("*--snap/other/*"), false, false},
        {ALLOW GET ON("docs@mon*"), false, true},
        {ALLOW GET ON("docs-*"), false, false},
        {ALLOW GET ON("docs--*"), false, false},
        {ALLOW GET ON("docs-*--snap/*"), false, false},
        {ALLOW GET NOT_ON("docs--*"), true, false},
        {DENY GET ON("docs/*"), true, true},
        {DENY GET ON("docs--*"), false, true},
        {DENY GET ON("docs@*"), false, true},
        {DENY GET ON("docs-*"), false, false},
        {DENY GET NOT_ON("docs/*"), false, false},
        {DENY GET NOT_ON("docs-*"), true, true},
        {DENY ALL GET NOT_ON("docs--*--snap/*"), true, false},
    };
    struct gw_snapshot snapshot;
    gw_snapshot_init("docs", "monday", &snapshot);
    check_pairs(pairs, COUNT(pairs), (struct gw_policy_question){.snapshot = &snapshot});
    ck_assert_ptr_null(try_read(DENY ALL GET ON("other--*--snap/*")));
    ck_assert_ptr_null(try_read(DENY ALL GET ON("other@*")));
}
END_TEST

START_TEST(a_long_alias_can_be_written_with_the_digest_or_without)
{
    struct gw_snapshot snapshot;
    char statement[256];
    gw_snapshot_init("a-bucket-with-a-rather-long-name", "and-a-snapshot-with-another", &snapshot);
    const struct gw_policy_question question = {.snapshot = &snapshot};
    ck_assert(applies(ALLOW GET ON("a-bucket-with-a-rather-long-name--*--snap/*"), question));
    ck_assert(applies(
        text_format(statement, sizeof statement, ALLOW GET ON("%s/*"), snapshot.alias), question));
    ck_assert(!applies(ALLOW GET ON("0123456789abcde--*--snap/*"), question));
}
END_TEST

START_TEST(a_public_statement_opens_no_snapshot_by_accident)
{
    static const struct pair pairs[] = {
        {ALLOW ALL GET ON("docs/*"), true, false},
        {ALLOW ALL GET ON("docs*"), true, false},
        {ALLOW ALL GET NOT_ON("docs/closed/*"), true, false},
        {ALLOW ALL GET ON("docs/*") IF("StringNotEquals", "aws:username", "bad"), true, false},
        {ALLOW ALL GET ON("docs/*") IF("StringEquals", "aws:username", "app"), true, true},
        {ALLOW ALL GET ON("docs/${aws:username}/*"), true, true},
        {ALLOW ALL GET ON("docs@*"), false, true},
        {ALLOW "`Principal`: {`AWS`: [`*`, `arn:aws:iam:::user/app`]}, " GET ON("docs/*"), true,
         true},
        {ALLOW "`Principal`: {`AWS`: `arn:aws:iam:::root`}, " GET ON("docs/*"), true, true},
    };
    struct gw_snapshot snapshot;
    gw_snapshot_init("docs", "monday", &snapshot);
    check_pairs(pairs, COUNT(pairs), (struct gw_policy_question){.snapshot = &snapshot});
}
END_TEST

#define IF_TAG(op, key, value) IF(op, "s3:ExistingObjectTag/" key, value)

START_TEST(tags_open_an_object_only_if_a_reader_gains_by_them)
{
    static const struct pair pairs[] = {
        {ALLOW GET ON("docs/*") IF_TAG("StringEquals", "scan", "clean"), .plain = true},
        {ALLOW DO("s3:*Version") ON("*") IF_TAG("Null", "scan", "false"), .plain = true},
        {DENY GET ON("docs/*") IF_TAG("StringNotEquals", "scan", "clean"), .plain = true},
        {ALLOW GET ON("docs/${aws:username}*") IF_TAG("StringLike", "scan", "${aws:userid}"),
         .plain = true},
        {DENY GET ON("*") IF_TAG("StringNotEquals", "scan", "${aws:userid}"), .plain = true},
        {ALLOW GET ON("docs@*") IF_TAG("StringEquals", "scan", "clean"), .plain = true},
        {ALLOW GET ON("other@*") IF_TAG("StringEquals", "scan", "clean"), .plain = false},
        {ALLOW GET ON("docs/*") IF_TAG("StringEquals", "scan", "dirty"), .plain = false},
        {ALLOW GET ON("docs/*") IF_TAG("StringEquals", "owner", "${aws:userid}"), .plain = false},
        {ALLOW GET ON("docs/*") IF_TAG("StringNotEquals", "scan", "dirty"), .plain = false},
        {ALLOW GET ON("docs/other/*") IF_TAG("StringEquals", "scan", "clean"), .plain = false},
        {ALLOW DO("s3:PutObject") ON("*") IF_TAG("StringEquals", "scan", "clean"), .plain = false},
        {DENY GET ON("docs/*") IF_TAG("StringEquals", "scan", "clean"), .plain = false},
    };
    struct gw_tags tags;
    const char *detail = NULL;
    ck_assert_int_eq(gw_tags_from_header("scan=clean", 1, &tags, &detail), S3_OK);
    for (size_t i = 0; i < COUNT(pairs); i++) {
        struct gw_policy *policy = policy_of(pairs[i].statement);
        ck_assert_msg(gw_policy_opens_by_tags(policy, slice_of_text("docs/k"), &tags) ==
                          pairs[i].plain,
                      "%s", pairs[i].statement);
        gw_policy_free(policy);
    }
    gw_tags_release(&tags);
}
END_TEST

#define LIST ALLOW DO("s3:ListBucket") ON("docs")

START_TEST(any_listing_that_would_show_a_key_reveals_its_absence)
{
    static const struct pair pairs[] = {
        {LIST IF("StringEquals", "s3:prefix", "home/"), .plain = true},
        {LIST IF("StringEquals", "s3:prefix", "home/${aws:username}"), .plain = true},
        {LIST IF("StringEquals", "s3:prefix", ""), .plain = true},
        {LIST IF("StringEquals", "s3:delimiter", "/"), .plain = true},
        {LIST IF("NumericLessThan", "s3:max-keys", "10"), .plain = true},
        {LIST IF("StringEquals", "s3:prefix", "home/other/"), .plain = false},
        {LIST ", `Condition`: {`StringEquals`: {`s3:prefix`: `home/`, `s3:delimiter`: `/`}}",
         .plain = false},
    };
    const struct gw_policy_question question = {
        .who = "app", .action = "ListBucket", .bucket = "docs"};
    for (size_t i = 0; i < COUNT(pairs); i++) {
        struct gw_policy *policy = policy_of(pairs[i].statement);
        const struct gw_rules rules = {.policies[GW_POLICY_OF_KEY] = policy};
        ck_assert_msg(gw_rules_may_list_key(&rules, &question, slice_of_text("home/app/a/k"),
                                            false) == pairs[i].plain,
                      "%s", pairs[i].statement);
        gw_policy_free(policy);
    }
}
END_TEST

START_TEST(a_harmless_allow_is_accepted_and_waits_for_the_level)
{
    static const char *const harmless[] = {
        ALLOW DO("s3:Describe*") ON("*"),
        ALLOW DO("ec2:*") "`Resource`: `arn:aws:ec2:*:*:volume/*`" IF("StringLike", "ec2:Region",
                                                                      "*"),
        ALLOW DO("s3:*") "`Resource`: `arn:aws:s3:*:1:accesspoint/*`",
    };
    for (size_t i = 0; i < COUNT(harmless); i++) {
        struct gw_policy *policy = policy_of(harmless[i]);
        ck_assert(policy->needs_level_10 && !applies(harmless[i], (struct gw_policy_question){0}));
        gw_policy_free(policy);
    }
    ck_assert_ptr_null(try_read(ALLOW "`NotAction`: `s3:DeleteObjekt`, " ON("*")));
    ck_assert_ptr_null(try_read(ALLOW GET "`NotResource`: `arn:aws:s3:*:1:secret`"));
}
END_TEST

START_TEST(an_idle_statement_is_found)
{
    static const char *const cases[][2] = {
        {DENY DO("kms:*") "`Resource`: `*`", "no request"},
        {DENY DO("s3:ReplicateObject") ON("*"), "no request"},
        {DENY ALL DO("s3:CreateBucket") ON("docs"), "no request"},
        {DENY "`NotAction`: `*`, " ON("*"), "no request"},
        {DENY GET ON("Docs/*"), "resources"},
        {DENY GET ON("docs/"), "resources"},
        {DENY GET ON("docs--*--snap"), "resources"},
        {DENY GET ON("docs@monday~7/*"), "resources"},
        {DENY DO("*") "`NotResource`: `*`", "resources"},
        {DENY "`NotPrincipal`: `*`, " GET ON("docs/*"), "everybody"},
        {DENY GET ON("*") IF("StringLike", "s3:prefix", "a*"), "condition"},
        {DENY GET ON("*") IF("StringEquals", "s3:RequestObjectTag/a", "b"), "condition"},
        {DENY GET ON("*") IF("StringEquals", "s3:x-amz-acl", "public-read"), "condition"},
        {DENY DO("s3:DeleteObject") ON("*") IF("StringLike", "s3:x-amz-copy-source", "*"),
         "condition"},
        {DENY DO("s3:ListBucketMultipartUploads") ON("*")
             IF("NumericGreaterThan", "s3:max-keys", "9"),
         "condition"},
        {DENY DO("s3:GetObjectVersion") ON("*") IF("StringLike", "s3:x-amz-copy-source", "*"),
         NULL},
        {DENY DO("s3:PutObjectTagging") ON("*") IF("StringEquals", "s3:x-amz-acl", "private"),
         NULL},
        {DENY DO("s3:ListBucket") ON("*") IF_TAG("StringEquals", "a", "b"), "condition"},
        {DENY DO("*") "`Resource`: `*`" IF("StringEquals", "aws:PrincipalType", "FederatedUser"),
         "condition"},
        {DENY GET ON("*") IF("StringEquals", "aws:PrincipalType", "Anonymous"), "condition"},
        {DENY ALL GET ON("docs/*") IF("StringEquals", "aws:PrincipalType", "Anonymous"), NULL},
        {ALLOW DO("s3:GetObjekt") ON("*"), "no such action"},
        {DENY DO("s3:CreateBucket") ON("docs"), NULL},
        {DENY DO("sts:*") "`Resource`: `*`", NULL},
        {DENY DO("s3:*") ON("docs--*--snap"), NULL},
        {DENY DO("s3:*") ON("*") IF("StringLike", "s3:prefix", "a*"), NULL},
        {DENY GET ON("${aws:username}/*") IF("StringNotLike", "s3:prefix", "a*"), NULL},
        {DENY GET ON("docs@*") IF("StringEquals", "aws:PrincipalType", "AssumedRole"), NULL},
        {DENY GET ON("*") IF("Bool", "aws:SecureTransport", "false"), NULL},
        {ALLOW DO("s3:Describe*") ON("*"), NULL},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        struct gw_policy *policy = policy_of(cases[i][0]);
        struct text warning = {0};
        bool is_idle = gw_policy_find_idle(policy, &warning);
        ck_assert_msg(cases[i][1] == NULL ? !is_idle
                                          : strstr(text_cstr(&warning), cases[i][1]) != NULL,
                      "%s: %s", cases[i][0], text_cstr(&warning));
        text_release(&warning);
        gw_policy_free(policy);
    }
}
END_TEST

SUITE_MAIN("gw_policy_names", a_session_has_its_own_identity_and_that_of_its_parent,
           a_snapshot_has_its_own_names_and_that_of_its_bucket,
           a_long_alias_can_be_written_with_the_digest_or_without,
           a_public_statement_opens_no_snapshot_by_accident,
           tags_open_an_object_only_if_a_reader_gains_by_them,
           any_listing_that_would_show_a_key_reveals_its_absence,
           a_harmless_allow_is_accepted_and_waits_for_the_level, an_idle_statement_is_found)
