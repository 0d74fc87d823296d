/* Streaming puts and gets, and the streams of parts. */
#include "client/io/objects/stream.h"

#include <string.h>

#include "base/contract.h"
#include "client/io/call.h"
#include "client/io/client.h"
#include "client/io/engine.h"
#include "client/io/objects/assembly.h"
#include "client/io/objects/download.h"
#include "client/io/objects/multipart.h"
#include "client/io/objects/upload.h"
#include "client/io/rights.h"
#include "client/io/status.h"
#include "client/io/target.h"

struct catena_put_stream {
    struct upload *upload;
    struct catena_client *client;
    struct assembly *assembly; /* NULL unless catena_stage() has made parts of the value */
    enum catena_status failed; /* a write failed: commit reports it and aborts */
    struct failure failure;
};

enum catena_status put_stream_open(struct catena_client *client, const struct catena_key *key,
                                   const struct catena_op_options *options, bool is_append,
                                   struct catena_put_stream **ret_stream)
{
    struct target target;
    if (ret_stream == NULL)
        return fail_text(CATENA_INVALID, "ret_stream must not be NULL");
    enum catena_status status =
        target_begin_put(client, key->bucket, key->key, key->key_length, options, true, &target);
    if (status != CATENA_OK)
        return status;
    target.is_append = is_append;
    struct catena_put_stream *stream = mem_calloc(1, sizeof *stream);
    stream->client = client;
    stream->upload = upload_new(client, &target);
    *ret_stream = stream;
    return succeed();
}

enum catena_status catena_put_stream_open(struct catena_client *client, const char *bucket,
                                          const void *key, size_t key_length,
                                          const struct catena_op_options *options,
                                          struct catena_put_stream **ret_stream)
{
    const struct catena_key name = {bucket, key, key_length};
    return put_stream_open(client, &name, options, false, ret_stream);
}

enum catena_status catena_multipart_part_open(struct catena_client *client, const char *bucket,
                                              const void *key, size_t key_length,
                                              struct catena_upload_id upload, uint32_t number,
                                              const struct catena_op_options *options,
                                              struct catena_put_stream **ret_stream)
{
    if (number == 0 || number > CATENA_PARTS_MAX)
        return fail_text(CATENA_INVALID, "part number %u; parts are numbered from 1 to %d", number,
                         CATENA_PARTS_MAX);
    enum catena_status status = multi_check(bucket, upload);
    if (status == CATENA_OK)
        status = part_check(bucket, options);
    if (status == CATENA_OK)
        status = catena_put_stream_open(client, bucket, key, key_length, options, ret_stream);
    if (status == CATENA_OK)
        upload_set_part((*ret_stream)->upload, upload, number);
    return status;
}

enum catena_status catena_put_stream_write(struct catena_put_stream *stream, const void *bytes,
                                           size_t length)
{
    if (stream == NULL || (bytes == NULL && length > 0))
        return fail_text(CATENA_INVALID, "the stream or the bytes are NULL");
    if (client_is_inherited(stream->client))
        return check_not_inherited(stream->client);
    if (stream->assembly != NULL)
        return fail_text(CATENA_INVALID, "the staged value is complete; commit or abort it");
    if (stream->failed == CATENA_OK) {
        stream->failed = upload_write(stream->upload, bytes, length);
        if (stream->failed == CATENA_OK)
            return succeed();
        failure_save(&stream->failure);
    }
    return fail_as(stream->failed, &stream->failure);
}

void catena_put_stream_cancel_if(struct catena_put_stream *stream,
                                 bool (*is_cancelled)(void *context), void *context)
{
    if (stream != NULL)
        upload_cancel_if(stream->upload, is_cancelled, context);
}

enum catena_status catena_put_stream_set_options(struct catena_put_stream *stream,
                                                 const struct catena_op_options *options)
{
    if (stream == NULL || options == NULL)
        return fail_text(CATENA_INVALID, "the stream or the options are NULL");
    if (client_is_inherited(stream->client))
        return check_not_inherited(stream->client);
    struct target *target = upload_target(stream->upload);
    enum catena_status status =
        target_check(target->bucket, target->key, target->key_length, options);
    if (status == CATENA_OK && upload_part(stream->upload) != 0)
        status = part_check(target->bucket, options);
    if (status != CATENA_OK)
        return status;
    target_set_options(target, options);
    return succeed();
}

void put_stream_begin_parts(struct catena_put_stream *stream, const char *label)
{
    stream->assembly = assembly_new(stream->client, upload_target(stream->upload), label);
}

enum catena_status put_stream_feed(struct catena_put_stream *stream, struct slice bytes)
{
    enum catena_status status = assembly_keep_alive(stream->assembly);
    return status == CATENA_OK ? upload_write(stream->upload, bytes.data, bytes.length) : status;
}

enum catena_status put_stream_end_part(struct catena_put_stream *stream,
                                       const struct catena_part *part)
{
    const struct catena_upload_id not_open = {0};
    struct cl_submit value = {0};
    upload_set_part(stream->upload, not_open, part->number); /* a part is never inline */
    enum catena_status status = upload_detach(stream->upload, &value);
    upload_set_part(stream->upload, not_open, 0);
    if (status == CATENA_OK) {
        assembly_add(stream->assembly, part, &value);
        upload_begin_next(stream->upload);
    }
    return status;
}

static enum catena_status complete_parts(struct catena_put_stream *stream, bool is_commit,
                                         struct catena_info *ret_info)
{
    const struct target *target = upload_target(stream->upload);
    struct wait wait;
    wait_init(&wait, stream->client);
    target_prepare(&wait, target, CL_OP_PUT);
    enum catena_status status = assembly_finish(stream->assembly, &wait.call.submit);
    if (status == CATENA_OK) {
        wait.call.submit.deadline_us = deadline_after(stream->client, target->options.timeout_ms);
        (void)wait_run(&wait);
        wait_give_info(&wait, ret_info);
        status = wait_status(&wait);
    }
    buf_unref(wait.call.submit.payload);
    wait_release(&wait);
    if (status == CATENA_CONDITION_FAILED && !is_commit)
        return status;
    /* With a token, the success may be that of an earlier request (D19). */
    bool is_used = status == CATENA_OK && id128_is_none(id_of_token(&target->options));
    assembly_free(stream->assembly, is_used ? ASSEMBLY_PUBLISHED : ASSEMBLY_UNUSED);
    upload_abort(stream->upload);
    return status;
}

/* commit: the stream ends in any case. */
static enum catena_status end_stream(struct catena_put_stream *stream, bool is_commit,
                                     struct catena_info *ret_info)
{
    if (stream == NULL)
        return fail_text(CATENA_INVALID, "the stream is NULL");
    if (ret_info != NULL)
        *ret_info = (struct catena_info){0};
    if (client_is_inherited(stream->client))
        return check_not_inherited(stream->client);
    enum catena_status status = stream->failed;
    if (status != CATENA_OK) {
        upload_abort(stream->upload);
        (void)fail_as(status, &stream->failure);
    } else if (stream->assembly != NULL) {
        status = complete_parts(stream, is_commit, ret_info);
    } else if (is_commit) {
        status = upload_commit(stream->upload, ret_info);
    } else {
        status = upload_publish(stream->upload, ret_info);
    }
    if (is_commit || status != CATENA_CONDITION_FAILED)
        mem_free(stream);
    return status;
}

enum catena_status catena_put_stream_publish(struct catena_put_stream *stream,
                                             struct catena_info *ret_info)
{
    return end_stream(stream, false, ret_info);
}

enum catena_status catena_put_stream_commit(struct catena_put_stream *stream,
                                            struct catena_info *ret_info)
{
    return end_stream(stream, true, ret_info);
}

const struct target *put_stream_target(struct catena_put_stream *stream,
                                       const struct catena_client *client)
{
    if (stream == NULL || stream->client != client || upload_part(stream->upload) != 0)
        return NULL;
    const struct target *target = upload_target(stream->upload);
    return target->is_append ? NULL : target;
}

enum catena_status put_stream_detach(struct catena_put_stream *stream, struct target *ret_target,
                                     struct cl_submit *put)
{
    if (stream->failed != CATENA_OK)
        return fail_as(stream->failed, &stream->failure);
    enum catena_status status = stream->assembly != NULL ? assembly_finish(stream->assembly, put)
                                                         : upload_detach(stream->upload, put);
    if (status == CATENA_OK) {
        assembly_free(stream->assembly, ASSEMBLY_HANDED_OVER);
        stream->assembly = NULL;
    }
    if (status == CATENA_OK && ret_target != NULL) {
        *ret_target = *upload_target(stream->upload);
        *upload_target(stream->upload) = (struct target){0};
    }
    return status;
}

void catena_put_stream_abort(struct catena_put_stream *stream)
{
    if (stream == NULL || client_is_inherited(stream->client))
        return;
    assembly_free(stream->assembly, ASSEMBLY_UNUSED);
    upload_abort(stream->upload);
    mem_free(stream);
}

struct catena_get_stream {
    struct download *download;
    struct catena_client *client;
};

struct slice get_stream_manifest(const struct catena_get_stream *stream)
{
    return download_manifest(stream->download);
}

struct catena_get_stream *get_stream_of(struct catena_client *client, struct download *download)
{
    struct catena_get_stream *stream = mem_alloc(sizeof *stream);
    *stream = (struct catena_get_stream){.download = download, .client = client};
    return stream;
}

struct catena_get_stream *get_stream_new(struct catena_client *client, const struct catena_key *key,
                                         uint32_t timeout_ms, const struct cl_result *object,
                                         struct buf *payload)
{
    struct target target;
    enum catena_status status =
        target_make(client, key->bucket, key->key, key->key_length, NULL, &target);
    PRE(status == CATENA_OK);
    target.options.timeout_ms = timeout_ms;
    struct download *download = download_new(client, &target, object, payload, 0, UINT64_MAX);
    download_use_no_slot(download);
    target_release(&target);
    return get_stream_of(client, download);
}

enum catena_status catena_get_stream_open(struct catena_client *client, const char *bucket,
                                          const void *key, size_t key_length, uint64_t offset,
                                          uint64_t length, const struct catena_op_options *options,
                                          struct catena_get_stream **ret_stream,
                                          struct catena_info *ret_info)
{
    const struct catena_key name = {bucket, key, key_length};
    struct download *download = NULL;
    if (ret_info != NULL)
        *ret_info = (struct catena_info){0};
    enum catena_status status =
        download_open(client, &name, offset, length, options, &download, ret_info);
    if (status == CATENA_OK)
        *ret_stream = get_stream_of(client, download);
    return status;
}

enum catena_status catena_get_stream_read(struct catena_get_stream *stream, void *bytes,
                                          size_t size, size_t *ret_length)
{
    if (stream == NULL || bytes == NULL || ret_length == NULL || size == 0)
        return fail_text(CATENA_INVALID, "the stream, the buffer or the length is missing");
    *ret_length = 0;
    if (client_is_inherited(stream->client))
        return check_not_inherited(stream->client);
    return download_read(stream->download, bytes, size, ret_length);
}

enum catena_status catena_get_stream_next(struct catena_get_stream *stream, size_t size,
                                          const void **ret_bytes, size_t *ret_length)
{
    if (stream == NULL || ret_bytes == NULL || ret_length == NULL || size == 0)
        return fail_text(CATENA_INVALID, "the stream, the place for the bytes or the size is "
                                         "missing");
    *ret_bytes = NULL;
    *ret_length = 0;
    if (client_is_inherited(stream->client))
        return check_not_inherited(stream->client);
    return download_next(stream->download, size, ret_bytes, ret_length);
}

enum catena_status catena_get_stream_seek(struct catena_get_stream *stream, uint64_t offset,
                                          uint64_t length)
{
    if (stream != NULL && client_is_inherited(stream->client))
        return check_not_inherited(stream->client);
    if (stream == NULL || !download_seek(stream->download, offset, length))
        return fail_text(CATENA_INVALID, "cannot seek: open the stream for the whole value first");
    return succeed();
}

bool catena_get_stream_is_ready(struct catena_get_stream *stream)
{
    return stream == NULL || client_is_inherited(stream->client) ||
           download_is_ready(stream->download);
}

bool catena_get_stream_pause(struct catena_get_stream *stream, size_t unread)
{
    return stream != NULL && !client_is_inherited(stream->client) &&
           download_pause(stream->download, unread);
}

void catena_get_stream_close(struct catena_get_stream *stream)
{
    if (stream == NULL || client_is_inherited(stream->client))
        return;
    download_free(stream->download);
    mem_free(stream);
}
