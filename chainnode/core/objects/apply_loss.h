/* Applying a LOSS entry (R144, format/loss_record.h). */
#ifndef CATENA_CHAINNODE_CORE_OBJECTS_APPLY_LOSS_H
#define CATENA_CHAINNODE_CORE_OBJECTS_APPLY_LOSS_H

#include "chainnode/core/types/cn_internal.h"

void cn_apply_loss(struct cn_core *core, struct cn_chain *chain, const struct cn_entry *entry,
                   struct kv_batch *batch);

/* No index has the records of a LOSS entry. So it is applied only when all earlier entries are
 * stored, and no later one before it is stored itself. */
static inline bool cn_loss_must_wait(const struct cn_chain *chain, const struct cn_update *update)
{
    return chain->loss_lsns.applied > chain->settled.lsn ||
           (update->kind == WIRE_ENTRY_LOSS && chain->apply_emitted > chain->settled.lsn);
}

#endif
