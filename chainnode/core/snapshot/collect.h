/* The background job that returns the space of deleted snapshots (R91, R92).
 *
 * In each epoch, and after each deletion, a head passes over the buckets of its chain that have
 * cuts or kept records. For a bucket with cuts of deleted snapshots it orders, in this sequence:
 *
 *   1. the list without those cuts, flagged `has_garbage`: reads of these snapshots now fail;
 *   2. a DROP_KEPT for each kept record that no remaining cut needs;
 *   3. the list without the flag.
 *
 * It reads the kept records of that bucket, and no current ones. */
#ifndef CATENA_CHAINNODE_CORE_SNAPSHOT_COLLECT_H
#define CATENA_CHAINNODE_CORE_SNAPSHOT_COLLECT_H

#include "chainnode/core/types/cn_internal.h"

uint64_t cn_collect_due_us(const struct cn_core *core);
void cn_collect_tick(struct cn_core *core);
/* Whether this head has removed the cuts of all snapshots that it knows to be deleted. */
bool cn_collection_is_done(const struct cn_core *core, const struct cn_chain *chain);

#endif
