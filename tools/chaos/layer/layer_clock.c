/* Loaded into a daemon before everything else (LD_PRELOAD): clocks that are wrong. The time of day
 * jumps; the clock that runs on steadily does so at another rate.
 *
 * A wait until some time names it by the wrong clock, and the kernel has the right one: so it is
 * translated. Durations are left as they are. */
#include <fcntl.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "tools/chaos/layer/layer.h"

enum { MILLION = 1000000, YEAR_2001_S = 1000000000 };

static int (*real_clock_gettime)(clockid_t, struct timespec *);
static int (*real_pthread_cond_timedwait)(pthread_cond_t *, pthread_mutex_t *,
                                          const struct timespec *);
static int (*real_pthread_cond_clockwait)(pthread_cond_t *, pthread_mutex_t *, clockid_t,
                                          const struct timespec *);

__attribute__((constructor)) static void start(void)
{
    (void)REAL(clock_gettime);
    (void)REAL(pthread_cond_timedwait);
    (void)REAL(pthread_cond_clockwait);
}

static bool is_wall(clockid_t id)
{
    return id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE;
}

static bool is_steady(clockid_t id)
{
    return id == CLOCK_MONOTONIC || id == CLOCK_BOOTTIME || id == CLOCK_MONOTONIC_COARSE ||
           id == CLOCK_MONOTONIC_RAW;
}

/* The steady clocks differ by constants: their rate is that of the monotonic one. */
static long long ahead_us(clockid_t id)
{
    struct timespec now;
    if (is_wall(id))
        return atomic_load_explicit(&layer_control->clock.wall_ahead_us, memory_order_relaxed);
    if (!is_steady(id) ||
        atomic_load_explicit(&layer_control->clock.edits, memory_order_relaxed) == 0 ||
        REAL(clock_gettime)(CLOCK_MONOTONIC, &now) != 0)
        return 0;
    return clock_control_ahead(&layer_control->clock,
                               (long long)now.tv_sec * MILLION + now.tv_nsec / 1000);
}

static struct timespec shift(const struct timespec *time, long long us)
{
    long long ns = time->tv_nsec + us % MILLION * 1000;
    long long s = time->tv_sec + us / MILLION;
    s += ns < 0 ? -1 : ns / (MILLION * 1000LL);
    ns = (ns + MILLION * 1000LL) % (MILLION * 1000LL);
    return (struct timespec){.tv_sec = (time_t)s, .tv_nsec = (long)ns};
}

LAYER int clock_gettime(clockid_t id, struct timespec *ret_now)
{
    int result = REAL(clock_gettime)(id, ret_now);
    long long us = result == 0 ? ahead_us(id) : 0;
    if (us != 0)
        *ret_now = shift(ret_now, us);
    return result;
}

LAYER int gettimeofday(struct timeval *restrict ret_now, void *restrict zone)
{
    struct timespec now;
    (void)zone;
    int result = clock_gettime(CLOCK_REALTIME, &now);
    *ret_now = (struct timeval){.tv_sec = now.tv_sec, .tv_usec = now.tv_nsec / 1000};
    return result;
}

LAYER time_t time(time_t *ret_now)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    if (ret_now != NULL)
        *ret_now = now.tv_sec;
    return now.tv_sec;
}

/* A condition does not tell its clock; the number does. */
LAYER int pthread_cond_timedwait(pthread_cond_t *restrict condition,
                                 pthread_mutex_t *restrict mutex,
                                 const struct timespec *restrict until)
{
    clockid_t id = until->tv_sec > YEAR_2001_S ? CLOCK_REALTIME : CLOCK_MONOTONIC;
    struct timespec true_until = shift(until, -ahead_us(id));
    return REAL(pthread_cond_timedwait)(condition, mutex, &true_until);
}

LAYER int pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *mutex, clockid_t id,
                                 const struct timespec *until)
{
    struct timespec true_until = shift(until, -ahead_us(id));
    return REAL(pthread_cond_clockwait)(condition, mutex, id, &true_until);
}
