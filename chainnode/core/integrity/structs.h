/* The state of integrity/: a replica's content sum, its counts and its verification. */
#ifndef CATENA_CHAINNODE_CORE_INTEGRITY_STRUCTS_H
#define CATENA_CHAINNODE_CORE_INTEGRITY_STRUCTS_H

#include "base/map.h"
#include "chainnode/core/state/structs.h"
#include "chainnode/core/types/changes.h"
#include "chainnode/core/types/cn_rows.h"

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
    uint64_t again_us;    /* no walk begins before */
    uint64_t pause_us;    /* after the last one that found damage */
    uint64_t paused_us;   /* when that pause began */
    struct cn_changes changes; /* since the walk was asked for */
    struct cn_ranges ranges;   /* current sums, while the chain is copied from here */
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

#endif
