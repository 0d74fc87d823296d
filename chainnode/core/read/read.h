/* GET (R14-R17): of committed state, under a lease that is valid now. */
#ifndef CATENA_CHAINNODE_CORE_READ_H
#define CATENA_CHAINNODE_CORE_READ_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_get(struct cn_core *core, const struct cn_event *event);
void cn_reads_retry(struct cn_core *core, struct cn_chain *chain);

#endif
