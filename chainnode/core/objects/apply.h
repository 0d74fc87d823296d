/* The batch that applies an entry: from the pending rows to the state (D1).
 *
 * At a joiner rows may be newer than the entry (R25): they were copied at a position that lies
 * ahead. Every entry up to there is applied too, in order, so writing over such a row would be
 * mended; giving away the chunks that it names would not. */
#ifndef CATENA_CHAINNODE_CORE_APPLY_H
#define CATENA_CHAINNODE_CORE_APPLY_H

#include "chainnode/core/types/cn_internal.h"

void cn_apply(struct cn_core *core, struct cn_chain *chain, struct cn_entry *entry,
              struct kv_batch *batch);

#endif
