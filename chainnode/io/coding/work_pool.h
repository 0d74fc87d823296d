/* The threads that run the core's works (CN_EFFECT_WORK). They are not the chunk readers, so that
 * clients never queue behind background coding. One starts with the pool, so that a node goes on
 * when the system refuses threads later. The others start with the first works. */
#ifndef CATENA_CHAINNODE_IO_CODING_WORK_POOL_H
#define CATENA_CHAINNODE_IO_CODING_WORK_POOL_H

#include "chainnode/core/format/work.h"

struct work_pool;

struct work_pool_options {
    const char *name; /* of its threads; NULL: they inherit one */
    const struct kv *kv;
    uint32_t threads;
    /* Takes a work that has run. It is called on the pool's threads, without a lock. */
    void (*done)(void *context, struct cn_work *work);
    void *context;
};

struct work_pool *work_pool_new(const struct work_pool_options *options);
/* Waits for the works that are running, and drops the others. NULL is allowed. */
void work_pool_free(struct work_pool *pool);
/* Takes the work. */
void work_pool_submit(struct work_pool *pool, struct cn_work *work);

#endif
