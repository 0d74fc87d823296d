#include "tools/catena/import/import_documents.h"

#include "tools/gateway/s3/cors.h"
#include "tools/gateway/s3/encryption_rule.h"
#include "tools/gateway/s3/lifecycle.h"
#include "tools/gateway/s3/policy/policy.h"
#include "tools/gateway/s3/settings.h"
#include "tools/gateway/s3/website.h"
#include "tools/gateway/text/encode.h"
#include "tools/shared/s3_xml.h"

void import_conversion_release(struct import_conversion *conversion)
{
    text_release(&conversion->section);
    text_release(&conversion->lost);
}

static struct slice bytes_of(const struct text *text)
{
    return slice_of(text_cstr(text), text->length);
}

/* The content of the root element; empty if there is none. */
static struct slice content_of(struct slice document)
{
    struct s3_xml_element root;
    return s3_xml_take(&document, &root) ? root.content : slice_of("", 0);
}

/* Returns the text to which the next loss is appended. */
static struct text *next_loss(struct import_conversion *conversion)
{
    if (conversion->lost.length > 0)
        text_append(&conversion->lost, "; ");
    return &conversion->lost;
}

static bool is_accepted(struct import_conversion *conversion, enum s3_error error,
                        const char *detail)
{
    if (error != S3_OK)
        text_append(next_loss(conversion), "not imported: %s",
                    detail != NULL ? detail : s3_error_message(error));
    return error == S3_OK;
}

enum s3_error import_tags_read(struct slice document, size_t count_max, struct gw_tags *ret_tags,
                               struct text *reserved, const char **ret_detail)
{
    struct text kept = {0};
    struct text key = {0};
    struct slice rest = {0};
    struct s3_xml_element tag;
    const uint8_t *from = document.data;
    (void)s3_xml_child(content_of(document), "TagSet", &rest);
    for (const uint8_t *begin = rest.data; rest.length > 0 && s3_xml_take(&rest, &tag);
         begin = rest.data) {
        if (!s3_xml_text(tag.content, "Key", &key) ||
            !gw_starts_with_ignoring_case(text_cstr(&key), "aws:"))
            continue;
        text_append(reserved, "%s%s",
                    reserved->length > 0 ? ", " : "tags that are reserved for AWS are left out: ",
                    text_cstr(&key));
        text_append_bytes(&kept, slice_of(from, (size_t)(begin - from)));
        from = rest.data;
    }
    text_append_bytes(&kept, slice_of(from, document.length - (size_t)(from - document.data)));
    enum s3_error error = gw_tags_from_xml(bytes_of(&kept), count_max, ret_tags, ret_detail);
    text_release(&kept);
    text_release(&key);
    return error;
}

static void convert_tags(struct import_conversion *conversion)
{
    struct gw_tags tags;
    const char *detail = NULL;
    enum s3_error error = import_tags_read(conversion->document, GW_TAGS_BUCKET_MAX, &tags,
                                           &conversion->lost, &detail);
    if (is_accepted(conversion, error, detail) && tags.count > 0)
        gw_tags_to_xml(&tags, &conversion->section);
    gw_tags_release(&tags);
}

static void convert_cors(struct import_conversion *conversion)
{
    struct gw_cors cors;
    const char *detail = NULL;
    enum s3_error error = gw_cors_from_xml(conversion->document, &cors, &detail);
    if (is_accepted(conversion, error, detail))
        gw_cors_to_xml(&cors, &conversion->section);
    gw_cors_release(&cors);
}

static void convert_website(struct import_conversion *conversion)
{
    struct gw_website website;
    struct text detail = {0};
    enum s3_error error = gw_website_from_xml(conversion->document, &website, &detail);
    if (is_accepted(conversion, error, detail.data))
        gw_website_to_xml(&website, &conversion->section);
    gw_website_release(&website);
    text_release(&detail);
}

static void convert_public_block(struct import_conversion *conversion)
{
    char element[GW_ELEMENT_MAX];
    enum s3_error error =
        gw_setting_read("publicAccessBlock", conversion->document, &conversion->section, element);
    if (is_accepted(conversion, error, NULL))
        text_append(&conversion->section, GW_PUBLIC_BLOCK_SUFFIX);
    else
        text_clear(&conversion->section);
}

/* Any default, also one with KMS, becomes encryption with the gateways' keys. */
static void convert_encryption(struct import_conversion *conversion)
{
    struct gw_encryption_rule rule = {.has_default =
                                          s3_xml_contains(conversion->document, "<SSEAlgorithm>")};
    if (gw_encryption_blocks_sse_c(conversion->document))
        rule.blocked = GW_BLOCKED_SSE_C;
    if (rule.has_default)
        gw_encryption_rule_to_xml(&rule, &conversion->section);
    else if (rule.blocked == GW_BLOCKED_SSE_C)
        (void)is_accepted(conversion, S3_NotImplemented,
                          "block SSE-C again with PutBucketEncryption");
}

/* rules: <Rule> elements. out may be NULL. */
static enum s3_error disable_rules(const struct text *rules, struct text *out,
                                   const char **ret_detail)
{
    struct text document = {0};
    struct gw_lifecycle lifecycle;
    text_append(&document, "<LifecycleConfiguration>%s</LifecycleConfiguration>", text_cstr(rules));
    enum s3_error error = gw_lifecycle_from_xml(bytes_of(&document), &lifecycle, ret_detail);
    if (error == S3_OK)
        error = gw_lifecycle_check(&lifecycle, ret_detail);
    for (size_t i = 0; i < lifecycle.count; i++)
        lifecycle.rules[i].is_enabled = false;
    if (error == S3_OK && out != NULL)
        gw_lifecycle_to_xml(&lifecycle, out);
    gw_lifecycle_release(&lifecycle);
    text_release(&document);
    return error;
}

static void convert_rule(struct import_conversion *conversion, struct slice content,
                         struct text *rules)
{
    struct text rule = {0};
    struct text id = {0};
    struct s3_xml_element element;
    const char *detail = NULL;
    (void)s3_xml_text(content, "ID", &id);
    text_append(&rule, "<Rule>");
    for (const uint8_t *begin = content.data; s3_xml_take(&content, &element);
         begin = content.data) {
        if (s3_xml_contains(element.name, "Transition"))
            text_append(next_loss(conversion), "a transition of rule \"%s\" is left out",
                        text_cstr(&id));
        else
            text_append_bytes(&rule, slice_of(begin, (size_t)(content.data - begin)));
    }
    text_append(&rule, "</Rule>");
    enum s3_error error = disable_rules(&rule, NULL, &detail);
    if (error == S3_OK)
        text_append_bytes(rules, bytes_of(&rule));
    else
        text_append(next_loss(conversion), "rule \"%s\" is left out: %s", text_cstr(&id),
                    detail != NULL ? detail : s3_error_message(error));
    text_release(&id);
    text_release(&rule);
}

/* Rule by rule, so that one that Catena cannot follow does not cost the others. */
static void convert_lifecycle(struct import_conversion *conversion)
{
    struct text rules = {0};
    struct slice rest = conversion->document;
    struct s3_xml_element element;
    const char *detail = NULL;
    if (!is_accepted(conversion, s3_xml_take(&rest, &element) ? S3_OK : S3_MalformedXML, NULL))
        return;
    for (rest = element.content; s3_xml_take(&rest, &element);) {
        if (slice_equal(element.name, slice_of_text("Rule")))
            convert_rule(conversion, element.content, &rules);
    }
    enum s3_error error =
        rules.length == 0 ? S3_OK : disable_rules(&rules, &conversion->section, &detail);
    (void)is_accepted(conversion, error, detail);
    text_release(&rules);
}

/* False: a resource names the bucket by a pattern, which the new name might not match. */
static bool rename_resources(struct import_conversion *conversion)
{
    static const char arn[] = "arn:aws:s3:::";
    struct text copy = {0};
    bool is_exact = true;
    text_append_bytes(&copy, conversion->document);
    const char *rest = text_cstr(&copy);
    for (const char *at = strstr(rest, arn); at != NULL; at = strstr(rest, arn)) {
        at += strlen(arn);
        struct slice name = slice_of(at, strcspn(at, "/\"\\"));
        text_append_bytes(&conversion->section, slice_of(rest, (size_t)(at - rest)));
        rest = at + name.length;
        if (slice_equal(name, slice_of_text(conversion->source_bucket)))
            name = slice_of_text(conversion->target_bucket);
        else if (!slice_equal(name, slice_of_text("*")))
            is_exact = false;
        text_append_bytes(&conversion->section, name);
    }
    text_append(&conversion->section, "%s", rest);
    text_release(&copy);
    return is_exact || strcmp(conversion->source_bucket, conversion->target_bucket) == 0;
}

/* All or nothing: without one of its statements, a policy might allow more. */
static void convert_policy(struct import_conversion *conversion)
{
    struct gw_policy *policy = NULL;
    struct gw_policy_problem problem = {
        .text = "its resources cannot be adapted to the bucket's new name"};
    enum s3_error error = S3_MalformedPolicy;
    if (rename_resources(conversion))
        error = gw_policy_read_new(bytes_of(&conversion->section), conversion->target_bucket,
                                   GW_ACCOUNT, &policy, &problem);
    if (is_accepted(conversion, error, problem.text))
        conversion->is_public = gw_policy_is_public(policy);
    else
        text_clear(&conversion->section);
    gw_policy_free(policy);
}

static void report_if_set(struct import_conversion *conversion)
{
    if (s3_xml_contains(content_of(conversion->document), "</"))
        (void)is_accepted(conversion, S3_NotImplemented, "it refers to services of the source");
}

bool import_acl_has_grants(struct slice document)
{
    struct slice grants = {0};
    struct s3_xml_element grant;
    size_t count = 0;
    (void)s3_xml_child(content_of(document), "AccessControlList", &grants);
    while (grants.length > 0 && s3_xml_take(&grants, &grant))
        count++;
    return count > 1 || s3_xml_contains(document, "<URI>");
}

static void report_grants(struct import_conversion *conversion)
{
    if (import_acl_has_grants(conversion->document))
        (void)is_accepted(conversion, S3_NotImplemented, IMPORT_ACL_ADVICE);
}

static bool json_equal(const cJSON *a, const cJSON *b);

/* NOLINTNEXTLINE(misc-no-recursion): a valid policy is only a few levels deep */
static bool json_includes(const cJSON *whole, const cJSON *part)
{
    for (const cJSON *wanted = part->child; wanted != NULL; wanted = wanted->next) {
        const cJSON *found = whole->child;
        while (found != NULL && !json_equal(found, wanted))
            found = found->next;
        if (found == NULL)
            return false;
    }
    return true;
}

/* NOLINTNEXTLINE(misc-no-recursion): as above */
static bool json_equal(const cJSON *a, const cJSON *b)
{
    if (a->type != b->type || (a->string != NULL && strcmp(a->string, b->string) != 0))
        return false;
    return a->child == NULL ? cJSON_Compare(a, b, true) != 0
                            : json_includes(a, b) && json_includes(b, a);
}

bool import_sections_equal(enum gw_section section, const struct text *a, const struct text *b)
{
    bool is_equal = slice_equal(bytes_of(a), bytes_of(b));
    if (!is_equal && section == GW_SECTION_POLICY) {
        cJSON *left = cJSON_Parse(text_cstr(a));
        cJSON *right = cJSON_Parse(text_cstr(b));
        is_equal = left != NULL && right != NULL && json_equal(left, right);
        cJSON_Delete(left);
        cJSON_Delete(right);
    } else if (!is_equal && section == GW_SECTION_TAGS) {
        struct gw_tags left = {0};
        struct gw_tags right = {0};
        is_equal = gw_tags_from_stored(bytes_of(a), &left) &&
                   gw_tags_from_stored(bytes_of(b), &right) && gw_tags_equal(&left, &right);
        gw_tags_release(&left);
        gw_tags_release(&right);
    }
    return is_equal;
}

const struct import_setting import_settings[] = {
    {"encryption", GW_SECTION_ENCRYPTION, convert_encryption},
    {"publicAccessBlock", GW_SECTION_PUBLIC_BLOCK, convert_public_block},
    {"policy", GW_SECTION_POLICY, convert_policy},
    {"cors", GW_SECTION_CORS, convert_cors},
    {"lifecycle", GW_SECTION_LIFECYCLE, convert_lifecycle},
    {"tagging", GW_SECTION_TAGS, convert_tags},
    {"website", GW_SECTION_WEBSITE, convert_website},
    {"acl", GW_SECTIONS, report_grants},
    {"notification", GW_SECTIONS, report_if_set},
    {"replication", GW_SECTIONS, report_if_set},
    {"logging", GW_SECTIONS, report_if_set},
};
const size_t import_setting_count = sizeof import_settings / sizeof import_settings[0];
