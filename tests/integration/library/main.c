/* library_test BIN calm|failures [WORD]: the cases whose names have WORD, or all. */
#include "tests/integration/library/harness.h"

static bool has_level_9(struct catena_client *client)
{
    struct catena_cluster *map;
    OK(catena_cluster_get(client, &map));
    bool has = map->features >= 9;
    catena_cluster_free(map);
    return has;
}

static void scene_start(struct scene *scene, const char *bin)
{
    cluster_start(scene->cluster, bin, scene->has_failures ? 3 : 6);
    for (unsigned i = 0; i < CLIENTS; i++)
        scene->clients[i] = cluster_client(scene->cluster, PATIENCE_MS);
    scene->client = scene->clients[0];
    EVENTUALLY(has_level_9(scene->client));
}

static void scene_end(struct scene *scene)
{
    for (unsigned i = 0; i < CLIENTS; i++)
        catena_close(scene->clients[i]);
    cluster_free(scene->cluster);
}

static void run_case(struct scene *scene, const struct test_case *test, unsigned number)
{
    enum { SPLITS_MAX = 6 }; /* each case with failures doubles the chains */
    if (scene->has_failures && number > 0 && number % SPLITS_MAX == 0) {
        const struct cluster old = *scene->cluster;
        scene_end(scene);
        scene_start(scene, old.bin);
    }
    uint64_t began_us = now_us();
    (void)snprintf(scene->bucket, sizeof scene->bucket, "case-%u", number);
    OK(catena_bucket_create(scene->client, scene->bucket));
    test->run(scene);
    (void)printf("ok %s (%llu ms)\n", test->name,
                 (unsigned long long)(now_us() - began_us) / 1000u);
    (void)fflush(stdout);
}

int main(int argc, char **argv)
{
    static const struct test_case *const lists[] = {
        watch_cases,   lock_cases,        append_cases,           version_cases,
        import_cases,  transaction_cases, transaction_race_cases, rename_cases,
        snapshot_cases};
    if (argc == 4 && strcmp(argv[1], "--holder") == 0)
        return paused_holder_main(argv[2], argv[3]);
    if (argc == 4 && strcmp(argv[1], "--dying") == 0)
        return dying_client_main(argv[2], argv[3]);
    if (argc < 3 || (strcmp(argv[2], "calm") != 0 && strcmp(argv[2], "failures") != 0))
        test_fail("usage: library_test BIN calm|failures [WORD]");
    struct cluster cluster;
    struct scene scene = {.cluster = &cluster, .has_failures = strcmp(argv[2], "failures") == 0};
    scene_start(&scene, argv[1]);
    unsigned count = 0;
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        for (const struct test_case *test = lists[i]; test->name != NULL; test++)
            if ((test->takes_failures || !scene.has_failures) &&
                (argc == 3 || strstr(test->name, argv[3]) != NULL))
                run_case(&scene, test, count++);
    CHECK(count > 0);
    scene_end(&scene);
    return 0;
}
