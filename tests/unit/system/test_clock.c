/* The clock of leases (R30): against the kernel, and against a model of it that can be slewed and
 * suspended. Each test is a process of its own, so none sees another's suspensions. */
#include <fcntl.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "base/system/clock.h"
#include "tests/unit/base/suite.h"

#define SECOND_US INT64_C(1000000)

static struct {
    bool is_on;
    int64_t raw_us;
    int64_t monotonic_us;
    int64_t suspended_us;
    int64_t read_us; /* passes after each reading, as if the thread were preempted */
} model;

static void run_for(int64_t us, int64_t slew_percent)
{
    model.raw_us += us;
    model.monotonic_us += us + (us * slew_percent / 100);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
int __real_clock_gettime(clockid_t id, struct timespec *ret_now);
int __wrap_clock_gettime(clockid_t id, struct timespec *ret_now);

int __wrap_clock_gettime(clockid_t id, struct timespec *ret_now)
{
    if (!model.is_on) {
        return __real_clock_gettime(id, ret_now);
    }
    int64_t us = id == CLOCK_MONOTONIC_RAW ? model.raw_us : model.monotonic_us;
    us += id == CLOCK_BOOTTIME ? model.suspended_us : 0;
    *ret_now = (struct timespec){.tv_sec = us / SECOND_US, .tv_nsec = us % SECOND_US * 1000};
    run_for(model.read_us, 0);
    return 0;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

START_TEST(a_slew_does_not_change_the_rate)
{
    model.is_on = true;
    for (int64_t percent = -10; percent <= 10; percent += 5) {
        uint64_t before_us = clock_boot_us();
        run_for(SECOND_US, percent);
        ck_assert_uint_eq(clock_boot_us() - before_us, SECOND_US);
    }
    model.is_on = false;
}
END_TEST

START_TEST(a_reading_lies_within_its_call_despite_suspensions_and_preemptions)
{
    model.is_on = true;
    for (int64_t i = 0; i < 100; i++) {
        model.suspended_us += i % 3 == 0 ? 5 * SECOND_US : 0;
        model.read_us = i % 7 * SECOND_US;
        run_for(SECOND_US, -8);
        int64_t called_us = model.raw_us + model.suspended_us;
        int64_t now_us = (int64_t)clock_boot_us();
        ck_assert_int_ge(now_us, called_us);
        ck_assert_int_le(now_us, model.raw_us + model.suspended_us);
    }
    model.is_on = false;
}
END_TEST

static uint64_t kernel_us(clockid_t id)
{
    struct timespec now;
    ck_assert_int_eq(clock_gettime(id, &now), 0);
    return (uint64_t)((now.tv_sec * SECOND_US) + (now.tv_nsec / 1000));
}

/* In a time namespace the kernel moves CLOCK_BOOTTIME alone, as it does after a suspension. */
static bool skip_a_year(void)
{
    static const char offset[] = "boottime 31536000 0";
    if (unshare(CLONE_NEWUSER | CLONE_NEWTIME) != 0) {
        return false;
    }
    int offsets = open("/proc/self/timens_offsets", O_WRONLY | O_CLOEXEC);
    bool is_set = write(offsets, offset, sizeof offset - 1) > 0;
    int space = open("/proc/self/ns/time_for_children", O_RDONLY | O_CLOEXEC);
    bool is_entered = is_set && setns(space, CLONE_NEWTIME) == 0;
    (void)close(space);
    (void)close(offsets);
    return is_entered;
}

START_TEST(a_suspension_in_the_real_kernel_counts)
{
    uint64_t raw_us = kernel_us(CLOCK_MONOTONIC_RAW);
    uint64_t boot_us = kernel_us(CLOCK_BOOTTIME);
    uint64_t before_us = clock_boot_us();
    ck_assert_uint_ge(before_us, raw_us);
    if (!skip_a_year()) {
        (void)puts("SKIPPED: time namespaces are not allowed here");
        return;
    }
    uint64_t passed_us = clock_boot_us() - before_us;
    ck_assert_uint_gt(passed_us, 86400 * SECOND_US);
    ck_assert_uint_le(passed_us, kernel_us(CLOCK_BOOTTIME) - boot_us + SECOND_US);
}
END_TEST

SUITE_MAIN("clock", a_slew_does_not_change_the_rate,
           a_reading_lies_within_its_call_despite_suspensions_and_preemptions,
           a_suspension_in_the_real_kernel_counts)
