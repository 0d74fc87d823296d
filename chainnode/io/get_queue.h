/* The GET requests that one batch of the loop has had no time for (R68).
 *
 * The loop reads the values of small objects itself, and a hard disk takes two seconds for a full
 * batch of them. So GETs get a slice of each batch, and the rest waits here, behind replication and
 * heartbeats. To the core that is a delay in the network. Only for the thread that has the turn. */
#ifndef CATENA_CHAINNODE_IO_GET_QUEUE_H
#define CATENA_CHAINNODE_IO_GET_QUEUE_H

#include "wire/transport/transport.h"

enum { GET_QUEUE_MAX = 1024 };

/* Zeros: empty. */
struct get_queue {
    struct transport_event *events; /* a ring of GET_QUEUE_MAX, or NULL */
    uint32_t first;
    uint32_t count;
};

/* Takes over the event's message. False: the queue is full, and nothing is taken. */
bool get_queue_push(struct get_queue *queue, const struct transport_event *event);
/* The oldest event, valid until the next push; the caller releases its message. Not when empty. */
struct transport_event *get_queue_pop(struct get_queue *queue);
void get_queue_release(struct get_queue *queue);

#endif
