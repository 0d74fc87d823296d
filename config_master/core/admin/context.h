/* What the administrative operations keep between steps: cm_core.admin. None of it is
 * replicated. Only admin/ and the files above it see it. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_CONTEXT_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_CONTEXT_H

#include "base/list.h"
#include "base/map.h"

enum { CM_ORDERS = 8 };

/* A change of the masters that was handed to Raft and has not failed. The log keeps no answer. */
struct cm_order {
    uint64_t nonce; /* 0: none */
    uint64_t id;
    bool is_done;
};

/* A bucket in state deleting, as the leader sees it. */
struct cm_deletion {
    uint64_t bucket;
    uint64_t marked_version;
    uint64_t revert_us;      /* its client has vanished by then */
    uint64_t agreed_version; /* map version when all heads had acknowledged, 0: not yet */
    uint64_t proposal;
    bool has_object_lock;
    struct map testimonies; /* then: node id -> whether it has called the bucket vacant (R54) */
};

/* A backup that is being fetched. */
struct cm_backup {
    struct buf *file; /* NULL: none */
    uint64_t id;      /* its reader's */
    uint64_t until_us;
};

struct cm_admin {
    struct list_node requests; /* of struct cm_request, oldest first */
    uint32_t request_count;
    bool heads_due;                    /* some head may have acknowledged a newer map (R37) */
    struct cm_order orders[CM_ORDERS]; /* the newest; kept across terms */
    struct cm_backup backup;
    uint64_t backups_sent; /* kept across terms */
    struct cm_deletion *deletions;
    uint32_t deletion_count;
    uint32_t deletion_capacity;
};

#endif
