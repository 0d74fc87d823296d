/* The connections of the simulated network, and what their bandwidth shows. */
#ifndef CATENA_TESTS_SIM_NETWORK_H
#define CATENA_TESTS_SIM_NETWORK_H

#include "chainnode/core/cn_core.h"
#include "client/core/cl_core.h"
#include "tests/sim/sim.h"

enum packet_kind { PACKET_HELLO, PACKET_MESSAGE, PACKET_CLOSE };

struct packet {
    struct list_node node;
    enum packet_kind kind;
    uint64_t arrival_us;
    struct sim_item *item; /* what the process gets, with the message; NULL once it has */
    struct conn *conn;     /* for packets outside the order */
    unsigned to;
    uint64_t queued_us;  /* in a queue of bandwidth.c: since when, */
    uint64_t bytes_left; /* and how much of it has yet to leave */
};

struct side {
    struct sim_process *process;
    uint64_t generation;
    struct wire_hello hello; /* as it was when the connection was made */
    bool is_open;            /* this side has not closed it */
    struct list_node coming; /* packets to this side, by arrival */
    uint64_t last_arrival_us;
    uint64_t stalled_until_us; /* nothing that is sent arrives before */
    uint64_t blocked_since_us;
    uint64_t silent_until_us; /* after a block; 0: there was none */
    bool is_pumping;
    struct list_node queued; /* packets to this side that have not left the sender's host */
    uint64_t retransmit_us;  /* a packet was lost: that queue stands still until then */
    uint64_t heard_us;       /* when this side last received a byte; 0: never */
    uint64_t behind_us;      /* when what this side sends last moved after a long wait; 0: never */
    uint64_t backlog_us;     /* the same for what it receives */
};

/* Freed when both sides are closed and nothing is under way. */
struct conn {
    uint64_t id;
    struct side sides[2];
    uint32_t link;    /* of the dialing side */
    uint64_t attempt; /* of that link */
    bool is_accepted; /* the accepting process has seen it */
    bool has_lost;    /* a message */
    uint32_t loose;   /* packets outside the order, or in a queue of bandwidth.c */
};

/* network.c: the packet has left its host, and arrives after the latency. */
void network_launch(struct world *world, struct conn *conn, unsigned to, struct packet *packet);

/* bandwidth.c: takes the packet over, and launches it when its turn comes. False: links have no
 * limit now, and nothing is queued. */
bool bandwidth_queue(struct world *world, struct conn *conn, unsigned to, struct packet *packet);

/* bandwidth.c: what the transport would say of a node's connections, by the id of the other node;
 * at 0, of all connections. ret_return_paths: where small messages go while the usual path is
 * behind, or 0. */
void bandwidth_signs(const struct sim_process *node, struct cn_link ret_links[SIM_NODES_MAX + 1],
                     uint64_t ret_return_paths[SIM_NODES_MAX + 1]);
/* What a client's driver tells its core. Returns their number. */
uint32_t bandwidth_slow_links(const struct sim_process *client, struct cl_slow_link *ret_links,
                              uint32_t links_max);

#endif
