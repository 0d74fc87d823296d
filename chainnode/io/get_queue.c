#include "chainnode/io/get_queue.h"

#include "base/buf.h"
#include "base/contract.h"

bool get_queue_push(struct get_queue *queue, const struct transport_event *event)
{
    if (queue->count == GET_QUEUE_MAX)
        return false;
    if (queue->events == NULL)
        queue->events = mem_calloc(GET_QUEUE_MAX, sizeof *queue->events);
    queue->events[(queue->first + queue->count++) % GET_QUEUE_MAX] = *event;
    return true;
}

struct transport_event *get_queue_pop(struct get_queue *queue)
{
    PRE(queue->count > 0);
    struct transport_event *event = &queue->events[queue->first];
    queue->first = (queue->first + 1) % GET_QUEUE_MAX;
    queue->count--;
    return event;
}

void get_queue_release(struct get_queue *queue)
{
    while (queue->count > 0)
        wire_message_release(&get_queue_pop(queue)->message);
    mem_free(queue->events);
    *queue = (struct get_queue){0};
}
