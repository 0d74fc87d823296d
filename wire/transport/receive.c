#include "base/contract.h"
#include "base/text.h"
#include "wire/transport/forks.h"
#include "wire/transport/internal.h"

void conn_receive(struct conn *conn)
{
    struct frame_part parts[2];
    nng_iov pieces[2];
    unsigned count = 1;
    if (conn->channel != NULL)
        parts[0].data = channel_space(conn->channel, &parts[0].length);
    else
        count = frame_reader_space(&conn->reader, parts);
    for (unsigned i = 0; i < count; i++)
        pieces[i] = (nng_iov){.iov_buf = parts[i].data, .iov_len = parts[i].length};
    int failed = nng_aio_set_iov(conn->receiving, count, pieces);
    INVARIANT(failed == 0);
    conn->patience.is_listening = true;
    conn->patience.heard_us = transport_now_us(conn->transport);
    nng_stream_recv(conn->stream, conn->receiving);
}

/* ---- hello ---- */

void conn_refuse(struct conn *conn, enum err err, const char *text)
{
    const struct wire_message refused = {
        .type = WIRE_REFUSED,
        .u.refused = {.err = (uint32_t)err, .text = slice_of_text(text)},
    };
    if (conn_queue(conn, &refused))
        conn_end_after_sending(conn, err, text);
}

static void copy_text(char *to, size_t size, struct slice text)
{
    size_t length = text.length < size - 1 ? text.length : size - 1;
    for (size_t i = 0; i < length; i++)
        to[i] = text.data[i] < 0x20 || text.data[i] >= 0x7f ? '?' : (char)text.data[i];
    to[length] = '\0';
}

static enum err judge_hello(const struct wire_hello *theirs, const struct wire_hello *ours,
                            char *ret_text, size_t size)
{
    char mine[UUID_TEXT_SIZE];
    char its[UUID_TEXT_SIZE];
    if (theirs->wire_version != ours->wire_version) {
        text_format(ret_text, size, "wire version %u was offered, version %u is spoken here",
                    theirs->wire_version, ours->wire_version);
        return ERR_WRONG_VERSION;
    }
    if (!uuid_is_zero(&theirs->cluster) && !uuid_is_zero(&ours->cluster) &&
        !uuid_equal(&theirs->cluster, &ours->cluster)) {
        text_format(ret_text, size, "belongs to cluster %s, not to %s",
                    uuid_format(&theirs->cluster, its), uuid_format(&ours->cluster, mine));
        return ERR_WRONG_CLUSTER;
    }
    return ERR_OK;
}

/* NULL, or why this program cannot be a client here. */
static const char *why_too_old(struct conn *conn, const struct wire_hello *hello)
{
    struct transport *transport = conn->transport;
    pthread_mutex_lock(&transport->lock);
    bool is_too_old =
        hello->role == WIRE_ROLE_CLIENT && hello->features < transport->clients_features;
    const char *text = is_too_old ? transport->clients_text : NULL;
    pthread_mutex_unlock(&transport->lock);
    return text;
}

/* A connection for which there is no ordinary place says its hello first: nodes and masters stay,
 * the others are told why not. Closing without having read the hello would reset the connection,
 * and the reason would be lost. So does one that may be of a program that is too old: the first
 * release shows a reason only if it comes in place of a hello. */
static bool may_stay(struct conn *conn, const struct wire_hello *hello)
{
    char text[160];
    struct transport *transport = conn->transport;
    const char *too_old = why_too_old(conn, hello);
    if (too_old != NULL) {
        conn_refuse(conn, ERR_UNSUPPORTED, too_old);
        return false;
    }
    if (!conn->is_surplus || (!conn->has_no_files && hello->role != WIRE_ROLE_CLIENT)) {
        conn_queue_hello(conn);
        conn_send(conn);
        return true;
    }
    pthread_mutex_lock(&transport->lock);
    transport->troubles.no_file += conn->has_no_files ? 1 : 0;
    transport->troubles.no_place += conn->has_no_files ? 0 : 1;
    pthread_mutex_unlock(&transport->lock);
    if (conn->has_no_files)
        conn_refuse(conn, ERR_BUSY,
                    "too many files are open there: its limit of descriptors is reached");
    else
        conn_refuse(conn, ERR_BUSY,
                    text_format(text, sizeof text, "all %u connection slots are in use there",
                                transport->connections_max));
    return false;
}

/* The first message decides. True: the connection is open. */
static bool take_hello(struct conn *conn, struct wire_message *message)
{
    char text[160];
    if (message->type == WIRE_REFUSED) {
        uint32_t number = message->u.refused.err;
        enum err err = number != ERR_OK && err_is_valid(number) ? (enum err)number : ERR_PROTOCOL;
        copy_text(text, sizeof text, message->u.refused.text);
        conn_end(conn, err, text);
        return false;
    }
    if (message->type != WIRE_HELLO) {
        conn_refuse(conn, ERR_PROTOCOL, "the first message is not a hello");
        return false;
    }
    pthread_mutex_lock(&conn->transport->lock);
    enum err err =
        judge_hello(&message->u.hello, &conn->transport->hello.u.hello, text, sizeof text);
    pthread_mutex_unlock(&conn->transport->lock);
    if (err == ERR_OK)
        err = conn_secure_judge(conn, &message->u.hello, text, sizeof text);
    if (err != ERR_OK) {
        conn_refuse(conn, err, text);
        return false;
    }
    if (conn->hears_first && !may_stay(conn, &message->u.hello))
        return false;
    if (conn_secure_answers_hello(conn)) {
        conn_queue_hello(conn);
        conn_send(conn);
    }
    conn->is_of_server = conn->is_dialed || message->u.hello.role != WIRE_ROLE_CLIENT;
    conn->state = CONN_OPEN;
    conn->patience.phase = PATIENCE_OPEN;
    conn->patience.peer_quiet_ms = message->u.hello.quiet_ms;
    conn->reader.header_bytes_max = BOUND_FRAME_HEADER_BYTES;
    conn->reader.payload_bytes_max = conn->transport->frame_payload_bytes_max;
    struct transport_event *event = &inbox_batch_add(&conn->batch)->event;
    event->kind = TRANSPORT_OPENED;
    event->conn = conn->id;
    event->tag = conn->tag;
    event->is_dialed = conn->is_dialed;
    event->is_local = conn->is_dialed && conn_is_local(conn);
    if (conn->is_dialed)
        text_format(event->text, sizeof event->text, "the server at this address is %s %u",
                    message->u.hello.role == WIRE_ROLE_MASTER ? "master" : "node",
                    message->u.hello.id);
    else
        conn_name_origin(conn, event->text, sizeof event->text);
    conn_secure_name(conn, event);
    event->message = *message;
    buf_unref(event->message.payload); /* what it says of itself grants nothing */
    event->message.payload = conn_secure_grants(conn);
    memset(message, 0, sizeof *message);
    return true;
}

/* ---- messages ---- */

static void add_message(struct conn *conn, const struct wire_message *message, size_t bytes)
{
    struct inbox_item *item = inbox_batch_add(&conn->batch);
    item->conn = conn_ref(conn);
    item->bytes = bytes + sizeof *item;
    item->event.kind = TRANSPORT_MESSAGE;
    item->event.conn = conn->id;
    item->event.tag = conn->tag;
    item->event.is_dialed = conn->is_dialed;
    conn_secure_name(conn, &item->event);
    item->event.message = *message;
    atomic_fetch_add(&conn->inbox_bytes, item->bytes);
    atomic_fetch_add(&conn->transport->inbox_bytes, item->bytes);
}

/* A repeated hello shows that the peer is there, and how much it has received. */
static void take_receipt(struct conn *conn, const struct wire_hello *hello)
{
    uint64_t now_us = transport_now_us(conn->transport);
    if (receipts_take(&conn->receipts, hello->received_bytes, conn->writer.total_bytes, now_us))
        atomic_store(&conn->transport->behind_us, now_us);
}

/* Peers that promise nothing take no repeated hello. heard_us is the time of this call, unless
 * receiving has paused. */
static void send_receipt(struct conn *conn)
{
    if (conn->patience.peer_quiet_ms == 0 ||
        !receipts_are_due(&conn->receipts, conn->reader.total_bytes, conn->patience.heard_us))
        return;
    conn_queue_hello(conn);
    conn_send(conn);
}

void conn_drain(struct conn *conn)
{
    enum { BATCH_ITEMS_MAX = 64 };
    enum err err = ERR_OK;
    while (err == ERR_OK && conn->state <= CONN_OPEN) {
        struct wire_message message;
        size_t bytes = 0;
        err = frame_reader_next(&conn->reader, &message, &bytes);
        if (err != ERR_OK)
            break;
        if (conn->batch.count >= BATCH_ITEMS_MAX)
            inbox_push(&conn->transport->inbox, &conn->batch);
        if (conn->state == CONN_OPEN && message.type == WIRE_HELLO) {
            take_receipt(conn, &message.u.hello);
            wire_message_release(&message);
        } else if (conn->state == CONN_OPEN) {
            add_message(conn, &message, bytes);
        } else if (!take_hello(conn, &message)) {
            wire_message_release(&message);
        }
    }
    /* Before a CLOSED event, so that it stays the last one. */
    inbox_push(&conn->transport->inbox, &conn->batch);
    if (err != ERR_OK && err != ERR_NOT_READY && conn->state <= CONN_OPEN) {
        char text[96];
        text_format(text, sizeof text, "a frame that cannot be read: %s", err_text(err));
        conn_refuse(conn, err, text);
    }
}

/* Under conn.lock. A peer that does not take its answers is not asked for more requests: its queue
 * here would grow without end. On a dialed connection nothing that arrives makes us send. */
static bool must_pause(struct conn *conn)
{
    if (conn->is_full && !conn->is_dialed)
        return true;
    size_t mine = atomic_load(&conn->inbox_bytes);
    size_t total = atomic_load(&conn->transport->inbox_bytes);
    return mine > INBOX_CONN_BYTES_MAX ||
           (total > INBOX_TOTAL_BYTES_MAX && mine > INBOX_CONN_BYTES_MIN);
}

/* Under conn.lock. The flag is raised before the bytes are looked at, and conn_credit() lowers the
 * bytes before it looks at the flag: one of the two sees the other, so no pause is for ever. */
static void receive_or_pause(struct conn *conn)
{
    atomic_store(&conn->is_paused, true);
    if (must_pause(conn))
        return;
    atomic_store(&conn->is_paused, false);
    conn_receive(conn);
}

void conn_on_received(void *argument)
{
    struct conn *conn = argument;
    int result = nng_aio_result(conn->receiving);
    pthread_mutex_lock(&conn->lock);
    conn->patience.is_listening = false;
    if (conn->state <= CONN_OPEN) {
        if (result != 0) {
            conn_end(conn, err_of_nng(result), text_of_nng(result));
        } else if (conn->state == CONN_HELLO) { /* the TLS handshake, if there is one */
            forks_block();
            conn_secure_received(conn, nng_aio_count(conn->receiving));
            forks_unblock();
        } else {
            conn_secure_received(conn, nng_aio_count(conn->receiving));
        }
    }
    if (conn->state <= CONN_OPEN)
        receive_or_pause(conn);
    if (conn->state == CONN_OPEN) {
        receipts_note_read(&conn->receipts, conn->reader.has_prefix, conn->patience.heard_us);
        send_receipt(conn);
    }
    pthread_mutex_unlock(&conn->lock);
    transport_arrived(conn->transport);
}

void conn_resume(struct conn *conn)
{
    if (atomic_load(&conn->is_paused) && conn->state == CONN_OPEN)
        receive_or_pause(conn);
}

void conn_credit(struct conn *conn, size_t bytes)
{
    atomic_fetch_sub(&conn->transport->inbox_bytes, bytes);
    atomic_fetch_sub(&conn->inbox_bytes, bytes);
    if (!atomic_load(&conn->is_paused))
        return;
    pthread_mutex_lock(&conn->lock);
    conn_resume(conn);
    pthread_mutex_unlock(&conn->lock);
}
