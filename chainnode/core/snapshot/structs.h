/* The state of snapshots: what the map says of them, holds, and what a head knows of its cuts. */
#ifndef CATENA_CHAINNODE_CORE_SNAPSHOT_STRUCTS_H
#define CATENA_CHAINNODE_CORE_SNAPSHOT_STRUCTS_H

#include "base/list.h"
#include "base/map.h"
#include "chainnode/core/types/cn_rows.h"

/* A snapshot that is being taken (R87). */
struct cn_hold {
    uint64_t snapshot;
    uint64_t bucket;
    bool is_cut; /* every chain that this node heads in the installed map has committed its cut */
};

/* Where a snapshot lies in one chain's log. All zero: there is none. */
struct cn_cut {
    uint64_t snapshot;
    struct origin position;
};

/* A head's pass over the buckets of its chain, for cuts and kept records to delete (R92). */
struct cn_collection {
    uint64_t deletions; /* the value of cn_snapshots.deletions when the last pass began */
    uint64_t losses;    /* the digest of the chain's losses at that time */
    bool is_running;
    uint64_t bucket;      /* the pass has finished all lower buckets */
    struct cn_key cursor; /* not empty: the next kept record of that bucket */
    uint64_t wait_lsn;    /* the store is read only when this entry is settled */
};

/* Only a head has this, and only for one epoch. */
struct cn_chain_snapshots {
    struct map newest;                /* a cache: bucket -> struct cn_cut */
    struct cn_collection *collection; /* owned or NULL */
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
    struct map by_id;       /* the catalog (snapshot_catalog.h) */
    struct map buckets;     /* bucket -> uint32_t, the number of its snapshots that are ready */
    uint32_t unknown_count; /* snapshots that the masters' map does not list */
    struct wire_snapshot_gap gaps[WIRE_SNAPSHOT_GAPS_MAX];
    uint32_t gaps_count;
    bool is_stored;           /* the stored map may have snapshots or gaps */
    uint64_t changed_version; /* of the newest map that changed the catalog */
    uint64_t deletions;       /* counts the maps that may have deleted a snapshot */

    struct cn_hold holds[BOUND_SNAPSHOT_HOLDS];
    uint32_t holds_count;
    struct list_node held; /* writes that wait for the end of a hold, oldest first */
    uint32_t held_count;

    uint64_t collect_us;    /* when the collector looks for work next */
    uint32_t collect_chain; /* the chain that had the last turn */
    bool is_collecting;

    struct cn_survey survey;
};

#endif
