/* catena_rename, and catena_stage below it. */
#include "base/object_meta.h"
#include "client/io/client.h"
#include "tests/integration/library/transaction_helpers.h"

#define RENAME(...)                                                                                \
    (&(struct catena_rename_options){.struct_size = sizeof(struct catena_rename_options),          \
                                     __VA_ARGS__})

/* Of this thread's last rename. */
static _Thread_local enum catena_rename_side side;
static _Thread_local struct catena_version version;

static enum catena_status move(struct scene *scene, const char *from, const char *to,
                               const struct catena_rename_options *options)
{
    const struct catena_key source = {IN(scene, from)};
    const struct catena_key target = {IN(scene, to)};
    struct catena_info info;
    enum catena_status status =
        catena_rename(scene->client, &source, &target, options, &info, &side);
    version = info.version;
    catena_info_release(&info);
    return status;
}

static bool cancel(void *context, uint64_t copied_bytes, uint64_t total_bytes)
{
    (void)context;
    return copied_bytes < total_bytes;
}

static void rename_keeps_time_and_etag_and_says_which_side_failed(struct scene *scene)
{
    struct catena_version taken = put_text(scene, "to", "taken");
    struct catena_info before;
    struct catena_info after;
    char etag[GW_ETAG_DERIVED_SIZE];
    struct slice stored;
    FAILS(CATENA_NO_KEY, "/from", move(scene, "from", "to", NULL));
    CHECK(side == CATENA_RENAME_SOURCE);
    struct catena_version stale = put_text(scene, "from", "stale");
    OK(catena_put(AT(scene, "from"), large_value(), LARGE, NULL, NULL));
    OK(catena_stat(AT(scene, "from"), NULL, &before));
    FAILS(CATENA_INVALID, "same key", move(scene, "from", "from", NULL));
    FAILS(CATENA_CONDITION_FAILED, "/from",
          move(scene, "from", "to",
               RENAME(.source = OPTIONS(.condition = CATENA_IF_VERSION, .version = stale))));
    CHECK(side == CATENA_RENAME_SOURCE && version_compare(version, before.version) == 0);
    /* It fails before the copy, which would be cancelled. */
    FAILS(CATENA_CONDITION_FAILED, "/to",
          move(scene, "from", "to",
               RENAME(.target = OPTIONS(.condition = CATENA_IF_ABSENT), .progress = cancel)));
    CHECK(side == CATENA_RENAME_TARGET && version_compare(version, taken) == 0);

    OK(move(scene, "from", "to",
            RENAME(.target = OPTIONS(.condition = CATENA_IF_VERSION, .version = taken))));
    CHECK(has_text(scene, "from", NULL) && has_bytes(scene, "to", large_value(), LARGE));
    OK(catena_stat(AT(scene, "to"), NULL, &after));
    CHECK(after.mtime_ms == before.mtime_ms && version_compare(version, after.version) == 0);
    gw_etag_derive(before.checksum, before.version.epoch, before.version.lsn, etag);
    CHECK(meta_records_find(slice_of(after.meta, after.meta_length), GW_RECORD_ETAG, &stored));
    CHECK(slice_equal(stored, slice_of_text(etag)));
    catena_info_release(&after);
    OK(move(scene, "to", "trash", RENAME(.renews_mtime = true)));
    OK(catena_stat(AT(scene, "trash"), NULL, &after));
    CHECK(after.mtime_ms > before.mtime_ms);
    catena_info_release(&before);
    catena_info_release(&after);
}

static const struct catena_part_choice choices[] = {{.number = 2}, {.number = 5}, {.number = 9}};
static const size_t part_bounds[] = {0, 100000, 100000, 100010};
static const char encrypted_meta[] = "S3\0\2 and a data key";

static void put_encrypted_parts(struct scene *scene, const char *key)
{
    struct catena_upload_id upload;
    OK(catena_multipart_create(AT(scene, key), NULL, &upload));
    for (size_t i = 0; i < 3; i++) {
        struct catena_put_stream *stream;
        OK(catena_multipart_part_open(AT(scene, key), upload, choices[i].number,
                                      OPTIONS(.meta = "md5", .meta_length = i), &stream));
        OK(catena_put_stream_write(stream, large_value() + part_bounds[i],
                                   part_bounds[i + 1] - part_bounds[i]));
        OK(catena_put_stream_commit(stream, NULL));
    }
    OK(catena_multipart_complete(
        AT(scene, key), upload, choices, 3,
        OPTIONS(.meta = encrypted_meta, .meta_length = sizeof encrypted_meta), NULL));
}

static size_t count_uploads(struct scene *scene)
{
    struct catena_upload_list uploads;
    OK(catena_multipart_list(AT(scene, ""), NULL, 0, (struct catena_upload_id){0}, NULL, 0,
                             &uploads));
    size_t count = uploads.count;
    catena_upload_list_release(&uploads);
    return count;
}

static bool finds_no_upload(void *scene, uint64_t copied_bytes, uint64_t total_bytes)
{
    (void)copied_bytes;
    (void)total_bytes;
    return count_uploads(scene) == 0;
}

/* So a kill at any of these moments leaves none. */
static void rename_has_no_open_upload_while_it_copies(struct scene *scene)
{
    put_encrypted_parts(scene, "from");
    OK(move(scene, "from", "to", RENAME(.progress = finds_no_upload, .context = scene)));
}

static void rename_aborts_the_upload_of_a_killed_copy_of_its_value(struct scene *scene)
{
    const struct catena_options options = {
        .struct_size = sizeof options, .masters = scene->cluster->masters, .knows_encrypted = true};
    struct catena_stage_source source = CATENA_STAGE_SOURCE_INIT;
    struct catena_client *stalled;
    struct catena_put_stream *stream;
    struct catena_info info;
    put_encrypted_parts(scene, "from");
    OK(catena_open(&options, &stalled));
    stalled->assembly_patience_us = 0;
    OK(catena_get_stream_open(stalled, IN(scene, "from"), 0, UINT64_MAX, NULL, &source.stream,
                              &info));
    source.info = &info;
    OK(catena_stage(stalled, &source, &(struct catena_key){IN(scene, "to")}, NULL, &stream));
    CHECK(count_uploads(scene) == 1);
    OK(move(scene, "from", "to", NULL));
    CHECK(count_uploads(scene) == 0);
    FAILS(CATENA_NO_UPLOAD, "", catena_put_stream_commit(stream, NULL));
    catena_get_stream_close(source.stream);
    catena_info_release(&info);
    catena_close(stalled);
}

/* Part n has the first n * 40,000 bytes of large_value(), and one byte of metadata. */
static enum catena_status read_parts(void *context, struct catena_part *part,
                                     const void **ret_bytes, size_t *ret_length)
{
    (void)context;
    *ret_bytes = large_value();
    *ret_length = part->meta_length == 0 ? part->number * 40000 : 0;
    part->meta_length = 1;
    return CATENA_OK;
}

static struct catena_put_stream *stage_parts(struct scene *scene, const char *label,
                                             const struct catena_op_options *options)
{
    struct catena_stage_source source = {
        .struct_size = sizeof source, .read = read_parts, .part_count = 3, .label = label};
    struct catena_put_stream *stream = NULL;
    OK(catena_stage(scene->client, &source, &(struct catena_key){IN(scene, "to")}, options,
                    &stream));
    return stream;
}

static void staged_parts_leave_no_upload_however_they_end(struct scene *scene)
{
    struct catena_upload_id upload;
    struct catena_parts parts;
    struct catena_put_stream *stream =
        stage_parts(scene, NULL, OPTIONS(.condition = CATENA_IF_EXISTS));
    FAILS(CATENA_INVALID, "complete", catena_put_stream_write(stream, "x", 1));
    FAILS(CATENA_CONDITION_FAILED, "", catena_put_stream_publish(stream, NULL));
    OK(catena_put_stream_set_options(stream, OPTIONS(.token_low = 1)));
    OK(catena_put_stream_commit(stream, NULL));
    OK(catena_put_stream_commit(stage_parts(scene, NULL, OPTIONS(.token_low = 1)), NULL));
    struct catena_transaction *transaction = begin(scene);
    OK(catena_transaction_put_stream(transaction, stage_parts(scene, NULL, NULL)));
    catena_transaction_free(transaction);
    CHECK(count_uploads(scene) == 0);

    uint64_t patience_us = scene->client->assembly_patience_us;
    scene->client->assembly_patience_us = 0; /* as in a copy that takes long */
    stream = stage_parts(scene, NULL, NULL);
    CHECK(count_uploads(scene) == 1);
    catena_put_stream_abort(stream);
    OK(catena_multipart_create(AT(scene, "to"), OPTIONS(.meta = "mine", .meta_length = 4),
                               &upload));
    OK(catena_multipart_create(AT(scene, "to"), NULL, &upload));
    OK(catena_put_stream_commit(stage_parts(scene, "mine", NULL), NULL));
    OK(catena_put_stream_commit(stage_parts(scene, "", NULL), NULL));
    scene->client->assembly_patience_us = patience_us;
    OK(catena_multipart_abort(AT(scene, "to"), upload));
    CHECK(count_uploads(scene) == 0);
    OK(catena_object_parts(AT(scene, "to"), &parts, NULL));
    CHECK(parts.count == 3 && parts.items[2].size == 120000 && parts.items[2].meta_length == 1);
    catena_parts_release(&parts);
}

static void rename_keeps_parts_and_encryption_and_leaves_no_upload(struct scene *scene)
{
    const struct catena_options options = {
        .struct_size = sizeof options, .masters = scene->cluster->masters, .knows_encrypted = true};
    const struct catena_key to = {IN(scene, "to")};
    struct scene gateway = *scene;
    struct catena_upload_list uploads;
    struct catena_parts parts;
    struct catena_read read;
    put_encrypted_parts(scene, "from");
    FAILS(CATENA_CANCELLED, "", move(scene, "from", "to", RENAME(.progress = cancel)));
    FAILS(CATENA_CONDITION_FAILED, "/to",
          move(scene, "from", "to", RENAME(.target = OPTIONS(.condition = CATENA_IF_EXISTS))));
    FAILS(CATENA_UNSUPPORTED, "data key",
          move(scene, "from", "to", RENAME(.target = OPTIONS(.meta = ""))));
    OK(move(scene, "from", "to", NULL));
    OK(catena_multipart_list(AT(scene, ""), NULL, 0, (struct catena_upload_id){0}, NULL, 0,
                             &uploads));
    CHECK(uploads.count == 0 && has_text(scene, "from", NULL));
    catena_upload_list_release(&uploads);
    FAILS(CATENA_UNSUPPORTED, "encrypted",
          catena_multi_get(scene->client, &to, 1, CATENA_READ_VALUES, NULL, &read));

    OK(catena_open(&options, &gateway.client));
    OK(catena_multi_get(gateway.client, &to, 1, CATENA_READ_VALUES, NULL, &read));
    CHECK(read.info.size == part_bounds[3] &&
          memcmp(read.value, large_value(), part_bounds[3]) == 0);
    CHECK(slice_equal(slice_of(read.info.meta, read.info.meta_length),
                      slice_of(encrypted_meta, sizeof encrypted_meta)));
    OK(catena_object_parts(AT(&gateway, "to"), &parts, NULL));
    CHECK(parts.count == 3);
    for (size_t i = 0; i < 3; i++)
        CHECK(parts.items[i].number == choices[i].number && parts.items[i].meta_length == i &&
              parts.items[i].size == part_bounds[i + 1] - part_bounds[i]);
    catena_parts_release(&parts);
    catena_reads_release(&read, 1);
    catena_close(gateway.client);
}

static bool append_once(void *context, uint64_t copied_bytes, uint64_t total_bytes)
{
    struct scene *scene = context;
    if (copied_bytes == 1 && total_bytes == 1)
        OK(catena_append(AT(scene, "from"), "2", 1, NULL, NULL, NULL));
    return true;
}

static void rename_loses_no_write_that_comes_during_the_copy(struct scene *scene)
{
    (void)put_text(scene, "from", "1");
    OK(move(scene, "from", "to", RENAME(.progress = append_once, .context = scene)));
    OK(catena_append(AT(scene, "to"), "3", 1, NULL, NULL, NULL));
    CHECK(has_text(scene, "from", NULL) && has_text(scene, "to", "123"));
}

static void rename_with_an_idempotency_key_runs_once(struct scene *scene)
{
    const struct catena_rename_options *once = RENAME(.target = OPTIONS(.token_low = 1));
    FAILS(CATENA_NO_KEY, "/from", move(scene, "from", "to", once));
    (void)put_text(scene, "from", "");
    OK(move(scene, "from", "to", once));
    OK(move(scene, "from", "to", once));
    (void)put_text(scene, "from", "another");
    OK(move(scene, "from", "to", once));
    CHECK(has_text(scene, "from", "another") && has_text(scene, "to", ""));
}

/* Otherwise a few slow multi-gets stop a gateway, and renames wait for each other's slots. */
static void rename_needs_one_request_slot_and_multi_get_streams_none(struct scene *scene)
{
    const struct catena_options options = {
        .struct_size = sizeof options, .masters = scene->cluster->masters, .requests_max = 1};
    const struct catena_key to = {IN(scene, "to")};
    struct scene narrow = *scene;
    struct catena_read read;
    OK(catena_open(&options, &narrow.client));
    (void)put_text(&narrow, "from", "value");
    OK(move(&narrow, "from", "to", NULL));
    OK(catena_multi_get(narrow.client, &to, 1, CATENA_READ_STREAMS, NULL, &read));
    CHECK(read.stream != NULL && has_text(&narrow, "to", "value"));
    catena_reads_release(&read, 1);
    catena_close(narrow.client);
}

enum { NAMES = 4, BATON_BYTES = 70000 };
static const char *const names[NAMES] = {"north", "east", "south", "west"};

static void pass_baton(struct scene *scene, void *context, unsigned worker, unsigned round)
{
    struct catena_read reads[NAMES];
    unsigned copies = 0;
    unsigned at = 0;
    OK(catena_multi_get(scene->client, context, NAMES, CATENA_READ_VALUES, NULL, reads));
    for (unsigned i = 0; i < NAMES; i++) {
        copies += reads[i].exists;
        at = reads[i].exists ? i : at;
    }
    CHECK(copies == 1 && memcmp(reads[at].value, large_value(), BATON_BYTES) == 0);
    catena_reads_release(reads, NAMES);
    enum catena_status status =
        move(scene, names[at], names[(at + 1 + (worker + round) % (NAMES - 1)) % NAMES], NULL);
    if (status != CATENA_NO_KEY)
        OK(status);
}

static void renames_that_race_leave_exactly_one_name(struct scene *scene)
{
    struct catena_key keys[NAMES];
    struct race race = {
        .workers = 3, .step = pass_baton, .context = keys, .key = names[0], .role = "tail"};
    for (unsigned i = 0; i < NAMES; i++)
        keys[i] = (struct catena_key){IN(scene, names[i])};
    OK(catena_put(AT(scene, names[0]), large_value(), BATON_BYTES, NULL, NULL));
    (void)race_run(scene, &race);
}

const struct test_case rename_cases[] = {
    CASE(rename_keeps_time_and_etag_and_says_which_side_failed),
    CASE(rename_has_no_open_upload_while_it_copies),
    CASE(rename_aborts_the_upload_of_a_killed_copy_of_its_value),
    CASE(staged_parts_leave_no_upload_however_they_end),
    CASE(rename_keeps_parts_and_encryption_and_leaves_no_upload),
    CASE(rename_loses_no_write_that_comes_during_the_copy),
    CASE(rename_with_an_idempotency_key_runs_once),
    CASE(rename_needs_one_request_slot_and_multi_get_streams_none),
    CASE_WITH_FAILURES(renames_that_race_leave_exactly_one_name),
    {0},
};
