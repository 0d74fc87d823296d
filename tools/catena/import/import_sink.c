#include "tools/catena/import/import_sink.h"

#include <stdlib.h>
#include <sys/random.h>

enum { SMALL_BYTES = 65536 }; /* such values are put in one message */

static void fill_random(uint8_t *bytes, size_t length)
{
    if (getrandom(bytes, length, 0) != (ssize_t)length)
        abort(); /* requests of up to 256 bytes do not fail */
}

enum import_result import_sink_open(struct import_sink *sink)
{
    struct import_worker *worker = sink->worker;
    const struct import_bucket *bucket = worker->bucket;
    if (sink->encrypts) {
        const uint8_t *master_key = key_ring_key(bucket->import->ring, 0);
        fill_random(sink->data_key, sizeof sink->data_key);
        sink->sealed.by = SEALED_BY_MASTER;
        seal_key_id(master_key, sink->sealed.key_id);
        seal_wrap(master_key, sink->data_key, sink->sealed.wrapped);
    }
    if (sink->part_count == 0)
        return IMPORT_OK;
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.meta = bucket->id_prefix; /* for import_sink_abort_leftovers() */
    options.meta_length = strlen(bucket->id_prefix);
    sink->parts = cli_alloc(sink->part_count * sizeof *sink->parts);
    enum catena_status status =
        catena_multipart_create(import_client(worker), bucket->name, worker->key.data,
                                worker->key.length, &options, &sink->upload);
    sink->has_upload = status == CATENA_OK;
    return import_status(worker, status);
}

enum import_result import_sink_begin_part(struct import_sink *sink, uint64_t size)
{
    struct import_worker *worker = sink->worker;
    enum catena_status status = CATENA_OK;
    if (sink->encrypts) {
        uint8_t nonce[SEAL_NONCE_BYTES];
        fill_random(nonce, sizeof nonce);
        seal_writer_free(sink->writer);
        sink->writer = seal_writer_new(sink->data_key, nonce);
        sealed_add(&sink->sealed, size);
    }
    if (sink->has_upload)
        status = catena_multipart_part_open(import_client(worker), worker->bucket->name,
                                            worker->key.data, worker->key.length, sink->upload,
                                            sink->parts_done + 1, NULL, &sink->stream);
    else if (size > SMALL_BYTES)
        status = catena_put_stream_open(import_client(worker), worker->bucket->name,
                                        worker->key.data, worker->key.length, NULL, &sink->stream);
    return import_status(worker, status);
}

static enum import_result store(struct import_sink *sink, struct slice bytes)
{
    if (sink->stream != NULL)
        return import_status(sink->worker,
                             catena_put_stream_write(sink->stream, bytes.data, bytes.length));
    text_append_bytes(&sink->small, bytes);
    return IMPORT_OK;
}

enum import_result import_sink_write(struct import_sink *sink, struct slice bytes)
{
    enum import_result result = IMPORT_OK;
    struct slice sealed;
    if (!sink->encrypts)
        return store(sink, bytes);
    while (result == IMPORT_OK && seal_write(sink->writer, &bytes, &sealed))
        result = store(sink, sealed);
    return result;
}

static enum catena_status commit(struct import_sink *sink, const struct catena_op_options *options,
                                 struct catena_info *ret_info)
{
    enum catena_status status = catena_put_stream_set_options(sink->stream, options);
    if (status != CATENA_OK)
        return status;
    status = catena_put_stream_commit(sink->stream, ret_info);
    sink->stream = NULL;
    return status;
}

enum import_result import_sink_end_part(struct import_sink *sink, struct gw_part part)
{
    enum import_result result = sink->encrypts ? store(sink, seal_end(sink->writer)) : IMPORT_OK;
    if (result != IMPORT_OK || !sink->has_upload)
        return result;
    uint8_t blob[GW_PART_BLOB_MAX];
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    struct catena_info info = {0};
    part.is_sealed = sink->encrypts;
    options.meta = blob;
    options.meta_length = gw_part_encode(&part, blob);
    result = import_status(sink->worker, commit(sink, &options, &info));
    sink->parts[sink->parts_done] = (struct catena_part_choice){sink->parts_done + 1, info.version};
    sink->parts_done++;
    catena_info_release(&info);
    return result;
}

enum import_result import_sink_publish(struct import_sink *sink,
                                       const struct catena_op_options *options,
                                       struct catena_info *ret_info)
{
    struct import_worker *worker = sink->worker;
    enum catena_status status = CATENA_OK;
    if (sink->has_upload) {
        status = catena_multipart_complete(import_client(worker), worker->bucket->name,
                                           worker->key.data, worker->key.length, sink->upload,
                                           sink->parts, sink->parts_done, options, ret_info);
        sink->has_upload = status != CATENA_OK;
    } else if (sink->stream != NULL) {
        status = commit(sink, options, ret_info);
    } else {
        status = catena_put(import_client(worker), worker->bucket->name, worker->key.data,
                            worker->key.length, text_cstr(&sink->small), sink->small.length,
                            options, ret_info);
    }
    return import_status(worker, status);
}

void import_sink_release(struct import_sink *sink)
{
    const struct import_worker *worker = sink->worker;
    catena_put_stream_abort(sink->stream);
    if (sink->has_upload) /* if this fails, the next run does it */
        (void)catena_multipart_abort(import_client(worker), worker->bucket->name, worker->key.data,
                                     worker->key.length, sink->upload);
    seal_writer_free(sink->writer);
    explicit_bzero(sink->data_key, sizeof sink->data_key);
    text_release(&sink->small);
    free(sink->parts);
}

enum import_result import_sink_abort_leftovers(struct import_worker *worker)
{
    const struct import_bucket *bucket = worker->bucket;
    struct catena_upload_list page = {0};
    enum catena_status status = CATENA_OK;
    do {
        struct catena_upload_list next = {0};
        struct catena_upload_item last =
            page.count > 0 ? page.items[page.count - 1] : (struct catena_upload_item){0};
        status = catena_multipart_list(import_client(worker), bucket->name, bucket->below.data,
                                       bucket->below.length, last.key, last.key_length, last.upload,
                                       NULL, 0, &next);
        catena_upload_list_release(&page);
        page = next;
        for (size_t i = 0; i < page.count && status == CATENA_OK; i++) {
            const struct catena_upload_item *item = &page.items[i];
            if (slice_equal(slice_of(item->meta, item->meta_length),
                            slice_of_text(bucket->id_prefix)))
                status = catena_multipart_abort(import_client(worker), bucket->name, item->key,
                                                item->key_length, item->upload);
            if (status == CATENA_NO_UPLOAD)
                status = CATENA_OK;
        }
    } while (status == CATENA_OK && page.truncated);
    catena_upload_list_release(&page);
    return import_status(worker, status);
}
