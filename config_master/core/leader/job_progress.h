/* The progress of background jobs, as it is kept in the records of chains and nodes, and
 * forgotten with them. Only status/jobs.c writes it. */
#ifndef CATENA_CONFIG_MASTER_CORE_LEADER_JOB_PROGRESS_H
#define CATENA_CONFIG_MASTER_CORE_LEADER_JOB_PROGRESS_H

#include <stdint.h>

/* The progress of one job. */
struct cm_progress {
    uint64_t identity;    /* tells this job from the next one in the same place */
    uint64_t position;    /* at the last sample */
    uint64_t best;        /* the position that has to be exceeded */
    uint64_t advanced_us; /* when it last advanced, began or was paused */
    uint64_t sampled_us;  /* when it was last seen to exist; 0 if never */
    uint32_t restarts;    /* how often the position has dropped */
};

struct cm_chain_jobs {
    uint64_t epoch;          /* in which the tail reported `position` */
    uint64_t position;       /* of the resync from the tail to the joiner */
    uint64_t verifying_us;   /* when a verification that a job waits for last read something */
    struct cm_progress copy; /* the resync or the move; a chain has one at a time */
};

/* Positions are those of the node's latest heartbeat, and 0 if it reported no such job. */
struct cm_node_jobs {
    uint32_t split_chain;
    uint64_t split_position;
    uint64_t purge_position;
    uint64_t cleanup_position;
    uint64_t transaction_position;
    uint64_t rescue_position; /* as last reported; stays when the job ends */
    uint64_t rescue_us;       /* when it last changed */
    uint64_t read_bytes;      /* of the scrub and of verifications */
    struct cm_progress scrub;
    struct cm_progress purge;
    struct cm_progress cleanup;
    struct cm_progress transaction;
};

#endif
