/* The masters' wall clocks, as their leader knows them (R55): followers tell theirs with each
 * answer to its appends. */
#include "config_master/server/internal.h"

enum { FRESH_US = 10000000 };

/* 0: not heard lately. */
static uint64_t clock_of(struct server *server, uint32_t master)
{
    if (master == server->options.raft.id)
        return server->wall_ms;
    const struct server_peer *peer = server_peer_find(server, master);
    if (peer == NULL || peer->wall_ms == 0 || server->now_us > peer->wall_heard_us + FRESH_US)
        return 0;
    return peer->wall_ms + (server->now_us - peer->wall_heard_us) / 1000;
}

struct cm_clocks server_clocks(struct server *server)
{
    const struct raft_configuration *members = raft_configuration(server->raft);
    uint64_t sorted_ms[BOUND_MASTERS];
    uint32_t heard = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        uint64_t clock_ms = clock_of(server, members->servers[i].id);
        if (clock_ms == 0)
            continue;
        uint32_t at = heard++;
        for (; at > 0 && sorted_ms[at - 1] > clock_ms; at--)
            sorted_ms[at] = sorted_ms[at - 1];
        sorted_ms[at] = clock_ms;
    }
    uint32_t majority = members->count / 2 + 1;
    if (heard < majority)
        return (struct cm_clocks){.jump_ms = server->clock_jump_ms};
    struct cm_clocks clocks = {.low_ms = sorted_ms[heard - majority],
                               .high_ms = sorted_ms[majority - 1],
                               .jump_ms = server->clock_jump_ms};
    bool is_ahead = sorted_ms[heard - 1] - clocks.high_ms > clocks.low_ms - sorted_ms[0];
    clocks.farthest_ms = sorted_ms[is_ahead ? heard - 1 : 0];
    for (uint32_t i = 0; i < members->count; i++)
        if (clock_of(server, members->servers[i].id) == clocks.farthest_ms)
            clocks.farthest = members->servers[i].id;
    return clocks;
}
