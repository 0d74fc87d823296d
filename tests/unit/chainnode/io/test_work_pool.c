#include "chainnode/io/coding/work_pool.h"

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>

#include "base/buf.h"
#include "tests/unit/base/suite.h"

static bool has_no_threads;

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
int __real_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                          void *argument);
int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                          void *argument);

int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                          void *argument)
{
    return has_no_threads ? EAGAIN : __real_pthread_create(thread, attributes, run, argument);
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

static void scan(void *context, const struct kv *kv)
{
    (void)kv;
    *(bool *)context = true;
}

static void post(void *semaphore, struct cn_work *work)
{
    mem_free(work);
    (void)sem_post(semaphore);
}

START_TEST(first_work_runs_although_the_system_has_no_thread_left)
{
    sem_t done;
    bool has_run = false;
    ck_assert_int_eq(sem_init(&done, 0, 0), 0);
    struct work_pool *pool =
        work_pool_new(&(struct work_pool_options){.threads = 2, .done = post, .context = &done});
    has_no_threads = true;
    struct cn_work *work = mem_calloc(1, sizeof *work);
    work->kind = CN_WORK_SCAN;
    work->scan = (struct cn_work_scan){.context = &has_run, .run = scan};
    work_pool_submit(pool, work);
    ck_assert_int_eq(sem_wait(&done), 0);
    ck_assert(has_run);
    work_pool_free(pool);
    (void)sem_destroy(&done);
}
END_TEST

SUITE_MAIN("test_work_pool", first_work_runs_although_the_system_has_no_thread_left)
