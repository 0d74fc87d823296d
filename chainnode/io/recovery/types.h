/* What a rebuild of the store is told, and what it finds (rebuild.h). Data only. */
#ifndef CATENA_CHAINNODE_IO_RECOVERY_TYPES_H
#define CATENA_CHAINNODE_IO_RECOVERY_TYPES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/store/recover/kv_losses.h"

enum { REBUILD_CHAINS_MAX = 64 };

struct rebuild_chain {
    uint32_t chain;
    bool is_kept; /* the replica stays complete but for its gaps; false: it needs a resync */
};

struct rebuild_result {
    bool is_done; /* the store is a new one */
    bool has_failed;
    bool lacked_space;                   /* that is why it failed */
    uint32_t unread[REBUILD_CHAINS_MAX]; /* not in the order, and damaged too: it failed for them */
    uint32_t unread_count;
    uint32_t incomplete_count;         /* replicas that may lack acknowledged writes */
    char damage[KV_LOSSES_TEXT_BYTES]; /* the first that was found, or empty */
};

#endif
