/* Makes room when connections or places for requests run out: crowd.h decides who goes. */
#include <stdlib.h>

#include "tools/gateway/http/crowd.h"
#include "tools/gateway/http/engine.h"
#include "tools/gateway/text/encode.h"

enum {
    PAUSE_US = HTTP_ROOM_MS * 1000, /* between two looks at all connections */
    FULL_PART = 16,                 /* so little free is full */
    FREED_PART = 4,                 /* then so much is made free */
    FAREWELL_US = 300 * 1000,       /* for a client to read a last answer, when places are wanted */
};

/* It has no request, but its client is still receiving the last response. */
static bool is_delivering(struct http_connection *connection)
{
    bool is_between = connection->state == HTTP_STATE_LINGER ||
                      (connection->state == HTTP_STATE_HEAD && connection->pending == NULL);
    return is_between && http_wire_traffic(&connection->wire).is_delivering;
}

static struct gw_guest guest_of(struct http_connection *connection, bool for_requests)
{
    struct gw_guest guest = {.address = connection->address, .key = connection->sender};
    if (is_delivering(connection)) {
        guest.since_us = for_requests ? 0 : connection->stall.since_us;
        return guest;
    }
    switch (connection->state) {
    case HTTP_STATE_BODY:
        guest.address = connection->exchange->address;
        if (!for_requests || connection->exchange->has_been_taken)
            guest.since_us = connection->stall.since_us;
        break;
    case HTTP_STATE_SEND:
        guest.address = connection->exchange->address;
        guest.since_us = connection->stall.since_us;
        break;
    case HTTP_STATE_LINGER:
        guest.is_idle = true;
        guest.since_us = connection->turned_us + FAREWELL_US - GW_CROWD_PATIENCE_US;
        break;
    case HTTP_STATE_HANDSHAKE:
    case HTTP_STATE_HEAD:
        guest.is_idle = connection->pending == NULL;
        guest.since_us = for_requests ? 0 : connection->turned_us;
        break;
    case HTTP_STATE_WORK:
    case HTTP_STATE_CLOSED:
        break;
    }
    return guest;
}

static bool dismiss(struct http_loop *loop, size_t wanted, bool for_requests)
{
    size_t count = 0;
    for (const struct http_connection *one = loop->connections; one != NULL; one = one->next)
        count++;
    if (count == 0)
        return false;
    struct gw_guest *guests = gw_zalloc(count * sizeof *guests);
    struct http_connection **connections = gw_zalloc(count * sizeof(struct http_connection *));
    uint32_t i = 0;
    for (struct http_connection *one = loop->connections; one != NULL; one = one->next) {
        connections[i] = one;
        guests[i] = guest_of(one, for_requests);
        guests[i].number = i;
        i++;
    }
    size_t chosen = gw_crowd_choose(guests, count, wanted, loop->now_us);
    for (size_t k = 0; k < chosen; k++)
        http_connection_expire(connections[guests[k].number]); /* answers RequestTimeout, closes */
    free(connections);
    free(guests);
    return chosen > 0;
}

bool http_loop_make_room(struct http_loop *loop)
{
    struct http_server *server = loop->server;
    uint32_t most = server->options.connections_max;
    uint32_t used = atomic_load(&server->connections);
    uint32_t refused = atomic_load(&server->refused);
    bool is_full = used >= most - most / FULL_PART;
    loop->is_crowded = is_full || refused != loop->refused;
    if (!loop->is_crowded || loop->now_us < loop->room_us)
        return false;
    loop->room_us = loop->now_us + PAUSE_US;
    bool have_gone = false;
    if (is_full)
        have_gone =
            dismiss(loop, (used - (most - most / FREED_PART)) / server->loop_count + 1, false);
    if (refused != loop->refused)
        dismiss(loop, (refused - loop->refused) / server->loop_count + 1, true);
    loop->refused = refused;
    return have_gone;
}
