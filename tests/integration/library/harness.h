/* The library on real processes. All cases of a run share a cluster; each has its own bucket. */
#ifndef CATENA_TESTS_INTEGRATION_LIBRARY_HARNESS_H
#define CATENA_TESTS_INTEGRATION_LIBRARY_HARNESS_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/integration/lib/cluster.h"
#include "tests/integration/lib/history.h"

enum { PATIENCE_MS = 120000, WORKERS_MAX = 32, ROUNDS_MAX = 4000, CLIENTS = 4 };

struct scene {
    struct cluster *cluster;
    struct catena_client *client; /* the first of: */
    struct catena_client *clients[CLIENTS];
    char bucket[32];
    bool has_failures; /* servers are killed, and chains split */
};

struct test_case {
    const char *name; /* NULL ends a list */
    void (*run)(struct scene *scene);
    bool takes_failures;
};
#define CASE(function)                                                                             \
    {                                                                                              \
#function, function, false                                                                 \
    }
#define CASE_WITH_FAILURES(function)                                                               \
    {                                                                                              \
#function, function, true                                                                  \
    }

extern const struct test_case append_cases[], import_cases[], lock_cases[], version_cases[],
    watch_cases[], transaction_cases[], transaction_race_cases[], rename_cases[], snapshot_cases[];
/* locks.c: this program as a process of its own that holds a lock. Returns its exit status. */
int paused_holder_main(const char *masters, const char *bucket);
/* transaction_races.c: this program as a client that is killed just before its COMMIT. */
int dying_client_main(const char *masters, const char *bucket);

/* The first arguments of most calls. */
#define AT(scene, key) (scene)->client, (scene)->bucket, (key), strlen(key)

#define CHECK(condition)                                                                           \
    ((condition) ? (void)0 : test_fail("%s:%d: %s", __FILE__, __LINE__, #condition))
#define OK(call) expect_status(__FILE__, __LINE__, (call), CATENA_OK, "")
/* The text of the failure has to contain `words`. */
#define FAILS(status, words, call) expect_status(__FILE__, __LINE__, (call), (status), (words))
#define EVENTUALLY(condition)                                                                      \
    do {                                                                                           \
        uint64_t began_us = now_us();                                                              \
        while (!(condition))                                                                       \
            pause_or_fail(__FILE__, __LINE__, began_us, #condition);                               \
    } while (false)

void expect_status(const char *file, int line, enum catena_status status,
                   enum catena_status expected, const char *words);
void pause_or_fail(const char *file, int line, uint64_t began_us, const char *condition);
int version_compare(struct catena_version a, struct catena_version b);

/* Threads that repeat one step, over all clients of the scene. */
struct race {
    unsigned workers;
    void (*step)(struct scene *scene, void *context, unsigned worker, unsigned round);
    void *context;
    const char *key;  /* with failures: the member of its chain */
    const char *role; /* that has this role is killed, three times; then all chains are split */
    unsigned rounds[WORKERS_MAX]; /* afterwards: how many each has made */
};
/* Returns how many steps there were. */
unsigned race_run(struct scene *scene, struct race *race);

#endif
