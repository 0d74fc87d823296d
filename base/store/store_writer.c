#include "base/store/store_writer.h"

#include "base/buf.h"
#include "base/contract.h"
#include "base/daemon/metrics.h"
#include "base/list.h"
#include "base/system/clock.h"
#include "base/system/condition.h"
#include "base/system/stoppable_thread.h"

/* With batches coming closer together than idle_us, a step is made this many times as seldom: one
 * of a node moves up to 4 MiB and syncs twice, and most of the thread's time is the batches'. */
enum { BUSY_TIMES = 10 };

struct job {
    struct list_node node;
    uint64_t token;
    struct kv_batch *batch; /* NULL: it is a call */
    store_writer_call_fn *call;
    void *argument;
    bool sync;
    uint64_t submitted_us;
    enum err err;
};

struct group {
    struct list_node jobs;
    const struct kv_batch **batches; /* group_batches_max places */
    size_t count;
    size_t bytes;
    bool sync;
};

struct store_writer {
    struct store_writer_options options;
    struct stoppable_thread thread;
    struct list_node queued; /* jobs not yet taken by the thread */
    struct list_node done;   /* jobs reported and not yet taken by the loop */
    struct group group;      /* the thread's own: the one that it writes */
    bool is_idle_asked;
    bool has_idle_work;    /* the thread's own: `idle` is to be called */
    uint64_t idle_late_us; /* the thread's own: then at the latest, with batches queued */
    enum err latched;      /* the thread's own: the first failure, for ever */
    struct store_writer_stats stats;
    uint64_t writing_since_us; /* the oldest batch of the group under way waits since then; or 0 */
    struct metrics_times waits;
    struct metrics_times writes; /* those with fsync */
};

static const uint64_t bounds_us[METRICS_BUCKETS] = {100,   250,   500,    1000,   2500,    5000,
                                                    10000, 25000, 100000, 500000, 1000000, 5000000};

/* Called with the mutex held. */
static void group_fill(struct store_writer *writer, struct group *group)
{
    while (!list_is_empty(&writer->queued) && group->count < writer->options.group_batches_max) {
        struct job *job = CONTAINER_OF(list_first(&writer->queued), struct job, node);
        if (job->call != NULL || (group->count > 0 && group->bytes + job->batch->bytes >
                                                          writer->options.group_bytes_max))
            break;
        list_remove(&job->node);
        list_append(&group->jobs, &job->node);
        group->batches[group->count++] = job->batch;
        group->bytes += job->batch->bytes;
        group->sync = group->sync || job->sync;
    }
}

static void expect_idle_work(struct store_writer *writer)
{
    writer->has_idle_work = true;
    writer->idle_late_us = clock_monotonic_us() + BUSY_TIMES * writer->options.idle_us;
}

/* Called without the mutex. */
static void idle_step(struct store_writer *writer)
{
    bool has_more = false;
    if (writer->options.idle(writer->options.context, &has_more) != ERR_OK)
        writer->latched = ERR_DISK_LOST;
    writer->has_idle_work = false;
    if (has_more)
        expect_idle_work(writer);
}

static bool idle_step_is_late(const struct store_writer *writer)
{
    return writer->has_idle_work && writer->latched == ERR_OK &&
           clock_monotonic_us() >= writer->idle_late_us;
}

static enum err group_write(struct store_writer *writer, struct group *group)
{
    if (writer->latched != ERR_OK)
        return writer->latched;
    uint64_t begun_us = clock_monotonic_us();
    LIST_FOREACH (node, &group->jobs)
        metrics_times_note(&writer->waits,
                           begun_us - CONTAINER_OF(node, struct job, node)->submitted_us);
    enum err err =
        writer->options.write(writer->options.context, group->batches, group->count, group->sync);
    if (group->sync)
        metrics_times_note(&writer->writes, clock_monotonic_us() - begun_us);
    if (err != ERR_OK)
        writer->latched = err == ERR_NO_SPACE || err == ERR_SHORTAGE ? err : ERR_DISK_LOST;
    if (writer->options.idle != NULL && !writer->has_idle_work)
        expect_idle_work(writer);
    return writer->latched;
}

static void group_finish(struct group *group, enum err err)
{
    LIST_FOREACH (node, &group->jobs) {
        struct job *job = CONTAINER_OF(node, struct job, node);
        kv_batch_free(job->batch);
        job->batch = NULL;
        job->err = err;
    }
}

/* Called with the mutex held; waits until something is queued or it is time to stop. */
static void wait_for_jobs(struct store_writer *writer)
{
    while (list_is_empty(&writer->queued) && !writer->thread.is_stopping) {
        if (writer->is_idle_asked && !writer->has_idle_work)
            expect_idle_work(writer);
        writer->is_idle_asked = false;
        if (!writer->has_idle_work || writer->latched != ERR_OK) {
            (void)pthread_cond_wait(&writer->thread.changed, &writer->thread.mutex);
            continue;
        }
        uint64_t deadline_us = clock_deadline_us(writer->options.idle_us);
        bool is_woken = true;
        while (list_is_empty(&writer->queued) && !writer->thread.is_stopping && is_woken)
            is_woken =
                condition_wait_until(&writer->thread.changed, &writer->thread.mutex, deadline_us);
        if (is_woken)
            continue;
        (void)pthread_mutex_unlock(&writer->thread.mutex);
        idle_step(writer);
        (void)pthread_mutex_lock(&writer->thread.mutex);
    }
}

/* Called with the mutex held. False: a batch comes first. */
static bool run_call(struct store_writer *writer)
{
    struct job *job = CONTAINER_OF(list_first(&writer->queued), struct job, node);
    if (job->call == NULL)
        return false;
    list_remove(&job->node);
    (void)pthread_mutex_unlock(&writer->thread.mutex);
    job->call(job->argument, writer->latched);
    mem_free(job);
    (void)pthread_mutex_lock(&writer->thread.mutex);
    return true;
}

static void *writer_run(void *argument)
{
    (void)pthread_setname_np(pthread_self(), "store-writer");
    struct store_writer *writer = argument;
    struct group *group = &writer->group;
    group->batches = mem_calloc(writer->options.group_batches_max, sizeof(struct kv_batch *));
    (void)pthread_mutex_lock(&writer->thread.mutex);
    for (;;) {
        wait_for_jobs(writer);
        if (list_is_empty(&writer->queued))
            break;
        if (run_call(writer))
            continue;
        *group = (struct group){.batches = group->batches};
        list_init(&group->jobs);
        group_fill(writer, group);
        writer->writing_since_us =
            CONTAINER_OF(list_first(&group->jobs), struct job, node)->submitted_us;
        (void)pthread_mutex_unlock(&writer->thread.mutex);
        enum err err = group_write(writer, group);
        group_finish(group, err);
        (void)pthread_mutex_lock(&writer->thread.mutex);
        writer->writing_since_us = 0;
        writer->stats.batches += group->count;
        writer->stats.bytes += group->bytes;
        writer->stats.writes++;
        writer->stats.syncs += group->sync ? 1 : 0;
        LIST_FOREACH_SAFE (node, &group->jobs) {
            list_remove(node);
            list_append(&writer->done, node);
        }
        (void)pthread_mutex_unlock(&writer->thread.mutex);
        writer->options.wake(writer->options.context);
        if (idle_step_is_late(writer))
            idle_step(writer);
        (void)pthread_mutex_lock(&writer->thread.mutex);
    }
    (void)pthread_mutex_unlock(&writer->thread.mutex);
    mem_free(group->batches);
    return NULL;
}

struct store_writer *store_writer_new(const struct store_writer_options *options)
{
    PRE(options->write != NULL && options->wake != NULL);
    PRE(options->group_batches_max > 0);
    struct store_writer *writer = mem_calloc(1, sizeof *writer);
    writer->options = *options;
    writer->waits.bounds_us = bounds_us;
    writer->writes.bounds_us = bounds_us;
    list_init(&writer->queued);
    list_init(&writer->done);
    /* There may be something left from before the start. */
    if (options->idle != NULL)
        expect_idle_work(writer);
    stoppable_thread_start(&writer->thread, writer_run, writer);
    return writer;
}

void store_writer_free(struct store_writer *writer)
{
    if (writer == NULL)
        return;
    stoppable_thread_stop(&writer->thread);
    LIST_FOREACH_SAFE (node, &writer->done) {
        list_remove(node);
        mem_free(CONTAINER_OF(node, struct job, node));
    }
    mem_free(writer);
}

static void queue(struct store_writer *writer, struct job given)
{
    struct job *job = mem_alloc(sizeof *job);
    *job = given;
    list_init(&job->node);
    job->submitted_us = clock_monotonic_us();
    (void)pthread_mutex_lock(&writer->thread.mutex);
    PRE(!writer->thread.is_stopping);
    list_append(&writer->queued, &job->node);
    (void)pthread_mutex_unlock(&writer->thread.mutex);
}

void store_writer_queue(struct store_writer *writer, uint64_t token, struct kv_batch *batch,
                        bool sync)
{
    PRE(batch != NULL);
    queue(writer, (struct job){.token = token, .batch = batch, .sync = sync});
}

void store_writer_call(struct store_writer *writer, store_writer_call_fn *call, void *argument)
{
    queue(writer, (struct job){.call = call, .argument = argument});
    store_writer_wake(writer);
}

/* Without the mutex: the thread would wake only to wait for it. */
void store_writer_wake(struct store_writer *writer)
{
    (void)pthread_cond_signal(&writer->thread.changed);
}

size_t store_writer_grow(struct store_writer *writer, uint64_t wait_us)
{
    PRE(writer->group.sync);
    uint64_t deadline_us = clock_deadline_us(wait_us);
    bool is_woken = wait_us > 0;
    (void)pthread_mutex_lock(&writer->thread.mutex);
    while (list_is_empty(&writer->queued) && !writer->thread.is_stopping && is_woken)
        is_woken =
            condition_wait_until(&writer->thread.changed, &writer->thread.mutex, deadline_us);
    group_fill(writer, &writer->group);
    (void)pthread_mutex_unlock(&writer->thread.mutex);
    return writer->group.count;
}

void store_writer_ask_idle(struct store_writer *writer)
{
    (void)pthread_mutex_lock(&writer->thread.mutex);
    writer->is_idle_asked = writer->options.idle != NULL;
    (void)pthread_mutex_unlock(&writer->thread.mutex);
    store_writer_wake(writer);
}

void store_writer_submit(struct store_writer *writer, uint64_t token, struct kv_batch *batch,
                         bool sync)
{
    store_writer_queue(writer, token, batch, sync);
    store_writer_wake(writer);
}

uint32_t store_writer_take(struct store_writer *writer, struct store_done *done, uint32_t max)
{
    uint32_t count = 0;
    (void)pthread_mutex_lock(&writer->thread.mutex);
    while (count < max && !list_is_empty(&writer->done)) {
        struct job *job = CONTAINER_OF(list_first(&writer->done), struct job, node);
        list_remove(&job->node);
        done[count++] = (struct store_done){.token = job->token, .err = job->err};
        mem_free(job);
    }
    (void)pthread_mutex_unlock(&writer->thread.mutex);
    return count;
}

struct store_writer_stats store_writer_stats(struct store_writer *writer)
{
    (void)pthread_mutex_lock(&writer->thread.mutex);
    struct store_writer_stats stats = writer->stats;
    (void)pthread_mutex_unlock(&writer->thread.mutex);
    return stats;
}

uint64_t store_writer_waited_us(struct store_writer *writer)
{
    (void)pthread_mutex_lock(&writer->thread.mutex);
    uint64_t since_us = writer->writing_since_us;
    if (since_us == 0 && !list_is_empty(&writer->queued))
        since_us = CONTAINER_OF(list_first(&writer->queued), struct job, node)->submitted_us;
    (void)pthread_mutex_unlock(&writer->thread.mutex);
    return since_us == 0 ? 0 : clock_monotonic_us() - since_us;
}

void store_writer_print(struct store_writer *writer, const char *prefix, struct text *out)
{
    char name[80];
    struct store_writer_stats stats = store_writer_stats(writer);
    text_format(name, sizeof name, "%s_store_queue_seconds", prefix);
    metrics_begin(out, name, "histogram",
                  "Time that a write batch waits in the queue of the store.");
    metrics_add_times(out, name, &writer->waits, "");
    text_format(name, sizeof name, "%s_store_sync_seconds", prefix);
    metrics_begin(out, name, "histogram", "Time to write a group of batches and sync it to disk.");
    metrics_add_times(out, name, &writer->writes, "");
    text_format(name, sizeof name, "%s_store_batches_total", prefix);
    metrics_one(out, name, "counter", stats.batches, "Write batches that the store has written.");
    text_format(name, sizeof name, "%s_store_written_bytes_total", prefix);
    metrics_one(out, name, "counter", stats.bytes,
                "Bytes of write batches that the store has written.");
}
