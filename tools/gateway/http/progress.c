/* Progress is what the peer has sent or acknowledged, not what wakes the loop (D146). The kernel
 * reports a socket as writable only when a third of its buffer of megabytes is free, and OpenSSL
 * returns nothing before a record is complete. */
#include "tools/gateway/http/engine.h"

static void sample_transfer(struct http_connection *connection, uint64_t moved)
{
    struct http_exchange *exchange = connection->exchange;
    uint64_t now_us = connection->loop->now_us;
    gw_stall_sample(&connection->stall, now_us, moved);
    if (moved == 0)
        return;
    exchange->paced_bytes += moved;
    bool is_trickle = gw_pace_is_trickle(&exchange->pace, now_us, exchange->paced_bytes);
    connection->deadline_us = now_us + (is_trickle ? 0 : http_connection_idle_us(connection));
}

/* While the kernel has enough to send, a download holds no memory that others want. */
static void pause_if_blocked(struct http_exchange *exchange)
{
    if (exchange->bytes_sent == exchange->sampled_sent)
        http_exchange_pause(exchange);
    exchange->sampled_sent = exchange->bytes_sent;
}

/* The last response is written, but its end may still be in the kernel. The connection is idle only
 * once that has arrived: after a close, any byte from the client would discard it. */
static void sample_rest(struct http_connection *connection, struct http_traffic before)
{
    uint64_t now_us = connection->loop->now_us;
    uint64_t moved = connection->traffic.delivered - before.delivered;
    bool is_delivering = connection->traffic.is_delivering;
    if (!is_delivering && !before.is_delivering)
        return;
    gw_stall_sample(&connection->stall, now_us, moved);
    if (moved > 0)
        connection->turned_us = now_us;
    bool is_lingering = connection->state == HTTP_STATE_LINGER && !is_delivering;
    connection->deadline_us = connection->turned_us +
                              (is_lingering ? HTTP_LINGER_US : http_connection_idle_us(connection));
}

void http_connection_sample(struct http_connection *connection)
{
    struct http_traffic before = connection->traffic;
    if (connection->state == HTTP_STATE_WORK) { /* a worker has the socket */
        connection->stall.since_us = 0;
        return;
    }
    connection->traffic = http_wire_traffic(&connection->wire);
    if (before.is_delivering && connection->traffic.delivered > before.delivered &&
        connection->stall.quiet > connection->pause_seconds)
        connection->pause_seconds = connection->stall.quiet;
    if (connection->state == HTTP_STATE_BODY) {
        sample_transfer(connection, connection->traffic.received - before.received);
    } else if (connection->state == HTTP_STATE_SEND) {
        sample_transfer(connection, connection->traffic.delivered - before.delivered);
        pause_if_blocked(connection->exchange);
    } else if (connection->state != HTTP_STATE_HANDSHAKE && connection->pending == NULL) {
        sample_rest(connection, before);
    }
}
