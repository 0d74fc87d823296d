/* The transport's clock, and how any thread asks the keeper to look (keeper.c). */
#include "base/system/clock.h"
#include "wire/transport/internal.h"

uint64_t transport_now_us(struct transport *transport)
{
    return clock_monotonic_us() - atomic_load_explicit(&transport->lost_us, memory_order_relaxed);
}

void keeper_look_by(struct transport *transport, uint64_t at_us)
{
    struct keeper *keeper = &transport->keeper;
    pthread_mutex_lock(&keeper->lock);
    if (at_us < keeper->due_us) {
        keeper->due_us = at_us;
        pthread_cond_signal(&keeper->changed);
    }
    pthread_mutex_unlock(&keeper->lock);
}

void keeper_wake(struct transport *transport)
{
    struct keeper *keeper = &transport->keeper;
    pthread_mutex_lock(&keeper->lock);
    keeper->is_woken = true;
    pthread_cond_signal(&keeper->changed);
    pthread_mutex_unlock(&keeper->lock);
}
