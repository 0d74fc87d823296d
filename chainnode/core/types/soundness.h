/* Whether a replica has all of its records: its sum, its verification and its losses. Data only. */
#ifndef CATENA_CHAINNODE_CORE_TYPES_SOUNDNESS_H
#define CATENA_CHAINNODE_CORE_TYPES_SOUNDNESS_H

#include "chainnode/core/types/changes.h"
#include "chainnode/core/types/cn_rows.h"
#include "chainnode/core/types/verified.h"

/* The sum of the rows here as of `apply_emitted` (R38). */
struct cn_content {
    struct content_sum sum;
    bool is_relative;      /* of the changes since a beginning that was never counted */
    bool is_provisional;   /* counted here, and no neighbour has had the same */
    bool is_loss_accepted; /* lost records are given up; the rest is not counted yet (R64) */
    bool is_prefix;        /* as loaded (struct cn_sum_row); it is never stored again */
    uint64_t copied_lsn; /* rows may be newer than the entries up to here: they were copied (R25) */
    uint64_t written_ms; /* when this replica last applied an entry under a lease; 0: not known */
};

/* Does this member have the rows that it has counted? (R40, R41) */
struct cn_proof {
    bool is_wanted;
    bool is_running;
    bool is_proven;       /* in this epoch, and since the neighbours' sums differed */
    bool is_rotten;       /* rows are missing here, or cannot be read */
    bool is_lossy;        /* ... of objects: what this member says of them may be wrong */
    bool is_disputed;     /* a neighbour's sum differs, or its rows are rotten */
    bool is_outdated;     /* the newest walk has missed something that a repair waits for or did */
    bool has_read_values; /* the walk that set `is_proven` has verified every chunk */
    bool needs_values;    /* chunks make it rotten: only a walk that reads them can end that */
    bool
        suspects_values; /* a read has met a corrupt value that no verification has listed (R201) */
    uint64_t again_us;   /* no walk begins before */
    uint64_t pause_us;   /* after the last one that found damage */
    uint64_t paused_us;  /* when that pause began */
    struct cn_changes changes; /* since the walk was asked for */
    struct cn_ranges ranges;   /* current sums, while the chain is copied from here */
};

/* Ranges of keys whose records this replica lacks or cannot read. */
struct cn_gaps {
    struct cn_gap *items; /* each owns its keys */
    uint32_t count;
};

/* The last entry that changed a record in a gap. */
struct cn_gap_change {
    unsigned family;
    struct buf *key;
    uint64_t lsn;
    uint32_t order; /* in which the changes were added */
    bool is_put;    /* the record exists for certain; not kept in a loss record */
};

/* format/gap_log.h. Without epochs it knows nothing. */
struct cn_gap_log {
    struct origin *epochs; /* its start, and the first entry of each later epoch */
    uint32_t epochs_count;
    struct cn_gap_change *changes;
    uint32_t changes_count;
    uint32_t changes_capacity;
};

/* Records that no running node had when they were looked for (R144). */
struct cn_loss {
    struct cn_gaps ranges;
    struct cn_gaps names;       /* single keys in them that are known to be missing */
    struct content_sum missing; /* of the records that would fill the ranges */
    struct cn_gap_log log;
    bool is_tainted;        /* an update has touched the ranges, so no donor may fill them */
    struct origin declared; /* the position of its first LOSS entry; none after a chain restart */
    struct origin given_up; /* the position of the operator's entry; none: the loss is open */
    uint64_t restart_epoch; /* of the chain restart that gave up nothing else; otherwise 0 */
};

/* The chain's loss record, as of `settled`. It is current only while the replica serves. */
struct cn_losses {
    struct cn_loss *items; /* oldest first */
    uint32_t count;
    bool is_unreadable; /* the record may exist, and cannot be read */
};

/* The newest LOSS entry that this replica has ordered as the head, and that it has applied. */
struct cn_loss_lsns {
    uint64_t ordered;
    uint64_t applied;
};

/* The last replica holds an entry back while it cannot read a block that the entry needs (R60). */
struct cn_block_wait {
    bool is_paused;    /* nothing is applied until the next look at the repairs */
    uint64_t until_us; /* from then on the entry is applied all the same; 0: no entry waits */
};

/* What this replica lacks, and the others may have. */
struct cn_lost_records {
    struct cn_gaps salvaged; /* left out when the store was rewritten; durable */
    struct cn_gaps found;    /* met by the last verification */
    struct cn_gaps ranges;   /* the parts of both in which records are missing, if `is_bounded` */
    struct cn_gaps names;    /* single keys in those that the key log shows to be missing */
    struct cn_gap_log log;   /* of `salvaged`, from the last repair */
    struct origin frozen;    /* unless `is_tainted`, no later entry has touched `salvaged` */
    uint64_t verified_lsn;   /* the position of the last verification */
    bool was_head;           /* then: so it has admitted no update in the gaps since */
    bool is_bounded;         /* no record is missing outside of `ranges` */
    bool is_tainted;         /* an update has touched a gap: old records must not return */
    bool has_deficit;        /* the last verification missed something that a repair may restore */
    struct content_sum deficit; /* the kept sum less that of the intact records */
    struct content_sum matched; /* an earlier deficit that offers for absent keys have matched */
    bool has_bad_table;         /* `found` has a corrupt block */
    bool is_restorable;         /* the driver may rewrite the store without it */
    bool is_doubtful;           /* the last verification may have met a remembered failure (R200) */
    bool is_lost;               /* every running node was asked in vain */
    uint64_t hopeless_epoch; /* in this epoch all other replicas then said that they are corrupt */
    uint64_t asked_epoch;    /* the joiner of this epoch has said that it lacks them too (R145) */
    bool has_placeholders;   /* a resync has brought records without values (R145) */
    bool was_given_up;       /* a loss was, and no verification has ended since */
    bool is_mended;          /* since the loss was accepted, a scan has found nothing to mend */
    uint64_t due_us;         /* no repair begins before */
    uint64_t round_map;      /* the map version when the last repair began */
};

#endif
