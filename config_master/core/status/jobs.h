/* Watches background jobs for progress, and raises an alarm when one is stuck (D59).
 *
 * Every job has a position that grows while it works. Nodes report theirs in heartbeats, and the
 * leader samples all of them once a second. A job is stuck when its position has not grown for
 * CM_JOB_STUCK_US. A job that waits for something that status reports anyway, such as a node that
 * is away, is paused and never stuck.
 *
 * Leader-local: a new leader starts all timers again. It only observes, and changes no job. */
#ifndef CATENA_CONFIG_MASTER_CORE_JOBS_H
#define CATENA_CONFIG_MASTER_CORE_JOBS_H

#include <stdbool.h>
#include <stdint.h>

struct cm_core;
struct cm_live;
struct text;
struct wire_heartbeat;

enum {
    CM_JOB_STUCK_US = 300000000,
    /* After more restarts than this, only getting further than ever before counts as progress. */
    CM_JOB_RESTARTS = 3,
};

enum cm_job {
    CM_JOB_RESYNC,
    CM_JOB_MOVE,
    CM_JOB_REBALANCE, /* the series of moves of a drain or of rebalancing */
    CM_JOB_SPLIT,
    CM_JOB_SCRUB,
    CM_JOB_PURGE,   /* of chunks that no object refers to */
    CM_JOB_CLEANUP, /* of replicas of chains that a node has left */
    CM_JOB_STOP,    /* a planned stop, or the start after it */
    CM_JOB_COUNT
};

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
    uint64_t rescue_position; /* as last reported; stays when the job ends */
    uint64_t rescue_us;       /* when it last changed */
    uint64_t read_bytes;      /* of the scrub and of verifications */
    struct cm_progress scrub;
    struct cm_progress purge;
    struct cm_progress cleanup;
};

/* All jobs of one kind, as of the last sample. */
struct cm_job_summary {
    uint32_t running; /* including those that are paused or stuck */
    uint32_t stuck;
    uint32_t chains_left;
    uint32_t idlest;   /* the chain or node whose job has been without progress for longest */
    uint64_t idle_us;  /* how long that is */
    uint64_t advances; /* samples in this term that found progress */
};

struct cm_jobs {
    uint64_t sample_due_us;
    uint64_t moved_us; /* when a move last advanced */
    struct cm_progress rebalance;
    struct cm_progress split;
    struct cm_progress stop;
    struct cm_job_summary summaries[CM_JOB_COUNT];
};

/* For metrics; valid until the next step of the core. */
const struct cm_job_summary *cm_job_summary(const struct cm_core *core, enum cm_job job);
const char *cm_job_name(enum cm_job job);
uint32_t cm_scrubs_overdue(const struct cm_core *core);

/* Internal to config_master/core. */
void cm_jobs_told(struct cm_core *core, struct cm_live *live, const struct wire_heartbeat *beat);
void cm_jobs_reset(struct cm_core *core);
void cm_jobs_tick(struct cm_core *core);
/* Sources of alarms. */
void cm_jobs_print_stuck(const struct cm_core *core, struct text *text);
void cm_jobs_print_overdue(const struct cm_core *core, const struct cm_live *live,
                           struct text *text);

#endif
