/* Imported versions (R73). */
#include "tests/integration/library/harness.h"

enum { THEN_MS = 1000000, LARGE_BYTES = 3 << 20 };
static char value[LARGE_BYTES];

static void put_in_parts(struct scene *scene, const struct catena_op_options *options,
                         struct catena_info *ret_info)
{
    const struct catena_part_choice choices[] = {{.number = 1}, {.number = 2}};
    struct catena_upload_id upload;
    FAILS(CATENA_INVALID, "import", catena_multipart_create(AT(scene, "k"), options, &upload));
    OK(catena_multipart_create(AT(scene, "k"), NULL, &upload));
    for (uint32_t number = 1; number <= 2; number++) {
        struct catena_put_stream *stream;
        OK(catena_multipart_part_open(AT(scene, "k"), upload, number, NULL, &stream));
        OK(catena_put_stream_write(stream, value, 50));
        OK(catena_put_stream_commit(stream, NULL));
    }
    OK(catena_multipart_complete(AT(scene, "k"), upload, choices, 2, options, ret_info));
}

static void import_each_form(struct scene *scene, struct catena_import *import)
{
    enum { IN_PARTS = 100 };
    static const size_t sizes[] = {0, 600, 40000, LARGE_BYTES, IN_PARTS};
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.imported = import;
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        struct catena_info info;
        struct catena_versions versions;
        void *read;
        size_t length;
        import->mtime_ms--;
        if (sizes[i] == IN_PARTS)
            put_in_parts(scene, &options, &info);
        else
            OK(catena_put(AT(scene, "k"), value, sizes[i], &options, &info));
        FAILS(CATENA_CONDITION_FAILED, "newest version",
              catena_put(AT(scene, "k"), value, sizes[i], &options, NULL));
        import->after = info.version;
        catena_info_release(&info);
        OK(catena_versions_list(scene->client, scene->bucket, NULL, &versions));
        CHECK(versions.count == (import->is_null ? 1 : i + 2));
        CHECK(versions.items[0].mtime_ms == import->mtime_ms);
        CHECK(version_compare(versions.items[0].place, import->after) == 0);
        CHECK(strcmp(catena_version_source_id(versions.items), import->source_id) == 0);
        catena_versions_release(&versions);
        OK(catena_get(AT(scene, "k"), NULL, &read, &length, NULL));
        CHECK(length == sizes[i] && (length == 0 || memcmp(read, value, length) == 0));
        free(read);
    }
}

static void values_of_every_form_are_imported(struct scene *scene)
{
    char id[CATENA_SOURCE_ID_MAX + 2] = "";
    struct catena_import import = CATENA_IMPORT_INIT;
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    options.imported = &import;
    memset(value, 'v', sizeof value);
    import.source_id = memset(id, 'i', sizeof id - 1);
    FAILS(CATENA_INVALID, "source id", catena_delete(AT(scene, "k"), &options, NULL));
    id[CATENA_SOURCE_ID_MAX] = '\0';
    FAILS(CATENA_INVALID, "time", catena_delete(AT(scene, "k"), &options, NULL));
    import.mtime_ms = THEN_MS;
    FAILS(CATENA_INVALID, "versioning", catena_delete(AT(scene, "k"), &options, NULL));
    import.is_null = true;
    import_each_form(scene, &import);
    OK(catena_bucket_versioning_set(scene->client, scene->bucket, CATENA_VERSIONING_ON));
    import.is_null = false;
    import_each_form(scene, &import);
}

static uint64_t number_of(const struct catena_version_item *item)
{
    return strtoull(catena_version_source_id(item), NULL, 10);
}

/* The source has the versions 1, 2, 3 and so on; every third is a delete marker. */
static void import_next(struct scene *scene, void *context, unsigned worker, unsigned round)
{
    struct catena_versions_options newest = CATENA_VERSIONS_OPTIONS_INIT;
    struct catena_import import = CATENA_IMPORT_INIT;
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    struct catena_versions versions;
    char id[24];
    (void)worker;
    (void)round;
    newest.limit = 1;
    OK(catena_versions_list(scene->client, scene->bucket, &newest, &versions));
    import.mtime_ms = versions.count == 0 ? 1 : number_of(versions.items) + 1;
    if (versions.count > 0)
        import.after = versions.items[0].place;
    catena_versions_release(&versions);
    (void)snprintf(id, sizeof id, "%llu", (unsigned long long)import.mtime_ms);
    import.source_id = id;
    options.imported = &import;
    enum catena_status status = import.mtime_ms % 3 == 0
                                    ? catena_delete(AT(scene, "k"), &options, NULL)
                                    : catena_put(AT(scene, "k"), "v", 1, &options, NULL);
    if (status == CATENA_CONDITION_FAILED)
        return;
    OK(status);
    atomic_fetch_add((atomic_uint *)context, 1);
}

static void racing_importers_write_each_version_once(struct scene *scene)
{
    atomic_uint written = 0;
    struct catena_versions_options all = CATENA_VERSIONS_OPTIONS_INIT;
    struct catena_versions versions;
    OK(catena_bucket_versioning_set(scene->client, scene->bucket, CATENA_VERSIONING_ON));
    struct race race = {
        .workers = 4, .step = import_next, .context = &written, .key = "k", .role = "head"};
    all.limit = race_run(scene, &race) + 1;
    OK(catena_versions_list(scene->client, scene->bucket, &all, &versions));
    CHECK(versions.count == written && written >= race.rounds[0]);
    for (size_t i = 0; i < versions.count; i++) {
        const struct catena_version_item *item = &versions.items[i];
        CHECK(number_of(item) == versions.count - i && item->mtime_ms == number_of(item));
        CHECK(item->is_marker == (number_of(item) % 3 == 0));
    }
    catena_versions_release(&versions);
}

const struct test_case import_cases[] = {
    CASE(values_of_every_form_are_imported),
    CASE_WITH_FAILURES(racing_importers_write_each_version_once),
    {0},
};
