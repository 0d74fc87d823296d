#include "client/io/rescue/rescue_value.h"

#include "base/hash.h"
#include "client/io/call.h"
#include "client/io/status.h"
#include "wire/manifest.h"
#include "wire/stripe.h"

/* Where bytes go: into a checksum, and into a stream if there is one. */
struct sink {
    struct catena_put_stream *stream;
    struct checksum_stream *sum;
    uint64_t size;
};

static enum catena_status corrupt(const struct rescue_value *value)
{
    return fail_text(CATENA_CORRUPT, "node %u: the value does not match its writer's checksum",
                     value->link->node);
}

static enum catena_status pour(struct sink *sink, struct slice bytes)
{
    if (bytes.length == 0)
        return CATENA_OK;
    checksum_stream_update(sink->sum, bytes);
    sink->size += bytes.length;
    return sink->stream == NULL ? CATENA_OK
                                : catena_put_stream_write(sink->stream, bytes.data, bytes.length);
}

/* From the fragments of `coded`, or (NULL) from the live chain. The caller releases the wait. */
static enum err fetch_chunk(const struct rescue_link *link, const struct wire_stub *stub,
                            const struct wire_coded_chunk *coded, struct wait *ret_wait)
{
    wait_init(ret_wait, link->client);
    ret_wait->call.submit = (struct cl_submit){.kind = CL_OP_CHUNK,
                                               .chain = link->copy.chain,
                                               .upload = stub->stripe.upload,
                                               .index = stub->stripe.index,
                                               .size = stub->size,
                                               .coded = coded,
                                               .deadline_us = deadline_after(link->client, 0)};
    return wait_run(ret_wait);
}

/* If the fragments are gone because the live chain has decoded the chunk or changed its shape, that
 * chain has the same bytes. Too few holders fail only this object, not the whole recovery. */
static enum catena_status read_coded(const struct rescue_value *value, struct wire_chunk_id id,
                                     const struct wire_coded_chunk *coded, struct sink *sink)
{
    struct wire_stub stub;
    struct wait fragments;
    struct wait live;
    enum catena_status status;
    if (!wire_stub_decode(coded->stub, id, &stub))
        return corrupt(value);
    if (fetch_chunk(value->link, &stub, coded, &fragments) == ERR_OK) {
        status = pour(sink, buf_slice(fragments.payload));
    } else if (fragments.err == ERR_CORRUPT || fragments.err == ERR_UNREACHABLE) {
        bool is_live = fetch_chunk(value->link, &stub, NULL, &live) == ERR_OK &&
                       live.result.checksum == stub.checksum;
        status = is_live ? pour(sink, buf_slice(live.payload))
                         : fail_text(CATENA_CORRUPT, "%s", fragments.text);
        wait_release(&live);
    } else {
        status = wait_status(&fragments);
    }
    wait_release(&fragments);
    return status;
}

static enum catena_status read_chunk(const struct rescue_value *value, struct wire_chunk_id id,
                                     struct sink *sink)
{
    const struct wire_rescue ask = {
        .step = WIRE_RESCUE_CHUNK, .upload = id.upload, .index = id.index, .knows_stubs = true};
    struct wire_message reply;
    enum catena_status status = rescue_link_ask(value->link, ask, &reply);
    if (status != CATENA_OK)
        return status;
    struct slice bytes = buf_slice(reply.payload);
    if (reply.u.rescued.coded_count > 0)
        status = read_coded(value, id, reply.u.rescued.coded, sink);
    else if (checksum_bytes(bytes) == reply.u.rescued.checksum)
        status = pour(sink, bytes);
    else
        status = corrupt(value);
    wire_message_release(&reply);
    return status;
}

static enum catena_status read_part(const struct rescue_value *value, const struct wire_part *part,
                                    struct sink *sink)
{
    enum catena_status status = pour(sink, part->tail);
    for (uint32_t i = 0; i < part->chunk_count && status == CATENA_OK; i++)
        status = read_chunk(value, (struct wire_chunk_id){part->upload, i}, sink);
    return status;
}

static bool has_sound_manifest(const struct rescue_value *value)
{
    const struct wire_lost_object *object = value->object;
    return checksum_bytes(value->payload) == object->checksum &&
           wire_manifest_check(value->payload, object->part_count, object->size) == ERR_OK;
}

/* The parts of an object that was appended to have no checksums but those of their chunks. */
static enum catena_status read_appended(const struct rescue_value *value, struct sink *sink)
{
    struct wire_manifest manifest = wire_manifest_of(value->payload);
    struct wire_part part;
    enum catena_status status = has_sound_manifest(value) ? CATENA_OK : corrupt(value);
    while (status == CATENA_OK && wire_manifest_next(&manifest, &part) == ERR_OK)
        status = read_part(value, &part, sink);
    return status == CATENA_OK && sink->size != value->object->size ? corrupt(value) : status;
}

/* Fills the stream with the part, or (NULL) with an appended object, and commits or aborts it. */
static enum catena_status write_stream(const struct rescue_value *value,
                                       const struct wire_part *part,
                                       struct catena_put_stream *stream)
{
    struct sink sink = {.stream = stream, .sum = checksum_stream_new()};
    enum catena_status status =
        part == NULL ? read_appended(value, &sink) : read_part(value, part, &sink);
    if (status == CATENA_OK && part != NULL &&
        (sink.size != part->size || checksum_stream_value(sink.sum) != part->checksum))
        status = corrupt(value);
    checksum_stream_free(sink.sum);
    if (status == CATENA_OK)
        return catena_put_stream_commit(stream, NULL);
    char why[CL_TEXT_BYTES];
    (void)text_format(why, sizeof why, "%s", catena_error_text());
    catena_put_stream_abort(stream);
    return fail_text(status, "%s", why);
}

static enum catena_status write_parts(const struct rescue_value *value,
                                      struct catena_upload_id upload,
                                      struct catena_part_choice *choices)
{
    struct slice key = value->object->key;
    struct wire_manifest manifest = wire_manifest_of(value->payload);
    struct wire_part part;
    enum catena_status status = CATENA_OK;
    while (status == CATENA_OK && wire_manifest_next(&manifest, &part) == ERR_OK) {
        struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
        struct catena_put_stream *stream;
        options.meta = part.meta.data;
        options.meta_length = part.meta.length;
        (choices++)->number = part.number;
        status = catena_multipart_part_open(value->link->client, value->bucket, key.data,
                                            key.length, upload, part.number, &options, &stream);
        if (status == CATENA_OK)
            status = write_stream(value, &part, stream);
    }
    return status;
}

static enum catena_status write_assembled(const struct rescue_value *value,
                                          const struct catena_op_options *options)
{
    struct catena_client *client = value->link->client;
    struct slice key = value->object->key;
    struct catena_upload_id upload;
    if (!has_sound_manifest(value))
        return corrupt(value);
    enum catena_status status =
        catena_multipart_create(client, value->bucket, key.data, key.length, NULL, &upload);
    if (status != CATENA_OK)
        return status;
    struct catena_part_choice *choices = mem_calloc(value->object->part_count, sizeof *choices);
    status = write_parts(value, upload, choices);
    if (status == CATENA_OK)
        status = catena_multipart_complete(client, value->bucket, key.data, key.length, upload,
                                           choices, value->object->part_count, options, NULL);
    mem_free(choices);
    if (status == CATENA_OK)
        return status;
    char why[CL_TEXT_BYTES];
    (void)text_format(why, sizeof why, "%s", catena_error_text());
    (void)catena_multipart_abort(client, value->bucket, key.data, key.length, upload);
    return fail_text(status, "%s", why);
}

static bool is_appended(const struct wire_lost_object *object)
{
    return object->part_count != 0 && wire_is_appended(object->multi);
}

enum catena_status rescue_value_write(const struct rescue_value *value,
                                      const struct catena_protection *protection)
{
    const struct wire_lost_object *object = value->object;
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.meta = object->meta.data;
    options.meta_length = object->meta.length;
    options.protection = protection;
    if (object->part_count != 0 && !is_appended(object))
        return write_assembled(value, &options);
    const struct wire_part whole = {.upload = object->upload,
                                    .chunk_count = object->chunk_count,
                                    .size = object->size,
                                    .checksum = object->checksum,
                                    .tail = value->payload};
    struct catena_put_stream *stream;
    enum catena_status status =
        catena_put_stream_open(value->link->client, value->bucket, object->key.data,
                               object->key.length, &options, &stream);
    return status == CATENA_OK ? write_stream(value, is_appended(object) ? NULL : &whole, stream)
                               : status;
}

/* The checksum of an assembled object is that of its manifest, which names other uploads. */
static enum catena_status compare_parts(const struct rescue_value *value, struct catena_version id,
                                        bool *ret_equal)
{
    struct slice key = value->object->key;
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    struct catena_parts parts;
    options.id = id;
    enum catena_status status = catena_version_parts(value->link->client, value->bucket, key.data,
                                                     key.length, &options, &parts, NULL);
    if (status != CATENA_OK)
        return status;
    struct wire_manifest manifest = wire_manifest_of(value->payload);
    struct wire_part part;
    size_t same = 0;
    while (same < parts.count && wire_manifest_next(&manifest, &part) == ERR_OK &&
           part.size == parts.items[same].size && part.checksum == parts.items[same].checksum)
        same++;
    *ret_equal = same == value->object->part_count;
    catena_parts_release(&parts);
    return CATENA_OK;
}

enum catena_status rescue_value_equals(const struct rescue_value *value, struct catena_version id,
                                       uint64_t checksum, uint32_t part_count, bool *ret_equal)
{
    const struct wire_lost_object *object = value->object;
    *ret_equal = false;
    if (part_count != (is_appended(object) ? 0 : object->part_count))
        return CATENA_OK;
    if (part_count != 0)
        return compare_parts(value, id, ret_equal);
    if (!is_appended(object)) {
        *ret_equal = checksum == object->checksum;
        return CATENA_OK;
    }
    struct sink sink = {.sum = checksum_stream_new()};
    enum catena_status status = read_appended(value, &sink);
    *ret_equal = status == CATENA_OK && checksum_stream_value(sink.sum) == checksum;
    checksum_stream_free(sink.sum);
    return status;
}
