/* The state of snapshot/: writes that wait for a cut, the collector and the survey. */
#ifndef CATENA_CHAINNODE_CORE_SNAPSHOT_STRUCTS_H
#define CATENA_CHAINNODE_CORE_SNAPSHOT_STRUCTS_H

#include "chainnode/core/transaction/structs.h"

/* A head's pass over the buckets of its chain, for cuts and kept records to delete (R92). */
struct cn_collection {
    uint64_t deletions; /* the value of cn_catalog.deletions when the last pass began */
    uint64_t losses;    /* the digest of the chain's losses at that time */
    bool is_running;
    uint64_t bucket;      /* the pass has finished all lower buckets */
    struct cn_key cursor; /* not empty: the next kept record of that bucket */
    uint64_t wait_lsn;    /* the store is read only when this entry is settled */
};

/* Which snapshots have lost something in this node's chains (survey.h). */
struct cn_survey {
    uint64_t due_us;
    uint64_t digest;                   /* of what the last pass began with; 0: nothing is lost */
    struct cn_survey_pass *pass;       /* owned; NULL between passes */
    struct wire_snapshot_loss *losses; /* owned: the result of the last complete pass */
    uint32_t losses_count;
};

struct cn_snapshots {
    struct list_node held; /* writes that wait for the end of a hold, oldest first */
    uint32_t held_count;

    uint64_t collect_us;    /* when the collector looks for work next */
    uint32_t collect_chain; /* the chain that had the last turn */
    bool is_collecting;

    struct cn_survey survey;
};

struct cn_core_snapshot {
    struct cn_core_transaction below;
    struct cn_snapshots snapshots;
};
#define CN_SNAPSHOTS(core) (&CN_CORE_FLOOR(snapshot, core)->snapshots)

#endif
