/* PUT ?website of a bucket. op_bucket_config.c answers GET and DELETE; website.c serves the site.
 */
#include "base/features.h"
#include "tools/gateway/auth/buckets.h"
#include "tools/gateway/ops/op_bucket_config.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/s3/website.h"
#include "tools/gateway/state/op.h"

static void store(struct s3 *s3, const struct gw_website *website)
{
    struct text document = {0};
    gw_website_to_xml(website, &document);
    s3_update_section(s3, slice_of(document.data, document.length), 200);
    text_release(&document);
}

void op_put_website(struct s3 *s3)
{
    struct gw_website website;
    struct text detail;
    text_init(&detail);
    enum s3_error error =
        gw_website_from_xml(slice_of(s3->document.data, s3->document.length), &website, &detail);
    if (error != S3_OK)
        s3_fail(s3, error, detail.length == 0 ? NULL : text_cstr(&detail));
    else if (s3_require_level(s3, FEATURES_WEBSITES, "A website"))
        store(s3, &website);
    gw_website_release(&website);
    text_release(&detail);
}
