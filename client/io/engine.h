/* The engine: whichever thread holds client->engine. It owns the transport, the links and the core,
 * and runs calls. A *call* is one operation of the core, with a function that runs on the engine
 * when the operation is done. */
#ifndef CATENA_CLIENT_IO_ENGINE_H
#define CATENA_CLIENT_IO_ENGINE_H

#include "client/io/client.h"

struct call;

/* What a finished call left: handed to call->done on the engine, valid only there. */
struct call_end {
    const struct cl_result *result;
    struct buf *payload;      /* borrowed; may be NULL */
    const struct cl_map *map; /* as of now */
};

typedef void (*call_done)(struct call *call, const struct call_end *end);

struct call {
    struct cl_submit submit; /* what it points at stays valid until the call is submitted */
    call_done done;
    struct list_node node;
    uint64_t number;
};

uint64_t engine_now_us(void);
uint64_t engine_wall_ms(void);
enum err engine_start(struct catena_client *client);
/* Ends every call, joins the thread, frees transport and core. */
void engine_stop(struct catena_client *client);
bool engine_is_this_thread(const struct catena_client *client);
/* A thread of the user's queued something: it leaves now, if need be by the hands of another
 * thread. Nothing is called back in this thread. */
void engine_submit(struct catena_client *client);

#endif
