/* The state of replication/: what a replica knows of its two neighbours. */
#ifndef CATENA_CHAINNODE_CORE_REPLICATION_STRUCTS_H
#define CATENA_CHAINNODE_CORE_REPLICATION_STRUCTS_H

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
    uint8_t spare;      /* with is_full: enum wire_spare */
    uint32_t full_node; /* with is_full: the node whose disk it is; 0 if that was not reported */
    uint64_t sum_next;  /* 0, or its rows had `sum` before this entry */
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
};

#endif
