#include "base/system/condition.h"

#include "base/system/clock.h"
#include "tests/unit/base/suite.h"

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static bool is_set;

START_TEST(wait_ends_at_the_deadline_and_not_before)
{
    uint64_t deadline_us = clock_deadline_us(20000);
    pthread_mutex_lock(&mutex);
    while (condition_wait_until(&changed, &mutex, deadline_us)) {
    }
    ck_assert_uint_ge(clock_monotonic_us(), deadline_us);
    ck_assert(!condition_wait_until(&changed, &mutex, 0));
    pthread_mutex_unlock(&mutex);
}
END_TEST

static void *set(void *unused)
{
    pthread_mutex_lock(&mutex);
    is_set = true;
    pthread_cond_signal(&changed);
    pthread_mutex_unlock(&mutex);
    return unused;
}

/* A timeout that overflowed would lie in the past and end the wait at once. */
START_TEST(signal_ends_a_wait_of_any_length)
{
    const uint64_t timeouts_us[] = {60000000, UINT64_MAX / 2, UINT64_MAX - 1, UINT64_MAX};
    for (size_t i = 0; i < sizeof timeouts_us / sizeof timeouts_us[0]; i++) {
        pthread_t thread;
        pthread_mutex_lock(&mutex);
        is_set = false;
        ck_assert_int_eq(pthread_create(&thread, NULL, set, NULL), 0);
        while (!is_set)
            ck_assert(condition_wait_until(&changed, &mutex, clock_deadline_us(timeouts_us[i])));
        pthread_mutex_unlock(&mutex);
        ck_assert_int_eq(pthread_join(thread, NULL), 0);
    }
}
END_TEST

SUITE_MAIN("test_condition", wait_ends_at_the_deadline_and_not_before,
           signal_ends_a_wait_of_any_length)
