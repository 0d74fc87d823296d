/* Chunks that nobody names any more go after a grace: readers of the old version may still want
 * them. */
#ifndef CATENA_CHAINNODE_CORE_PURGE_H
#define CATENA_CHAINNODE_CORE_PURGE_H

#include "chainnode/core/types/cn_internal.h"

void cn_purge_add(struct cn_core *core, uint32_t chain, struct id128 id, uint64_t lsn);
/* Drops the orders of a chain whose records are deleted or replaced as a whole. */
void cn_purges_forget(struct cn_core *core, uint32_t chain);
void cn_purges_free(struct cn_core *core);
uint64_t cn_purge_due_us(const struct cn_core *core);
void cn_purge_write(struct cn_core *core, struct cn_job_batch *out);
bool cn_purge_progress(const struct cn_core *core, struct wire_job *ret_job);

#endif
