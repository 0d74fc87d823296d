#include "base/system/clock.h"

#include <stdatomic.h>
#include <time.h>

#include "base/contract.h"

static int64_t read_ns(clockid_t id)
{
    struct timespec now;
    int failed = clock_gettime(id, &now);
    PRE(failed == 0);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

/* NTP slews both clocks alike, so they differ by the time that the host was suspended. In this
 * order, a delay between the readings makes the difference too small, never too large. */
static int64_t suspended_ns(void)
{
    static _Atomic int64_t largest_ns;
    int64_t boot_ns = read_ns(CLOCK_BOOTTIME);
    int64_t seen_ns = boot_ns - read_ns(CLOCK_MONOTONIC);
    int64_t known_ns = atomic_load(&largest_ns);
    while (seen_ns > known_ns)
        if (atomic_compare_exchange_weak(&largest_ns, &known_ns, seen_ns))
            return seen_ns;
    return known_ns;
}

/* The raw clock is read last, so it includes the delay that the suspended time may lack. */
uint64_t clock_boot_us(void)
{
    int64_t asleep_ns = suspended_ns();
    return (uint64_t)(asleep_ns + read_ns(CLOCK_MONOTONIC_RAW)) / 1000u;
}

uint64_t clock_monotonic_us(void)
{
    return (uint64_t)read_ns(CLOCK_MONOTONIC) / 1000u;
}

uint64_t clock_deadline_us(uint64_t timeout_us)
{
    uint64_t now_us = clock_monotonic_us();
    return timeout_us > UINT64_MAX - now_us ? UINT64_MAX : now_us + timeout_us;
}

uint64_t clock_wall_ms(void)
{
    return (uint64_t)read_ns(CLOCK_REALTIME) / 1000000u;
}
