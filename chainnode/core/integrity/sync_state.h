/* The end of a copy at its source. */
#ifndef CATENA_CHAINNODE_CORE_SYNC_STATE_H
#define CATENA_CHAINNODE_CORE_SYNC_STATE_H

#include "chainnode/core/types/cn_internal.h"

void cn_source_end(struct cn_chain *chain);
/* Rotten: the copy ends, and none begins. */
void cn_source_stop(struct cn_core *core, struct cn_chain *chain);

#endif
