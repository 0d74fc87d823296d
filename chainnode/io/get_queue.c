#include "chainnode/io/get_queue.h"

#include <pthread.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/system/clock.h"

struct get_thread {
    struct get_queue *queue;
    pthread_t thread;
    uint64_t since_us; /* with the mutex: its load began then; 0: it has none */
};

struct get_queue {
    struct get_queue_options options;
    struct get_thread threads[GET_THREADS];
    uint32_t threads_count;
    uint32_t count;

    pthread_mutex_t mutex; /* for what follows */
    pthread_cond_t changed;
    struct list_node resumed; /* wait for a further load */
    struct list_node fresh;   /* wait for their first load, oldest first */
    struct list_node loaded;
    bool is_stopping;
};

void waiting_get_free(struct waiting_get *get)
{
    wire_message_release(&get->message);
    kv_loads_free(get->loads);
    mem_free(get);
}

static struct waiting_get *first_of(const struct list_node *list)
{
    return list_is_empty(list) ? NULL : CONTAINER_OF(list->next, struct waiting_get, node);
}

/* With the mutex. NULL: the queue ends. */
static struct waiting_get *wait_for_get(struct get_queue *queue)
{
    while (!queue->is_stopping) {
        struct waiting_get *get =
            first_of(list_is_empty(&queue->resumed) ? &queue->fresh : &queue->resumed);
        if (get != NULL) {
            list_remove(&get->node);
            return get;
        }
        (void)pthread_cond_wait(&queue->changed, &queue->mutex);
    }
    return NULL;
}

static void *thread_run(void *argument)
{
    (void)pthread_setname_np(pthread_self(), "get-reader");
    struct get_thread *self = argument;
    struct get_queue *queue = self->queue;
    (void)pthread_mutex_lock(&queue->mutex);
    for (struct waiting_get *get = wait_for_get(queue); get != NULL; get = wait_for_get(queue)) {
        self->since_us = clock_monotonic_us();
        (void)pthread_mutex_unlock(&queue->mutex);
        queue->options.load(queue->options.context, get->loads);
        get->loads_count++;
        (void)pthread_mutex_lock(&queue->mutex);
        self->since_us = 0;
        list_append(&queue->loaded, &get->node);
        (void)pthread_mutex_unlock(&queue->mutex);
        queue->options.loaded(queue->options.context);
        (void)pthread_mutex_lock(&queue->mutex);
    }
    (void)pthread_mutex_unlock(&queue->mutex);
    return NULL;
}

struct get_queue *get_queue_new(const struct get_queue_options *options)
{
    struct get_queue *queue = mem_calloc(1, sizeof *queue);
    queue->options = *options;
    list_init(&queue->resumed);
    list_init(&queue->fresh);
    list_init(&queue->loaded);
    int failed = pthread_mutex_init(&queue->mutex, NULL);
    failed |= pthread_cond_init(&queue->changed, NULL);
    PRE(failed == 0);
    return queue;
}

/* Connection 0 stands for all. */
static void drop(struct get_queue *queue, struct list_node *list, uint64_t conn)
{
    LIST_FOREACH_SAFE (node, list) {
        struct waiting_get *get = CONTAINER_OF(node, struct waiting_get, node);
        if (conn != 0 && get->conn != conn)
            continue;
        list_remove(node);
        waiting_get_free(get);
        queue->count--;
    }
}

void get_queue_free(struct get_queue *queue)
{
    if (queue == NULL)
        return;
    (void)pthread_mutex_lock(&queue->mutex);
    queue->is_stopping = true;
    (void)pthread_cond_broadcast(&queue->changed);
    (void)pthread_mutex_unlock(&queue->mutex);
    for (uint32_t i = 0; i < queue->threads_count; i++)
        (void)pthread_join(queue->threads[i].thread, NULL);
    drop(queue, &queue->resumed, 0);
    drop(queue, &queue->fresh, 0);
    drop(queue, &queue->loaded, 0);
    (void)pthread_cond_destroy(&queue->changed);
    (void)pthread_mutex_destroy(&queue->mutex);
    mem_free(queue);
}

static void add_thread(struct get_queue *queue)
{
    struct get_thread *thread = &queue->threads[queue->threads_count];
    thread->queue = queue;
    if (pthread_create(&thread->thread, NULL, thread_run, thread) == 0)
        queue->threads_count++;
}

enum err get_queue_push(struct get_queue *queue, struct waiting_get *get)
{
    if (queue->count == GET_QUEUE_MAX)
        return ERR_BUSY;
    if (queue->count >= queue->threads_count && queue->threads_count < GET_THREADS)
        add_thread(queue);
    if (queue->threads_count == 0)
        return ERR_SHORTAGE;
    queue->count++;
    (void)pthread_mutex_lock(&queue->mutex);
    list_append(get->loads_count > 0 ? &queue->resumed : &queue->fresh, &get->node);
    (void)pthread_mutex_unlock(&queue->mutex);
    (void)pthread_cond_signal(&queue->changed);
    return ERR_OK;
}

struct waiting_get *get_queue_take(struct get_queue *queue, uint64_t now_us)
{
    if (queue->count == 0)
        return NULL;
    (void)pthread_mutex_lock(&queue->mutex);
    struct waiting_get *get = first_of(&queue->loaded);
    struct waiting_get *oldest = first_of(&queue->fresh);
    if (get == NULL && oldest != NULL && now_us >= oldest->since_us + READ_WAIT_MS * 1000ULL)
        get = oldest;
    if (get != NULL) {
        list_remove(&get->node);
        queue->count--;
    }
    (void)pthread_mutex_unlock(&queue->mutex);
    return get;
}

void get_queue_forget(struct get_queue *queue, uint64_t conn)
{
    PRE(conn != 0);
    (void)pthread_mutex_lock(&queue->mutex);
    drop(queue, &queue->resumed, conn);
    drop(queue, &queue->fresh, conn);
    (void)pthread_mutex_unlock(&queue->mutex);
}

uint32_t get_queue_count(const struct get_queue *queue)
{
    return queue->count;
}

uint64_t get_queue_waited_us(struct get_queue *queue)
{
    (void)pthread_mutex_lock(&queue->mutex);
    uint64_t now_us = clock_monotonic_us();
    uint64_t since_us = now_us;
    for (uint32_t i = 0; i < queue->threads_count; i++)
        if (queue->threads[i].since_us != 0 && queue->threads[i].since_us < since_us)
            since_us = queue->threads[i].since_us;
    (void)pthread_mutex_unlock(&queue->mutex);
    return now_us - since_us;
}
