/* Entries of buckets with versions, when they are applied (D47). */
#ifndef CATENA_CHAINNODE_CORE_APPLY_VERSION_H
#define CATENA_CHAINNODE_CORE_APPLY_VERSION_H

#include "chainnode/core/types/cn_internal.h"

/* The entry must have a version id. */
void cn_apply_version(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                      struct kv_batch *batch);

#endif
