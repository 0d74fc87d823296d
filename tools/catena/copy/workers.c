#include "tools/catena/copy/workers.h"

#include <stdlib.h>

#include "tools/catena/common/cli.h"

struct workers_task {
    struct workers_task *next;
    void (*run)(void *context);
    void *context;
};

/* NULL: there will be no more. */
static struct workers_task *take(struct workers *workers)
{
    (void)pthread_mutex_lock(&workers->mutex);
    while (workers->first == NULL && !workers->is_over)
        (void)pthread_cond_wait(&workers->arrived, &workers->mutex);
    struct workers_task *task = workers->first;
    if (task != NULL && (workers->first = task->next) == NULL)
        workers->end = &workers->first;
    (void)pthread_mutex_unlock(&workers->mutex);
    return task;
}

static void *work(void *context)
{
    struct workers_task *task;
    while ((task = take(context)) != NULL) {
        task->run(task->context);
        free(task);
    }
    return NULL;
}

bool workers_start(struct workers *workers)
{
    *workers = (struct workers){.end = &workers->first};
    (void)pthread_mutex_init(&workers->mutex, NULL);
    (void)pthread_cond_init(&workers->arrived, NULL);
    while (workers->count < WORKERS_COUNT &&
           pthread_create(&workers->threads[workers->count], NULL, work, workers) == 0)
        workers->count++;
    return workers->count > 0;
}

void workers_add(struct workers *workers, void (*run)(void *context), void *context)
{
    struct workers_task *task = cli_alloc(sizeof *task);
    *task = (struct workers_task){.run = run, .context = context};
    (void)pthread_mutex_lock(&workers->mutex);
    *workers->end = task;
    workers->end = &task->next;
    (void)pthread_cond_signal(&workers->arrived);
    (void)pthread_mutex_unlock(&workers->mutex);
}

void workers_stop(struct workers *workers)
{
    (void)pthread_mutex_lock(&workers->mutex);
    workers->is_over = true;
    (void)pthread_cond_broadcast(&workers->arrived);
    (void)pthread_mutex_unlock(&workers->mutex);
    for (unsigned i = 0; i < workers->count; i++)
        (void)pthread_join(workers->threads[i], NULL);
}
