/* Threads that run blocking tasks, in the order in which these were added. The queue has no bound
 * of its own: a task holds a slot of a pool (pool.h) until it is done. */
#ifndef CATENA_TOOLS_CATENA_WORKERS_H
#define CATENA_TOOLS_CATENA_WORKERS_H

#include <pthread.h>
#include <stdbool.h>

enum { WORKERS_COUNT = 16 };

struct workers {
    pthread_mutex_t mutex; /* guards the queue and is_over */
    pthread_cond_t arrived;
    struct workers_task *first;
    struct workers_task **end;
    bool is_over;
    pthread_t threads[WORKERS_COUNT];
    unsigned count;
};

/* False: not even one thread could be started. */
bool workers_start(struct workers *workers);
/* Any thread; does not block. */
void workers_add(struct workers *workers, void (*run)(void *context), void *context);
/* Runs the remaining tasks, then ends the threads. */
void workers_stop(struct workers *workers);

#endif
