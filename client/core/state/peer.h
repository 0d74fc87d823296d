/* The table of servers: their addresses, and which are dialed or up. events/connection.h acts on
 * connections that open or close. */
#ifndef CATENA_CLIENT_CORE_STATE_PEER_H
#define CATENA_CLIENT_CORE_STATE_PEER_H

#include "client/core/flow.h"
#include "client/core/state/state.h"

enum window_kind { WINDOW_CHUNKS_OUT, WINDOW_CHUNKS_IN, WINDOW_VALUES_OUT, WINDOW_VALUES_IN };
enum { WINDOW_KINDS = WINDOW_VALUES_IN + 1 };

/* The share of a request that was given up, and is not answered yet. */
struct window_debt {
    struct list_node node;
    uint64_t request;
    uint64_t bytes;
    uint64_t sent_us;
};

/* The payloads of one kind that are in flight to or from a server (send/window.h). */
struct window {
    struct peer *peer;
    enum window_kind kind;
    struct flow flow;          /* how many bytes may be in flight */
    uint64_t used;             /* bytes in flight, including those of `debts` */
    uint64_t begun_us;         /* when `used` last rose from 0 */
    uint64_t moved_us;         /* when the last answer came */
    uint64_t took_us;          /* how long the last answer took */
    uint64_t answered;         /* the id of the latest request that was answered */
    uint64_t answered_sent_us; /* when that request was sent */
    uint64_t paused_until_us;  /* nothing is sent before */
    struct id128 staging;      /* the upload whose chunk was sent last */
    uint64_t turn_bytes;       /* how much of that upload was sent in a row */
    struct list_node debts;    /* struct window_debt, owned */
    struct list_node ops;      /* struct op.window_node: in the order of their turns */
    struct list_node node;     /* in core->windows, if any operation waits */
};

struct peer {
    uint32_t id;
    char address[BOUND_ADDRESS_BYTES + 1];
    bool is_dialed; /* a PEER effect is in force */
    bool is_up;
    bool is_local;     /* it ran on this host when it was last up */
    uint32_t features; /* while it is up */
    bool has_failed;   /* at least one attempt since the last success failed */
    char down_text[160];
    struct list_node requests; /* struct request.by_peer */
    struct window windows[WINDOW_KINDS];
    uint64_t value_bytes;      /* moving average, of its answers to GETs */
    uint64_t answered_us;      /* when it last answered a request */
    uint64_t answered_sent_us; /* when the latest of the answered requests was sent */
    uint64_t read_took_us;     /* how long its last answer to a read of a key took */
    uint64_t slow_link_us;     /* as in struct cl_slow_link; 0: never */
    /* reader.c */
    uint32_t reads_sent; /* lately */
    uint64_t silent_until_us;
    /* holder.c */
    uint64_t probe_us; /* not 0: it was slow with fragments, and is avoided until then */
    /* masters only */
    uint32_t named_as;      /* the id of the leader for which a hint last gave this address */
    uint64_t watch_request; /* 0 = none outstanding */
    uint64_t watch_sent_us;
    bool is_watch_late; /* another master may be asked for the first map */
    uint64_t watch_next_us;
    uint64_t watch_have;
};

/* NULL: no server with that id was ever needed. */
struct peer *peer_find(const struct cl_core *core, uint32_t id);
/* Adds the node to the table if necessary. NULL: the map has no address for it. */
struct peer *peer_node(struct cl_core *core, uint32_t node);
/* The slot of the master at an address, made if there is room; NULL otherwise. */
struct peer *peer_master_at(struct cl_core *core, struct slice address);
/* Whether any master is connected. */
bool peer_has_master(const struct cl_core *core);
/* Makes sure that it is dialed; true if it is up. */
bool peer_want(struct cl_core *core, struct peer *peer);
/* Tells the driver its address: to dial it, or to forget it if the address is empty. */
void peer_announce(struct cl_core *core, struct peer *peer);
/* "node 2 (127.0.0.1:7002)". Returns text. */
char *peer_describe(const struct cl_core *core, uint32_t id, char *text, size_t size);
void peer_note_slow_link(struct cl_core *core, const struct cl_slow_link *link);
/* Returns the debt's share to its window, and frees it. */
void peer_drop_debt(struct window *window, struct window_debt *debt);
void peer_drop_debts(struct peer *peer);
void peer_release_all(struct cl_core *core);

#endif
