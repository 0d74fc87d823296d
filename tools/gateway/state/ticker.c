#include "tools/gateway/state/ticker.h"

#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>

#include "base/system/clock.h"
#include "base/system/condition.h"
#include "tools/gateway/text/encode.h"

struct gw_ticker {
    uint64_t every_us;
    void (*tick)(void *context);
    void *context;
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t stopping_cond;
    bool is_stopping; /* guarded by mutex */
};

static void *run(void *context)
{
    struct gw_ticker *ticker = context;
    pthread_mutex_lock(&ticker->mutex);
    uint64_t next_us = clock_monotonic_us() + ticker->every_us;
    while (!ticker->is_stopping) {
        if (clock_monotonic_us() < next_us) {
            (void)condition_wait_until(&ticker->stopping_cond, &ticker->mutex, next_us);
            continue;
        }
        next_us = clock_monotonic_us() + ticker->every_us;
        pthread_mutex_unlock(&ticker->mutex);
        ticker->tick(ticker->context);
        pthread_mutex_lock(&ticker->mutex);
    }
    pthread_mutex_unlock(&ticker->mutex);
    return NULL;
}

static void ticker_free(struct gw_ticker *ticker)
{
    pthread_cond_destroy(&ticker->stopping_cond);
    pthread_mutex_destroy(&ticker->mutex);
    free(ticker);
}

struct gw_ticker *gw_ticker_start(uint64_t every_us, void (*tick)(void *context), void *context)
{
    struct gw_ticker *ticker = gw_zalloc(sizeof *ticker);
    ticker->every_us = every_us;
    ticker->tick = tick;
    ticker->context = context;
    pthread_mutex_init(&ticker->mutex, NULL);
    pthread_cond_init(&ticker->stopping_cond, NULL);
    if (pthread_create(&ticker->thread, NULL, run, ticker) != 0) {
        ticker_free(ticker);
        return NULL;
    }
    return ticker;
}

void gw_ticker_stop(struct gw_ticker *ticker)
{
    if (ticker == NULL)
        return;
    pthread_mutex_lock(&ticker->mutex);
    ticker->is_stopping = true;
    pthread_cond_signal(&ticker->stopping_cond);
    pthread_mutex_unlock(&ticker->mutex);
    pthread_join(ticker->thread, NULL);
    ticker_free(ticker);
}
