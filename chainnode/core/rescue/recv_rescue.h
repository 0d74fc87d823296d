/* An operator's questions and orders about stale and set-aside copies (R62). */
#ifndef CATENA_CHAINNODE_CORE_RECV_RESCUE_H
#define CATENA_CHAINNODE_CORE_RECV_RESCUE_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_rescue(struct cn_core *core, const struct cn_event *event);

#endif
