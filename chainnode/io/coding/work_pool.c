#include "chainnode/io/coding/work_pool.h"

#include <pthread.h>

#include "base/contract.h"

struct work_pool {
    struct work_pool_options options;
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    struct list_node works;
    bool is_stopping;
    uint32_t started;
    pthread_t threads[];
};

/* NULL: the pool stops. */
static struct cn_work *take(struct work_pool *pool)
{
    (void)pthread_mutex_lock(&pool->mutex);
    while (list_is_empty(&pool->works) && !pool->is_stopping)
        (void)pthread_cond_wait(&pool->changed, &pool->mutex);
    struct cn_work *work =
        pool->is_stopping ? NULL : CONTAINER_OF(pool->works.next, struct cn_work, link);
    if (work != NULL)
        list_remove(&work->link);
    (void)pthread_mutex_unlock(&pool->mutex);
    return work;
}

static void *run(void *argument)
{
    struct work_pool *pool = argument;
    if (pool->options.name != NULL)
        (void)pthread_setname_np(pthread_self(), pool->options.name);
    for (struct cn_work *work; (work = take(pool)) != NULL;) {
        cn_work_run(work, pool->options.kv);
        pool->options.done(pool->options.context, work);
    }
    return NULL;
}

struct work_pool *work_pool_new(const struct work_pool_options *options)
{
    PRE(options->threads > 0);
    struct work_pool *pool = mem_calloc(1, sizeof *pool + (options->threads * sizeof(pthread_t)));
    pool->options = *options;
    list_init(&pool->works);
    int failure = pthread_mutex_init(&pool->mutex, NULL);
    failure |= pthread_cond_init(&pool->changed, NULL);
    failure |= pthread_create(&pool->threads[0], NULL, run, pool);
    PRE(failure == 0);
    pool->started = 1;
    return pool;
}

void work_pool_free(struct work_pool *pool)
{
    if (pool == NULL)
        return;
    (void)pthread_mutex_lock(&pool->mutex);
    pool->is_stopping = true;
    (void)pthread_cond_broadcast(&pool->changed);
    (void)pthread_mutex_unlock(&pool->mutex);
    for (uint32_t i = 0; i < pool->started; i++)
        (void)pthread_join(pool->threads[i], NULL);
    LIST_FOREACH_SAFE (link, &pool->works)
        cn_work_free(CONTAINER_OF(link, struct cn_work, link));
    (void)pthread_cond_destroy(&pool->changed);
    (void)pthread_mutex_destroy(&pool->mutex);
    mem_free(pool);
}

void work_pool_submit(struct work_pool *pool, struct cn_work *work)
{
    (void)pthread_mutex_lock(&pool->mutex);
    list_append(&pool->works, &work->link);
    if (pool->started < pool->options.threads &&
        pthread_create(&pool->threads[pool->started], NULL, run, pool) == 0)
        pool->started++;
    (void)pthread_mutex_unlock(&pool->mutex);
    (void)pthread_cond_signal(&pool->changed);
}
