/* Snapshots of buckets through the library (R93-R96). */
#include <time.h>

#include "tests/integration/library/harness.h"

enum { LARGE_BYTES = (1 << 20) + 100, KEYS = 6 };
static char large[LARGE_BYTES];

#define OF(scene) (scene)->client, (scene)->bucket
#define IN(scene, bucket, key) (scene)->client, (bucket), (key), strlen(key)

static void put(struct scene *scene, const char *key, const char *value)
{
    OK(catena_put(AT(scene, key), value, strlen(value) + 1, NULL, NULL));
}

static bool reads(struct catena_client *client, const char *bucket, const char *key,
                  const char *expected)
{
    void *value;
    size_t length;
    OK(catena_get(client, bucket, key, strlen(key), NULL, &value, &length, NULL));
    bool is_equal = length == strlen(expected) + 1 && memcmp(value, expected, length) == 0;
    free(value);
    return is_equal;
}

/* A failover may call an attempt off. */
static struct catena_snapshot take(struct scene *scene, const char *name)
{
    struct catena_snapshot snapshot;
    enum catena_status status;
    EVENTUALLY((status = catena_snapshot_create(OF(scene), name, 0, &snapshot)) != CATENA_TIMEOUT);
    OK(status);
    return snapshot;
}

static uint64_t held_bytes(struct scene *scene)
{
    uint64_t objects;
    uint64_t bytes;
    /* After a split, nodes count again. */
    EVENTUALLY(catena_snapshot_usage(OF(scene), &objects, &bytes) == CATENA_OK);
    return bytes;
}

static void a_snapshot_holds_what_was_replaced_until_it_is_deleted(struct scene *scene)
{
    memset(large, 'x', sizeof large - 1);
    put(scene, "large", large);
    put(scene, "small", "old");
    struct catena_snapshot snapshot = take(scene, "a");
    CHECK(held_bytes(scene) == 0);
    OK(catena_delete(AT(scene, "large"), NULL, NULL));
    put(scene, "small", "new");
    const struct catena_source source = {
        .bucket = snapshot.pinned, .key = "small", .key_length = 5};
    OK(catena_object_copy(scene->client, &source, scene->bucket, "copy", 4, NULL, NULL, NULL));
    CHECK(reads(OF(scene), "copy", "old") && reads(scene->client, snapshot.pinned, "large", large));
    FAILS(CATENA_NO_KEY, "copy", catena_stat(IN(scene, snapshot.pinned, "copy"), NULL, NULL));
    struct catena_list list;
    OK(catena_list(IN(scene, snapshot.pinned, ""), NULL, 0, NULL, 0, &list));
    CHECK(list.count == 2 && list.items[0].size == LARGE_BYTES);
    catena_list_release(&list);

    EVENTUALLY(held_bytes(scene) == LARGE_BYTES + sizeof "old");
    OK(catena_quota_set(scene->client, false, scene->bucket, LARGE_BYTES, 0));
    FAILS(CATENA_QUOTA, "quota", catena_put(AT(scene, "more"), "x", 1, NULL, NULL));
    OK(catena_snapshot_delete(OF(scene), "a"));
    EVENTUALLY(held_bytes(scene) == 0);
    EVENTUALLY(catena_put(AT(scene, "more"), "x", 1, NULL, NULL) == CATENA_OK);
}

/* Lifecycle rules delete versions by id too. */
static void a_snapshot_outlasts_deletions_by_id_and_keeps_its_bucket(struct scene *scene)
{
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    struct catena_versions versions;
    enum catena_versioning versioning;
    OK(catena_bucket_versioning_set(OF(scene), CATENA_VERSIONING_ON));
    put(scene, "k", "first");
    put(scene, "k", "second");
    struct catena_snapshot snapshot = take(scene, "a");
    OK(catena_versions_list(OF(scene), NULL, &versions));
    for (size_t i = 0; i < versions.count; i++) {
        options.id = versions.items[i].id;
        OK(catena_delete(AT(scene, "k"), &options, NULL));
    }
    catena_versions_release(&versions);
    FAILS(CATENA_BUCKET_NOT_EMPTY, "has 1 snapshot", catena_bucket_delete(OF(scene)));
    CHECK(reads(scene->client, snapshot.pinned, "k", "second"));
    OK(catena_stat(IN(scene, snapshot.pinned, "k"), &options, NULL));
    OK(catena_versions_list(scene->client, snapshot.pinned, NULL, &versions));
    CHECK(versions.count == 2);
    catena_versions_release(&versions);
    OK(catena_bucket_versioning_get(scene->client, snapshot.pinned, &versioning));
    CHECK(versioning == CATENA_VERSIONING_ON);
    OK(catena_snapshot_delete(OF(scene), "a"));
    OK(catena_bucket_delete(OF(scene)));
    OK(catena_bucket_create(OF(scene)));
    (void)take(scene, "a");
    FAILS(CATENA_NO_BUCKET, "no such snapshot",
          catena_stat(IN(scene, snapshot.pinned, "k"), NULL, NULL));
}

static void a_snapshot_name_that_is_used_again_means_the_new_one(struct scene *scene)
{
    char name[CATENA_SNAPSHOT_PINNED_SIZE];
    char pinned[CATENA_SNAPSHOT_PINNED_SIZE];
    struct catena_client *other = scene->clients[1];
    struct catena_list list;
    (void)snprintf(name, sizeof name, "%s@a", scene->bucket);
    put(scene, "k", "first");
    (void)take(scene, "a");
    FAILS(CATENA_EXISTS, "exists already", catena_snapshot_create(OF(scene), "a", 0, NULL));
    OK(catena_snapshot_pin(other, name, pinned));
    CHECK(reads(other, name, "k", "first") && reads(other, pinned, "k", "first"));
    put(scene, "k", "second");
    OK(catena_snapshot_delete(OF(scene), "a"));
    (void)take(scene, "a");
    CHECK(reads(other, name, "k", "second"));
    FAILS(CATENA_NO_BUCKET, "no such snapshot",
          catena_list(other, pinned, NULL, 0, NULL, 0, NULL, 0, &list));
}

static void a_snapshot_refuses_writes(struct scene *scene)
{
    struct catena_put_stream *stream;
    struct catena_upload_id upload;
    struct catena_watch *watch;
    put(scene, "k", "old");
    struct catena_snapshot snapshot = take(scene, "a");
    const char *name = snapshot.pinned;
#define REFUSED(call) FAILS(CATENA_INVALID, "read-only", call)
    REFUSED(catena_put(IN(scene, name, "k"), "x", 1, NULL, NULL));
    REFUSED(catena_put_stream_open(IN(scene, name, "k"), NULL, &stream));
    REFUSED(catena_delete(IN(scene, name, "k"), NULL, NULL));
    REFUSED(catena_restamp(IN(scene, name, "k"), false, NULL, NULL));
    REFUSED(catena_legal_hold_set(IN(scene, name, "k"), true, NULL, NULL));
    REFUSED(catena_multipart_create(IN(scene, name, "k"), NULL, &upload));
    REFUSED(catena_watch_open(IN(scene, name, ""), NULL, &watch));
    REFUSED(catena_bucket_versioning_set(scene->client, name, CATENA_VERSIONING_ON));
    REFUSED(catena_bucket_delete(scene->client, name));
    CHECK(reads(OF(scene), "k", "old"));
    FAILS(CATENA_INVALID, "snapshot name", catena_snapshot_create(OF(scene), "A", 0, NULL));
    FAILS(CATENA_INVALID, "snapshot name", catena_stat(IN(scene, "abc@", "k"), NULL, NULL));
    FAILS(CATENA_NO_BUCKET, "no such bucket",
          catena_snapshot_create(scene->client, "absent", "a", 0, NULL));
}

/* Zeros if the bucket has none. */
static struct catena_snapshot oldest(struct scene *scene)
{
    struct catena_snapshot *snapshots;
    size_t count;
    OK(catena_snapshot_list(OF(scene), &snapshots, &count));
    struct catena_snapshot first = count == 0 ? (struct catena_snapshot){0} : snapshots[0];
    free(snapshots);
    return first;
}

static void a_schedule_replaces_its_snapshots_and_a_lock_keeps_one(struct scene *scene)
{
    struct catena_schedule schedule = {.name = "often", .every_s = 1};
    struct catena_schedule *schedules;
    size_t count;
    FAILS(CATENA_INVALID, "at least one", catena_schedule_set(OF(scene), &schedule));
    schedule.keep = 1;
    OK(catena_schedule_set(OF(scene), &schedule));
    EVENTUALLY(oldest(scene).is_scheduled);
    struct catena_snapshot snapshot = oldest(scene);
    EVENTUALLY(oldest(scene).id > snapshot.id);
    OK(catena_schedule_list(OF(scene), &schedules, &count));
    CHECK(count == 1 && schedules[0].last_ms > snapshot.created_ms);
    free(schedules);
    OK(catena_schedule_delete(OF(scene), "often"));
    FAILS(CATENA_NO_KEY, "no such schedule", catena_schedule_delete(OF(scene), "often"));

    snapshot = oldest(scene);
    uint64_t until_ms = ((uint64_t)time(NULL) + 3600) * 1000;
    OK(catena_snapshot_lock(OF(scene), snapshot.name, until_ms));
    CHECK(oldest(scene).is_locked && oldest(scene).locked_until_ms == until_ms);
    FAILS(CATENA_PROTECTED, "locked until", catena_snapshot_delete(OF(scene), snapshot.name));
}

/* Write n stores n under key n % KEYS, so at any instant the keys hold KEYS consecutive numbers. */
static void write_next(struct scene *scene, atomic_uint *written)
{
    unsigned number = *written;
    const char key[] = {(char)('a' + number % KEYS), '\0'};
    OK(catena_put(AT(scene, key), &number, sizeof number, NULL, NULL));
    *written = number + 1;
}

static void check_an_instant(struct scene *scene, const atomic_uint *written, const char *name)
{
    unsigned before = *written;
    struct catena_snapshot snapshot = take(scene, name);
    unsigned after = *written;
    unsigned lowest = after;
    unsigned highest = 0;
    for (char key[] = "a"; key[0] < 'a' + KEYS; key[0]++) {
        void *value;
        size_t length;
        OK(catena_get(IN(scene, snapshot.pinned, key), NULL, &value, &length, NULL));
        unsigned number = *(unsigned *)value;
        free(value);
        lowest = number < lowest ? number : lowest;
        highest = number > highest ? number : highest;
    }
    CHECK(highest - lowest == KEYS - 1 && highest + 1 >= before && highest <= after);
    OK(catena_snapshot_delete(OF(scene), name));
}

static void write_or_check(struct scene *scene, void *context, unsigned worker, unsigned round)
{
    (void)round;
    if (worker > 0)
        check_an_instant(scene, context, worker == 1 ? "one" : "two");
    for (unsigned i = 0; worker == 0 && i < KEYS; i++)
        write_next(scene, context);
}

static void a_snapshot_is_one_instant_between_call_and_return(struct scene *scene)
{
    atomic_uint written = 0;
    while (written < KEYS)
        write_next(scene, &written);
    struct race race = {
        .workers = 3, .step = write_or_check, .context = &written, .key = "a", .role = "head"};
    (void)race_run(scene, &race);
    EVENTUALLY(held_bytes(scene) == 0);
}

const struct test_case snapshot_cases[] = {
    CASE(a_snapshot_holds_what_was_replaced_until_it_is_deleted),
    CASE(a_snapshot_outlasts_deletions_by_id_and_keeps_its_bucket),
    CASE(a_snapshot_name_that_is_used_again_means_the_new_one),
    CASE(a_snapshot_refuses_writes),
    CASE(a_schedule_replaces_its_snapshots_and_a_lock_keeps_one),
    CASE_WITH_FAILURES(a_snapshot_is_one_instant_between_call_and_return),
    {0},
};
