/* catena_object_copy. What the copy keeps follows S3's CopyObject. */
#include "base/sealed.h"
#include "client/io/client.h"
#include "client/io/objects/attributes.h"
#include "client/io/status.h"
#include "client/io/target.h"

/* Points `put` at the copy's metadata: the source's own, or what is written to `meta`. */
static enum catena_status make_meta(struct slice source, const struct catena_attributes *attributes,
                                    uint8_t *meta, struct catena_op_options *put)
{
    if (attributes == NULL && !gw_records_are_in(source)) {
        put->meta = source.data;
        put->meta_length = source.length;
        return CATENA_OK;
    }
    struct gw_record_writer writer;
    size_t offset = 0;
    unsigned kind;
    struct slice bytes;
    gw_records_begin(&writer, meta);
    while (gw_records_next(source, &offset, &kind, &bytes))
        if (kind == GW_RECORD_ETAG || kind == GW_RECORD_CHECKSUM || kind == GW_RECORD_PRIVATE ||
            (attributes == NULL && attributes_include(kind)))
            gw_records_put(&writer, kind, bytes, (struct slice){0});
    enum catena_status status =
        attributes == NULL ? CATENA_OK : attributes_write(&writer, attributes);
    put->meta = meta;
    put->meta_length = writer.length;
    return status;
}

static bool is_onto_itself(const struct catena_source *source, const char *bucket, struct slice key)
{
    return origin_is_none(origin_of(source->id)) && strcmp(source->bucket, bucket) == 0 &&
           slice_equal(slice_of(source->key, source->key_length), key);
}

enum catena_status catena_object_copy(struct catena_client *client,
                                      const struct catena_source *source, const char *bucket,
                                      const void *key, size_t key_length,
                                      const struct catena_attributes *attributes,
                                      const struct catena_op_options *options,
                                      struct catena_info *ret_info)
{
    if (ret_info != NULL)
        *ret_info = (struct catena_info){0};
    enum catena_status status = target_check(bucket, key, key_length, options);
    if (status != CATENA_OK)
        return status;
    struct catena_op_options put = options_whole(options);
    if (source == NULL || put.meta_length > 0)
        return fail_text(CATENA_INVALID, "%s: a copy needs a source, and takes no options.meta",
                         bucket);

    struct catena_op_options get = CATENA_OP_OPTIONS_INIT;
    struct catena_get_stream *from = NULL;
    struct catena_put_stream *to = NULL;
    struct catena_info info;
    uint8_t meta[GW_META_BYTES_MAX];
    get.timeout_ms = put.timeout_ms;
    get.id = source->id;
    status = catena_get_stream_open(client, source->bucket, source->key, source->key_length, 0,
                                    UINT64_MAX, &get, &from, &info);
    struct slice source_meta = slice_of(info.meta, info.meta_length);
    if (status == CATENA_OK && meta_is_sealed(source_meta))
        status = fail_text(CATENA_UNSUPPORTED, "%s/%.*s is encrypted; copy it through a gateway",
                           source->bucket, (int)source->key_length, (const char *)source->key);
    if (status == CATENA_OK)
        status = make_meta(source_meta, attributes, meta, &put);
    /* The bytes that are read here must not undo a write that comes meanwhile. */
    if (status == CATENA_OK && is_onto_itself(source, bucket, slice_of(key, key_length)) &&
        (put.condition == CATENA_ALWAYS || put.condition == CATENA_IF_EXISTS)) {
        put.condition = CATENA_IF_VERSION;
        put.version = info.version;
    }
    if (put.cause == CATENA_CAUSE_NONE)
        put.cause = CATENA_CAUSE_COPY;
    struct catena_stage_source whole = {
        .struct_size = sizeof whole, .stream = from, .info = &info, .joins_parts = true};
    if (status == CATENA_OK)
        status =
            catena_stage(client, &whole, &(struct catena_key){bucket, key, key_length}, &put, &to);
    if (status == CATENA_OK)
        status = catena_put_stream_commit(to, ret_info);
    catena_get_stream_close(from);
    catena_info_release(&info);
    return status;
}
