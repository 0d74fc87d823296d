#include "chainnode/io/load/peers.h"

#include "base/buf.h"
#include "base/features.h"
#include "base/generic/owning_map.h"
#include "base/map.h"

/* Messages can overtake each other when their path changes, so it should change rarely. */
enum { RETURN_PATH_KEPT_US = 5000000 };
enum { SHARE_BYTES = 8 << 20, HEADER_BYTES = 256 };

struct peer {
    uint64_t incarnation;   /* at the other end of the dialed connection; 0: it is no node */
    uint64_t accepted_conn; /* the one that it last sent on; 0: none */
    bool has_return_path;   /* its release reads what comes back on that connection */
    bool is_local;          /* it runs on this host */
    bool is_behind;         /* the dialed connection was behind lately */
    uint64_t share_bytes;   /* what other messages have added to its full queue */
    uint64_t share_until;   /* that count starts over when the connection has sent so many bytes */
};

struct peers {
    struct transport *transport;
    struct links *links;
    struct map by_node;
};

struct peers *peers_new(struct transport *transport, struct links *links)
{
    struct peers *peers = mem_calloc(1, sizeof *peers);
    peers->transport = transport;
    peers->links = links;
    return peers;
}

void peers_free(struct peers *peers)
{
    if (peers == NULL)
        return;
    map_free_values(&peers->by_node);
    mem_free(peers);
}

void peers_dialed(struct peers *peers, uint32_t node, const struct wire_hello *hello, bool is_local)
{
    struct peer *peer = map_get(&peers->by_node, node);
    if (peer == NULL) {
        peer = mem_calloc(1, sizeof *peer);
        (void)map_put(&peers->by_node, node, peer);
    }
    peer->incarnation = hello->role == WIRE_ROLE_NODE && hello->id == node ? hello->incarnation : 0;
    peer->share_until = 0;
    peer->is_local = is_local;
}

bool peers_is_remote(const struct peers *peers, uint32_t node)
{
    const struct peer *peer = map_get(&peers->by_node, node);
    return peer != NULL && !peer->is_local;
}

void peers_received(struct peers *peers, uint32_t node, uint64_t conn, uint32_t features)
{
    struct peer *peer = map_get(&peers->by_node, node);
    if (peer == NULL)
        return;
    peer->accepted_conn = conn;
    peer->has_return_path = features >= FEATURES_RETURN_PATH;
}

void peers_forget(struct peers *peers, uint32_t node)
{
    mem_free(map_remove(&peers->by_node, node));
}

/* Entries can keep a queue full for as long as clients write. Resyncs, repairs and coding still
 * get SHARE_BYTES in each pass through it, and repeat what is dropped beyond that. */
static bool takes_share(struct peers *peers, struct peer *peer, uint64_t conn,
                        const struct wire_message *message)
{
    struct transport_queue queue = transport_queue(peers->transport, conn);
    if (queue.sent_bytes >= peer->share_until) {
        peer->share_until = queue.queued_bytes;
        peer->share_bytes = 0;
    }
    if (peer->share_bytes >= SHARE_BYTES)
        return false;
    peer->share_bytes += HEADER_BYTES + buf_slice(message->payload).length;
    return true;
}

bool peers_send(struct peers *peers, uint32_t node, const struct wire_message *message)
{
    /* The windows of the chains bound these, and an entry's value is in memory anyway. If one were
     * dropped, all that follow it would cross the link twice. */
    if (message->type == WIRE_FORWARD || message->type == WIRE_MARK)
        return links_send(peers->links, node, message);
    struct peer *peer = map_get(&peers->by_node, node);
    if (peer == NULL)
        return false;
    if (cn_may_overtake(message->type))
        return (peer->is_behind && peer->has_return_path &&
                !transport_is_full(peers->transport, peer->accepted_conn) &&
                transport_send(peers->transport, peer->accepted_conn, message)) ||
               links_send(peers->links, node, message);
    uint64_t conn = links_conn(peers->links, node);
    return (!transport_is_full(peers->transport, conn) ||
            takes_share(peers, peer, conn, message)) &&
           links_send(peers->links, node, message);
}

uint64_t peers_returned(const struct peers *peers, uint32_t node, uint64_t conn,
                        enum wire_type type)
{
    const struct peer *peer = map_get(&peers->by_node, node);
    bool is_current = peer != NULL && conn == links_conn(peers->links, node);
    return is_current && cn_may_overtake(type) ? peer->incarnation : 0;
}

void peers_look(struct peers *peers, void (*step)(void *context, struct cn_event *event),
                void *context)
{
    struct cn_link link = {.heard_ago_us = UINT64_MAX,
                           .backlog_ago_us = UINT64_MAX,
                           .behind_ago_us = transport_behind_ago_us(peers->transport)};
    step(context, &(struct cn_event){.kind = CN_EVENT_LINK, .link = &link});
    size_t cursor = 0;
    uint64_t node;
    for (struct peer *peer; (peer = map_next(&peers->by_node, &cursor, &node)) != NULL;) {
        struct transport_signs dialed =
            transport_signs(peers->transport, links_conn(peers->links, (uint32_t)node));
        struct transport_signs accepted = transport_signs(peers->transport, peer->accepted_conn);
        peer->is_behind = dialed.behind_ago_us < RETURN_PATH_KEPT_US;
        link.heard_ago_us = dialed.heard_ago_us < accepted.heard_ago_us ? dialed.heard_ago_us
                                                                        : accepted.heard_ago_us;
        link.behind_ago_us = dialed.behind_ago_us;
        link.backlog_ago_us = accepted.backlog_ago_us;
        step(context,
             &(struct cn_event){.kind = CN_EVENT_LINK, .node = (uint32_t)node, .link = &link});
    }
}
