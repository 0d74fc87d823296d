/* FORWARD: one update from the neighbour above (R2, R3, R6). */
#ifndef CATENA_CHAINNODE_CORE_RECV_FORWARD_H
#define CATENA_CHAINNODE_CORE_RECV_FORWARD_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_forward(struct cn_core *core, const struct cn_event *event);
/* The predecessor reports its last entry. If that one is held here, no write follows it (R185). */
void cn_predecessor_log_ends(struct cn_core *core, struct cn_chain *chain, struct origin last);

#endif
