/* Steps the core with GET requests without waiting for the disk (R124). */
#include "base/buf.h"
#include "chainnode/io/node.h"

/* A request that needs more reads, or whose records keep changing, makes the rest on the loop. */
enum { GET_LOADS_MAX = 8 };

static bool try_get(struct node *node, struct cn_event *event, const struct kv_load *loads)
{
    struct kv_cached *cached = &node->cached;
    if (node->is_halted)
        return true;
    event->now_us = node->now_us;
    event->wall_ms = node->wall_ms;
    kv_cached_begin(cached, loads, get_queue_count(node->gets) >= GET_THREADS);
    cn_core_try_get(node->core, event, &cached->kv, &cached->has_missed, &node->effects);
    node_run_effects(node);
    return !cached->has_missed;
}

static struct cn_event event_of(const struct waiting_get *get)
{
    return (struct cn_event){
        .kind = CN_EVENT_RECEIVE_CLIENT, .conn = get->conn, .message = &get->message};
}

/* After a miss. Takes the request. */
static void wait_for_disk(struct node *node, struct waiting_get *get)
{
    get->loads = kv_cached_take_miss(&node->cached, get->loads);
    enum err err =
        get->loads_count < GET_LOADS_MAX ? get_queue_push(node->gets, get) : ERR_SHORTAGE;
    if (err == ERR_OK)
        return;
    struct cn_event event = event_of(get);
    if (err == ERR_BUSY)
        node_refuse_busy(node, get->conn, &get->message);
    else
        node_step(node, &event);
    waiting_get_free(get);
}

void node_step_get(struct node *node, struct cn_event *event)
{
    if (try_get(node, event, NULL))
        return;
    struct waiting_get *get = mem_calloc(1, sizeof *get);
    get->conn = event->conn;
    get->since_us = node->now_us;
    wire_message_copy(event->message, &get->message);
    wait_for_disk(node, get);
}

static void resume(struct node *node, struct waiting_get *get)
{
    struct cn_event event = event_of(get);
    if (get->loads_count == 0) {
        node_refuse_busy(node, get->conn, &get->message);
    } else {
        kv_cached_note_load(&node->cached, get->loads);
        if (map_get(&node->inbound, get->conn) != NULL && !try_get(node, &event, get->loads)) {
            wait_for_disk(node, get);
            return;
        }
    }
    waiting_get_free(get);
}

void node_resume_gets(struct node *node)
{
    for (struct waiting_get *get = get_queue_take(node->gets, node->now_us); get != NULL;
         get = get_queue_take(node->gets, node->now_us))
        resume(node, get);
}
