/* What the losses of a store mean for the replicas, set-aside copies and fragments in it (R135 to
 * R137). Works on the new store of a rebuild, before any core sees it. */
#ifndef CATENA_CHAINNODE_IO_RECOVERY_REPLICAS_H
#define CATENA_CHAINNODE_IO_RECOVERY_REPLICAS_H

#include "base/store/rebuild/kv_rebuild.h"
#include "base/uuid.h"
#include "chainnode/io/recovery/types.h"

struct recovery {
    struct kv_rebuild *rebuild;
    struct uuid cluster;
    struct rebuild_chain order[REBUILD_CHAINS_MAX];
    uint32_t order_count;
    /* The old store works. It stays if a chain outside the order has lost objects, or a set-aside
     * copy has lost anything: while the node runs, it can ask others or an operator first. */
    bool may_refuse;
    struct rebuild_result *result;
    char *text;
    size_t text_size;
};

/* Whether records are lost that the core cannot do without, and that no repair brings back. */
bool recovery_has_unsummed_losses(const struct kv_losses *losses);
/* Marks each replica, and deletes the records that must not be served. ERR_CORRUPT: refused, and
 * the result names the chains. Other errors as for writing. */
enum err recovery_mark_replicas(struct recovery *recovery);

#endif
