/* What a replica knows of its neighbours, also during a resync. The log is forwarded and trimmed by
 * it. Data only. */
#ifndef CATENA_CHAINNODE_CORE_TYPES_NEIGHBOURS_H
#define CATENA_CHAINNODE_CORE_TYPES_NEIGHBOURS_H

#include "chainnode/core/types/cn_rows.h"

enum {
    CN_LOG_ENTRIES_MAX = 16384, /* in memory per chain, above what any head admits */
};

/* The entries after `lsn` were sent again at that time, because a neighbour asked for them. */
struct cn_resend {
    uint64_t lsn;
    uint64_t at_us;
};

/* The neighbour below, in this epoch. */
struct cn_successor {
    bool is_known; /* it told its position in this epoch (R20) */
    struct origin acked;
    uint64_t sent;
    struct cn_resend resend; /* at a tail: to its joiner */
    uint64_t marked_stable;
    uint64_t heard_us;
    uint64_t progress_us; /* acked advanced, or nothing was owed */
    bool is_full;
    uint8_t spare;         /* with is_full: enum wire_spare */
    uint32_t full_node;    /* with is_full: the node whose disk it is; 0 if that was not reported */
    uint32_t disk_wait_us; /* as in its latest ACK */
    uint64_t sum_next;     /* 0, or its rows had `sum` before this entry */
    struct content_sum sum;
    bool is_same;      /* it had this member's when they were compared last */
    bool is_different; /* it had another one (R41) */
};

/* The neighbour above. */
struct cn_predecessor {
    uint64_t heard_us;
    uint64_t owed_since_us; /* 0: owes nothing */
    uint64_t acked_committed;
    uint64_t acked_durable; /* joiner only */
    bool acked_full;
    uint8_t acked_spare;
    uint32_t acked_full_node;
    uint64_t resend_lsn;
    uint64_t resend_us;
    uint64_t sum_told_lsn; /* it knows the sum here after this entry */
    bool is_rotten;        /* it says so */
    struct cn_entry *held; /* owned or NULL: the log's next entry, until its write arrives (R185) */
};

enum {
    CN_SYNC_WINDOW = 16,           /* ranges in flight to a joiner whose disk is the limit */
    CN_SYNC_WINDOW_USUAL = 4,      /* ranges in flight otherwise; older releases drop any more */
    CN_SYNC_RANGE_BYTES = 524288,  /* rows of one range; one larger row travels alone */
    CN_SYNC_HANDOVER_ENTRIES = 64, /* lag of the joiner at which phase 2 begins */
    CN_SYNC_RETAIN_ENTRIES = 8192, /* a joiner that lags more starts its copy again */
    CN_SYNC_RETAIN_BYTES = 33554432,
    CN_SYNC_FULL_PAUSE_US = 2000000, /* before each resync that only deletes, at least */
    CN_SYNC_FULL_PAUSE_TIMES = 10,   /* ... plus this many times the duration of the last one */
};

struct cn_sync_message {
    struct wire_sync_items items; /* from, to point into `bounds` */
    struct buf *payload;          /* the rows */
    uint8_t *bounds;
    uint64_t sent_as; /* at the source: `items_sent` when something of it left last */
    bool is_asked;    /* at the joiner: these are its own, and the source is to tell what differs */
    bool is_own;      /* at the joiner: chunks that it has just read from its own disk */
};

/* At the tail: the copy to the joiner. */
struct cn_source {
    struct cn_catch_up *catch_up;   /* owned; not NULL once a catch-up is accepted */
    struct cn_inventory *inventory; /* owned; not NULL if the joiner has inventories (R45) */
    bool is_catch_up;               /* the resync follows the key log (R66) */
    bool is_begun;
    bool is_accepted; /* the joiner has answered the BEGIN */
    uint64_t sync;
    struct origin base;
    uint64_t base_digest;
    uint64_t session_floor;
    struct cn_sync_message window[CN_SYNC_WINDOW]; /* by number % CN_SYNC_WINDOW */
    uint64_t next_number;
    uint64_t acked_number;
    uint64_t items_sent; /* messages, in whatever form and however often */
    unsigned step;       /* index in the order of families */
    struct cn_key cursor;
    bool is_all_sent;
    bool is_bulk_durable;
    bool is_handover;      /* phase 2: nothing commits that the joiner does not hold (R21) */
    bool is_synced;        /* cannot be taken back (R23) */
    bool is_full;          /* the joiner reached its reserve: it gets no new data before handover */
    bool only_deletes;     /* this resync frees space at a full joiner, and never completes (D21) */
    bool is_damaged;       /* the copy ended at a row that cannot be read here: `step`, `cursor` */
    bool is_proving;       /* no copy before this member has shown its sum (R40) */
    bool has_sums;         /* the copy brings sums: proof.ranges are current */
    bool is_comparing;     /* ranges are offered to the joiner (R45) */
    bool is_echoed;        /* the joiner tells what was lost: nothing is repeated by the clock */
    uint8_t extra_ranges;  /* in flight beyond the usual, for the joiner's disk (D228) */
    bool is_joiner_proven; /* it has come to the sum of this member */
    uint32_t range;        /* of proof.ranges: the next to be sent */
    uint32_t probe;        /* the one that is being read; beyond `range` while a large one is cut */
    uint64_t sent;         /* lsn forwarded live */
    struct origin acked;
    uint64_t durable;
    uint64_t progress_us; /* its position advanced, or nothing was owed */
    uint64_t range_us;    /* a range was acknowledged, or was sent again */
    uint64_t begun_us;
    uint64_t resume_us;       /* no range is read before this time (sync_pace.h); 0: none waits */
    uint64_t rests_until_us;  /* after reads that have held up the node, its own or another's */
    uint64_t yields_since_us; /* it waits for its turn on a full link since then; 0: it does not */
    uint64_t yielded_us;      /* when it last asked for that turn */
    uint64_t again_us; /* if the joiner is still full then, a resync that only deletes begins */
    uint64_t marked_committed;
};

enum cn_target_state {
    CN_TARGET_NONE,
    CN_TARGET_SETTLING, /* own earlier batches are still under way */
    CN_TARGET_READY,    /* announced, no copy begun */
    CN_TARGET_COPYING,
    CN_TARGET_DONE, /* every row is durable here */
};

/* At the joiner. */
struct cn_target {
    enum cn_target_state state;
    enum wire_resync_reason reason; /* RETURNED: the replica on this disk is kept and trusted */
    uint64_t pending;               /* if so, the LSN of the last entry on this disk */
    bool is_loading;     /* positions are unknown until earlier batches are stored: write nothing */
    bool is_catching_up; /* the running resync is a catch-up (R66) */
    struct buf *doubts;  /* owned or NULL (catch_up_target.h) */
    size_t unstored_doubts; /* the next batch stores this many leading bytes of them */
    uint64_t sync;
    uint64_t given_up; /* the last copy that was dropped in this epoch, or 0 */
    uint64_t received; /* number handed to the store */
    uint64_t durable;  /* number durable */
    uint64_t as_of;    /* live entries above are not applied yet */
    struct cn_sync_message queue[CN_SYNC_WINDOW];
    bool is_queued[CN_SYNC_WINDOW];
    bool is_range_in_flight;
    bool is_last_received;
    bool is_unreadable; /* the rows here: no range is taken any more (D26) */
    unsigned step;      /* what is copied: the families before this one, and of it the keys below */
    struct cn_key cursor;
    bool has_sums;     /* the copy brings sums (R40) */
    bool only_deletes; /* as in struct cn_source */
    bool is_comparing; /* there are rows here: ranges may be offered (R45) */
    bool is_same;      /* the sum here, counted row by row, has been the tail's */
    bool is_proven;    /* ... and these rows are there, with their chunks, and no others */
    bool is_different; /* they had another one: the copy begins again */
    uint64_t sum_next; /* 0, or the tail's rows had `sum` before this entry */
    struct content_sum sum;
    uint64_t told_committed;
    uint64_t told_items; /* `items_sent` of the last mark */
    uint64_t again_us;   /* it asks for no copy before */
    bool ack_due;
};

#endif
