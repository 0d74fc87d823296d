#include "wire/transport/forks.h"

#include <pthread.h>

#include "base/contract.h"
#include "base/system/clock.h"
#include "base/system/condition.h"

static uint64_t count;  /* written only while the process has one thread */
static bool is_waiting; /* written only before the first transport */

/* glibc lets readers pass a waiting writer. That is what makes nesting safe. */
static pthread_rwlock_t gate;

static struct {
    pthread_mutex_t lock; /* all below; no other lock is taken under it */
    pthread_cond_t changed;
    uint32_t forks_waiting;
    uint32_t running;
    uint64_t newest_until_us;    /* FORKS_LOOKUP_MS after the newest one began */
    uint64_t abandoned_until_us; /* an abandoned one may be running until then */
} lookups;

/* Also in a child, where the locks may be held and count waiting threads that it does not have. */
static void reset(void)
{
    int failed = pthread_rwlock_init(&gate, NULL);
    failed |= pthread_mutex_init(&lookups.lock, NULL);
    INVARIANT(failed == 0);
    (void)pthread_cond_init(&lookups.changed, NULL);
    lookups.forks_waiting = lookups.running = 0;
    lookups.newest_until_us = lookups.abandoned_until_us = 0;
}

static void in_child(void)
{
    reset();
    count++;
}

/* Before a program's own constructors, which may open a client. */
__attribute__((constructor(101))) static void watch_forks(void)
{
    reset();
    int failed = pthread_atfork(NULL, NULL, in_child);
    INVARIANT(failed == 0);
}

uint64_t forks_count(void)
{
    return count;
}

/* Lookups first: the callbacks that end them share nng's threads with those that need the gate. */
static void before_fork(void)
{
    pthread_mutex_lock(&lookups.lock);
    lookups.forks_waiting++;
    for (;;) {
        uint64_t until_us =
            lookups.running > 0 ? lookups.newest_until_us : lookups.abandoned_until_us;
        if (clock_monotonic_us() >= until_us)
            break;
        (void)condition_wait_until(&lookups.changed, &lookups.lock, until_us);
    }
    pthread_mutex_unlock(&lookups.lock);
    (void)pthread_rwlock_wrlock(&gate);
}

static void in_parent(void)
{
    (void)pthread_rwlock_unlock(&gate);
    pthread_mutex_lock(&lookups.lock);
    lookups.forks_waiting--;
    pthread_cond_broadcast(&lookups.changed);
    pthread_mutex_unlock(&lookups.lock);
}

void forks_begin_waiting(void)
{
    is_waiting = true;
    int failed = pthread_atfork(before_fork, in_parent, NULL);
    INVARIANT(failed == 0);
}

void forks_block(void)
{
    int failed = is_waiting ? pthread_rwlock_rdlock(&gate) : 0;
    INVARIANT(failed == 0);
}

void forks_unblock(void)
{
    if (is_waiting)
        (void)pthread_rwlock_unlock(&gate);
}

static bool begin_lookup(bool may_wait)
{
    pthread_mutex_lock(&lookups.lock);
    while (may_wait && lookups.forks_waiting > 0)
        (void)pthread_cond_wait(&lookups.changed, &lookups.lock);
    bool has_begun = lookups.forks_waiting == 0;
    if (has_begun) {
        lookups.running++;
        lookups.newest_until_us = clock_monotonic_us() + FORKS_LOOKUP_MS * UINT64_C(1000);
    }
    pthread_mutex_unlock(&lookups.lock);
    return has_begun;
}

bool forks_lookup_try_begin(void)
{
    return begin_lookup(false);
}

void forks_lookup_begin(void)
{
    (void)begin_lookup(true);
}

void forks_lookup_end(bool is_abandoned)
{
    pthread_mutex_lock(&lookups.lock);
    PRE(lookups.running > 0);
    lookups.running--;
    if (is_abandoned)
        lookups.abandoned_until_us = lookups.newest_until_us;
    pthread_cond_broadcast(&lookups.changed);
    pthread_mutex_unlock(&lookups.lock);
}
