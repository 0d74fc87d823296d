#include "chainnode/core/snapshot/held_writes.h"

#include "chainnode/core/snapshot/structs.h"
#include "chainnode/core/state/map.h"

enum { HELD_MAX = 1024, WAIT_US = 1000000 };

struct held_write {
    struct list_node node;
    uint64_t conn;
    uint64_t until_us;
    struct wire_message message;
};

static bool meets_hold(const struct cn_core *core, const struct wire_message *message)
{
    if (message->type == WIRE_PUT)
        return cn_bucket_is_held(core, message->u.put.bucket);
    return message->type == WIRE_DELETE && cn_bucket_is_held(core, message->u.delete.bucket);
}

bool cn_held_writes_add(struct cn_core *core, const struct cn_event *event)
{
    if (!meets_hold(core, event->message) || CN_SNAPSHOTS(core)->held_count == HELD_MAX ||
        buf_slice(event->message->payload).length > BOUND_INLINE_BYTES)
        return false;
    struct held_write *write = mem_calloc(1, sizeof *write);
    write->conn = event->conn;
    write->until_us = core->now_us + WAIT_US;
    wire_message_copy(event->message, &write->message);
    list_append(&CN_SNAPSHOTS(core)->held, &write->node);
    CN_SNAPSHOTS(core)->held_count++;
    return true;
}

static void write_free(struct cn_core *core, struct held_write *write)
{
    list_remove(&write->node);
    CN_SNAPSHOTS(core)->held_count--;
    wire_message_release(&write->message);
    mem_free(write);
}

void cn_held_writes_resume(struct cn_core *core,
                           void (*receive)(struct cn_core *core, const struct cn_event *event))
{
    LIST_FOREACH_SAFE (node, &CN_SNAPSHOTS(core)->held) {
        struct held_write *write = CONTAINER_OF(node, struct held_write, node);
        if (core->is_dead || (meets_hold(core, &write->message) && core->now_us < write->until_us))
            continue;
        const struct cn_event event = {.kind = CN_EVENT_RECEIVE_CLIENT,
                                       .now_us = core->now_us,
                                       .conn = write->conn,
                                       .message = &write->message};
        receive(core, &event);
        write_free(core, write);
    }
}

void cn_held_writes_forget_conn(struct cn_core *core, uint64_t conn)
{
    LIST_FOREACH_SAFE (node, &CN_SNAPSHOTS(core)->held) {
        struct held_write *write = CONTAINER_OF(node, struct held_write, node);
        if (write->conn == conn)
            write_free(core, write);
    }
}

void cn_held_writes_free(struct cn_core *core)
{
    LIST_FOREACH_SAFE (node, &CN_SNAPSHOTS(core)->held)
        write_free(core, CONTAINER_OF(node, struct held_write, node));
}
