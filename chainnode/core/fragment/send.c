#include "chainnode/core/fragment/send.h"

#include "chainnode/core/fragment/structs.h"
#include "chainnode/core/integrity/donor.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/map.h"

enum { INCARNATION_SHIFT = 40 };

struct own_message {
    struct list_node link;
    struct wire_message message;
};

uint64_t cn_request_new(struct cn_core *core)
{
    return (core->options.incarnation << INCARNATION_SHIFT) + ++CN_FRAGMENT_STATE(core)->requests;
}

void cn_send_any(struct cn_core *core, uint32_t node, const struct wire_message *message)
{
    if (node == core->options.node) {
        struct own_message *own = mem_alloc(sizeof *own);
        wire_message_copy(message, &own->message);
        list_append(&CN_FRAGMENT_STATE(core)->loopback, &own->link);
        CN_FRAGMENT_STATE(core)->due_us = core->now_us;
    } else if (cn_peer(core, node) != NULL) {
        cn_donor_connect(core, node);
        wire_message_copy(message, cn_send_node(core, node, message->type));
    }
}

void cn_send_fragment(struct cn_core *core, uint64_t request, const struct wire_group *group,
                      uint8_t slot, const struct wire_stub *stub, struct buf *const *fragments)
{
    PRE(slot < group->slots_count && group->slots_count == erasure_width(stub->shape));
    uint8_t encoded[WIRE_STUB_BYTES_MAX];
    const struct wire_message put = {
        .type = WIRE_FRAGMENT_PUT,
        .u.fragment_put = {.request = request,
                           .stripe = stub->stripe,
                           .slot = slot,
                           .epoch = group->epoch,
                           .stub = wire_stub_encode(stub, encoded)},
        .payload = fragments[wire_fragment_number(&stub->stripe, group->slots_count, slot)],
    };
    cn_send_any(core, group->slots[slot].node, &put);
}

static void own_message_free(struct own_message *own)
{
    list_remove(&own->link);
    wire_message_release(&own->message);
    mem_free(own);
}

void cn_loopback_deliver(struct cn_core *core,
                         void (*receive)(struct cn_core *core, const struct cn_event *event))
{
    const struct list_node *last = list_last(&CN_FRAGMENT_STATE(core)->loopback);
    for (bool is_done = last == NULL; !is_done;) {
        struct list_node *link = list_first(&CN_FRAGMENT_STATE(core)->loopback);
        is_done = link == last;
        struct own_message *own = CONTAINER_OF(link, struct own_message, link);
        struct cn_event event = {.kind = CN_EVENT_RECEIVE_NODE,
                                 .now_us = core->now_us,
                                 .node = core->options.node,
                                 .incarnation = core->options.incarnation,
                                 .message = &own->message};
        if (!core->is_dead)
            receive(core, &event);
        own_message_free(own);
    }
}

void cn_loopback_free(struct cn_core *core)
{
    LIST_FOREACH_SAFE (link, &CN_FRAGMENT_STATE(core)->loopback)
        own_message_free(CONTAINER_OF(link, struct own_message, link));
}
