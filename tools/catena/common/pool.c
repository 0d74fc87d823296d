#include "tools/catena/common/pool.h"

#include "base/system/clock.h"
#include "base/system/condition.h"

enum { WAIT_US = 100000 };

void pool_init(struct pool *pool, unsigned count_max, uint64_t bytes_max)
{
    *pool = (struct pool){.count_max = count_max, .bytes_max = bytes_max};
    (void)pthread_mutex_init(&pool->mutex, NULL);
    (void)pthread_cond_init(&pool->changed, NULL);
}

static bool has_room(const struct pool *pool, uint64_t bytes)
{
    if (pool->count == 0)
        return true;
    return pool->count < pool->count_max && pool->bytes + bytes <= pool->bytes_max;
}

bool pool_enter(struct pool *pool, uint64_t bytes)
{
    uint64_t until_us = clock_deadline_us(WAIT_US);
    (void)pthread_mutex_lock(&pool->mutex);
    while (!has_room(pool, bytes))
        if (!condition_wait_until(&pool->changed, &pool->mutex, until_us))
            break;
    bool is_in = has_room(pool, bytes);
    if (is_in) {
        pool->count++;
        pool->bytes += bytes;
    }
    (void)pthread_mutex_unlock(&pool->mutex);
    return is_in;
}

void pool_leave(struct pool *pool, uint64_t bytes)
{
    (void)pthread_mutex_lock(&pool->mutex);
    pool->count--;
    pool->bytes -= bytes;
    (void)pthread_cond_broadcast(&pool->changed);
    (void)pthread_mutex_unlock(&pool->mutex);
}

bool pool_is_empty(struct pool *pool, unsigned wait_ms)
{
    uint64_t until_us = clock_deadline_us((uint64_t)wait_ms * 1000);
    (void)pthread_mutex_lock(&pool->mutex);
    while (pool->count > 0)
        if (!condition_wait_until(&pool->changed, &pool->mutex, until_us))
            break;
    bool is_empty = pool->count == 0;
    (void)pthread_mutex_unlock(&pool->mutex);
    return is_empty;
}

void pool_wait(struct pool *pool)
{
    uint64_t until_us = clock_deadline_us(WAIT_US);
    (void)pthread_mutex_lock(&pool->mutex);
    (void)condition_wait_until(&pool->changed, &pool->mutex, until_us);
    (void)pthread_mutex_unlock(&pool->mutex);
}
