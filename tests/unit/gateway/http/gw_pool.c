#include <pthread.h>
#include <stdatomic.h>
#include <sys/stat.h>

#include "tests/unit/base/suite.h"
#include "tools/gateway/http/pool.h"

enum { THREADS = 16, JOBS = 3 * THREADS };

static pthread_barrier_t all_running;
static atomic_uint finished;

/* The directory has one link per thread, and two of its own. */
static unsigned threads_of_process(void)
{
    struct stat tasks;
    ck_assert_int_eq(stat("/proc/self/task", &tasks), 0);
    return (unsigned)tasks.st_nlink - 2;
}

static void wait_for_the_others(struct gw_job *job)
{
    (void)job;
    (void)pthread_barrier_wait(&all_running);
    atomic_fetch_add(&finished, 1);
}

START_TEST(threads_start_with_the_jobs_up_to_the_limit)
{
    struct gw_job jobs[JOBS];
    ck_assert_int_eq(pthread_barrier_init(&all_running, NULL, THREADS), 0);
    struct gw_pool *pool = gw_pool_new(THREADS);
    unsigned at_rest = threads_of_process();
    for (unsigned i = 0; i < JOBS; i++) {
        jobs[i].run = wait_for_the_others;
        if (i % 2 == 0)
            gw_pool_submit(pool, &jobs[i]);
        else
            gw_pool_submit_in_turn(pool, &jobs[i], &(struct gw_turn){0});
    }
    ck_assert_uint_eq(threads_of_process(), at_rest + THREADS - 1);
    gw_pool_free(pool);
    ck_assert_uint_eq(atomic_load(&finished), JOBS);
    ck_assert_int_eq(pthread_barrier_destroy(&all_running), 0);
}
END_TEST

SUITE_MAIN("gw_pool", threads_start_with_the_jobs_up_to_the_limit)
