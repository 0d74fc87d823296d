/* PUT at the head: admission (R6), condition against the newest accepted state, outcome fixed. */
#ifndef CATENA_CHAINNODE_CORE_RECV_PUT_H
#define CATENA_CHAINNODE_CORE_RECV_PUT_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_put(struct cn_core *core, const struct cn_event *event);

#endif
