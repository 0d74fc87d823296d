#include "client/io/rescue/rescue_link.h"

#include "base/features.h"
#include "client/io/call.h"
#include "client/io/engine.h"
#include "client/io/status.h"
#include "wire/transport/identity.h"
#include "wire/transport/thread_room.h"

enum { DIAL_MS = 3000 };

enum catena_status rescue_link_open(struct catena_client *client, struct rescue_link *ret_link)
{
    struct transport_options options = {
        .hello = client->hello,
        .connections_max = 1,
        .queue_bytes_max = BOUND_FRAME_PAYLOAD_BYTES,
        .frame_payload_bytes_max = BOUND_FRAME_PAYLOAD_BYTES,
        .tls = client->tls,
    };
    options.hello.incarnation = random_u64();
    *ret_link = (struct rescue_link){.client = client, .asking = PTHREAD_MUTEX_INITIALIZER};
    if (client_is_inherited(client))
        return check_not_inherited(client);
    if (!thread_room_is_there(0, NULL) || (ret_link->transport = transport_new(&options)) == NULL)
        return fail_text(CATENA_INTERNAL, "no threads are left to ask the nodes");
    return CATENA_OK;
}

void rescue_link_close(struct rescue_link *link)
{
    transport_free(link->transport);
}

/* The next event of the newest dial; false: none came in time. */
static bool next_event(struct rescue_link *link, uint64_t until_us, struct transport_event *event)
{
    for (uint64_t now_us; (now_us = engine_now_us()) < until_us;) {
        if (transport_wait(link->transport, event, 1, until_us - now_us) == 0)
            continue;
        if (event->tag == link->dials)
            return true;
        wire_message_release(&event->message);
    }
    return false;
}

enum catena_status rescue_link_dial(struct rescue_link *link, const struct catena_node *node)
{
    struct transport_event event;
    if (link->conn != 0)
        transport_close(link->transport, link->conn);
    link->conn = 0;
    link->node = node->node;
    transport_dial(link->transport, node->address, ++link->dials, DIAL_MS);
    if (!next_event(link, engine_now_us() + 2000 * (uint64_t)DIAL_MS, &event))
        return fail_text(CATENA_UNREACHABLE, "node %u does not answer", node->node);
    if (event.kind != TRANSPORT_OPENED)
        return fail_text(CATENA_UNREACHABLE, "node %u cannot be reached: %s", node->node,
                         event.text);
    struct wire_hello hello = event.message.u.hello;
    wire_message_release(&event.message);
    link->conn = event.conn;
    if (!identity_matches(&hello, WIRE_ROLE_NODE, node->node))
        return fail_text(CATENA_UNREACHABLE, "another process has the address of node %u",
                         node->node);
    if (hello.features < FEATURES_RESCUE)
        return fail_text(CATENA_UNSUPPORTED, "node %u runs an older release", node->node);
    return CATENA_OK;
}

static enum catena_status refused(const struct rescue_link *link,
                                  const struct wire_refused *refusal)
{
    uint32_t code = refusal->exactly != 0 ? refusal->exactly : refusal->err;
    enum err err = err_is_valid(code) && code != ERR_OK ? (enum err)code : ERR_PROTOCOL;
    struct text why;
    text_init(&why);
    text_append_escaped(&why, refusal->text);
    enum catena_status status = fail_text(status_of_err(err), "node %u: %s", link->node,
                                          why.length > 0 ? text_cstr(&why) : err_text(err));
    text_release(&why);
    return status;
}

static enum catena_status ask(struct rescue_link *link, struct wire_rescue request,
                              struct wire_message *ret_reply)
{
    struct transport_event event;
    request.request = ++link->requests;
    if (request.step != WIRE_RESCUE_COPIES) {
        request.number = link->copy.number;
        request.chain = link->copy.chain;
        request.restart_epoch = link->copy.restart_epoch;
    }
    struct wire_message message = {.type = WIRE_RESCUE, .u.rescue = request};
    if (!transport_post(link->transport, link->conn, &message))
        return fail_text(CATENA_UNREACHABLE, "the connection to node %u has ended", link->node);
    uint64_t until_us = deadline_after(link->client, 0);
    while (next_event(link, until_us, &event)) {
        if (event.kind != TRANSPORT_MESSAGE)
            return fail_text(CATENA_UNREACHABLE, "the connection to node %u has ended: %s",
                             link->node, event.text);
        bool is_answer = wire_message_request(&event.message) == request.request;
        if (is_answer && event.message.type == WIRE_RESCUED) {
            *ret_reply = event.message;
            return CATENA_OK;
        }
        enum catena_status status = CATENA_OK;
        if (event.message.type == WIRE_REFUSED)
            status = refused(link, &event.message.u.refused);
        wire_message_release(&event.message);
        if (status != CATENA_OK)
            return status;
    }
    return fail_text(CATENA_TIMEOUT, "node %u does not answer", link->node);
}

enum catena_status rescue_link_ask(struct rescue_link *link, struct wire_rescue request,
                                   struct wire_message *ret_reply)
{
    (void)pthread_mutex_lock(&link->asking);
    enum catena_status status = ask(link, request, ret_reply);
    (void)pthread_mutex_unlock(&link->asking);
    return status;
}
