/* The slots of coding groups that this node holds or still stores, and the state that the files of
 * this folder share. */
#ifndef CATENA_CHAINNODE_CORE_HOLDER_SLOTS_H
#define CATENA_CHAINNODE_CORE_HOLDER_SLOTS_H

#include "chainnode/core/format/fragment_record.h"
#include "chainnode/core/types/cn_internal.h"

struct cn_audit;
struct cn_hand_back;
struct cn_stripe_fetch;

/* What a slot holds. At rest, `digests` is equal in all slots of a group (R109). */
struct cn_slot_sum {
    uint64_t count;
    uint64_t bytes;
    uint64_t digests;
};

/* A mark is a record in META that stands for work to do. Its value is the index (u32) of the
 * stripe that caused it. A slot's marks of one kind are worked through in rounds, until none is
 * left. */
struct cn_marks {
    uint32_t space; /* CN_UNCONFIRMED or CN_WANTED */
    enum cn_fragment_scope scope;
    uint64_t count;
    struct cn_fragment_key next; /* where the round continues; empty between rounds */
    uint64_t due_us;             /* when the next round begins */
    uint64_t resting; /* of the marks: those that wait for an operator, as of the last round */
    uint32_t rounds;  /* since there was last a reason to expect a new result */
};

struct cn_slot {
    struct list_node link;
    struct cn_fragment_name name; /* only the group and the slot */
    struct erasure_shape shape;   /* zero if it is not known */

    /* From the installed map. */
    bool is_held;
    bool is_complete;
    uint64_t epoch;
    uint64_t since;
    int margin;

    /* These include the batch in flight. */
    struct cn_slot_sum sum;
    struct cn_marks unconfirmed;
    struct cn_marks wanted;
    /* The sum may count records that have vanished, so equal sums prove nothing. It is stored with
     * the sum, and only a recount of all names clears it (R109). */
    bool is_sum_doubted;
    bool is_dirty; /* the batch that is being built has to store the sum */

    uint32_t changes;  /* queued or in flight */
    uint32_t puts;     /* those of them that store a fragment */
    uint32_t rebuilds; /* tasks of that kind */
    uint64_t position; /* rises with any progress */
    uint64_t lost[2];  /* wanted fragments that could not be decoded, in this round and the last */

    struct cn_audit *audit;         /* owned or NULL */
    uint64_t next_audit_us;         /* the last one lacked a sibling's answer; 0: it did not */
    struct cn_fragment_key audited; /* the last key that it has compared; empty: none */
    struct cn_slot_sum recount;     /* of the fragments up to that key */
    bool has_recount_failed;        /* a former slot has keys that could not be read */
    bool is_behind;                 /* it has had to add fragments since it found sums to differ */
    bool is_listed;                 /* an audit has compared all names since `since` */
    /* Its rebuild, or its comparison or hand-back in this epoch, has ended and is durable. */
    bool is_checked;

    struct cn_fragment_key search; /* where the search for a lost history goes on; empty: nowhere */
    struct map lost_history;       /* chain -> what the slot has of it (lost_history.c); owned */
    uint64_t lost_attempts;        /* found in this round, and not discarded */

    struct cn_hand_back *hand_back; /* owned or NULL */
    struct cn_fragment_key dropped; /* the last key deleted of a released slot; empty: none */
    bool is_gone;                   /* its last records are being deleted */
};

/* The rebuild of one fragment, or the question for the fate of one unconfirmed attempt. If the
 * attempt is dead, either goes on as a hint to the siblings. */
struct cn_task {
    struct list_node link;
    struct cn_slot *slot;
    struct wire_stripe stripe;
    bool is_rebuild;
    bool is_marked;                /* it comes from a mark, not from an audit */
    struct cn_stripe_fetch *fetch; /* owned or NULL; kept after a failure */
    uint64_t fetch_us;             /* when that fetch began */
    uint8_t fetches;
    uint64_t request; /* of the question that is open; 0: none */
    uint32_t awaited; /* one bit for each slot that has not confirmed the hint; 0 before it */
    uint8_t asks;
    uint64_t asked_us; /* for the first time */
    bool is_outdated;  /* a fragment or a hint has arrived since the question left */
    uint64_t due_us;
};

struct cn_holder {
    struct list_node slots;
    struct map by_group[BOUND_FRAGMENTS]; /* for each slot number: group -> struct cn_slot */
    uint64_t map_version;                 /* that the slots were last updated from */
    uint64_t due_us;

    struct list_node queued;  /* changes, in the order of their arrival */
    struct list_node writing; /* changes in the batch in flight; there is at most one such batch */
    uint64_t token;           /* of that batch */
    uint32_t changes;         /* in both lists */
    uint64_t change_bytes;

    struct list_node tasks;
    uint32_t rebuilds;
    uint32_t extra_rebuilds; /* how many more than one may fetch while the node has clients */
    uint64_t fetched_us;     /* when the last fetch for a rebuild ended; 0: never */
    uint32_t questions;
    struct map reads;      /* for other nodes, on the driver's threads; a set of hashes (serve.c) */
    uint64_t paced_us;     /* `repair-rate` allows the next rebuild then */
    uint64_t next_page_us; /* the next audit of a complete slot may list a page then */

    uint64_t restarts; /* a digest of the chain restarts in the map (lost_history.c) */
    bool is_searching; /* the slots have not all been searched for what those lost */
    uint64_t search_due_us;

    uint64_t index_failures;          /* scans that have met keys which cannot be read */
    struct cn_fragment_counts counts; /* only the counters, and `unsaved` */
};

/* Creates the state on first use. */
struct cn_holder *cn_holder(struct cn_core *core);
/* Makes the holder's job run at that time or earlier. */
void cn_holder_wake(struct cn_core *core, uint64_t due_us);
/* Whether that time has come. If not, the job runs again when it has. */
bool cn_holder_is_due(struct cn_core *core, uint64_t due_us);

#define CN_SLOT_OF(node) CONTAINER_OF(node, struct cn_slot, link)
/* NULL if there is none. The arguments may come from a message. */
struct cn_slot *cn_slot_find(const struct cn_core *core, uint64_t group, uint8_t number);
struct cn_slot *cn_slot_make(struct cn_core *core, uint64_t group, uint8_t number);
/* It has no audit, tasks or changes. */
void cn_slot_free(struct cn_core *core, struct cn_slot *slot);
/* Reports what has happened to the slot, for the log. `what` is one word. */
void cn_slot_log(const struct cn_core *core, const struct cn_slot *slot, const char *what);

/* Finds the slots on the disk, at a cost that does not depend on their size. Corruption is no
 * error: it leaves a wrong sum, which the next audit corrects. */
enum err cn_slots_load(struct cn_core *core);
void cn_slot_sum_put(const struct cn_core *core, struct kv_batch *batch,
                     const struct cn_slot *slot);
/* Adds (sign 1) or subtracts (-1) the record of a fragment. */
void cn_slot_sum_add(struct cn_slot_sum *sum, struct slice key, size_t bytes, int sign);

/* A scan of the slot's records that reads no fragment. It begins after `after`, if that is not
 * empty. Step it with cn_slot_scan_next, which also returns records whose value is corrupt. */
struct kv_scan cn_slot_scan(const struct cn_core *core, const struct cn_fragment_name *name,
                            enum cn_fragment_scope scope, struct cn_fragment_key after);
bool cn_slot_scan_next(struct kv_scan *scan);
/* As kv_scan_end. ERR_CORRUPT means that keys cannot be read, which the driver is told (R205). */
enum err cn_slot_scan_end(struct cn_core *core, struct kv_scan *scan);
/* How many names this node asks for in one FRAGMENT_LIST. */
uint32_t cn_stripes_per_page(const struct cn_core *core);

#endif
