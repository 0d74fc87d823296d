/* The state of write/: updates at the head: admission, locks, quotas and uploads. */
#ifndef CATENA_CHAINNODE_CORE_WRITE_STRUCTS_H
#define CATENA_CHAINNODE_CORE_WRITE_STRUCTS_H

#include "base/list.h"
#include "base/map.h"
#include "chainnode/core/state/structs.h"
#include "chainnode/core/types/cn_rows.h"

enum {
    CN_UPLOADS_WATCHED = 65536,
};

/* An update that a head may take. */
struct cn_admission {
    uint64_t conn;
    uint64_t request;
    uint64_t epoch;
    uint64_t map_version;
    struct cn_update update; /* being filled; cn_admit orders a NOTE instead if it is refused */
    bool has_no_effect;      /* it succeeds and changes nothing, so a NOTE is ordered too */
    size_t meta_bytes;       /* the length of the request's metadata */
    uint8_t condition;
    struct origin match;
    bool depends_on_object;             /* its outcome differs if the key has no object */
    bool is_lock_request;               /* its key is the name of a lock */
    struct origin seen;                 /* of the version `match`: its `version`; none: any */
    bool if_older;                      /* only while `match` is not the newest version */
    uint64_t mtime_ms;                  /* 0: now */
    struct buf *payload;                /* borrowed */
    const struct wire_message *message; /* that it came with, NULL: it cannot wait */
    uint32_t shared_bytes;              /* as in struct cn_entry */
    struct cn_amount adds;
    struct cn_amount earlier_adds; /* what earlier parts of its transaction add to the bucket */
    uint64_t taken_bytes;          /* of the kept record whose value it takes over (R177) */
    uint8_t new_version;    /* WIRE_VERSION_*; 0, or the entry makes one that gets its id from it */
    uint8_t change;         /* enum wire_change_kind: what watchers are told if it succeeds */
    uint8_t cause;          /* enum wire_change_cause: recorded with that change */
    struct slice lock;      /* not empty: only while it is held */
    struct origin fence;    /* with this token (R57) */
    uint64_t session_owner; /* who sent it (R63) */
    bool has_corrupt_value; /* it would copy a stored value that fails its checksum */
    bool is_trial;          /* it is only checked, so nothing may be ordered for it (R77) */
    bool awaits_repair;     /* a corrupt record is reported to the caller, and stops no node */
    bool is_import;         /* `match` is then the entry that made the newest version (R73) */
    bool imports_null;      /* the import makes the null version */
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

/* What is left of a bucket's quotas, as the leading master said last. */
struct cn_quota {
    struct list_node stale; /* in core->quotas.stale: there may be something to tell */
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

/* An update that there is no room for, as far as is known: asked again when the masters have said
 * what others have deleted meanwhile. */
struct cn_quota_wait {
    struct list_node node; /* in core->quotas.waits: the oldest first */
    uint64_t conn;
    struct wire_message message; /* copy */
    uint64_t since_us;
    uint64_t beat; /* whose answer is awaited, 0: none yet */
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

struct cn_upload_watch {
    struct cn_upload_watch *next; /* same hash */
    uint32_t chain;
    struct id128 upload;
    uint64_t lsn;
    uint64_t since_us;
    uint64_t round;
};

#endif
