#include "client/io/rescue/rescue_value.h"

#include "base/hash.h"
#include "client/io/call.h"
#include "client/io/status.h"
#include "wire/manifest.h"
#include "wire/stripe.h"

/* Gives the value chunk by chunk, as a source of catena_stage(). */
struct reader {
    const struct rescue_value *value;
    struct wire_manifest manifest;
    struct wire_part part; /* its tail and chunks are taken from it as they are given */
    bool is_in_part;
    uint32_t next_chunk;
    struct buf *chunk; /* the one that was given last */
    /* Of the part so far; of an appended object, of all parts. */
    struct checksum_stream *sum;
    uint64_t size;
};

static enum catena_status corrupt(const struct rescue_value *value)
{
    return fail_text(CATENA_CORRUPT, "node %u: the value does not match its writer's checksum",
                     value->link->node);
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
                                     const struct wire_coded_chunk *coded, struct buf **ret_chunk)
{
    struct wire_stub stub;
    struct wait fragments;
    struct wait live;
    enum catena_status status = CATENA_OK;
    if (!wire_stub_decode(coded->stub, id, &stub))
        return corrupt(value);
    if (fetch_chunk(value->link, &stub, coded, &fragments) == ERR_OK) {
        *ret_chunk = buf_ref(fragments.payload);
    } else if (fragments.err == ERR_CORRUPT || fragments.err == ERR_UNREACHABLE) {
        if (fetch_chunk(value->link, &stub, NULL, &live) == ERR_OK &&
            live.result.checksum == stub.checksum)
            *ret_chunk = buf_ref(live.payload);
        else
            status = fail_as(CATENA_CORRUPT, &fragments.failure);
        wait_release(&live);
    } else {
        status = wait_status(&fragments);
    }
    wait_release(&fragments);
    return status;
}

static enum catena_status read_chunk(const struct rescue_value *value, struct wire_chunk_id id,
                                     struct buf **ret_chunk)
{
    const struct wire_rescue ask = {
        .step = WIRE_RESCUE_CHUNK, .upload = id.upload, .index = id.index, .knows_stubs = true};
    struct wire_message reply;
    enum catena_status status = rescue_link_ask(value->link, ask, &reply);
    if (status != CATENA_OK)
        return status;
    struct slice bytes = buf_slice(reply.payload);
    if (reply.u.rescued.coded_count > 0)
        status = read_coded(value, id, reply.u.rescued.coded, ret_chunk);
    else if (checksum_bytes(bytes) == reply.u.rescued.checksum)
        *ret_chunk = buf_ref(reply.payload);
    else
        status = corrupt(value);
    wire_message_release(&reply);
    return status;
}

static bool is_appended(const struct wire_lost_object *object)
{
    return object->part_count != 0 && wire_is_appended(object->multi);
}

/* Release the reader in any case. */
static enum catena_status reader_init(struct reader *reader, const struct rescue_value *value)
{
    const struct wire_lost_object *object = value->object;
    *reader = (struct reader){.value = value, .sum = checksum_stream_new()};
    if (object->part_count == 0) {
        reader->is_in_part = true;
        reader->part = (struct wire_part){.upload = object->upload,
                                          .chunk_count = object->chunk_count,
                                          .size = object->size,
                                          .checksum = object->checksum,
                                          .tail = value->payload};
        return CATENA_OK;
    }
    reader->manifest = wire_manifest_of(value->payload);
    return checksum_bytes(value->payload) == object->checksum &&
                   wire_manifest_check(value->payload, object->part_count, object->size) == ERR_OK
               ? CATENA_OK
               : corrupt(value);
}

static void reader_release(struct reader *reader)
{
    buf_unref(reader->chunk);
    checksum_stream_free(reader->sum);
}

static enum catena_status end_part(struct reader *reader, struct catena_part *part)
{
    const struct wire_part *stored = &reader->part;
    if (reader->size != stored->size || checksum_stream_value(reader->sum) != stored->checksum)
        return corrupt(reader->value);
    part->number = stored->number;
    part->meta_length = stored->meta.length;
    if (stored->meta.length > 0)
        memcpy(part->meta, stored->meta.data, stored->meta.length);
    checksum_stream_free(reader->sum);
    reader->sum = checksum_stream_new();
    reader->size = 0;
    return CATENA_OK;
}

/* An appended object is read as one part. It has no checksums but those of its chunks. */
static enum catena_status read_value(void *context, struct catena_part *part,
                                     const void **ret_bytes, size_t *ret_length)
{
    struct reader *reader = context;
    const struct rescue_value *value = reader->value;
    struct slice bytes = {0};
    *ret_length = 0;
    while (bytes.length == 0) {
        if (!reader->is_in_part) {
            if (wire_manifest_next(&reader->manifest, &reader->part) != ERR_OK)
                return reader->size == value->object->size ? CATENA_OK : corrupt(value);
            reader->is_in_part = true;
            reader->next_chunk = 0;
        } else if (reader->part.tail.length > 0) {
            bytes = reader->part.tail;
            reader->part.tail = (struct slice){0};
        } else if (reader->next_chunk < reader->part.chunk_count) {
            const struct wire_chunk_id id = {reader->part.upload, reader->next_chunk++};
            buf_unref(reader->chunk);
            reader->chunk = NULL;
            enum catena_status status = read_chunk(value, id, &reader->chunk);
            if (status != CATENA_OK)
                return status;
            bytes = buf_slice(reader->chunk);
        } else {
            reader->is_in_part = false;
            if (!is_appended(value->object))
                return end_part(reader, part);
        }
    }
    checksum_stream_update(reader->sum, bytes);
    reader->size += bytes.length;
    *ret_bytes = bytes.data;
    *ret_length = bytes.length;
    return CATENA_OK;
}

enum catena_status rescue_value_write(const struct rescue_value *value,
                                      struct catena_op_options options,
                                      struct catena_info *ret_info)
{
    const struct wire_lost_object *object = value->object;
    const struct catena_key target = {value->bucket, object->key.data, object->key.length};
    struct catena_stage_source source = CATENA_STAGE_SOURCE_INIT;
    struct catena_put_stream *stream = NULL;
    struct reader reader;
    options.meta = object->meta.data;
    options.meta_length = object->meta.length;
    source.read = read_value;
    source.context = &reader;
    source.part_count = is_appended(object) ? 0 : object->part_count;
    source.label = "catena recover";
    enum catena_status status = reader_init(&reader, value);
    if (status == CATENA_OK)
        status = catena_stage(value->link->client, &source, &target, &options, &stream);
    reader_release(&reader);
    return status == CATENA_OK ? catena_put_stream_commit(stream, ret_info) : status;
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
    struct reader reader;
    struct catena_part unused;
    const void *bytes;
    enum catena_status status = reader_init(&reader, value);
    for (size_t length = 1; status == CATENA_OK && length > 0;)
        status = read_value(&reader, &unused, &bytes, &length);
    *ret_equal = status == CATENA_OK && checksum_stream_value(reader.sum) == checksum;
    reader_release(&reader);
    return status;
}
