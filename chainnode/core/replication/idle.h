/* What is repeated when nothing happens: a lost last message leaves no gap to notice (R9). */
#ifndef CATENA_CHAINNODE_CORE_IDLE_H
#define CATENA_CHAINNODE_CORE_IDLE_H

#include "chainnode/core/types/cn_internal.h"

void cn_idle_chain(struct cn_core *core, struct cn_chain *chain, bool is_forced);
void cn_idle_tick(struct cn_core *core);

#endif
