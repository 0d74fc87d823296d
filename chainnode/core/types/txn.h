/* The records of transactions and their intents, which every read and write respects (R77-R84).
 * Data only. */
#ifndef CATENA_CHAINNODE_CORE_TYPES_TXN_H
#define CATENA_CHAINNODE_CORE_TYPES_TXN_H

#include "base/list.h"
#include "base/map.h"
#include "chainnode/core/types/log_entry.h"

struct cn_chain;

/* Identifies an attempt, and the one COMMIT that can commit it (R77). */
struct cn_txn_name {
    struct id128 id;
    uint64_t home_bucket;
    struct slice home_key;
    uint64_t session;
    uint64_t commit_seq;
    uint64_t session_owner;
};

/* A part that has passed all checks. Fields without a comment are those of struct cn_update. */
struct cn_txn_part {
    uint8_t action;       /* enum wire_txn_action */
    uint8_t cause;        /* enum wire_change_cause */
    uint8_t version_kind; /* cn_version_kind() of its bucket when it was checked */
    bool bypasses_governance;
    uint64_t bucket;
    struct slice key;
    struct cn_value value;
    struct slice payload;  /* the inline value, or the chosen parts of a multipart upload */
    struct origin removed; /* a deletion by id: that id; otherwise none */
    uint64_t fence_hash;   /* of the fence that guards it (state/intents.h); 0: none */
    uint64_t mtime_ms;
    uint64_t cluster_time_ms;
    struct cn_amount adds; /* to its bucket, if that has a quota (R51) */
};

/* The keys that a chain had after so many splits. */
struct cn_participant {
    uint32_t chain;
    uint32_t splits;
    uint64_t restart; /* the epoch of its newest restart when the record was made (R160) */
    bool is_done;     /* it has resolved; known only to the head, and not stored */
};

/* What a chain stores of a transaction. The id is the record's key. */
struct cn_txn_record {
    struct cn_txn_name name;
    bool is_commit;     /* it is the commit record of the home (R78) */
    uint64_t begun_ms;  /* the transaction's age (R82) */
    struct id128 token; /* the idempotency key, which is remembered when the parts are resolved */
    uint64_t digest;    /* of the request, remembered with the token; 0: none (R86) */
    uint64_t home_restart; /* in a participant's record: like `restart` of a participant */
    bool stores_restarts;  /* if not, they are those of the time when this node got the record */
    struct cn_txn_part *parts;
    uint32_t parts_count;
    struct cn_participant *participants;
    uint32_t participants_count;
};

enum cn_txn_outcome { CN_TXN_UNDECIDED, CN_TXN_COMMITTED, CN_TXN_ABORTED };

/* Links a transaction into the node's index under one hash. */
struct cn_intent {
    struct cn_intent *next; /* with the same hash */
    struct cn_txn *txn;
    uint64_t hash;
    bool is_write;
};

/* A transaction record in the memory of a serving replica. It stays from the entry that stores it
 * until the entry that replaces or deletes it leaves the log. */
struct cn_txn {
    struct list_node node; /* in its chain's `all` */
    struct cn_chain *chain;
    struct cn_txn_record record; /* its slices point into `bytes` */
    struct buf *bytes;
    struct origin origin; /* of the entry that stored it */
    uint64_t lsn;         /* it is committed with this entry; see cn_intents_add */
    uint64_t ended_lsn;   /* of the entry that replaces or deletes it; 0: it is *open* */
    uint64_t map_version; /* the node's, when it got the record */
    uint64_t since_us;    /* when it got the record */

    /* Only a head uses these. */
    enum cn_txn_outcome outcome;
    bool is_awaited;      /* some request waits for it, so it is resolved without delay */
    bool is_untouched;    /* this head has ordered the record, and none of its writes yet */
    bool is_told_restart; /* another of its chains has reported a newer restart (R160) */
    uint64_t due_us;      /* of the next message about it, or the next try to resolve it */
    uint64_t pause_us;    /* between repetitions; 0: nothing was sent yet */

    uint32_t intents_count;
    struct cn_intent intents[];
};

/* Whether a replica has all of its chain's transaction records in memory (R83). */
enum cn_txns_state {
    CN_TXNS_UNLOADED,   /* it does not serve the chain */
    CN_TXNS_COMPLETE,   /* a record that it lacks does not exist */
    CN_TXNS_UNVERIFIED, /* the replica is corrupt, but nothing shows that such a record is lost */
    CN_TXNS_INCOMPLETE, /* some are lost, so any key may have an intent */
};

struct cn_chain_txns {
    struct list_node node; /* in the node's `chains` */
    struct list_node all;  /* struct cn_txn, oldest first */
    uint32_t open_count;
    enum cn_txns_state state;
    uint64_t
        awaited_lsn; /* at the tail: the head was told that readers wait for records up to here */
    bool is_unreadable; /* the scan of the records has failed */
    uint64_t reload_us; /* unless they are complete: when they are read again */
};

struct cn_txns {
    bool is_active;          /* `chains` or a list of struct cn_txn_work may have items */
    bool has_news;           /* something has become possible that the running FLUSH has passed */
    bool is_poll_waiting;    /* a request for changes waits for an intent to go */
    struct list_node chains; /* those with records in memory, or with records in doubt */
    struct map intents;      /* hash -> struct cn_intent */
    uint64_t *deletions;     /* counters for R84; NULL until a reader has asked */
};

#endif
