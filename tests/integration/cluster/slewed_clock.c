/* Preloaded into a node: NTP slows CLOCK_BOOTTIME by a tenth, the kernel's limit. A real slew would
 * hit the whole machine. It would also slow CLOCK_MONOTONIC, which stays right here because the
 * kernel's timed waits use it; test_clock.c slews both. */
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc's names are reserved */
__attribute__((visibility("default"))) int clock_gettime(clockid_t id, struct timespec *ret_now)
{
    const long long second_ns = 1000000000;
    int result = (int)syscall(SYS_clock_gettime, id, ret_now);
    if (result == 0 && id == CLOCK_BOOTTIME) {
        long long ns = ((ret_now->tv_sec * second_ns) + ret_now->tv_nsec) / 10 * 9;
        *ret_now = (struct timespec){.tv_sec = ns / second_ns, .tv_nsec = ns % second_ns};
    }
    return result;
}
