/* A value on its way into the cluster: an object, or a part of a multipart upload. An object of up
 * to GW_SMALL_BYTES stays in memory and becomes one put; beyond that, and for parts, it is staged
 * through a stream of the client library. Nothing is visible before sink_commit. */
#include "tools/gateway/object/sink.h"

#include <stdlib.h>

#include "base/buf.h"
#include "base/system/host.h"
#include "tools/gateway/object/conditional.h"
#include "tools/gateway/object/request_id.h"
#include "tools/gateway/text/encode.h"

struct sealing {
    struct seal_writer *writer;
    uint8_t key[SEAL_KEY_BYTES];
    struct sealed sealed;
};

void sink_begin(struct sink *sink, struct md5_pool *md5_pool, enum gw_checksum_kind kind,
                bool with_sha256)
{
    *sink = (struct sink){.checksum_kind = kind};
    sink->md5 = md5_stream_new(md5_pool, with_sha256);
    if (kind != GW_CHECKSUM_NONE)
        sink->checksum = gw_checksum_new(kind);
}

void sink_hash(struct sink *sink, struct slice bytes)
{
    md5_stream_update(sink->md5, bytes);
    if (sink->checksum != NULL)
        gw_checksum_update(sink->checksum, bytes);
    sink->length += bytes.length;
}

void sink_be_part(struct sink *sink, struct catena_upload_id upload, uint32_t number)
{
    sink->upload = upload;
    sink->part_number = number;
}

void sink_seal(struct sink *sink, const struct sealed *sealed, const uint8_t key[SEAL_KEY_BYTES])
{
    struct sealing *sealing = gw_zalloc(sizeof *sealing);
    uint8_t nonce[SEAL_NONCE_BYTES];
    random_fill(nonce, sizeof nonce);
    sealing->writer = seal_writer_new(key, nonce);
    sealing->sealed = *sealed;
    memcpy(sealing->key, key, sizeof sealing->key);
    sink->sealing = sealing;
}

static bool is_abandoned(void *exchange)
{
    return http_is_abandoned(exchange);
}

static enum catena_status open_stream(struct s3 *s3)
{
    struct sink *sink = &s3->sink;
    struct catena_client *client = s3->gateway->client;
    const struct gw_route *to = &s3->route;
    /* Any token tells the library that a full quota may not be the answer. The commit has the real
     * one. */
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.token_high = request_id_of(s3) != NULL ? 1 : 0;
    enum catena_status status;
    if (sink->is_record)
        status = catena_append_stream_open(client, to->bucket, to->key, to->key_length, NULL,
                                           &sink->stream);
    else if (sink->part_number == 0)
        status = catena_put_stream_open(client, to->bucket, to->key, to->key_length, &options,
                                        &sink->stream);
    else
        status =
            catena_multipart_part_open(client, to->bucket, to->key, to->key_length, sink->upload,
                                       sink->part_number, &options, &sink->stream);
    if (status == CATENA_OK)
        catena_put_stream_cancel_if(sink->stream, is_abandoned,
                                    s3->parent != NULL ? s3->parent->exchange : s3->exchange);
    if (status == CATENA_OK && sink->small_length > 0)
        status = catena_put_stream_write(sink->stream, sink->small, sink->small_length);
    free(sink->small);
    sink->small = NULL;
    sink->small_length = 0;
    sink->small_capacity = 0;
    sink->was_staged = true;
    return status;
}

/* A short value comes as one piece: then it gets just that much. */
static void keep_small(struct sink *sink, struct slice bytes)
{
    size_t wanted = sink->small_length + bytes.length;
    if (wanted > sink->small_capacity) {
        sink->small_capacity = sink->small == NULL ? wanted : GW_SMALL_BYTES;
        sink->small = mem_realloc(sink->small, sink->small_capacity);
    }
    memcpy(sink->small + sink->small_length, bytes.data, bytes.length);
    sink->small_length = wanted;
}

/* Whether the value belongs to a transaction that has committed before. */
static bool finds_repeat(struct s3 *s3)
{
    if (!s3->sink.is_repeat && s3->parent != NULL && s3->parent->is_repeat != NULL)
        s3->sink.is_repeat = s3->parent->is_repeat(s3->parent);
    return s3->sink.is_repeat;
}

static enum catena_status store(struct s3 *s3, struct slice bytes)
{
    struct sink *sink = &s3->sink;
    if (sink->stream == NULL && sink->small_length + bytes.length <= GW_SMALL_BYTES) {
        keep_small(sink, bytes);
        return CATENA_OK;
    }
    if (sink->is_repeat || (sink->stream == NULL && finds_repeat(s3)))
        return CATENA_OK;
    enum catena_status status = sink->stream == NULL ? open_stream(s3) : CATENA_OK;
    if (status == CATENA_OK)
        status = catena_put_stream_write(sink->stream, bytes.data, bytes.length);
    /* The first run may have committed, and filled the quota, while this one was uploading. */
    return status == CATENA_QUOTA && finds_repeat(s3) ? CATENA_OK : status;
}

enum catena_status sink_write(struct s3 *s3, struct slice bytes)
{
    struct slice sealed;
    sink_hash(&s3->sink, bytes);
    if (s3->sink.sealing == NULL)
        return store(s3, bytes);
    while (seal_write(s3->sink.sealing->writer, &bytes, &sealed)) {
        enum catena_status status = store(s3, sealed);
        if (status != CATENA_OK)
            return status;
    }
    return CATENA_OK;
}

/* The MD5 of a value that only the customer can read would tell others what it is: its ETag is one
 * that follows from it and the key. */
static void hide_digest(struct sink *sink)
{
    uint8_t digest[32];
    gw_hmac_sha256(slice_of(sink->sealing->key, SEAL_KEY_BYTES), slice_of(sink->md5_value, 16),
                   digest);
    memcpy(sink->md5_value, digest, 16);
    gw_hex_encode(sink->md5_value, 16, sink->md5_hex);
}

enum catena_status sink_end(struct s3 *s3)
{
    struct sealing *sealing = s3->sink.sealing;
    if (sealing == NULL)
        return CATENA_OK;
    sealed_add(&sealing->sealed, s3->sink.length);
    if (sealing->sealed.by == SEALED_BY_CUSTOMER)
        hide_digest(&s3->sink);
    return store(s3, seal_end(sealing->writer));
}

void sink_tell_sealed(const struct sink *sink, struct gw_meta *meta)
{
    if (sink->sealing != NULL)
        gw_meta_take_sealed(meta, &sink->sealing->sealed);
}

void sink_digest(struct sink *sink)
{
    md5_stream_final(sink->md5, sink->md5_value, sink->sha256);
    gw_hex_encode(sink->md5_value, 16, sink->md5_hex);
}

/* May be called again after a condition failed: what was staged stays. */
static enum catena_status publish(void *context, const struct catena_op_options *options,
                                  struct catena_info *ret_info)
{
    struct s3 *s3 = context;
    struct sink *sink = &s3->sink;
    const struct gw_route *to = &s3->route;
    if (sink->stream == NULL && sink->was_staged)
        return CATENA_INTERNAL; /* ended by an earlier attempt: nothing is left to publish */
    if (sink->stream == NULL && sink->is_record)
        return catena_append(s3->gateway->client, to->bucket, to->key, to->key_length, sink->small,
                             sink->small_length, options, NULL, ret_info);
    if (sink->stream == NULL)
        return catena_put(s3->gateway->client, to->bucket, to->key, to->key_length,
                          sink->small == NULL ? (const void *)"" : sink->small, sink->small_length,
                          options, ret_info);
    enum catena_status status = catena_put_stream_set_options(sink->stream, options);
    if (status != CATENA_OK)
        return status;
    status = catena_put_stream_publish(sink->stream, ret_info);
    if (status != CATENA_CONDITION_FAILED)
        sink->stream = NULL;
    return status;
}

enum s3_error sink_commit(struct s3 *s3, const struct write_conditions *conditions,
                          const struct gw_meta *meta, struct catena_info *ret_info,
                          enum catena_status *ret_status)
{
    struct write_attempt attempt = {.run = publish, .context = s3};
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    uint8_t blob[GW_META_BYTES_MAX];
    *ret_status = CATENA_OK;
    if (!gw_meta_encode(meta, blob, &options.meta_length))
        return S3_MetadataTooLarge;
    options.meta = blob;
    return write_conditionally(s3->gateway->client, s3->route.bucket, s3->route.key,
                               s3->route.key_length, conditions, &attempt, &options, ret_info,
                               ret_status);
}

enum catena_status sink_commit_part(struct s3 *s3, const struct catena_op_options *options,
                                    struct catena_info *ret_info)
{
    struct sink *sink = &s3->sink;
    enum catena_status status = CATENA_OK;
    if (sink->stream == NULL) /* an empty part, or a short one */
        status = open_stream(s3);
    if (status == CATENA_OK)
        status = catena_put_stream_set_options(sink->stream, options);
    if (status != CATENA_OK)
        return status;
    struct catena_put_stream *stream = sink->stream;
    sink->stream = NULL; /* the commit frees it, whatever comes */
    return catena_put_stream_commit(stream, ret_info);
}

enum catena_status sink_move_to(struct sink *sink, struct catena_transaction *transaction,
                                const struct gw_route *route)
{
    uint64_t length = sink->length;
    enum catena_status status =
        sink->stream != NULL
            ? catena_transaction_put_stream(transaction, sink->stream)
            : catena_transaction_put(transaction, route->bucket, route->key, route->key_length,
                                     sink->small == NULL ? (const void *)"" : sink->small,
                                     sink->small_length, NULL);
    sink->stream = NULL;
    sink_release(sink);
    sink->length = length;
    return status;
}

void sink_release(struct sink *sink)
{
    catena_put_stream_abort(sink->stream);
    md5_stream_free(sink->md5);
    gw_checksum_free(sink->checksum);
    free(sink->small);
    if (sink->sealing != NULL) {
        seal_writer_free(sink->sealing->writer);
        explicit_bzero(sink->sealing, sizeof *sink->sealing);
        free(sink->sealing);
    }
    *sink = (struct sink){0};
}
