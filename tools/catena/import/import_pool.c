#include "tools/catena/import/import_pool.h"

#include <stdlib.h>

#include "base/system/clock.h"
#include "base/system/condition.h"
#include "tools/catena/import/import_key.h"
#include "tools/gateway/text/encode.h"

/* The queue lasts while the next page is listed. */
enum { QUEUED_VERSIONS_MAX = 4000, TICK_US = 200000 };

struct import_pool {
    struct import_bucket *bucket;
    pthread_t *threads;
    unsigned thread_count;
    pthread_mutex_t lock; /* of all below */
    pthread_cond_t has_work;
    pthread_cond_t has_room;
    struct import_history *first;
    struct import_history *last;
    size_t queued;     /* the weight of the keys in the queue */
    size_t unfinished; /* keys that are queued or in flight */
    bool is_closed;
};

static size_t weight(const struct import_history *history)
{
    return history->count > 0 ? history->count : 1;
}

/* With the lock. NULL: no more will come. */
static struct import_history *take(struct import_pool *pool)
{
    while (pool->first == NULL && !pool->is_closed)
        (void)pthread_cond_wait(&pool->has_work, &pool->lock);
    struct import_history *history = pool->first;
    if (history == NULL)
        return NULL;
    pool->first = history->next;
    history->next = NULL;
    bool was_over_half = pool->queued > QUEUED_VERSIONS_MAX / 2;
    pool->queued -= weight(history);
    if (was_over_half && pool->queued <= QUEUED_VERSIONS_MAX / 2)
        (void)pthread_cond_signal(&pool->has_room);
    return history;
}

static void *work(void *context)
{
    struct import_pool *pool = context;
    struct import_worker worker;
    import_worker_init(&worker, pool->bucket);
    (void)pthread_mutex_lock(&pool->lock);
    for (struct import_history *history = take(pool); history != NULL; history = take(pool)) {
        (void)pthread_mutex_unlock(&pool->lock);
        import_key(&worker, history);
        import_histories_free(history);
        (void)pthread_mutex_lock(&pool->lock);
        if (--pool->unfinished == 0)
            (void)pthread_cond_signal(&pool->has_room);
    }
    (void)pthread_mutex_unlock(&pool->lock);
    import_worker_release(&worker);
    return NULL;
}

/* With the lock. */
static void wait_a_tick(struct import_pool *pool)
{
    (void)condition_wait_until(&pool->has_room, &pool->lock, clock_monotonic_us() + TICK_US);
    import_report_progress(&pool->bucket->import->report, pool->bucket->name);
}

struct import_pool *import_pool_start(struct import_bucket *bucket)
{
    struct import_pool *pool = gw_zalloc(sizeof *pool);
    pool->bucket = bucket;
    pool->threads = cli_alloc(bucket->import->jobs * sizeof *pool->threads);
    (void)pthread_mutex_init(&pool->lock, NULL);
    (void)pthread_cond_init(&pool->has_work, NULL);
    (void)pthread_cond_init(&pool->has_room, NULL);
    while (pool->thread_count < bucket->import->jobs &&
           pthread_create(&pool->threads[pool->thread_count], NULL, work, pool) == 0)
        pool->thread_count++;
    if (pool->thread_count > 0)
        return pool;
    import_pool_finish(pool);
    return NULL;
}

void import_pool_add(struct import_pool *pool, struct import_history *history)
{
    (void)pthread_mutex_lock(&pool->lock);
    while (pool->queued >= QUEUED_VERSIONS_MAX)
        wait_a_tick(pool);
    history->next = NULL;
    if (pool->first == NULL)
        pool->first = history;
    else
        pool->last->next = history;
    pool->last = history;
    pool->queued += weight(history);
    pool->unfinished++;
    (void)pthread_cond_signal(&pool->has_work);
    (void)pthread_mutex_unlock(&pool->lock);
}

void import_pool_drain(struct import_pool *pool)
{
    (void)pthread_mutex_lock(&pool->lock);
    while (pool->unfinished > 0)
        wait_a_tick(pool);
    (void)pthread_mutex_unlock(&pool->lock);
}

void import_pool_finish(struct import_pool *pool)
{
    import_pool_drain(pool);
    (void)pthread_mutex_lock(&pool->lock);
    pool->is_closed = true;
    (void)pthread_cond_broadcast(&pool->has_work);
    (void)pthread_mutex_unlock(&pool->lock);
    for (unsigned i = 0; i < pool->thread_count; i++)
        (void)pthread_join(pool->threads[i], NULL);
    (void)pthread_cond_destroy(&pool->has_room);
    (void)pthread_cond_destroy(&pool->has_work);
    (void)pthread_mutex_destroy(&pool->lock);
    free(pool->threads);
    free(pool);
}
