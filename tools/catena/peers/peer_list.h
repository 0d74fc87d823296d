/* The value of --peers. Pure. */
#ifndef CATENA_TOOLS_CATENA_PEER_LIST_H
#define CATENA_TOOLS_CATENA_PEER_LIST_H

#include "base/text.h"

enum {
    PEER_LIST_MAX = 16,
    PEER_NAME_SIZE = 248,
    PEER_ADDRESS_SIZE = 256,
    PEER_LIST_TEXT_SIZE = PEER_LIST_MAX * PEER_ADDRESS_SIZE,
};

struct peer {
    char name[PEER_NAME_SIZE]; /* lower case; an IPv6 address is in brackets */
    uint16_t port;             /* its --cluster-port */
};

/* Sorted, so that the order in which the hosts were written does not matter. */
struct peer_list {
    struct peer items[PEER_LIST_MAX];
    size_t count;
    char text[PEER_LIST_TEXT_SIZE]; /* "a:7000,b:7000" */
};

/* Parses HOST or HOST:PORT. */
bool peer_parse(struct slice text, uint16_t default_port, struct peer *ret_peer);
/* NULL is the empty list. False: `why` has the error. */
bool peer_list_parse(const char *text, uint16_t default_port, struct peer_list *ret_list,
                     struct text *why);
bool peer_list_has(const struct peer_list *list, const struct peer *peer);
/* Writes HOST:PORT for the peer's port plus the offset, and returns `out`. */
char *peer_address(const struct peer *peer, size_t offset, char out[PEER_ADDRESS_SIZE]);
bool peer_name_is_loopback(const char *name);

#endif
