/* Links with a bandwidth. Each connection has a queue, and the connections of a host that have
 * something to send share its link equally, as TCP's do. A full link also loses packets, which
 * stops one connection until TCP sends them again.
 *
 * The simulated chunks have some hundred bytes, so a byte of a value counts as VALUE_BYTE_WEIGHT.
 */
#include "base/contract.h"
#include "chainnode/core/cn_core.h"
#include "tests/sim/network.h"

enum {
    STEP_US = 2000,
    HEADER_BYTES = 100,
    VALUE_BYTE_WEIGHT = 4096,
    LOSS_ONE_IN = 100,       /* of the messages that a host sends while its link is full */
    RETRANSMIT_US = 200000,  /* Linux's least timeout */
    LOST_AGAIN_ONE_IN = 10,  /* then the wait is three times as long */
    BEHIND_US = 200000,      /* as in wire/transport/receipts.h */
    RETURN_PATH_US = 5000000 /* as in chainnode/io/load/peers.c */
};

static struct packet *first_queued(const struct side *side)
{
    return list_is_empty(&side->queued) ? NULL
                                        : CONTAINER_OF(side->queued.next, struct packet, node);
}

static bool wants_to_send(const struct world *world, const struct side *side)
{
    return first_queued(side) != NULL && world->now_us >= side->retransmit_us;
}

/* The receiver hears bytes, and the sender its receipts. */
static void note_progress(struct world *world, struct side *from, struct side *to, uint64_t age_us)
{
    if (!from->is_open || !to->is_open || network_is_blocked(world, from->process, to->process))
        return;
    to->heard_us = world->now_us;
    if (age_us >= BEHIND_US)
        to->backlog_us = world->now_us;
    if (age_us == 0 || to->process->paused_until_us > world->now_us ||
        network_is_blocked(world, to->process, from->process))
        return;
    from->heard_us = world->now_us;
    if (age_us >= BEHIND_US)
        from->behind_us = world->now_us;
}

static void send_share(struct world *world, struct conn *conn, unsigned to, uint64_t bytes)
{
    struct side *side = &conn->sides[to];
    struct side *from = &conn->sides[1 - to];
    for (struct packet *packet; bytes > 0 && (packet = first_queued(side)) != NULL;) {
        if (packet->bytes_left > bytes && from->is_open) {
            packet->bytes_left -= bytes;
            note_progress(world, from, side, world->now_us - packet->queued_us);
            return;
        }
        bytes -= packet->bytes_left < bytes ? packet->bytes_left : bytes;
        list_remove(&packet->node);
        conn->loose--;
        network_launch(world, conn, to, packet);
    }
}

static void send_step(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    uint32_t senders[SIM_PROCESSES_MAX] = {0};
    size_t cursor = 0;
    struct conn *conn;
    while ((conn = map_next(&world->conns, &cursor, NULL)) != NULL)
        for (unsigned to = 0; to < 2; to++)
            senders[conn->sides[1 - to].process->host] += wants_to_send(world, &conn->sides[to]);
    uint64_t bytes =
        world->link_bytes_per_s == 0 ? UINT64_MAX : world->link_bytes_per_s * STEP_US / 1000000;
    memset(world->is_link_full, 0, sizeof world->is_link_full);
    world->is_sending = false;
    for (cursor = 0; (conn = map_next(&world->conns, &cursor, NULL)) != NULL;)
        for (unsigned to = 0; to < 2; to++) {
            uint32_t host = conn->sides[1 - to].process->host;
            if (wants_to_send(world, &conn->sides[to])) {
                send_share(world, conn, to, bytes / senders[host]);
                world->is_link_full[host] |= first_queued(&conn->sides[to]) != NULL;
            }
            world->is_sending |= first_queued(&conn->sides[to]) != NULL;
        }
    if (world->is_sending)
        world_plan(world, STEP_US, send_step, NULL, 0);
}

static uint64_t bytes_of(const struct conn *conn, const struct packet *packet)
{
    bool has_values = packet->item != NULL && conn->sides[0].process->kind != SIM_MASTER &&
                      conn->sides[1].process->kind != SIM_MASTER;
    uint64_t value_bytes = has_values ? buf_slice(packet->item->message.payload).length : 0;
    return HEADER_BYTES + value_bytes * VALUE_BYTE_WEIGHT;
}

bool bandwidth_queue(struct world *world, struct conn *conn, unsigned to, struct packet *packet)
{
    struct side *side = &conn->sides[to];
    if (world->link_bytes_per_s == 0 && first_queued(side) == NULL)
        return false;
    if (world->is_link_full[conn->sides[1 - to].process->host] &&
        world->now_us >= side->retransmit_us && world_once_in(world, LOSS_ONE_IN))
        side->retransmit_us = world->now_us + (uint64_t)RETRANSMIT_US *
                                                  (world_once_in(world, LOST_AGAIN_ONE_IN) ? 3 : 1);
    packet->queued_us = world->now_us;
    packet->bytes_left = bytes_of(conn, packet);
    list_append(&side->queued, &packet->node);
    conn->loose++;
    if (!world->is_sending)
        world_plan(world, STEP_US, send_step, NULL, 0);
    world->is_sending = true;
    return true;
}

static void take_least(const struct world *world, uint64_t *ago_us, uint64_t at_us)
{
    if (at_us != 0 && world->now_us - at_us < *ago_us)
        *ago_us = world->now_us - at_us;
}

void bandwidth_signs(const struct sim_process *node, struct cn_link ret_links[SIM_NODES_MAX + 1],
                     uint64_t ret_return_paths[SIM_NODES_MAX + 1])
{
    const struct world *world = node->world;
    for (unsigned id = 0; id <= world->options.nodes; id++) {
        ret_links[id] = (struct cn_link){UINT64_MAX, UINT64_MAX, UINT64_MAX};
        ret_return_paths[id] = 0;
    }
    size_t cursor = 0;
    for (const struct conn *conn; (conn = map_next(&world->conns, &cursor, NULL)) != NULL;) {
        unsigned mine = conn->sides[0].process == node ? 0 : 1;
        const struct side *side = &conn->sides[mine];
        const struct sim_process *peer = conn->sides[1 - mine].process;
        if (side->process != node || !side->is_open)
            continue;
        take_least(world, &ret_links[0].behind_ago_us, side->behind_us);
        if (peer->kind != SIM_NODE)
            continue;
        take_least(world, &ret_links[peer->id].heard_ago_us, side->heard_us);
        take_least(world, &ret_links[peer->id].backlog_ago_us, side->backlog_us);
        if (mine == 0)
            take_least(world, &ret_links[peer->id].behind_ago_us, side->behind_us);
        else if (conn->is_accepted && side->heard_us != 0 && conn->id > ret_return_paths[peer->id])
            ret_return_paths[peer->id] = conn->id;
    }
    for (unsigned id = 1; id <= world->options.nodes; id++)
        if (ret_links[id].behind_ago_us >= RETURN_PATH_US)
            ret_return_paths[id] = 0;
}

uint32_t bandwidth_slow_links(const struct sim_process *client, struct cl_slow_link *ret_links,
                              uint32_t links_max)
{
    const struct world *world = client->world;
    uint32_t count = 0;
    size_t cursor = 0;
    for (const struct conn *conn; (conn = map_next(&world->conns, &cursor, NULL)) != NULL;) {
        const struct side *side = &conn->sides[0];
        if (side->process != client || !side->is_open || count == links_max)
            continue;
        uint64_t ago_us = UINT64_MAX;
        take_least(world, &ago_us, side->behind_us);
        take_least(world, &ago_us, side->backlog_us);
        if (ago_us < client->local_us)
            ret_links[count++] =
                (struct cl_slow_link){client->links[conn->link].peer, client->local_us - ago_us};
    }
    return count;
}
