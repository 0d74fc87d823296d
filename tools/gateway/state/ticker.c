#include "tools/gateway/state/ticker.h"

#include <stdlib.h>

#include "base/system/clock.h"
#include "base/system/condition.h"
#include "base/system/stoppable_thread.h"
#include "tools/gateway/text/encode.h"

struct gw_ticker {
    uint64_t every_us;
    void (*tick)(void *context);
    void *context;
    struct stoppable_thread thread;
};

static void *run(void *context)
{
    struct gw_ticker *ticker = context;
    pthread_mutex_lock(&ticker->thread.mutex);
    uint64_t next_us = clock_monotonic_us() + ticker->every_us;
    while (!atomic_load(&ticker->thread.is_stopping)) {
        if (clock_monotonic_us() < next_us) {
            (void)condition_wait_until(&ticker->thread.changed, &ticker->thread.mutex, next_us);
            continue;
        }
        next_us = clock_monotonic_us() + ticker->every_us;
        pthread_mutex_unlock(&ticker->thread.mutex);
        ticker->tick(ticker->context);
        pthread_mutex_lock(&ticker->thread.mutex);
    }
    pthread_mutex_unlock(&ticker->thread.mutex);
    return NULL;
}

struct gw_ticker *gw_ticker_start(uint64_t every_us, void (*tick)(void *context), void *context)
{
    struct gw_ticker *ticker = gw_zalloc(sizeof *ticker);
    ticker->every_us = every_us;
    ticker->tick = tick;
    ticker->context = context;
    pthread_mutex_init(&ticker->thread.mutex, NULL);
    pthread_cond_init(&ticker->thread.changed, NULL);
    if (pthread_create(&ticker->thread.id, NULL, run, ticker) != 0) {
        free(ticker);
        return NULL;
    }
    return ticker;
}

void gw_ticker_stop(struct gw_ticker *ticker)
{
    if (ticker == NULL)
        return;
    stoppable_thread_stop(&ticker->thread);
    free(ticker);
}
