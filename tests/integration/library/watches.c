/* Watches. */
#include "tests/integration/library/harness.h"

enum { WRITERS = 16 };

static void expect_none(struct catena_watch *watch, uint32_t wait_ms)
{
    const struct catena_change *changes;
    size_t count;
    OK(catena_watch_next(watch, wait_ms, &changes, &count));
    CHECK(count == 0);
}

static struct catena_change expect_one(struct catena_watch *watch, uint32_t wait_ms,
                                       enum catena_change_kind kind, const char *key)
{
    const struct catena_change *changes;
    size_t count;
    OK(catena_watch_next(watch, wait_ms, &changes, &count));
    CHECK(count == 1 && changes[0].kind == kind && strcmp(changes[0].key, key) == 0);
    return changes[0];
}

static void each_change_under_the_prefix_is_told(struct scene *scene)
{
    struct catena_watch *watch;
    struct catena_info info;
    OK(catena_put(AT(scene, "a/before"), "x", 1, NULL, NULL));
    OK(catena_watch_open(AT(scene, "a/"), NULL, &watch));
    expect_none(watch, 20);
    OK(catena_put(AT(scene, "b/other"), "x", 1, NULL, NULL));
    expect_none(watch, 0);
    OK(catena_put(AT(scene, "a/k"), "abc", 3, NULL, &info));
    struct catena_change change = expect_one(watch, PATIENCE_MS, CATENA_CHANGE_PUT, "a/k");
    CHECK(change.size == 3 && version_compare(change.version, info.version) == 0);
    catena_info_release(&info);
    OK(catena_append(AT(scene, "a/k"), "de", 2, NULL, NULL, NULL));
    change = expect_one(watch, 0, CATENA_CHANGE_APPENDED, "a/k");
    CHECK(change.size == 5 && change.id.epoch == 0);
    expect_none(watch, 20);
    OK(catena_restamp(AT(scene, "a/k"), false, NULL, NULL));
    (void)expect_one(watch, 0, CATENA_CHANGE_RESTAMPED, "a/k");
    OK(catena_delete(AT(scene, "a/k"), NULL, NULL));
    (void)expect_one(watch, CATENA_WAIT_FOREVER, CATENA_CHANGE_DELETED, "a/k");
    OK(catena_bucket_versioning_set(scene->client, scene->bucket, CATENA_VERSIONING_ON));
    OK(catena_delete(AT(scene, "a/before"), NULL, NULL));
    struct catena_op_options marker = CATENA_OP_OPTIONS_INIT;
    marker.id = expect_one(watch, 0, CATENA_CHANGE_MARKED, "a/before").id;
    OK(catena_delete(AT(scene, "a/before"), &marker, NULL));
    change = expect_one(watch, 0, CATENA_CHANGE_REMOVED, "a/before");
    CHECK(version_compare(change.id, marker.id) == 0);
    catena_watch_close(watch);
}

static void a_position_is_good_for_its_history_only(struct scene *scene)
{
    struct catena_watch *watch, *other;
    const struct catena_change *changes;
    size_t count;
    bool is_on;
    FAILS(CATENA_NO_BUCKET, "nowhere",
          catena_watch_open(scene->client, "nowhere", NULL, 0, NULL, &watch));
    OK(catena_watch_open(AT(scene, ""), NULL, &watch));
    OK(catena_bucket_history_get(scene->client, scene->bucket, &is_on));
    CHECK(is_on);
    char *position = catena_watch_position(watch);
    FAILS(CATENA_INVALID, "position is invalid", catena_watch_open(AT(scene, ""), "", &other));
    FAILS(CATENA_INVALID, "another bucket",
          catena_watch_open(scene->client, "nowhere", NULL, 0, position, &other));
    expect_none(watch, 20);
    OK(catena_bucket_history_set(scene->client, scene->bucket, false));
    FAILS(CATENA_HISTORY_GONE, "list", catena_watch_next(watch, PATIENCE_MS, &changes, &count));
    catena_watch_close(watch);
    OK(catena_watch_open(AT(scene, ""), NULL, &watch));
    FAILS(CATENA_HISTORY_GONE, "turned off", catena_watch_open(AT(scene, ""), position, &other));
    OK(catena_bucket_delete(scene->client, scene->bucket));
    OK(catena_bucket_create(scene->client, scene->bucket));
    FAILS(CATENA_HISTORY_GONE, "list", catena_watch_next(watch, PATIENCE_MS, &changes, &count));
    FAILS(CATENA_HISTORY_GONE, "deleted", catena_watch_open(AT(scene, ""), position, &other));
    catena_watch_close(watch);
    free(position);
}

/* Each writer has a key, and the size of its value counts the rounds. */
static void write_round(struct scene *scene, void *context, unsigned worker, unsigned round)
{
    static const char zeros[ROUNDS_MAX];
    char key[] = {(char)('a' + worker), '\0'};
    (void)context;
    OK(catena_put(AT(scene, key), zeros, round, NULL, NULL));
}

struct follower {
    pthread_t thread;
    struct scene scene;
    const char *from;
    bool restarts; /* from its position, again and again */
    atomic_bool is_last_call;
    unsigned told[WRITERS];
};

static void *follow(void *context)
{
    struct follower *follower = context;
    struct catena_watch *watch;
    OK(catena_watch_open(AT(&follower->scene, ""), follower->from, &watch));
    for (unsigned call = 1;; call++) {
        const struct catena_change *changes;
        size_t count;
        bool is_last = follower->is_last_call;
        OK(catena_watch_next(watch, is_last || call % 5 == 0 ? 0 : 100, &changes, &count));
        for (size_t i = 0; i < count; i++)
            CHECK(changes[i].size == follower->told[changes[i].key[0] - 'a']++);
        if (is_last && count == 0)
            break;
        if (follower->restarts && call % 7 == 0) {
            char *position = catena_watch_position(watch);
            catena_watch_close(watch);
            OK(catena_watch_open(AT(&follower->scene, ""), position, &watch));
            free(position);
        }
    }
    catena_watch_close(watch);
    return NULL;
}

/* The third follower begins when all is over, at a position from before the splits. */
static void watchers_get_every_change_once_and_in_order(struct scene *scene)
{
    struct catena_watch *watch;
    struct follower followers[3];
    OK(catena_watch_open(AT(scene, ""), NULL, &watch));
    char *from = catena_watch_position(watch);
    catena_watch_close(watch);
    struct race race = {.workers = WRITERS, .step = write_round, .key = "a", .role = "tail"};
    for (unsigned i = 0; i < 3; i++) {
        if (i == 2)
            (void)race_run(scene, &race);
        followers[i] = (struct follower){.scene = *scene, .from = from, .restarts = i == 1};
        followers[i].scene.client = scene->clients[i + 1];
        CHECK(pthread_create(&followers[i].thread, NULL, follow, &followers[i]) == 0);
    }
    for (unsigned i = 0; i < 3; i++) {
        followers[i].is_last_call = true;
        (void)pthread_join(followers[i].thread, NULL);
        CHECK(memcmp(followers[i].told, race.rounds, sizeof followers[i].told) == 0);
    }
    free(from);
}

const struct test_case watch_cases[] = {
    CASE(each_change_under_the_prefix_is_told),
    CASE(a_position_is_good_for_its_history_only),
    CASE_WITH_FAILURES(watchers_get_every_change_once_and_in_order),
    {0},
};
