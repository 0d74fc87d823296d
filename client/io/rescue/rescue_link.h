/* A blocking connection to one node, for RESCUE requests (R62). It bypasses the core, which reaches
 * nodes only as members of chains. Several threads may ask: they take turns. */
#ifndef CATENA_CLIENT_IO_RESCUE_LINK_H
#define CATENA_CLIENT_IO_RESCUE_LINK_H

#include <pthread.h>

#include "client/io/client.h"

struct rescue_link {
    struct catena_client *client;
    struct transport *transport;
    pthread_mutex_t asking; /* held from a request to its answer */
    uint32_t node;
    uint64_t conn; /* 0: not connected */
    uint64_t dials;
    uint64_t requests;
    struct wire_rescue copy; /* the fields that name a set-aside copy in each request */
};

/* Close it whatever the outcome. */
enum catena_status rescue_link_open(struct catena_client *client, struct rescue_link *ret_link);
void rescue_link_close(struct rescue_link *link);
/* Leaves the former node, if any. CATENA_UNSUPPORTED: the node runs an older release. */
enum catena_status rescue_link_dial(struct rescue_link *link, const struct catena_node *node);
/* After CATENA_OK the caller releases *ret_reply, a RESCUED. */
enum catena_status rescue_link_ask(struct rescue_link *link, struct wire_rescue request,
                                   struct wire_message *ret_reply);

#endif
