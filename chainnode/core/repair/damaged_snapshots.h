/* Which snapshots need a damaged chunk, for `catena admin damaged`. Successive records of a key can
 * share the chunk (R89), so these are the snapshots from the first such record to the end of the
 * last. */
#ifndef CATENA_CHAINNODE_CORE_REPAIR_DAMAGED_SNAPSHOTS_H
#define CATENA_CHAINNODE_CORE_REPAIR_DAMAGED_SNAPSHOTS_H

#include "chainnode/core/chunks/references.h"

/* Sets the range of snapshots in an item that has its key and id. The damaged chunk is the last one
 * of `wanted`. Returns the work that this took, in records. */
unsigned cn_damaged_find_snapshots(struct cn_core *core, const struct cn_chain *chain,
                                   uint64_t bucket, struct cn_reference wanted,
                                   struct wire_damaged *item);
/* The same for the value of one record, which was written at item->version. */
void cn_damaged_record_snapshots(struct cn_core *core, const struct cn_chain *chain,
                                 struct slice record_key, struct wire_damaged *item);

#endif
