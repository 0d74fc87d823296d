/* The state of integrity/: a replica's counts, their quotas, and the corruption that is known. */
#ifndef CATENA_CHAINNODE_CORE_INTEGRITY_STRUCTS_H
#define CATENA_CHAINNODE_CORE_INTEGRITY_STRUCTS_H

#include "chainnode/core/chunks/structs.h"

/* How many objects each bucket has in the rows here, as of `apply_emitted` (R46). */
struct cn_counts {
    uint64_t id;        /* what the rows of this copy name; 0: nobody has counted from the first */
    bool is_new;        /* no row of them has been written */
    bool is_complete;   /* `buckets` has all: what it has not has no objects */
    struct map buckets; /* bucket -> struct cn_count: at least those of batches under way */
    struct cn_count *changed; /* not in a row yet */
};

enum cn_tally_kind {
    CN_TALLY_EVEN,  /* the keys that the chain has after an even number of splits */
    CN_TALLY_ODD,   /* the keys that it has after an odd number */
    CN_TALLY_ALL,   /* all records, for a replica without counts */
    CN_TALLY_PARTS, /* the parts of open multipart uploads, which stored counts leave out */
    CN_TALLY_KINDS
};

/* What a chain has of a bucket that a quota concerns (R51). */
struct cn_usage {
    uint64_t epoch;       /* in which it was read last */
    struct cn_amount now; /* as of apply_emitted */
    bool is_current;      /* no record has changed since `now` was read */
    struct cn_amount told;
    struct cn_amount counted; /* what the masters' figure of the room includes */
    uint64_t told_beat;       /* with this heartbeat, 0: and the answer has come */
    uint8_t flags;            /* WIRE_USAGE_*: why these amounts are not exact */
    bool has_parts;           /* the amounts include the parts of open uploads */
    bool is_told;
};

/* What is left of a bucket's quotas, as the leading master said last. */
struct cn_quota {
    struct list_node stale; /* in cn_quotas.stale: there may be something to tell */
    bool is_stale;
    uint64_t bucket;
    uint64_t term;             /* of the leader that named it last */
    struct cn_amount room;     /* after what was `counted` */
    uint8_t flags;             /* WIRE_ROOM_*; without KNOWN there is no limit yet */
    struct map usages;         /* chain -> struct cn_usage */
    uint32_t missing;          /* chains whose usage the leader did not know in its last reply */
    struct cn_amount withheld; /* estimate of their usage; `room` is less by so much */
    bool was_complete;         /* some reply has covered all chains */
    uint64_t hold_until_us;    /* until such a reply, additions wait this long; 0: none came yet */
    uint64_t owner;            /* equal for buckets that share an access key's quota; 0: none */
    uint32_t owner_buckets;    /* how many do */
    struct cn_amount owner_room; /* what is left of that quota; `room` is no more than this */
};

struct cn_quotas {
    struct map buckets; /* bucket -> struct cn_quota */
    struct list_node stale;
    uint64_t term;
    uint64_t heard;      /* all changes of that leader up to this one */
    uint64_t used;       /* and what was told by then is told up to this one */
    uint64_t term_beat;  /* the last heartbeat that was sent before `term` changed */
    uint64_t replied;    /* the newest heartbeat that a leader has answered */
    uint64_t replied_us; /* when that answer came */
    bool has_more;       /* than the last heartbeat had room for, or could tell */
    bool are_heads_new;  /* of chains: what they have was told by others */
    bool has_leftovers;  /* of a former leader */
    struct list_node waits;
    uint32_t waits_count;
    bool is_answer_due; /* of the update that is being decided: it has waited */
};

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
    CN_BAD_ABSENT,   /* no record is seen: a verification has to confirm that something names it */
    CN_BAD_FETCHING, /* it is in a slot of cn_damage.fetches */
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
    struct list_node link;       /* in cn_damage.chains while `count` is not 0 */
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

struct cn_fetch {
    struct cn_chain *chain; /* NULL: the slot is free */
    struct cn_bad_chunk *chunk;
    struct cn_donor donor;
    bool is_doubtful;   /* the local read may have failed from memory alone (R200) */
    bool is_absent;     /* the chunk has no record here */
    struct buf *record; /* what the next batch stores in the chunk's place */
};

/* The corruption that this node knows of, and when repair/ has to act on it. */
struct cn_damage {
    struct list_node chains;  /* those with bad chunks */
    uint32_t count;           /* bad chunks of all chains */
    struct kv_batch *unsaved; /* changes of the durable lists, for the next batch */
    struct cn_fetch fetches[CN_FETCHES_MAX];
    uint64_t due_us;         /* when chunk repair has work again */
    uint64_t records_due_us; /* when record repair has work again */
    uint64_t losses_due_us;  /* when a head may have a LOSS entry to order */
};

struct cn_core_integrity {
    struct cn_core below;
    struct cn_damage damage;
    struct cn_quotas quotas;
};
#define CN_DAMAGE(core) (&CN_CORE_FLOOR(integrity, core)->damage)
#define CN_QUOTAS(core) (&CN_CORE_FLOOR(integrity, core)->quotas)

struct cn_chain_integrity {
    struct cn_chain below;
    struct cn_counts counts;
    struct cn_tally *tallies[CN_TALLY_KINDS]; /* owned or NULL (tally.h) */
    struct cn_bad_chunks bad;
};
#define CN_COUNTS(chain) (&CN_CHAIN_FLOOR(integrity, chain)->counts)
#define CN_TALLIES(chain) (CN_CHAIN_FLOOR(integrity, chain)->tallies)
#define CN_BAD_CHUNKS(chain) (&CN_CHAIN_FLOOR(integrity, chain)->bad)
/* The chain of an item of cn_damage.chains. */
#define CN_CHAIN_OF_BAD(item) (&CONTAINER_OF(item, struct cn_chain_integrity, bad.link)->below)

#endif
