/* The table of servers: their addresses, and which are dialed or up. events/connection.h acts on
 * connections that open or close. */
#ifndef CATENA_CLIENT_CORE_STATE_PEER_H
#define CATENA_CLIENT_CORE_STATE_PEER_H

#include "client/core/flow.h"
#include "client/core/state/state.h"

struct peer {
    uint32_t id;
    char address[BOUND_ADDRESS_BYTES + 1];
    bool is_dialed; /* a PEER effect is in force */
    bool is_up;
    uint32_t features; /* while it is up */
    bool has_failed;   /* at least one attempt since the last success failed */
    char down_text[160];
    struct list_node requests;    /* struct request.by_peer */
    struct flow flow;             /* how many bytes of chunks may be under way */
    uint64_t window_used;         /* that are */
    uint64_t window_moved_us;     /* the last answer about one */
    uint64_t window_answered;     /* the latest request that had one */
    struct list_node window_ops;  /* struct op.window_node: in the order of their turns */
    struct list_node window_node; /* core->windows, if any op waits */
    /* reader.c */
    uint32_t reads_sent; /* lately */
    uint64_t silent_until_us;
    /* holder.c */
    uint64_t probe_us; /* not 0: it was slow with fragments, and is avoided until then */
    /* masters only */
    uint64_t watch_request; /* 0 = none outstanding */
    uint64_t watch_sent_us;
    uint64_t watch_next_us;
    uint64_t watch_have;
};

/* NULL: no server with that id was ever needed. */
struct peer *peer_find(const struct cl_core *core, uint32_t id);
/* Adds the node to the table if necessary. NULL: the map has no address for it. */
struct peer *peer_node(struct cl_core *core, uint32_t node);
/* The slot of the master at an address, made if there is room; NULL otherwise. */
struct peer *peer_master_at(struct cl_core *core, struct slice address);
/* Makes sure that it is dialed; true if it is up. */
bool peer_want(struct cl_core *core, struct peer *peer);
/* Tells the driver its address: to dial it, or to forget it if the address is empty. */
void peer_announce(struct cl_core *core, struct peer *peer);
/* "node 2 (127.0.0.1:7002)". Returns text. */
char *peer_describe(const struct cl_core *core, uint32_t id, char *text, size_t size);
void peer_release_all(struct cl_core *core);

#endif
