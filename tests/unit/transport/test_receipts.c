/* Receipts tell a slow connection from a dead one: by a clock that is an argument, and on sockets.
 */
#include <sys/socket.h>
#include <unistd.h>

#include "base/bytes.h"
#include "harness.h"
#include "tests/unit/base/suite.h"
#include "wire/codec/codec.h"
#include "wire/transport/patience.h"
#include "wire/transport/receipts.h"

enum { START = 500000000, MIB = 1 << 20 };

START_TEST(a_receipt_needs_both_bytes_and_time)
{
    struct receipts receipts = {0};
    ck_assert(!receipts_are_due(&receipts, RECEIPTS_EVERY_BYTES - 1, START));
    ck_assert(receipts_are_due(&receipts, RECEIPTS_EVERY_BYTES, START));
    ck_assert(!receipts_are_due(&receipts, MIB, START + RECEIPTS_EVERY_US - 1));
    ck_assert(receipts_are_due(&receipts, MIB, START + RECEIPTS_EVERY_US));
    ck_assert(!receipts_are_due(&receipts, MIB + 200, 2ULL * START)); /* receipts of the peer */
}
END_TEST

START_TEST(a_connection_is_behind_while_old_bytes_move)
{
    struct receipts receipts = {0};
    ck_assert(!receipts_take(&receipts, 10000, MIB, START));
    ck_assert(!receipts_take(&receipts, 20000, MIB, START + RECEIPTS_BEHIND_US - 1));
    ck_assert(receipts_take(&receipts, 30000, MIB, START + RECEIPTS_BEHIND_US));
    /* A keepalive repeats the count: the peer lives, but nothing moves. */
    ck_assert(!receipts_take(&receipts, 30000, MIB, START + 5 * RECEIPTS_BEHIND_US));
    ck_assert_uint_eq(receipts.behind_us, START + RECEIPTS_BEHIND_US);
    ck_assert(!receipts_take(&receipts, MIB, MIB, START + 6 * RECEIPTS_BEHIND_US));
}
END_TEST

START_TEST(a_connection_that_keeps_up_is_never_behind)
{
    struct receipts receipts = {0};
    for (uint64_t i = 1; i < 100; i++)
        ck_assert(
            !receipts_take(&receipts, i * MIB, (i + 1) * MIB, START + i * 3 * RECEIPTS_BEHIND_US));
}
END_TEST

START_TEST(servers_speak_more_often_under_load)
{
    struct patience patience = {
        .phase = PATIENCE_OPEN, .heard_us = START, .spoke_us = START, .peer_quiet_ms = 1000};
    ck_assert_int_eq(patience_judge(&patience, START + PATIENCE_LOOK_US), PATIENCE_WAITS);
    patience.is_eager = true;
    ck_assert_int_eq(patience_judge(&patience, START + PATIENCE_LOOK_US), PATIENCE_SPEAKS);
}
END_TEST

struct raw_peer {
    struct transport *transport;
    uint64_t conn;
    int fd;
    struct wire_message hello;
};

static struct raw_peer connect_raw(void)
{
    char address[64];
    struct transport_options options = harness_options();
    struct raw_peer peer = {.transport = harness_listening(&options, address),
                            .hello = {.type = WIRE_HELLO, .u.hello = options.hello}};
    peer.hello.u.hello.quiet_ms = 60000;
    peer.fd = harness_raw_connect(address);
    harness_raw_send_message(peer.fd, &peer.hello);
    struct transport_event opened = harness_expect(peer.transport, TRANSPORT_OPENED);
    peer.conn = opened.conn;
    wire_message_release(&opened.message);
    return peer;
}

static void close_raw(struct raw_peer *peer)
{
    (void)close(peer->fd);
    transport_free(peer->transport);
}

START_TEST(half_a_frame_gets_a_receipt)
{
    static uint8_t frame[4 * RECEIPTS_EVERY_BYTES];
    struct raw_peer peer = connect_raw();
    size_t header_bytes = 0;
    ck_assert_int_eq(
        wire_encode(&(struct wire_message){.type = WIRE_FORWARD}, frame + 8, 1000, &header_bytes),
        ERR_OK);
    bytes_put_u32(frame, (uint32_t)header_bytes);
    bytes_put_u32(frame + 4, MIB);
    harness_raw_send(peer.fd, frame, sizeof frame);
    uint64_t received_bytes = 0;
    for (unsigned hellos = 0; hellos < 5 && received_bytes == 0; hellos++) {
        struct wire_message receipt;
        harness_raw_receive(peer.fd, &receipt);
        ck_assert_int_eq(receipt.type, WIRE_HELLO);
        received_bytes = receipt.u.hello.received_bytes;
        wire_message_release(&receipt);
    }
    ck_assert_uint_ge(received_bytes, RECEIPTS_EVERY_BYTES);
    ck_assert_uint_le(received_bytes, sizeof frame + 1000);
    ck_assert_uint_ne(transport_signs(peer.transport, peer.conn).heard_ago_us, UINT64_MAX);
    close_raw(&peer);
}
END_TEST

START_TEST(a_peer_that_confirms_slowly_is_behind)
{
    struct raw_peer peer = connect_raw();
    struct wire_message large = {.type = WIRE_FORWARD, .payload = buf_new(MIB)};
    memset(large.payload->data, 0, MIB);
    ck_assert(transport_post(peer.transport, peer.conn, &large));
    buf_unref(large.payload);
    ck_assert_uint_eq(transport_behind_ago_us(peer.transport), UINT64_MAX);
    double deadline = harness_seconds() + DEADLINE_S;
    while (transport_signs(peer.transport, peer.conn).behind_ago_us == UINT64_MAX) {
        ck_assert_msg(harness_seconds() < deadline, "the connection is never behind");
        peer.hello.u.hello.received_bytes += 100;
        harness_raw_send_message(peer.fd, &peer.hello);
        struct transport_event event;
        ck_assert_uint_eq(transport_wait(peer.transport, &event, 1, 20000), 0);
    }
    ck_assert_uint_ne(transport_behind_ago_us(peer.transport), UINT64_MAX);
    ck_assert_uint_eq(transport_signs(peer.transport, peer.conn + 1).heard_ago_us, UINT64_MAX);
    close_raw(&peer);
}
END_TEST

START_TEST(a_frame_that_trickles_in_is_a_backlog_and_keepalives_are_none)
{
    struct receipts receipts = {0};
    uint64_t now_us = 1;
    for (unsigned i = 0; i < 10; i++, now_us += RECEIPTS_BEHIND_US)
        receipts_note_read(&receipts, false, now_us);
    receipts_note_read(&receipts, true, now_us);
    ck_assert_uint_eq(receipts.backlog_us, 0);
    receipts_note_read(&receipts, true, now_us + RECEIPTS_BEHIND_US);
    ck_assert_uint_eq(receipts.backlog_us, now_us + RECEIPTS_BEHIND_US);
}
END_TEST

SUITE_MAIN("receipts", a_receipt_needs_both_bytes_and_time,
           a_connection_is_behind_while_old_bytes_move, a_connection_that_keeps_up_is_never_behind,
           servers_speak_more_often_under_load, half_a_frame_gets_a_receipt,
           a_peer_that_confirms_slowly_is_behind,
           a_frame_that_trickles_in_is_a_backlog_and_keepalives_are_none)
