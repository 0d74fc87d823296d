/* The state of write/: locks, sweeps, uploads, and updates that wait for a quota. */
#ifndef CATENA_CHAINNODE_CORE_WRITE_STRUCTS_H
#define CATENA_CHAINNODE_CORE_WRITE_STRUCTS_H

#include "chainnode/core/repair/structs.h"

enum {
    CN_UPLOADS_WATCHED = 65536,
};

/* At the head: the leases of the claims to its locks, in this epoch (R57). */
struct cn_claim_leases {
    struct map by_hash; /* struct cn_claim_lease */
    uint64_t due_us;    /* none of them needs a look before */
};

/* How far a head has looked through the locks, fences and ledgers of a chain. */
struct cn_sweep {
    struct cn_key cursor;
    uint64_t bytes;   /* of the histories so far */
    uint64_t largest; /* the bucket with the most of them */
    uint64_t largest_bytes;
    uint64_t obeyed; /* the map version when it began; 0 once it has met a deleted bucket */
};

/* For each job of a head that cleans up after buckets: the version of the map under which its last
 * pass began that left nothing to delete (R150). */
struct cn_obedience {
    uint64_t uploads;
    uint64_t sweep;
};

/* An update that there is no room for, as far as is known: asked again when the masters have said
 * what others have deleted meanwhile. */
struct cn_quota_wait {
    struct list_node node; /* in cn_quotas.waits: the oldest first */
    uint64_t conn;
    struct wire_message message; /* copy */
    uint64_t since_us;
    uint64_t beat; /* whose answer is awaited, 0: none yet */
};

struct cn_upload_watch {
    struct cn_upload_watch *next; /* same hash */
    uint32_t chain;
    struct id128 upload;
    uint64_t lsn;
    uint64_t since_us;
    uint64_t round;
    struct cn_owner_cursor *cursor; /* owned; NULL unless its key has very many records */
};

/* What the heads of this node keep about the clients that write. */
struct cn_writers {
    uint32_t claims_count; /* with a lease here */
    struct map upload_watches;
    uint32_t upload_watches_count;
    uint64_t upload_round;
    uint64_t upload_resume_us;         /* not 0: that round is paused after a slow read (D269) */
    struct blocked_keys *blocked_keys; /* owned; NULL until a key is blocked */
};

struct cn_core_write {
    struct cn_core_repair below;
    struct cn_writers writers;
};
#define CN_WRITERS(core) (&CN_CORE_FLOOR(write, core)->writers)

struct cn_chain_write {
    struct cn_chain_repair below;
    struct cn_claim_leases claim_leases;
    struct cn_obedience obedience;
};
#define CN_CLAIM_LEASES(chain) (&CN_CHAIN_FLOOR(write, chain)->claim_leases)
#define CN_OBEDIENCE(chain) (&CN_CHAIN_FLOOR(write, chain)->obedience)

#endif
