/* An entry of the log in memory, and the sessions that entries change. Data only. */
#ifndef CATENA_CHAINNODE_CORE_TYPES_LOG_ENTRY_H
#define CATENA_CHAINNODE_CORE_TYPES_LOG_ENTRY_H

#include "chainnode/core/types/cn_rows.h"
#include "chainnode/core/update/update_wire.h"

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

struct cn_session {
    uint64_t id;
    struct cn_session_state applied;
    struct cn_session_state accepted;
};

/* See write_window.h. */
struct cn_write_window {
    uint64_t bytes;       /* of the uncommitted entries that this node has ordered */
    uint64_t limit_bytes; /* applies before until_us */
    uint64_t until_us;
};

#endif
