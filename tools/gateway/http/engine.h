/* Inside the HTTP engine: what its files below share. Nobody else includes this.
 *
 *   server.c      listens, starts the loops, renews certificates, drains
 *   loop.c        a thread with epoll: which connection can go on, which one is too late
 *   connection.c  the life of one connection: head, body, answer, next
 *   progress.c    what each client has sent or taken, sampled every second
 *   room.c        who goes when places run out
 *   exchange.c    one request and its answer: what callbacks see, and the jobs of workers
 *   nested.c      exchanges without a connection, for requests inside a request
 *   client.c      who sent a request: the peer, or the client behind a trusted proxy (proxy.c)
 *   handover.c    the queue through which connections come to their loop
 *   head.c, tls.c  bytes to heads and chunks; sockets and TLS
 *
 * A connection belongs to one loop for life. Its states:
 *
 *   HANDSHAKE -> HEAD -> BODY <-> WORK -> SEND -> HEAD (keep-alive)
 *                                              -> LINGER -> closed
 *
 * In WORK a worker (or whoever will call http_continue) has the exchange: the loop only notes
 * events, and looks again when the connection comes back through the loop's queue. All other fields
 * of a connection are the loop's alone. Sockets are edge-triggered and registered once, so whoever
 * gets a connection back first tries, then waits. */
#ifndef CATENA_TOOLS_GATEWAY_HTTP_ENGINE_H
#define CATENA_TOOLS_GATEWAY_HTTP_ENGINE_H

#include <pthread.h>
#include <stdatomic.h>

#include "tools/gateway/http/head.h"
#include "tools/gateway/http/http.h"
#include "tools/gateway/http/pace.h"
#include "tools/gateway/http/tls.h"

enum {
    HTTP_SCRATCH_BYTES = 128 * 1024,
    HTTP_HANDSHAKE_US = 30 * 1000 * 1000,
    HTTP_HEAD_US = 30 * 1000 * 1000,  /* from the first byte of a head to its last */
    HTTP_LINGER_US = 5 * 1000 * 1000, /* for the client to read a last answer */
    HTTP_ROOM_MS = 100,
};

struct http_loop {
    struct http_server *server;
    pthread_t thread;
    bool is_started;
    int epoll_fd;
    int wake_fd;
    bool is_listening; /* the listening socket is in this loop's epoll */
    atomic_bool is_stopping;
    uint64_t now_us;
    struct http_connection *connections; /* a list, in any order */
    pthread_mutex_t mutex;
    struct http_connection *returned; /* guarded: new ones, and those that workers give back */
    bool is_waiting;                  /* guarded: only then it has to be woken */
    bool is_wake_due;                 /* guarded: some thread will wake it, from its list: */
    struct http_loop *next_due;
    /* Bytes that were read and not used yet, of the connection that is being advanced. */
    uint8_t *scratch;
    bool is_crowded;  /* places are wanted: the loop looks every HTTP_ROOM_MS */
    uint64_t room_us; /* not before this is room made again */
    uint32_t refused; /* of the server's, that room was made for */
    size_t scratch_begin;
    size_t scratch_end;
};

enum { HTTP_LOOPS_MAX = 64 };

struct http_server {
    struct http_options options;
    char address[288];
    int fd; /* listening; -1 after draining began (the first loop's thread closes it) */
    atomic_bool is_draining;
    atomic_uint active;
    atomic_bool has_answered; /* since http_server_has_answered() last asked */
    atomic_uint wakes_due;    /* loops that a thread will still wake */
    atomic_uint connections;
    atomic_uint refused;                /* requests, for want of places */
    atomic_uint_fast64_t buffers_bytes; /* of bodies that come in */
    pthread_mutex_t mutex;              /* of tls */
    struct http_tls *tls;
    atomic_uint generation; /* grows with every renewal */
    struct http_loop loops[HTTP_LOOPS_MAX];
    uint32_t loop_count;
    uint32_t next_loop; /* of the accepting thread */
};

enum http_state {
    HTTP_STATE_HANDSHAKE,
    HTTP_STATE_HEAD,
    HTTP_STATE_BODY,
    HTTP_STATE_WORK,
    HTTP_STATE_SEND,
    HTTP_STATE_LINGER,
    HTTP_STATE_CLOSED,
};

/* What a worker says when it gives a connection back. */
enum http_outcome {
    HTTP_OUTCOME_CHECKED,
    HTTP_OUTCOME_TAKEN,   /* a piece of the body; perhaps answered */
    HTTP_OUTCOME_BLOCKED, /* the answer waits for the socket */
    HTTP_OUTCOME_SENT,
    HTTP_OUTCOME_CONTINUED, /* by http_continue */
    HTTP_OUTCOME_FAILED,
};

struct http_connection {
    struct http_loop *loop;
    struct http_connection *next; /* in the loop's list; so is previous */
    struct http_connection *previous;
    bool is_known; /* the loop has it in its list */
    struct http_connection *next_returned;
    struct http_wire wire;
    enum http_state state;
    enum http_outcome outcome;
    bool is_closing;  /* after this answer */
    bool is_drained;  /* nothing to read before the next event */
    bool has_hung_up; /* the client sends no more than what is there */
    unsigned generation;
    uint64_t deadline_us;
    struct http_traffic traffic; /* at the last sample */
    struct gw_stall stall;
    uint32_t pause_seconds; /* the longest after which the client took more of this response */
    uint64_t turned_us;     /* when the present state without an exchange began */
    uint64_t address;       /* a hash; of a network where addresses are free */
    uint64_t sender;        /* a hash, by http_set_sender; of the last request */
    uint8_t *pending;       /* read and not used, while nobody advances it; NULL if none */
    size_t pending_length;
    size_t scanned; /* of a head that is not complete */
    struct http_exchange *exchange;
    char peer[48];
    bool is_proxy; /* the peer is a trusted proxy */
};

struct http_exchange {
    struct gw_job job; /* the one thing that is under way on a worker; the first member */
    struct http_server *server;
    struct http_connection *connection; /* NULL once finishing began */
    struct http_head head;
    char *head_bytes;
    char peer[48];
    bool is_secure;
    const char *tls_version;
    void *context;
    bool wants_check;
    bool has_body_ended;
    size_t interim_sent; /* bytes of an interim response that is not complete */
    uint64_t interim_us; /* when bytes of one were last sent */
    bool has_been_taken; /* a worker had a piece of the body */
    bool is_bulk;
    bool is_probed;   /* by http_is_abandoned */
    uint64_t address; /* the client's, as http_address_group() */
    bool is_light;    /* no worker has it: finish runs where it ends */
    bool is_complete;
    enum http_refusal refusal; /* for the refuse callback */
    struct http_chunks chunks;
    uint64_t begun_us;
    uint64_t bytes_in;
    uint64_t bytes_sent; /* with the head */
    struct gw_pace pace; /* of the client: with the body, then with the answer */
    bool is_answer_paced;
    uint64_t paced_bytes;  /* that samples have seen move since `pace` began */
    uint64_t sampled_sent; /* bytes_sent at the last sample */
    uint8_t *in;
    size_t in_length;
    size_t in_capacity;
    /* the answer */
    bool has_responded;
    bool is_streamed;
    bool is_closing;
    unsigned status;
    uint64_t response_length;
    struct text response_headers;
    struct text response_body;
    size_t response_head_length;
    struct text out; /* the head, and the body unless it is streamed */
    size_t out_sent;
    const uint8_t *piece; /* of a stream, lent by produce: what is not sent of it */
    size_t piece_length;
    uint64_t out_rest;   /* of a stream: bytes that produce still owes */
    bool is_produce_due; /* before anything else is sent */
};

/* ---- exchange.c ---- */
/* Copies the head. */
struct http_exchange *http_exchange_new(struct http_connection *connection, const void *head,
                                        size_t length);
/* Room for at least one more byte of body; returns how many fit. */
size_t http_exchange_room(struct http_exchange *exchange);
/* With what is in it. */
void http_exchange_drop_buffer(struct http_exchange *exchange);
enum http_send {
    HTTP_SEND_DONE,
    HTTP_SEND_BLOCKED,
    HTTP_SEND_EMPTY, /* the next piece is to be produced */
    HTTP_SEND_FAILED,
};
/* Sends "100 Continue". False: the connection is broken. */
bool http_exchange_send_interim(struct http_exchange *exchange);
/* The client takes nothing: what waits for it may go back to where it came from. */
void http_exchange_pause(struct http_exchange *exchange);
/* As much as the socket takes. By whoever has the exchange. */
enum http_send http_exchange_send(struct http_exchange *exchange);
/* Jobs; the connection is in WORK. */
void http_exchange_check(struct http_exchange *exchange);
void http_exchange_take(struct http_exchange *exchange);
void http_exchange_refuse(struct http_exchange *exchange);
void http_exchange_pump(struct http_exchange *exchange);
/* Takes it from the connection; finish runs on a worker. */
void http_exchange_end(struct http_exchange *exchange, bool is_complete);

/* ---- client.c ---- */
/* A hash that all addresses of one client share. */
uint64_t http_address_group(struct gw_address address);
/* Once the head is parsed: sets what is known about the client, or a refusal. */
void http_exchange_identify(struct http_exchange *exchange);

/* ---- connection.c: the loop's thread ---- */
/* Takes fd. NULL: no memory for TLS; fd is closed. */
struct http_connection *http_connection_new(struct http_server *server, int fd, const char *peer,
                                            uint64_t address);
void http_connection_begin(struct http_connection *connection);
/* Its socket is ready for something. Goes on as far as possible; it may be freed afterwards. */
void http_connection_event(struct http_connection *connection, bool has_hung_up);
/* A worker gave it back. */
void http_connection_resume(struct http_connection *connection);
/* How long its client may make no progress. */
uint64_t http_connection_idle_us(const struct http_connection *connection);
/* Its deadline is over. */
void http_connection_expire(struct http_connection *connection);
/* Not in WORK. Cuts whatever is under way, and frees. */
void http_connection_free(struct http_connection *connection);

/* ---- progress.c ---- */
/* Every second, before the deadline is checked: progress extends it, and a trickle ends it. */
void http_connection_sample(struct http_connection *connection);

/* ---- room.c ---- */
/* After every round: idle and stalled connections go, if places are wanted. True: some did. */
bool http_loop_make_room(struct http_loop *loop);

/* ---- loop.c ---- */
bool http_loop_start(struct http_loop *loop, struct http_server *server);
/* Closes its connections and joins its thread. */
void http_loop_stop(struct http_loop *loop);

/* ---- handover.c ---- */
void http_loop_wake(struct http_loop *loop);
/* Any thread. */
void http_loop_give(struct http_loop *loop, struct http_connection *connection);
/* The loop is woken by http_wake_continued on this thread. */
void http_loop_give_later(struct http_loop *loop, struct http_connection *connection);

#endif
