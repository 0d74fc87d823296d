#include "tests/sim/workers.h"

#include "base/contract.h"
#include "base/features.h"
#include "tests/sim/fault/fault_reads.h"

enum { USUAL_MAX_US = 1000, SLOW_MAX_US = 300000, SLOW_ONE_IN = 40 };

struct task {
    struct list_node link;
    struct cn_work *work;
    uint64_t due_us;
    uint64_t fatal_reads;
    bool has_run;
};

static uint64_t draw_due_us(const struct sim_process *process)
{
    uint64_t max_us = world_once_in(process->world, SLOW_ONE_IN) ? SLOW_MAX_US : USUAL_MAX_US;
    return process->local_us + world_draw(process->world, 1, max_us);
}

static struct cn_work *end_task(struct task *task)
{
    struct cn_work *work = task->work;
    list_remove(&task->link);
    mem_free(task);
    return work;
}

/* Below FEATURES_SUMS a node cannot report a corrupt replica, so it stops if a scan finds one. */
static void run_task(const struct sim_process *process, struct task *task, const struct kv *kv)
{
    uint64_t before = fault_reads_sector_count(process);
    cn_work_run(task->work, kv);
    task->has_run = true;
    if (task->work->kind == CN_WORK_SCAN && process->world->founding_level < FEATURES_SUMS)
        task->fatal_reads += fault_reads_sector_count(process) - before;
}

void workers_init(struct workers *workers, struct sim_process *process)
{
    workers->process = process;
    list_init(&workers->tasks);
}

void workers_clear(struct workers *workers)
{
    LIST_FOREACH_SAFE (link, &workers->tasks)
        cn_work_free(end_task(CONTAINER_OF(link, struct task, link)));
}

void workers_submit(struct workers *workers, struct cn_work *work)
{
    struct task *task = mem_calloc(1, sizeof *task);
    task->work = work;
    if (work->kind == CN_WORK_SCAN && work->scan.context == workers->scan)
        task->fatal_reads = workers->fatal_reads;
    task->due_us = draw_due_us(workers->process);
    list_append(&workers->tasks, &task->link);
}

struct cn_work *workers_poll(struct workers *workers, const struct kv *kv)
{
    workers->fatal_reads = 0;
    workers->scan = NULL;
    LIST_FOREACH (link, &workers->tasks) {
        struct task *task = CONTAINER_OF(link, struct task, link);
        if (task->due_us > workers->process->local_us)
            continue;
        if (task->has_run) {
            workers->fatal_reads = task->fatal_reads;
            workers->scan = task->work->kind == CN_WORK_SCAN ? task->work->scan.context : NULL;
            return end_task(task);
        }
        run_task(workers->process, task, kv);
        task->due_us = draw_due_us(workers->process);
    }
    return NULL;
}

uint64_t workers_deadline_us(const struct workers *workers)
{
    uint64_t deadline_us = UINT64_MAX;
    LIST_FOREACH (link, &workers->tasks) {
        uint64_t due_us = CONTAINER_OF(link, struct task, link)->due_us;
        deadline_us = due_us < deadline_us ? due_us : deadline_us;
    }
    return deadline_us;
}
