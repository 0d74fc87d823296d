/* Documents that requests carry. What is accepted, written by us, is accepted again and written the
 * same. */
#include <stdlib.h>

#include "tests/fuzz/fuzz.h"
#include "tools/gateway/s3/cors.h"
#include "tools/gateway/s3/encryption_rule.h"
#include "tools/gateway/s3/lifecycle.h"
#include "tools/gateway/s3/multipart.h"
#include "tools/gateway/s3/notification.h"
#include "tools/gateway/s3/object_lock.h"
#include "tools/gateway/s3/settings.h"
#include "tools/gateway/s3/tagging.h"
#include "tools/gateway/s3/website.h"
#include "tools/gateway/s3/xml_read.h"

/* Reads and writes; false: refused. */
static bool cors_again(struct slice document, struct text *out)
{
    struct gw_cors cors;
    const char *detail = NULL;
    bool is_good = gw_cors_from_xml(document, &cors, &detail) == S3_OK;
    bool is_any;
    if (is_good)
        gw_cors_to_xml(&cors, out);
    (void)gw_cors_find(&cors, "http://a.example", "GET", "x-a, x-b", &is_any);
    gw_cors_release(&cors);
    return is_good;
}

static bool lifecycle_again(struct slice document, struct text *out)
{
    struct gw_lifecycle lifecycle;
    const char *detail = NULL;
    struct slice prefix = {0};
    const struct gw_lifecycle_object object = {.key = "a/b", .key_length = 3, .size = 7};
    bool is_good = gw_lifecycle_from_xml(document, &lifecycle, &detail) == S3_OK;
    if (is_good) {
        gw_lifecycle_to_xml(&lifecycle, out);
        (void)gw_lifecycle_expiry(&lifecycle, &object, GW_LIFECYCLE_DAY_MS, NULL);
        (void)gw_lifecycle_next_prefix(&lifecycle, GW_LIFECYCLE_EXPIRE, prefix, false, &prefix);
        PRE(prefix.length <= GW_LIFECYCLE_PREFIX_MAX);
    }
    gw_lifecycle_release(&lifecycle);
    return is_good;
}

static bool tags_again(struct slice document, struct text *out)
{
    struct gw_tags tags;
    const char *detail = NULL;
    bool is_good = gw_tags_from_xml(document, GW_TAGS_BUCKET_MAX, &tags, &detail) == S3_OK;
    if (is_good)
        gw_tags_to_xml(&tags, out);
    gw_tags_release(&tags);
    return is_good;
}

static bool website_again(struct slice document, struct text *out)
{
    const struct gw_website_request request = {.host = "h", .key = "docs/a", .query = "q"};
    struct gw_website website;
    struct text detail;
    struct text location;
    text_init(&detail);
    text_init(&location);
    bool is_good = gw_website_from_xml(document, &website, &detail) == S3_OK;
    if (is_good) {
        gw_website_to_xml(&website, out);
        (void)gw_website_redirect(&website, &request, 0, &location);
        (void)gw_website_redirect(&website, &request, 404, &location);
        PRE(strpbrk(text_cstr(&location), "\r\n") == NULL); /* it becomes a header */
    }
    gw_website_release(&website);
    text_release(&location);
    text_release(&detail);
    return is_good;
}

static bool notification_again(struct slice document, struct text *out)
{
    struct gw_notification notification;
    struct text problem;
    text_init(&problem);
    bool is_good =
        gw_notification_from_xml(document, GW_DIALECT_AWS, &notification, &problem) == S3_OK;
    if (is_good)
        gw_notification_to_xml(&notification, out);
    gw_notification_release(&notification);
    text_release(&problem);
    return is_good;
}

static bool encryption_again(struct slice document, struct text *out)
{
    struct gw_encryption_rule rule;
    const char *detail = NULL;
    if (gw_encryption_rule_from_xml(document, &rule, &detail) != S3_OK)
        return false;
    gw_encryption_rule_to_xml(&rule, out);
    PRE(gw_encryption_blocks_sse_c(slice_of(out->data, out->length)) ==
        (rule.blocked == GW_BLOCKED_SSE_C));
    return true;
}

static bool object_lock_again(struct slice document, struct text *out)
{
    struct catena_object_lock lock;
    struct gw_lock_request request;
    const char *detail = NULL;
    if (gw_object_lock_from_xml(document, &lock, &detail) == S3_OK)
        gw_object_lock_to_xml(&lock, out);
    else if (gw_retention_from_xml(document, &request) == S3_OK &&
             gw_protection_is_set(&request.protection))
        gw_retention_to_xml(&request.protection, out);
    else if (gw_legal_hold_from_xml(document, &request) == S3_OK)
        gw_legal_hold_to_xml(gw_protection_is_set(&request.protection), out);
    return out->length > 0;
}

static bool public_access_block_again(struct slice document, struct text *out)
{
    char element[GW_ELEMENT_MAX];
    return gw_setting_read("publicAccessBlock", document, out, element) == S3_OK;
}

static void there_and_back(struct slice document, bool (*again)(struct slice, struct text *))
{
    struct text first;
    struct text second;
    text_init(&first);
    text_init(&second);
    if (again(document, &first)) {
        PRE(again(slice_of(first.data, first.length), &second));
        PRE(strcmp(text_cstr(&first), text_cstr(&second)) == 0);
    }
    text_release(&first);
    text_release(&second);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice document = slice_of(data, size);
    struct gw_delete request;
    struct gw_choices choices;
    struct gw_create_bucket creation;
    there_and_back(document, cors_again);
    there_and_back(document, lifecycle_again);
    there_and_back(document, tags_again);
    there_and_back(document, website_again);
    there_and_back(document, notification_again);
    there_and_back(document, encryption_again);
    there_and_back(document, object_lock_again);
    there_and_back(document, public_access_block_again);
    if (gw_xml_read_delete(document, &request))
        PRE(request.count > 0 && request.count <= GW_DELETE_OBJECTS_MAX);
    gw_delete_release(&request);
    if (gw_choices_read(document, &choices) == S3_OK)
        PRE(choices.count > 0 && choices.count <= GW_PARTS_MAX);
    gw_choices_release(&choices);
    if (gw_xml_read_create_bucket(document, &creation))
        PRE(strlen(creation.location) < sizeof creation.location);
    return 0;
}
