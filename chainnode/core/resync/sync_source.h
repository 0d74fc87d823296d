/* The tail's side of a join (R21-R23): announce, copy in ranges, live entries, handover, SYNCED. */
#ifndef CATENA_CHAINNODE_CORE_SYNC_SOURCE_H
#define CATENA_CHAINNODE_CORE_SYNC_SOURCE_H

#include "chainnode/core/types/cn_internal.h"

bool cn_source_waits_for_proof(const struct cn_chain *chain);
void cn_source_proven(struct cn_core *core, struct cn_chain *chain);
/* Ranges are compared with sums: while some are to be read, nothing is applied in between. */
bool cn_source_is_reading(const struct cn_chain *chain);
void cn_source_progress(struct cn_core *core, struct cn_chain *chain);
void cn_source_ack(struct cn_core *core, struct cn_chain *chain, const struct wire_ack *ack);
void cn_recv_sync_ack(struct cn_core *core, const struct cn_event *event);
void cn_source_idle(struct cn_core *core, struct cn_chain *chain);

#endif
