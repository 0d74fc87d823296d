/* RESOLVE at a head: a participant asks, the home answers, the participant reports (R79, R80). A
 * message that cannot be handled now is dropped, and its sender's timer repeats the exchange. */
#ifndef CATENA_CHAINNODE_CORE_TRANSACTION_RECV_RESOLVE_H
#define CATENA_CHAINNODE_CORE_TRANSACTION_RECV_RESOLVE_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_resolve(struct cn_core *core, const struct wire_resolve *message);

#endif
