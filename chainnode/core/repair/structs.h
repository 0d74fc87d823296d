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

/* The last entry that changed a record in a gap. */
struct cn_gap_change {
    unsigned family;
    struct buf *key;
    uint64_t lsn;
    uint32_t order; /* in which the changes were added */
    bool is_put;    /* the record exists for certain; not kept in a loss record */
};

/* format/gap_log.h. Without epochs it knows nothing. */
struct cn_gap_log {
    struct origin *epochs; /* its start, and the first entry of each later epoch */
    uint32_t epochs_count;
    struct cn_gap_change *changes;
    uint32_t changes_count;
    uint32_t changes_capacity;
};

/* Records that no running node had when they were looked for (R144). */
struct cn_loss {
    struct cn_gaps ranges;
    struct cn_gaps names;       /* single keys in them that are known to be missing */
    struct content_sum missing; /* of the records that would fill the ranges */
    struct cn_gap_log log;
    bool is_tainted;        /* an update has touched the ranges, so no donor may fill them */
    struct origin declared; /* the position of its first LOSS entry; none after a chain restart */
    struct origin given_up; /* the position of the operator's entry; none: the loss is open */
    uint64_t restart_epoch; /* of the chain restart that gave up nothing else; otherwise 0 */
};

/* The chain's loss record, as of `settled`. It is current only while the replica serves. */
struct cn_losses {
    struct cn_loss *items; /* oldest first */
    uint32_t count;
    bool is_unreadable; /* the record may exist, and cannot be read */
};

/* The newest LOSS entry that this replica has ordered as the head, and that it has applied. */
struct cn_loss_lsns {
    uint64_t ordered;
    uint64_t applied;
};

/* What this replica lacks, and the others may have. */
struct cn_lost_records {
    struct cn_gaps salvaged; /* left out when the store was rewritten; durable */
    struct cn_gaps found;    /* met by the last verification */
    struct cn_gaps ranges;   /* the parts of both in which records are missing, if `is_bounded` */
    struct cn_gaps names;    /* single keys in those that the key log shows to be missing */
    struct cn_gap_log log;   /* of `salvaged`, from the last repair */
    struct origin frozen;    /* unless `is_tainted`, no later entry has touched `salvaged` */
    uint64_t verified_lsn;   /* the position of the last verification */
    bool was_head;           /* then: so it has admitted no update in the gaps since */
    bool is_bounded;         /* no record is missing outside of `ranges` */
    bool is_tainted;         /* an update has touched a gap: old records must not return */
    bool has_deficit;        /* the last verification missed something that a repair may restore */
    struct content_sum deficit; /* the kept sum less that of the intact records */
    struct content_sum matched; /* an earlier deficit that offers for absent keys have matched */
    bool has_bad_table;         /* `found` has a corrupt block */
    bool is_restorable;         /* the driver may rewrite the store without it */
    bool is_lost;               /* every running node was asked in vain */
    uint64_t hopeless_epoch; /* in this epoch all other replicas then said that they are corrupt */
    bool has_placeholders;   /* a resync has brought records without values (R145) */
    bool was_given_up;       /* a loss was, and no verification has ended since */
    uint64_t due_us;         /* no repair begins before */
    uint64_t round_map;      /* the map version when the last repair began */
};

/* A head works on the chain's open losses. */
struct cn_loss_work {
    uint32_t next;      /* the index of the loss for which nodes are asked next */
    uint64_t due_us;    /* they are not asked before, unless the map changes */
    uint64_t round_map; /* the map version when they were asked for the first one */
    struct map needed;  /* the nodes that have offered records since then */
    bool is_giving_up;  /* an operator has ordered it, and the scan for lone records runs */
    unsigned family;    /* where that scan goes on */
    struct buf *cursor;
};

/* A stale replica, as a donor for the chain's head. */
struct cn_stale_donor {
    struct origin replay_to; /* the head has asked for the records as of this entry */
    bool wants_replay;       /* the pending entries up to it have yet to be applied */
    uint64_t spare_epoch;    /* the head of this epoch has found nothing here that it may need */
};

struct cn_fetch {
    struct cn_chain *chain; /* NULL: the slot is free */
    struct cn_bad_chunk *chunk;
    struct cn_donor donor;
    bool is_absent;     /* the chunk has no record here */
    struct buf *record; /* what the next batch stores in the chunk's place */
};

/* The keys of lost ranges that this node has found in its value log (logged_names.h). */
struct cn_logged_names {
    uint64_t due_us;
    struct buf *record; /* owned; NULL: it was not read yet */
    bool is_searching;
};

struct cn_repair {
    struct cn_logged_names names;
    struct list_node chains;  /* those with bad chunks */
    uint32_t count;           /* bad chunks of all chains */
    struct kv_batch *unsaved; /* changes of the durable lists, for the next batch */
    bool may_skip;    /* the entry that is being applied takes a corrupt record for absent */
    bool has_skipped; /* and it has met one */
    struct cn_fetch fetches[CN_FETCHES_MAX];
    uint64_t due_us;                  /* when chunk repair has work again */
    struct cn_record_repair *records; /* the one repair of records that runs, or NULL */
    uint64_t records_due_us;          /* when record repair has work again */
    uint64_t losses_due_us;           /* when a head may have a LOSS entry to order */
    uint64_t chunks_repaired;
    uint64_t records_repaired;
};

#endif
