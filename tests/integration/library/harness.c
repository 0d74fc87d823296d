#include "tests/integration/library/harness.h"

#include <time.h>

enum { CALM_ROUNDS = 8, KILLS = 3, PACE_MS = 5 };

void expect_status(const char *file, int line, enum catena_status status,
                   enum catena_status expected, const char *words)
{
    if (status != expected || strstr(catena_error_text(), words) == NULL)
        test_fail("%s:%d: expected %s \"%s\", got %s \"%s\"", file, line,
                  catena_status_name(expected), words, catena_status_name(status),
                  catena_error_text());
}

static void pause_ms(long ms)
{
    struct timespec pause = {.tv_nsec = ms * 1000000};
    (void)nanosleep(&pause, NULL);
}

void pause_or_fail(const char *file, int line, uint64_t began_us, const char *condition)
{
    if (now_us() - began_us > PATIENCE_MS * 1000ull)
        test_fail("%s:%d: waited in vain for %s", file, line, condition);
    pause_ms(20);
}

int version_compare(struct catena_version a, struct catena_version b)
{
    if (a.epoch != b.epoch)
        return a.epoch < b.epoch ? -1 : 1;
    return (a.lsn > b.lsn) - (a.lsn < b.lsn);
}

static bool has_chains(struct scene *scene, uint32_t wanted)
{
    struct catena_cluster *map;
    OK(catena_cluster_get(scene->client, &map));
    bool has = map->chain_count == wanted && map->chains_wanted == 0;
    catena_cluster_free(map);
    return has;
}

static void split_chains(struct scene *scene)
{
    uint32_t wanted;
    OK(catena_admin_split_chains(scene->client, &wanted));
    EVENTUALLY(has_chains(scene, wanted));
}

struct progress {
    atomic_uint steps;
    atomic_bool is_hurried; /* a server is about to be killed: many requests are to be under way */
    atomic_bool is_over;
};

struct worker {
    pthread_t thread;
    struct scene scene;
    struct race *race;
    struct progress *progress;
    unsigned number;
};

static void *work(void *context)
{
    struct worker *worker = context;
    struct race *race = worker->race;
    unsigned round = 0;
    for (; round < CALM_ROUNDS || !worker->progress->is_over; round++) {
        CHECK(round < ROUNDS_MAX);
        race->step(&worker->scene, race->context, worker->number, round);
        worker->progress->steps++;
        if (!worker->progress->is_hurried)
            pause_ms(PACE_MS * (long)race->workers);
    }
    race->rounds[worker->number] = round;
    return NULL;
}

static void await_steps(const struct race *race, struct progress *progress)
{
    unsigned wanted = progress->steps + 4 * race->workers;
    progress->is_hurried = true;
    EVENTUALLY(progress->steps >= wanted);
}

static void make_trouble(struct scene *scene, const struct race *race, struct progress *progress)
{
    for (unsigned i = 0; i < KILLS; i++) {
        await_steps(race, progress);
        kill_and_wait_gone(
            cluster_member_pid(scene->client, scene->bucket, race->key, race->role, NULL));
        await_steps(race, progress);
        progress->is_hurried = false;
        cluster_restart_missing(scene->cluster);
        cluster_wait_whole(scene->client, PATIENCE_MS / 1000);
    }
    split_chains(scene);
    await_steps(race, progress);
    progress->is_over = true;
}

unsigned race_run(struct scene *scene, struct race *race)
{
    struct worker workers[WORKERS_MAX];
    struct progress progress = {.is_hurried = true, .is_over = !scene->has_failures};
    for (unsigned i = 0; i < race->workers; i++) {
        workers[i] =
            (struct worker){.scene = *scene, .race = race, .progress = &progress, .number = i};
        workers[i].scene.client = scene->clients[i % CLIENTS];
        CHECK(pthread_create(&workers[i].thread, NULL, work, &workers[i]) == 0);
    }
    if (scene->has_failures)
        make_trouble(scene, race, &progress);
    for (unsigned i = 0; i < race->workers; i++)
        (void)pthread_join(workers[i].thread, NULL);
    (void)printf("    %u steps of %u workers\n", progress.steps, race->workers);
    return progress.steps;
}
