/* The operating system's clocks. Cores never call these: time reaches them as a field of events. */
#ifndef CATENA_BASE_SYSTEM_CLOCK_H
#define CATENA_BASE_SYSTEM_CLOCK_H

#include <stdint.h>

/* Microseconds since the host started, for leases and detectors (R30): suspension counts, and NTP
 * cannot change the rate. It is none of the kernel's clocks: compare it only with itself. */
uint64_t clock_boot_us(void);
/* Microseconds of CLOCK_MONOTONIC: for measuring durations. */
uint64_t clock_monotonic_us(void);
/* What clock_monotonic_us() will be after the timeout; UINT64_MAX if that is too far to count. */
uint64_t clock_deadline_us(uint64_t timeout_us);
/* Milliseconds since 1970 (CLOCK_REALTIME): for people only, never decides an order. */
uint64_t clock_wall_ms(void);

#endif
