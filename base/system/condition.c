#include "base/system/condition.h"

#include <errno.h>
#include <time.h>

#include "base/contract.h"

bool condition_wait_until(pthread_cond_t *condition, pthread_mutex_t *mutex, uint64_t deadline_us)
{
    uint64_t seconds = deadline_us / 1000000u;
    int result;
    if (seconds > INT32_MAX) { /* 68 years after boot, and more than a 32-bit time_t holds */
        result = pthread_cond_wait(condition, mutex);
    } else {
        const struct timespec until = {.tv_sec = (time_t)seconds,
                                       .tv_nsec = (long)(deadline_us % 1000000u) * 1000};
        result = pthread_cond_clockwait(condition, mutex, CLOCK_MONOTONIC, &until);
    }
    INVARIANT(result == 0 || result == ETIMEDOUT);
    return result == 0;
}
