/* How a joining replica makes one range of its records equal to the source's (R26). */
#ifndef CATENA_CHAINNODE_CORE_RESYNC_SYNC_WRITE_H
#define CATENA_CHAINNODE_CORE_RESYNC_SYNC_WRITE_H

#include "chainnode/core/types/cn_internal.h"

/* No other batch may be changing the chain's records. False: this resync cannot continue. */
bool cn_range_write(struct cn_core *core, struct cn_chain *chain,
                    const struct cn_sync_message *range, struct kv_batch *batch);

#endif
