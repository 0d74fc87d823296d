/* The state of transaction/ (R77-R84). types/txn.h has the records and their intents. */
#ifndef CATENA_CHAINNODE_CORE_TRANSACTION_STRUCTS_H
#define CATENA_CHAINNODE_CORE_TRANSACTION_STRUCTS_H

#include "chainnode/core/write/structs.h"

/* What waits for transactions, and when they need attention. */
struct cn_txn_work {
    bool is_resuming;                   /* the request being handled comes from the queue */
    const struct cn_weighing *weighing; /* of that request (weigh.h), or NULL */
    struct list_node notices;           /* messages that wait for an entry to commit (notice.h) */
    struct list_node queue;             /* requests that wait for keys, oldest first (queue.h) */
    uint32_t queue_count;
    uint64_t queue_bytes;
    struct map wanted;  /* hash -> the oldest request in the queue that needs it */
    struct map overdue; /* hash -> a request in the queue whose write of it goes before checks */
    uint64_t due_us;
    struct cn_transaction_counts counts;
};

struct cn_core_transaction {
    struct cn_core_write below;
    struct cn_txn_work txn_work;
};
#define CN_TXN_WORK(core) (&CN_CORE_FLOOR(transaction, core)->txn_work)

#endif
