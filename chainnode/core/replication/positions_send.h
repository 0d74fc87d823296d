/* Marks down and acks up: what a member tells its neighbours of its positions (R7-R9, R41). */
#ifndef CATENA_CHAINNODE_CORE_POSITIONS_SEND_H
#define CATENA_CHAINNODE_CORE_POSITIONS_SEND_H

#include "chainnode/core/types/cn_internal.h"

void cn_positions_send(struct cn_core *core, struct cn_chain *chain);

#endif
