/* A late batch is blamed on the disk only while no thread wants the CPU. */
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>

#include "base/system/clock.h"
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

/* A sanitizer has a thread of its own, which is runnable now and then. */
static void eventually(bool (*holds)(void))
{
    uint64_t deadline_us = clock_monotonic_us() + 30000000;
    while (!holds()) {
        ck_assert_uint_lt(clock_monotonic_us(), deadline_us);
        (void)sched_yield();
    }
}

static bool is_stall(void)
{
    return reported_ms() == 3000;
}

static bool is_excused(void)
{
    return reported_ms() < 1000;
}

START_TEST(a_wait_while_all_threads_sleep_is_a_stall)
{
    eventually(is_stall);
}
END_TEST

START_TEST(a_wait_while_a_thread_wants_the_cpu_is_none)
{
    pthread_t thread;
    atomic_store(&must_stop, false);
    ck_assert_int_eq(pthread_create(&thread, NULL, spin, NULL), 0);
    eventually(is_excused);
    atomic_store(&must_stop, true);
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
}
END_TEST

static bool stays_stall(void)
{
    atomic_store(&must_stop, false);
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
    return atomic_load(&meter.busy_us) == 0;
}

START_TEST(a_stall_stays_one_when_a_thread_gets_busy)
{
    eventually(stays_stall);
}
END_TEST

SUITE_MAIN("cpu_wait", a_stall_stays_one_when_a_thread_gets_busy,
           a_wait_while_all_threads_sleep_is_a_stall, a_wait_while_a_thread_wants_the_cpu_is_none)
