/* One chain stops for the life of the process: histories contradict each other (R27). */
#ifndef CATENA_CHAINNODE_CORE_HALT_H
#define CATENA_CHAINNODE_CORE_HALT_H

#include "chainnode/core/types/cn_internal.h"

void cn_chain_halt(struct cn_core *core, struct cn_chain *chain, const char *why);
/* Tells both neighbours that this member has halted the chain: none of them goes on (R27). */
void cn_halted_tell(struct cn_core *core, struct cn_chain *chain);

#endif
