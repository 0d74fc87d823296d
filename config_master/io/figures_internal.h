/* Between figures.c, which gathers, and master_figures_print.c, which tells. */
#ifndef CATENA_CONFIG_MASTER_IO_FIGURES_INTERNAL_H
#define CATENA_CONFIG_MASTER_IO_FIGURES_INTERNAL_H

#include <pthread.h>

#include "base/daemon/admin_port.h"
#include "config_master/core/status/jobs.h"
#include "config_master/io/master.h"

/* A node, as the replicated state has it. */
struct figures_node {
    uint32_t id;
    uint64_t incarnation;
    bool is_alive;
    uint32_t chains;
    uint64_t space_total;
    uint64_t space_free;
};

/* A chain is down, short, or whole: the worst that is true. */
struct figures_chains {
    uint64_t whole;
    uint64_t is_short;
    uint64_t down;
    uint64_t frozen;
    uint64_t copies; /* being made */
};

/* What `catena status` tells beside the map. */
struct figures_status {
    bool has_alarms;
    bool has_notices;
    struct wire_layout layout;        /* without its exposures */
    struct wire_coding_status coding; /* without its groups; zero if coding is not in use */
    uint64_t damaged;
    struct wire_single_writes single;
    uint32_t write_floor;
    uint64_t moves;
    uint64_t moves_left_bytes;
    uint64_t old_copies;
    uint64_t features;
    uint64_t time_ms;
    uint32_t quotas;
    uint32_t quotas_reached;
    bool is_stopped; /* as a whole, or on the way there or back */
};

struct figures_cluster {
    bool has_suspects;
    struct figures_chains chains;
    struct figures_node nodes[BOUND_NODES];
    uint32_t node_count;
    uint32_t buckets;
    uint32_t keys;
    struct cm_job_summary jobs[CM_JOB_COUNT];
    uint32_t scrubs_overdue;
    uint32_t snapshots;
    uint32_t snapshots_overdue;
};

/* Everything that the loop knows, at one moment. */
struct figures_copy {
    uint64_t made_us;            /* 0: not yet */
    struct server_status server; /* what its slices point to is gone */
    uint32_t configured;         /* masters of the cluster, as far as this one knows */
    uint64_t leader_changes;
    uint64_t
        to_apply; /* entries of the log that were there when the leader was found; 0: applied */
    uint32_t links;
    uint64_t backups;
    uint64_t backup_ms; /* wall time at which `backups` last grew */
    bool has_status;
    struct figures_status status;
    bool has_cluster; /* it leads */
    struct figures_cluster cluster;
};

struct figures {
    struct master *master;
    struct admin_port *port;
    pthread_mutex_t mutex;
    bool has_begun;           /* guarded */
    struct figures_copy copy; /* guarded */
    struct figures_copy told; /* the port's own */
    /* The loop's own. */
    struct figures_copy next;
    uint32_t next_chain;
    uint64_t due_us;
    uint64_t status_due_us;
    uint64_t reports_due_us; /* the end of the wait for the nodes' reports; 0 unless it leads */
    uint64_t goal;           /* applied up to there since there is a leader, this master is ready */
};

/* For the port. */
bool master_figures_is_ready(void *context, struct text *why);
void master_figures_print(void *context, struct text *out);

#endif
