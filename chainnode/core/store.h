/* Group commit: one batch for everything that waits, at most two under way: while
 * the disk syncs one, the next gathers, and a third would only make both smaller. */
#ifndef CATENA_CHAINNODE_CORE_STORE_H
#define CATENA_CHAINNODE_CORE_STORE_H

#include "chainnode/core/types/cn_internal.h"

void cn_flush(struct cn_core *core);
void cn_recv_stored(struct cn_core *core, const struct cn_event *event);

#endif
