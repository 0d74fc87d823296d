/* Neighbours compare the sums of their rows, and what follows when they differ (R41). */
#ifndef CATENA_CHAINNODE_CORE_DISPUTE_H
#define CATENA_CHAINNODE_CORE_DISPUTE_H

#include "chainnode/core/types/cn_internal.h"

/* With what the successor had after the entry that was applied last, if it told. */
void cn_sums_compare(struct cn_core *core, struct cn_chain *chain);
void cn_proof_heard(struct cn_core *core, struct cn_chain *chain, uint8_t proof);

#endif
