/* What fields of messages may say: roles, conditions, kinds of entries, states. Numbers never
 * change. */
#ifndef CATENA_WIRE_KINDS_H
#define CATENA_WIRE_KINDS_H

enum wire_role { WIRE_ROLE_CLIENT, WIRE_ROLE_NODE, WIRE_ROLE_MASTER };

enum wire_condition {
    WIRE_CONDITION_NONE,
    WIRE_CONDITION_ABSENT, /* If-None-Match: * */
    WIRE_CONDITION_MATCH,  /* version equals `match` */
    WIRE_CONDITION_EXISTS, /* If-Match: * */
    WIRE_CONDITION_THAT,   /* DELETE: not the object, but its version of the id `match` */
};

/* Kinds of chain entries (what a FORWARD carries). */
enum wire_entry_kind {
    WIRE_ENTRY_PUT,            /* publish an object: inline payload or the chunks of an upload */
    WIRE_ENTRY_DELETE,         /* delete an object */
    WIRE_ENTRY_STAGE,          /* one chunk of an upload; payload is the chunk */
    WIRE_ENTRY_ABORT,          /* drop an upload and its chunks */
    WIRE_ENTRY_EXPIRE_SESSION, /* forget a session; raises the chain's session floor (R11) */
    WIRE_ENTRY_NOTE,           /* no effect on objects (used to carry a refusal's outcome, R10) */
    WIRE_ENTRY_OPEN,           /* a multipart upload begins */
    WIRE_ENTRY_PART,           /* a staged upload becomes a part of a multipart upload */
    WIRE_ENTRY_CLOSE,          /* a multipart upload and its parts are dropped */
    /* In buckets with versions (D47); `current` says which one. */
    WIRE_ENTRY_REMOVE,    /* an older version goes for good */
    WIRE_ENTRY_UNCOVER,   /* the newest version goes for good; the entry carries the next one */
    WIRE_ENTRY_AMEND,     /* an older version gets other metadata */
    WIRE_ENTRY_DROP_KEPT, /* a kept record that no snapshot needs is deleted (R92) */
    WIRE_ENTRY_DECODED,   /* the payload replaces the stub of a coded chunk (R102) */
    WIRE_ENTRY_LOSS,      /* records are declared lost, restored or given up (R144) */
};

/* What a PUT does (D18). */
enum wire_put_step {
    WIRE_PUT_VALUE,    /* publishes the payload or the chunks of an upload */
    WIRE_PUT_OPEN,     /* begins the multipart upload `multi` */
    WIRE_PUT_PART,     /* makes the chunks of an upload part `part` of `multi`; replaces the part */
    WIRE_PUT_COMPLETE, /* publishes the chosen parts of `multi`; the payload names them
                          (wire/manifest.h) */
    WIRE_PUT_RESTAMP,  /* the same bytes with other metadata, as a new version; D47: its id stays */
    WIRE_PUT_AMEND,    /* the same for the version whose id is `multi` */
    WIRE_PUT_PROTECT,  /* retention or legal hold of the version `multi` (none: the newest), as
                          `protection` says; all else stays (R54) */
    WIRE_PUT_APPEND,   /* the payload, or the chunks of an upload, go behind the object's bytes;
                          `size` and `checksum` are the record's (R58) */
    WIRE_PUT_REWRAP,   /* `meta` is a new wrap of the data key of the version `multi` (R74) */
    WIRE_PUT_RESTORE,  /* what the snapshot `multi.low` shows of the key, by reference (R177) */
};

/* The latest time of an imported version: the end of the year 9999, as in dates of HTTP and S3. */
#define WIRE_MTIME_MS_MAX 253402300799999ull

/* What keeps a version (R54): flags. At most one of the two modes; a mode goes with a date. */
enum {
    WIRE_PROTECT_GOVERNANCE = 1u,
    WIRE_PROTECT_COMPLIANCE = 2u,
    WIRE_PROTECT_HOLD = 4u,
    WIRE_PROTECT_MODES = WIRE_PROTECT_GOVERNANCE | WIRE_PROTECT_COMPLIANCE,
    WIRE_PROTECT_KEPT = WIRE_PROTECT_MODES | WIRE_PROTECT_HOLD,
    /* Only in a PUT with WIRE_PUT_PROTECT: which of them it sets, or takes away. */
    WIRE_PROTECT_SET_RETENTION = 8u,
    WIRE_PROTECT_SET_HOLD = 16u,
};

/* What else an entry is: flags. */
enum {
    WIRE_ENTRY_BYPASSES = 1u, /* retention in governance mode does not bind it (R54) */
    WIRE_ENTRY_ANSWERS = 2u,  /* `current` is for the client, and names no version */
    WIRE_ENTRY_ENDS_HISTORY =
        4u,                     /* the bucket is gone, and now the last row of its history (R56) */
    WIRE_ENTRY_DETAILED = 8u,   /* its change is stored with details (R56), */
    WIRE_ENTRY_CAUSE_SHIFT = 4, /* and the bits from here on are its enum wire_change_cause */
};

/* What a LOCK does (R57). All but RENEW have a session. The answer is UPDATED; where its outcome is
 * OK, `current` is the claim's token, or none while the claim waits. */
enum wire_lock_step {
    WIRE_LOCK_CLAIM,   /* `owner` takes the lock, or its place in the queue. HELD: without
                          WIRE_CLAIM_WAITS. TOO_LARGE: the queue is full */
    WIRE_LOCK_RENEW,   /* its lease begins anew. A claim that waits is answered as soon as it holds,
                          or after `wait_ms` (at most half of its lease). FENCED: there is no such
                          claim any more */
    WIRE_LOCK_RELEASE, /* it gives the lock up, or its place. FENCED: it had none any more */
    /* To every chain, by a holder whose token is to guard all keys of the bucket. */
    WIRE_LOCK_FENCE,   /* updates with `token` are taken from now on, older ones are not. FENCED: a
                          newer one is there */
    WIRE_LOCK_UNFENCE, /* nor are those with `token` */
};

/* Gateways hold locks with this prefix for as long as a bucket has notifications. They take the
 * right `owner`, and do not keep the bucket from being deleted. */
#define WIRE_RESERVED_LOCKS ".catena/notifications/"

enum {
    WIRE_CLAIM_SHARED = 1u, /* held together with others of this kind; its token guards nothing */
    WIRE_CLAIM_EPHEMERAL = 2u, /* the object of that key is deleted when the holder's lease ends */
    WIRE_CLAIM_WAITS = 4u,
};

/* What happened to a key (R56). */
enum wire_change_kind {
    WIRE_CHANGE_NONE,
    WIRE_CHANGE_PUT,
    WIRE_CHANGE_COMPLETED, /* a multipart upload */
    WIRE_CHANGE_APPENDED,
    WIRE_CHANGE_RESTAMPED, /* other metadata */
    WIRE_CHANGE_PROTECTED, /* another retention or legal hold */
    WIRE_CHANGE_DELETED,
    WIRE_CHANGE_MARKED,  /* a delete marker was put */
    WIRE_CHANGE_REMOVED, /* a version or a delete marker went for good */
};

/* Why a client made a change, in its own words. Nodes record it and decide nothing by it. */
enum wire_change_cause {
    WIRE_CAUSE_NONE,
    WIRE_CAUSE_COPY,
    WIRE_CAUSE_FORM,      /* an upload from an HTML form */
    WIRE_CAUSE_LIFECYCLE, /* a lifecycle rule */
    WIRE_CAUSE_MAX = 15,  /* higher numbers are recorded as NONE */
};

/* The longest ETag that a change records. Gateways ignore longer ones in metadata too. */
#define WIRE_ETAG_BYTES_MAX 79u

enum wire_node_state { WIRE_NODE_ALIVE, WIRE_NODE_SUSPECT, WIRE_NODE_DOWN };
enum wire_bucket_state { WIRE_BUCKET_ACTIVE, WIRE_BUCKET_DELETING, WIRE_BUCKET_GONE };
enum wire_versioning { WIRE_VERSIONING_OFF, WIRE_VERSIONING_ON, WIRE_VERSIONING_SUSPENDED };

/* What a chain report tells the master (flags). */
enum {
    WIRE_REPORT_SYNCED = 1u,  /* sender is tail; its joiner is synced in this epoch (R22) */
    WIRE_REPORT_DRAINED = 2u, /* sender is head of a frozen chain; nothing is pending (R36) */
    WIRE_REPORT_HALTED = 4u,  /* divergence alarm (R27) */
    WIRE_REPORT_HOLDS = 8u,   /* the sender's disk holds this chain complete, as of a former member:
                                 may start or rejoin (R24, R33) */
    WIRE_REPORT_SYNCING = 16u, /* the sender's disk holds this chain half-synced: never a starter */
    WIRE_REPORT_DAMAGED = 32u, /* the sender cannot read a row: its copy to the joiner waits */
    WIRE_REPORT_PROVEN = 64u,  /* the sender has compared its rows with its content sum, or with a
                                  neighbour's, in this epoch, and they agree */
    WIRE_REPORT_ROTTEN = 128u, /* the sender's own rows do not give its sum, or cannot be read */
    WIRE_REPORT_TWIN = 256u,   /* the sender has the upper half of the chain as another one (R50) */
    WIRE_REPORT_CORRUPT = 512u,  /* the sender has corrupt chunks that are not repaired yet (R59) */
    WIRE_REPORT_LOST = 1024u,    /* no running node has some of the sender's corrupt pieces */
    WIRE_REPORT_BLOCKED = 2048u, /* the sender cannot join until an operator acts (R62) */
    WIRE_REPORT_SEEKS = 4096u,   /* the sender lacks records that a stale replica may have (R144) */
    WIRE_REPORT_SPARE = 8192u,   /* the head of this epoch needs nothing of the sender's replica */
    WIRE_REPORT_UNSPLIT = 16384u, /* the sender's stale replica has missed a split */
    /* With ROTTEN: only because the node has lost files of values, of whichever chains (R62). */
    WIRE_REPORT_UNCHECKED = 32768u,
    WIRE_REPORT_NEEDS_FULL = 65536u, /* with HOLDS: that replica cannot catch up (R66) */
};

/* What a BEAT_REPLY says about the masters' history (R152). */
enum wire_history {
    WIRE_HISTORY_UNCHECKED, /* an older release, a restore, or a node that is not admitted yet */
    WIRE_HISTORY_SHARED,    /* nothing speaks against these masters */
    WIRE_HISTORY_DIVERGED,  /* they were rolled back, or do not know the node's map */
};

/* What an item of DAMAGE_LISTED is. */
enum wire_damaged_kind {
    WIRE_DAMAGED_UNNAMED, /* chunks whose owner the node has not looked up yet */
    WIRE_DAMAGED_OBJECT,  /* chunks of an object or of one of its versions */
    WIRE_DAMAGED_UPLOAD,  /* chunks of an upload that is not complete */
    WIRE_DAMAGED_RECORDS, /* records of the chain; bucket and key say where they begin, if known */
};

/* How damage that a node reports is being repaired. */
enum wire_repair {
    WIRE_REPAIR_RESYNC,     /* the replica is replaced as a whole */
    WIRE_REPAIR_IN_PLACE,   /* corrupt chunks are fetched from other nodes */
    WIRE_REPAIR_LOST,       /* no running node has an intact copy */
    WIRE_REPAIR_SET_ASIDE,  /* none: the damage is in a set-aside copy of the chain (R62) */
    WIRE_REPAIR_UNVERIFIED, /* no damage: the scrub could not read something, and tries again */
};

/* In place of a chain: a file of the node. Its repair is IN_PLACE, or LOST if none is under way. */
#define WIRE_DAMAGE_NO_CHAIN UINT32_MAX

#endif
