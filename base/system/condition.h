/* The timed wait on a condition variable. */
#ifndef CATENA_BASE_SYSTEM_CONDITION_H
#define CATENA_BASE_SYSTEM_CONDITION_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

/* Like pthread_cond_wait(), but returns false once clock_monotonic_us() has reached the deadline.
 * True: the thread was woken, perhaps spuriously. Either way the caller holds the mutex again and
 * must check what it waits for. UINT64_MAX waits without a limit.
 *
 * Setting the time of day has no effect on the wait, and the condition variable needs no attributes
 * for that. */
bool condition_wait_until(pthread_cond_t *condition, pthread_mutex_t *mutex, uint64_t deadline_us);

#endif
