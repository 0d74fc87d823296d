/* The GET requests that wait for the disk, and the threads that read for them (R124).
 *
 * A thread only loads what a request has missed (base/store/kv_cached.h). The loop then tries the
 * request again from its start, so to the core the wait is a delay in the network.
 *
 * Threads: everything is called with the turn; `loaded` is called by the queue's threads. */
#ifndef CATENA_CHAINNODE_IO_GET_QUEUE_H
#define CATENA_CHAINNODE_IO_GET_QUEUE_H

#include "base/list.h"
#include "base/store/kv_cached.h"
#include "wire/messages.h"

enum {
    GET_QUEUE_MAX = 1024,
    GET_THREADS = 8,    /* started when they are first needed */
    READ_WAIT_MS = 1000 /* for a thread, here and in chunk_reader.h (R125) */
};

struct waiting_get {
    struct list_node node;
    uint64_t conn;
    uint64_t since_us;
    struct wire_message message;
    struct kv_load *loads;
    uint32_t loads_count; /* that have run */
};

struct get_queue;

struct get_queue_options {
    void (*load)(void *context, struct kv_load *loads);
    void (*loaded)(void *context); /* get_queue_take has something */
    void *context;
};

struct get_queue *get_queue_new(const struct get_queue_options *options);
/* Waits for the loads that are running, and drops all requests. NULL is allowed. */
void get_queue_free(struct get_queue *queue);
/* Takes the request; one that has had a load goes first. ERR_BUSY: the queue is full;
 * ERR_SHORTAGE: no thread can be started. Then the request stays the caller's. */
enum err get_queue_push(struct get_queue *queue, struct waiting_get *get);
/* A request whose load has run, or one for which none has begun in READ_WAIT_MS: its
 * `loads_count` is 0. NULL: there is neither. */
struct waiting_get *get_queue_take(struct get_queue *queue, uint64_t now_us);
/* Drops the requests of a connection that wait for a thread. */
void get_queue_forget(struct get_queue *queue, uint64_t conn);
/* The requests that were pushed, and neither taken nor dropped. */
uint32_t get_queue_count(const struct get_queue *queue);
/* How long the oldest running load has taken; 0: there is none. */
uint64_t get_queue_waited_us(struct get_queue *queue);
void waiting_get_free(struct waiting_get *get);

#endif
