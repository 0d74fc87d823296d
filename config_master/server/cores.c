/* Steps one of the two cores, and queues its effects for route.c. */
#include "config_master/server/internal.h"

static struct server_routed *push(struct server *server)
{
    uint32_t end = server->queue_start + server->queue_count;
    if (end == server->queue_capacity) {
        if (server->queue_count > 0)
            memmove(server->queue, server->queue + server->queue_start,
                    server->queue_count * sizeof *server->queue);
        server->queue_start = 0;
        end = server->queue_count;
        if (end * 2 >= server->queue_capacity) {
            server->queue_capacity = server->queue_capacity * 2 + 32;
            server->queue =
                mem_realloc(server->queue, server->queue_capacity * sizeof *server->queue);
        }
    }
    server->queue_count++;
    server->queue[end] = (struct server_routed){0};
    return &server->queue[end];
}

void server_step_raft(struct server *server, struct raft_event *event)
{
    event->now_us = server->now_us;
    raft_step(server->raft, event, &server->raft_effects);
    for (uint32_t i = 0; i < server->raft_effects.count; i++) {
        struct server_routed *routed = push(server);
        routed->is_raft = true;
        routed->raft = server->raft_effects.items[i];
    }
    server->raft_effects.count = 0; /* moved */
}

void server_step_cm(struct server *server, struct cm_event *event)
{
    event->now_us = server->now_us;
    event->lease_until_us = raft_lease_until_us(server->raft);
    event->clocks = server_clocks(server);
    cm_core_step(server->core, event, &server->cm_effects);
    for (uint32_t i = 0; i < server->cm_effects.count; i++) {
        struct cm_effect *effect = &server->cm_effects.items[i];
        struct server_routed *routed = push(server);
        routed->cm = *effect;
        buf_ref(effect->data);
        /* The message may point into the core's memory, which its next step changes. */
        routed->cm.message = (struct wire_message){0};
        if (effect->kind == CM_EFFECT_SEND)
            wire_message_copy(&effect->message, &routed->cm.message);
        if (effect->kind == CM_EFFECT_MASTERS_CHANGE || effect->kind == CM_EFFECT_PROBE) {
            struct buf *address = buf_copy(effect->address);
            buf_unref(routed->cm.data);
            routed->cm.data = address;
            routed->cm.address = buf_slice(address);
        }
    }
    cm_effects_clear(&server->cm_effects);
}

uint64_t server_request_id(enum server_request request, uint64_t number)
{
    PRE(number <= UINT64_MAX >> SERVER_REQUEST_BITS);
    return number << SERVER_REQUEST_BITS | (uint64_t)request;
}

void server_propose(struct server *server, uint64_t id, enum server_command command,
                    struct slice body)
{
    struct buf *data = buf_new(1 + body.length);
    data->data[0] = (uint8_t)command;
    if (body.length > 0)
        memcpy(data->data + 1, body.data, body.length);
    struct raft_event event = {.kind = RAFT_EVENT_PROPOSE, .id = id, .data = data};
    server_step_raft(server, &event);
    buf_unref(data);
}
