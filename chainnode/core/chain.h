/* One chain at this node: which role, from which epoch on (R4, R5, R7, R15, R20). */
#ifndef CATENA_CHAINNODE_CORE_CHAIN_H
#define CATENA_CHAINNODE_CORE_CHAIN_H

#include "chainnode/core/types/cn_internal.h"

void cn_chain_free(struct cn_core *core, struct cn_chain *chain);
/* The row in chain->row is newer than the epoch entered: take the role that it gives (R4-R20). */
void cn_enter_epoch(struct cn_core *core, struct cn_chain *chain);
/* Leaves without a newer active row: DECIDED (R28). */
void cn_leave(struct cn_core *core, struct cn_chain *chain, uint64_t epoch);
void cn_chain_stored(struct cn_core *core, struct cn_chain *chain);

#endif
