/* The state of repair/: known corruption, and the repairs in progress (R59, R60). */
#ifndef CATENA_CHAINNODE_CORE_REPAIR_STRUCTS_H
#define CATENA_CHAINNODE_CORE_REPAIR_STRUCTS_H

#include "base/list.h"
#include "base/map.h"
#include "chainnode/core/types/cn_rows.h"
#include "chainnode/core/types/verified.h"

enum { CN_FETCHES_MAX = 4 }; /* chunks that one node fetches concurrently */

/* Progress through the nodes that may have an intact copy of something (donor.h). */
struct cn_donor {
    uint32_t node;    /* the node that is being asked; 0 before the first */
    bool is_outsider; /* the chain's own nodes have all been asked */
    uint32_t tries;   /* how often the request was sent to this node */
    uint64_t sent_us; /* when it was last sent */
    uint64_t due_us;  /* when the request is sent again */
};

enum cn_bad_state {
    CN_BAD_QUEUED,   /* to be read again locally, and fetched if that fails */
    CN_BAD_ABSENT,   /* it has no record: a verification has to confirm that something names it */
    CN_BAD_FETCHING, /* it is in a slot of cn_repair.fetches */
    CN_BAD_LOST,     /* no running node had an intact copy */
};

struct cn_bad_chunk {
    struct id128 upload;
    uint32_t index;
    enum cn_bad_state state;
    bool was_lost; /* a whole round of asking has failed; stays set during later rounds */
    /* A verification that began after the chunk was listed has found a record that names it. Every
     * deletion since the listing has been seen, so writing the chunk cannot leave an orphan. */
    bool is_confirmed;
    uint64_t store_token; /* the newest batch when it was listed */
    uint64_t proof_token; /* the newest verification when it was listed */
    struct buf *owner;    /* a struct cn_owner; NULL until a verification has found it */
};

/* The chunks of one chain that are known to be corrupt on this node. */
struct cn_bad_chunks {
    struct list_node link;       /* in cn_repair.chains while `count` is not 0 */
    struct cn_bad_chunk **items; /* sorted by upload and index */
    uint32_t count;
    uint32_t capacity;
    uint32_t lost;          /* items with `was_lost` */
    bool is_overflowed;     /* more chunks are corrupt than the list may hold */
    struct map skipped;     /* nodes that have nothing of the chain, or did not answer */
    uint64_t proof_us;      /* the list asks for no further verification before */
    uint64_t round_map;     /* the map version when lost chunks were last queued */
    uint64_t round_us;      /* and the time */
    uint64_t round_wait_us; /* the pause until they are queued again */
};

/* Ranges of keys whose records this replica lacks or cannot read. */
struct cn_gaps {
    struct cn_gap *items; /* each owns its keys */
    uint32_t count;
};

struct cn_lost_records {
    struct cn_gaps salvaged; /* left out when the store was rewritten; durable */
    struct cn_gaps found;    /* met by the last verification */
    /* The latest keys that entries have put into corrupt blocks of `found`; NULL: none. A replica
     * that leaves before it applies those entries cannot name them. */
    struct cn_key_list *written;
    uint64_t verified_lsn;      /* the position of the last verification */
    bool was_head;              /* then: so it has admitted no update in the gaps since */
    uint64_t barred_lsn;        /* no update after this entry has touched `found` */
    bool is_tainted;            /* an update has touched a gap: old records must not return */
    bool is_outdated;           /* the last verification was of a snapshot before `barred_lsn` */
    bool has_deficit;           /* the last verification missed records that a repair may restore */
    struct content_sum deficit; /* the kept sum less that of the intact records */
    struct content_sum matched; /* an earlier deficit that offers for absent keys have matched */
    bool is_restorable;         /* other nodes have all that a rewrite of the store would drop */
    bool is_lost;               /* every running node was asked in vain */
    uint64_t due_us;            /* no repair begins before */
    uint64_t round_map;         /* the map version when the last repair began */
};

struct cn_fetch {
    struct cn_chain *chain; /* NULL: the slot is free */
    struct cn_bad_chunk *chunk;
    struct cn_donor donor;
    bool is_absent;     /* the chunk has no record here */
    struct buf *record; /* what the next batch stores in the chunk's place */
};

struct cn_repair {
    struct list_node chains;  /* those with bad chunks */
    uint32_t count;           /* bad chunks of all chains */
    struct kv_batch *unsaved; /* changes of the durable lists, for the next batch */
    bool may_skip;    /* the entry that is being applied takes a corrupt record for absent */
    bool has_skipped; /* and it has met one */
    struct cn_fetch fetches[CN_FETCHES_MAX];
    uint64_t due_us;                  /* when chunk repair has work again */
    struct cn_record_repair *records; /* the one repair of records that runs, or NULL */
    uint64_t records_due_us;          /* when record repair has work again */
    uint64_t chunks_repaired;
    uint64_t records_repaired;
};

#endif
