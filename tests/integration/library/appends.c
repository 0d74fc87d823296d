/* Appends, and every way to read what they have made. */
#include "tests/integration/library/harness.h"

enum { MODEL_BYTES = 3 << 20, RECORD_BYTES_MAX = 70000 };

static uint8_t model[MODEL_BYTES];

static void fill(uint8_t *bytes, size_t length, uint32_t seed)
{
    for (size_t i = 0; i < length; i++) {
        seed = seed * 1664525u + 1013904223u;
        bytes[i] = (uint8_t)(seed >> 24);
    }
}

static void expect_range(struct scene *scene, const char *key, size_t offset, size_t size)
{
    void *value;
    size_t length;
    OK(catena_get_range(AT(scene, key), offset, UINT64_MAX, NULL, &value, &length, NULL));
    CHECK(length == size - offset && memcmp(value, model + offset, length) == 0);
    free(value);
}

static void got_model(void *context, const struct catena_result *result)
{
    CHECK(result->status == CATENA_OK && memcmp(result->value, model, result->value_length) == 0);
    *(atomic_size_t *)context = result->value_length;
}

/* With so little memory a pause gives back what the stream holds. */
static void expect_stream_with_pauses(struct scene *scene, size_t offset, size_t size)
{
    struct catena_options options = CATENA_OPTIONS_INIT;
    options.masters = scene->cluster->masters;
    options.memory_bytes = 40000;
    struct catena_client *client;
    struct catena_get_stream *stream;
    unsigned pauses = 0;
    OK(catena_open(&options, &client));
    OK(catena_get_stream_open(client, scene->bucket, "log", 3, offset, UINT64_MAX, NULL, &stream,
                              NULL));
    for (unsigned i = 0; offset < size; i++) {
        const void *bytes;
        size_t length;
        (void)catena_get_stream_is_ready(stream);
        OK(catena_get_stream_next(stream, 9000, &bytes, &length));
        CHECK(length > 0 && memcmp(bytes, model + offset, length) == 0);
        bool is_paused = i % 2 == 0 && catena_get_stream_pause(stream, length);
        pauses += is_paused;
        offset += is_paused ? 0 : length;
    }
    CHECK(pauses > 0);
    catena_get_stream_close(stream);
    catena_close(client);
}

static void records_of_any_size_are_read_back(struct scene *scene)
{
    static const size_t lengths[] = {1, 16382, 1, 1, 65536, 65537, 7, 1500000, 16384, 40000, 3};
    size_t size = 0;
    struct catena_info info;
    fill(model, sizeof model, 1);
    for (size_t i = 0; i < sizeof lengths / sizeof *lengths; i++) {
        uint64_t offset;
        OK(catena_append(AT(scene, "log"), model + size, lengths[i], NULL, &offset, &info));
        CHECK(offset == size && info.size == size + lengths[i]);
        CHECK(catena_info_id(&info, NULL).epoch == 0);
        catena_info_release(&info);
        size += lengths[i];
        expect_range(scene, "log", 0, size);
        expect_range(scene, "log", offset, size);
        expect_range(scene, "log", size, size);
    }
    atomic_size_t got = 0;
    OK(catena_get_async(AT(scene, "log"), NULL, got_model, &got));
    EVENTUALLY(got == size);
    expect_stream_with_pauses(scene, size - 50000, size);
}

static void put_in_one_part(struct scene *scene, const char *key, size_t size)
{
    struct catena_upload_id upload;
    struct catena_put_stream *stream;
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.meta = "digest";
    options.meta_length = 6;
    OK(catena_multipart_create(AT(scene, key), NULL, &upload));
    OK(catena_multipart_part_open(AT(scene, key), upload, 7, &options, &stream));
    OK(catena_put_stream_write(stream, model, size));
    OK(catena_put_stream_commit(stream, NULL));
    OK(catena_multipart_complete(AT(scene, key), upload, &(struct catena_part_choice){.number = 7},
                                 1, NULL, NULL));
}

static bool is_appended(struct scene *scene, const char *key)
{
    struct catena_info info;
    OK(catena_stat(AT(scene, key), NULL, &info));
    bool is = catena_info_is_appended(&info);
    catena_info_release(&info);
    return is;
}

static void any_object_can_grow(struct scene *scene)
{
    static const size_t sizes[] = {0, 100, 65536, 200000, 5000};
    fill(model, sizeof model, 2);
    for (size_t i = 0; i < 5; i++) {
        struct catena_put_stream *stream;
        struct catena_info info;
        if (i < 4)
            OK(catena_put(AT(scene, "o"), model, sizes[i], NULL, NULL));
        else
            put_in_one_part(scene, "o", sizes[i]);
        CHECK(!is_appended(scene, "o"));
        OK(catena_append_stream_open(AT(scene, "o"), NULL, &stream));
        OK(catena_put_stream_write(stream, model + sizes[i], 20000));
        OK(catena_put_stream_set_options(stream,
                                         &(struct catena_op_options)CATENA_OP_OPTIONS_INIT));
        OK(catena_put_stream_commit(stream, &info));
        CHECK(info.size == sizes[i] + 20000 && is_appended(scene, "o"));
        expect_range(scene, "o", 0, info.size);
        catena_info_release(&info);
    }
}

static void appends_take_tokens_and_conditions(struct scene *scene)
{
    struct catena_op_options once = CATENA_OP_OPTIONS_INIT, first = CATENA_OP_OPTIONS_INIT;
    once.token_low = 77;
    first.condition = CATENA_IF_ABSENT;
    OK(catena_append(AT(scene, "log"), model, 5, &first, NULL, NULL));
    FAILS(CATENA_CONDITION_FAILED, "append to",
          catena_append(AT(scene, "log"), model, 5, &first, NULL, NULL));
    for (unsigned i = 0; i < 2; i++) {
        uint64_t offset;
        OK(catena_append(scene->clients[i], scene->bucket, "log", 3, model + 5, 3, &once, &offset,
                         NULL));
        CHECK(offset == 5);
    }
    expect_range(scene, "log", 0, 8);
    FAILS(CATENA_INVALID, "one byte", catena_append(AT(scene, "log"), "", 0, NULL, NULL, NULL));
    OK(catena_bucket_versioning_set(scene->client, scene->bucket, CATENA_VERSIONING_ON));
    FAILS(CATENA_UNSUPPORTED, "versions",
          catena_append(AT(scene, "log"), "x", 1, NULL, NULL, NULL));
    expect_range(scene, "log", 0, 8);
}

static size_t make_record(uint8_t *record, unsigned worker, unsigned round)
{
    size_t length =
        (worker + round) % 64 == 5 ? RECORD_BYTES_MAX : 8 + (worker * 131 + round * 977) % 3000;
    fill(record, length, worker * ROUNDS_MAX + round);
    return length;
}

static void append_record(struct scene *scene, void *context, unsigned worker, unsigned round)
{
    uint64_t *offsets = context;
    uint8_t record[RECORD_BYTES_MAX];
    size_t length = make_record(record, worker, round);
    OK(catena_append(AT(scene, "log"), record, length, NULL, &offsets[worker * ROUNDS_MAX + round],
                     NULL));
}

static void racing_records_are_there_once_and_whole(struct scene *scene)
{
    static uint64_t offsets[WORKERS_MAX * ROUNDS_MAX];
    struct race race = {
        .workers = 16, .step = append_record, .context = offsets, .key = "log", .role = "head"};
    (void)race_run(scene, &race);
    void *value;
    size_t size, total = 0;
    OK(catena_get(AT(scene, "log"), NULL, &value, &size, NULL));
    for (unsigned worker = 0; worker < race.workers; worker++) {
        for (unsigned round = 0; round < race.rounds[worker]; round++) {
            uint8_t record[RECORD_BYTES_MAX];
            size_t length = make_record(record, worker, round);
            uint64_t offset = offsets[worker * ROUNDS_MAX + round];
            CHECK(offset + length <= size && memcmp((char *)value + offset, record, length) == 0);
            total += length;
        }
    }
    CHECK(total == size);
    free(value);
}

const struct test_case append_cases[] = {
    CASE(records_of_any_size_are_read_back),
    CASE(any_object_can_grow),
    CASE(appends_take_tokens_and_conditions),
    CASE_WITH_FAILURES(racing_records_are_there_once_and_whole),
    {0},
};
