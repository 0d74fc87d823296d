/* The state of state/: the log in memory, and the node's view of chains, peers and buckets. */
#ifndef CATENA_CHAINNODE_CORE_STATE_STRUCTS_H
#define CATENA_CHAINNODE_CORE_STATE_STRUCTS_H

#include "base/map.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/update/update_wire.h"

/* A copy of a wire row that owns its arrays. */
struct cn_row {
    uint64_t epoch; /* 0: not known */
    uint64_t version;
    struct wire_member members[BOUND_CHAIN_MEMBERS];
    uint32_t members_count;
    struct wire_member serving[BOUND_CHAIN_MEMBERS];
    uint32_t serving_count;
    struct wire_member joiner;
    bool frozen;
    bool any_replica;
    uint32_t write_floor;
    uint32_t replicas;
    uint32_t splits;                              /* R50 */
    struct wire_restart restarts[BOUND_RESTARTS]; /* R62 */
    uint32_t restarts_count;
};

/* Who waits for an entry to commit. */
struct cn_waiter {
    struct cn_waiter *next;
    uint64_t conn;
    uint64_t request;
};

enum cn_index_kind {
    CN_INDEX_KEY,
    CN_INDEX_UPLOAD,
    CN_INDEX_SESSION,
    CN_INDEX_MULTI,
    CN_INDEX_TOKEN,
    CN_INDEX_VERSION,
    CN_INDEX_HISTORY,
    CN_INDEX_COUNT
};

/* Objects and their bytes: more, or fewer. */
struct cn_amount {
    int64_t objects;
    int64_t bytes;
};

/* An update in the log, and what this replica knows about it. */
struct cn_entry {
    struct cn_update update;    /* the bytes of its slices lie behind this struct */
    struct cn_update_refs refs; /* of `update` */
    /* Owned, and usually NULL: the flat form, if it has fields that `update` has no place for. Only
     * cn_entry_encode reads it. */
    struct wire_forward *verbatim;
    struct cn_digest_input digest_input; /* made once, while the flat form is at hand */
    struct buf *payload;                 /* inline value or chunk */
    uint32_t bytes;                      /* counted against the bounds */
    uint32_t shared_bytes;     /* the payload begins with so many of its key's last one (R127) */
    uint64_t digest;           /* of the history up to here; set when committed */
    struct cn_waiter *waiters; /* owned */
    struct cn_entry *older[CN_INDEX_COUNT]; /* next in the index with the same hash */
    uint64_t hash[CN_INDEX_COUNT];
    bool is_indexed[CN_INDEX_COUNT];
    bool was_forwarded;
    struct cn_entry *next_dead;
    struct cn_amount adds; /* at the head that took it, if a quota concerns the bucket (R51) */
    uint64_t ordered_us;   /* when this node ordered it as the head */
    uint64_t window_bytes; /* the write window then, with this entry; 0: it is not in that window */
};

/* See write_window.h. */
struct cn_write_window {
    uint64_t bytes;       /* of the uncommitted entries that this node has ordered */
    uint64_t limit_bytes; /* applies before until_us */
    uint64_t until_us;
};

struct cn_peer {
    uint32_t node;
    uint64_t incarnation;
    struct uuid disk;
    uint8_t *address;
    size_t address_length;
    bool is_alive; /* as the masters say */
    bool is_wanted;
    bool is_announced;
    bool is_up;
    bool is_refused;
    uint64_t heard_us;   /* when its last byte arrived; 0: never */
    uint64_t behind_us;  /* when the connection to it was last moving, but behind; 0: never */
    uint64_t backlog_us; /* the same for its connection to this node */
};

struct cn_bucket {
    uint64_t bucket;
    uint8_t state;
    uint8_t versioning; /* enum wire_versioning */
    bool has_object_lock;
    uint8_t retention; /* mode of the default (R54) */
    uint32_t retention_days;
    uint64_t history; /* not 0: it is kept (R56) */
    struct wire_coding_policy coding;
    uint8_t name_length;
    uint8_t name[BOUND_BUCKET_NAME_MAX]; /* an id has one name for good */
};

/* The coding groups of the installed map (replica/group_map.h). */
struct cn_groups {
    struct map by_id;
    uint64_t changes;         /* rises with each map that changes a group, a bucket or a node */
    uint64_t changed_version; /* of the newest map that changed a group */
    uint64_t coding_rate;     /* bytes per second that this node may code; 0: its own choice */
    uint64_t report_due_us;
    struct wire_coding_report *report; /* only while a heartbeat is being built */
};

/* The retired copies that the leader's latest reply orders this node to delete (R147). */
struct cn_orders {
    struct wire_retired *items; /* owned */
    uint32_t count;
    uint64_t beat; /* that the reply answered */
};

#endif
