/* For rescue.sh, what the command line cannot do:
 *
 *   rescue_parts put BUCKET KEY     stores an object of three parts, all with metadata
 *   rescue_parts show BUCKET KEY    prints its metadata and parts */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/include/catena.h"

enum { PARTS = 3, LARGEST_BYTES = 1200000 };

static void must(enum catena_status status)
{
    if (status == CATENA_OK)
        return;
    (void)fprintf(stderr, "rescue_parts: %s\n", catena_error_text());
    exit(1);
}

static struct catena_op_options with_meta(const char *meta)
{
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.meta = meta;
    options.meta_length = strlen(meta);
    return options;
}

static void put(struct catena_client *client, const char *bucket, const char *key)
{
    static const size_t sizes[PARTS] = {LARGEST_BYTES, 0, 70};
    static const struct catena_part_choice choices[PARTS] = {
        {.number = 1}, {.number = 4}, {.number = 9}};
    static unsigned char bytes[LARGEST_BYTES];
    struct catena_upload_id upload;
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (unsigned char)(i % 251);
    must(catena_multipart_create(client, bucket, key, strlen(key), NULL, &upload));
    struct catena_op_options options = with_meta("of-a-part");
    for (size_t i = 0; i < PARTS; i++) {
        struct catena_put_stream *stream;
        must(catena_multipart_part_open(client, bucket, key, strlen(key), upload, choices[i].number,
                                        &options, &stream));
        must(catena_put_stream_write(stream, bytes, sizes[i]));
        must(catena_put_stream_commit(stream, NULL));
    }
    options = with_meta("of-the-object");
    must(catena_multipart_complete(client, bucket, key, strlen(key), upload, choices, PARTS,
                                   &options, NULL));
}

static void show(struct catena_client *client, const char *bucket, const char *key)
{
    struct catena_parts parts;
    struct catena_info info;
    must(catena_version_parts(client, bucket, key, strlen(key), NULL, &parts, &info));
    (void)printf("%.*s\n", (int)info.meta_length, (const char *)info.meta);
    for (const struct catena_part *part = parts.items; part < parts.items + parts.count; part++)
        (void)printf("%u %llu %llx %.*s\n", part->number, (unsigned long long)part->size,
                     (unsigned long long)part->checksum, (int)part->meta_length,
                     (const char *)part->meta);
    catena_parts_release(&parts);
    catena_info_release(&info);
}

int main(int argc, char **argv)
{
    struct catena_options options = CATENA_OPTIONS_INIT;
    struct catena_client *client;
    if (argc != 4)
        return 2;
    must(catena_open(&options, &client));
    (strcmp(argv[1], "put") == 0 ? put : show)(client, argv[2], argv[3]);
    catena_close(client);
    return 0;
}
