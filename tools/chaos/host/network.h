/* The network between the hosts of a run, and what is broken in it.
 *
 * One matrix says what becomes of packets from one host to another. Two ways to make it true: each
 * host in a network namespace of its own, with nftables on the bridge between them; or, where that
 * is not allowed, all on loopback, with a proxy in front of each server. What runs the test itself
 * reaches every host always. */
#ifndef CATENA_TOOLS_CHAOS_NETWORK_H
#define CATENA_TOOLS_CHAOS_NETWORK_H

#include <stdbool.h>
#include <stdint.h>

#include "base/text.h"

enum { HOSTS_MAX = 16, ADDRESS_BYTES = 32, NETWORK_QUEUE_MS = 50 };

enum link_state {
    LINK_OPEN,
    LINK_CUT,    /* packets vanish, as behind a firewall that drops */
    LINK_LOSSY,  /* each fifth packet vanishes */
    LINK_LEAKY,  /* each twentieth */
    LINK_SMALL,  /* packets of more than 1,000 bytes vanish: a path with a smaller MTU that says
                    nothing */
    LINK_NARROW, /* what exceeds 500 kB a second vanishes */
    /* From here on packets go through the delay line. */
    LINK_FAR,     /* 20 to 60 ms late, in their order */
    LINK_LATE,    /* two seconds late, in their order */
    LINK_JUMBLED, /* up to 20 ms late, in any order, and each tenth twice */
    LINK_CORRUPT, /* in one of 200 a bit is wrong, and TCP's checksum does not notice */
};

struct delay;
struct proxy;

struct network {
    enum link_state links[HOSTS_MAX][HOSTS_MAX]; /* from, to */
    uint32_t hosts;
    int namespaces[HOSTS_MAX]; /* descriptors; none with a proxy */
    struct proxy *proxy;       /* NULL with namespaces */
    struct delay *delay;       /* NULL until a link needs it */
    uint16_t ports[HOSTS_MAX];
};

/* Namespaces: the caller is already in a network namespace that is the run's own. */
bool network_open(struct network *network, uint32_t hosts, bool with_namespaces, struct text *why);
void network_close(struct network *network);
/* Makes the matrix true. */
bool network_apply(struct network *network, struct text *why);
/* Gives the host's link a bandwidth in each direction; 0 takes it away. All its connections share
 * one queue of NETWORK_QUEUE_MS on the host, which holds its senders back, and one on the bridge,
 * which drops what does not fit. Only with namespaces. */
bool network_limit(struct network *network, uint32_t host, uint32_t mbit, struct text *why);
/* Where the host's server listens, and where others find it; of ADDRESS_BYTES. */
void network_listen_address(const struct network *network, uint32_t host, char *address);
void network_address(const struct network *network, uint32_t host, char *address);
/* In a new process, before exec: from then on it is on that host. Async-signal-safe. */
bool network_enter(const struct network *network, uint32_t host);

bool network_apply_namespaces(struct network *network, struct text *why);
bool network_open_namespaces(struct network *network, struct text *why);

/* The delay line, in the namespace of the bridge. NULL: *why. */
struct delay *delay_open(const struct network *network, struct text *why);
void delay_close(struct delay *delay);
/* The matrix has changed. Packets that are under way arrive all the same. */
void delay_update(struct delay *delay, const struct network *network);

/* The proxy listens on 127.0.0.1 at a port for each host and passes connections on to the same port
 * of the host's own address, 127.0.1.(host + 1), from which the host also dials (layer_connect.c).
 */
struct proxy *proxy_open(struct network *network, struct text *why);
void proxy_close(struct proxy *proxy);
/* The matrix has changed. */
void proxy_update(struct proxy *proxy, const struct network *network);

#endif
