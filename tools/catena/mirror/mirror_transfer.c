#include "tools/catena/mirror/mirror_transfer.h"

#include <stdlib.h>

#include "base/hash.h"

enum { PIECE_BYTES = 1048576 };

/* The metadata of a mirror's open uploads. */
static const char upload_label[] = "catena mirror";

struct mirror_result mirror_pump(struct mirror_source *source, uint64_t size,
                                 struct catena_put_stream *stream, uint64_t *ret_checksum)
{
    struct mirror_result result = mirror_plainly(MIRROR_DONE);
    struct checksum_stream *sum = checksum_stream_new();
    size_t length = size < PIECE_BYTES ? (size_t)size : PIECE_BYTES;
    uint8_t *piece = cli_alloc(length);
    for (uint64_t left = size; left > 0 && result.outcome == MIRROR_DONE; left -= length) {
        length = left < length ? (size_t)left : length;
        result = mirror_source_read(source, piece, length);
        if (result.outcome != MIRROR_DONE)
            break;
        checksum_stream_update(sum, slice_of(piece, length));
        if (stream != NULL)
            result = mirror_result_of(catena_put_stream_write(stream, piece, length), "target");
    }
    *ret_checksum = checksum_stream_value(sum);
    checksum_stream_free(sum);
    free(piece);
    return result;
}

struct mirror_result mirror_send(struct mirror_source *source, uint64_t size,
                                 struct catena_put_stream *stream, struct catena_info *ret_info)
{
    uint64_t checksum = 0;
    struct mirror_result result = mirror_pump(source, size, stream, &checksum);
    if (result.outcome == MIRROR_DONE)
        return mirror_result_of(catena_put_stream_commit(stream, ret_info), "target");
    catena_put_stream_abort(stream);
    return result;
}

/* Those that a kill or an outage has left open. */
static void abort_earlier_uploads(const struct mirror_destination *to)
{
    struct catena_upload_list uploads = {0};
    (void)catena_multipart_list(to->client, to->bucket, to->key.data, to->key.length, NULL, 0,
                                (struct catena_upload_id){0}, NULL, 0, &uploads);
    for (size_t i = 0; i < uploads.count; i++) {
        const struct catena_upload_item *item = &uploads.items[i];
        if (item->key_length == to->key.length &&
            slice_equal(slice_of(item->meta, item->meta_length), slice_of_text(upload_label)))
            (void)catena_multipart_abort(to->client, to->bucket, item->key, item->key_length,
                                         item->upload);
    }
    catena_upload_list_release(&uploads);
}

static struct mirror_result send_part(struct mirror_source *source,
                                      const struct mirror_destination *to,
                                      struct catena_upload_id upload,
                                      const struct catena_part *part,
                                      struct catena_part_choice *ret_choice)
{
    struct catena_put_stream *stream = NULL;
    struct catena_info info = {0};
    struct catena_op_options op = CATENA_OP_OPTIONS_INIT;
    op.meta = part->meta;
    op.meta_length = part->meta_length;
    enum catena_status status = catena_multipart_part_open(
        to->client, to->bucket, to->key.data, to->key.length, upload, part->number, &op, &stream);
    if (status != CATENA_OK)
        return mirror_result_of(status, "target");
    struct mirror_result result = mirror_send(source, part->size, stream, &info);
    *ret_choice = (struct catena_part_choice){part->number, info.version};
    catena_info_release(&info);
    return result;
}

static struct mirror_result send_parts(struct mirror_source *source,
                                       const struct catena_parts *parts,
                                       const struct mirror_destination *to,
                                       const struct catena_op_options *op,
                                       struct catena_info *ret_info)
{
    struct catena_upload_id upload;
    struct catena_op_options create = CATENA_OP_OPTIONS_INIT;
    create.meta = upload_label;
    create.meta_length = strlen(upload_label);
    abort_earlier_uploads(to);
    struct mirror_result result =
        mirror_result_of(catena_multipart_create(to->client, to->bucket, to->key.data,
                                                 to->key.length, &create, &upload),
                         "target");
    if (result.outcome != MIRROR_DONE)
        return result;
    struct catena_part_choice *choices = cli_alloc(parts->count * sizeof *choices);
    for (size_t i = 0; i < parts->count && result.outcome == MIRROR_DONE; i++)
        result = send_part(source, to, upload, &parts->items[i], &choices[i]);
    if (result.outcome == MIRROR_DONE)
        result = mirror_result_of(catena_multipart_complete(to->client, to->bucket, to->key.data,
                                                            to->key.length, upload, choices,
                                                            parts->count, op, ret_info),
                                  "target");
    if (result.outcome != MIRROR_DONE)
        (void)catena_multipart_abort(to->client, to->bucket, to->key.data, to->key.length, upload);
    free(choices);
    return result;
}

static struct mirror_result read_parts(const struct mirror_source *source,
                                       struct catena_parts *ret_parts)
{
    struct catena_info info = {0};
    struct catena_op_options op = CATENA_OP_OPTIONS_INIT;
    op.id = source->id;
    enum catena_status status =
        catena_version_parts(source->client, source->bucket, source->key.data, source->key.length,
                             &op, ret_parts, &info);
    bool is_replaced =
        status == CATENA_OK && mirror_value_print(&info) != mirror_value_print(&source->info);
    catena_info_release(&info);
    return is_replaced ? mirror_plainly(MIRROR_RACED) : mirror_result_of(status, "source");
}

struct mirror_result mirror_transfer(struct mirror_source *source,
                                     const struct mirror_destination *to,
                                     const struct catena_op_options *op,
                                     struct catena_info *ret_info)
{
    if (source->info.part_count == 0 || catena_info_is_appended(&source->info)) {
        struct catena_put_stream *stream = NULL;
        enum catena_status status = catena_put_stream_open(to->client, to->bucket, to->key.data,
                                                           to->key.length, op, &stream);
        return status == CATENA_OK ? mirror_send(source, source->size, stream, ret_info)
                                   : mirror_result_of(status, "target");
    }
    struct catena_parts parts = {0};
    struct mirror_result result = read_parts(source, &parts);
    if (result.outcome == MIRROR_DONE)
        result = send_parts(source, &parts, to, op, ret_info);
    catena_parts_release(&parts);
    return result;
}
