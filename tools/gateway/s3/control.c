#include "tools/gateway/s3/control.h"

#include <stdlib.h>

#include "base/bucket_name.h"
#include "tools/gateway/text/encode.h"

static const char tags_path[] = "/v20180820/tags/";

bool gw_is_control_request(const struct gw_request *request)
{
    return gw_starts_with(request->path, tags_path) &&
           gw_header(request, "x-amz-account-id") != NULL;
}

/* The name in arn:PARTITION:s3:::NAME; NULL for any other text. */
static const char *bucket_of_arn(const char *arn)
{
    static const char service[] = ":s3:::";
    const char *rest = gw_starts_with(arn, "arn:") ? strchr(arn + strlen("arn:"), ':') : NULL;
    return rest != NULL && gw_starts_with(rest, service) ? rest + strlen(service) : NULL;
}

static enum s3_error read_bucket(const char *encoded_arn, char ret_bucket[GW_BUCKET_SIZE],
                                 const char **ret_detail)
{
    char *arn = gw_uri_decode_text(slice_of_text(encoded_arn), false);
    const char *name = arn == NULL ? NULL : bucket_of_arn(arn);
    enum s3_error error = S3_OK;
    if (name == NULL) {
        *ret_detail = "Only buckets have tags here: the ARN must be arn:aws:s3:::BUCKET.";
        error = S3_InvalidURI;
    } else if (!bucket_name_is_possible(slice_of_text(name)) ||
               !gw_copy_into(ret_bucket, GW_BUCKET_SIZE, slice_of_text(name))) {
        error = S3_InvalidBucketName;
    }
    free(arn);
    return error;
}

enum s3_error gw_control_route(const struct gw_request *request, enum gw_operation *ret_operation,
                               char ret_bucket[GW_BUCKET_SIZE], const char **ret_detail)
{
    if (strcmp(request->method, "GET") == 0)
        *ret_operation = GW_OPERATION_LIST_RESOURCE_TAGS;
    else if (strcmp(request->method, "POST") == 0)
        *ret_operation = GW_OPERATION_TAG_RESOURCE;
    else if (strcmp(request->method, "DELETE") == 0)
        *ret_operation = GW_OPERATION_UNTAG_RESOURCE;
    else
        return S3_MethodNotAllowed;
    return read_bucket(request->path + strlen(tags_path), ret_bucket, ret_detail);
}
