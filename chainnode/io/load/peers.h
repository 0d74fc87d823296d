/* The connections between this node and other nodes: which one a message takes, and their signs of
 * life (D133).
 *
 * Each node dials the other and sends on the connection that it dialed. While that one is behind,
 * acknowledgements and other small messages take the *return path* instead: the otherwise empty
 * direction of the connection that the peer dialed. Only the thread that has the turn calls this.
 */
#ifndef CATENA_CHAINNODE_IO_LOAD_PEERS_H
#define CATENA_CHAINNODE_IO_LOAD_PEERS_H

#include "chainnode/core/cn_core.h"
#include "wire/transport/links.h"

struct peers;

/* Borrows both, which outlive it. */
struct peers *peers_new(struct transport *transport, struct links *links);
void peers_free(struct peers *peers);

/* The connection that this node dialed has opened; `hello` is the peer's. */
void peers_dialed(struct peers *peers, uint32_t node, const struct wire_hello *hello,
                  bool is_local);
/* The last connection to that node led to another host. */
bool peers_is_remote(const struct peers *peers, uint32_t node);
/* A message has arrived on a connection that the peer dialed. */
void peers_received(struct peers *peers, uint32_t node, uint64_t conn, uint32_t features);
/* The peer has left the cluster. */
void peers_forget(struct peers *peers, uint32_t node);

/* False: the message is lost, because there is no connection or its queue is full. */
bool peers_send(struct peers *peers, uint32_t node, const struct wire_message *message);
/* For a message that arrived on a connection which this node dialed: the incarnation of its sender,
 * or 0 if it must not come that way. */
uint64_t peers_returned(const struct peers *peers, uint32_t node, uint64_t conn,
                        enum wire_type type);

/* Passes a CN_EVENT_LINK for each peer to `step`, and one for all other connections. */
void peers_look(struct peers *peers, void (*step)(void *context, struct cn_event *event),
                void *context);

#endif
