/* What is kept only for status, alarms and metrics: cm_core.status. leader/ cannot see it,
 * so no decision depends on it. */
#ifndef CATENA_CONFIG_MASTER_CORE_STATUS_CONTEXT_H
#define CATENA_CONFIG_MASTER_CORE_STATUS_CONTEXT_H

#include <stdint.h>

#include "config_master/core/cm_core.h"
#include "config_master/core/leader/job_progress.h"
#include "config_master/core/state/single_writes.h"
#include "wire/admin.h"

enum { CM_REJECTIONS = 32, CM_HOST_REPORTS = 16, CM_HOST_TEXT_SIZE = WIRE_HOST_TEXT_BYTES + 1 };

enum cm_job {
    CM_JOB_RESYNC,
    CM_JOB_MOVE,
    CM_JOB_REBALANCE, /* the series of moves of a drain or of rebalancing */
    CM_JOB_SPLIT,
    CM_JOB_SCRUB,
    CM_JOB_PURGE,   /* of chunks that no object refers to */
    CM_JOB_CLEANUP, /* of replicas of chains that a node has left */
    CM_JOB_TRANSACTION,
    CM_JOB_STOP, /* a planned stop, or the start after it */
    CM_JOB_COUNT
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

/* What a host or a gateway has last reported about itself (host_reports.h). */
struct cm_host_report {
    uint32_t host;     /* 0: it is a gateway's */
    uint64_t conn;     /* the gateway's connection, with which its report ends; 0 for a host */
    uint64_t until_us; /* the slot is free from then on */
    char alarms[CM_HOST_TEXT_SIZE];
    char notices[CM_HOST_TEXT_SIZE];
};

struct cm_status {
    struct cm_host_report hosts[CM_HOST_REPORTS];
    struct cm_jobs jobs;
    struct cm_single_writes single; /* the state's record, and what nodes have reported since */
    uint64_t single_due_us;         /* it is not proposed again before */
    struct cm_rejection rejections[CM_REJECTIONS]; /* the latest; kept across terms */
};

#endif
