/* The source of CopyObject and UploadPartCopy: named by a header, read as a stream. */
#include "tools/gateway/object/copy_source.h"

#include "base/system/clock.h"
#include "tools/gateway/auth/auth.h"
#include "tools/gateway/object/opened.h"
#include "tools/gateway/object/sink.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/response/stored_meta.h"
#include "tools/gateway/response/version.h"
#include "tools/gateway/s3/condition.h"
#include "tools/gateway/text/encode.h"

static struct s3_access access_of(const struct copy_source *source, const char *action,
                                  const struct gw_tags *tags)
{
    return (struct s3_access){.bucket = source->route.bucket,
                              .snapshot = source->route.snapshot,
                              .key = slice_of(source->route.key, source->route.key_length),
                              .id = source->version,
                              .action = action,
                              .right = GW_RIGHT_READ,
                              .tags = tags};
}

enum s3_error copy_source_judge(struct s3 *s3, const struct copy_source *source, const char *action,
                                const struct gw_tags *tags)
{
    const struct s3_access access = access_of(source, action, tags);
    return s3_judge_access(s3, &access);
}

static bool must_hide_absence(struct s3 *s3, const struct copy_source *source)
{
    const struct gw_route *route = &source->route;
    return !s3_may_know_absence(s3, route, slice_of(route->key, route->key_length));
}

enum s3_error copy_source_parse(struct s3 *s3, struct copy_source *source, const char **ret_detail)
{
    const char *version = NULL;
    enum s3_error error =
        gw_route_of_source(s3_input(s3, GW_INPUT_COPY_SOURCE), &source->route, &version);
    *ret_detail = "Copy Source must mention the source bucket and key: sourcebucket/sourcekey";
    if (error != S3_OK)
        return error;
    *ret_detail = NULL;
    gw_route_set_snapshot(&source->route, s3->source_snapshot);
    bool has_version = version != NULL && *version != '\0';
    if (has_version && !catena_id_parse(version, &source->version))
        return S3_NoSuchVersion;
    const struct s3_access access = access_of(source, "GetObject", NULL);
    error = s3_judge_access(s3, &access);
    if (error == S3_AccessDenied && s3_may_be_told_absence(s3, &access))
        error = S3_OK; /* copy_source_check() refuses a source that is created meanwhile */
    if (error == S3_OK)
        error = s3_check_owner(s3, source->route.bucket, "x-amz-source-expected-bucket-owner",
                               ret_detail);
    if (error != S3_OK)
        return error;
    source->length = UINT64_MAX;
    source->has_same_name = strcmp(source->route.bucket, s3->route.bucket) == 0 &&
                            strcmp(source->route.key, s3->route.key) == 0;
    source->is_self = source->has_same_name && !has_version && source->route.snapshot == NULL;
    if (source->is_self)
        s3->hides_absence = must_hide_absence(s3, source);
    return S3_OK;
}

enum s3_error copy_source_check(struct s3 *s3, const struct copy_source *source,
                                const struct catena_info *info, const struct gw_meta *meta)
{
    struct gw_read_conditions conditions = gw_read_conditions_of(s3->request, true);
    enum s3_error error = copy_source_judge(s3, source, "GetObject", &meta->tags);
    if (error != S3_OK)
        return error;
    error = gw_read_conditions_check(&conditions, meta->etag, info->mtime_ms);
    if (error == S3_OK)
        return S3_OK;
    char name[64];
    s3_name(s3, "Condition",
            text_format(name, sizeof name, "x-amz-copy-source-%s",
                        gw_read_condition_name(&conditions, error)));
    return S3_PreconditionFailed;
}

static enum catena_status open_range(struct s3 *s3, struct copy_source *source, uint64_t offset,
                                     uint64_t length)
{
    const struct gw_route *route = &source->route;
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.id = source->version;
    options.tell_marker = true;
    return catena_get_stream_open(s3->gateway->client, gw_route_view(route), route->key,
                                  route->key_length, offset, length, &options, &source->stream,
                                  &source->info);
}

/* The stream becomes one of what has to be read for the range. */
static enum s3_error open_sealed(struct s3 *s3, struct copy_source *source, const char **ret_detail)
{
    struct seal_range wanted = {.offset = source->offset, .length = source->length};
    struct seal_range stored;
    uint64_t size = s3_size(&source->info);
    struct catena_version version = source->info.version;
    if (wanted.offset > size)
        wanted.offset = size;
    if (wanted.length > size - wanted.offset)
        wanted.length = size - wanted.offset; /* whoever minds looks at the size */
    enum s3_error error = opened_new(s3, &source->route, &source->info, ENCRYPTION_SOURCE, wanted,
                                     &source->opened, &stored, ret_detail);
    if (error != S3_OK)
        return error;
    catena_get_stream_close(source->stream);
    source->stream = NULL;
    catena_info_release(&source->info);
    source->info = (struct catena_info){0};
    enum catena_status status = open_range(s3, source, stored.offset, stored.length);
    bool is_same =
        source->info.version.epoch == version.epoch && source->info.version.lsn == version.lsn;
    return status == CATENA_NO_KEY || (status == CATENA_OK && !is_same)
               ? S3_SlowDown /* replaced meanwhile */
               : s3_error_of_status(status);
}

/* It is the source that is not there. */
static void fail_missing(struct s3 *s3, const struct copy_source *source, enum catena_status status)
{
    bool is_marker = false;
    (void)catena_info_id(&source->info, &is_marker);
    s3->subject = &source->route;
    s3->hides_absence = status == CATENA_NO_KEY && must_hide_absence(s3, source);
    if (s3->hides_absence || status != CATENA_NO_KEY || !s3_has_version(source->version))
        s3_fail_status(s3, status);
    else if (is_marker)
        s3_fail(s3, S3_InvalidRequest,
                "The source of a copy request may not specifically refer to a delete marker by "
                "version id.");
    else
        s3_fail(s3, S3_NoSuchVersion, NULL);
    s3->subject = NULL;
}

void copy_source_add_version(struct s3 *s3, const struct copy_source *source)
{
    char text[CATENA_ID_TEXT_SIZE];
    struct catena_version id = catena_info_id(&source->info, NULL);
    if (s3_has_version(id))
        http_add_header(s3->exchange, "x-amz-copy-source-version-id", catena_id_format(id, text));
}

void copy_source_warn(struct s3 *s3, const struct copy_source *source)
{
    if (source->meta.is_sealed && s3->sink.sealing == NULL)
        http_add_header(s3->exchange, GW_WARNING_HEADER,
                        "The source is encrypted, and the copy is not. To encrypt it, send "
                        "x-amz-server-side-encryption, or give the bucket a default.");
}

bool copy_source_open(struct s3 *s3, struct copy_source *source)
{
    enum catena_status status = open_range(s3, source, source->offset, source->length);
    const char *detail = NULL;
    if (status != CATENA_OK) {
        fail_missing(s3, source, status);
        return false;
    }
    s3_decode_meta(&source->info, &source->meta);
    enum s3_error error = copy_source_check(s3, source, &source->info, &source->meta);
    if (error == S3_OK)
        error = encryption_find_key(s3, &source->meta, ENCRYPTION_SOURCE, NULL, &detail);
    if (error == S3_OK && source->meta.is_sealed)
        error = open_sealed(s3, source, &detail);
    if (error != S3_OK)
        s3_fail(s3, error, detail);
    return error == S3_OK;
}

enum copied copy_source_read(struct s3 *s3, struct copy_source *source, uint64_t until_us)
{
    const uint8_t *bytes = NULL;
    enum catena_status status = CATENA_OK;
    size_t length = 1;
    while (status == CATENA_OK && length > 0 && clock_monotonic_us() < until_us) {
        length = 0;
        status = opened_next(source->opened, source->stream, &bytes, &length);
        if (status == CATENA_OK && length > 0)
            status = sink_write(s3, slice_of(bytes, length));
    }
    if (status == CATENA_OK && length > 0)
        return COPIED_SOME;
    if (status == CATENA_OK) {
        sink_digest(&s3->sink);
        status = sink_end(s3);
    }
    /* CATENA_NO_KEY: replaced, and its bytes are gone: the whole copy has to be made again. */
    if (status == CATENA_NO_KEY)
        s3_fail(s3, S3_SlowDown, NULL);
    else if (status != CATENA_OK && !s3_fail_if_fragments_lack(s3, status))
        s3_fail_status(s3, status);
    return status == CATENA_OK ? COPIED_ALL : COPIED_FAILED;
}

void copy_source_release(struct copy_source *source)
{
    catena_get_stream_close(source->stream);
    opened_free(source->opened);
    catena_info_release(&source->info);
    gw_meta_release(&source->meta);
}
