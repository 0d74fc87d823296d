/* GetBucketVersioning and PutBucketVersioning. The masters keep whether a bucket has versions. That
 * they are suspended where there never were any means nothing: it is kept as a document, for GET.
 */
#include "tools/gateway/auth/buckets.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/s3/settings.h"
#include "tools/gateway/s3/xml.h"
#include "tools/gateway/state/op.h"

static void respond_status(struct s3 *s3, const char *status)
{
    struct text out;
    text_init(&out);
    gw_xml_open_root(&out, "VersioningConfiguration");
    gw_xml_element(&out, "Status", status);
    gw_xml_close(&out, "VersioningConfiguration");
    s3_respond_xml(s3, &out);
}

void op_get_versioning(struct s3 *s3)
{
    enum catena_versioning versioning = CATENA_VERSIONING_OFF;
    enum catena_status status =
        catena_bucket_versioning_get(s3->gateway->client, s3->route.bucket, &versioning);
    if (status != CATENA_OK)
        s3_fail_status(s3, status);
    else if (versioning == CATENA_VERSIONING_OFF)
        op_get_bucket_section(s3);
    else
        respond_status(s3, versioning == CATENA_VERSIONING_ON ? "Enabled" : "Suspended");
}

static void fail_setting(struct s3 *s3, enum catena_status status)
{
    if (status == CATENA_UNSUPPORTED)
        s3_fail(s3, S3_NotImplemented,
                "The cluster cannot keep versions yet: some of its servers run an older release "
                "(catena status).");
    else if (status == CATENA_CONDITION_FAILED)
        s3_fail(s3, S3_InvalidBucketState,
                "An Object Lock configuration is present on this bucket, so the versioning state "
                "cannot be changed.");
    else
        s3_fail_configuration(s3, status);
}

static enum catena_status suspend(struct s3 *s3, const struct text *document)
{
    struct catena_client *client = s3->gateway->client;
    enum catena_versioning versioning = CATENA_VERSIONING_OFF;
    enum catena_status status = catena_bucket_versioning_get(client, s3->route.bucket, &versioning);
    if (status != CATENA_OK)
        return status;
    return versioning == CATENA_VERSIONING_OFF
               ? gw_bucket_config_update(s3->gateway, s3->route.bucket, GW_SECTION_VERSIONING,
                                         document->data, document->length)
               : catena_bucket_versioning_set(client, s3->route.bucket,
                                              CATENA_VERSIONING_SUSPENDED);
}

void op_put_versioning(struct s3 *s3)
{
    struct text kept;
    char element[GW_ELEMENT_MAX];
    text_init(&kept);
    enum s3_error error = gw_setting_read(
        "versioning", slice_of(s3->document.data, s3->document.length), &kept, element);
    if (error != S3_OK) {
        if (error == S3_NotImplemented)
            s3_name(s3, "Element", element);
        s3_fail(s3, error,
                error == S3_NotImplemented
                    ? "Versioning is Enabled or Suspended, and there is no MFA delete here."
                    : NULL);
    } else if (strstr(text_cstr(&kept), "<Status>") == NULL) { /* it stays as it is */
        if (s3_require_subject(s3))
            s3_respond_empty(s3, 200);
    } else {
        enum catena_status status =
            strstr(text_cstr(&kept), "<Status>Enabled</Status>") != NULL
                ? catena_bucket_versioning_set(s3->gateway->client, s3->route.bucket,
                                               CATENA_VERSIONING_ON)
                : suspend(s3, &kept);
        if (status == CATENA_OK)
            s3_respond_empty(s3, 200);
        else
            fail_setting(s3, status);
    }
    text_release(&kept);
}
