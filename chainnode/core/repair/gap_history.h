/* Reading from the key log (R65) what has happened in a replica's salvaged gaps (R143). */
#ifndef CATENA_CHAINNODE_CORE_REPAIR_GAP_HISTORY_H
#define CATENA_CHAINNODE_CORE_REPAIR_GAP_HISTORY_H

#include "chainnode/core/types/cn_internal.h"

/* Begins `chain->lost.log`, which is empty, and returns the cursor for cn_gap_history_read. */
uint64_t cn_gap_history_begin(struct cn_chain *chain);
/* Reads some more entries. True: the log is complete. It stays so, because nothing changes in the
 * gaps. */
bool cn_gap_history_read(struct cn_core *core, struct cn_chain *chain, uint64_t *cursor);
/* Sets `chain->lost.names` to the records that the log shows to exist, and that are not here. */
void cn_gap_history_name_missing(struct cn_core *core, struct cn_chain *chain);

#endif
