/* Who is connected to the masters without TLS. Each knows its own clients, so each is asked, with
 * an operator's certificate (base/tls/plain.h). */
#include "base/tls/plain.h"
#include "base/features.h"
#include "client/io/client.h"
#include "client/io/engine.h"
#include "client/io/status.h"
#include "wire/admin.h"
#include "wire/transport/thread_room.h"

enum { ANSWER_MS = 2000, EVENTS_MAX = 16, LIST_BYTES = 4096 };

struct asking {
    struct transport *transport;
    struct text lines;
    size_t open; /* masters that were asked, or are being dialed */
    uint64_t until_us;
};

static void take_event(struct asking *asking, const struct transport_event *event)
{
    const struct wire_message question = {
        .type = WIRE_ADMIN,
        .u.admin = {.request = 1, .op = WIRE_ADMIN_STATUS, .name = slice_of_text(PLAIN_REQUEST)},
    };
    switch (event->kind) {
    case TRANSPORT_OPENED:
        if (!transport_send(asking->transport, event->conn, &question))
            transport_close(asking->transport, event->conn);
        transport_flush(asking->transport);
        break;
    case TRANSPORT_MESSAGE:
        if (event->message.type == WIRE_ADMIN_REPLY)
            plain_add(&asking->lines, event->message.u.admin_reply.text, LIST_BYTES);
        transport_close(asking->transport, event->conn);
        break;
    case TRANSPORT_CLOSED:
    case TRANSPORT_FAILED:
        asking->open--;
        break;
    }
}

static void ask(struct asking *asking, const struct catena_cluster *cluster)
{
    struct transport_event *events = mem_alloc(EVENTS_MAX * sizeof *events);
    for (size_t i = 0; i < cluster->master_count; i++)
        transport_dial(asking->transport, cluster->masters[i].address, i + 1, ANSWER_MS);
    asking->open = cluster->master_count;
    asking->until_us = engine_now_us() + ANSWER_MS * UINT64_C(1000);
    for (uint64_t now_us; asking->open > 0 && (now_us = engine_now_us()) < asking->until_us;) {
        uint32_t taken =
            transport_wait(asking->transport, events, EVENTS_MAX, asking->until_us - now_us);
        for (uint32_t i = 0; i < taken; i++) {
            take_event(asking, &events[i]);
            wire_message_release(&events[i].message);
        }
    }
    mem_free(events);
}

static char *one_line(const struct text *lines)
{
    char *out = mem_calloc(lines->length * 2 + 1, 1);
    size_t length = 0;
    for (size_t i = 0; i + 1 < lines->length; i++) {
        if (lines->data[i] != '\n') {
            out[length++] = lines->data[i];
            continue;
        }
        out[length++] = ',';
        out[length++] = ' ';
    }
    return out;
}

enum catena_status catena_plain_clients_get(struct catena_client *client, char **ret_text)
{
    struct catena_cluster *cluster = NULL;
    if (ret_text == NULL)
        return fail_text(CATENA_INVALID, "ret_text must not be NULL");
    if (client_is_inherited(client))
        return check_not_inherited(client);
    struct asking asking = {0};
    bool may_ask = tls_use_of(client->tls) != TLS_ACCEPT;
    enum catena_status status = may_ask ? catena_cluster_get(client, &cluster) : CATENA_OK;
    if (status != CATENA_OK)
        return status;
    text_init(&asking.lines);
    if (may_ask && !cluster->tls_only) {
        struct transport_options options = {
            .hello = client->hello,
            .connections_max = 1,
            .queue_bytes_max = BOUND_FRAME_PAYLOAD_BYTES,
            .frame_payload_bytes_max = BOUND_FRAME_PAYLOAD_BYTES,
            .tls = client->tls,
        };
        options.hello.incarnation = random_u64();
        asking.transport = thread_room_is_there(0, NULL) ? transport_new(&options) : NULL;
        if (asking.transport != NULL)
            ask(&asking, cluster);
        else
            status = fail_text(CATENA_INTERNAL, "no threads are left to ask the masters");
        transport_free(asking.transport);
    }
    catena_cluster_free(cluster);
    if (status == CATENA_OK) {
        *ret_text = one_line(&asking.lines);
        status = succeed();
    }
    text_release(&asking.lines);
    return status;
}
