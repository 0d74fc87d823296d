/* A thread can be preempted for long while it starts a connection. The linker lets us hold it up
 * right after it has put the connection into the transport's map (--wrap). */
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

#include "base/map.h"
#include "base/system/clock.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/transport/harness.h"

enum { DIAL_MS = 1000, PREEMPTED_US = 2 * DIAL_MS * 1000, POLL_US = 10000 };

static _Thread_local bool has_entered_map;
static atomic_bool was_preempted;
static atomic_bool is_preempted;

void *__real_map_put(struct map *map, uint64_t key, void *value);
void *__wrap_map_put(struct map *map, uint64_t key, void *value);
int __real_pthread_mutex_unlock(pthread_mutex_t *mutex);
int __wrap_pthread_mutex_unlock(pthread_mutex_t *mutex);

void *__wrap_map_put(struct map *map, uint64_t key, void *value)
{
    has_entered_map = true;
    return __real_map_put(map, key, value);
}

int __wrap_pthread_mutex_unlock(pthread_mutex_t *mutex)
{
    int result = __real_pthread_mutex_unlock(mutex);
    if (has_entered_map) {
        has_entered_map = false;
        was_preempted = true;
        is_preempted = true;
        for (uint64_t end_us = clock_deadline_us(PREEMPTED_US); clock_monotonic_us() < end_us;)
            (void)usleep(POLL_US);
        is_preempted = false;
    }
    return result;
}

/* The owner frees a connection that has ended, and the preempted thread would go on to use it. */
START_TEST(a_connection_does_not_time_out_while_it_is_being_started)
{
    char address[64];
    int listening = harness_raw_listen(address);
    struct transport_options options = harness_options();
    struct transport *transport = transport_new(&options);
    transport_dial(transport, address, 1, DIAL_MS);
    struct transport_event event = harness_expect(transport, TRANSPORT_FAILED);
    ck_assert(was_preempted);
    ck_assert(!is_preempted);
    ck_assert_int_eq(event.err, ERR_TIMEOUT);
    transport_free(transport);
    (void)close(listening);
}
END_TEST

SUITE_MAIN("conn_start", a_connection_does_not_time_out_while_it_is_being_started)
