#include <check.h>
#include <pthread.h>
#include <stdlib.h>

#include "chainnode/io/reclaimer.h"

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static uint32_t passes;
static struct reclaimer *reclaimer;

static void reclaim(void *context)
{
    (void)context;
    (void)pthread_mutex_lock(&mutex);
    passes++;
    (void)pthread_cond_signal(&changed);
    (void)pthread_mutex_unlock(&mutex);
}

static void start_with(uint64_t period_us)
{
    const struct reclaimer_options options = {.reclaim = reclaim, .period_us = period_us};
    reclaimer = reclaimer_new(&options);
}

static void teardown(void)
{
    reclaimer_free(reclaimer);
}

static void wait_for_passes(uint32_t count)
{
    (void)pthread_mutex_lock(&mutex);
    while (passes < count)
        (void)pthread_cond_wait(&changed, &mutex);
    (void)pthread_mutex_unlock(&mutex);
}

START_TEST(each_period_is_followed_by_a_pass)
{
    start_with(1000);
    wait_for_passes(3);
}
END_TEST

START_TEST(stopping_does_not_wait_for_the_period)
{
    start_with(3600000000ull);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("reclaimer");
    TCase *tcase = tcase_create("reclaimer");
    tcase_add_checked_fixture(tcase, NULL, teardown);
    tcase_add_test(tcase, each_period_is_followed_by_a_pass);
    tcase_add_test(tcase, stopping_does_not_wait_for_the_period);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
