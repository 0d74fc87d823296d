#include "tools/gateway/atomic/rename_headers.h"

#include "tools/gateway/s3/condition.h"
#include "tools/gateway/text/dates.h"
#include "tools/gateway/text/encode.h"

static const char *const target_names[RENAME_CONDITIONS] = {
    "If-Match", "If-None-Match", "If-Modified-Since", "If-Unmodified-Since"};
static const char *const source_names[RENAME_CONDITIONS] = {
    RENAME_SOURCE_HEADER "-if-match", RENAME_SOURCE_HEADER "-if-none-match",
    RENAME_SOURCE_HEADER "-if-modified-since", RENAME_SOURCE_HEADER "-if-unmodified-since"};

/* A read ignores an invalid date. Here that could overwrite an object, so it is an error. */
static bool read_conditions(const struct gw_request *request, const char *const *names,
                            struct rename_conditions *ret_conditions)
{
    *ret_conditions = (struct rename_conditions){.names = names};
    for (int i = 0; i < RENAME_CONDITIONS; i++) {
        const char *value = gw_header(request, names[i]);
        if (value == NULL)
            continue;
        ret_conditions->values[i] = value;
        ret_conditions->has_any = true;
        if (i >= RENAME_IF_MODIFIED_SINCE &&
            !gw_http_time_parse(value, &ret_conditions->seconds[i]))
            return false;
    }
    return true;
}

/* KEY or BUCKET/KEY, with or without a leading slash. */
static enum s3_error read_source(const char *header, const char *bucket,
                                 struct gw_route *ret_source)
{
    struct text path = {0};
    enum s3_error error = S3_InvalidArgument;
    if (header != NULL && strstr(header, "?versionId=") == NULL &&
        gw_uri_decode(&path, slice_of_text(header), true)) {
        const char *text = text_cstr(&path);
        size_t start = *text == '/';
        if (gw_starts_with(text + start, bucket) && text[start + strlen(bucket)] == '/')
            start += strlen(bucket) + 1;
        error = gw_route_of_object(GW_OPERATION_DELETE_OBJECT, bucket,
                                   slice_of(text + start, path.length - start), ret_source);
    }
    text_release(&path);
    return error;
}

static bool is_token(const char *token)
{
    size_t length = 0;
    while (token[length] >= '!' && token[length] <= '~')
        length++;
    return token[length] == '\0' && length >= 1 && length <= RENAME_TOKEN_LENGTH_MAX;
}

enum s3_error rename_headers_read(const struct gw_request *request, const struct gw_route *target,
                                  struct rename_headers *ret_headers, const char **ret_detail)
{
    *ret_detail = RENAME_SOURCE_HEADER
        " must be the URL-encoded BUCKET/KEY of an object in this bucket, without a version id.";
    enum s3_error error =
        read_source(gw_header(request, RENAME_SOURCE_HEADER), target->bucket, &ret_headers->source);
    if (error != S3_OK)
        return error;
    *ret_detail = "The source and the destination of a rename must be different keys.";
    if (strcmp(ret_headers->source.key, target->key) == 0)
        return S3_InvalidRequest;
    *ret_detail = "A condition has an invalid date. Write it like Fri, 24 May 2013 00:00:00 GMT.";
    if (!read_conditions(request, source_names, &ret_headers->of_source) ||
        !read_conditions(request, target_names, &ret_headers->of_target))
        return S3_InvalidArgument;
    *ret_detail =
        "x-amz-client-token must have 1 to 64 printable ASCII characters, without spaces.";
    const char *token = gw_header(request, "x-amz-client-token");
    if (token != NULL && !is_token(token))
        return S3_InvalidArgument;
    *ret_detail = NULL;
    const char *id = gw_header(request, "x-catena-request-id");
    ret_headers->token = id != NULL && *id != '\0' ? id : token; /* SDKs make up a token unasked */
    return S3_OK;
}

const char *rename_find_false_condition(const struct rename_conditions *conditions,
                                        const char *etag, uint64_t mtime_ms)
{
    for (int i = 0; i < RENAME_CONDITIONS; i++) {
        const char *value = conditions->values[i];
        if (value == NULL)
            continue;
        bool is_negated = i == RENAME_IF_NONE_MATCH || i == RENAME_IF_UNMODIFIED_SINCE;
        bool matches = etag != NULL && (i >= RENAME_IF_MODIFIED_SINCE
                                            ? (int64_t)(mtime_ms / 1000) > conditions->seconds[i]
                                            : gw_etag_matches(value, etag));
        if (matches == is_negated)
            return conditions->names[i];
    }
    return NULL;
}
