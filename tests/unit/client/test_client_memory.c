/* Many streams share the memory of one client, and each goes on. */
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "client/include/catena.h"
#include "client/io/memory.h"
#include "fake_cluster.h"
#include "tests/unit/base/suite.h"

enum { MIB = 1 << 20, STREAMS = 24, SIZE = 3 * MIB + 12345 };

static struct fake_cluster *cluster;

static struct catena_client *open_client(uint64_t memory_bytes, size_t struct_size)
{
    struct catena_client *client = NULL;
    struct catena_options options = CATENA_OPTIONS_INIT;
    if (cluster == NULL)
        cluster = fake_cluster_new();
    options.masters = fake_cluster_address(cluster);
    options.memory_bytes = memory_bytes;
    options.struct_size = struct_size;
    ck_assert_msg(catena_open(&options, &client) == CATENA_OK, "%s", catena_error_text());
    (void)catena_bucket_create(client, "photos"); /* there may be one */
    return client;
}

static void close_client(struct catena_client *client)
{
    catena_close(client);
    fake_cluster_free(cluster);
    cluster = NULL;
}

static uint8_t *pattern(void)
{
    uint8_t *bytes = malloc(SIZE);
    for (uint32_t i = 0; i < SIZE; i++)
        bytes[i] = (uint8_t)((i * 2654435761u) >> 24);
    return bytes;
}

START_TEST(chunks_of_any_number_of_uploads_fit)
{
    struct memory memory;
    memory_init(&memory, 512 * (uint64_t)MIB);
    uint64_t all = 0;
    memory_note_pace(&memory, 1000 * (uint64_t)MIB, 1000000, false);
    ck_assert_uint_eq(memory_chunk_bytes(&memory), MIB);
    for (; memory.uploads < 2048; memory.uploads++)
        all += memory_chunk_bytes(&memory);
    ck_assert_uint_le(2 * all, memory.limit); /* one is filled while one is under way */
    memory_init(&memory, 0);
    memory.uploads = 7;
    ck_assert_uint_eq(memory_chunk_bytes(&memory), MIB);
    memory.uploads = 100000;
    ck_assert_uint_eq(memory_chunk_bytes(&memory), MIB / 4);
    ck_assert(memory_may_download(&memory, MIB, 1000 * (uint64_t)MIB));
    ck_assert(!memory_is_short(&memory));
}
END_TEST

static void store_a_mebibyte_a_second(struct memory *memory, bool is_link_full)
{
    for (int i = 0; i < 20; i++)
        memory_note_pace(memory, MIB, 1000000, is_link_full);
}

START_TEST(chunks_shrink_on_a_full_link_only)
{
    struct memory memory;
    memory_init(&memory, 0);
    memory.uploads = 3;
    store_a_mebibyte_a_second(&memory, false); /* a slow disk */
    ck_assert_uint_eq(memory_chunk_bytes(&memory), MIB);
    store_a_mebibyte_a_second(&memory, true);
    ck_assert_uint_eq(memory_chunk_bytes(&memory), MIB / 8);
    memory_note_pace(&memory, MIB, 10000, false);
    ck_assert_uint_eq(memory_chunk_bytes(&memory), MIB);
}
END_TEST

START_TEST(a_slow_disk_gets_large_chunks_as_far_as_memory_allows)
{
    struct memory memory;
    memory_init(&memory, 512 * (uint64_t)MIB);
    store_a_mebibyte_a_second(&memory, false);
    memory.round_bytes = 64 * (uint64_t)MIB;
    memory.uploads = 20;
    ck_assert_uint_eq(memory_chunk_bytes(&memory), MIB);
    struct memory behind_link = memory;
    store_a_mebibyte_a_second(&behind_link, true);
    ck_assert_uint_eq(memory_chunk_bytes(&behind_link), MIB / 8);
    memory.round_bytes = 4 * (uint64_t)MIB; /* a disk that crawls */
    ck_assert_uint_eq(memory_chunk_bytes(&memory), MIB / 4);
    memory.limit = 64 * (uint64_t)MIB;
    ck_assert_uint_eq(memory_chunk_bytes(&memory), MIB / 8);
}
END_TEST

START_TEST(programs_of_the_first_release_open)
{
    close_client(open_client(0, offsetof(struct catena_options, memory_bytes)));
}
END_TEST

/* By one thread in turns: whoever waited for the others' memory would wait for ever. */
START_TEST(many_streams_of_one_thread_go_on_in_little_memory)
{
    struct catena_client *client = open_client(4 * MIB, sizeof(struct catena_options));
    struct catena_put_stream *streams[STREAMS];
    uint8_t *bytes = pattern();
    for (int i = 0; i < STREAMS; i++)
        ck_assert_int_eq(catena_put_stream_open(client, "photos", &(char){(char)('a' + i)}, 1, NULL,
                                                &streams[i]),
                         CATENA_OK);
    for (size_t at = 0; at < SIZE; at += 200000)
        for (int i = 0; i < STREAMS; i++)
            ck_assert_int_eq(catena_put_stream_write(streams[i], bytes + at,
                                                     at + 200000 < SIZE ? 200000 : SIZE - at),
                             CATENA_OK);
    for (int i = 0; i < STREAMS; i++)
        ck_assert_msg(catena_put_stream_commit(streams[i], NULL) == CATENA_OK, "%s",
                      catena_error_text());
    for (int i = 0; i < STREAMS; i++) {
        void *value = NULL;
        size_t length = 0;
        ck_assert_int_eq(
            catena_get(client, "photos", &(char){(char)('a' + i)}, 1, NULL, &value, &length, NULL),
            CATENA_OK);
        ck_assert_uint_eq(length, SIZE);
        ck_assert(memcmp(value, bytes, SIZE) == 0);
        free(value);
    }
    free(bytes);
    close_client(client);
}
END_TEST

START_TEST(a_reader_that_paused_gets_the_same_bytes)
{
    struct catena_client *client = open_client(0, sizeof(struct catena_options));
    struct catena_get_stream *stream = NULL;
    uint8_t *bytes = pattern();
    const void *lent = NULL;
    size_t got = 1;
    unsigned pauses = 0;
    ck_assert_int_eq(catena_put(client, "photos", "film", 4, bytes, SIZE, NULL, NULL), CATENA_OK);
    catena_close(client);
    client = open_client(2 * MIB, sizeof(struct catena_options));
    ck_assert_int_eq(
        catena_get_stream_open(client, "photos", "film", 4, 0, UINT64_MAX, NULL, &stream, NULL),
        CATENA_OK);
    size_t at = 0;
    for (unsigned i = 0; got > 0; i++) {
        ck_assert_msg(catena_get_stream_next(stream, 150000, &lent, &got) == CATENA_OK, "%s",
                      catena_error_text());
        ck_assert(got == 0 || memcmp(lent, bytes + at, got) == 0);
        at += got;
        size_t unread = i % 3 == 0 ? 0 : got / (i % 3);
        if (i % 2 == 0 && catena_get_stream_pause(stream, unread)) {
            at -= unread;
            pauses++;
        }
    }
    ck_assert_uint_eq(at, SIZE); /* and the checksum of the whole was right */
    ck_assert_uint_gt(pauses, 5);
    catena_get_stream_close(stream);
    free(bytes);
    close_client(client);
}
END_TEST

START_TEST(a_reader_seeks_within_the_version_that_it_opened)
{
    static const size_t offsets[] = {SIZE - 7, 0, MIB - 1, 5, SIZE, SIZE / 2};
    struct catena_client *client = open_client(0, sizeof(struct catena_options));
    struct catena_get_stream *whole = NULL;
    struct catena_get_stream *part = NULL;
    uint8_t *bytes = pattern();
    ck_assert_int_eq(catena_put(client, "photos", "film", 4, bytes, SIZE, NULL, NULL), CATENA_OK);
    ck_assert_int_eq(
        catena_get_stream_open(client, "photos", "film", 4, 0, UINT64_MAX, NULL, &whole, NULL),
        CATENA_OK);
    ck_assert_int_eq(catena_get_stream_open(client, "photos", "film", 4, 1, 9, NULL, &part, NULL),
                     CATENA_OK);
    ck_assert_int_eq(catena_get_stream_seek(part, 0, 1), CATENA_INVALID);
    for (size_t i = 0; i < sizeof offsets / sizeof *offsets; i++) {
        const void *lent = NULL;
        size_t at = offsets[i];
        size_t end = at + MIB < SIZE ? at + MIB : SIZE;
        ck_assert_int_eq(catena_get_stream_seek(whole, 3, UINT64_MAX), CATENA_OK);
        ck_assert_int_eq(catena_get_stream_next(whole, 1, &lent, &(size_t){0}), CATENA_OK);
        ck_assert_int_eq(catena_get_stream_seek(whole, at, MIB), CATENA_OK);
        for (size_t got = 1; got > 0; at += got) {
            ck_assert_int_eq(catena_get_stream_next(whole, SIZE, &lent, &got), CATENA_OK);
            ck_assert(got == 0 || memcmp(lent, bytes + at, got) == 0);
        }
        ck_assert_uint_eq(at, end);
    }
    catena_get_stream_close(part);
    catena_get_stream_close(whole);
    free(bytes);
    close_client(client);
}
END_TEST

SUITE_MAIN("client_memory", chunks_shrink_on_a_full_link_only,
           a_slow_disk_gets_large_chunks_as_far_as_memory_allows,
           chunks_of_any_number_of_uploads_fit, programs_of_the_first_release_open,
           many_streams_of_one_thread_go_on_in_little_memory,
           a_reader_that_paused_gets_the_same_bytes,
           a_reader_seeks_within_the_version_that_it_opened)
