/* sealed_parts BUCKET KEY: stores an encrypted object with parts of 1, 2, ... 130 zero bytes, under
 * a master key of zeros. Its metadata cannot describe so many sizes. Through S3, which has a
 * minimum size for parts, such an object would take 650 MiB. */
#include <stdio.h>
#include <stdlib.h>

#include "base/object_meta.h"
#include "client/include/catena.h"
#include "tools/shared/sealed_meta.h"

enum { PARTS = SEALED_RUNS_MAX + 2 };

static const uint8_t zeros[PARTS];

static void must(enum catena_status status)
{
    if (status == CATENA_OK)
        return;
    (void)fprintf(stderr, "sealed_parts: %s\n", catena_error_text());
    exit(1);
}

static void write_part(struct catena_put_stream *stream, size_t size)
{
    struct seal_writer *writer = seal_writer_new(zeros, zeros);
    struct slice plain = slice_of(zeros, size);
    struct slice stored;
    while (seal_write(writer, &plain, &stored))
        must(catena_put_stream_write(stream, stored.data, stored.length));
    stored = seal_end(writer);
    must(catena_put_stream_write(stream, stored.data, stored.length));
    must(catena_put_stream_commit(stream, NULL));
    seal_writer_free(writer);
}

int main(int argc, char **argv)
{
    struct catena_options options = CATENA_OPTIONS_INIT;
    struct catena_op_options op = CATENA_OP_OPTIONS_INIT;
    struct catena_client *client = NULL;
    struct catena_upload_id upload;
    struct catena_part_choice choices[PARTS] = {0};
    struct sealed sealed = {.by = SEALED_BY_MASTER};
    struct gw_record_writer writer;
    uint8_t record[SEALED_BYTES_MAX];
    uint8_t meta[GW_META_BYTES_MAX];
    if (argc != 3)
        return 2;
    const char *bucket = argv[1];
    const char *key = argv[2];
    options.knows_encrypted = true;
    must(catena_open(&options, &client));
    must(catena_multipart_create(client, bucket, key, strlen(key), NULL, &upload));
    for (uint32_t number = 1; number <= PARTS; number++) {
        struct catena_put_stream *stream = NULL;
        must(catena_multipart_part_open(client, bucket, key, strlen(key), upload, number, NULL,
                                        &stream));
        write_part(stream, number);
        sealed_add(&sealed, number);
        choices[number - 1].number = number;
    }
    seal_key_id(zeros, sealed.key_id);
    seal_wrap(zeros, zeros, sealed.wrapped);
    gw_records_begin(&writer, meta);
    gw_records_seal(&writer);
    gw_records_put(&writer, GW_RECORD_SEALED, slice_of(record, sealed_encode(&sealed, record)),
                   (struct slice){0});
    op.meta = meta;
    op.meta_length = writer.length;
    must(catena_multipart_complete(client, bucket, key, strlen(key), upload, choices, PARTS, &op,
                                   NULL));
    catena_close(client);
    return 0;
}
