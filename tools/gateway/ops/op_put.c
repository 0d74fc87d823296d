/* PutObject. */
#include "tools/gateway/ops/op_put.h"

#include "tools/gateway/object/append.h"
#include "tools/gateway/object/conditional.h"
#include "tools/gateway/object/encryption.h"
#include "tools/gateway/object/protection.h"
#include "tools/gateway/object/sink.h"
#include "tools/gateway/response/early.h"
#include "tools/gateway/response/fields.h"
#include "tools/gateway/response/respond.h"
#include "tools/gateway/response/stored_meta.h"
#include "tools/gateway/state/op.h"

bool s3_commit(struct s3 *s3, const struct write_conditions *conditions, struct gw_meta *meta,
               struct catena_info *ret_info)
{
    enum catena_status status = CATENA_OK;
    (void)text_format(meta->etag, sizeof meta->etag, "%s", s3->sink.md5_hex);
    sink_tell_sealed(&s3->sink, meta);
    enum s3_error error = sink_commit(s3, conditions, meta, ret_info, &status);
    if (status == CATENA_INVALID && conditions->protection != NULL)
        protection_fail_invalid(s3);
    else if (error != S3_OK)
        s3_fail_write(s3, error, status, NULL);
    return error == S3_OK;
}

void op_put_respond(struct s3 *s3, const struct gw_meta *meta, const struct catena_info *info)
{
    s3_add_etag(s3, meta->etag);
    if (info->version.epoch != 0) /* a transaction may not know it */
        s3_add_version(s3, info);
    s3_add_checksum(s3, meta);
    s3_add_encryption(s3, meta);
    uint64_t size = s3->append_offset + s3->sink.length;
    if (s3->is_append)
        s3_add_u64(s3, "x-amz-object-size", size);
    s3_add_expiration(s3, size, info->mtime_ms, &meta->tags);
    s3_respond_empty(s3, 200);
}

/* All but the ETag. False: the request is answered. */
static bool make_meta(struct s3 *s3, struct gw_meta *meta)
{
    const char *detail = NULL;
    enum s3_error error = s3_read_meta(s3, meta);
    if (error == S3_OK)
        error = gw_meta_take_tags(s3->request, meta, &detail);
    meta->checksum_kind = s3->body.checksum_kind;
    (void)text_format(meta->checksum, sizeof meta->checksum, "%s", s3->body.checksum);
    if (error != S3_OK)
        s3_fail(s3, error, detail);
    return error == S3_OK;
}

bool op_put_encode_meta(struct s3 *s3, struct gw_meta *ret_meta, uint8_t *blob, size_t *ret_length)
{
    if (!make_meta(s3, ret_meta))
        return false;
    (void)text_format(ret_meta->etag, sizeof ret_meta->etag, "%s", s3->sink.md5_hex);
    sink_tell_sealed(&s3->sink, ret_meta);
    if (gw_meta_encode(ret_meta, blob, ret_length))
        return true;
    s3_fail(s3, S3_MetadataTooLarge, NULL);
    return false;
}

/* A small value without conditions, tags or a protection of its own. */
bool op_put_start(struct s3 *s3)
{
    struct gw_meta meta;
    uint8_t blob[GW_META_BYTES_MAX];
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    const struct gw_route *route = &s3->route;
    const struct sink *sink = &s3->sink;
    if (gw_header(s3->request, "if-match") != NULL ||
        gw_header(s3->request, "if-none-match") != NULL ||
        gw_header(s3->request, "x-catena-request-id") != NULL ||
        gw_header(s3->request, "x-amz-tagging") != NULL ||
        gw_protection_is_set(&s3->lock.protection) || s3->is_append || s3->has_judged_tags ||
        sink->stream != NULL)
        return false;
    bool is_answered = !op_put_encode_meta(s3, &meta, blob, &options.meta_length);
    gw_meta_release(&meta);
    options.meta = blob;
    return is_answered ||
           catena_put_async(s3->gateway->client, route->bucket, route->key, route->key_length,
                            sink->small == NULL ? (const void *)"" : sink->small,
                            sink->small_length, &options, s3_end_early, s3) == CATENA_OK;
}

bool op_put_resume(struct s3 *s3)
{
    struct gw_meta meta = {.checksum_kind = s3->body.checksum_kind};
    if (s3->early.status != CATENA_OK) {
        s3_fail_status(s3, s3->early.status);
        return true;
    }
    (void)text_format(meta.etag, sizeof meta.etag, "%s", s3->sink.md5_hex);
    (void)text_format(meta.checksum, sizeof meta.checksum, "%s", s3->body.checksum);
    sink_tell_sealed(&s3->sink, &meta);
    op_put_respond(s3, &meta, &s3->early.info);
    gw_meta_release(&meta);
    return true;
}

void op_put_object(struct s3 *s3)
{
    struct gw_meta meta;
    struct catena_info info = {0};
    struct write_conditions conditions = s3_write_conditions(s3);
    if (make_meta(s3, &meta) && (s3->is_append ? append_commit(s3, &meta, &info)
                                               : s3_commit(s3, &conditions, &meta, &info))) {
        op_put_respond(s3, &meta, &info);
        catena_info_release(&info);
    }
    gw_meta_release(&meta);
}
