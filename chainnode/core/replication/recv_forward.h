/* FORWARD: one update from the neighbour above (R2, R3, R6). */
#ifndef CATENA_CHAINNODE_CORE_RECV_FORWARD_H
#define CATENA_CHAINNODE_CORE_RECV_FORWARD_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_forward(struct cn_core *core, const struct cn_event *event);

#endif
