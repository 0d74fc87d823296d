/* The driver has walked the rows of a chain: what that proves (R40). */
#ifndef CATENA_CHAINNODE_CORE_RECV_VERIFIED_H
#define CATENA_CHAINNODE_CORE_RECV_VERIFIED_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_verified(struct cn_core *core, const struct cn_event *event);

#endif
