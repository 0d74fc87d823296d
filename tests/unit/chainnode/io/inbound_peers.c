/* Doubles for test_inbound.c: no peer has a return path. test_peers.c tests the real ones. */
#include "chainnode/io/load/peers.h"

void peers_dialed(struct peers *peers, uint32_t node, const struct wire_hello *hello, bool is_local)
{
    (void)peers;
    (void)node;
    (void)hello;
    (void)is_local;
}

void peers_received(struct peers *peers, uint32_t node, uint64_t conn, uint32_t features)
{
    (void)peers;
    (void)node;
    (void)conn;
    (void)features;
}

void peers_forget(struct peers *peers, uint32_t node)
{
    (void)peers;
    (void)node;
}

bool peers_send(struct peers *peers, uint32_t node, const struct wire_message *message)
{
    (void)peers;
    return links_offer(NULL, node, message);
}

uint64_t peers_returned(const struct peers *peers, uint32_t node, uint64_t conn,
                        enum wire_type type)
{
    (void)peers;
    (void)node;
    (void)conn;
    (void)type;
    return 0;
}

bool peers_is_remote(const struct peers *peers, uint32_t node)
{
    (void)peers;
    (void)node;
    return false;
}
