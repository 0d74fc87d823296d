/* Rows of keys that went to another chain when this one was split (R50). The head deletes them by
 * entries of its own, a little at a time: so every member, copy and sum follows as ever. */
#ifndef CATENA_CHAINNODE_CORE_FOREIGN_H
#define CATENA_CHAINNODE_CORE_FOREIGN_H

#include "chainnode/core/types/cn_internal.h"

void cn_foreign_tick(struct cn_core *core);
uint64_t cn_foreign_due_us(const struct cn_core *core);

#endif
