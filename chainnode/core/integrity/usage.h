/* What chains here have of buckets that a quota concerns (R51): kept in memory as entries are
 * applied. */
#ifndef CATENA_CHAINNODE_CORE_USAGE_H
#define CATENA_CHAINNODE_CORE_USAGE_H

#include "chainnode/core/integrity/structs.h"

/* A record of the bucket was written or deleted in the chain. */
void cn_usage_changed(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket);
/* There may be something to tell the masters. */
void cn_usage_touch(struct cn_core *core, struct cn_quota *quota);
/* No quota concerns the bucket any more. */
void cn_usage_forget(struct cn_core *core, struct cn_quota *quota);
void cn_usages_release(struct cn_core *core);

#endif
