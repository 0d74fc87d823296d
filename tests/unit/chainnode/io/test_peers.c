/* Which connection a message to another node takes. Raw sockets play that node, which reads nothing
 * of the connection that was dialed to it. */
#include <unistd.h>

#include "base/features.h"
#include "chainnode/io/load/peers.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/transport/harness.h"

enum { PEER = 2, INCARNATION = 7 };

static struct {
    struct transport *transport;
    struct links *links;
    struct peers *peers;
    int listening;
    int dialed_fd;   /* the peer's end of the connection that this node dialed */
    int accepted_fd; /* and of the one that the peer dialed */
    uint64_t accepted_conn;
    struct wire_message hello;
    struct cn_link link; /* as the core was told last */
} rig;

static void begin(uint32_t peer_features)
{
    char own[64];
    char address[64];
    struct transport_options options = harness_options();
    options.queue_bytes_max = BOUND_CHUNK_BYTES;
    rig.transport = harness_listening(&options, own);
    rig.links = links_new(rig.transport, &(struct links_options){.tag_base = 1,
                                                                 .id_max = PEER,
                                                                 .role = WIRE_ROLE_NODE,
                                                                 .dial_timeout_ms = 30000,
                                                                 .redial_min_ms = 10,
                                                                 .redial_max_ms = 10});
    rig.peers = peers_new(rig.transport, rig.links);
    rig.hello = (struct wire_message){.type = WIRE_HELLO, .u.hello = options.hello};
    rig.hello.u.hello.id = PEER;
    rig.hello.u.hello.incarnation = INCARNATION;
    rig.listening = harness_raw_listen(address);
    links_set(rig.links, PEER, address);
    rig.dialed_fd = harness_raw_accept(rig.listening);
    harness_raw_send_message(rig.dialed_fd, &rig.hello);
    struct transport_event event = harness_expect(rig.transport, TRANSPORT_OPENED);
    uint32_t peer;
    enum links_change change;
    ck_assert(links_on_event(rig.links, &event, 1, &peer, &change) && change == LINKS_UP);
    peers_dialed(rig.peers, PEER, &event.message.u.hello, event.is_local);
    ck_assert(event.is_local && !peers_is_remote(rig.peers, PEER));
    wire_message_release(&event.message);
    rig.accepted_fd = harness_raw_connect(own);
    harness_raw_send_message(rig.accepted_fd, &rig.hello);
    event = harness_expect(rig.transport, TRANSPORT_OPENED);
    rig.accepted_conn = event.conn;
    peers_received(rig.peers, PEER, event.conn, peer_features);
    wire_message_release(&event.message);
}

static void end(void)
{
    (void)close(rig.dialed_fd);
    (void)close(rig.accepted_fd);
    (void)close(rig.listening);
    peers_free(rig.peers);
    links_free(rig.links);
    transport_free(rig.transport);
}

static void keep_link(void *context, struct cn_event *event)
{
    (void)context;
    if (event->node == PEER)
        rig.link = *event->link;
}

static bool send_type(enum wire_type type)
{
    bool is_sent = peers_send(rig.peers, PEER, &(struct wire_message){.type = type});
    transport_flush(rig.transport);
    return is_sent;
}

/* More than the kernel takes, and than the queue's limit. */
static void fall_behind(void)
{
    struct wire_message chunk = {.type = WIRE_FORWARD, .payload = buf_new(BOUND_CHUNK_BYTES)};
    memset(chunk.payload->data, 0, BOUND_CHUNK_BYTES);
    for (unsigned i = 0; i < 64; i++)
        ck_assert(peers_send(rig.peers, PEER, &chunk));
    buf_unref(chunk.payload);
    transport_flush(rig.transport);
    double deadline = harness_seconds() + DEADLINE_S;
    do {
        ck_assert_msg(harness_seconds() < deadline, "the connection is never behind");
        rig.hello.u.hello.received_bytes += 100;
        harness_raw_send_message(rig.dialed_fd, &rig.hello);
        struct transport_event event;
        ck_assert_uint_eq(transport_wait(rig.transport, &event, 1, 20000), 0);
        peers_look(rig.peers, keep_link, NULL);
    } while (rig.link.behind_ago_us == UINT64_MAX);
    ck_assert_uint_ne(rig.link.heard_ago_us, UINT64_MAX);
}

static void expect_after_hello(int fd, enum wire_type type)
{
    struct wire_message message;
    harness_raw_receive(fd, &message);
    ck_assert_int_eq(message.type, WIRE_HELLO);
    wire_message_release(&message);
    harness_raw_receive(fd, &message);
    ck_assert_int_eq(message.type, type);
    wire_message_release(&message);
}

START_TEST(without_a_queue_an_ack_takes_the_dialed_connection)
{
    begin(FEATURES_KNOWN);
    peers_look(rig.peers, keep_link, NULL);
    ck_assert(send_type(WIRE_ACK));
    expect_after_hello(rig.dialed_fd, WIRE_ACK);
    end();
}
END_TEST

START_TEST(an_ack_passes_the_queue_and_a_mark_stays_in_it)
{
    begin(FEATURES_KNOWN);
    fall_behind();
    ck_assert(send_type(WIRE_MARK));
    ck_assert(send_type(WIRE_ACK));
    expect_after_hello(rig.accepted_fd, WIRE_ACK);
    end();
}
END_TEST

START_TEST(an_older_release_gets_nothing_on_the_return_path)
{
    begin(FEATURES_RETURN_PATH - 1);
    fall_behind();
    uint64_t before = transport_queue(rig.transport, rig.accepted_conn).queued_bytes;
    ck_assert(send_type(WIRE_ACK));
    ck_assert_uint_eq(transport_queue(rig.transport, rig.accepted_conn).queued_bytes, before);
    end();
}
END_TEST

START_TEST(a_resync_gets_a_bounded_share_of_a_full_queue)
{
    begin(FEATURES_KNOWN);
    fall_behind();
    struct wire_message range = {.type = WIRE_SYNC_ITEMS, .payload = buf_new(BOUND_CHUNK_BYTES)};
    memset(range.payload->data, 0, BOUND_CHUNK_BYTES);
    unsigned taken = 0;
    for (unsigned i = 0; i < 20; i++)
        taken += peers_send(rig.peers, PEER, &range);
    buf_unref(range.payload);
    ck_assert_uint_eq(taken, 8);
    end();
}
END_TEST

START_TEST(only_small_messages_of_the_dialed_node_are_taken_back)
{
    begin(FEATURES_KNOWN);
    uint64_t conn = links_conn(rig.links, PEER);
    ck_assert_uint_eq(peers_returned(rig.peers, PEER, conn, WIRE_ACK), INCARNATION);
    ck_assert_uint_eq(peers_returned(rig.peers, PEER, conn, WIRE_FORWARD), 0);
    ck_assert_uint_eq(peers_returned(rig.peers, PEER, rig.accepted_conn, WIRE_ACK), 0);
    rig.hello.u.hello.role = WIRE_ROLE_CLIENT; /* its certificate was not checked as a node's */
    peers_dialed(rig.peers, PEER, &rig.hello.u.hello, false);
    ck_assert(peers_is_remote(rig.peers, PEER));
    ck_assert_uint_eq(peers_returned(rig.peers, PEER, conn, WIRE_ACK), 0);
    end();
}
END_TEST

SUITE_MAIN("peers", without_a_queue_an_ack_takes_the_dialed_connection,
           an_ack_passes_the_queue_and_a_mark_stays_in_it,
           a_resync_gets_a_bounded_share_of_a_full_queue,
           an_older_release_gets_nothing_on_the_return_path,
           only_small_messages_of_the_dialed_node_are_taken_back)
