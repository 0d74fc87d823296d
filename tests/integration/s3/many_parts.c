/* many_parts BUCKET KEY PARTS plain|sealed: stores an object whose part N has 100 + N % 200 bytes
 * of the value N % 251. S3 has a minimum size for parts, so it cannot make a small object like
 * this. A sealed one is encrypted under a master key of zeros. */
#include <stdio.h>
#include <stdlib.h>

#include "base/object_meta.h"
#include "client/include/catena.h"
#include "tools/shared/sealed_meta.h"

enum { PART_BYTES_MAX = 300 };

static const uint8_t zeros[SEAL_KEY_BYTES];
static struct catena_part_choice choices[CATENA_PARTS_MAX];

static void must(enum catena_status status)
{
    if (status == CATENA_OK)
        return;
    (void)fprintf(stderr, "many_parts: %s\n", catena_error_text());
    abort();
}

static void write_part(struct catena_put_stream *stream, struct slice plain, bool is_sealed)
{
    struct seal_writer *writer = seal_writer_new(zeros, zeros);
    struct slice stored = plain;
    if (is_sealed) {
        while (seal_write(writer, &plain, &stored))
            must(catena_put_stream_write(stream, stored.data, stored.length));
        stored = seal_end(writer);
    }
    must(catena_put_stream_write(stream, stored.data, stored.length));
    must(catena_put_stream_commit(stream, NULL));
    seal_writer_free(writer);
}

static size_t encode_meta(struct sealed *sealed, uint8_t meta[GW_META_BYTES_MAX])
{
    struct gw_record_writer writer;
    uint8_t record[SEALED_BYTES_MAX];
    seal_key_id(zeros, sealed->key_id);
    seal_wrap(zeros, zeros, sealed->wrapped);
    gw_records_begin(&writer, meta);
    gw_records_seal(&writer);
    gw_records_put(&writer, GW_RECORD_SEALED, slice_of(record, sealed_encode(sealed, record)),
                   (struct slice){0});
    return writer.length;
}

int main(int argc, char **argv)
{
    /* A gateway's metadata of an encrypted part (tools/gateway/s3/multipart.h). */
    static const uint8_t sealed_part[18] = {2};
    unsigned long count = argc == 5 ? strtoul(argv[3], NULL, 10) : 0;
    if (count == 0 || count > CATENA_PARTS_MAX)
        return 2;
    const char *bucket = argv[1];
    const char *key = argv[2];
    bool is_sealed = strcmp(argv[4], "sealed") == 0;
    struct catena_options options = CATENA_OPTIONS_INIT;
    struct catena_op_options op = CATENA_OP_OPTIONS_INIT;
    struct catena_client *client = NULL;
    struct catena_upload_id upload;
    struct sealed sealed = {.by = SEALED_BY_MASTER};
    options.knows_encrypted = true;
    op.meta = sealed_part;
    op.meta_length = is_sealed ? sizeof sealed_part : 0;
    must(catena_open(&options, &client));
    must(catena_multipart_create(client, bucket, key, strlen(key), NULL, &upload));
    for (uint32_t number = 1; number <= count; number++) {
        struct catena_put_stream *stream = NULL;
        uint8_t bytes[PART_BYTES_MAX];
        size_t size = 100 + (number % 200);
        memset(bytes, (int)(number % 251), size);
        must(catena_multipart_part_open(client, bucket, key, strlen(key), upload, number, &op,
                                        &stream));
        write_part(stream, slice_of(bytes, size), is_sealed);
        sealed_add(&sealed, size);
        choices[number - 1].number = number;
    }
    uint8_t meta[GW_META_BYTES_MAX];
    op.meta = meta;
    op.meta_length = is_sealed ? encode_meta(&sealed, meta) : 0;
    must(catena_multipart_complete(client, bucket, key, strlen(key), upload, choices, count, &op,
                                   NULL));
    catena_close(client);
    return 0;
}
