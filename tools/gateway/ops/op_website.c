/* GET, PUT and DELETE ?website of a bucket. website.c serves the site. */
#include "base/features.h"
#include "tools/gateway/auth/buckets.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/s3/website.h"
#include "tools/gateway/state/op.h"

void op_get_website(struct s3 *s3)
{
    struct gw_bucket_config *config = NULL;
    enum catena_status status = gw_bucket_config_load(s3->gateway, s3->route.bucket, 0, &config);
    if (status != CATENA_OK) {
        s3_fail_status(s3, status);
        return;
    }
    struct slice stored = gw_bucket_config_section(config, GW_SECTION_WEBSITE);
    if (stored.data == NULL) {
        s3_fail(s3, S3_NoSuchWebsiteConfiguration, NULL);
    } else {
        struct text document;
        text_init(&document);
        text_append_bytes(&document, stored);
        s3_respond_xml(s3, &document);
    }
    gw_bucket_config_drop(config);
}

static void store(struct s3 *s3, struct slice document, unsigned answer)
{
    enum catena_status status = gw_bucket_config_update(
        s3->gateway, s3->route.bucket, GW_SECTION_WEBSITE, document.data, document.length);
    if (status != CATENA_OK)
        s3_fail_configuration(s3, status);
    else
        s3_respond_empty(s3, answer);
}

void op_put_website(struct s3 *s3)
{
    struct gw_website website;
    struct text detail;
    text_init(&detail);
    enum s3_error error =
        gw_website_from_xml(slice_of(s3->document.data, s3->document.length), &website, &detail);
    if (error != S3_OK) {
        s3_fail(s3, error, detail.length == 0 ? NULL : text_cstr(&detail));
    } else if (s3_require_level(s3, FEATURES_WEBSITES, "A website")) {
        struct text document;
        text_init(&document);
        gw_website_to_xml(&website, &document);
        store(s3, slice_of(document.data, document.length), 200);
        text_release(&document);
    }
    gw_website_release(&website);
    text_release(&detail);
}

void op_delete_website(struct s3 *s3)
{
    store(s3, slice_of(NULL, 0), 204);
}
