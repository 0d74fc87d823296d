/* A late batch is blamed on the disk only while no thread wants the CPU. */
#include <pthread.h>
#include <stdatomic.h>

#include "chainnode/io/load/cpu_wait.h"
#include "tests/unit/base/suite.h"

enum { START_US = 100000000, STEP_US = 100000, STEPS = 30 };

static atomic_bool must_stop;

static void *spin(void *argument)
{
    while (!atomic_load(&must_stop))
        continue;
    return argument;
}

/* What a heartbeat says of a batch that has waited for three seconds. */
static uint64_t reported_ms(void)
{
    struct cpu_wait wait = {0};
    struct disk_meter meter = {0};
    uint64_t wait_ms = 0;
    for (uint64_t step = 1; step <= STEPS; step++) {
        uint64_t batch_us = 0;
        wait_ms = step * STEP_US / 1000;
        cpu_wait_look(&wait, &meter, START_US + (step * STEP_US), wait_ms);
        disk_meter_discount(&meter, START_US + (step * STEP_US), &wait_ms, &batch_us);
    }
    return wait_ms;
}

START_TEST(a_wait_while_all_threads_sleep_is_a_stall)
{
    ck_assert_uint_eq(reported_ms(), 3000);
}
END_TEST

START_TEST(a_wait_while_a_thread_wants_the_cpu_is_none)
{
    pthread_t thread;
    ck_assert_int_eq(pthread_create(&thread, NULL, spin, NULL), 0);
    uint64_t wait_ms = reported_ms();
    for (unsigned tries = 0; wait_ms >= 1000 && tries < 1000; tries++) /* it may not spin yet */
        wait_ms = reported_ms();
    atomic_store(&must_stop, true);
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
    ck_assert_uint_lt(wait_ms, 1000);
}
END_TEST

START_TEST(a_stall_stays_one_when_a_thread_gets_busy)
{
    struct cpu_wait wait = {0};
    struct disk_meter meter = {0};
    pthread_t thread = pthread_self();
    for (uint64_t step = 1; step <= STEPS; step++) {
        if (step == STEPS / 2)
            ck_assert_int_eq(pthread_create(&thread, NULL, spin, NULL), 0);
        cpu_wait_look(&wait, &meter, START_US + (step * STEP_US), step * STEP_US / 1000);
    }
    atomic_store(&must_stop, true);
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
    ck_assert_uint_eq(atomic_load(&meter.busy_us), 0);
}
END_TEST

SUITE_MAIN("cpu_wait", a_stall_stays_one_when_a_thread_gets_busy,
           a_wait_while_all_threads_sleep_is_a_stall, a_wait_while_a_thread_wants_the_cpu_is_none)
