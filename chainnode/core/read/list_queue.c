#include "chainnode/core/read/list_queue.h"

#include "base/planted.h"
#include "chainnode/core/read/list_plan.h"
#include "chainnode/core/read/list_scan.h"
#include "chainnode/core/read/structs.h"
#include "chainnode/core/state/effects.h"

/* Of the running scans together, unless there is only one. Each chain holds iterators. */
enum { SCANNED_CHAINS_MAX = 4096 };

static struct cn_list *list_of(struct list_node *node)
{
    return CONTAINER_OF(node, struct cn_list, node);
}

static struct cn_list_task *task_of(struct list_node *node)
{
    return CONTAINER_OF(node, struct cn_list_task, node);
}

static void task_unref(void *context)
{
    struct cn_list_task *task = context;
    if (task == NULL || --task->references > 0)
        return;
    cn_list_scan_release(task);
    cn_list_task_free(task);
}

/* ---- listings ---- */

/* A connection never has more places than are free, so one that comes later finds some. */
bool cn_list_queue_has_room(const struct cn_core *core, uint64_t conn)
{
    uint32_t all = 0;
    uint32_t own = 0;
    LIST_FOREACH (node, &CN_READERS(core)->lists) {
        all++;
        own += list_of(node)->conn == conn ? 1 : 0;
    }
    return all + own < BOUND_LISTINGS && core->parked_count < BOUND_PARKED_READS;
}

struct cn_list *cn_list_new(struct cn_core *core, const struct cn_event *event)
{
    struct cn_list *list = mem_calloc(1, sizeof *list);
    list_append(&CN_READERS(core)->lists, &list->node);
    core->parked_count++;
    list->conn = event->conn;
    list->since_us = core->now_us;
    wire_message_copy(event->message, &list->message);
    if (list->message.type == WIRE_PARTS_LIST) {
        list->one = (struct wire_chain_at){.chain = list->message.u.parts_list.chain,
                                           .epoch = list->message.u.parts_list.epoch};
        list->chains = &list->one;
        list->chains_count = 1;
    } else {
        list->chains = list->message.u.list.chains;
        list->chains_count = list->message.u.list.chains_count;
    }
    return list;
}

void cn_list_free(struct cn_core *core, struct cn_list *list)
{
    list_remove(&list->node);
    core->parked_count--;
    task_unref(list->task);
    wire_message_release(&list->message);
    mem_free(list->targets);
    mem_free(list);
}

void cn_list_queue_release(struct cn_core *core)
{
    LIST_FOREACH_SAFE (node, &CN_READERS(core)->lists) {
        cn_list_free(core, list_of(node));
    }
    LIST_FOREACH_SAFE (node, &CN_READERS(core)->scans) {
        list_remove(node);
        task_unref(task_of(node));
    }
}

/* ---- equal listings ---- */

static bool are_lists_equal(const struct wire_list *a, const struct wire_list *b)
{
    if (a->bucket != b->bucket || a->snapshot != b->snapshot || a->limit != b->limit ||
        a->want_meta != b->want_meta || a->want_usage != b->want_usage ||
        a->is_partial != b->is_partial || a->uploads != b->uploads || a->versions != b->versions ||
        a->map_version != b->map_version || a->chains_count != b->chains_count ||
        !id128_equal(a->after_id, b->after_id) || !slice_equal(a->prefix, b->prefix) ||
        !slice_equal(a->start_after, b->start_after) || !slice_equal(a->delimiter, b->delimiter))
        return false;
    for (uint32_t i = 0; i < a->chains_count; i++)
        if (a->chains[i].chain != b->chains[i].chain || a->chains[i].epoch != b->chains[i].epoch)
            return false;
    return true;
}

/* A page of parts takes a single slice, and is not worth sharing. */
static bool is_equal(const struct cn_list *list, const struct cn_list_task *task)
{
    return list->message.type == WIRE_LIST && task->message.type == WIRE_LIST &&
           are_lists_equal(&list->message.u.list, &task->message.u.list);
}

static void attach(struct cn_list *list, struct cn_list_task *task, enum cn_list_state state)
{
    list->state = state;
    list->task = task;
    task->references++;
}

/* A duplicate cannot be told from another caller's request, so it must see every write that was
 * committed before it arrived. */
void cn_list_queue_add(struct cn_core *core, struct cn_list *list)
{
    list->state = CN_LIST_QUEUED;
    list->since_us = core->now_us;
    LIST_FOREACH (node, &CN_READERS(core)->scans) {
        struct cn_list_task *task = task_of(node);
        if (!task->is_dropped && is_equal(list, task)) {
            bool is_current = cn_list_plan_is_current(core, task) || PLANTED(R123_OLD_SCAN_SHARED);
            attach(list, task, is_current ? CN_LIST_SERVED : CN_LIST_BEHIND);
            return;
        }
    }
}

/* ---- scans ---- */

static uint32_t scans_of(const struct cn_core *core, uint64_t conn)
{
    uint32_t count = 0;
    LIST_FOREACH (node, &CN_READERS(core)->scans) {
        count += task_of(node)->conn == conn ? 1 : 0;
    }
    return count;
}

/* The oldest listing of the connections that have the fewest scans. */
struct cn_list *cn_list_queue_next(const struct cn_core *core)
{
    uint32_t scans = 0;
    uint32_t chains = 0;
    LIST_FOREACH (node, &CN_READERS(core)->scans) {
        scans++;
        chains += task_of(node)->chains_count;
    }
    struct cn_list *next = NULL;
    uint32_t fewest = BOUND_SCANS / 2;
    for (struct list_node *node = CN_READERS(core)->lists.next;
         node != &CN_READERS(core)->lists && scans < BOUND_SCANS && fewest > 0; node = node->next) {
        struct cn_list *list = list_of(node);
        uint32_t own = list->state == CN_LIST_QUEUED ? scans_of(core, list->conn) : fewest;
        if (own < fewest) {
            fewest = own;
            next = list;
        }
    }
    bool fits = next != NULL && (scans == 0 || chains + next->chains_count <= SCANNED_CHAINS_MAX);
    return fits ? next : NULL;
}

static bool is_awaited(const struct cn_core *core, const struct cn_list_task *task)
{
    LIST_FOREACH (node, &CN_READERS(core)->lists) {
        if (list_of(node)->task == task && list_of(node)->state == CN_LIST_SERVED)
            return true;
    }
    return false;
}

static void finish(struct cn_core *core, struct cn_list_task *task)
{
    cn_list_plan_conclude(core, task);
    task->is_finished = true;
    LIST_FOREACH (node, &CN_READERS(core)->lists) {
        struct cn_list *list = list_of(node);
        if (list->task != task || list->state != CN_LIST_BEHIND)
            continue;
        task->references--; /* never the last: the running scans have one */
        list->task = NULL;
        list->state = CN_LIST_QUEUED;
        list->since_us = core->now_us;
    }
    list_remove(&task->node);
    task_unref(task);
}

static void run_slice(void *task, const struct kv *kv)
{
    cn_list_scan_slice(task, kv);
}

static void slice_done(struct cn_core *core, const struct cn_work *work);

static void go_on(struct cn_core *core, struct cn_list_task *task)
{
    if (task->is_done) {
        finish(core, task);
        return;
    }
    task->is_dropped = !is_awaited(core, task);
    task->references++;
    cn_work_submit(core, CN_WORK_SCAN, slice_done)->scan =
        (struct cn_work_scan){.context = task, .run = run_slice, .release = task_unref};
}

static void slice_done(struct cn_core *core, const struct cn_work *work)
{
    cn_list_plan_confirm_counts(core, work->scan.context);
    go_on(core, work->scan.context);
}

void cn_list_queue_start(struct cn_core *core, struct cn_list *list)
{
    struct cn_list_task *task =
        cn_list_plan(core, &list->message, list->chains, list->chains_count);
    task->conn = list->conn;
    list_append(&CN_READERS(core)->scans, &task->node);
    LIST_FOREACH (node, &CN_READERS(core)->lists) {
        struct cn_list *other = list_of(node);
        if (other == list || (other->state == CN_LIST_QUEUED && is_equal(other, task)))
            attach(other, task, CN_LIST_SERVED);
    }
    go_on(core, task);
}
