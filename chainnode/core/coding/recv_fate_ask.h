/* A head tells a holder what became of an attempt (R100). */
#ifndef CATENA_CHAINNODE_CORE_CODING_RECV_FATE_ASK_H
#define CATENA_CHAINNODE_CORE_CODING_RECV_FATE_ASK_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_fate_ask(struct cn_core *core, const struct cn_event *event);

#endif
