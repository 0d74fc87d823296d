/* A thread can be preempted for long while it starts a connection. The linker lets us hold it up
 * right after it has put the connection into the transport's map (--wrap). */
#include <pthread.h>
#include <unistd.h>

#include "base/map.h"
#include "base/system/clock.h"
#include "base/system/condition.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/transport/harness.h"

enum { DIAL_MS = 1000, PREEMPTED_US = 2 * DIAL_MS * 1000 };

static _Thread_local bool has_entered_map;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* guards all below */
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static bool has_ended; /* the owner has heard that the connection failed */
static bool has_resumed;

void *__real_map_put(struct map *map, uint64_t key, void *value);
void *__wrap_map_put(struct map *map, uint64_t key, void *value);
int __real_pthread_mutex_unlock(pthread_mutex_t *mutex);
int __wrap_pthread_mutex_unlock(pthread_mutex_t *mutex);

void *__wrap_map_put(struct map *map, uint64_t key, void *value)
{
    has_entered_map = true;
    return __real_map_put(map, key, value);
}

/* The thread stays preempted until its connection has ended, or long after the dial's timeout. */
int __wrap_pthread_mutex_unlock(pthread_mutex_t *mutex)
{
    int result = __real_pthread_mutex_unlock(mutex);
    if (has_entered_map) {
        has_entered_map = false;
        uint64_t end_us = clock_deadline_us(PREEMPTED_US);
        (void)pthread_mutex_lock(&lock);
        while (!has_ended && clock_monotonic_us() < end_us)
            (void)condition_wait_until(&changed, &lock, end_us);
        has_resumed = true;
        (void)__real_pthread_mutex_unlock(&lock);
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
    (void)pthread_mutex_lock(&lock);
    bool was_started = has_resumed;
    has_ended = true;
    (void)pthread_cond_signal(&changed);
    (void)pthread_mutex_unlock(&lock);
    ck_assert(was_started);
    ck_assert_int_eq(event.err, ERR_TIMEOUT);
    transport_free(transport);
    (void)close(listening);
}
END_TEST

SUITE_MAIN("conn_start", a_connection_does_not_time_out_while_it_is_being_started)
