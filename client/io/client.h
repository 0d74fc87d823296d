/* The client handle, which all files of client/io/ share.
 *
 * The engine (engine.h) owns transport, links and core. Other threads touch only what `mutex`
 * guards: the queues, the counters, and the fields of waits, uploads and downloads that say so. No
 * callback runs with the mutex held. */
#ifndef CATENA_CLIENT_IO_CLIENT_H
#define CATENA_CLIENT_IO_CLIENT_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/list.h"
#include "base/map.h"
#include "base/text.h"
#include "client/core/cl_core.h"
#include "client/include/catena.h"
#include "client/io/direct.h"
#include "client/io/known.h"
#include "client/io/memory.h"
#include "wire/transport/links.h"
#include "wire/transport/transport.h"

/* The library's users and the core have a struct each for the same name. */
static inline struct id128 id_of_upload(struct catena_upload_id upload)
{
    return (struct id128){upload.high, upload.low};
}

static inline struct catena_upload_id upload_of_id(struct id128 id)
{
    return (struct catena_upload_id){.high = id.high, .low = id.low};
}

static inline struct catena_version version_of(struct origin origin)
{
    return (struct catena_version){.epoch = origin.epoch, .lsn = origin.lsn};
}

static inline struct origin origin_of(struct catena_version version)
{
    return (struct origin){.epoch = version.epoch, .lsn = version.lsn};
}

static inline struct id128 id_of_token(const struct catena_op_options *options)
{
    return (struct id128){options->token_high, options->token_low};
}

/* How long the parts of a copy may stay plain chunks (objects/assembly.h). It shrinks if the nodes
 * collect them sooner. */
enum { ASSEMBLY_PATIENCE_US = 300000000 };

struct catena_client {
    struct tls *tls; /* NULL: plain */
    pthread_mutex_t mutex;
    pthread_cond_t slots_freed;
    /* guarded by mutex */
    struct list_node queue; /* struct call.node */
    uint64_t *cancels;      /* numbers of calls to cancel */
    uint32_t cancels_count;
    uint32_t cancels_capacity;
    uint64_t next_number;
    uint32_t slots_used;
    bool is_closing;
    struct memory memory;
    pthread_cond_t memory_freed; /* of downloads */

    /* fixed after open */
    uint64_t forks; /* forks_count() of the process that opened it */
    pthread_t thread;
    uint32_t timeout_ms;
    uint32_t window_bytes;
    uint32_t requests_max;
    _Atomic uint64_t assembly_patience_us;
    bool knows_encrypted;
    uint64_t fail_fast_ms;
    bool may_lack_quorum;
    uint64_t host_user;                          /* for direct reads; 0: none */
    struct direct_backoff direct_backoffs[1024]; /* indexed by peer, modulo their number */
    void (*round_ended)(void *context);
    void *round_context;
    char **addresses;
    uint32_t addresses_count;

    atomic_bool has_work; /* since an engine began to look */
    pthread_mutex_t engine;
    /* guarded by engine, but for what transport.h leaves to any thread */
    struct transport *transport;
    struct links *links;
    struct cl_core *core;
    struct cl_effects effects;
    uint32_t effects_next; /* those before it were run */
    struct map calls;      /* number -> struct call */
    bool has_called_back;  /* in this round */
    bool has_links_due;    /* a peer may have to be dialed again, by the client's own thread */
    bool is_stopped;
    const struct catena_client *outer; /* whose engine this thread is besides */
    uint64_t sleeps_until_us;          /* the client's own thread */
    struct transport_event *events;
    uint64_t links_seen_us; /* when the core was last told which links are slow */
    struct wire_hello hello;
    char software[BOUND_NAME_BYTES + 1]; /* of the hello */
    struct known known;                  /* its remark is for everybody, once the client is open */
};

enum { CLIENT_TAG_BASE = 1, CLIENT_VALUE_MAX = 256 * 1024 * 1024 };

/* A client that came through fork() has no threads, and its locks and lists are as the
 * parent's threads left them. So every public call asks first, and touches nothing of such a client
 * or of its streams, watches and locks: not even to free them. NULL is not inherited. */
bool client_is_inherited(const struct catena_client *client);
enum catena_status check_not_inherited(const struct catena_client *client);

/* A copy with a NUL behind it. */
void *bytes_copy(const void *bytes, size_t length);
uint64_t random_u64(void);

#endif
