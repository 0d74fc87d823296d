/* Messages to the holders of a coding group. Any node can be one, also the sender itself. */
#ifndef CATENA_CHAINNODE_CORE_FRAGMENT_SEND_H
#define CATENA_CHAINNODE_CORE_FRAGMENT_SEND_H

#include "chainnode/core/types/cn_internal.h"
#include "wire/stripe.h"

/* A request number, not 0, that no earlier process of this node has used. */
uint64_t cn_request_new(struct cn_core *core);

/* Sends a copy of the message. Like any other it may be lost, as is the first one to a node that
 * is not connected yet (cn_donor_connect). To this node itself it arrives with a FLUSH. */
void cn_send_any(struct cn_core *core, uint32_t node, const struct wire_message *message);
/* Sends the holder of `slot` its fragment. `fragments` are indexed by number. */
void cn_send_fragment(struct cn_core *core, uint64_t request, const struct wire_group *group,
                      uint8_t slot, const struct wire_stub *stub, struct buf *const *fragments);

/* Delivers what this node has sent to itself so far. */
void cn_loopback_deliver(struct cn_core *core,
                         void (*receive)(struct cn_core *core, const struct cn_event *event));
void cn_loopback_free(struct cn_core *core);

#endif
