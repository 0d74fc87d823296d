/* The state of objects/: updates that are being decided, cuts, and the scans that count objects. */
#ifndef CATENA_CHAINNODE_CORE_OBJECTS_STRUCTS_H
#define CATENA_CHAINNODE_CORE_OBJECTS_STRUCTS_H

#include "chainnode/core/fragment/structs.h"

/* An update that a head may take. */
struct cn_admission {
    uint64_t conn;
    uint64_t request;
    uint64_t epoch;
    uint64_t map_version;
    struct cn_update update; /* being filled; cn_admit orders a NOTE instead if it is refused */
    bool has_no_effect;      /* it succeeds and changes nothing, so a NOTE is ordered too */
    bool is_queued;          /* its QUEUED records are ordered (R97) */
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

/* Only a head has this, and only for one epoch. */
struct cn_chain_snapshots {
    struct map newest;                /* a cache: bucket -> struct cn_cut */
    struct cn_collection *collection; /* owned or NULL */
};

/* The background scans that count objects (tally.h). One chain is scanned at a time. */
struct cn_recount {
    struct cn_chain *chain; /* NULL: no scan is running */
    uint64_t step_us;       /* when it reads its next records */
    uint64_t plan_us;       /* when all chains are checked for work again */
};

struct cn_core_objects {
    struct cn_core_fragment below;
    struct cn_recount recount;
};
#define CN_RECOUNT(core) (&CN_CORE_FLOOR(objects, core)->recount)

struct cn_chain_objects {
    struct cn_chain_replica below;
    struct cn_chain_snapshots snapshots;
};
#define CN_CUTS(chain) (&CN_CHAIN_FLOOR(objects, chain)->snapshots)

#endif
