/* What the rest of the core shares with coding/. coder.h has the state of its work. */
#ifndef CATENA_CHAINNODE_CORE_CODING_STRUCTS_H
#define CATENA_CHAINNODE_CORE_CODING_STRUCTS_H

#include "base/list.h"
#include "base/map.h"

struct cn_coding {
    struct cn_coder *coder;   /* owned; NULL until this node meets erasure coding */
    uint64_t changes;         /* the value of cn_groups.changes when the map was last examined */
    uint64_t due_us;          /* when the coder has work again */
    uint64_t rescued_version; /* what chain restarts lost up to this map is recovered (R100) */
    struct list_node held_purges; /* struct cn_purge: due, but the upload is coded (R99) */
    struct map lost;              /* what holders cannot rebuild (repair/lost_stripes.h) */
};

struct cn_chain_coding {
    struct cn_coding_head *head; /* owned; only at a head, and only for one epoch */
    uint64_t changed_lsn;        /* of the last applied entry that changed a coding record */
    bool has_unqueued;           /* lost records may have kept objects out of the queue (R97) */
};

#endif
