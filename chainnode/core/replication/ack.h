/* ACK: the successor's positions (R8, R20, R27). */
#ifndef CATENA_CHAINNODE_CORE_ACK_H
#define CATENA_CHAINNODE_CORE_ACK_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_ack(struct cn_core *core, const struct cn_event *event);

#endif
