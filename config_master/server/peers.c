/* Look-ups in the table of the masters that this one has heard of. */
#include "config_master/server/internal.h"

struct server_peer *server_peer_find(struct server *server, uint32_t id)
{
    for (uint32_t i = 0; i < SERVER_PEERS_MAX; i++)
        if (server->peers[i].id == id && id != 0)
            return &server->peers[i];
    return NULL;
}

struct server_peer *server_peer_of_conn(struct server *server, uint64_t conn)
{
    for (uint32_t i = 0; i < SERVER_PEERS_MAX; i++)
        if (server->peers[i].id != 0 && server->peers[i].conn == conn)
            return &server->peers[i];
    return NULL;
}
