/* MARK: how far everything above is durable (R7), or, at a joiner, how far the tail committed. */
#ifndef CATENA_CHAINNODE_CORE_RECV_MARK_H
#define CATENA_CHAINNODE_CORE_RECV_MARK_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_mark(struct cn_core *core, const struct cn_event *event);

#endif
