#include "tools/catena/mirror/mirror_queue.h"

#include <search.h>

#include "base/buf.h"
#include "base/contract.h"
#include "tools/catena/common/versions.h"

enum { MIRROR_PARKED_MAX = 10000 };

static const struct catena_version no_change = {UINT64_MAX, UINT64_MAX};

static struct catena_version older_of(struct catena_version a, struct catena_version b)
{
    return versions_before(a, b) ? a : b;
}

static int by_key(const void *a, const void *b)
{
    return slice_compare(((const struct mirror_job *)a)->key, ((const struct mirror_job *)b)->key);
}

void mirror_queue_init(struct mirror_queue *queue)
{
    *queue = (struct mirror_queue){0};
    list_init(&queue->waiting);
}

void mirror_queue_release(struct mirror_queue *queue)
{
    tdestroy(queue->jobs, mem_free);
}

void mirror_queue_add(struct mirror_queue *queue, struct slice key, struct catena_version changed)
{
    struct mirror_job *job = mem_alloc(sizeof *job + key.length + 1);
    char *copy = (char *)(job + 1);
    if (key.length > 0)
        memcpy(copy, key.data, key.length);
    copy[key.length] = '\0';
    *job = (struct mirror_job){
        .key = slice_of(copy, key.length), .changed = no_change, .changed_since = changed};
    struct mirror_job **found = tsearch(job, &queue->jobs, by_key);
    INVARIANT(found != NULL);
    if (*found != job) {
        (*found)->is_stale = (*found)->is_taken;
        (*found)->changed_since = older_of((*found)->changed_since, changed);
        mem_free(job);
        job = *found;
        if (!job->is_parked)
            return;
        job->is_parked = false;
    }
    list_append(&queue->waiting, &job->waiting);
    queue->count++;
}

bool mirror_queue_has(const struct mirror_queue *queue, struct slice key)
{
    return tfind(&(struct mirror_job){.key = key}, &queue->jobs, by_key) != NULL;
}

struct mirror_job *mirror_queue_take(struct mirror_queue *queue)
{
    struct list_node *first = list_first(&queue->waiting);
    if (first == NULL)
        return NULL;
    struct mirror_job *job = CONTAINER_OF(first, struct mirror_job, waiting);
    list_remove(first);
    job->is_taken = true;
    queue->taken++;
    job->changed = older_of(job->changed, job->changed_since);
    job->changed_since = no_change;
    return job;
}

void mirror_queue_retry(struct mirror_queue *queue, struct mirror_job *job)
{
    PRE(job->is_taken);
    job->is_taken = job->is_stale = false;
    queue->taken--;
    if (job->owed > 1) /* the next take sees all that has happened */
        job->owed = 1;
    list_append(&queue->waiting, &job->waiting);
}

size_t mirror_queue_given_up(const struct mirror_queue *queue)
{
    return queue->failures[MIRROR_FAILURE_COPY] + queue->failures[MIRROR_FAILURE_OTHER];
}

void mirror_queue_finish(struct mirror_queue *queue, struct mirror_job *job,
                         enum mirror_failure failure)
{
    PRE(job->is_taken);
    queue->failures[job->failure] -= job->failure != MIRROR_FAILURE_NONE;
    queue->failures[failure] += failure != MIRROR_FAILURE_NONE;
    job->failure = failure;
    if (failure == MIRROR_FAILURE_NONE)
        job->changed = no_change;
    if (job->owed > 0 && --job->owed == 0)
        queue->owing--;
    if (job->is_stale) {
        mirror_queue_retry(queue, job);
        return;
    }
    queue->count--;
    queue->taken--;
    job->is_taken = false;
    job->is_parked =
        failure != MIRROR_FAILURE_NONE && mirror_queue_given_up(queue) <= MIRROR_PARKED_MAX;
    if (job->is_parked)
        return;
    (void)tdelete(job, &queue->jobs, by_key);
    mem_free(job);
}

static void mark_job(const void *node, VISIT visit, int depth)
{
    struct mirror_job *job = *(struct mirror_job *const *)node;
    (void)visit;
    (void)depth;
    job->owed = job->is_parked ? 0 : job->is_stale ? 2 : 1;
}

void mirror_queue_mark(struct mirror_queue *queue)
{
    twalk(queue->jobs, mark_job);
    queue->owing = queue->count;
}

bool mirror_queue_is_at_mark(const struct mirror_queue *queue)
{
    return queue->owing == 0;
}
