#include "chainnode/io/reclaimer.h"

#include <pthread.h>
#include <stdbool.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/system/clock.h"
#include "base/system/condition.h"

struct reclaimer {
    struct reclaimer_options options;
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    bool is_stopping;
};

static void *reclaimer_run(void *argument)
{
    (void)pthread_setname_np(pthread_self(), "reclaimer");
    struct reclaimer *reclaimer = argument;
    (void)pthread_mutex_lock(&reclaimer->mutex);
    while (!reclaimer->is_stopping) {
        uint64_t until_us = clock_deadline_us(reclaimer->options.period_us);
        while (!reclaimer->is_stopping &&
               condition_wait_until(&reclaimer->changed, &reclaimer->mutex, until_us)) {
        }
        if (reclaimer->is_stopping)
            continue;
        (void)pthread_mutex_unlock(&reclaimer->mutex);
        reclaimer->options.reclaim(reclaimer->options.context);
        (void)pthread_mutex_lock(&reclaimer->mutex);
    }
    (void)pthread_mutex_unlock(&reclaimer->mutex);
    return NULL;
}

struct reclaimer *reclaimer_new(const struct reclaimer_options *options)
{
    struct reclaimer *reclaimer = mem_calloc(1, sizeof *reclaimer);
    reclaimer->options = *options;
    int failed = pthread_mutex_init(&reclaimer->mutex, NULL);
    failed |= pthread_cond_init(&reclaimer->changed, NULL);
    failed |= pthread_create(&reclaimer->thread, NULL, reclaimer_run, reclaimer);
    PRE(failed == 0);
    return reclaimer;
}

void reclaimer_free(struct reclaimer *reclaimer)
{
    if (reclaimer == NULL)
        return;
    (void)pthread_mutex_lock(&reclaimer->mutex);
    reclaimer->is_stopping = true;
    (void)pthread_cond_signal(&reclaimer->changed);
    (void)pthread_mutex_unlock(&reclaimer->mutex);
    (void)pthread_join(reclaimer->thread, NULL);
    (void)pthread_cond_destroy(&reclaimer->changed);
    (void)pthread_mutex_destroy(&reclaimer->mutex);
    mem_free(reclaimer);
}
